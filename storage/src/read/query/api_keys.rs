//! The list of API keys.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::api_key::ApiKey;
use firstcome_domain::api_key::row::ApiKeysByTicket;
use firstcome_domain::id::ApiKeyId;

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Page, PageBuilder, Place};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// API keys, by the entry that created them.
    pub fn api_keys(
        &self,
        direction: Direction,
        after: Option<Place<ApiKeyId>>,
        limit: usize,
    ) -> Page<Arc<ApiKey>, Place<ApiKeyId>> {
        let mut builder = PageBuilder::new(limit);
        let source = IndexPrefix::of::<ApiKeysByTicket, _>(&());
        let visit = |place: Place<ApiKeyId>| builder.push(place, self.get::<ApiKey>(place.id));
        self.ok(self.merge(&[source], TicketRange::ALL, direction, after, visit));
        builder.finish()
    }
}
