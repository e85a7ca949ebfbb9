//! A customer's wishlist.

use std::sync::Arc;

use firstcome_domain::id::UserId;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::WISHLIST_ITEMS_MAX;
use firstcome_domain::wishlist::WishlistItem;
use firstcome_domain::wishlist::row::WishlistByCustomer;

use super::page::{Cursor, Page};
use crate::read::scan::Direction;
use crate::read::view::ReadView;

impl ReadView {
    /// Returns a page of a customer's wishlist, ordered by when each item was added.
    pub fn wishlist(
        &self,
        customer: UserId,
        direction: Direction,
        after: Option<Cursor<PoolId>>,
        limit: usize,
    ) -> Page<Arc<WishlistItem>, Cursor<PoolId>> {
        let most = WISHLIST_ITEMS_MAX;
        self.own_rows::<WishlistByCustomer, _, _>(customer, direction, after, limit, most)
    }
}
