//! Adds the hash of the normalised e-mail address to accounts that were created without one.

use std::sync::Arc;

use super::command::MailboxesFill;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::Actor;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::Rule;
use crate::user::row::User;

impl Rule for MailboxesFill {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Node
    }

    /// Stores the e-mail address hashes of existing accounts. Skips a user who has been erased in the
    /// meantime, or who has changed their address and so already has a hash.
    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        field::require(self.users.len() <= Self::ROWS_MAX, "/users", "too_long")?;
        for (id, mailbox) in &self.users {
            if let Some(user) = draft.get::<User>(*id).filter(|user| user.lacks_mailbox()) {
                let mut user = Arc::unwrap_or_clone(user);
                user.extra.mailbox = Some(*mailbox);
                draft.put_unstamped(user);
            }
        }
        Ok(Done::Accepted)
    }
}
