//! A user's sessions.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::{SessionId, UserId};
use firstcome_domain::session::Session;
use firstcome_domain::session::row::{IssuedByUser, LoginsByUser};

use super::merge::{Source, Tickets};
use super::page::{Filling, Page, Place};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// A user's sessions, by the entry that opened them.
    pub fn sessions(
        &self,
        user: UserId,
        direction: Direction,
        after: Option<Place<SessionId>>,
        limit: usize,
    ) -> Page<Arc<Session>, Place<SessionId>> {
        let mut filling = Filling::new(limit);
        let sources = [Source::of::<LoginsByUser, _>(&user), Source::of::<IssuedByUser, _>(&user)];
        let visit = |place: Place<SessionId>| filling.take(place, self.get::<Session>(place.id));
        self.ok(self.merge(&sources, Tickets::ALL, direction, after, visit));
        filling.page()
    }
}
