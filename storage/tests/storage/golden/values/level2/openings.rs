//! The values of draws, pacing, identities and access codes.

use firstcome_domain::access_code::AccessCode;
use firstcome_domain::draw::row::Entrant;
use firstcome_domain::draw::{Chain, Draw, DrawLeaf, DrawPlan, Lot, Randomness};
use firstcome_domain::kernel::identity::LimitBy;
use firstcome_domain::person::row::{PersonCharge, PersonUsage};
use firstcome_domain::waitlist::pace::Pace;

use super::*;

pub(super) fn add_all(all: &mut Values) {
    let sale = SALE;
    let entry = waitlist_entry().id;
    let lot = Lot { index: 300, salt: [1; 32], passed_at: Some(301) };
    let draw = Draw {
        sale,
        entries: 302,
        root: Some([2; 32]),
        randomness: Some([3; 32]),
        beacon_signature: Some(vec![4; 48]),
        cursor: 303,
        unreached: [(1, 304)].into(),
    };
    add_row(all, &draw);
    add_row(all, &DrawLeaf { sale, index: 305, leaf: [5; 32], entry, subtrees: vec![[6; 32]] });
    add_row(all, &Entrant { sale, customer: USER, entry, lot });
    add_row(all, &PersonUsage { sale, identity: [7; 16], used: 2, entrant: Some(USER) });
    add_row(all, &PersonCharge { sale, order: ORDER, identities: vec![[7; 16]] });
    add_row(all, &AccessCode { hash: [8; 16], sale, uses: 306, used: 307 });
    add_row(all, &Pace { sale, next_us: 308, line: OTHER_SALE });
    let entry = WaitlistEntry { lot: Some(lot), access_code: Some([8; 16]), ..waitlist_entry() };
    add(all, "waitlist_entries.lot", &entry);

    let mut user = user();
    (user.extra.mailbox, user.extra.claim) = (Some([7; 16]), Some([9; 16]));
    add(all, "users.identities", &user);
    let mut order = order();
    order.extra.access_code = Some([8; 16]);
    add(all, "orders.access_code", &order);
    let chain = Chain { public_key: vec![10; 96], genesis: Millis::new(309), period_seconds: 3 };
    let entries_open_at = Some(Millis::new(310));
    let mut drawn = parent_sale();
    drawn.extra.admission = Admission {
        draw: Some(Box::new(DrawPlan { randomness: Randomness::Beacon(chain), entries_open_at })),
        per_second: Some(311),
        limit_by: Some(LimitBy { mailbox: true, claim: false }),
        needs_code: true,
    };
    add(all, "sales.admission", &drawn);

    add_actions(all, "opening.", opening_actions());
}
