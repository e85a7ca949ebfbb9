//! The rows of a draw's report: its totals, the result for each entrant whose turn has come, and what
//! happened to entrants before their turn.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::row::{IndexKind, IndexRows, Row, TableId, indexes};
use crate::kernel::value::{Millis, Money, Revision};
use crate::kernel::version::Versioned;

/// The most items in [`DrawReport::changes`] and in [`DrawReport::earlier_draws`]. They are capped
/// because the row is rewritten for each winner.
pub const LISTED_MAX: usize = 1_000;

/// The report of one draw.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawReport {
    /// The draw's sale.
    pub sale: SaleId,
    /// The sale's product.
    pub product: ProductId,
    /// The state of the sale.
    pub state: ReportState,
    /// The index of the log entry that last changed this draw's report, including the result for any
    /// one entrant.
    pub revision: Revision,
    /// The sale's terms when the list of entrants was frozen.
    pub terms: DrawTerms,
    /// Changes to the sale's terms after the list of entrants was frozen, while entrants were waiting.
    pub changes: Vec<TermsChange>,
    /// Earlier draws of the same product in which units were withheld from a waiting entrant
    /// ([`Units::past_entrants`]).
    pub earlier_draws: Vec<SaleId>,
    /// What became of the draw's units.
    pub units: Units,
    /// How many of the draw's entrants have each status, in the order of [`PlaceStatus::ALL`].
    pub fates: [u32; 7],
}

/// The state of a draw's sale, as the draw's report shows it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ReportState {
    /// The sale is still open, so the draw may serve further entrants.
    Serving,
    /// The sale has closed, so the draw serves no more entrants.
    Closed,
    /// The sale was called off: it is closed, and all unshipped orders are canceled.
    CalledOff,
}

/// The terms of a sale that apply to the entrants of its draw.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawTerms {
    /// When the sale opened, which froze the list of entrants.
    pub opens_at: Millis,
    /// The price of one unit.
    pub price: Money,
    /// The most units per customer.
    pub per_customer_limit: u32,
    /// The time to pay: the sale's own, or else the shop's setting.
    pub pay_within_ms: i64,
}

/// One change to a sale's terms, made while the entrants of its draw were waiting.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TermsChange {
    /// When the change was made.
    pub at: Millis,
    /// Which of the sale's terms was changed.
    pub what: Term,
    /// The terms after the change.
    pub terms: DrawTerms,
}

/// A term of a sale that staff can change while the entrants of its draw wait.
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

/// What became of a draw's units since its list of entrants was frozen.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Units {
    /// Units that were available when the list of entrants was frozen.
    pub at_freeze: u64,
    /// Units that staff added to the sale.
    pub added: u64,
    /// Available units that staff took out or scrapped.
    pub withdrawn: u64,
    /// Units that winners of the draw ordered, and that are not back in stock.
    pub to_the_draw: u64,
    /// Units that buyers outside the draw ordered, and that are not back in stock.
    pub to_others: u64,
    /// Units that were withheld from a waiting entrant of the draw who could have had them. They were
    /// taken out of the sale, given to other buyers, or left over when the sale closed.
    pub past_entrants: u64,
}

impl Units {
    /// Returns the number of the draw's units that staff did not take out and no buyer has. They are
    /// still available, or went back to the product's stock when the sale closed.
    pub const fn free(&self) -> u64 {
        let gone = self.withdrawn.saturating_add(self.to_the_draw).saturating_add(self.to_others);
        self.at_freeze.saturating_add(self.added).saturating_sub(gone)
    }
}

/// What became of one entrant of a draw, after their turn came.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PlaceStatus {
    /// The entrant has an unpaid order.
    Holding,
    /// The entrant's order was paid.
    Paid,
    /// The entrant's order expired, or its payment failed.
    Unpaid,
    /// The entrant left the draw, or canceled their order.
    Left,
    /// The entrant had already reached the limit per customer.
    OverLimit,
    /// The draw skipped the entrant, who is still waiting.
    Waiting,
    /// Staff or a setting took away the entrant's chance to order, or some of their units.
    RemovedByShop,
}

impl PlaceStatus {
    /// Every status, in the order of the declaration.
    pub const ALL: [Self; 7] = [
        Self::Holding,
        Self::Paid,
        Self::Unpaid,
        Self::Left,
        Self::OverLimit,
        Self::Waiting,
        Self::RemovedByShop,
    ];

    /// Returns the status's name in the API. The name is also hashed into the Merkle root of the draw's
    /// results.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl DrawReport {
    /// Returns how many of the draw's entrants have this status.
    pub fn count(&self, fate: PlaceStatus) -> u32 {
        PlaceStatus::ALL.iter().zip(self.fates).find(|it| *it.0 == fate).map_or(0, |it| it.1)
    }

    /// Returns how many entrants have had their turn in the draw so far, whatever their status.
    pub fn reached(&self) -> u32 {
        self.fates.into_iter().fold(0, u32::saturating_add)
    }
}

/// The result for one position in a draw's shuffled list of entrants. The row is created when that
/// entrant's turn comes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawPlace {
    /// The draw's sale.
    pub sale: SaleId,
    /// The position in the drawn order, from 0.
    pub place: u32,
    /// The units that the entrant ordered or, if they have no order, asked for. It is 0 if their
    /// waitlist entry was deleted while the cluster was below feature level 3.
    pub quantity: u32,
    /// What became of the entrant at this position in the drawn order.
    pub fate: PlaceStatus,
    /// Whether staff have blocked this entrant of the draw, or their order. If the entrant then ends up
    /// without a purchase, they count as removed by the shop.
    #[serde(rename = "is_hindered")] // The field's name in dumps.
    pub is_blocked_by_staff: bool,
}

/// What happened to an entrant before their turn in the draw came. It is stored separately because the
/// waitlist entry may be deleted by then.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EarlyStatus {
    /// The draw's sale.
    pub sale: SaleId,
    /// The index of the entry's leaf in the draw's Merkle tree.
    pub index: u32,
    /// The quantity that the entrant's waitlist entry asked for.
    pub quantity: u32,
    /// The status that the entrant gets when their turn comes: `Left` or `RemovedByShop`, or `Waiting`
    /// if staff have only [blocked](DrawPlace::is_blocked_by_staff) them.
    pub fate: PlaceStatus,
}

/// Counts the entries of a draw that staff removed before their turn. The draw still gives each of them
/// a turn, because the report shows a removal only then. Otherwise staff could remove all remaining
/// entries unnoticed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RemovedAhead {
    /// The draw's sale.
    pub sale: SaleId,
    /// The number of removed entries for each requested quantity. Never empty.
    pub entries: BTreeMap<u32, u32>,
}

/// Counts the winners of a draw whose unpaid order was closed in the seller's external shop. The draw's
/// report shows them as `RemovedByShop`, although the buyer may have closed the order. From feature
/// level 5 on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClosedPlaces {
    /// The draw's sale.
    pub sale: SaleId,
    /// The number of winners whose unpaid order was closed in the seller's external shop.
    pub count: u32,
}

impl Versioned for ClosedPlaces {}

impl Row for ClosedPlaces {
    const TABLE: TableId = TableId(138);
    const NAME: &'static str = "closed_places";
    type Key = SaleId;

    fn key(&self) -> SaleId {
        self.sale
    }
}

indexes! {
    /// The draws of a product in which units were withheld from waiting entrants
    /// ([`Units::past_entrants`]).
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
