//! Parsing and validation of the parts of a request.

pub(crate) mod address;
pub(crate) mod body;
pub(crate) mod fields;
pub(crate) mod json;
pub(crate) mod language;
pub(crate) mod paging;
pub(crate) mod picture;
pub(crate) mod profile;
pub(crate) mod query;
pub(crate) mod search_text;
pub(crate) mod sheet;
pub(crate) mod tidy;
