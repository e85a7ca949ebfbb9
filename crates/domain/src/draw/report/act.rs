//! The stored list of staff interventions in a draw, that is, staff actions that can change who gets its
//! units. The list holds only those that the draw's report does not show in another field. The code
//! calls them acts.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::id::SaleId;
use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::Versioned;

/// The maximum number of staff interventions in a draw that are listed separately, each with its time.
/// Once the list is full, a new intervention only raises the count of the latest listed one of the same
/// kind.
const ACTS_MAX: usize = 100;

/// The kind of a staff intervention in a draw. `docs/reference/draws.md` defines each kind.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum ActKind {
    /// The sale was paused at its opening or later, or its product was not on offer.
    Pause,
    /// Staff closed the sale while units could still pass to entrants, or set an earlier closing time.
    Closing,
    /// Staff took units out of the sale while entrants were waiting.
    UnitsWithdrawn,
    /// Staff added stock at a time when they could already know who would get it. Either they added a
    /// draw's first units only after its entrants were shuffled, or they put scrapped units back into
    /// stock.
    UnitsHeldBack,
    /// A draw winner's units went back into stock, although the buyer did not ask for that.
    UnitsTakenBack,
    /// Staff changed the sale's price, limit per customer, time to pay or admission rules.
    Terms,
    /// Staff changed the item on offer, or the terms of its product.
    Item,
    /// Staff changed the shipping rules to the entrants' disadvantage.
    Shipping,
    /// Staff changed a setting that affects buyers.
    Settings,
    /// Staff placed an order for a customer, or changed a winner's order.
    Order,
    /// An entrant's account was changed.
    Account,
}

impl ActKind {
    /// Returns the name in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// One or more staff interventions of the same kind in a draw.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Act {
    /// When the first of these interventions happened.
    pub at: Millis,
    /// The kind of these interventions.
    pub kind: ActKind,
    /// The number of units affected, for the kinds of intervention that move units; otherwise the number
    /// of staff commands.
    pub count: u64,
}

/// The staff interventions in one draw, from feature level 4 on. The row is created at the first
/// intervention, or when the list of entrants is frozen if that is earlier.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawActs {
    /// The draw's sale.
    pub sale: SaleId,
    /// The staff interventions in the draw, oldest first.
    pub acts: Vec<Act>,
    /// Whether staff hid the sale's exact stock only after the draw had taken place, when its outcome
    /// was already public.
    pub was_public: bool,
}

impl DrawActs {
    pub(super) const fn new(sale: SaleId) -> Self {
        Self { sale, acts: Vec::new(), was_public: false }
    }

    /// Returns the sum of `count` over all staff interventions. Depending on its kind, an
    /// intervention counts units or commands.
    pub fn total(&self) -> u64 {
        self.acts.iter().map(|it| it.count).fold(0, u64::saturating_add)
    }

    /// Appends a staff intervention. If the list is full and has one of the same kind, adds the
    /// count to the latest of those instead.
    pub(super) fn add(&mut self, act: Act) {
        let is_full = self.acts.len() >= ACTS_MAX;
        match self.acts.iter_mut().rfind(|it| is_full && it.kind == act.kind) {
            Some(last) => last.count = last.count.saturating_add(act.count),
            None => self.acts.push(act),
        }
    }
}

impl Versioned for DrawActs {}

impl Row for DrawActs {
    const TABLE: TableId = TableId(132);
    const NAME: &'static str = "draw_acts";
    type Key = SaleId;

    fn key(&self) -> SaleId {
        self.sale
    }
}
