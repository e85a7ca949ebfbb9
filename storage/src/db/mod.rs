//! The database file `state.redb`: opening it, its tables, bulk writes and page checksums; and
//! `blobs.redb` beside it.

pub(crate) mod backend;
pub(crate) mod blobs;
pub(crate) mod file;
pub(crate) mod hash;
pub(crate) mod open_file;
mod overlay;
pub(crate) mod packed;
pub(crate) mod page_check;
mod pages;
pub(crate) mod panics;
pub(crate) mod stored;
pub(crate) mod table;
pub(crate) mod yielding;
