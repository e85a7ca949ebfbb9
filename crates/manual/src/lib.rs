//! The users' manual, built into the program so that it always matches the installed release.
//!
//! The pages are the Markdown files in `docs/`. A node serves them as HTML below `/manual`, and
//! `firstcome manual` prints them when no node runs. Only the command line depends on this crate, so a
//! change of a page recompiles little.
//!
//! - `file`: the embedded files and their names
//! - `markdown`: the HTML of a page's text; `layout`: the header and the sidebar around it
//! - `serve`: the routes

mod file;
mod layout;
mod markdown;
mod serve;

pub use crate::file::File;
pub use crate::markdown::{Heading, anchors, headings, links};
pub use crate::serve::router;
