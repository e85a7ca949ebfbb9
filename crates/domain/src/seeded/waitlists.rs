//! Seeded bugs of waitlists.

use firstcome_fault::{Bug, armed};

/// Returns the first of the waitlist entries that can be served, or the last if
/// [`Bug::WaiterOvertaken`] is armed.
pub(crate) fn next<T>(mut fitting: impl DoubleEndedIterator<Item = T>) -> Option<T> {
    if armed(Bug::WaiterOvertaken) { fitting.next_back() } else { fitting.next() }
}

/// [`Bug::PromotionUnchecked`]: whether promotion skips the check that the customer is still
/// active.
pub(crate) fn trusts_the_line() -> bool {
    armed(Bug::PromotionUnchecked)
}

/// Returns the purchase limit for notices to compare. With the seeded bug
/// [`Bug::LimitChangedInSilence`] armed, it is always 0, so that changes go unannounced.
pub(crate) fn told_limit(limit: u32) -> u32 {
    if armed(Bug::LimitChangedInSilence) { 0 } else { limit }
}

/// [`Bug::ItemChangedInSilence`]: whether notices miss that a variant has other options.
pub(crate) fn hides_options() -> bool {
    armed(Bug::ItemChangedInSilence)
}
