//! Seeded bugs of waitlists.

use firstcome_fault::{Bug, armed};

/// [`Bug::WaiterOvertaken`]: who is next, given those who can be served, first come first.
pub(crate) fn next<T>(mut fitting: impl DoubleEndedIterator<Item = T>) -> Option<T> {
    if armed(Bug::WaiterOvertaken) { fitting.next_back() } else { fitting.next() }
}

/// [`Bug::PromotionUnchecked`]: whether the past of whoever waits is not looked at.
pub(crate) fn trusts_the_line() -> bool {
    armed(Bug::PromotionUnchecked)
}

/// [`Bug::LimitChangedInSilence`]: the limit, as far as notices look at it.
pub(crate) fn told_limit(limit: u32) -> u32 {
    if armed(Bug::LimitChangedInSilence) { 0 } else { limit }
}
