//! Tests the check that a restored cluster has the data that it should.

use firstcome_jepsen::record::copy::{DataCopy, Restored};

use super::fixture::{MS, Run};
use super::{Case, False, True, Unknown, check};

/// Adds a correct copy from after the first payment.
fn copy(run: &mut Run) -> &mut DataCopy {
    let orders = [("ord_a".into(), 11), ("ord_b".into(), 12)].into();
    let ledger = run.dumps[0].ledger.as_ref().unwrap()[..4].to_vec();
    let restored = Some(Restored { orders, ledger });
    let at = run.next_t();
    run.copies.push(DataCopy { applied: 11, at, revision: 13, restored, ..DataCopy::default() });
    &mut run.copies[0]
}

fn rows(run: &mut Run) -> &mut Restored {
    copy(run).restored.as_mut().unwrap()
}

const CASES: &[Case] = &[
    (|run| _ = copy(run), True, &[]),
    (|_| {}, Unknown, &["no acknowledged order"]),
    (|run| copy(run).restored = None, Unknown, &["copy 0"]),
    (|run| copy(run).applied = 14, False, &["13", "applied 14"]),
    (|run| _ = rows(run).orders.remove("ord_b"), False, &["lacks ord_b"]),
    (|run| _ = rows(run).orders.insert("ord_c".into(), 14), False, &["has ord_c"]),
    (|run| _ = rows(run).ledger.pop(), False, &["ledger", "13"]),
    // The copy was made before revision 13 was confirmed, so the surviving node may have a
    // different entry at that revision.
    (
        |run| {
            rows(run).ledger.pop();
            run.copies[0].at = 6 * MS;
        },
        True,
        &[],
    ),
];

#[test]
fn a_restored_copy_must_contain_every_write_acknowledged_up_to_its_revision() {
    check("restore", CASES);
}
