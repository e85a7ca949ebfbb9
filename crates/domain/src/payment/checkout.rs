//! Checkout: the buyer selects a payment method, and confirms the payment.

use super::command::{PaymentBegin, PaymentSelect};
use super::events::publish;
use super::link_wait;
use super::row::{Method, PaymentStatus, Provider};
use super::state::PROVIDER_REF_CHARS_MAX;
use super::ways;
use crate::draft::Draft;
use crate::field;
use crate::journal::event::PaymentEvent;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::id::UserId;
use crate::kernel::value::Money;
use crate::kernel::version::Level;
use crate::order::lifecycle::load_own;
use crate::order::row::{Order, Status};
use crate::order::short_hold;
use crate::outcome::{Done, Refusal};
use crate::permission::{Needs, user};
use crate::rule::{Rule, Touch};
use crate::seeded::orders as seeded;

impl Rule for PaymentSelect {
    fn since(&self) -> Level {
        if self.provider == Provider::External { Feature::OtherShop.level() } else { Level::FIRST }
    }

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        select(draft, user(actor)?, self)
    }
}

impl Rule for PaymentBegin {
    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        begin(draft, user(actor)?, self)
    }
}

/// Records the buyer's payment method, which they may change until they confirm the payment. A change
/// schedules the release of any authorisation made with the previous method. If the order is paid in the
/// seller's external shop, this also requests a link to a checkout page there.
fn select(
    draft: &mut Draft<'_>,
    customer: UserId,
    command: &PaymentSelect,
) -> Result<Done, Refusal> {
    field::text_if_any("/reference", command.reference.as_ref(), PROVIDER_REF_CHARS_MAX)?;
    let mut order = unpaid(load_own(draft, customer, command.order)?)?;
    require_address(&order)?;
    require_idle(&order)?;
    let PaymentSelect { provider, two_phase, ref reference, .. } = *command;
    let is_begun = order.payment.method.as_ref().is_some_and(|it| it.provider == provider);
    let is_paused = !is_begun && ways::is_paused(draft.base(), provider, draft.now());
    field::require(!is_paused, "/provider", "not_available")?;
    order.payment.extra.has_test_keys = command.extra.is_test;
    field::require(provider.takes(order.total, order.currency), "/provider", "not_available")?;
    let payment = &mut order.payment;
    let is_elsewhere = provider == Provider::External;
    field::require(is_elsewhere == payment.extra.external.is_some(), "/provider", "not_available")?;
    let is_disputed = payment.disputed_link().is_some();
    if let Some(external) = &mut payment.extra.external {
        if external.ending.is_some() || external.is_on_hold() || is_disputed {
            return Err(Refusal::PaymentInProgress);
        }
        if let Some(comparison) = &mut payment.extra.comparison {
            comparison.awaits_click = false;
        }
        if external.offered().is_none() {
            external.asked_at.get_or_insert(draft.now());
            external.is_asked = true;
            external.open_next();
        }
    }
    if let Some((_, cause)) = payment.extra.refusals.iter().find(|(it, _)| *it == provider) {
        return Err(field::invalid("/provider", cause.as_str()));
    }
    if is_elsewhere {
        short_hold::end(draft, &mut order);
        link_wait::begin(draft, &mut order);
    }
    let payment = &mut order.payment;
    if let Some(old) = payment.method.take() {
        if old.provider == provider && old.two_phase && two_phase {
            // The payment object at the provider can be reused.
            payment.method = Some(old);
            return Ok(Done::Order(draft.put(order)));
        }
        if old.two_phase && old.reference.is_some() {
            if payment.to_void.is_some() {
                // Switching payment methods must release the old method's authorisation. Only one such
                // release can be pending, and an earlier one still is, so refuse for now.
                return Err(Refusal::PaymentInProgress);
            }
            payment.to_void = Some(Box::new(old));
        }
    }
    payment.method =
        Some(Method { provider, two_phase, reference: reference.clone(), client_secret: None });
    Ok(Done::Order(draft.put(order)))
}

/// Starts a payment attempt when the buyer confirms. This is the last check before money moves: the
/// order must still hold its units, and the amount must be its exact total. The payment deadline is
/// extended, once and by a limited time, so that the order does not expire before the provider responds.
fn begin(draft: &mut Draft<'_>, customer: UserId, command: &PaymentBegin) -> Result<Done, Refusal> {
    field::text_if_any("/payment_key", command.reference.as_ref(), PROVIDER_REF_CHARS_MAX)?;
    let mut order = load_own(draft, customer, command.order)?;
    if order.payment.extra.is_unconfirmed
        && command.amount == order.total
        && command.reference.is_none()
    {
        // The provider's callback has already started this payment attempt, before the buyer's browser
        // confirmed it. Do not start another.
        order.payment.extra.is_unconfirmed = false;
        return Ok(Done::Order(draft.put(order)));
    }
    let mut order = unpaid(order)?;
    require_address(&order)?;
    if command.amount != order.total {
        let total = Money { amount: order.total, currency: order.currency };
        return Err(Refusal::AmountMismatch { total });
    }
    require_idle(&order)?;
    let method = order.payment.method.as_mut().ok_or(Refusal::PaymentMethodMissing)?;
    if method.provider == Provider::Toss {
        field::require(command.reference.is_some(), "/payment_key", "required")?;
        method.reference.clone_from(&command.reference);
    } else {
        // Refuse a payment reference sent by the client. Otherwise a buyer could name the provider's
        // record of a different payment, and use it to pay for this order.
        field::require(command.reference.is_none(), "/payment_key", "invalid")?;
    }
    if method.reference.is_none() {
        // The provider has not finished creating its payment object, so the payment has no reference
        // yet.
        return Err(Refusal::PaymentMethodMissing);
    }
    start_attempt(draft, &mut order);
    Ok(Done::Order(draft.put(order)))
}

/// Starts a payment attempt, which makes the leader ask the provider for the money. Also extends
/// the payment deadline, by at most the confirmation grace period in total.
pub(super) fn start_attempt(draft: &mut Draft<'_>, order: &mut Order) {
    if draft.has(Feature::ProviderReports) {
        order.extra.confirmed_at = Some(draft.now());
    }
    order.payment.status = PaymentStatus::Confirming;
    order.payment.attempt = order.payment.attempt.saturating_add(1);
    let grace_ms = draft.settings().confirm_grace_ms;
    if let Some(pay_by) = order.pay_by {
        let latest = *order.pay_by_max.get_or_insert(pay_by.plus(grace_ms));
        let extended = pay_by.max(draft.now().plus(grace_ms).min(latest));
        (order.pay_by, order.due_at) = (Some(extended), Some(extended));
    }
    publish(draft, order, PaymentEvent::Confirming, order.total, None);
}

/// Returns the order if it awaits payment, and refuses otherwise.
pub(crate) fn unpaid(order: Order) -> Result<Order, Refusal> {
    if order.status != Status::PaymentPending {
        let refusal = Refusal::OrderNotPayable { status: order.status };
        return seeded::behind_the_fence(&order).ok_or(refusal);
    }
    Ok(order)
}

/// Refuses with `address_required` if an unpaid order still needs a shipping address.
pub(crate) fn require_address(order: &Order) -> Result<(), Refusal> {
    let waits = order.status == Status::PaymentPending && order.lacks_address();
    if waits { Err(Refusal::AddressRequired) } else { Ok(()) }
}

/// Refuses with `PaymentInProgress` while the order's payment is `Confirming`, that is, while a
/// provider is taking the money.
pub(crate) fn require_idle(order: &Order) -> Result<(), Refusal> {
    let is_idle = order.payment.status != PaymentStatus::Confirming;
    if is_idle { Ok(()) } else { Err(Refusal::PaymentInProgress) }
}
