//! Deliberate bugs in waitlists, which tests can switch on.

use firstcome_fault::{Bug, armed};

/// Returns the first of the waitlist entries that can be served, or the last if
/// [`Bug::WaiterOvertaken`] is armed.
pub(crate) fn next<T>(mut fitting: impl DoubleEndedIterator<Item = T>) -> Option<T> {
    if armed(Bug::WaiterOvertaken) { fitting.next_back() } else { fitting.next() }
}

/// Returns whether the deliberate bug [`Bug::PromotionUnchecked`] is armed, which turns a waitlist
/// entry into an order without checking that its customer is still active.
pub(crate) fn trusts_the_line() -> bool {
    armed(Bug::PromotionUnchecked)
}

/// Returns the purchase `limit` unchanged, or 0 if the deliberate bug
/// [`Bug::LimitChangedInSilence`] is armed, so that buyers are not notified when it changes.
pub(crate) fn told_limit(limit: u32) -> u32 {
    if armed(Bug::LimitChangedInSilence) { 0 } else { limit }
}

/// Returns whether the deliberate bug [`Bug::ItemChangedInSilence`] is armed, which keeps buyers
/// from being notified when a variant's options change.
pub(crate) fn hides_options() -> bool {
    armed(Bug::ItemChangedInSilence)
}
