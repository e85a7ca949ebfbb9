//! The list of pictures.

use std::sync::Arc;

use firstcome_domain::image::Image;
use firstcome_domain::image::row::ImagesByTicket;
use firstcome_domain::{ImageId, View};

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of pictures, ordered by creation.
    pub fn images(
        &self,
        direction: Direction,
        after: Option<Cursor<ImageId>>,
        limit: usize,
    ) -> Page<Arc<Image>, Cursor<ImageId>> {
        let mut builder = PageBuilder::new(limit);
        let source = IndexPrefix::of::<ImagesByTicket, _>(&());
        let visit = |cursor: Cursor<ImageId>| builder.push(cursor, self.get::<Image>(cursor.id));
        self.ok(self.merge(&[source], TicketRange::ALL, direction, after, visit));
        builder.finish()
    }
}
