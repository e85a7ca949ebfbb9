//! Finds users.

use super::row::{ActiveAdmins, User, UsersByEmail};
use crate::kernel::id::UserId;
use crate::kernel::value::EmailIndex;
use crate::view::{RowSource, View as _};

/// Returns the user with this e-mail address.
pub fn by_email(view: &dyn RowSource, email: EmailIndex) -> Option<UserId> {
    let head = email.head();
    let first = (head, UserId::new(0));
    let last = (head, UserId::new(u128::MAX));
    let found = view.scan::<UsersByEmail>(first, last, SAME_HEAD_MAX);
    let is_it = |id: &UserId| {
        let account = view.get::<User>(*id).and_then(|user| user.account.clone());
        account.is_some_and(|account| account.email_index == email)
    };
    found.into_iter().map(|(_, id)| id).find(is_it)
}

/// The most users read for one prefix of an e-mail hash. More than one match is practically impossible,
/// but the scan needs a limit.
const SAME_HEAD_MAX: usize = 8;

/// Returns the ids of up to 100 admins who have an account, and are neither blocked nor erased.
pub fn active_admins(rows: &dyn RowSource) -> Vec<UserId> {
    rows.scan::<ActiveAdmins>(UserId::new(0), UserId::new(u128::MAX), 100)
}
