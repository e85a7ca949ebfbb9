//! The list of products, and the search by name.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

use firstcome_domain::View;
use firstcome_domain::id::ProductId;
use firstcome_domain::kernel::key::Key;
use firstcome_domain::product::Product;
use firstcome_domain::product::row::{ProductsByName, ProductsByTicket, ProductsOffered, words};

use super::merge::{IndexPrefix, TicketRange};
use super::page::{Cursor, Page, PageBuilder};
use crate::read::scan::{Direction, prefix_end};
use crate::read::view::ReadView;

/// A search for products by name uses the name index only if it has at most this many matches. With
/// more, matches are so frequent that a scan in creation order finds them just as fast.
const NAMES_MAX: usize = 1000;

impl ReadView {
    /// Returns a page of the products that `keep` accepts, ordered by creation. If `offered` is set,
    /// leaves out discontinued products. The search text `name` is only used to narrow down the
    /// candidates, so `keep` must still check each product's name against it.
    pub fn products(
        &self,
        offered: bool,
        name: Option<&str>,
        direction: Direction,
        after: Option<Cursor<ProductId>>,
        limit: usize,
        keep: impl Fn(&Product) -> bool,
    ) -> Page<Arc<Product>, Cursor<ProductId>> {
        let mut builder = PageBuilder::new(limit);
        let mut visit = |cursor: Cursor<ProductId>| {
            let row = self.get::<Product>(cursor.id).filter(|row| !offered || !row.discontinued);
            builder.push(cursor, row.filter(|row| keep(row)))
        };
        if let Some(named) = name.and_then(|name| self.by_name(name)) {
            let comes = |cursor: &Cursor<ProductId>| match (direction, after) {
                (_, None) => true,
                (Direction::Ascending, Some(after)) => *cursor > after,
                (Direction::Descending, Some(after)) => *cursor < after,
            };
            let mut cursors: Vec<_> = named.into_iter().filter(comes).collect();
            if direction == Direction::Descending {
                cursors.reverse();
            }
            for cursor in cursors {
                if !visit(cursor) {
                    break;
                }
            }
        } else {
            let source = if offered {
                IndexPrefix::of::<ProductsOffered, _>(&())
            } else {
                IndexPrefix::of::<ProductsByTicket, _>(&())
            };
            self.ok(self.merge(&[source], TicketRange::ALL, direction, after, &mut visit));
        }
        builder.finish()
    }

    /// Looks up the longest word of `text` in the name index, and returns the cursors of the
    /// products whose names may contain it. Returns `None` if `text` has no word or there are more
    /// than `NAMES_MAX` matches; the caller must then scan.
    fn by_name(&self, text: &str) -> Option<BTreeSet<Cursor<ProductId>>> {
        let word = words(text).into_iter().max_by_key(String::len)?;
        let part = word.as_bytes().get(..word.len().min(22))?;
        let prefix = Key::from_slice(part)?;
        let low = Bound::Included(prefix);
        let high = prefix_end(prefix);
        let keys =
            self.rows().keys::<ProductsByName>(low, high, Direction::Ascending, NAMES_MAX + 1);
        let keys = self.ok(keys)?;
        let cursors = keys.iter().map(|(_, ticket, id)| Cursor { ticket: *ticket, id: *id });
        if keys.len() > NAMES_MAX {
            return None;
        }
        Some(cursors.collect())
    }
}
