//! Deliberate bugs in users, sessions and codes, which tests can switch on.

use firstcome_fault::{Bug, armed};

use crate::user::row::User;

/// Returns whether the deliberate bug [`Bug::EmailCheckedOutsideLog`] is armed. Sign-up then relies on
/// the check of the e-mail address that the node made before it proposed the command.
pub(crate) fn trusts_the_node() -> bool {
    armed(Bug::EmailCheckedOutsideLog)
}

/// Returns `right`, the grace period of the previous refresh token, or 0 if [`Bug::GraceForgotten`]
/// is armed.
pub(crate) fn grace_ms(right: i64) -> i64 {
    if armed(Bug::GraceForgotten) { 0 } else { right }
}

/// Returns how many attempts a wrong code counts as: 1, or 0 if [`Bug::TriesPerNode`] is armed.
pub(crate) fn one_try() -> u32 {
    u32::from(!armed(Bug::TriesPerNode))
}

/// Returns `next`, the user after a password reset, or the unchanged `user` if
/// [`Bug::ResetKeepsEpoch`] is armed.
pub(crate) fn after_reset(user: &User, next: User) -> User {
    if armed(Bug::ResetKeepsEpoch) { user.clone() } else { next }
}

/// Calls `close_sessions` unless the deliberate bug [`Bug::ResetKeepsEpoch`] is armed, because closing
/// the sessions would hide that bug.
pub(crate) fn at_reset(close_sessions: impl FnOnce()) {
    if !armed(Bug::ResetKeepsEpoch) {
        close_sessions();
    }
}

/// Returns whether the deliberate bug [`Bug::SignInCodeReused`] is armed, which leaves a sign-in
/// code valid after its use.
pub(crate) fn keeps_code() -> bool {
    armed(Bug::SignInCodeReused)
}
