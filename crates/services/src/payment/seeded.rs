//! Deliberately wrong payment code for seeded bugs. None of it runs unless a test enables the bug.

use firstcome_fault::{Bug, armed};
use uuid::Uuid;

/// Returns whether a test has enabled the deliberate bug [`Bug::DeposedLeaderActs`], which makes the
/// shop call a payment provider before the replicated log has recorded the start of the call.
pub(crate) fn calls_before_logging() -> bool {
    armed(Bug::DeposedLeaderActs)
}

/// Checks whether the deliberate [`Bug::FenceIgnored`] is enabled, which charges an order that no
/// longer holds its units.
pub(crate) fn ignores_fence() -> bool {
    armed(Bug::FenceIgnored)
}

/// Returns the idempotency key unchanged, or with a unique suffix if the seeded bug
/// [`Bug::NewKeyOnRetry`] is armed.
pub(crate) fn provider_key(key: String) -> String {
    if armed(Bug::NewKeyOnRetry) { format!("{key}_{}", Uuid::now_v7().simple()) } else { key }
}
