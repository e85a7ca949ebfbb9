//! Paying for an order: choosing a provider, confirming, and reading the result.

use std::sync::Arc;
use std::time::Duration;

use firstcome_api_types::op;
use firstcome_api_types::payment::{CheckoutBody, Confirmation, NewPayment, PaymentBody};
use firstcome_domain::command::PaymentSelectExtra;
use firstcome_domain::command::{PaymentBegin, PaymentReport, PaymentSelect, ProviderReport};
use firstcome_domain::effect::{Effect, Work};
use firstcome_domain::id::{EffectId, OrderId, PaymentId};
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::order::{Order, PaymentStatus, Status};
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::Unpayable;
use firstcome_domain::user::User;
use firstcome_domain::value::Money;
use firstcome_domain::{Action, Command, Done, Outcome, Revision, View};
use firstcome_raft::{Executed, Mode, Reply};
use firstcome_secrets::account::UnlockedAccount;
use firstcome_services::backup::keeps_history;
use firstcome_services::payment::{
    NOT_ATTEMPTED, Providers, TOKENS, attempt_of, description, order_page,
};
use firstcome_storage::query::ReadView;
use tokio::time::Instant;

use super::order::read_order;
use crate::caller::Caller;
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, Customer, unexpected};
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// How long a request waits for the payment provider.
const PATIENCE: Duration = Duration::from_secs(8);
/// The extra time that a request may wait when its call to the payment provider is delayed. With a
/// backup bucket, such a call starts only after the log has been uploaded there.
const BUCKET_PATIENCE: Duration = Duration::from_secs(6);
/// The initial interval between polls of a payment's status. It doubles after each poll.
const FIRST_LOOK: Duration = Duration::from_millis(5);
/// The longest interval between polls of a payment's status.
const LAST_LOOK: Duration = Duration::from_millis(250);

routes! {
    with { tag: "payments" }

    /// Chooses how an unpaid order is paid. No money moves before the payment is confirmed. If the
    /// provider has to prepare the payment, this waits up to 8 seconds for it, and up to 6 more if the
    /// upload to the backup bucket is slow.
    create_payment {
        budget: Payment,
        key: KeyRule::Required,
        codes: &[OrderNotPayable, AddressRequired, PaymentInProgress, ProviderUnavailable, ShopClosed],
    } => select;

    /// Returns the payment of one of the caller's orders.
    get_payment => get;

    /// Confirms a payment, so that the provider captures it. Waits up to 8 seconds for the result, and
    /// up to 6 more if the upload to the backup bucket is slow.
    confirm_payment {
        budget: Payment,
        key: KeyRule::Required,
        status: 200,
        codes: &[
            PaymentDeclined, OrderNotPayable, AddressRequired, AmountMismatch, PaymentInProgress,
            PaymentMethodMissing, ShopClosed,
        ],
    } => confirm;
}

fn select_command(body: NewPayment, call: &Call, order: OrderId) -> Result<PaymentSelect, Problem> {
    let mut fields = Fields::default();
    let provider = provider_of(&body.provider);
    let offered = provider.filter(|provider| offers(call, *provider));
    let code = if provider.is_some() { "not_available" } else { "invalid" };
    let detail = "must be an available provider of /v1/payment-methods";
    fields.check(offered.is_some(), "/provider", code, detail);
    let is_sandbox = provider == Some(Provider::Sandbox);
    let mut token = body.token;
    if is_sandbox && token.is_none() {
        token = Some("ok".to_owned());
    }
    let token_is_known = token.as_deref().is_none_or(|token| TOKENS.contains(&token));
    if is_sandbox {
        fields.check(token_is_known, "/token", "invalid", "must be a token of the sandbox");
    } else {
        fields.check(token.is_none(), "/token", "invalid", "is only for the sandbox");
    }
    fields.finish()?;
    let provider = offered.ok_or_else(|| Problem::new(Code::Internal))?;
    let two_phase = Providers::is_two_phase(provider);
    let options = &call.app.options;
    let is_test = !is_sandbox
        && options.payments.is_for_staff(provider, options.production)
        && call.app.node.level().has(Feature::TestKeys);
    Ok(PaymentSelect {
        order,
        provider,
        two_phase,
        reference: token,
        extra: PaymentSelectExtra { is_test },
    })
}

/// Returns whether the caller may pay with a provider. Test money buys nothing real, so once the shop takes
/// real money, it is for staff alone.
pub(super) fn offers(call: &Call, provider: Provider) -> bool {
    call.app.options.payments.offers(provider) && !is_withheld(call, provider)
}

fn is_withheld(call: &Call, provider: Provider) -> bool {
    let options = &call.app.options;
    options.payments.is_for_staff(provider, options.production)
        && !call.caller.is_some_and(Caller::is_staff)
}

pub(crate) fn provider_of(word: &str) -> Option<Provider> {
    Provider::ALL.into_iter().find(|provider| provider.as_str() == word)
}

async fn select(call: Call) -> Result<ApiResponse, Problem> {
    let id: OrderId = call.id()?;
    // Use a linearizable read only if this node does not have the order yet. A stale copy is good
    // enough: if its total is outdated, the worst result is that the payment provider refuses the
    // amount.
    let mut order = call.read_applied(|view| view.get::<Order>(id))?.value;
    if order.is_none() {
        order = call.read_current(|view| view.get::<Order>(id)).await?.value;
    }
    if let Some(order) = &order {
        replace_if_canceled(&call, order).await?;
    }
    let make = || {
        let command = select_command(call.json()?, &call, id)?;
        require_payable(&call, &command, order.as_deref())?;
        if command.two_phase || command.provider == Provider::External {
            require_open_shop(&call)?;
            // The payment provider's client secret will be stored encrypted with the buyer's key, so
            // make sure that the buyer has one.
            call.data_key_or_create(Customer::caller(&call)?)?;
        }
        Ok(Action::PaymentSelect(command))
    };
    let reply = call.propose_sealed(make).await?;
    let chosen = order_of(&reply)?;
    let is_ready = |order: &Order| match &order.payment.method {
        Some(method) if order.status == Status::PaymentPending => {
            let waits = order.payment.extra.external.as_ref().is_some_and(|it| it.is_asked);
            !waits && (!method.two_phase || method.reference.is_some())
        }
        _ => true,
    };
    // If the order is paid through the seller's external shop, always read its current state. On a
    // retry, the command's stored result could contain a payment link that has since been closed.
    let answer = if is_ready(chosen) && !chosen.is_external() {
        call.wrote(&shown(&call, chosen)?, &reply)?
    } else {
        // Also wait until this node's copy of the order has the version that the command produced.
        // Otherwise that copy could predate the buyer's choice of payment provider.
        let version = chosen.row.version;
        let is_done = |order: &Order| order.row.version >= version && is_ready(order);
        let (order, revision) = when(&call, id, is_done).await?;
        let provider = chosen.payment.method.as_ref().map(|method| method.provider);
        let mut refusals = order.payment.extra.refusals.iter();
        if let Some((_, cause)) = refusals.find(|(it, _)| Some(*it) == provider) {
            return Err(unpayable(*cause).at(revision));
        }
        if !is_done(&order) {
            let detail = "The provider has not prepared the payment yet. No money was taken: repeat \
                          this request with the same key, or pay in another way.";
            let problem = Problem::new(Code::ProviderUnavailable).detail(detail);
            return Err(problem.executed(Executed::Maybe).at(revision));
        }
        if order.payment.extra.external.as_ref().is_some_and(|it| it.offered().is_none()) {
            let problem =
                Problem::new(Code::OrderNotPayable).member("order_status", order.status.as_str());
            return Err(problem
                .detail("This link can no longer be paid. Read the order.")
                .at(revision));
        }
        let mut answer = call.shown(&shown(&call, &order)?, revision)?;
        answer.replayed = reply.replayed;
        answer
    };
    Ok(answer.located(format!("/v1/payments/{}", chosen.payment_id())))
}

/// Checks with the chosen payment provider whether it has canceled the order's prepared but unused
/// payment. If so, records that, so that a new payment is prepared.
///
/// A canceled payment makes the provider's form fail to load, and a buyer who then picks the same
/// provider again needs a new one. The provider's webhook also reports the cancellation, but it may be
/// late or not configured.
async fn replace_if_canceled(call: &Call, order: &Order) -> Result<(), Problem> {
    let caller = call.caller()?.id;
    if let Some(provider) = provider_of(&call.json::<NewPayment>()?.provider)
        && let Some(reference) = order.unused_reference(provider)
        && order.customer == caller
        && !call.is_repeat(caller.to_string().as_bytes())?
        && call.app.options.payments.has_canceled(provider, reference).await
    {
        let report = ProviderReport::Canceled { reference: reference.to_owned() };
        let action = Action::PaymentReport(PaymentReport { order: order.id, provider, report });
        call.app.propose(Command::by_node(action)).await?;
    }
    Ok(())
}

/// Fails if the total of the caller's unpaid order is outside the chosen payment provider's documented
/// limits. Does not check for an unsupported currency or an order that cannot be paid, because the state
/// machine refuses those.
fn require_payable(call: &Call, ask: &PaymentSelect, order: Option<&Order>) -> Result<(), Problem> {
    let caller = call.caller()?.id;
    let order =
        order.filter(|order| order.customer == caller && order.status == Status::PaymentPending);
    let total = order.map(|order| Money { amount: order.total, currency: order.currency });
    match total.and_then(|total| call.app.options.payments.refusal(ask.provider, total)) {
        None | Some(Unpayable::CurrencyNotSupported) => Ok(()),
        Some(cause) => Err(unpayable(cause)),
    }
}

fn unpayable(cause: Unpayable) -> Problem {
    let detail = match cause {
        Unpayable::AmountTooSmall => "does not take an amount this small: pay in another way",
        Unpayable::AmountTooLarge => "does not take an amount this large: pay in another way",
        Unpayable::CurrencyNotSupported => "does not take this currency: pay in another way",
    };
    Problem::field("/provider", cause.as_str(), detail)
}

/// Builds the buyer's view of an order's payment. While the payment is pending, adds the checkout
/// data that their browser needs, such as the decrypted client secret or the external shop's
/// payment URL.
fn shown(call: &Call, order: &Order) -> Result<PaymentBody, Problem> {
    let mut body = PaymentBody::of(&*call.opened(order)?);
    if let Some(external) = &mut body.external {
        external.url = external_order_url(call, order)?;
        if external.hold.is_some() {
            return Ok(body);
        }
    }
    let is_unpaid = order.payment.status == PaymentStatus::Pending;
    if !is_unpaid || order.status != Status::PaymentPending {
        return Ok(body);
    }
    if let Some(sealed) =
        order.payment.extra.external.as_ref().and_then(|it| it.offered()?.url.as_ref())
    {
        let url = call
            .data_key(order.customer)?
            .and_then(|key| key.open_client_secret(order.payment_id(), sealed));
        return Ok(body.with_checkout(CheckoutBody {
            url,
            order_name: description(order),
            ..CheckoutBody::default()
        }));
    }
    let Some(checkout) = call.app.options.payments.checkout(order) else { return Ok(body) };
    let user = call.read_applied(|view| view.get::<User>(order.customer))?.value;
    let account =
        user.as_deref().map(|user| UnlockedAccount::of(&call.app.keys, user)).transpose()?;
    let email = account.flatten().map(|account| account.email()).transpose()?;
    let email = email.filter(|it| it.as_str().chars().count() <= checkout.email_chars_max);
    let sealed = order.payment.method.as_ref().and_then(|method| method.client_secret.as_ref());
    let owner = if sealed.is_some() { call.data_key(order.customer)? } else { None };
    let secret =
        owner.zip(sealed).and_then(|(key, it)| key.open_client_secret(order.payment_id(), it));
    // A tax of 0 may only mean that the shop has not configured a tax rate, and not that the order is
    // tax-free.
    let has_rates =
        order.tax() > 0 || call.read_applied(View::shop)?.value.profile.tax_basis_points.is_some();
    Ok(body.with_checkout(CheckoutBody {
        client_key: checkout.client_key,
        provider_order_id: checkout.order_id,
        client_secret: secret,
        tax_free_amount: Some(order.tax_free()).filter(|amount| has_rates && *amount > 0),
        url: None,
        order_name: description(order),
        customer_email: email.map(|email| email.as_str().to_owned()),
    }))
}

/// Returns the URL of the buyer's order page in the external shop, or `None` unless the order is
/// paid or on hold there. Also returns `None` if no link is stored, or it cannot be
/// decrypted.
fn external_order_url(call: &Call, order: &Order) -> Result<Option<String>, Problem> {
    let Some(external) = &order.payment.extra.external else { return Ok(None) };
    let mut link = external.links.iter().find(|it| it.phase.pays());
    if link.is_none() && external.is_on_hold() {
        link = external.links.last();
    }
    let Some(sealed) = link.and_then(|it| it.url.as_ref()) else { return Ok(None) };
    // An encrypted payment link can be decrypted only with the id of the order that it was created for.
    // If this order replaces an earlier one and took over its links, use the earlier order's id.
    let payment = PaymentId::new(external.origin.unwrap_or(order.id).get());
    let pay_page =
        call.data_key(order.customer)?.and_then(|key| key.open_client_secret(payment, sealed));
    Ok(pay_page.as_deref().map(order_page))
}

fn order_of(reply: &Reply) -> Result<&Order, Problem> {
    let Outcome::Done(Done::Order(order)) = &reply.outcome else { return Err(unexpected(reply)) };
    Ok(order)
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: PaymentId = call.id()?;
    let owner = call.caller()?.id;
    let read = read_order(&call, id.order(), Some(owner)).await?;
    call.shown(&shown(&call, &read.value)?, read.revision)
}

/// Extracts the payment attempt number from a confirmation's `provider_order_id`. Returns `None` if
/// neither that nor `payment_key` was sent. Fails if `payment_key` was sent without the id, or if the id
/// belongs to another payment.
fn confirmed_attempt(body: &Confirmation, payment: PaymentId) -> Result<Option<u32>, Problem> {
    let pointer = "/provider_order_id";
    let Some(order_id) = &body.provider_order_id else {
        if body.payment_key.is_none() {
            return Ok(None);
        }
        return Err(Problem::field(pointer, "required", "is required with payment_key"));
    };
    let named = attempt_of(order_id).filter(|(named, _)| *named == payment);
    let detail = "must be the provider_order_id of this payment's checkout";
    named
        .map(|(_, attempt)| Some(attempt))
        .ok_or_else(|| Problem::field(pointer, "invalid", detail))
}

/// Fails if the caller's payment is pending and the confirmation's `attempt` is not the payment's next
/// attempt number. Idempotent retries are exempt. The payment provider would refuse such a confirmation
/// too, but sending it there would use up one of the payment's attempts.
async fn require_next(call: &Call, id: PaymentId, attempt: u32) -> Result<(), Problem> {
    let caller = call.caller()?.id;
    let order = call.read_current(|view| view.get::<Order>(id.order())).await?.value;
    let order = order.filter(|order| order.customer == caller);
    let is_other = order.is_some_and(|order| {
        let next = order.payment.attempt.saturating_add(1);
        order.payment.status == PaymentStatus::Pending && attempt != next
    });
    if is_other && !call.is_repeat(caller.to_string().as_bytes())? {
        let detail = "is not that of the next attempt: read the payment again";
        return Err(Problem::field("/provider_order_id", "invalid", detail));
    }
    Ok(())
}

/// Fails with `shop_closed` while the shop is paused after a restore from backup, because no calls to
/// payment providers are made during that pause. An idempotent retry is let through, so that it gets the
/// first request's result.
fn require_open_shop(call: &Call) -> Result<(), Problem> {
    let caller = call.caller()?.id;
    if call.app.node.is_in(Mode::OnHold) && !call.is_repeat(caller.to_string().as_bytes())? {
        let detail = "The shop is closed for now, and takes no payment. No money was taken.";
        return Err(Problem::new(Code::ShopClosed).detail(detail));
    }
    Ok(())
}

async fn confirm(call: Call) -> Result<ApiResponse, Problem> {
    let payment: PaymentId = call.id()?;
    let ask: Confirmation = call.json()?;
    if let Some(attempt) = confirmed_attempt(&ask, payment)? {
        require_next(&call, payment, attempt).await?;
    }
    require_open_shop(&call)?;
    let order = payment.order();
    // The buyer may have chosen test money before the shop went live.
    if let Some(row) = call.read_applied(|view| view.get::<Order>(order))?.value
        && let Some(provider) = row.payment.method.as_ref().map(|it| it.provider)
    {
        if is_withheld(&call, provider) {
            return Err(Problem::new(Code::PaymentMethodMissing));
        }
        let options = &call.app.options;
        if options.payments.is_for_staff(provider, options.production) && row.payment.deposit() > 0
        {
            let detail =
                "This order has received real money, so it cannot be paid with test money.";
            return Err(Problem::new(Code::OrderNotPayable).detail(detail));
        }
    }
    let begin = PaymentBegin { order, amount: ask.amount, reference: ask.payment_key };
    let reply = call.propose(Action::PaymentBegin(begin)).await?;
    let attempt = order_of(&reply)?.payment.attempt;
    let has_result = |order: &Order| {
        let payment = &order.payment;
        // Compare the payment's attempt number as well as its status, because this node may not yet have
        // applied the command that began this attempt.
        payment.attempt > attempt
            || (payment.attempt == attempt && payment.status != PaymentStatus::Confirming)
    };
    let (order, revision) = when(&call, order, has_result).await?;
    if !has_result(&order) {
        let detail = "The provider has not said yet whether it took the money. Do not pay again: \
                      repeat this request with the same key, or read the payment.";
        return Err(Problem::outcome_unknown().detail(detail).at(revision));
    }
    match order.payment.status {
        // A refund implies that the payment succeeded.
        PaymentStatus::Paid | PaymentStatus::RefundPending | PaymentStatus::Refunded => {
            let mut answer = call.shown(&PaymentBody::of(&*call.opened(&order)?), revision)?;
            answer.replayed = reply.replayed;
            Ok(answer)
        }
        // The order expired or was canceled before the provider was reached. This is not a decline.
        status
            if status == PaymentStatus::Canceled
                || order.payment.last_code.as_deref() == Some(NOT_ATTEMPTED) =>
        {
            let problem = Problem::new(Code::OrderNotPayable);
            let problem = problem
                .detail("The order ended before the provider took the money. None was taken.");
            Err(problem.member("order_status", order.status.as_str()).at(revision))
        }
        // Report that the payment was declined. The buyer may still be able to try again, or another
        // attempt may already be under way.
        PaymentStatus::Pending
        | PaymentStatus::Confirming
        | PaymentStatus::Failed
        | PaymentStatus::Canceled => {
            let code = order.payment.last_code.clone().unwrap_or_default();
            let problem = Problem::new(Code::PaymentDeclined).member("decline_code", code);
            Err(problem.member("order_status", order.status.as_str()).at(revision))
        }
    }
}

/// Polls an order until it satisfies `is_done` or a short timeout passes. In both cases, returns the
/// order and the log index at which it was read. Reads only once, without waiting, if too many other
/// requests are already waiting.
pub(crate) async fn when(
    call: &Call,
    id: OrderId,
    is_done: impl Fn(&Order) -> bool,
) -> Result<(Arc<Order>, Revision), Problem> {
    let waiting = call.app.budgets.wait_for_provider();
    let patience = if waiting.is_some() { PATIENCE } else { Duration::ZERO };
    let mut deadline = Instant::now() + patience;
    let last_deadline = deadline + BUCKET_PATIENCE;
    let mut pause = FIRST_LOOK;
    loop {
        // The call to the payment provider cannot start until the log has been uploaded to the backup
        // bucket. While the call may still be waiting for that upload, keep extending the deadline, up
        // to `last_deadline`.
        if waiting.is_some() && call.read_applied(|view| may_await_bucket(view, id))?.value {
            deadline = last_deadline.min(Instant::now() + PATIENCE);
        }
        let read = call.read_applied(|view| view.get::<Order>(id))?;
        let left = deadline.saturating_duration_since(Instant::now());
        match read.value {
            Some(order) if is_done(&order) || left.is_zero() => return Ok((order, read.revision)),
            None if left.is_zero() => return Err(Problem::outcome_unknown()),
            _ => {}
        }
        tokio::time::sleep(pause.min(left)).await;
        pause = (pause * 2).min(LAST_LOOK);
    }
}

/// Returns whether the call to the payment provider for this order may be waiting for the log to be
/// uploaded to the backup bucket. That is so if the shop has such a bucket and the call has not begun.
fn may_await_bucket(view: &ReadView, order: OrderId) -> bool {
    let Some(effect) = view.get::<Effect>(EffectId::new(order.get())) else { return false };
    let is_unbegun = matches!(effect.work, Work::Payment(call) if call.begun_at.is_none());
    is_unbegun && effect.attempts == 0 && keeps_history(view)
}
