//! Tests the checks on a restored shop: what it may do while it is closed, and what it must do once
//! the operator has reopened it.

use firstcome_jepsen::record::copy::DataCopy;
use firstcome_jepsen::record::reopening::{
    Answer, CANCELED, CLOSED, EXPIRED, ORDERED, PROMOTED, Purchase, Reopening, ShopEvent, Stage,
    Way,
};

use super::fixture::Run;
use super::{Case, False, True, Unknown, check};

fn event(revision: u64, name: &str, subject: &str) -> ShopEvent {
    ShopEvent { revision, name: name.into(), subject: subject.into() }
}

fn refused(code: &str) -> Answer {
    Answer::Refused(code.into())
}

/// Adds a copy that was reopened correctly, at revision 60.
pub(super) fn reopened(run: &mut Run) -> &mut Reopening {
    let purchase = |stage, way, answer| Purchase { stage, way, pool: "sal_w".into(), answer };
    let reopening = Reopening {
        waiting: [("sal_w".into(), "wle_a".into())].into(),
        purchases: vec![
            purchase(Stage::Expired, Way::Order, refused("shop_closed")),
            purchase(Stage::Resumed, Way::Join, refused("shop_closed")),
            purchase(Stage::Released, Way::Order, Answer::Accepted(61)),
        ],
        released: 60,
        events: vec![
            event(50, CLOSED, "sal_c"),
            event(50, CANCELED, "ord_h"),
            event(60, PROMOTED, "wle_a"),
            event(60, ORDERED, "ord_w"),
        ],
    };
    run.metadata.nemesis = "backup".into();
    run.copies.push(DataCopy::default());
    run.copies[0].reopening.insert(reopening)
}

const CASES: &[Case] = &[
    (|run| _ = reopened(run), True, &[]),
    (|_| {}, Unknown, &["nobody tried"]),
    (|run| run.copies.push(DataCopy::default()), Unknown, &["copy 0"]),
    (|run| reopened(run).events[2].revision = 59, False, &["wle_a", "59"]),
    (|run| reopened(run).events[1].name = EXPIRED.into(), False, &["ord_h", "50"]),
    (|run| reopened(run).events[3].revision = 59, False, &["ord_w", "59"]),
    (|run| reopened(run).purchases[0].answer = Answer::Accepted(55), False, &["sal_w", "55"]),
    (|run| reopened(run).purchases[1].answer = Answer::Accepted(56), False, &["Join", "56"]),
    (|run| reopened(run).purchases[0].answer = refused("sold_out"), False, &["sold_out"]),
    (|run| reopened(run).purchases[0].answer = refused("sale_paused"), True, &[]),
    // Once staff have resumed the sale, `sale_paused` is no longer a valid refusal.
    (|run| reopened(run).purchases[1].answer = refused("sale_paused"), False, &["sale_paused"]),
    (
        |run| {
            let join = &mut reopened(run).purchases[1];
            (join.pool, join.answer) = ("sal_c".into(), refused("sale_closed"));
        },
        True,
        &[],
    ),
    (|run| reopened(run).purchases[2].answer = refused("shop_closed"), False, &["after"]),
    (|run| _ = reopened(run).purchases.pop(), Unknown, &["after the release"]),
    (|run| reopened(run).events[2].subject = "wle_b".into(), False, &["wle_a", "not served"]),
    (|run| reopened(run).events[2].revision = 62, False, &["61", "wle_a", "62"]),
    // The waitlist may be served by the same log entry as the buyer's order.
    (|run| reopened(run).events[2].revision = 61, True, &[]),
    // A buyer of another product does not jump the waitlist.
    (
        |run| {
            let reopening = reopened(run);
            reopening.events[2].revision = 62;
            reopening.purchases[2].pool = "prd_other".into();
        },
        True,
        &[],
    ),
];

#[test]
fn a_shop_restored_from_a_backup_must_sell_nothing_until_staff_reopen_it() {
    check("closed_shop", CASES);
}
