//! A leader job that adds the mailbox hash, which is the same for all aliases of an e-mail address, to
//! accounts that were created at feature level 1. The state machine needs that hash to apply purchase
//! limits per person (`limit_by`), and cannot compute it because it cannot decrypt addresses.
//!
//! An account that cannot be decrypted is skipped and tried again in the next pass, because its key may
//! be missing only on this node.

use firstcome_domain::command::MailboxesFill;
use firstcome_domain::user::row::{User, UsersWithoutMailbox};
use firstcome_domain::{Action, UserId, View as _};
use firstcome_raft::Node;
use firstcome_secrets::account::{UnlockedAccount, mailbox};
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_storage::query::ReadView;

use crate::leader_job::{JobError, LeaderJob, Progress, propose};

const FIRST: UserId = UserId::new(0);
const LAST: UserId = UserId::new(u128::MAX);

/// Fills in the mailbox hash, which identifies the inbox behind an e-mail address, for accounts that
/// lack one.
#[derive(Debug)]
pub struct FillMailboxes {
    keyring: KeyLoader,
    /// The first user of the next batch, or `None` at the start of a pass over all users.
    next: Option<UserId>,
}

impl FillMailboxes {
    /// Creates the job.
    pub fn new(keyring: KeyLoader) -> Self {
        Self { keyring, next: None }
    }
}

impl LeaderJob for FillMailboxes {
    const NAME: &'static str = "mailboxes";

    async fn step(&mut self, node: &Node) -> Result<Progress, JobError> {
        let from = self.next.take().unwrap_or(FIRST);
        // Reload the keyring first, because another node may have rotated the key that decrypts these
        // accounts.
        if self.keyring.follow().is_err() {
            return Ok(Progress::Idle);
        }
        let keys = self.keyring.keys();
        let Some((batch, next)) = node.read(|rows| batch_from(rows, &keys, from))? else {
            return Ok(Progress::Idle);
        };
        if !batch.users.is_empty() {
            propose(node, Action::MailboxesFill(batch)).await?;
        }
        self.next = next;
        Ok(if next.is_some() { Progress::More } else { Progress::Idle })
    }
}

/// Computes the mailbox hashes for a batch of users who lack one, starting at `from`. Also returns
/// the first user of the next batch, if any. Returns `None` without a keyring.
fn batch_from(
    rows: &ReadView,
    keys: &Keys,
    from: UserId,
) -> Option<(MailboxesFill, Option<UserId>)> {
    let ring = keys.ring()?;

    let ids = rows.scan::<UsersWithoutMailbox>(from, LAST, MailboxesFill::ROWS_MAX + 1);
    let users = ids.iter().take(MailboxesFill::ROWS_MAX).filter_map(|id| {
        let user = rows.get::<User>(*id)?;
        let email = UnlockedAccount::of(keys, &user).ok()??.email().ok()?;
        Some((*id, mailbox(&ring.own, &email)))
    });
    Some((MailboxesFill { users: users.collect() }, ids.get(MailboxesFill::ROWS_MAX).copied()))
}
