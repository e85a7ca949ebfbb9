//! Seeded bugs of users, sessions and codes.

use firstcome_fault::{Bug, armed};

use crate::user::row::User;

/// [`Bug::EmailCheckedOutsideLog`]: whether to rely on the node's check of the e-mail address.
pub(crate) fn trusts_the_node() -> bool {
    armed(Bug::EmailCheckedOutsideLog)
}

/// [`Bug::GraceForgotten`]: how long the previous refresh token stays valid.
pub(crate) fn grace_ms(right: i64) -> i64 {
    if armed(Bug::GraceForgotten) { 0 } else { right }
}

/// [`Bug::TriesPerNode`]: how many tries the log counts for a wrong code.
pub(crate) fn one_try() -> u32 {
    u32::from(!armed(Bug::TriesPerNode))
}

/// [`Bug::ResetKeepsEpoch`]: the user after a reset.
pub(crate) fn after_reset(user: &User, next: User) -> User {
    if armed(Bug::ResetKeepsEpoch) { user.clone() } else { next }
}

/// [`Bug::ResetKeepsEpoch`]: a reset also closes the sessions, which would hide the bug.
pub(crate) fn at_reset(close_sessions: impl FnOnce()) {
    if !armed(Bug::ResetKeepsEpoch) {
        close_sessions();
    }
}

/// [`Bug::SignInCodeReused`]: whether a code is still good after its login.
pub(crate) fn keeps_code() -> bool {
    armed(Bug::SignInCodeReused)
}
