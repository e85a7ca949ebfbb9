//! Signed-in buyers, decoded: the session, the user and the default address, which every click reads.
//!
//! A buyer buys once, so a first read would fill this too late. Apply fills it when a session is opened
//! or renewed, which pages do just before an opening. It also follows every change of these rows before
//! readers see its revision, so the cache is never older than the rows.

use firstcome_domain::address::Address;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::Row;
use firstcome_domain::registry::AnyRow;
use firstcome_domain::session::Session;
use firstcome_domain::user::User;
use firstcome_domain::{AddressId, Change, SessionId, UserId};
use firstcome_fault::{Bug, armed};
use parking_lot::RwLock;

use super::memtable::RowKey;
use super::row_cache::{CachedRow, Entries};
use crate::error::Error;
use crate::read::view::RowReader;

/// Room for more than 100 000 buyers. Those who signed in or renewed longest ago leave first.
const BYTES_MAX: usize = 256 * 1024 * 1024;

/// A default address, or that there is none, is kept under the key of its owner alone.
#[derive(Default)]
pub(crate) struct BuyerCache(RwLock<Entries>);

/// A change of a row that the cache has to follow.
#[derive(Clone, Copy)]
pub(crate) enum BuyerChange {
    SignedIn(SessionId, UserId),
    SignedOut(SessionId),
    User(UserId),
    Address(UserId),
}

impl BuyerChange {
    pub(crate) fn of(change: &Change) -> Option<Self> {
        Some(match change.after.as_ref().or(change.before.as_ref())? {
            AnyRow::Session(it) if change.after.is_some() => Self::SignedIn(it.id, it.user),
            AnyRow::Session(it) => Self::SignedOut(it.id),
            AnyRow::User(it) => Self::User(it.id),
            AnyRow::Address(it) => Self::Address(it.customer),
            _ => return None,
        })
    }
}

impl BuyerCache {
    pub(super) fn get<R: Row>(&self, key: &Key) -> Option<CachedRow> {
        match R::TABLE {
            Session::TABLE | User::TABLE => self.0.read().get(&(R::TABLE, *key)),
            Address::TABLE => {
                let (owner, id): (UserId, AddressId) = key.decode()?;
                let default = self.default_address(owner)?;
                matches!(&default.row, Some(AnyRow::Address(it)) if it.id == id).then_some(default)
            }
            _ => None,
        }
    }

    pub(crate) fn default_address(&self, owner: UserId) -> Option<CachedRow> {
        self.0.read().get(&(Address::TABLE, Key::of(&owner)))
    }

    /// Follows a change by the entry at revision `at`, whose writes are all in `rows`.
    pub(crate) fn follow(
        &self,
        change: BuyerChange,
        rows: &RowReader<'_>,
        at: u64,
    ) -> Result<(), Error> {
        let has = |table, id: UserId| self.0.read().get(&(table, Key::of(&id))).is_some();
        let keep_user = |id: UserId| {
            let key = Key::of(&id);
            rows.load::<User>(&key, at, &mut Vec::new())
                .map(|row| self.keep((User::TABLE, key), row))
        };
        let keep_address = |id: UserId| {
            rows.default_address(id, at).map(|row| self.keep((Address::TABLE, Key::of(&id)), row))
        };
        match change {
            BuyerChange::SignedIn(id, user) => {
                let key = Key::of(&id);
                self.keep((Session::TABLE, key), rows.load::<Session>(&key, at, &mut Vec::new())?);
                keep_user(user)?;
                keep_address(user)?;
            }
            BuyerChange::SignedOut(id) if !armed(Bug::ClosedSessionStaysCached) => {
                self.0.write().remove(&(Session::TABLE, Key::of(&id)));
            }
            BuyerChange::User(id) if has(User::TABLE, id) => keep_user(id)?,
            BuyerChange::Address(id) if has(Address::TABLE, id) => keep_address(id)?,
            BuyerChange::SignedOut(_) | BuyerChange::User(_) | BuyerChange::Address(_) => {}
        }
        Ok(())
    }

    /// As the youngest entry.
    fn keep(&self, key: RowKey, row: CachedRow) {
        let mut entries = self.0.write();
        entries.remove(&key);
        entries.insert(key, row, BYTES_MAX);
    }
}
