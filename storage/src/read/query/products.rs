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
use super::page::{Page, PageBuilder, Place};
use crate::read::scan::{Direction, prefix_end};
use crate::read::view::ReadView;

/// Products that a part of a name may have for the index of names to be used; for more, every few
/// products match, and the list by ticket finds them as fast.
const NAMES_MAX: usize = 1000;

impl ReadView {
    /// Products that `keep` accepts, by the entry that created them; `offered` leaves discontinued
    /// ones out. With a part of a `name`, only products that may have it are looked at: `keep` must
    /// still compare.
    pub fn products(
        &self,
        offered: bool,
        name: Option<&str>,
        direction: Direction,
        after: Option<Place<ProductId>>,
        limit: usize,
        keep: impl Fn(&Product) -> bool,
    ) -> Page<Arc<Product>, Place<ProductId>> {
        let mut builder = PageBuilder::new(limit);
        let mut visit = |place: Place<ProductId>| {
            let row = self.get::<Product>(place.id).filter(|row| !offered || !row.discontinued);
            builder.push(place, row.filter(|row| keep(row)))
        };
        if let Some(named) = name.and_then(|name| self.by_name(name)) {
            let comes = |place: &Place<ProductId>| match (direction, after) {
                (_, None) => true,
                (Direction::Up, Some(after)) => *place > after,
                (Direction::Down, Some(after)) => *place < after,
            };
            let mut places: Vec<_> = named.into_iter().filter(comes).collect();
            if direction == Direction::Down {
                places.reverse();
            }
            for place in places {
                if !visit(place) {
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

    /// Products with a word that holds the longest word of `text`, by ticket; `None` if there are
    /// many, or if `text` has no word.
    fn by_name(&self, text: &str) -> Option<BTreeSet<Place<ProductId>>> {
        let word = words(text).into_iter().max_by_key(String::len)?;
        let part = word.as_bytes().get(..word.len().min(22))?;
        let prefix = Key::from_slice(part)?;
        let (low, high) = (Bound::Included(prefix), prefix_end(prefix));
        let keys = self.rows().keys::<ProductsByName>(low, high, Direction::Up, NAMES_MAX + 1);
        let keys = self.ok(keys)?;
        let places = keys.iter().map(|(_, ticket, id)| Place { ticket: *ticket, id: *id });
        (keys.len() <= NAMES_MAX).then(|| places.collect())
    }
}
