//! The command that adds the hash of the normalised e-mail address (the mailbox hash) to existing
//! accounts.

use serde::{Deserialize, Serialize};

use crate::kernel::id::UserId;
use crate::kernel::identity::Digest;
use crate::kernel::version::Versioned;

/// Adds the hash of the normalised e-mail address (the mailbox hash) to accounts that were created
/// without it. Proposed by the leader.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MailboxesFill {
    /// Each user's id and mailbox hash.
    pub users: Vec<(UserId, Digest)>,
}

impl MailboxesFill {
    /// The most users in one command.
    pub const ROWS_MAX: usize = 200;
}

impl Versioned for MailboxesFill {}
