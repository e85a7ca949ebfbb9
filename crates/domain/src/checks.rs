//! Assertions on each decision. A broken invariant is a bug in a business rule, so these checks panic,
//! which stops the node before the bug spreads.
//!
//! This module also derives stock events from the written rows: one `stock.changed` for each stock pool,
//! and an event when a sale sells out or is available again.

use std::collections::BTreeSet;

use crate::draft::Draft;
use crate::journal::event::{Event, SaleEvent};
use crate::kernel::feature::Feature;
use crate::kernel::id::SaleId;
use crate::order::row::{Order, Status};
use crate::product::row::Product;
use crate::sale::row::{Phase, Sale};
use crate::sale::variant;
use crate::seeded::orders as seeded;
use crate::stock::row::{Balances, Pool, PoolId};
use crate::view::View as _;

/// Publishes a `stock.changed` event for each product or sale whose stock this log entry wrote. For a
/// sale with variants, also publishes one with the total over all variants. Then publishes an event for
/// each sale that sold out or became available again.
pub(crate) fn publish_stock(draft: &mut Draft<'_>) {
    let mut events = Vec::new();
    let mut emptied_or_filled = Vec::new();
    let wholes = whole_sales(draft);
    let event_of =
        |it: &Pool| Event::StockChanged { pool: it.id, balances: it.balances, waiting: it.waiting };
    for (before, now) in draft.written::<Pool>() {
        let pool = now.id;
        let balances = now.balances;
        if wholes.iter().all(|whole| whole.id != pool) {
            events.push(event_of(now));
        }
        if let (PoolId::Sale(sale), Some(before)) = (pool, before) {
            let had = before.balances.available;
            let has = balances.available;
            if (had == 0) != (has == 0) {
                emptied_or_filled.push((sale, has));
            }
        }
    }
    events.extend(wholes.iter().map(event_of));
    let parents =
        emptied_or_filled.iter().filter_map(|(id, _)| draft.get::<Sale>(*id)?.extra.parent);
    for parent in parents.collect::<BTreeSet<_>>() {
        emptied_or_filled.extend(emptied_or_filled_parent(draft, parent));
    }
    for (id, available) in emptied_or_filled {
        let Some(sale) = draft.get::<Sale>(id) else { continue };
        let discontinued = draft.get::<Product>(sale.product).is_some_and(|row| row.discontinued);
        let phase = sale.phase(discontinued, available, draft.now());
        let what = match phase {
            Phase::SoldOut => SaleEvent::SoldOut,
            Phase::Open => SaleEvent::AvailableAgain,
            Phase::Closed | Phase::Discontinued | Phase::Paused | Phase::Scheduled => continue,
        };
        events.push(Event::Sale { sale: id, what, phase });
    }
    draft.add_derived(events);
}

/// Returns the total stock, over all variants, of each sale with variants whose stock this log entry has
/// changed. Returns nothing below feature level 6.
fn whole_sales(draft: &Draft<'_>) -> Vec<Pool> {
    let rows = draft.after();
    let whole_of = |(_, pool): (Option<&Pool>, &Pool)| {
        let PoolId::Sale(id) = pool.id else { return None };
        let sale = rows.get::<Sale>(id)?;
        sale.extra.parent.or((!sale.extra.variants.is_empty()).then_some(id))
    };
    let wholes = draft.written::<Pool>().filter_map(whole_of);
    let wholes: BTreeSet<_> = wholes.filter(|_| draft.has(Feature::WholeSaleStock)).collect();
    let total = |id| {
        let pool_of = |id| rows.get::<Pool>(PoolId::Sale(id));
        let sale = rows.get::<Sale>(id)?;
        let pools = sale.extra.variants.iter().filter_map(|id| pool_of(*id));
        Some(pools.fold(*pool_of(id)?, |sum, pool| variant::add(sum, &pool)))
    };
    wholes.into_iter().filter_map(total).collect()
}

/// Returns the id of a sale with variants and its total available units, if this log entry sold the sale
/// out or made it available again.
fn emptied_or_filled_parent(draft: &mut Draft<'_>, id: SaleId) -> Option<(SaleId, u64)> {
    let parent = draft.get::<Sale>(id)?;
    let had_units = variant::all_of(draft.base(), &parent).iter().any(|it| it.available() > 0);
    let available = variant::available(draft, &parent);
    if had_units == (available > 0) {
        return None;
    }
    Some((id, available))
}

/// Checks that this log entry's stock movements explain its changes to the stock counts. Replays them on
/// the old counts of each written stock pool, and panics if a count goes negative or the result differs
/// from the new counts (invariants S1 and S2).
pub(crate) fn ledger_explains_accounts(draft: &Draft<'_>) {
    // The written stock pools are sorted by key, and therefore by pool id, which the binary search below
    // needs.
    let mut rebuilt: Vec<(&Pool, Balances)> = draft
        .written::<Pool>()
        .map(|(before, now)| (now, before.map_or_default(|pool| pool.balances)))
        .collect();
    for entry in draft.movements() {
        let place = rebuilt.binary_search_by_key(&entry.pool, |(pool, _)| pool.id).ok();
        let pool = place.and_then(|place| rebuilt.get_mut(place));
        let (_, balances) = pool.expect("S2: a movement changes a pool");
        *balances = balances.after(entry.movement).expect("S1: no balance goes below zero");
    }
    for (now, balances) in rebuilt {
        assert!(balances == now.balances, "S2: the ledger does not explain {:?}", now.id);
    }
}

/// Checks that the orders written by this log entry only move forward (invariant S9), and panics
/// otherwise. Only a `Paid` order returns to `PaymentPending`, after a correction. An order in a terminal status has no timer,
/// and leaves that status only through an accepted withdrawal or a late delivery.
pub(crate) fn orders_move_forward(draft: &Draft<'_>) {
    for (before, now) in draft.written::<Order>() {
        let id = now.id;
        if let Some(before) = before {
            let stays = !before.status.is_terminal()
                || before.status == now.status
                || matches!(
                    (before.status, now.status, now.extra.is_reopened),
                    (Status::Confirmed, Status::ReturnRequested | Status::Delivered, true)
                )
                || seeded::may_go_on(before.status);
            assert!(stays, "S9: terminal order {id} changed status");
            let revived =
                before.status != Status::PaymentPending && now.status == Status::PaymentPending;
            let is_corrected = before.status == Status::Paid && now.extra.is_unpaid_again;
            assert!(!revived || is_corrected, "S9: order {id} holds its units a second time");
        }
        let waits =
            !now.status.is_terminal() || now.due_at.is_none() || seeded::expires_when_canceled();
        assert!(waits, "S9: terminal order {id} has a timer");
    }
}
