//! Deliberate bugs in the outcomes stored for idempotent retries (receipts), which tests can switch on.

use firstcome_fault::{Bug, armed};

use crate::command::{Action, Command};
use crate::draft::Draft;
use crate::order::create;
use crate::outcome::Refusal;

/// Returns whether a retried order skips its stored outcome because the customer has reached their
/// limit or already holds units. Always `false` unless the deliberate bug
/// [`Bug::LimitBeforeReceipt`] is armed.
pub(crate) fn limit_hides_receipt(draft: &mut Draft<'_>, command: &Command) -> bool {
    if !armed(Bug::LimitBeforeReceipt) {
        return false;
    }
    let (Action::OrderCreate(ask), Some(customer)) = (&command.action, command.actor.user()) else {
        return false;
    };
    let refusal = create::refusal(draft, customer, ask);
    matches!(refusal, Some(Refusal::AlreadyHolding { .. } | Refusal::LimitReached { .. }))
}

/// Returns whether the deliberate bug [`Bug::ReceiptIgnoresBody`] is armed, which replays the
/// outcome of an idempotency key even for a different request.
pub(crate) fn ignores_body() -> bool {
    armed(Bug::ReceiptIgnoresBody)
}

/// Returns whether the deliberate bug [`Bug::NoReceipt`] is armed, which stores no outcome under an
/// idempotency key.
pub(crate) fn forgets_receipt() -> bool {
    armed(Bug::NoReceipt)
}
