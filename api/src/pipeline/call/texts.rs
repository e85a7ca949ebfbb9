//! Encrypts the free text about a buyer in any command, and decrypts an order's texts for a response.

use std::borrow::Cow;

use firstcome_domain::buyer_text::Subject;
use firstcome_domain::order::Order;
use firstcome_domain::payment::require_new_reference;
use firstcome_domain::user::{User, UserStatus};
use firstcome_domain::{
    Action, BuyerText, Command, Done, Outcome, Refusal, UserId, View as _, find_receipt,
};
use firstcome_raft::Reply;
use firstcome_secrets::buyer_text;
use firstcome_storage::query::ReadView;

use super::{Call, Customer};
use crate::problem::Problem;

impl Call {
    /// Returns the order with its free texts decrypted, or without them if its buyer has been erased.
    pub(crate) fn opened<'o>(&self, order: &'o Order) -> Result<Cow<'o, Order>, Problem> {
        if !order.may_have_texts() {
            return Ok(Cow::Borrowed(order));
        }
        Ok(self.app.node.read(|rows| buyer_text::opened(rows, &self.app.keys, order))?)
    }

    /// Returns the command with its free text encrypted under the buyer's data key, which is created if
    /// it is missing.
    pub(super) async fn with_sealed_text(
        &self,
        command: &Command,
    ) -> Result<Box<Command>, Problem> {
        let mut sealed = Box::new(command.clone());
        let Some((subject, text)) = sealed.action.buyer_text_mut() else { return Ok(sealed) };
        let read = self.read_current(|rows| {
            let buyer = subject.buyer(rows);
            let user = buyer.and_then(|buyer| rows.get::<User>(buyer));
            (buyer, user, require_no_repeat(rows, command), command.action.text_to_seal(rows))
        });
        let (buyer, user, is_new, plain) = read.await?.value;
        let Some(plain) = plain else { return Ok(sealed) };
        is_new.map_err(|refusal| Problem::refused(&refusal, self.app.node.applied(), true))?;

        let is_erased = user.is_some_and(|user| user.status == UserStatus::Erased);
        *text = match buyer {
            Some(id) if !is_erased => {
                buyer_text::seal(&self.data_key_or_create(Customer { id, name: None })?, plain)?
            }
            // There is no buyer whose key could encrypt the text, so make it unreadable. A command
            // without a buyer will be refused, but is still written to the Raft log.
            _ => buyer_text::unreadable(
                self.fingerprint_key()?,
                buyer.unwrap_or(UserId::new(0)),
                plain,
            ),
        };
        sealed.newcomer = self.newcomer.lock().take();
        Ok(sealed)
    }

    /// Waits until this node has the buyer's encryption key, which is needed to decrypt the free-text
    /// fields of the order in `reply`. The key may have been created by this command, or by one just
    /// before it.
    pub(super) async fn await_key_of_texts(&self, reply: &Reply) -> Result<(), Problem> {
        let Outcome::Done(Done::Order(order)) = &reply.outcome else { return Ok(()) };
        if !order.may_have_texts() {
            return Ok(());
        }
        let user = self.app.node.read(|rows| rows.get::<User>(order.customer))?;
        if user.is_none_or(|user| user.data_key.is_none()) {
            Box::pin(self.await_applied(reply)).await?;
        }
        Ok(())
    }
}

/// Refuses a bank transfer whose reference equals an unencrypted one that the order already has. Such
/// references were stored before the cluster's feature level enabled encryption. The check must run
/// here, because the references can no longer be compared once the new one is encrypted.
fn require_no_repeat(rows: &ReadView, command: &Command) -> Result<(), Refusal> {
    let is_transfer = matches!(command.action, Action::TransferAdd(_) | Action::TransferRecord(_));
    let is_retry = command.receipt.is_some_and(|key| find_receipt(rows, key.scope).is_some());
    if is_transfer
        && !is_retry
        && let Some((Subject::Order(id), reference @ BuyerText::Plain(_))) =
            command.action.buyer_text()
        && let Some(order) = rows.get::<Order>(id)
    {
        return require_new_reference(rows, &order, reference);
    }
    Ok(())
}
