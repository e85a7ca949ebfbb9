//! Callbacks of payment providers.
//!
//! A callback is never trusted about money: at most it triggers a call to the provider. So a forged
//! one does no harm.

use std::sync::Arc;

use firstcome_api_types::op;
use firstcome_api_types::payment_method::{ReceivedBody, SandboxCallback};
use firstcome_domain::command::{PaymentLook, PaymentReport, ProviderReport};
use firstcome_domain::effect::{Effect, Work};
use firstcome_domain::id::{EffectId, OrderId};
use firstcome_domain::order::Order;
use firstcome_domain::order::row::{OrdersByCharge, charge_key};
use firstcome_domain::order_archive::ArchivedOrder;
use firstcome_domain::payment::{Call as ProviderCall, Provider};
use firstcome_domain::{Action, Actor, View as _};
use firstcome_services::payment::{Callback, CallbackError, Claim};
use firstcome_storage::query::ReadView;

use super::payment::provider_of;
use crate::openapi::spec::{Form, KeyRule, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The maximum number of orders to check when looking up a payment provider's charge id. The index holds
/// only the last 16 bytes of each id, so several orders can match.
const SAME_KEY_MAX: usize = 16;

routes! {
    with { tag: "payments", permission: ProviderCallback, budget: Callback }

    /// Receives a payment provider's webhook. The payment's status is then fetched from the
    /// provider.
    receive_webhook {
        key: KeyRule::Unused,
        status: 200,
        names: &[parameter("provider", Form::Words(&["sandbox", "toss", "stripe", "external"]), "The payment provider that sends the callback.")],
        codes: &[ProviderUnavailable],
    } => webhook;
}

async fn webhook(call: Call) -> Result<ApiResponse, Problem> {
    let payments = &call.app.options.payments;
    let now = call.now();
    let provider = provider_of(&call.path_id).filter(|provider| payments.offers(*provider));
    let provider = provider.ok_or_else(|| Problem::new(Code::NotFound))?;
    if !payments.trusts(provider, &call.headers, &call.body, now) {
        let detail = "The signature of this callback is missing, wrong, or older than 5 minutes.";
        return Err(Problem::new(Code::TokenInvalid).detail(detail));
    }
    let event = if provider == Provider::Sandbox {
        let payment = call.json::<SandboxCallback>()?.payment_id.parse().ok();
        Some(Callback { payment, name: String::new(), claim: Claim::Changed })
    } else {
        payments.read_callback(provider, &call.body).await.map_err(|error| match error {
            CallbackError::Unreadable => {
                Problem::new(Code::MalformedJson).detail("This event cannot be read.")
            }
            CallbackError::Unavailable => Problem::new(Code::ProviderUnavailable),
        })?
    };
    if let Some(event) = event {
        // Use a linearizable read: stale rows could make the callback look outdated, and the provider
        // does not resend it.
        let action = call.read_current(|rows| action_for(rows, provider, event)).await?.value;
        if let Some(action) = action {
            call.propose_as(Actor::Node, &[], action).await?;
        }
    }
    ApiResponse::json(call.route, &ReceivedBody { object: "webhook_receipt".into() })
}

/// Returns the action to propose for a payment provider's callback, or `None` if it needs none. A
/// callback about a payment that this shop does not know is not an error.
fn action_for(rows: &ReadView, provider: Provider, event: Callback) -> Option<Action> {
    let order = order_of(rows, &event)?;
    let payment = &order.payment;
    if order.is_external() || provider == Provider::External {
        // The seller's external shop collects the money itself, so a callback from it only makes this
        // shop fetch the payment's status from there.
        let is_its_own = order.is_external() && provider == Provider::External;
        return if is_its_own {
            Some(Action::PaymentLook(PaymentLook { order: order.id, reason: None }))
        } else {
            None
        };
    }
    if event.claim == Claim::Canceled && order.unused_reference(provider) == Some(&event.name) {
        // The provider canceled a prepared payment that the buyer has not used. No money moved.
        let report = ProviderReport::Canceled { reference: event.name };
        return Some(Action::PaymentReport(PaymentReport { order: order.id, provider, report }));
    }
    if !event.claim.is_new(&order, provider, &event.name) {
        return None;
    }
    // Trust a callback's claim that the payment is authorised only before the first payment attempt. A
    // later claim may be stale, and would use up an attempt.
    let report = if event.claim == Claim::Authorized && payment.attempt == 0 {
        ProviderReport::Authorized { reference: event.name }
    } else if is_about_to_ask(rows, &order, provider) {
        return None;
    } else {
        ProviderReport::News
    };
    Some(Action::PaymentReport(PaymentReport { order: order.id, provider, report }))
}

fn order_of(rows: &ReadView, event: &Callback) -> Option<Arc<Order>> {
    let Some(payment) = event.payment else {
        let key = charge_key(&event.name);
        let first = (key, OrderId::new(0));
        let last = (key, OrderId::new(u128::MAX));
        let found = rows.scan::<OrdersByCharge>(first, last, SAME_KEY_MAX);
        let mut orders = found.into_iter().filter_map(|(_, id)| rows.get::<Order>(id));
        return orders.find(|order| order.payment.position_of(&event.name).is_some());
    };
    let order = payment.order();
    if rows.get::<ArchivedOrder>(order).is_some() {
        tracing::warn!(%order, "a provider has news of an archived order: check its payment there");
    }
    rows.get::<Order>(order)
}

/// Returns whether a query for this order's payment status is already queued for `provider`, and will
/// pick up the change that a callback has just announced. If so, the callback needs no action.
fn is_about_to_ask(rows: &ReadView, order: &Order, provider: Provider) -> bool {
    let effect = rows.get::<Effect>(EffectId::new(order.id.get()));
    let is_later = effect.is_some_and(|effect| match effect.work {
        Work::Payment(wanted) if matches!(wanted.call, ProviderCall::Check { .. }) => {
            wanted.begun_at.is_none()
        }
        // A queued status lookup makes the callback redundant only if the lookup is already due. If it
        // is scheduled for later, the callback must still be processed, to make it run now.
        Work::Payment(wanted) if wanted.call == ProviderCall::Lookup => {
            effect.next_at <= rows.applied().now
        }
        _ => true,
    });
    is_later && order.payment.extra.checks.iter().any(|(it, _)| *it == provider)
}
