//! Paginated list queries. They are methods of [`ReadView`], with one file for each list.
//!
//! Lists are sorted in the order of the Raft log. They are never sorted by id, because an id's timestamp
//! comes from the clock of whichever node took the request. A call examines a bounded number of rows, so
//! a page may be short, or even empty, and still have a `next` cursor. The modules `page`, `merge` and
//! `scans` hold the shared code.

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
