//! The values that feature level 4 added.

use firstcome_domain::connection::Service;
use firstcome_domain::effect::row::AdminNotice;

use super::*;

/// Every value with its name, encoded.
pub(crate) fn all() -> Values {
    let mut values = level3::all(Level::FOURTH);
    let all = &mut values;
    let (connection, invitations, acme) = host_rows();
    add_row(all, &connection);
    add_row(all, &invitations);
    add_row(all, &acme);
    add_row(all, &issued_codes());
    let notices = Service::ALL.map(AdminNotice::ConnectionChanged).into_iter();
    let notices =
        notices.chain([AdminNotice::PaymentInstructionsChanged, AdminNotice::HostJoined(190)]);
    for (position, notice) in notices.map(Notice::Admin).enumerate() {
        let mail = effect(Work::Mail(Mail::Notice { user: USER, notice }));
        add(all, format!("effects.admins.{position}"), &mail);
    }
    add_actions(all, "level4.", level_4_actions());
    for kind in [Kind::Connection, Kind::Invitation] {
        add(all, format!("refused.{kind:?}"), &Outcome::Refused(Refusal::NotFound(kind)));
    }
    values
}
