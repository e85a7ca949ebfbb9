//! Removes rows that were written to an archive file from the live state, and keeps only their sums.

use super::command::ArchiveCommit;
use super::row::{ArchiveFile, ArchivedOrder, CarryForward};
use super::select::{self, Contents, LINES_MAX, MOVEMENTS_MAX};
use crate::draft::Draft;
use crate::field;
use crate::journal::row::Journal;
use crate::kernel::actor::Actor;
use crate::kernel::value::Millis;
use crate::order::row::Order;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::sale::row::Sale;
use crate::stock::row::{Balances, PoolId, Usage};
use crate::view::RowSource;

impl Rule for ArchiveCommit {
    fn needs(&self) -> Needs {
        Needs::Node
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let number = self.file.number;
        let previous = draft.get::<ArchiveFile>(number.saturating_sub(1));
        let is_free = draft.get::<ArchiveFile>(number).is_none();
        field::require(is_free && (number == 1 || previous.is_some()), "/file", "invalid")?;
        // It is safe to read the state as it was before the current log entry. The only changes since
        // then were made by timers, which modify neither finished orders nor the journal of stock
        // movements.
        let Contents { orders, journal } = removable(draft.base(), self, draft.now())?;

        let mut file = ArchiveFile {
            id: self.file,
            orders: 0,
            placed: orders.first().zip(orders.last()).map(|(a, z)| (a.ticket.now, z.ticket.now)),
            movements: 0,
            ledger_until: previous.map_or_default(|file| file.ledger_until),
            stamp: draft.stamp(),
        };
        for order in &orders {
            remove_order(draft, order, number);
            file.orders = file.orders.saturating_add(1);
        }
        for row in &journal {
            for entry in &row.movements {
                let carried = carried(draft, entry.pool);
                let opening = carried.opening.after(entry.movement);
                let opening = opening.expect("S1: the ledger is replayed from its start");
                draft.put(CarryForward { opening, ..carried });
                file.movements = file.movements.saturating_add(1);
            }
            draft.delete::<Journal>(row.stamp.revision);
            file.ledger_until = row.stamp.revision;
        }
        draft.put(file);
        Ok(Done::Accepted)
    }
}

/// Loads the rows that an archive commit would delete. Refuses if they have changed since the file
/// was written, or may not be archived.
fn removable(
    view: &dyn RowSource,
    command: &ArchiveCommit,
    now: Millis,
) -> Result<Contents, Refusal> {
    let fits = command.orders.len() <= LINES_MAX && command.journal.len() <= MOVEMENTS_MAX;
    field::require(fits, "/file", "too_long")?;
    let rows = Contents::load(view, command).ok_or_else(|| field::invalid("/file", "changed"))?;
    field::require(!rows.is_empty(), "/file", "required")?;
    let lines = rows.orders.iter().flat_map(|order| &order.lines).count();
    let has_each_once =
        rows.orders.is_sorted_by(|a, b| (a.ticket.revision, a.id) < (b.ticket.revision, b.id));
    let cutoff = select::order_cutoff(view, now);
    let are_finished =
        rows.orders.iter().all(|order| cutoff.is_some_and(|at| select::is_finished(order, at)));
    field::require(lines <= LINES_MAX && has_each_once && are_finished, "/orders", "invalid")?;
    field::require(
        select::old_journal(view, now).starts_with(&rows.journal),
        "/journal",
        "invalid",
    )?;
    Ok(rows)
}

fn remove_order(draft: &mut Draft<'_>, order: &Order, file: u64) {
    let id = order.id;
    let customer = order.customer;
    let mut counted = Vec::new();
    for line in &order.lines {
        let sold = if order.status.is_sold() { line.units_left() } else { 0 };
        if sold > 0 {
            let carried = carried(draft, line.pool);
            draft.put(CarryForward { sold: carried.sold.saturating_add(sold.into()), ..carried });
        }
        let Some(sale) = line.whole_sale() else { continue };
        let Some(usage) = draft.get::<Usage>((sale, customer)) else { continue };
        // A closed sale never opens again, so its per-customer purchase limit no longer matters.
        if sold > 0 && draft.get::<Sale>(sale).is_some_and(|sale| !sale.closed) {
            counted.push((sale, sold));
        } else if usage.used == u64::from(sold) {
            draft.delete::<Usage>((sale, customer));
        } else if sold > 0 {
            draft.put(Usage { used: usage.used.saturating_sub(sold.into()), ..*usage });
        }
    }
    draft.delete::<Order>(id);
    let number = order.number().map(|number| (number.ticket, number.position));
    draft.put(ArchivedOrder { id, customer, file, counted, number });
}

fn carried(draft: &mut Draft<'_>, pool: PoolId) -> CarryForward {
    let nothing = CarryForward { pool, opening: Balances::default(), sold: 0 };
    draft.get::<CarryForward>(pool).map_or(nothing, |row| *row)
}
