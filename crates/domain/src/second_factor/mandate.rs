//! The setting that makes a second factor mandatory for staff.
//!
//! A member of staff without a second factor has only the customer role, until they set one up. Below
//! feature level 8, that applies only to logins made after the setting was switched on.

use crate::permission::is_staff;
use crate::session::row::{Session, SessionKind};
use crate::settings::row::Settings;
use crate::user::row::User;

/// Returns whether a member of staff must set up a second factor before this session may use their staff
/// role. `settings` is called only for staff without a second factor, so that customers' requests avoid
/// the cost of reading the settings.
pub fn must_set_up(
    session: Option<&Session>,
    user: Option<&User>,
    settings: impl FnOnce() -> Settings,
) -> bool {
    user.is_some_and(|user| is_staff(user.role) && user.second_factor().is_none())
        && session.is_some_and(|session| covers(&settings(), session))
}

/// Checks whether `require_second_factor` applies to a session: the setting is on, and the session
/// is a login from after it was turned on.
pub(super) fn covers(settings: &Settings, session: &Session) -> bool {
    settings.require_second_factor
        && session.kind == SessionKind::Login
        && session.row.created.revision > settings.second_factor_since
}
