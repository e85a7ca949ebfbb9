//! Mailed codes: repeated requests while a mail is unsent, and codes below feature level 4.

use firstcome_domain::command::*;
use firstcome_domain::effect::Effect;
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::{EffectId, Millis, View as _};

use crate::shop::*;

fn report(shop: &mut Shop, mac: u8, attempt: Attempt) {
    let id = EffectId::new(mac.into());
    shop.done(Actor::Node, Action::EffectReport(EffectReport { id, attempts: 0, attempt }));
}

/// Reports that the mail with code `mac` was sent just now.
pub(crate) fn report_sent(shop: &mut Shop, mac: u8) {
    let now = Millis::new(shop.now);
    report(shop, mac, Attempt::Sent(now));
}

/// Returns whether the outbox has the mail with code `mac`.
pub(crate) fn is_queued(shop: &Shop, mac: u8) -> bool {
    shop.memory.get::<Effect>(EffectId::new(mac.into())).is_some()
}

/// Requests sign-up code `mac` for address 1.
fn request(shop: &mut Shop, mac: u8) {
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, mac));
}

#[test]
fn requests_for_a_code_while_its_mail_is_queued_send_nothing_and_are_not_counted() {
    let mut shop = Shop::empty();
    request(&mut shop, 1);
    // Six more requests would exceed the limit of five per hour if they were counted.
    for mac in 2..=7 {
        shop.now += MINUTE;
        request(&mut shop, mac);
        assert!(!is_queued(&shop, mac), "mail {mac}");
    }
    report_sent(&mut shop, 1);
    request(&mut shop, 8);
    assert!(is_queued(&shop, 8));
}

#[test]
fn a_new_code_is_mailed_if_the_previous_mail_has_failed_for_good() {
    let mut shop = Shop::empty();
    request(&mut shop, 1);
    report(&mut shop, 1, Attempt::Failed { code: "mail_refused".into() });
    shop.now = MINUTE;
    request(&mut shop, 2);
    assert!(is_queued(&shop, 2));
}

#[test]
fn a_new_email_code_is_queued_only_when_the_unsent_previous_one_is_within_a_minute_of_expiring() {
    let mut shop = Shop::empty();
    request(&mut shop, 1);
    shop.now = 119 * MINUTE - 1;
    request(&mut shop, 2);
    assert!(!is_queued(&shop, 2));
    shop.now = 119 * MINUTE;
    request(&mut shop, 3);
    assert!(is_queued(&shop, 3));
}

#[test]
fn below_feature_level_4_only_the_right_code_is_accepted_and_only_for_ten_minutes() {
    for (mac, now, expected) in
        [(5, 10 * MINUTE - 1, "done"), (4, 0, "code_invalid"), (5, 10 * MINUTE, "code_invalid")]
    {
        let mut shop = Shop::at(Level::THIRD);
        request(&mut shop, 5);
        shop.now = now;
        let answer = shop.code(Actor::Anyone, confirm_code(1, mac, 6));
        assert_eq!(answer, expected, "code {mac} at {now}");
    }
}

#[test]
fn below_feature_level_4_a_code_works_only_once() {
    let mut shop = Shop::at(Level::THIRD);
    request(&mut shop, 5);
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    assert_eq!(shop.code(Actor::Anyone, confirm_code(1, 5, 7)), "code_invalid");
}

#[test]
fn below_feature_level_4_a_code_expires_after_five_wrong_tries() {
    for (tries, expected) in [(4, "done"), (5, "code_invalid")] {
        let mut shop = Shop::at(Level::THIRD);
        request(&mut shop, 5);
        for _ in 0..tries {
            shop.refused(Actor::Anyone, confirm_code(1, 4, 6));
        }
        assert_eq!(shop.code(Actor::Anyone, confirm_code(1, 5, 6)), expected, "{tries} tries");
    }
}

#[test]
fn a_code_from_before_the_upgrade_to_feature_level_4_stays_valid_when_a_newer_one_is_used() {
    let mut shop = Shop::at(Level::THIRD);
    request(&mut shop, 1);
    shop.done(ADMIN, raise_to(4));
    shop.now = MINUTE;
    request(&mut shop, 2);
    shop.done(Actor::Anyone, confirm_code(1, 2, 6));
    assert_eq!(shop.code(Actor::Anyone, confirm_code(1, 1, 7)), "done");
}
