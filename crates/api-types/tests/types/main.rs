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

// The tests in this file check its private tables, so the file is compiled here once more.
#[path = "../../src/country.rs"]
pub mod country;
