//! Leader election: when an election starts, and which nodes are fit to lead.
//!
//! openraft runs the election itself. These tasks start one early, or transfer leadership away from a
//! node with a skewed clock, a full disk or a faulty network.

pub(crate) mod clock_skew;
pub(crate) mod disk_space;
pub(crate) mod failover;
pub(crate) mod give_way;
mod situation;
