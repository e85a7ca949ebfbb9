//! The types of the API, tested through the crate's public interface.

mod address;
mod code;
mod lenient;
mod operation;
mod password;
mod rfc3339;
mod stock;
mod tracking;
mod waitlist;
mod words;

// The unit tests in `country.rs` check its private tables, so this target compiles that file too.
#[path = "../../src/country.rs"]
pub mod country;
