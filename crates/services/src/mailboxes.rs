//! The leader fills in the mailbox hash of accounts that were made at feature level 1.
//! Rules need it for `limit_by`, and cannot open an e-mail address.
//!
//! An account that does not open is skipped and tried again in the next round, because its key may
//! be missing on this node alone.

use std::time::Duration;

use firstcome_domain::command::MailboxesFill;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::user::row::{User, UsersWithoutMailbox};
use firstcome_domain::{Action, Command, Outcome, UserId, View as _};
use firstcome_raft::Node;
use firstcome_secrets::account::{UnlockedAccount, mailbox};
use firstcome_secrets::keyring::KeyLoader;
use firstcome_secrets::keys::Keys;
use firstcome_storage::query::ReadView;

/// The pause between two rounds over all such accounts.
const PERIOD: Duration = Duration::from_secs(1);
/// The pause between two batches, which leaves room in the log for purchases.
const PAUSE: Duration = Duration::from_millis(20);
const FIRST: UserId = UserId::new(0);
const LAST: UserId = UserId::new(u128::MAX);

/// Backfills the mailbox hash, which identifies the inbox behind an e-mail address, for accounts
/// that lack one. Works in batches while this node is the leader. Never returns.
pub async fn fill_mailboxes(node: Node, keyring: KeyLoader) {
    let mut next = None;
    loop {
        let from = next.take().unwrap_or(FIRST);
        if node.is_leader()
            && keyring.follow().is_ok()
            && let Ok(Some((batch, rest))) =
                node.read(|rows| batch_from(rows, &keyring.keys(), from))
            && (batch.users.is_empty() || propose(&node, batch).await)
        {
            next = rest;
        }
        tokio::time::sleep(if next.is_some() { PAUSE } else { PERIOD }).await;
    }
}

/// Computes the mailbox hashes for a batch of users who lack one, starting at `from`. Also returns
/// the first user of the next batch, if any. Returns `None` without a keyring, or below feature
/// level 2.
fn batch_from(
    rows: &ReadView,
    keys: &Keys,
    from: UserId,
) -> Option<(MailboxesFill, Option<UserId>)> {
    let ring = keys.ring().filter(|_| rows.level() >= Level::SECOND)?;
    let ids = rows.scan::<UsersWithoutMailbox>(from, LAST, MailboxesFill::ROWS_MAX + 1);
    let users = ids.iter().take(MailboxesFill::ROWS_MAX).filter_map(|id| {
        let user = rows.get::<User>(*id)?;
        let email = UnlockedAccount::of(keys, &user).ok()??.email().ok()?;
        Some((*id, mailbox(&ring.own, &email)))
    });
    Some((MailboxesFill { users: users.collect() }, ids.get(MailboxesFill::ROWS_MAX).copied()))
}

/// Proposes a batch of mailbox hashes to the cluster, and returns whether it was applied.
async fn propose(node: &Node, batch: MailboxesFill) -> bool {
    let action = Action::MailboxesFill(batch);
    let outcome = node.propose(Command::by_node(action)).await.map(|reply| reply.outcome);
    let is_done = matches!(outcome, Ok(Outcome::Done(_)));
    if !is_done {
        tracing::warn!(?outcome, "mailboxes of accounts were not filled in");
    }
    is_done
}
