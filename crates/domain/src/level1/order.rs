//! The stored formats of feature level 1 for orders and their commands, payments, archived orders, calls
//! to providers, and the journal.

use serde::{Deserialize, Serialize};

use super::shape::{absent, frozen, shapes, two_versions};
use crate::effect::row::{Effect, Mail, PaymentCall, Work};
use crate::journal::event::Event;
use crate::journal::receipt::Receipt;
use crate::journal::row::{Journal, LedgerEntry};
use crate::kernel::actor::Actor;
use crate::kernel::id::{EffectId, OrderId, PaymentId, ProductId, SaleId, UserId};
use crate::kernel::identity::Pass;
use crate::kernel::text::BuyerText;
use crate::kernel::value::{Currency, Millis, Money, Revision, RowStamp, Sealed, Stamp};
use crate::order::command::{
    OrderCreate, OrderCreateFor, OrderRefund, OrderShip, RequestedLine, ShipTo,
};
use crate::order::row::{EndReason, Line, LineExtra, Order, OrderExtra, Source, Status};
use crate::order_archive::row::ArchivedOrder;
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
    tracking_no: Option<BuyerText>,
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
    #[serde(with = "absent")]
    extra: LineExtra,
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

#[derive(Serialize, Deserialize)]
#[serde(remote = "OrderCreate")]
struct OrderCreateV1 {
    id: OrderId,
    lines: Vec<RequestedLine>,
    address: Option<ShipTo>,
    expected_total: Option<Money>,
    #[serde(with = "absent")]
    pass: Pass,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "OrderCreateFor")]
struct OrderCreateForV1 {
    customer: UserId,
    #[serde(with = "frozen")]
    order: OrderCreate,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "OrderShip")]
struct OrderShipV1 {
    id: OrderId,
    tracking_no: Option<BuyerText>,
    #[serde(with = "absent")]
    carrier: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "OrderRefund")]
struct OrderRefundV1 {
    id: OrderId,
    #[serde(with = "restock")]
    restock: Option<bool>,
    #[serde(with = "absent")]
    amount: Option<i64>,
    #[serde(with = "absent")]
    lines: Vec<RequestedLine>,
    #[serde(with = "absent")]
    reason: Option<BuyerText>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "ArchivedOrder")]
struct ArchivedOrderV1 {
    id: OrderId,
    customer: UserId,
    file: u64,
    counted: Vec<(SaleId, u32)>,
    #[serde(with = "absent")]
    number: Option<(Revision, u16)>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Journal")]
struct JournalV1 {
    stamp: Stamp,
    actor: Actor,
    receipt: Option<Receipt>,
    movements: Vec<LedgerEntry>,
    events: Vec<Event>,
    #[serde(with = "absent")]
    node_events: Vec<u16>,
}

/// Encodes the optional field `restock` as a plain `bool`, as feature level 1 stores it. `None` is
/// written as `true`.
mod restock {
    use serde::{Deserialize, Deserializer, Serializer};

    #[expect(clippy::ref_option, clippy::trivially_copy_pass_by_ref, reason = "serde calls it so")]
    pub(super) fn serialize<S: Serializer>(value: &Option<bool>, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bool(value.unwrap_or(true))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Option<bool>, D::Error> {
        Ok((!bool::deserialize(from)?).then_some(false))
    }
}

shapes! {
    Order as OrderV1, Line as LineV1, Payment as PaymentV1, Effect as EffectV1, Work as WorkV1,
    PaymentCall as PaymentCallV1,
    OrderCreate as OrderCreateV1, OrderCreateFor as OrderCreateForV1,
    OrderShip as OrderShipV1,
    OrderRefund as OrderRefundV1,
    ArchivedOrder as ArchivedOrderV1,
    Journal as JournalV1
}
two_versions! {
    Order, Effect, OrderCreate, OrderCreateFor, OrderShip, OrderRefund, ArchivedOrder, Journal
}
