//! The rows of a draw: its state, the leaves of its Merkle tree, and its entrants.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::shuffle::{self, Shuffle};
use super::tree::{self, Hash, Tree};
use crate::kernel::id::{SaleId, UserId, WaitlistEntryId};
use crate::kernel::row::{IndexKind, IndexRows, Row, TableId, indexes};
use crate::kernel::value::Revision;
use crate::kernel::version::Versioned;

/// The state of a draw.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DrawState {
    /// Buyers can enter.
    Collecting,
    /// The list of entrants is fixed, and the draw is waiting for the random value that orders them.
    Frozen,
    /// The entries have been shuffled, so each has its position in the drawn order.
    Drawn,
}

impl DrawState {
    /// Returns the name in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// The draw of one waitlist. A parent sale has none; each of its variants has its own.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Draw {
    /// The sale that the draw belongs to.
    pub sale: SaleId,
    /// The number of leaves in the draw's Merkle tree, including those of entrants who have left the
    /// draw.
    pub entries: u32,
    /// The Merkle root of all entries, set when the sale opens.
    pub root: Option<Hash>,
    /// The random value that decided the order of the entries.
    pub randomness: Option<Hash>,
    /// The signature of the drand beacon round that the draw uses. `randomness` is the hash of this
    /// signature.
    pub beacon_signature: Option<Vec<u8>>,
    /// The next position in the drawn order to be served.
    pub cursor: u32,
    /// How many waiting entries have not had their turn yet, by requested quantity. The draw advances
    /// only while the available units are enough for one of them.
    pub unreached: BTreeMap<u32, u32>,
}

impl Draw {
    /// Returns a draw that nobody has entered.
    pub const fn new(sale: SaleId) -> Self {
        let unreached = BTreeMap::new();
        Self {
            sale,
            entries: 0,
            root: None,
            randomness: None,
            beacon_signature: None,
            cursor: 0,
            unreached,
        }
    }

    /// Returns the state of the draw.
    pub const fn state(&self) -> DrawState {
        match (self.root, self.randomness) {
            (None, _) => DrawState::Collecting,
            (Some(_), None) => DrawState::Frozen,
            (Some(_), Some(_)) => DrawState::Drawn,
        }
    }

    /// Returns the permutation that orders the draw's entries; `None` until it is drawn.
    pub fn shuffle(&self) -> Option<Shuffle> {
        Some(Shuffle::new(shuffle::seed(self.sale, &self.root?, &self.randomness?), self.entries))
    }

    /// Returns the number of waiting entrants whose turn in the draw has not come yet.
    pub fn unreached_total(&self) -> u32 {
        self.unreached.values().copied().fold(0, u32::saturating_add)
    }

    /// Returns whether the waitlist entry with this [rank](crate::waitlist::WaitlistEntry::rank) has
    /// already had its turn in the draw.
    pub(crate) fn has_passed(&self, rank: Revision) -> bool {
        rank.get() < self.cursor.into()
    }

    /// Returns whether `units` would satisfy any waiting entrant whose turn in the draw has not come
    /// yet.
    pub(crate) fn has_fitting(&self, units: u8) -> bool {
        self.unreached.keys().next().is_some_and(|least| *least <= u32::from(units))
    }
}

/// The data that a waitlist entry has if it takes part in a draw.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Lot {
    /// The index of the entry's leaf in the draw's Merkle tree.
    pub index: u32,
    /// A salt that hides the entry's id in its Merkle leaf. Only the entry's owner sees it.
    pub salt: [u8; 32],
    /// The entry's position in the draw's shuffled order. If the draw has a report, this is set when
    /// the entry's turn comes. Otherwise it is set only if the entry is skipped, for example because it
    /// asks for more units than are available.
    pub passed_at: Option<u32>,
}

/// One leaf of a draw's Merkle tree. It never changes, and outlives its waitlist entry.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DrawLeaf {
    /// The draw's sale.
    pub sale: SaleId,
    /// The leaf's index, from 0, in the order in which the entries were logged.
    pub index: u32,
    /// See [`tree::leaf`].
    pub leaf: Hash,
    /// The waitlist entry that this leaf stands for.
    pub entry: WaitlistEntryId,
    /// The hashes of the complete Merkle subtrees whose last leaf is this one, from height 1 up.
    pub subtrees: Vec<Hash>,
}

/// A Merkle tree backed by a function that looks up leaves by index.
pub struct Leaves<F>(pub F);

impl<F: Fn(u32) -> Option<Arc<DrawLeaf>>> Tree for Leaves<F> {
    fn subtree(&self, last: u32, height: u32) -> Option<Hash> {
        let row = self.0(last)?;
        let Some(above) = height.checked_sub(1) else { return Some(tree::leaf_hash(&row.leaf)) };
        row.subtrees.get(usize::try_from(above).ok()?).copied()
    }
}

/// Remembers a customer's Merkle leaf in a draw, so that they get the same one if they leave and enter
/// again. The row is deleted when the sale closes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Entrant {
    /// The draw's sale.
    pub sale: SaleId,
    /// The customer.
    pub customer: UserId,
    /// The customer's waitlist entry.
    pub entry: WaitlistEntryId,
    /// The entry's leaf index and salt.
    pub lot: Lot,
}

indexes! {
    /// Draws whose list of entrants is fixed, and that are waiting for their random value.
    DrawsAwaited(1115, "draws_awaited", IndexKind::Stored): SaleId;
}

impl Versioned for Draw {}
impl Versioned for DrawLeaf {}
impl Versioned for Entrant {}

impl Row for Draw {
    const TABLE: TableId = TableId(100);
    const NAME: &'static str = "draws";
    const HOT: bool = true;
    type Key = SaleId;

    fn key(&self) -> SaleId {
        self.sale
    }

    fn index(&self, rows: &mut IndexRows) {
        if self.state() == DrawState::Frozen {
            rows.add::<DrawsAwaited>(self.sale);
        }
    }
}

impl Row for DrawLeaf {
    const TABLE: TableId = TableId(101);
    const NAME: &'static str = "draw_leaves";
    type Key = (SaleId, u32);

    fn key(&self) -> (SaleId, u32) {
        (self.sale, self.index)
    }
}

impl Row for Entrant {
    const TABLE: TableId = TableId(102);
    const NAME: &'static str = "entrants";
    type Key = (SaleId, UserId);

    fn key(&self) -> (SaleId, UserId) {
        (self.sale, self.customer)
    }
}
