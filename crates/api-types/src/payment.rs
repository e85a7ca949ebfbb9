//! Payments.

use std::borrow::Cow;

use firstcome_domain::BuyerText;
use firstcome_domain::order::{Capture, Order, PaymentStatus};
use firstcome_domain::payment::facts::{RefundEntry, Review};
use firstcome_domain::payment::link::LinkAttempt;
use firstcome_domain::payment::refunds;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::money::MoneyBody;
use crate::rfc3339;
use crate::transfer::TransferBody;
use crate::words::{self, payment_word, refund_word};

/// The payment of an order.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Payment)]
pub struct PaymentBody {
    /// Always `payment`.
    #[schema(example = "payment")]
    pub object: Cow<'static, str>,
    /// `pay_...`
    pub id: String,
    /// `ord_...`
    pub order_id: String,
    pub status: words::PaymentStatus,
    /// What the order costs.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub amount: MoneyBody,
    /// The payment provider; `null` until the customer has chosen one.
    pub provider: Option<words::PaymentProvider>,
    /// How often the provider was asked to take the money.
    pub attempts: u32,
    /// Whether it is still unknown if the provider took the money. Do not pay again: the shop asks the
    /// provider for the result.
    pub outcome_unknown: bool,
    /// Why the last attempt was declined.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decline_code: Option<String>,
    /// The amounts that were received for this payment, each with its refund status.
    pub captures: Vec<CaptureBody>,
    /// The sum of the confirmed refunds.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub refunded: MoneyBody,
    /// The amount that can still be refunded.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub refundable: MoneyBody,
    /// The payment's refunds, oldest first, including those made directly at the provider.
    pub refunds: Vec<RefundBody>,
    /// The latest entry of `disputes`.
    pub dispute: Option<DisputeBody>,
    /// All disputes and inquiries about the payment, oldest first. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disputes: Vec<DisputeBody>,
    /// All money received for the order, before refunds. This includes partial payments, late payments
    /// and overpayments. Absent while there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub received: Option<MoneyBody>,
    /// The money that the shop still has to pay back. Absent while there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owed_back: Option<MoneyBody>,
    /// An overpayment that is still owed to the buyer, from a payment that staff recorded through the
    /// `settlements` endpoint. It is part of `owed_back`. A refund of exactly this amount pays it back,
    /// and so, unlike other refunds, does not increase `owed_back`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surplus: Option<MoneyBody>,
    /// The bank transfers that staff have recorded, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub transfers: Vec<TransferBody>,
    /// The amount that is still to be paid. Present while bank transfers cover only a part of an unpaid
    /// order's total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<MoneyBody>,
    /// Present if staff have waived a part of the total.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waived: Option<MoneyBody>,
    /// Providers that have refused this payment for good. Do not offer them again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refusals: Vec<RefusalBody>,
    /// The data that the buyer's browser needs to pay at the provider. Present only when the buyer
    /// requests this payment directly, rather than as part of an order, and only while it can be paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checkout: Option<CheckoutBody>,
    /// The order in the seller's external shop through which the buyer pays, once that order exists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalBody>,
}

/// An order in the seller's external shop, as that shop last reported it.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ExternalOrder)]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the API")]
pub struct ExternalBody {
    pub state: words::LinkState,
    /// The order's number in the seller's external shop.
    #[schema(example = "1042")]
    pub number: Option<String>,
    /// The order's total in the seller's external shop; `null` if it is in another currency.
    pub total: Option<MoneyBody>,
    /// The host name of the seller's external shop.
    #[schema(example = "shop.example")]
    pub shop: Option<String>,
    /// Whether this shop is closing the order's payment link in the seller's external shop. Once the
    /// link is closed, the order in this shop ends, unless the buyer turns out to have paid.
    pub closing: bool,
    /// Whether the buyer paid in the seller's external shop after the order had already ended in this
    /// shop, so that staff have to review the payment.
    pub paid_late: bool,
    /// Whether the seller's external shop has put the order on hold until the buyer's money arrives.
    /// This is the case if the field `hold` is `transfer` or `other`.
    pub awaiting_transfer: bool,
    /// Present while the seller's external shop has the order on hold, and says what that shop is
    /// waiting for: a bank transfer, the capture of an authorised payment, or another payment such as a
    /// cheque. During that time `state` is `open`, and the buyer is offered no payment link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<words::LinkHold>,
    /// Present if the buyer may have been charged without getting the order, because the order ended or
    /// its payment link was closed during the payment.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_be_charged: bool,
    /// Present if the latest payment link could not be offered to the buyer, for example because the
    /// seller's external shop computed a different total.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub link_failed: bool,
    /// Whether the buyer paid a different total in the seller's external shop, and staff have to review
    /// it.
    pub total_differs: bool,
    /// Whether the order in this shop is ending or has ended because staff or the buyer closed the
    /// corresponding order in the seller's external shop.
    pub closed_elsewhere: bool,
    /// The URL of the order's page in the seller's external shop, once the order is paid or on hold
    /// there. Shown only when the buyer requests this payment directly, rather than as part of an order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "https://shop.example/checkout/order-received/1042/?key=wc_order_x")]
    pub url: Option<String>,
}

/// What the buyer's browser needs to pay at the provider.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Checkout)]
pub struct CheckoutBody {
    /// The shop's public key at the payment provider.
    pub client_key: String,
    /// For Toss: the `orderId` to use for the next payment attempt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider_order_id: Option<String>,
    /// For Stripe: the client secret of the payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_secret: Option<String>,
    /// What the order is called at the provider. For Toss: `orderName`.
    #[schema(example = "Lamp × 2")]
    pub order_name: String,
    /// The e-mail address of the buyer's account, if they have one. For Toss: `customerEmail`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "ann@example.com")]
    pub customer_email: Option<String>,
    /// The part of the total whose tax rate is 0, if there is one. For Toss: `taxFreeAmount`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax_free_amount: Option<i64>,
    /// For a payment in the seller's external shop: the URL at which the buyer pays.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "https://shop.example/checkout/order-pay/1042/")]
    pub url: Option<String>,
}

/// A refund, which may be pending, completed or failed.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Refund)]
pub struct RefundBody {
    /// `rfd_...`
    #[schema(example = "rfd_01JD9XK3VQZ6T8M2N4P5R7S9WA")]
    pub id: String,
    #[serde(deserialize_with = "crate::lenient::money")]
    pub amount: MoneyBody,
    /// The tax that the refund's `amount` includes.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub tax: MoneyBody,
    /// The refund's status. A refund that has succeeded may still fail, for up to 30 days.
    pub status: words::RefundProgress,
    /// The reason for the refund: what staff wrote, or else `order_canceled`, `order_returned`,
    /// `granted_by_staff`, `withdrawn_by_customer`, `payment_not_accepted` or `refunded_at_provider`.
    #[schema(example = "order_canceled")]
    pub reason: Cow<'static, str>,
    /// The provider's reason for a failure.
    #[schema(example = "expired_or_canceled_card")]
    pub failure_code: Option<String>,
    /// Why the refund is pending. Present while the payment provider delays the refund because the
    /// shop's balance with that provider is too low.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "insufficient_funds")]
    pub pending_reason: Option<String>,
    pub created_at: String,
}

/// A dispute, in which the buyer's bank demands the payment back.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[schema(as = Dispute)]
pub struct DisputeBody {
    pub status: words::DisputeStatus,
    #[serde(deserialize_with = "crate::lenient::money")]
    pub amount: MoneyBody,
    /// Present if the dispute is only an inquiry, for which the provider has not yet taken any money
    /// back. Refunding the buyer ends an inquiry without a fee.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inquiry: bool,
    /// While the dispute is open: the deadline for the shop's response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub due_at: Option<String>,
}

/// A provider that cannot accept this payment, and the reason.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = PaymentRefusal)]
pub struct RefusalBody {
    pub provider: words::PaymentProvider,
    pub code: words::ProviderRefusal,
}

/// Money that was taken for a payment.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Capture)]
pub struct CaptureBody {
    #[serde(deserialize_with = "crate::lenient::money")]
    pub amount: MoneyBody,
    /// Whether this captured amount is refunded. `none`: the shop keeps it. `pending`: it is being
    /// refunded. `done`: it was refunded.
    pub refund: words::RefundStatus,
    /// Present if staff recorded this amount by hand, rather than a provider reporting it. Staff must
    /// then also send any refund themselves.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub outside: bool,
}

/// A payment, with the additional details that staff see.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = PaymentDetails)]
pub struct PaymentDetailsBody {
    #[serde(flatten)]
    pub payment: PaymentBody,
    /// `usr_...`
    pub customer_id: String,
    /// The order's short number; `null` for orders that were placed at feature level 1.
    #[schema(example = "K0F3QZ")]
    pub order_number: Option<String>,
    /// Whether the payment was made through the sandbox provider, so that no real money moved.
    pub test: bool,
    /// The status of the order.
    pub order_status: words::OrderStatus,
    /// When the unpaid order stops holding its units.
    #[schema(format = DateTime)]
    pub pay_by: Option<String>,
    /// The provider's reference for each capture, in the order of `captures`.
    pub provider_refs: Vec<String>,
    /// The call to the provider that is pending for this payment, if any.
    pub next_call: Option<words::ProviderCall>,
    /// Money that must be refunded and is not yet confirmed as refunded.
    #[serde(deserialize_with = "crate::lenient::money")]
    pub owed: MoneyBody,
    /// Why staff have to review the payment. Its order is not shipped until they have done so.
    pub review: Option<words::PaymentReview>,
    /// If staff must review a payment that was made in the seller's external shop: instructions, in
    /// English, on what to do in this shop and in that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "To free its units, cancel the order here.")]
    pub review_remedy: Option<String>,
}

impl PaymentBody {
    /// Builds the API representation of an order's payment.
    pub fn of(order: &Order) -> Self {
        let payment = &order.payment;
        let money = |amount| MoneyBody::of(amount, order.currency);
        let shown = |capture: &Capture| CaptureBody {
            amount: money(capture.amount),
            refund: refund_word(capture.refund),
            outside: capture.provider.is_none(),
        };
        let refund = |refund: &RefundEntry| RefundBody {
            id: refund.id.to_string(),
            amount: money(refund.amount),
            tax: money(order.refund_tax(refund.id)),
            status: refund.status.as_str().into(),
            reason: refund
                .note
                .as_ref()
                .and_then(BuyerText::readable)
                .map(str::to_owned)
                .map_or(refund.reason.as_str().into(), Into::into),
            failure_code: refund.failure_code.clone().filter(|_| !refund.is_held()),
            pending_reason: refund.failure_code.clone().filter(|_| refund.is_held()),
            created_at: rfc3339::format(refund.created_at),
        };
        let disputes = payment.disputes().into_iter().map(|(_, case)| DisputeBody {
            status: case.dispute.status.as_str().into(),
            amount: money(case.dispute.amount),
            inquiry: case.is_inquiry,
            due_at: case.due_at.map(rfc3339::format),
        });
        let disputes: Vec<_> = disputes.collect();
        let refusals = payment.extra.refusals.iter();
        let refusals = refusals.map(|(provider, cause)| RefusalBody {
            provider: provider.as_str().into(),
            code: cause.as_str().into(),
        });
        Self {
            object: "payment".into(),
            id: order.payment_id().to_string(),
            order_id: order.id.to_string(),
            status: payment_word(payment.status),
            amount: money(order.total),
            provider: payment
                .method
                .as_ref()
                .map(|method| method.provider.as_str())
                .map(Into::into),
            attempts: payment.attempts_used(),
            outcome_unknown: payment.status == PaymentStatus::Confirming && payment.is_unknown,
            decline_code: payment.last_code.clone(),
            captures: payment.captures.iter().map(shown).collect(),
            refunded: money(refunds::refunded(order)),
            refundable: money(refunds::refundable(order)),
            refunds: refunds::listed(order).iter().map(refund).collect(),
            dispute: disputes.last().cloned(),
            disputes,
            refusals: refusals.collect(),
            transfers: TransferBody::all_of(order, false),
            owed_back: Some(order.payment.owed())
                .filter(|it| *it > 0)
                .map(|it| MoneyBody::of(it, order.currency)),
            surplus: order.payment.open_surplus().map(|it| MoneyBody::of(it, order.currency)),
            received: Some(order.payment.captured())
                .filter(|it| *it > 0)
                .map(|it| MoneyBody::of(it, order.currency)),
            missing: (payment.deposit() > 0 || payment.underpaid() > 0)
                .then(|| money(order.amount_missing() + payment.underpaid())),
            waived: Some(payment.waived_by_staff()).filter(|it| *it > 0).map(money),
            checkout: None,
            external: payment.extra.external.as_ref().and_then(|all| {
                let main = all.main()?;
                let hold = all.is_on_hold().then(|| match payment.attempt_at(all.last_number()) {
                    None => words::LinkHold::Transfer,
                    Some(LinkAttempt::Authorized) => words::LinkHold::Authorized,
                    Some(_) => words::LinkHold::OtherPayment,
                });
                Some(ExternalBody {
                    state: main.state.as_str().into(),
                    number: main.number.clone(),
                    total: main.total.map(money),
                    shop: main.shop.clone(),
                    closing: all.ending.is_some(),
                    paid_late: payment.extra.review == Some(Review::PaidLate),
                    awaiting_transfer: hold
                        .as_ref()
                        .is_some_and(|it| *it != words::LinkHold::Authorized),
                    hold,
                    may_be_charged: payment.was_interrupted()
                        || (payment.status == PaymentStatus::Canceled
                            && payment.may_be_paid_elsewhere()),
                    link_failed: all
                        .links
                        .iter()
                        .rfind(|it| it.seen.is_some())
                        .is_some_and(|it| it.is_failed),
                    total_differs: payment.disputed_link().is_some()
                        || payment.extra.review == Some(Review::TotalDiffers),
                    closed_elsewhere: payment.was_closed_there(),
                    url: None,
                })
            }),
        }
    }

    /// Adds the checkout data that the buyer's browser needs to pay.
    #[must_use]
    pub fn with_checkout(self, checkout: CheckoutBody) -> Self {
        Self { checkout: Some(checkout), ..self }
    }
}

impl PaymentDetailsBody {
    /// Builds the staff view of an order's payment, which adds details such as provider references
    /// and the amount owed.
    pub fn of(order: &Order) -> Self {
        let captures = order.payment.captures.iter();
        Self {
            payment: PaymentBody {
                transfers: TransferBody::all_of(order, true),
                ..PaymentBody::of(order)
            },
            customer_id: order.customer.to_string(),
            order_number: order.number().map(|number| number.to_string()),
            test: order.is_test(),
            order_status: order.status.as_str().into(),
            pay_by: order.pay_by.map(rfc3339::format),
            provider_refs: captures.map(|capture| capture.provider_ref.clone()).collect(),
            next_call: order
                .payment
                .next_call()
                .map(firstcome_domain::payment::Call::as_str)
                .map(Into::into),
            owed: MoneyBody::of(order.payment.owed(), order.currency),
            review: order.payment.extra.review.map(Review::as_str).map(Into::into),
            review_remedy: None,
        }
    }
}

/// The reason for a staff action.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Lookup)]
pub struct AuditReason {
    /// Kept in the audit log.
    #[schema(min_length = 1, max_length = 200)]
    pub reason: String,
}

/// The outcome of a payment, as staff have established it.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "reason": "The bank says so.", "outcome": "not_captured" }))]
pub struct NewResolution {
    /// Kept in the audit log.
    #[schema(min_length = 1, max_length = 200)]
    pub reason: String,
    pub outcome: ResolutionKind,
    /// The provider's reference for the capture, for `captured` only: the `paymentKey` of Toss Payments,
    /// or the `PaymentIntent` of Stripe (`pi_...`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub provider_ref: Option<String>,
    /// For `captured` only: the amount that the provider took, in minor units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1)]
    pub amount: Option<i64>,
}

/// The outcome that staff record for a payment. `captured`: the provider took the money. `not_captured`:
/// it did not. `refunded`: all money that was owed back has been refunded.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ResolutionKind {
    Captured,
    NotCaptured,
    Refunded,
}

/// How the customer pays.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPayment {
    /// One of the available providers of `/v1/payment-methods`.
    #[schema(example = "sandbox")]
    pub provider: String,
    /// For the sandbox provider, the result to simulate: `ok`, `declined`, `timeout_then_ok`, `unknown`,
    /// `late_webhook` or `duplicate_webhook`. The default is `ok`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "ok")]
    pub token: Option<String>,
}

/// The customer's confirmation of a payment.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Confirmation {
    /// The order's total as it was shown to the customer, in minor units.
    #[schema(example = 15000)]
    pub amount: i64,
    /// For Toss: the `paymentKey` that Toss returned to the browser.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub payment_key: Option<String>,
    /// For Toss: the `orderId` that Toss returned to the browser.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "pay_06evx8d0hxr5kbd64hqp5ts7jg-1")]
    pub provider_order_id: Option<String>,
}
