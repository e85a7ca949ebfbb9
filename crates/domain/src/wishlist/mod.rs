//! Wishlists: sales and products that a customer keeps for later.
//!
//! An item is a sale or product with a quantity. It holds no units and stores no price: its price and
//! availability are read on each request, and become final when it is ordered. Any order, whether for
//! the whole list or not, removes what it buys from the list in the same log entry ([`crate::order`]).

pub mod command;
pub mod row;
pub(crate) mod rules;

pub use row::{Wish, WishlistItem};
