//! For tests: fixtures, sample commands, rows in memory, and scripts that run against any store of rows.

pub mod fixture;
pub mod memory;
pub mod s3;
pub mod samples;
pub mod script;
pub mod woocommerce;
