//! Payments.

use firstcome_domain::order::{Capture, Order, PaymentStatus};
use serde::Serialize;
use utoipa::ToSchema;

use crate::fields::MoneyBody;
use crate::rfc3339;
use crate::words::{self, payment_word, refund_word};

/// The payment of an order.
#[derive(Serialize, ToSchema)]
#[schema(as = Payment)]
pub(crate) struct PaymentBody {
    /// Always `payment`.
    #[schema(example = "payment")]
    object: &'static str,
    /// `pay_...`
    id: String,
    /// `ord_...`
    order_id: String,
    #[schema(value_type = words::PaymentStatus)]
    status: &'static str,
    /// What the order costs.
    amount: MoneyBody,
    /// Who takes the money; `null` until the customer has chosen.
    #[schema(value_type = Option<words::PaymentProvider>)]
    provider: Option<&'static str>,
    /// How often the provider was asked to take the money.
    attempts: u32,
    /// Whether nobody knows yet if the provider took the money. Do not pay again: it is looked up.
    outcome_unknown: bool,
    /// Why the last attempt was declined.
    #[serde(skip_serializing_if = "Option::is_none")]
    decline_code: Option<String>,
    /// Money that was taken, and whether it goes back.
    captures: Vec<CaptureBody>,
    /// What the buyer's browser needs to pay at the provider; only on the payment itself, for its
    /// buyer, while it can be paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    checkout: Option<CheckoutBody>,
}

/// What the buyer's browser needs to pay at the provider.
#[derive(Serialize, ToSchema)]
#[schema(as = Checkout)]
pub(crate) struct CheckoutBody {
    /// The public key of the shop.
    client_key: String,
    /// For Toss: the `orderId` of the next attempt.
    #[serde(skip_serializing_if = "Option::is_none")]
    provider_order_id: Option<String>,
    /// For Stripe: the client secret of the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    client_secret: Option<String>,
}

impl CheckoutBody {
    pub(crate) fn new(
        client_key: &str,
        provider_order_id: Option<String>,
        client_secret: Option<String>,
    ) -> Self {
        Self { client_key: client_key.to_owned(), provider_order_id, client_secret }
    }
}

/// Money that was taken for a payment.
#[derive(Serialize, ToSchema)]
#[schema(as = Capture)]
struct CaptureBody {
    amount: MoneyBody,
    /// `none`: kept; `pending`: being given back; `done`: given back.
    #[schema(value_type = words::RefundStatus)]
    refund: &'static str,
}

/// A payment for staff.
#[derive(Serialize, ToSchema)]
#[schema(as = PaymentDetails)]
pub(crate) struct PaymentDetailsBody {
    #[serde(flatten)]
    payment: PaymentBody,
    /// `usr_...`
    customer_id: String,
    /// Where the order is.
    #[schema(value_type = words::OrderStatus)]
    order_status: &'static str,
    /// When the unpaid order stops holding its units.
    #[schema(format = DateTime)]
    pay_by: Option<String>,
    /// What the provider calls each capture, in the order of `captures`.
    provider_refs: Vec<String>,
    /// What the provider is being asked.
    #[schema(value_type = Option<words::ProviderCall>)]
    next_call: Option<&'static str>,
}

impl PaymentBody {
    /// Shows the payment of an order.
    pub(crate) fn of(order: &Order) -> Self {
        let payment = &order.payment;
        let money = |amount| MoneyBody::of(amount, order.currency);
        let shown = |capture: &Capture| CaptureBody {
            amount: money(capture.amount),
            refund: refund_word(capture.refund),
        };
        Self {
            object: "payment",
            id: order.payment_id().to_string(),
            order_id: order.id.to_string(),
            status: payment_word(payment.status),
            amount: money(order.total),
            provider: payment.method.as_ref().map(|method| method.provider.as_str()),
            attempts: payment.attempt,
            outcome_unknown: payment.status == PaymentStatus::Confirming && payment.is_unknown,
            decline_code: payment.last_code.clone(),
            captures: payment.captures.iter().map(shown).collect(),
            checkout: None,
        }
    }

    /// The same for its buyer.
    pub(crate) fn with_checkout(self, checkout: CheckoutBody) -> Self {
        Self { checkout: Some(checkout), ..self }
    }
}

impl PaymentDetailsBody {
    /// Shows the payment of an order to staff.
    pub(crate) fn of(order: &Order) -> Self {
        let captures = order.payment.captures.iter();
        Self {
            payment: PaymentBody::of(order),
            customer_id: order.customer.to_string(),
            order_status: order.status.as_str(),
            pay_by: order.pay_by.map(rfc3339::format),
            provider_refs: captures.map(|capture| capture.provider_ref.clone()).collect(),
            next_call: order.payment.next_call().map(firstcome_domain::payment::Call::as_str),
        }
    }
}
