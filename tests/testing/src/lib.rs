//! For tests: fixtures, sample commands, rows in memory, random histories, and scripts that run against any store of rows.

pub mod fixture;
pub mod history;
pub mod memory;
pub mod reference;
pub mod samples;
pub mod script;
pub mod woocommerce;

pub use firstcome_s3 as s3;
