//! The list of users.

use std::sync::Arc;

use firstcome_domain::id::UserId;
use firstcome_domain::user::User;
use firstcome_domain::user::row::{StaffByRole, UsersByTicket};
use firstcome_domain::{Role, View};

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of users, ordered by creation, and optionally only those with one role.
    pub fn users(
        &self,
        role: Option<Role>,
        direction: Direction,
        after: Option<Cursor<UserId>>,
        limit: usize,
    ) -> Page<Arc<User>, Cursor<UserId>> {
        let mut builder = PageBuilder::new(limit);
        let source = match role {
            None | Some(Role::Customer) => IndexPrefix::of::<UsersByTicket, _>(&()),
            Some(role) => IndexPrefix::of::<StaffByRole, _>(&role.place()),
        };
        let visit = |cursor: Cursor<UserId>| {
            let user = self.get::<User>(cursor.id);
            builder.push(cursor, user.filter(|user| role.is_none_or(|role| user.role == role)))
        };
        self.ok(self.merge(&[source], TicketRange::ALL, direction, after, visit));
        builder.finish()
    }
}
