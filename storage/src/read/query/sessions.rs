//! A user's sessions.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::{SessionId, UserId};
use firstcome_domain::session::Session;
use firstcome_domain::session::row::{IssuedByUser, LoginsByUser};

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of a user's sessions, ordered by creation.
    pub fn sessions(
        &self,
        user: UserId,
        direction: Direction,
        after: Option<Cursor<SessionId>>,
        limit: usize,
    ) -> Page<Arc<Session>, Cursor<SessionId>> {
        let mut builder = PageBuilder::new(limit);
        let sources =
            [IndexPrefix::of::<LoginsByUser, _>(&user), IndexPrefix::of::<IssuedByUser, _>(&user)];
        let visit =
            |cursor: Cursor<SessionId>| builder.push(cursor, self.get::<Session>(cursor.id));
        self.ok(self.merge(&sources, TicketRange::ALL, direction, after, visit));
        builder.finish()
    }
}
