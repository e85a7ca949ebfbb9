//! The test clock: a command moves the cluster's clock forward, so that deadlines of days can be tested
//! in milliseconds. Only nodes started with the test clock enabled accept the command.

pub mod command;
pub mod row;
mod rules;

pub use row::TestClock;
pub use rules::AHEAD_MAX_MS;
