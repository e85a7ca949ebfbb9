//! The sandbox: a payment provider for tests, which moves no real money. The payment token that the
//! buyer submits selects the outcome.
//!
//! It keeps no state. Its answers depend only on the token, the payment and the cluster's clock, so
//! every node gives the same answer.
//!
//! | Token | What happens |
//! |---|---|
//! | `ok` | the money is taken |
//! | `declined` | it is declined with `card_declined`, each time |
//! | `timeout_then_ok` | the call times out; a lookup shows that the money was taken |
//! | `unknown` | the call times out, and for 30 minutes nobody can tell; then the money was taken |
//! | `late_webhook` | the money is taken a minute after the order ended unpaid |
//! | `duplicate_webhook` | the money is taken, and the provider calls back three times |

use firstcome_domain::order::Order;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::facts::{Charge, ChargeRefund, RefundEntry, RefundStatus};
use futures_util::future::ready;

use super::gateway::{
    CallError, Checkout, Failure, Gateway, PaymentState, Progress, ProviderRequest, RefundResult,
    Response,
};
use crate::payment::seeded;

/// All sandbox payment tokens. Each selects a simulated behaviour.
pub const TOKENS: [&str; 6] =
    ["ok", "declined", "timeout_then_ok", "unknown", "late_webhook", "duplicate_webhook"];

/// How long the outcome of a simulated payment with the token `unknown` stays unknown.
const UNKNOWN_MS: i64 = 30 * 60 * 1_000;
/// How long after its order has ended a simulated payment with the token `late_webhook` arrives.
const LATE_MS: i64 = 60 * 1_000;

const TIMEOUT: CallError = CallError { code: "timeout", kind: Failure::Unknown };

/// The test provider, which moves no real money.
pub(super) struct Sandbox;

impl Gateway for Sandbox {
    fn is_live(&self) -> Option<bool> {
        Some(false)
    }

    fn checkout(&self, _: &Order) -> Option<Checkout> {
        None
    }

    fn confirm<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, Progress> {
        Box::pin(ready(match token(request.order) {
            "ok" | "duplicate_webhook" => Ok(Progress::Captured(charge(request.order))),
            "timeout_then_ok" | "unknown" | "late_webhook" => Err(TIMEOUT),
            _ => Ok(Progress::declined("card_declined", false)),
        }))
    }

    fn inspect<'a>(&'a self, request: &'a ProviderRequest<'a>) -> Response<'a, PaymentState> {
        let ProviderRequest { order, now, .. } = *request;
        let is_late = order.status.is_terminal() && order.entered_at.plus(LATE_MS) <= now;
        let charges = match token(order) {
            _ if order.payment.attempt == 0 => Ok(Vec::new()),
            "ok" | "duplicate_webhook" | "timeout_then_ok" => Ok(vec![charge(order)]),
            "unknown" if order.ticket.now.plus(UNKNOWN_MS) <= now => Ok(vec![charge(order)]),
            "late_webhook" if is_late => Ok(vec![charge(order)]),
            "unknown" | "late_webhook" => Err(TIMEOUT),
            _ => Ok(Vec::new()),
        };
        let statement = |charges| PaymentState {
            disputed: Vec::new(),
            charges,
            attempt: Progress::Absent,
            is_open: false,
            is_under_way: false,
        };
        Box::pin(ready(charges.map(statement)))
    }

    fn refund<'a>(
        &'a self,
        request: &'a ProviderRequest<'a>,
        name: &'a str,
        refund: &'a RefundEntry,
    ) -> Response<'a, RefundResult> {
        let capture = request.order.payment.capture(refund.capture);
        let made = ChargeRefund {
            provider_ref: format!("sandbox_{}", refund.id),
            id: Some(refund.id),
            amount: refund.amount,
            status: RefundStatus::Succeeded,
            failure_code: None,
        };
        let provider_ref = name.to_owned();
        let amount = capture.map_or(0, |it| it.amount);
        let charge = Charge { provider_ref, amount, refunds: vec![made], dispute: None };
        Box::pin(ready(Ok(RefundResult::Charge(charge))))
    }
}

/// Returns how many webhooks the sandbox simulates before it answers a confirmation: 3 for the
/// token `duplicate_webhook`, otherwise 0.
pub(super) fn callbacks(order: &Order) -> usize {
    if token(order) == "duplicate_webhook" { 3 } else { 0 }
}

/// Returns the order's sandbox token, which selects the simulated behaviour, or an empty string if
/// it has none.
fn token(order: &Order) -> &str {
    let method = order.payment.method.as_ref().filter(|it| it.provider == Provider::Sandbox);
    method.and_then(|method| method.reference.as_deref()).unwrap_or_default()
}

fn charge(order: &Order) -> Charge {
    let key = format!("sandbox_{}_{}", order.payment_id(), order.payment.attempt.max(1));
    let provider_ref = seeded::provider_key(key);
    Charge { provider_ref, amount: order.total, refunds: Vec::new(), dispute: None }
}
