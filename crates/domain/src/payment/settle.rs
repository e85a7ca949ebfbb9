//! Records captures, declines and refunds, whether staff or payment providers report them. All reports
//! go through the same code. If two of them conflict, the first one wins.

use std::sync::Arc;

use super::captures::{self, OUTSIDE};
use super::checkout::require_address;
use super::command::{PaymentLook, PaymentResolve, PaymentSettle, Resolution, Settlement};
use super::deposit::{self, Route};
use super::events::{publish, publish_refund};
use super::facts::{ACTION_REQUIRED, CODE_CHARS_MAX};
use super::row::{Capture, PaymentStatus, Provider, RefundState};
use super::state::{PROVIDER_REF_CHARS_MAX, release};
use super::transfer_checks::require_price;
use super::{level1, refunds};
use crate::audit::rules::require_reason;
use crate::draft::Draft;
use crate::effect::rules as effect;
use crate::field;
use crate::journal::event::PaymentEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::text::BuyerText;
use crate::kernel::value::{SEALED_BYTES_MAX, Sealed};
use crate::order::lifecycle as order;
use crate::order::row::{Order, Status};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::seeded::orders as seeded;

impl Rule for PaymentSettle {
    fn needs(&self) -> Needs {
        match self.settlement {
            Settlement::PaidOutside { .. } => Needs::Staff(Permission::OrdersAct),
            Settlement::Captured { .. }
            | Settlement::Declined { .. }
            | Settlement::Unknown { .. }
            | Settlement::Created { .. }
            | Settlement::NoNews
            | Settlement::Voided
            | Settlement::Refunded { .. } => Needs::Node,
        }
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn sealed(&self) -> Option<&Sealed> {
        match &self.settlement {
            Settlement::Created { client_secret, .. } => client_secret.as_ref(),
            Settlement::PaidOutside { .. }
            | Settlement::Captured { .. }
            | Settlement::Declined { .. }
            | Settlement::Unknown { .. }
            | Settlement::NoNews
            | Settlement::Voided
            | Settlement::Refunded { .. } => None,
        }
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        settle(draft, self)
    }
}

impl Rule for PaymentLook {
    fn needs(&self) -> Needs {
        match self.reason {
            Some(_) => Needs::Staff(Permission::PaymentsResolve),
            None => Needs::Node,
        }
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn reason(&self) -> Option<&Sealed> {
        self.reason.as_ref()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        self.reason.as_ref().map_or(Ok(()), require_reason)?;
        let mut order = order::load(draft, self.order)?;
        let payment = &mut order.payment;
        if let Some(external) = &mut payment.extra.external {
            external.read_again(draft.stamp().revision);
            if draft.has(Feature::ComparedStates) {
                read_reinstated_again(draft, order.extra.reinstated_as);
            }
        } else if !draft.has(Feature::ProviderReports) {
            payment.has_news = payment.method.is_some();
        } else {
            let chosen = payment.method.iter().map(|method| method.provider);
            let paid = payment.captures.iter().filter_map(|capture| capture.provider);
            for provider in chosen.chain(paid).collect::<Vec<_>>() {
                payment.check(provider, draft.stamp().revision);
            }
            effect::expedite_lookup(draft, order.payment_id());
        }
        Ok(order::done(put_if_changed(draft, order)))
    }
}

/// Schedules a new status check of each payment link that has moved to a replacement order. Starts with
/// the order `next`, and follows the chain of replacements. This is needed because the external shop's
/// notifications name only the original order, even after its link has moved.
fn read_reinstated_again(draft: &mut Draft<'_>, mut next: Option<OrderId>) {
    while let Some(order) = next.and_then(|id| draft.get::<Order>(id)) {
        let mut order = Arc::unwrap_or_clone(order);
        next = order.extra.reinstated_as;
        let external = order.payment.extra.external.as_mut().filter(|it| it.origin.is_some());
        if let Some(external) = external {
            external.read_again(draft.stamp().revision);
            draft.put(order);
        }
    }
}

impl Rule for PaymentResolve {
    fn needs(&self) -> Needs {
        Needs::Staff(Permission::PaymentsResolve)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.order)]
    }

    fn reason(&self) -> Option<&Sealed> {
        Some(&self.reason)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        resolve(draft, self)
    }
}

/// How many abandoned payment attempts are exempt from an order's limit on attempts. The exemption is
/// capped because each attempt calls the payment provider.
const UNUSED_ATTEMPTS_MAX: u32 = 20;

/// The decline code for a payment attempt that, according to staff, took no money.
const RESOLVED: &str = "resolved_by_staff";

/// Applies the reported result of a payment to its order, such as a capture, a decline or a payment
/// made outside the shop.
fn settle(draft: &mut Draft<'_>, command: &PaymentSettle) -> Result<Done, Refusal> {
    require_fields(&command.settlement)?;
    let mut order = order::load(draft, command.order)?;
    match &command.settlement {
        Settlement::PaidOutside { reference } => {
            let status = order.status;
            if status != Status::PaymentPending && !seeded::may_go_on(status) {
                return Err(Refusal::OrderNotPayable { status });
            }
            require_address(&order)?;
            // When staff mark an order as paid, record a bank transfer of the amount that is still
            // missing, so that it adds up with earlier partial payments.
            if status == Status::PaymentPending && draft.has(Feature::Balances) {
                require_price(draft, &order)?;
                let transfer =
                    deposit::arrived(draft, order.amount_missing(), None, reference.clone());
                let route = Route::of_settlements(draft);
                return Ok(order::done(deposit::receive(draft, order, transfer, route)));
            }
            let amount = order.total;
            let reference = reference.as_ref().map_or(OUTSIDE.to_owned(), BuyerText::to_stored);
            return Ok(capture(draft, order, None, &reference, amount));
        }
        Settlement::Captured { provider, provider_ref, amount } => {
            return Ok(capture(draft, order, Some(*provider), provider_ref, *amount));
        }
        Settlement::Declined { attempt, code, is_final } => {
            return Ok(decline(draft, order, *attempt, code, *is_final));
        }
        Settlement::Unknown { attempt } => {
            let payment = &mut order.payment;
            // A late report about an earlier attempt must not affect the current one.
            if payment.status == PaymentStatus::Confirming && payment.attempt == *attempt {
                payment.is_unknown = true;
            }
        }
        Settlement::Created { reference, client_secret } => {
            let method = order.payment.method.as_mut().filter(|method| method.two_phase);
            // If the provider has already returned an id for this payment, keep that first id, because
            // the buyer may already be paying with it.
            if let Some(method) = method.filter(|method| method.reference.is_none()) {
                method.reference = Some(reference.clone());
                method.client_secret.clone_from(client_secret);
            }
            if order.status.is_terminal() {
                // The order ended while the payment was being created at the provider, so void the
                // payment there.
                release(&mut order.payment);
            }
        }
        Settlement::NoNews => order.payment.has_news = false,
        Settlement::Voided => order.payment.to_void = None,
        Settlement::Refunded { provider_ref } => {
            let is_it = |capture: &Capture| capture.provider_ref == *provider_ref;
            record_refunded(draft, &mut order, is_it);
        }
    }
    Ok(order::done(put_if_changed(draft, order)))
}

/// Writes the order only if it changed, so that a duplicate payment report writes nothing. Returns the
/// stored order. With `Feature::OrderVersions`, a change that affects only the pending lookups of the
/// payment's status does not raise the order's version.
pub(super) fn put_if_changed(draft: &mut Draft<'_>, order: Order) -> Arc<Order> {
    match draft.get::<Order>(order.id) {
        Some(known) if *known == order => known,
        // If only the pending lookups of the payment's status changed, keep the order's version.
        // Otherwise edits that staff have begun would be refused as stale.
        Some(known)
            if draft.has(Feature::OrderVersions)
                && without_lookups(&known) == without_lookups(&order) =>
        {
            draft.put_unstamped(order)
        }
        Some(_) | None => draft.put(order),
    }
}

/// Returns a copy of the order with its pending payment status lookups cleared, both those at a payment
/// provider and those in the external shop.
fn without_lookups(order: &Order) -> Order {
    let mut order = order.clone();
    order.payment.extra.checks.clear();
    order
        .payment
        .extra
        .external
        .iter_mut()
        .flat_map(|it| &mut it.links)
        .for_each(|link| link.news = None);
    order
}

fn require_fields(settlement: &Settlement) -> Result<(), Refusal> {
    let reference = |text| field::text("/provider_ref", text, PROVIDER_REF_CHARS_MAX);
    match settlement {
        Settlement::PaidOutside { reference } => {
            field::check().buyer_text("/reference", reference.as_ref()).refuse()
        }
        Settlement::Captured { provider_ref, amount, .. } => {
            reference(provider_ref)?;
            field::check().amount(Some(*amount)).refuse()
        }
        Settlement::Declined { code, .. } => field::text("/code", code, CODE_CHARS_MAX),
        Settlement::Created { reference: text, client_secret } => {
            reference(text)?;
            let fits = client_secret.as_ref().is_none_or(|it| it.0.len() <= SEALED_BYTES_MAX);
            field::require(fits, "/client_secret", "too_long")
        }
        Settlement::Refunded { provider_ref } => reference(provider_ref),
        Settlement::Unknown { .. } | Settlement::NoNews | Settlement::Voided => Ok(()),
    }
}

/// Records money received for an order, unless a capture with this `provider_ref` is already recorded.
/// The money pays for the order only if it is the first capture, the order is unpaid, and the amount is
/// exactly what is due. Otherwise it is refunded, and an order that was still unpaid fails. `provider`
/// is `None` if no payment provider was involved.
pub(super) fn capture(
    draft: &mut Draft<'_>,
    mut order: Order,
    provider: Option<Provider>,
    provider_ref: &str,
    amount: i64,
) -> Done {
    let is_known = order.payment.captures.iter().any(|known| known.provider_ref == provider_ref);
    if is_known && !seeded::settles_twice() {
        // This capture is already recorded, so the pending status lookup is finished. A new capture
        // leaves the lookup pending, because the provider may have yet another one.
        order.payment.has_news = false;
        return order::done(put_if_changed(draft, order));
    }
    let first = order.payment.captures.is_empty();
    let live = order.status == Status::PaymentPending;
    let pays = first && (live || seeded::revive(draft, &order)) && amount == order.amount_due();
    let refund =
        if pays || seeded::forgets_refund() { RefundState::None } else { RefundState::Pending };
    let provider_ref = provider_ref.into();
    captures::add(draft, &mut order, Capture { provider, provider_ref, amount, refund });
    if pays {
        order.payment.status = PaymentStatus::Paid;
        publish(draft, &order, PaymentEvent::Paid, amount, None);
        return order::done(order::pay(draft, order));
    }
    // The money is late, a duplicate or the wrong amount, and its full refund was requested above.
    // An order that was still unpaid fails.
    let is_duplicate = provider.is_some() || !draft.has(Feature::CompleteEvents);
    captures::announce_unwanted(draft, &mut order, amount, is_duplicate);
    if live { order::done(order::fail(draft, order)) } else { order::done(draft.put(order)) }
}

/// Records that the provider declined payment attempt number `attempt`. If the decline `is_final` or no
/// attempts are left, the payment and the unpaid order fail. Otherwise the buyer may try again.
///
/// The decline is ignored once the payment has a result, or another attempt has begun. Between attempts,
/// only a final decline counts.
fn decline(
    draft: &mut Draft<'_>,
    mut order: Order,
    attempt: u32,
    code: &str,
    is_final: bool,
) -> Done {
    let status = order.payment.status;
    // Between payment attempts, ignore a decline unless it is final.
    let counts =
        status == PaymentStatus::Confirming || (status == PaymentStatus::Pending && is_final);
    if !counts || attempt != order.payment.attempt {
        if status != PaymentStatus::Confirming {
            // The lookup at the provider found nothing new.
            order.payment.has_news = false;
        }
        return order::done(put_if_changed(draft, order));
    }
    let live = order.status == Status::PaymentPending;
    order.payment.last_code = Some(code.into());
    order.payment.extra.is_unconfirmed = false;
    (order.payment.is_unknown, order.payment.has_news) = (false, false);
    let is_unused = code == ACTION_REQUIRED && draft.has(Feature::WalletTerms);
    let unused = &mut order.payment.extra.unused_attempts;
    if is_unused && *unused < UNUSED_ATTEMPTS_MAX {
        *unused = unused.saturating_add(1);
    }
    if live && !is_final && order.payment.attempts_used() < draft.settings().pay_attempts {
        order.payment.status = PaymentStatus::Pending;
        publish(draft, &order, PaymentEvent::Declined, order.total, Some(code));
        return order::done(draft.put(order));
    }
    order.payment.status = PaymentStatus::Failed;
    release(&mut order.payment);
    publish(draft, &order, PaymentEvent::Failed, order.total, Some(code));
    order::done(if live { order::fail(draft, order) } else { draft.put(order) })
}

/// Marks the money owed on a capture as refunded, for each capture for which `went_back` returns `true`,
/// and publishes the events. The payment counts as refunded once nothing more is owed.
fn record_refunded(draft: &mut Draft<'_>, order: &mut Order, went_back: impl Fn(&Capture) -> bool) {
    if !draft.has(Feature::ProviderReports) {
        return level1::record_refunded(draft, order, went_back);
    }
    let is_owed = |position, capture: &Capture| {
        capture.refund == RefundState::Pending || order.payment.owed_of(position) > 0
    };
    let captures = (0u32..).zip(&order.payment.captures);
    let captures = captures.filter(|(at, capture)| is_owed(*at, capture) && went_back(capture));
    let captures: Vec<u32> = captures.map(|(position, _)| position).collect();
    let amount = refunds::confirm(draft, order, &captures);
    if order.payment.owed() == 0 {
        order.payment.extra.claimed_surplus = 0;
    }
    if amount > 0 {
        refunds::end_failure_review(order);
        publish_refund(draft, order, PaymentEvent::Refunded, amount, None);
    }
}

/// Records what staff found out about a payment: money was captured, the attempt in progress took
/// none, or all owed money was refunded. This may pay or fail the order, but cannot undo a known
/// result.
fn resolve(draft: &mut Draft<'_>, command: &PaymentResolve) -> Result<Done, Refusal> {
    require_reason(&command.reason)?;
    let mut order = order::load(draft, command.order)?;
    let status = order.payment.status;
    match &command.resolution {
        Resolution::Captured { provider_ref, amount } => {
            field::text("/provider_ref", provider_ref, PROVIDER_REF_CHARS_MAX)?;
            field::check().amount(Some(*amount)).refuse()?;
            let provider = order.payment.method.as_ref().map(|method| method.provider);
            // Staff must enter the same kind of id that the provider uses for captures. Otherwise the
            // provider's own report of this money would not match it, and would count as a second
            // payment.
            let is_name = provider.is_none_or(|provider| provider.may_name(provider_ref));
            field::require(is_name, "/provider_ref", "invalid")?;
            require_address(&order)?;
            Ok(capture(draft, order, provider, provider_ref, *amount))
        }
        Resolution::NotCaptured if status == PaymentStatus::Confirming => {
            let attempt = order.payment.attempt;
            let provider = order.payment.method.as_ref().map(|method| method.provider);
            if let Some(provider) = provider
                && draft.has(Feature::ProviderReports)
            {
                // So far only staff have said that no money was taken, so verify that with the payment
                // provider.
                order.payment.check(provider, draft.stamp().revision);
            }
            Ok(decline(draft, order, attempt, RESOLVED, false))
        }
        Resolution::Refunded
            if order.payment.owed() > 0
                || order
                    .payment
                    .captures
                    .iter()
                    .any(|capture| capture.refund == RefundState::Pending) =>
        {
            record_refunded(draft, &mut order, |_| true);
            Ok(order::done(draft.put(order)))
        }
        Resolution::NotCaptured | Resolution::Refunded => {
            Err(Refusal::NothingToResolve { payment: status })
        }
    }
}
