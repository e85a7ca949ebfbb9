//! Keeps the cache of signed-in buyers' rows up to date as log entries are applied.

use firstcome_domain::address::Address;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::kernel::row::Row as _;
use firstcome_domain::registry::AnyRow;
use firstcome_domain::session::Session;
use firstcome_domain::user::User;
use firstcome_domain::{Change, SessionId, UserId};
use firstcome_fault::{Bug, armed};

use crate::error::Error;
use crate::read::view::RowReader;

/// A change to a session, a user or an address, which the cache of signed-in buyers must reflect.
#[derive(Clone, Copy)]
pub(super) enum BuyerChange {
    SignedIn(SessionId, UserId),
    SignedOut(SessionId),
    User(UserId),
    Address(UserId),
}

impl BuyerChange {
    /// Returns how a row change affects the buyer cache, or `None` unless the row is a session, a
    /// user or an address.
    pub(super) fn of(change: &Change) -> Option<Self> {
        Some(match change.after.as_ref().or(change.before.as_ref())? {
            AnyRow::Session(it) if change.after.is_some() => Self::SignedIn(it.id, it.user),
            AnyRow::Session(it) => Self::SignedOut(it.id),
            AnyRow::User(it) => Self::User(it.id),
            AnyRow::Address(it) => Self::Address(it.customer),
            _ => return None,
        })
    }

    /// Updates the buyer cache for the log entry at revision `at`, whose writes are all in `rows`.
    /// A new or changed session is cached with its user and default address, and a deleted session
    /// is evicted. A changed user or default address is reloaded only if it is already cached.
    pub(super) fn apply(self, rows: &RowReader<'_>, at: u64) -> Result<(), Error> {
        let cache = &rows.cache.buyers;
        let has = |table, id: UserId| cache.has(&(table, Key::of(&id)));
        let keep_user = |id: UserId| {
            let key = Key::of(&id);
            rows.load(User::TABLE, &key, at, &mut Vec::new())
                .map(|row| cache.keep((User::TABLE, key), row))
        };
        let keep_address = |id: UserId| {
            rows.default_address(id, at).map(|row| cache.keep((Address::TABLE, Key::of(&id)), row))
        };
        match self {
            Self::SignedIn(id, user) => {
                let key = Key::of(&id);
                cache.keep(
                    (Session::TABLE, key),
                    rows.load(Session::TABLE, &key, at, &mut Vec::new())?,
                );
                keep_user(user)?;
                keep_address(user)?;
            }
            Self::SignedOut(id) if !armed(Bug::ClosedSessionStaysCached) => {
                cache.forget(&(Session::TABLE, Key::of(&id)));
            }
            Self::User(id) if has(User::TABLE, id) => keep_user(id)?,
            Self::Address(id) if has(Address::TABLE, id) => keep_address(id)?,
            Self::SignedOut(_) | Self::User(_) | Self::Address(_) => {}
        }
        Ok(())
    }
}
