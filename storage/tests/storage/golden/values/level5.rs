//! The values that feature level 5 added.

use firstcome_domain::connection::Service;
use firstcome_domain::effect::row::AdminNotice;
use firstcome_testing::samples::{crowd_rows, level_5_actions, level_5_rows, shop_names};

use super::*;

/// Every value with its name, encoded.
pub(crate) fn all() -> Values {
    let mut values = level4::all(Level::FIFTH);
    let all = &mut values;
    let (alarm_mails, restore_purpose) = level_5_rows();
    add_row(all, &alarm_mails);
    add_row(all, &restore_purpose);
    let (image_sizes, buyer_mails) = crowd_rows();
    add_row(all, &image_sizes);
    add_row(all, &buyer_mails);
    add_row(all, &shop_names());
    let renamed = Notice::Admin(AdminNotice::NameChanged(288));
    let bucket = Notice::Admin(AdminNotice::ConnectionChanged(Service::Backup));
    for (position, notice) in
        [bucket, Notice::AlarmRaised(255), Notice::AlarmEnded(256), renamed].into_iter().enumerate()
    {
        let mail = effect(Work::Mail(Mail::Notice { user: USER, notice }));
        add(all, format!("effects.level5.{position}"), &mail);
    }
    add_actions(all, "level5.", level_5_actions());
    values
}
