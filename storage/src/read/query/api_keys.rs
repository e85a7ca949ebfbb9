//! The list of API keys.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::api_key::ApiKey;
use firstcome_domain::api_key::row::ApiKeysByTicket;
use firstcome_domain::id::ApiKeyId;

use super::merge::{Source, Tickets};
use super::page::{Filling, Page, Place};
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
        let mut filling = Filling::new(limit);
        let source = Source::of::<ApiKeysByTicket, _>(&());
        let visit = |place: Place<ApiKeyId>| filling.take(place, self.get::<ApiKey>(place.id));
        self.ok(self.merge(&[source], Tickets::ALL, direction, after, visit));
        filling.page()
    }
}
