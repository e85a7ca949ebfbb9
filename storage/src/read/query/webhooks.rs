//! The list of webhooks.

use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::WebhookId;
use firstcome_domain::value::WEBHOOKS_MAX;
use firstcome_domain::webhook::Webhook;

use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of webhooks, ordered by creation. There are few, so they need no index.
    pub fn webhooks(
        &self,
        direction: Direction,
        after: Option<Cursor<WebhookId>>,
        limit: usize,
    ) -> Page<Arc<Webhook>, Cursor<WebhookId>> {
        let mut builder = PageBuilder::new(limit);
        let cursor = |row: &Webhook| Cursor { ticket: row.row.created.revision, id: row.id };
        let mut rows = View::rows::<Webhook>(self, WebhookId::new(0), WEBHOOKS_MAX);
        rows.sort_by_key(|row| cursor(row));
        if direction == Direction::Descending {
            rows.reverse();
        }
        for row in rows {
            let is_next = after.is_none_or(|after| match direction {
                Direction::Ascending => cursor(&row) > after,
                Direction::Descending => cursor(&row) < after,
            });
            if is_next && !builder.push(cursor(&row), Some(row)) {
                break;
            }
        }
        builder.finish()
    }
}
