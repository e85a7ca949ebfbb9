//! The defaults of shop settings.

use firstcome_domain::settings::row::*;

#[test]
fn the_default_time_to_pay_is_fifteen_minutes() {
    assert_eq!(Settings::default().pay_within_ms, 15 * 60 * 1000);
}

#[test]
fn every_default_setting_is_within_its_allowed_range() {
    assert_eq!(Settings::default().check().0, []);
    assert_eq!(Settings::for_new_cluster().check().0, []);
}
