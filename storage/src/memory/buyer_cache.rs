//! A cache of the decoded rows that every request of a signed-in buyer reads: the session, the user and
//! the default address.
//!
//! A buyer makes only one purchase, so filling the cache on the first read would be too late. Instead,
//! it is filled when a session is opened or renewed, which the shop's web pages do just before a sale
//! opens. Every change to these rows reaches the cache before it becomes visible to readers, so the
//! cache is never stale.

use firstcome_domain::address::Address;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::{Row as _, TableId};
use firstcome_domain::registry::AnyRow;
use firstcome_domain::session::Session;
use firstcome_domain::user::User;
use firstcome_domain::{AddressId, UserId};
use parking_lot::RwLock;

use super::cached_rows::{CachedRow, Entries};
use super::memtable::RowKey;

/// The cache's memory limit, enough for more than 100 000 buyers. Those who signed in or renewed their
/// session longest ago are evicted first.
const BYTES_MAX: usize = 256 * 1024 * 1024;

/// The cached sessions, users and default addresses of signed-in buyers. A default address, or the
/// absence of one, is keyed by its owner's id alone.
#[derive(Default)]
pub(crate) struct BuyerCache(RwLock<Entries>);

impl BuyerCache {
    pub(super) fn get(&self, table: TableId, key: &Key) -> Option<CachedRow> {
        match table {
            Session::TABLE | User::TABLE => self.0.read().get(&(table, *key)),
            Address::TABLE => {
                let (owner, id): (UserId, AddressId) = key.decode()?;
                let default = self.default_address(owner)?;
                if matches!(&default.row, Some(AnyRow::Address(it)) if it.id == id) {
                    Some(default)
                } else {
                    None
                }
            }
            _ => None,
        }
    }

    pub(crate) fn default_address(&self, owner: UserId) -> Option<CachedRow> {
        self.0.read().get(&(Address::TABLE, Key::of(&owner)))
    }

    /// Checks whether the cache has an entry for this key.
    pub(crate) fn has(&self, key: &RowKey) -> bool {
        self.0.read().get(key).is_some()
    }

    /// Removes a row from the cache.
    pub(crate) fn forget(&self, key: &RowKey) {
        self.0.write().remove(key);
    }

    /// Inserts or replaces a row as the newest entry, evicting old entries if the cache is full.
    pub(crate) fn keep(&self, key: RowKey, row: CachedRow) {
        let mut entries = self.0.write();
        entries.remove(&key);
        entries.insert(key, row, BYTES_MAX);
    }
}
