//! Refund coverage: did staff make every kind of partial refund, and take transfers back?

use std::collections::BTreeSet;

use super::{Evidence, Finding, floor};
use crate::judge::check::levels;
use crate::judge::check::payments::SHORTFALLS;
use crate::judge::model::refund::{Answer, Call};
use crate::judge::model::stock;
use crate::record::history::{Attempt, End};
use crate::record::refund::{REFUND, Terms};
use crate::record::transfer::TRANSFER;

/// Judges the refunds of a run with payments.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    if evidence.metadata.workload != "payments" {
        return;
    }
    let leaves_it_paid =
        |answer: &Answer| matches!(answer, Answer::Order { status, .. } if status == "paid");
    let partial: Vec<&Call> = evidence
        .refunds
        .iter()
        .filter(|operation| operation.decided().is_some_and(|(_, answer)| leaves_it_paid(answer)))
        .map(|operation| &operation.call)
        .collect();
    let mut need = |what: &str, seen: usize| floor(what, seen as u64, 1, finding);
    need("partial refunds", partial.len());
    let count = |is: fn(Terms) -> bool| partial.iter().filter(|call| is(call.terms)).count();
    need("refunds of money alone", count(|it| it.units.is_none()));
    need("refunds that restock", count(|it| it.units.is_some() && it.restock != Some(false)));
    need("refunds that scrap", count(|it| it.units.is_some() && it.restock == Some(false)));
    let is_replayed =
        |it: &&Attempt| it.f == REFUND && matches!(it.end, End::Ok { replayed: true, .. });
    need("repeated refunds", evidence.history.attempts.iter().filter(is_replayed).count());
    let paid_again = evidence.history.attempts.iter().filter(|it| {
        let order = it.asked["order"].as_str().and_then(|id| evidence.effects.orders.get(id));
        it.f == TRANSFER && order.is_some_and(|order| order.captured > 0)
    });
    if levels::has(evidence, SHORTFALLS, 0) {
        need("payments after a transfer was taken back", paid_again.count());
    }
    let orders: BTreeSet<&str> = partial.iter().map(|call| call.order.as_str()).collect();
    let canceled = evidence.operations.iter().filter(|it| match (&it.call, it.decided()) {
        (stock::Call::Cancel { order }, Some((_, stock::Answer::Status(_)))) => {
            orders.contains(order.as_str())
        }
        _ => false,
    });
    need("cancellations after a partial refund", canceled.count());
}
