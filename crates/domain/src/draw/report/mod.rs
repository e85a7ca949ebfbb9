//! The outcome of a draw: what became of its units ([`units`]), of each place that the cursor has
//! reached ([`places`]), and of its terms ([`terms`]).
//!
//! It begins at the freeze. The functions through which every rule moves units, ends an entry or ends an
//! order keep it, so no rule can leave a gap. Its rows name nobody, and refer to no entry and no order:
//! they outlast erasure and retention. `docs/sell/fairness.md` defines each number.

mod access;
pub(crate) mod places;
pub mod preview;
pub mod row;
pub(crate) mod terms;
pub(crate) mod units;

pub use row::{DrawPlace, DrawReport, DrawTerms, PlaceStatus};
