//! A waitlist entry.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::draw::row::Lot;
use crate::kernel::id::{AddressId, OrderId, SaleId, UserId, WaitlistEntryId};
use crate::kernel::identity::Digest;
use crate::kernel::row::{IndexKind, IndexRows, REVISIONS, Row, TableId, indexes, stamped};
use crate::kernel::text::BuyerText;
use crate::kernel::value::{CountryCode, Millis, Revision, RowStamp, Sealed};
use crate::kernel::version::Versioned;
use crate::stock::row::PoolId;

/// The status of a waitlist entry. An entry that has ended stays ended, unless its customer re-enters a
/// draw before the sale opens.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum EntryStatus {
    /// On the waitlist.
    Waiting,
    /// The waitlist entry became an order.
    Promoted,
    /// The customer left the waitlist.
    Left,
    /// The shop ended the waitlist entry. [`EntryEnd`] says why.
    Closed,
    /// On the waitlist, but not served while its customer has another unpaid order of the sale. From
    /// feature level 3 on.
    PassedOver,
}

impl EntryStatus {
    /// Returns the string that stands for this variant in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Waiting | Self::PassedOver => "waiting",
            Self::Promoted => "promoted",
            Self::Left => "left",
            Self::Closed => "closed",
        }
    }
}

/// Why a waitlist entry ended without becoming an order.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum EntryEnd {
    /// The customer left the waitlist.
    ByCustomer,
    /// The customer bought from the product or sale that the entry was waiting for.
    Bought,
    /// The sale closed.
    SaleClosed,
    /// The customer was blocked when it was their turn.
    UserBlocked,
    /// The customer had an unpaid order on the sale when it was their turn.
    AlreadyHolding,
    /// The customer had too many unpaid orders when it was their turn.
    TooManyPendingOrders,
    /// The customer had reached their purchase limit when it was their turn.
    LimitReached,
    /// The waitlist entry could not become an order for a reason that no other variant covers, such as a
    /// missing address.
    NotOrderable,
    /// Staff removed the waitlist entry: see [`EntryRemoval`]. From feature level 3 on.
    RemovedByShop,
}

impl EntryEnd {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// One waitlist entry. The Raft log entry that created it determines its position on the waitlist.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WaitlistEntry {
    /// The entry's id, `wle_...`.
    pub id: WaitlistEntryId,
    /// The product or sale that the entry waits for.
    pub pool: PoolId,
    /// The customer who owns the entry.
    pub customer: UserId,
    /// The number of units requested, from 1 to 100.
    pub quantity: u32,
    /// The encrypted shipping address for the order. It is removed when the waitlist entry ends.
    pub address: Option<Sealed>,
    /// The country in `address`, from feature level 2 on.
    pub country: Option<CountryCode>,
    /// The waitlist entry's status.
    pub status: EntryStatus,
    /// The order that the waitlist entry became, if any.
    pub order: Option<OrderId>,
    /// Why the entry ended without becoming an order.
    pub reason: Option<EntryEnd>,
    /// The id of the customer's saved address that `address` was copied from, for as long as that saved
    /// address exists. When the entry becomes an order, the order uses its latest version. From feature
    /// level 2 on.
    pub saved_address: Option<AddressId>,
    /// The entry's data for the sale's random draw. Only entries that joined before the sale opened have
    /// it.
    pub lot: Option<Lot>,
    /// The presale access code that the entry uses while it is on the waitlist.
    pub access_code: Option<Digest>,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

impl WaitlistEntry {
    /// Returns whether the entry is on the waitlist.
    pub fn is_waiting(&self) -> bool {
        matches!(self.status, EntryStatus::Waiting | EntryStatus::PassedOver)
    }

    /// Checks whether the entry is waiting and is not being passed over.
    pub fn is_ready(&self) -> bool {
        self.status == EntryStatus::Waiting
    }

    /// Returns whether the entry takes part in a random draw, and is still waiting for its first turn.
    pub fn is_unreached(&self) -> bool {
        self.is_waiting() && self.lot.is_some_and(|lot| lot.passed_at.is_none())
    }

    /// Returns the entry's sort key on its waitlist: the log index at which it joined or, for an entrant
    /// of a draw, its drawn position. Entrants whose turn has not come yet sort last.
    ///
    /// Mixing the two kinds of key is safe: each entrant took one log entry to enter the draw, so every
    /// drawn position is lower than any later log index. Drawn entries thus sort before those that
    /// joined later.
    pub fn rank(&self) -> Revision {
        let Some(lot) = self.lot else { return self.row.created.revision };
        lot.passed_at.map_or(REVISIONS.1, |place| Revision::new(place.into()))
    }

    /// Returns the entry's quantity as a key of [`WaitingBySize`]. A valid quantity is 1 to 100 units.
    pub(super) fn size(&self) -> u8 {
        u8::try_from(self.quantity).unwrap_or(u8::MAX)
    }
}

indexes! {
    /// The waiting entries of each product or sale, by [rank](WaitlistEntry::rank).
    WaitingByTicket(1080, "waiting_by_ticket", IndexKind::Stored):
        (PoolId, Revision, WaitlistEntryId);
    /// The waiting entries of each product or sale, by requested quantity and then queue order, so that
    /// the first entry for each quantity is found at once. Excludes entrants of a draw whose turn has
    /// not come yet, and entries with the status `PassedOver`.
    WaitingBySize(1081, "waiting_by_size", IndexKind::Stored):
        (PoolId, u8, Revision, WaitlistEntryId);
    /// A customer's entries: those that wait, then those that have ended.
    WaitlistByCustomer(1082, "waitlist_by_customer", IndexKind::Stored):
        (UserId, bool, Revision, WaitlistEntryId);
    /// Ended entries, by the instant at which they ended.
    WaitlistEnded(1083, "waitlist_ended", IndexKind::Stored): (Millis, WaitlistEntryId);
    /// Waiting entries whose country is stored only inside their encrypted shipping address.
    WaitingWithoutCountry(1112, "waiting_without_country", IndexKind::Stored): WaitlistEntryId;
    /// All waitlist entries of each product or sale, by the log index at which they were created. These
    /// keys never change, so a bulk mail that walks this index reaches each entry once.
    EntriesByPool(1121, "entries_by_pool", IndexKind::Appended { term_bytes: 17 }):
        (PoolId, Revision, WaitlistEntryId);
}

impl Row for WaitlistEntry {
    const TABLE: TableId = TableId(60);
    const NAME: &'static str = "waitlist_entries";
    type Key = WaitlistEntryId;

    fn key(&self) -> WaitlistEntryId {
        self.id
    }

    stamped!(row);

    fn index(&self, rows: &mut IndexRows) {
        let id = self.id;
        let ticket = self.row.created.revision;
        let waits = self.is_waiting();
        rows.add::<WaitlistByCustomer>((self.customer, !waits, ticket, id));
        rows.add::<EntriesByPool>((self.pool, ticket, id));
        if waits {
            rows.add::<WaitingByTicket>((self.pool, self.rank(), id));
            if self.is_ready() && !self.is_unreached() {
                rows.add::<WaitingBySize>((self.pool, self.size(), self.rank(), id));
            }
            if self.address.is_some() && self.country.is_none() {
                rows.add::<WaitingWithoutCountry>(id);
            }
        } else {
            rows.add::<WaitlistEnded>((self.row.updated.now, id));
        }
    }
}

/// Why staff removed an entry. Deleted together with the entry.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EntryRemoval {
    /// The waitlist entry that staff removed.
    pub entry: WaitlistEntryId,
    /// The reason given to the customer whose waitlist entry was removed.
    pub reason: BuyerText,
}

impl Versioned for EntryRemoval {}

impl Row for EntryRemoval {
    const TABLE: TableId = TableId(121);
    const NAME: &'static str = "entry_removals";
    type Key = WaitlistEntryId;

    fn key(&self) -> WaitlistEntryId {
        self.entry
    }
}

/// The latest period during which a sale's available units were held back for the entrants of its draw,
/// because they were too few for any entrant's quantity.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnitsWait {
    /// The draw's sale.
    pub sale: SaleId,
    /// The time until which the sale's units are held back for the entrants of its draw.
    pub until: Millis,
}

impl Versioned for UnitsWait {}

impl Row for UnitsWait {
    const TABLE: TableId = TableId(115);
    const NAME: &'static str = "units_waits";
    const HOT: bool = true;
    type Key = SaleId;

    fn key(&self) -> SaleId {
        self.sale
    }
}

/// Marks a waitlist entry whose order will start as a reservation, which does not bind the buyer yet.
/// The row is deleted when the entry ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReservingEntry {
    /// The waitlist entry whose order will start as a reservation.
    pub entry: WaitlistEntryId,
}

impl Versioned for ReservingEntry {}

impl Row for ReservingEntry {
    const TABLE: TableId = TableId(144);
    const NAME: &'static str = "reserving_entries";
    type Key = WaitlistEntryId;

    fn key(&self) -> WaitlistEntryId {
        self.entry
    }
}

/// Marks a [`ReservingEntry`] whose reservation will get a short deadline for the buyer to commit. From
/// feature level 6 on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ShortHoldEntry {
    /// The waitlist entry whose reservation will get a short deadline.
    pub entry: WaitlistEntryId,
}

impl Versioned for ShortHoldEntry {}

impl Row for ShortHoldEntry {
    const TABLE: TableId = TableId(149);
    const NAME: &'static str = "short_hold_entries";
    type Key = WaitlistEntryId;

    fn key(&self) -> WaitlistEntryId {
        self.entry
    }
}

/// The number of orders that an account got from one waitlist and then left unpaid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnpaidTurns {
    /// The product or sale whose waitlist the count is for.
    pub pool: PoolId,
    /// The customer who left the orders unpaid.
    pub customer: UserId,
    /// The number of unpaid orders. Counting stops at `UNPAID_MAX`.
    pub count: u8,
}

impl Versioned for UnpaidTurns {}

impl Row for UnpaidTurns {
    const TABLE: TableId = TableId(155);
    const NAME: &'static str = "unpaid_turns";
    type Key = (PoolId, UserId);

    fn key(&self) -> (PoolId, UserId) {
        (self.pool, self.customer)
    }
}

/// Marks a waitlist entry that is to be ended later, because staff have re-entered an order of its
/// customer that was lost in a restore from backup.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ServedEntry {
    /// The waitlist entry that is to be ended.
    pub entry: WaitlistEntryId,
    /// The order that staff re-entered after a restore from backup.
    pub order: OrderId,
}

impl Versioned for ServedEntry {}

impl Row for ServedEntry {
    const TABLE: TableId = TableId(156);
    const NAME: &'static str = "served_entries";
    type Key = WaitlistEntryId;

    fn key(&self) -> WaitlistEntryId {
        self.entry
    }
}
