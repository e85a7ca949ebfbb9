//! The list of API keys.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::api_key::ApiKey;
use firstcome_domain::api_key::row::ApiKeysByTicket;
use firstcome_domain::id::ApiKeyId;

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of API keys, ordered by creation.
    pub fn api_keys(
        &self,
        direction: Direction,
        after: Option<Cursor<ApiKeyId>>,
        limit: usize,
    ) -> Page<Arc<ApiKey>, Cursor<ApiKeyId>> {
        let mut builder = PageBuilder::new(limit);
        let source = IndexPrefix::of::<ApiKeysByTicket, _>(&());
        let visit = |cursor: Cursor<ApiKeyId>| builder.push(cursor, self.get::<ApiKey>(cursor.id));
        self.ok(self.merge(&[source], TicketRange::ALL, direction, after, visit));
        builder.finish()
    }
}
