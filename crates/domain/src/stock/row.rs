//! The unit counts of a stock pool (a product's or a sale's units), and the movements that change them.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::id::{OrderId, ProductId, SaleId, UserId};
use crate::kernel::key::{Key, KeyPart};
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::RowStamp;
use crate::kernel::version::Versioned;
use crate::seeded::values as seeded;

/// Identifies a pool of stock: a product's general stock, or the units allotted to a sale.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum PoolId {
    /// General stock of a product.
    Product(ProductId),
    /// The units allotted to a sale.
    Sale(SaleId),
}

/// How many units of one stock pool are available, held, sold and scrapped.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Balances {
    /// Free to be ordered.
    pub available: u64,
    /// Set aside for unpaid orders.
    pub held: u64,
    /// Units that buyers have paid for.
    pub sold: u64,
    /// Units that were written off.
    pub scrapped: u64,
}

impl Balances {
    /// Returns the sum of the available, held, sold and scrapped units (invariant S1).
    pub fn stocked(self) -> u64 {
        [self.available, self.held, self.sold, self.scrapped]
            .into_iter()
            .fold(0, u64::saturating_add)
    }

    /// Returns the number of units in `state`, which is always 0 for `UnitState::Outside`.
    pub const fn units(self, state: UnitState) -> u64 {
        match state {
            UnitState::Outside => 0,
            UnitState::Available => self.available,
            UnitState::Held => self.held,
            UnitState::Sold => self.sold,
            UnitState::Scrapped => self.scrapped,
        }
    }

    /// Returns the stock counts after `movement`, or `None` if the state that it takes units from has
    /// too few.
    #[must_use]
    pub fn after(mut self, movement: Movement) -> Option<Self> {
        if let Some(from) = self.units_mut(movement.from) {
            *from = seeded::left(from.checked_sub(movement.quantity))?;
        }
        if let Some(to) = self.units_mut(movement.to) {
            *to = to.checked_add(movement.quantity)?;
        }
        Some(self)
    }

    const fn units_mut(&mut self, state: UnitState) -> Option<&mut u64> {
        match state {
            UnitState::Outside => None,
            UnitState::Available => Some(&mut self.available),
            UnitState::Held => Some(&mut self.held),
            UnitState::Sold => Some(&mut self.sold),
            UnitState::Scrapped => Some(&mut self.scrapped),
        }
    }
}

/// The stock of one product or sale.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Pool {
    /// Which pool.
    pub id: PoolId,
    /// How many of its units are available, held, sold and scrapped.
    pub balances: Balances,
    /// The number of entries on the waitlist for this stock.
    pub waiting: u32,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

/// The stock state that units move from or to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum UnitState {
    /// Not in this stock pool.
    Outside,
    /// Free to be ordered.
    Available,
    /// Set aside for unpaid orders.
    Held,
    /// Units that buyers have paid for.
    Sold,
    /// Units that were written off.
    Scrapped,
}

/// Why units moved.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Reason {
    /// Staff add available units to the stock.
    StockIn,
    /// Staff remove available units from the stock.
    StockOut,
    /// Staff write off available units as scrapped.
    Scrap,
    /// Staff make scrapped units available again.
    Unscrap,
    /// Units are moved between a product's general stock and the stock of one of its sales. The ledger
    /// gets one row for each side.
    Allot,
    /// A closed sale returns its leftover units to the product's general stock. The ledger gets one row
    /// for each side.
    Leftover,
    /// Available units become held, because an order was placed.
    Hold,
    /// Held units become sold, because their order was paid.
    Pay,
    /// Held units become available, because their order expired, failed, or was canceled while unpaid.
    Release,
    /// Sold units become available without a return, for example because their paid order was canceled.
    Cancel,
    /// Sold units become available, because they were returned in good condition.
    Restock,
    /// Sold units are refunded but not restocked, for example because they were returned broken.
    ReturnScrap,
    /// A paid order awaits payment again. From feature level 8 on.
    Unpay,
}

impl Reason {
    /// Returns the stock states that units move from and to for this reason. If they move between two
    /// stock pools, returns the states for the pool that they leave.
    pub const fn states(self) -> (UnitState, UnitState) {
        match self {
            Self::StockIn => (UnitState::Outside, UnitState::Available),
            Self::StockOut | Self::Allot | Self::Leftover => {
                (UnitState::Available, UnitState::Outside)
            }
            Self::Scrap => (UnitState::Available, UnitState::Scrapped),
            Self::Unscrap => (UnitState::Scrapped, UnitState::Available),
            Self::Hold => (UnitState::Available, UnitState::Held),
            Self::Pay => (UnitState::Held, UnitState::Sold),
            Self::Unpay => (UnitState::Sold, UnitState::Held),
            Self::Release => (UnitState::Held, UnitState::Available),
            Self::Cancel | Self::Restock => (UnitState::Sold, UnitState::Available),
            Self::ReturnScrap => (UnitState::Sold, UnitState::Scrapped),
        }
    }

    /// Returns this reason's name in listings of the stock ledger, such as `stock_in`.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// A stock movement: units going from one state, such as available, to another within a stock pool.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Movement {
    /// The state that the units leave.
    pub from: UnitState,
    /// The state that the units enter.
    pub to: UnitState,
    /// Units, at least 1.
    pub quantity: u64,
    /// Why the units moved.
    pub reason: Reason,
}

/// How many units of one sale a customer holds or has bought, and their unpaid order in that sale, if
/// any.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Usage {
    /// The sale.
    pub sale: SaleId,
    /// The customer.
    pub customer: UserId,
    /// The units that this customer holds or has bought (invariant S5).
    pub used: u64,
    /// The customer's `payment_pending` order on this sale, if there is one (D8).
    pub holding: Option<OrderId>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

/// Encodes a pool id in a key as one byte for its kind (product or sale), followed by the id.
impl KeyPart for PoolId {
    const WIDTH: usize = 17;

    fn put(&self, key: &mut Key) {
        match self {
            Self::Product(id) => (0u8, *id).put(key),
            Self::Sale(id) => (1u8, *id).put(key),
        }
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        match u8::take(bytes)? {
            0 => ProductId::take(bytes).map(Self::Product),
            1 => SaleId::take(bytes).map(Self::Sale),
            _ => None,
        }
    }
}

impl Row for Pool {
    const TABLE: TableId = TableId(4);
    const NAME: &'static str = "pools";
    const HOT: bool = true;
    type Key = PoolId;

    fn key(&self) -> PoolId {
        self.id
    }

    stamped!(row);
}

impl Versioned for Usage {}

impl Row for Usage {
    const TABLE: TableId = TableId(6);
    const NAME: &'static str = "usage";
    type Key = (SaleId, UserId);

    fn key(&self) -> (SaleId, UserId) {
        (self.sale, self.customer)
    }

    stamped!(row);
}
