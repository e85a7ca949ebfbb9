//! Memory: all rows in ordered maps, for tests and benchmarks.
//!
//! It behaves as storage does: changes of one decision are applied together, indexes follow from
//! the rows, and log time never goes back. Two memories are equal exactly when all their rows are.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::ops::RangeInclusive;
use std::sync::Arc;

use firstcome_domain::BuyerText;
use firstcome_domain::change::Change;
use firstcome_domain::command::Command;
use firstcome_domain::decide::decide;
use firstcome_domain::event::Event;
use firstcome_domain::id::{OrderId, ProductId, SaleId, UserId};
use firstcome_domain::invariant::Rows;
use firstcome_domain::journal::receipt::OutcomeBytes;
use firstcome_domain::journal::{Journal, LedgerRow};
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::TableId;
use firstcome_domain::order::Order;
use firstcome_domain::outcome::Outcome;
use firstcome_domain::product::Product;
use firstcome_domain::registry::{AnyRow, Declared};
use firstcome_domain::sale::Sale;
use firstcome_domain::settings::Settings;
use firstcome_domain::stock::{Pool, PoolId, Usage};
use firstcome_domain::value::{Millis, Revision, Stamp};
use firstcome_domain::view::{KeySink, RowSource, View};

/// All rows of the state.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Memory {
    last: Stamp,
    rows: BTreeMap<(TableId, Key), AnyRow>,
    indexes: BTreeSet<(TableId, Key)>,
}

/// What one command did, with its outcome decoded.
#[derive(Clone, PartialEq, Debug)]
pub struct Step {
    /// The command's outcome.
    pub outcome: Outcome,
    /// The stamp of the log entry that decided it; an earlier one for a replay.
    pub decided: Stamp,
    /// Whether the outcome comes from a receipt.
    pub replayed: bool,
    /// Row writes.
    pub changes: Vec<Change>,
}

impl Step {
    /// Returns the command's events, in order.
    pub fn events(&self) -> Vec<Event> {
        let rows = self.changes.iter().filter(|change| change.before.is_none());
        let rows = rows.filter_map(|change| Journal::from_any(change.after.as_ref()?));
        rows.flat_map(|row| row.events.clone()).collect()
    }
}

/// Stands in for storage's codec.
fn encode(outcome: &Outcome) -> Vec<u8> {
    serde_json::to_vec(outcome).expect("outcomes are plain values")
}

/// Decodes an outcome that `Memory` stored.
pub fn decode(bytes: &OutcomeBytes) -> Outcome {
    serde_json::from_slice(&bytes.0).expect("a memory stores what it encoded")
}

impl Memory {
    /// A state without rows.
    pub fn new() -> Self {
        firstcome_fault::install_for_prove();
        Self::default()
    }

    /// Gives the command the next place in the log, decides it, and applies the decision. Log
    /// time is clamped as storage clamps it: it never goes back.
    pub fn step(&mut self, command: &Command, now: Millis) -> Step {
        let revision = Revision::new(self.last.revision.get().saturating_add(1));
        let stamp = Stamp { revision, now: self.last.now.log_time(now) };
        let recorded = decide(self, &as_sent(self, command), stamp).record(encode);
        self.apply(stamp, &recorded.changes);
        let outcome = decode(&recorded.outcome);
        let decided = recorded.decided;
        let replayed = recorded.replayed;
        Step { outcome, decided, replayed, changes: recorded.changes }
    }

    /// Applies the changes of the log entry with this stamp.
    pub fn apply(&mut self, stamp: Stamp, changes: &[Change]) {
        self.last = stamp;
        for Change { table, key, before, after } in changes {
            let place = (*table, *key);
            assert_eq!(self.rows.get(&place), before.as_ref(), "`before` of {place:?} is wrong");
            self.set(place, after.as_ref());
        }
    }

    fn set(&mut self, place: (TableId, Key), row: Option<&AnyRow>) {
        let old = match row {
            Some(row) => self.rows.insert(place, row.clone()),
            None => self.rows.remove(&place),
        };
        for index in old.iter().flat_map(AnyRow::index_rows) {
            self.indexes.remove(&(index.table, index.key));
        }
        for index in row.into_iter().flat_map(AnyRow::index_rows) {
            self.indexes.insert((index.table, index.key));
        }
    }

    /// Writes a row directly, bypassing the rules, to set up or corrupt a state.
    pub fn put<R: Declared>(&mut self, row: R) {
        let place = (R::TABLE, Key::of(&row.key()));
        self.set(place, Some(&R::into_any(Arc::new(row))));
    }

    /// The stamp of the last applied log entry.
    pub const fn last(&self) -> Stamp {
        self.last
    }

    /// All rows of a kind, in key order.
    pub fn all<R: Declared>(&self) -> impl Iterator<Item = &R> {
        let rows = self.rows.range((R::TABLE, Key::EMPTY)..);
        let rows = rows.take_while(|((table, _), _)| *table == R::TABLE);
        rows.filter_map(|(_, row)| R::from_any(row)).map(|row| &**row)
    }

    /// All index rows, in the order of indexes and keys.
    pub fn index_rows(&self) -> impl Iterator<Item = (TableId, Key)> + '_ {
        self.indexes.iter().copied()
    }

    /// All products.
    pub fn products(&self) -> impl Iterator<Item = &Product> {
        self.all::<Product>()
    }

    /// All sales.
    pub fn sales(&self) -> impl Iterator<Item = &Sale> {
        self.all::<Sale>()
    }

    /// All pools.
    pub fn pools(&self) -> impl Iterator<Item = &Pool> {
        self.all::<Pool>()
    }

    /// All orders.
    pub fn orders(&self) -> impl Iterator<Item = &Order> {
        self.all::<Order>()
    }

    /// All usages.
    pub fn usages(&self) -> impl Iterator<Item = &Usage> {
        self.all::<Usage>()
    }

    /// All entries of the journal, oldest first.
    pub fn journal(&self) -> impl Iterator<Item = &Journal> {
        self.all::<Journal>()
    }

    /// All ledger rows, oldest first.
    pub fn ledger(&self) -> impl Iterator<Item = LedgerRow> {
        self.journal().flat_map(Journal::ledger)
    }

    /// The settings.
    pub fn settings(&self) -> Settings {
        View::settings(self)
    }
}

/// Shorthands for tests.
pub trait Lookups: View {
    /// One product.
    fn product(&self, id: ProductId) -> Option<Arc<Product>> {
        self.get(id)
    }
    /// One sale.
    fn sale(&self, id: SaleId) -> Option<Arc<Sale>> {
        self.get(id)
    }
    /// One pool.
    fn pool(&self, id: PoolId) -> Option<Arc<Pool>> {
        self.get(id)
    }
    /// One order.
    fn order(&self, id: OrderId) -> Option<Arc<Order>> {
        self.get(id)
    }
    /// Returns how many units of a sale a customer holds or has bought.
    fn usage(&self, sale: SaleId, customer: UserId) -> Option<Arc<Usage>> {
        self.get((sale, customer))
    }
}

impl<V: View> Lookups for V {}

impl RowSource for Memory {
    fn any_row(&self, table: TableId, key: &Key) -> Option<AnyRow> {
        self.rows.get(&(table, *key)).cloned()
    }

    fn index_keys(
        &self,
        index: TableId,
        range: RangeInclusive<Key>,
        limit: usize,
        sink: KeySink<'_>,
    ) {
        let keys = self.indexes.range((index, *range.start())..=(index, *range.end()));
        for (_, key) in keys.take(limit) {
            assert!(sink(key), "{key:?} is not a key of {index:?}");
        }
    }

    fn any_rows(&self, table: TableId, first: Key, limit: usize) -> Vec<AnyRow> {
        let rows = self.rows.range((table, first)..).take_while(|((of, _), _)| *of == table);
        rows.take(limit).map(|(_, row)| row.clone()).collect()
    }
}

impl Rows for Memory {
    type Error = Infallible;

    fn each<R: Declared>(&self, visit: &mut dyn FnMut(&R)) -> Result<(), Infallible> {
        self.all::<R>().for_each(visit);
        Ok(())
    }
}

/// Returns a command as a node would propose it: from feature level 7 on, its text about a buyer is
/// marked as sealed. The rules never decrypt, so the plain text serves as the ciphertext.
pub fn as_sent(rows: &dyn RowSource, command: &Command) -> Command {
    let mut command = command.clone();
    if command.action.text_to_seal(rows).is_some_and(|text| command.action.is_valid_text(text))
        && let Some((_, text)) = command.action.buyer_text_mut()
    {
        *text = BuyerText::Sealed(typed(text));
    }
    command
}

/// Returns the text that [`as_sent`] may have sealed.
pub fn typed(text: &BuyerText) -> String {
    let (BuyerText::Plain(text) | BuyerText::Sealed(text)) = text;
    text.clone()
}
