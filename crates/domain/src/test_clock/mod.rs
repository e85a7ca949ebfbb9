//! The test clock: log time that is moved forward by command, so that deadlines of days are tried in
//! milliseconds. Only nodes that were started for it take the command.

pub mod command;
pub mod row;
mod rules;

pub use row::TestClock;
pub use rules::AHEAD_MAX_MS;
