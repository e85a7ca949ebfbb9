//! Paginated lists: methods of [`ReadView`], one file for each list.
//!
//! A list follows an index in log order. It never sorts by id, because an id carries the clock of
//! the node that took the request. A call examines a bounded number of rows, so a page may be short,
//! even empty, and still have a `next`. `page`, `merge` and `scans` hold what the lists share.

mod addresses;
mod api_keys;
mod archive_files;
mod audit;
mod early;
mod effects;
mod events;
mod images;
mod ledger;
mod merge;
mod messages;
mod orders;
mod page;
mod payments;
mod products;
mod reconciliations;
mod sales;
mod scans;
mod sessions;
mod users;
mod waitlist;
mod webhooks;
mod wishlist;

pub use self::orders::{OrderCursor, OrderFilter};
pub use self::page::{Cursor, Page};
pub use self::payments::Attention;
pub use crate::read::scan::Direction;
pub use crate::read::view::ReadView;
