//! The report of a draw: what became of its units ([`units`]), of each place that the cursor has
//! reached ([`places`]), and of its terms ([`terms`]); and all else that staff did to it ([`acts`]).
//!
//! A report starts at the freeze. It is updated by the functions that every rule uses to move
//! units, end an entry or end an order, so no rule can leave a gap. Its rows refer to no user,
//! entry or order, so they outlast erasure and retention. `docs/reference/draws.md` defines each
//! number.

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
