//! Fault injection: seeded bugs, and the simulated machine. Neither runs in a normal build.

pub(crate) mod seeded;
#[cfg(simulation)]
pub mod simulation;
