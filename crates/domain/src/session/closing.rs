//! Closes a user's sessions, for the rules of sessions, users and second factors.

use super::row::{IssuedByUser, LoginsByUser, Session, SessionKind};
use crate::draft::Draft;
use crate::journal::event::{Event, SessionEvent};
use crate::kernel::id::{SessionId, UserId};
use crate::kernel::row::REVISIONS;
use crate::view::View as _;

/// Closes all sessions of a user, except `but` if it is given.
pub(crate) fn close_all(draft: &mut Draft<'_>, user: UserId, but: Option<SessionId>) {
    let logins = open_of(draft, user, SessionKind::Login);
    let issued = open_of(draft, user, SessionKind::Issued);
    for id in logins.into_iter().chain(issued).filter(|id| Some(*id) != but) {
        end(draft, id, user);
    }
}

/// Closes the user's login sessions for which `is_meant` returns `true`.
pub(crate) fn close_logins(
    draft: &mut Draft<'_>,
    user: UserId,
    is_meant: impl Fn(&Session) -> bool,
) {
    for id in open_of(draft, user, SessionKind::Login) {
        if draft.get::<Session>(id).is_some_and(|session| is_meant(&session)) {
            end(draft, id, user);
        }
    }
}

/// Closes a user's oldest sessions of a kind, as needed to make room for a new one.
pub(super) fn make_room(draft: &mut Draft<'_>, user: UserId, kind: SessionKind) {
    let open = open_of(draft, user, kind);
    let too_many = open.len().saturating_add(1).saturating_sub(kind.most());
    for id in open.into_iter().take(too_many) {
        end(draft, id, user);
    }
}

pub(super) fn end(draft: &mut Draft<'_>, id: SessionId, user: UserId) {
    draft.delete::<Session>(id);
    draft.publish(Event::Session { session: id, user, what: SessionEvent::Closed });
}

/// Returns the ids of a user's sessions of one kind, oldest first. Reads the state from before the
/// current log entry, so it does not see that entry's writes. Timers that run ahead of the command
/// cannot make the result stale, because they never change sessions.
pub(crate) fn open_of(draft: &Draft<'_>, user: UserId, kind: SessionKind) -> Vec<SessionId> {
    let first = (user, REVISIONS.0, SessionId::new(0));
    let last = (user, REVISIONS.1, SessionId::new(u128::MAX));
    let rows = draft.base();
    let most = kind.most().saturating_mul(2);
    let keys = match kind {
        SessionKind::Login => rows.scan::<LoginsByUser>(first, last, most),
        SessionKind::Issued => rows.scan::<IssuedByUser>(first, last, most),
    };
    keys.into_iter().map(|(.., id)| id).collect()
}
