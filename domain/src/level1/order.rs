//! Orders, their payments, and the effects that call providers.

use serde::{Deserialize, Serialize};

use super::shape::{absent, frozen, shapes, two_versions};
use crate::effect::row::{Effect, Mail, PaymentCall, Work};
use crate::kernel::id::{EffectId, OrderId, PaymentId, ProductId, UserId};
use crate::kernel::value::{Currency, Millis, Money, Revision, RowStamp, Sealed, Stamp};
use crate::order::row::{EndReason, Line, Order, OrderExtra, Source, Status};
use crate::payment::row::{Call, Capture, Method, Payment, PaymentExtra, PaymentStatus, Provider};
use crate::stock::row::PoolId;

#[derive(Serialize, Deserialize)]
#[serde(remote = "Order")]
struct OrderV1 {
    id: OrderId,
    customer: UserId,
    #[serde(with = "frozen")]
    lines: Vec<Line>,
    total: i64,
    currency: Currency,
    address: Option<Sealed>,
    source: Source,
    status: Status,
    entered_at: Millis,
    pay_by: Option<Millis>,
    pay_by_max: Option<Millis>,
    extended: Option<Revision>,
    due_at: Option<Millis>,
    #[serde(with = "frozen")]
    payment: Payment,
    tracking_no: Option<String>,
    reason: Option<EndReason>,
    ticket: Stamp,
    row: RowStamp,
    #[serde(with = "absent")]
    extra: OrderExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Line")]
struct LineV1 {
    pool: PoolId,
    product: ProductId,
    name: String,
    unit_price: Money,
    quantity: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Payment")]
struct PaymentV1 {
    status: PaymentStatus,
    method: Option<Method>,
    attempt: u32,
    is_unknown: bool,
    has_news: bool,
    to_void: Option<Box<Method>>,
    captures: Vec<Capture>,
    last_code: Option<String>,
    #[serde(with = "absent")]
    extra: PaymentExtra,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Effect")]
struct EffectV1 {
    id: EffectId,
    #[serde(with = "frozen")]
    work: Work,
    attempts: u32,
    next_at: Millis,
    give_up_at: Millis,
    last_code: Option<String>,
    failed: bool,
    row: RowStamp,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Work")]
enum WorkV1 {
    Mail(Mail),
    Payment(#[serde(with = "frozen")] PaymentCall),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "PaymentCall")]
struct PaymentCallV1 {
    payment: PaymentId,
    call: Call,
    not_after: Option<Millis>,
    begun_at: Option<Millis>,
    #[serde(with = "absent")]
    provider: Option<Provider>,
}

shapes! {
    Order as OrderV1, Line as LineV1, Payment as PaymentV1, Effect as EffectV1, Work as WorkV1,
    PaymentCall as PaymentCallV1
}
two_versions! { Order, Effect }
