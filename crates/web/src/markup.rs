//! Questions about HTML that is already rendered.

use maud::Html;

/// Returns whether a part of a page has rendered nothing, so that its frame can be left out.
pub(crate) fn is_empty(part: &Html) -> bool {
    part.clone().into_string().is_empty()
}
