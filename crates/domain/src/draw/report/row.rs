//! The rows of an outcome: its sums, its places, and what happened to places before their turn.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::{IndexKind, IndexRows, Row, TableId, indexes};
use crate::kernel::value::{Millis, Money, Revision};
use crate::kernel::version::Versioned;

/// Items of [`DrawReport::changes`] and of [`DrawReport::earlier_draws`]: each winner rewrites the row.
pub const LISTED_MAX: usize = 1_000;

/// The outcome of one line.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawReport {
    /// The sale of the line.
    pub sale: SaleId,
    /// What it offers.
    pub product: ProductId,
    /// Where that sale is.
    pub state: ReportState,
    /// The log entry that last changed it, or one of its places.
    pub revision: Revision,
    /// At the freeze.
    pub terms: DrawTerms,
    /// Since then, while entrants waited.
    pub changes: Vec<TermsChange>,
    /// Those of the product that have [`Units::past_entrants`].
    pub earlier_draws: Vec<SaleId>,
    /// What became of the units.
    pub units: Units,
    /// How many places have each of [`PlaceStatus::ALL`].
    pub fates: [u32; 7],
}

/// Where the sale of an outcome is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ReportState {
    /// Places may still get their turn.
    Serving,
    /// No more places get a turn.
    Closed,
    /// Closed, and all unshipped orders are canceled.
    CalledOff,
}

/// What entrants wait for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawTerms {
    /// When the list was frozen.
    pub opens_at: Millis,
    /// Of one unit.
    pub price: Money,
    /// Units.
    pub per_customer_limit: u32,
    /// The sale's own, or else the setting.
    pub pay_within_ms: i64,
}

/// One change of the terms.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TermsChange {
    /// When.
    pub at: Millis,
    /// Which term.
    pub what: Term,
    /// The terms after it.
    pub terms: DrawTerms,
}

/// What staff can change while entrants wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Term {
    /// The price.
    Price,
    /// The limit per customer.
    Limit,
    /// The time to pay.
    PayWithin,
    /// The shop's shipping rules.
    Shipping,
}

/// The units of a line since its freeze.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Units {
    /// Available then.
    pub at_freeze: u64,
    /// Put in by staff.
    pub added: u64,
    /// Taken out or scrapped by staff while they were free.
    pub withdrawn: u64,
    /// Ordered by places of the draw, and not back in stock.
    pub to_the_draw: u64,
    /// The same of all other orders.
    pub to_others: u64,
    /// Withdrawn, given to others or free at the closing, while an entry of the draw would have fitted.
    pub past_entrants: u64,
}

impl Units {
    /// The rest: what is available, or what a closed sale has given back to its product.
    pub const fn free(&self) -> u64 {
        let gone = self.withdrawn.saturating_add(self.to_the_draw).saturating_add(self.to_others);
        self.at_freeze.saturating_add(self.added).saturating_sub(gone)
    }
}

/// What became of a place.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PlaceStatus {
    /// It has an unpaid order.
    Holding,
    /// Its order was paid.
    Paid,
    /// Its order expired, or its payment failed.
    Unpaid,
    /// Its buyer gave it up.
    Left,
    /// Its buyer had reached the limit.
    OverLimit,
    /// It was passed, and kept its place.
    Waiting,
    /// Staff or a setting took its turn, or some of its units.
    RemovedByShop,
}

impl PlaceStatus {
    /// Every fate, in the order of the declaration.
    pub const ALL: [Self; 7] = [
        Self::Holding,
        Self::Paid,
        Self::Unpaid,
        Self::Left,
        Self::OverLimit,
        Self::Waiting,
        Self::RemovedByShop,
    ];

    /// The word on the wire. It goes into the root of the places.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Holding => "holding",
            Self::Paid => "paid",
            Self::Unpaid => "unpaid",
            Self::Left => "left",
            Self::OverLimit => "over_limit",
            Self::Waiting => "waiting",
            Self::RemovedByShop => "removed_by_shop",
        }
    }
}

impl DrawReport {
    /// How many places have a fate.
    pub fn count(&self, fate: PlaceStatus) -> u32 {
        PlaceStatus::ALL.iter().zip(self.fates).find(|it| *it.0 == fate).map_or(0, |it| it.1)
    }

    /// How many places the cursor has reached.
    pub fn reached(&self) -> u32 {
        self.fates.into_iter().fold(0, u32::saturating_add)
    }
}

/// A place that the cursor has reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawPlace {
    /// The sale of its line.
    pub sale: SaleId,
    /// From 0.
    pub place: u32,
    /// Units ordered or, without an order, units asked for. 0 if its entry was deleted below level 3.
    pub quantity: u32,
    /// What became of it.
    pub fate: PlaceStatus,
    /// Staff have obstructed it, so if it ends without a purchase, it counts as removed by the shop.
    #[serde(rename = "is_hindered")] // As dumps show it.
    pub is_blocked_by_staff: bool,
}

/// What happened to a place before the cursor reached it. Its entry may be gone by then.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EarlyStatus {
    /// The sale of its line.
    pub sale: SaleId,
    /// The index of its leaf.
    pub index: u32,
    /// What it asked for.
    pub quantity: u32,
    /// `Left` or `RemovedByShop`; `Waiting` if it is only [blocked](DrawPlace::is_blocked_by_staff).
    pub fate: PlaceStatus,
}

/// The entries of a line that staff removed before their turn. The cursor moves for them as if they
/// waited, or else removing the rest of a draw would never show.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RemovedAhead {
    /// The sale of the line.
    pub sale: SaleId,
    /// How many, by their quantity. Never empty.
    pub entries: BTreeMap<u32, u32>,
}

indexes! {
    /// The draws of a product that have [`Units::past_entrants`].
    DrawsPastEntrants(1123, "draws_past_entrants", IndexKind::Stored): (ProductId, SaleId);
}

impl Versioned for DrawReport {}
impl Versioned for DrawPlace {}
impl Versioned for EarlyStatus {}
impl Versioned for RemovedAhead {}

impl Row for DrawReport {
    const TABLE: TableId = TableId(117);
    const NAME: &'static str = "draw_outcomes";
    const HOT: bool = true;
    type Key = SaleId;

    fn key(&self) -> SaleId {
        self.sale
    }

    fn index(&self, rows: &mut IndexRows) {
        if self.units.past_entrants > 0 {
            rows.add::<DrawsPastEntrants>((self.product, self.sale));
        }
    }
}

impl Row for DrawPlace {
    const TABLE: TableId = TableId(118);
    const NAME: &'static str = "draw_places";
    type Key = (SaleId, u32);

    fn key(&self) -> (SaleId, u32) {
        (self.sale, self.place)
    }
}

impl Row for EarlyStatus {
    const TABLE: TableId = TableId(119);
    const NAME: &'static str = "early_fates";
    type Key = (SaleId, u32);

    fn key(&self) -> (SaleId, u32) {
        (self.sale, self.index)
    }
}

impl Row for RemovedAhead {
    const TABLE: TableId = TableId(120);
    const NAME: &'static str = "removed_ahead";
    const HOT: bool = true;
    type Key = SaleId;

    fn key(&self) -> SaleId {
        self.sale
    }
}
