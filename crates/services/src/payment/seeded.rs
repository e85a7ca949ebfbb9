//! The wrong code of the seeded bugs of payments. None of it runs unless a test arms its bug.

use firstcome_fault::{Bug, armed};
use uuid::Uuid;

/// [`Bug::DeposedLeaderActs`]: whether a provider is called before the log has recorded that the
/// call begins.
pub(crate) fn asks_without_leave() -> bool {
    armed(Bug::DeposedLeaderActs)
}

/// [`Bug::FenceIgnored`]: whether money is asked for although the order holds no units.
pub(crate) fn ignores_fence() -> bool {
    armed(Bug::FenceIgnored)
}

/// [`Bug::NewKeyOnRetry`]: the idempotency key of a call.
pub(crate) fn provider_key(key: String) -> String {
    if armed(Bug::NewKeyOnRetry) { format!("{key}_{}", Uuid::now_v7().simple()) } else { key }
}
