//! Tests optimistic concurrency control for orders: a command with a stale `if_version` is refused.

use firstcome_domain::command::*;
use firstcome_domain::order::Status;
use firstcome_domain::{Actor, Outcome, Refusal};
use firstcome_testing::memory::Step;

use crate::shop::*;

fn ask_at_version(shop: &mut Shop, actor: Actor, version: u64, action: Action) -> Step {
    shop.propose(&Command { if_version: Some(version), ..Command::new(actor, action) })
}

fn cancel() -> Action {
    Action::OrderCancel(OrderCancel { id: oid(1) })
}

#[test]
fn canceling_an_order_that_was_paid_since_staff_saw_it_is_refused_with_its_current_version() {
    let mut shop = Shop::with_product();
    let seen = shop.order(1, P, 1).row.version;
    let current = shop.pay(1).row.version;
    let stale = ask_at_version(&mut shop, ADMIN, seen, cancel());
    assert_eq!(stale.outcome, Outcome::Refused(Refusal::VersionMismatch { current }));
    assert_eq!(shop.row(1).status, Status::Paid);

    ask_at_version(&mut shop, ADMIN, current, cancel());
    assert_eq!(shop.row(1).status, Status::Canceled);
}

#[test]
fn a_staff_note_does_not_overwrite_one_that_a_colleague_wrote_in_the_meantime() {
    let note =
        |text: &str| Action::StaffNoteSet(StaffNoteSet { id: oid(1), note: Some(text.into()) });
    let mut shop = Shop::with_product();
    let seen = shop.order(1, P, 1).row.version;
    assert_eq!(code(&ask_at_version(&mut shop, STAFF, seen, note("Gift wrap"))), "done");
    assert_eq!(
        code(&ask_at_version(&mut shop, ADMIN, seen, note("Call first"))),
        "version_mismatch"
    );
}
