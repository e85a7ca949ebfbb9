//! The report of a draw: what became of its units ([`units`]), of each entrant whose turn has come
//! ([`places`]) and of its terms ([`terms`]), and all other staff interventions ([`acts`]).
//!
//! A report starts when the list of entrants is frozen. It is updated by the functions that every rule
//! uses to move units, end a waitlist entry or end an order, so no rule can leave a gap. Its rows refer
//! to no user, entry or order, so they remain when those are erased or expire. `docs/reference/draws.md`
//! defines each number.

mod access;
pub mod act;
mod act_writes;
pub(crate) mod acts;
pub(crate) mod places;
pub mod preview;
pub mod row;
pub(crate) mod terms;
pub(crate) mod units;

pub use row::{DrawPlace, DrawReport, DrawTerms, PlaceStatus};
