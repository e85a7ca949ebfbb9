//! Orders.

use firstcome_domain::order::{Line, Order};
use firstcome_domain::stock::PoolId;
use serde::Serialize;
use utoipa::ToSchema;

use super::payment::PaymentBody;
use crate::fields::MoneyBody;
use crate::issuer::ExternalName;
use crate::rfc3339;
use crate::seal::DeliveryAddress;
use crate::words::{self, end_reason_word, source_word};

/// A purchase.
#[derive(Serialize, ToSchema)]
#[schema(as = Order)]
pub(crate) struct OrderBody {
    /// Always `order`.
    #[schema(example = "order")]
    object: &'static str,
    /// `ord_...`
    pub(crate) id: String,
    #[schema(value_type = words::OrderStatus)]
    status: &'static str,
    /// `usr_...`
    customer_id: String,
    /// What the shop calls its own customer, for staff with `pii:reveal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    external_subject: Option<String>,
    /// Whose `external_subject` it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    issuer: Option<String>,
    lines: Vec<LineBody>,
    total: MoneyBody,
    /// When the unpaid order stops holding its units, in log time.
    #[schema(format = DateTime)]
    pay_by: Option<String>,
    placed_at: String,
    /// When the order entered its status.
    entered_at: String,
    payment: PaymentBody,
    /// `direct`: the customer named the lines. `wishlist`: they are all that was on the wishlist.
    /// `waitlist`: the customer was in line for the units.
    #[schema(value_type = words::OrderSource)]
    source: &'static str,
    /// The tracking number of the carrier.
    #[serde(skip_serializing_if = "Option::is_none")]
    tracking_no: Option<String>,
    /// Why it ended early.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<words::OrderEnd>)]
    reason: Option<&'static str>,
    /// The delivery address; shown only to the owner, and only for a single order.
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<DeliveryAddress>,
    /// Also the `ETag`.
    version: u64,
    /// The log entry that last wrote the order.
    revision: u64,
    /// The log entry that placed the order: its place in the queue.
    ticket: u64,
}

/// One line of an order.
#[derive(Serialize, ToSchema)]
#[schema(as = OrderLine)]
struct LineBody {
    /// `sal_...`; absent for general stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    sale_id: Option<String>,
    /// `prd_...`
    product_id: String,
    /// The product's name when the order was placed.
    #[schema(example = "Lamp")]
    name: String,
    quantity: u32,
    unit_price: MoneyBody,
}

impl LineBody {
    fn of(line: &Line) -> Self {
        let sale_id = match line.pool {
            PoolId::Product(_) => None,
            PoolId::Sale(id) => Some(id.to_string()),
        };
        Self {
            sale_id,
            product_id: line.product.to_string(),
            name: line.name.clone(),
            quantity: line.quantity,
            unit_price: MoneyBody::of(line.unit_price.amount, line.unit_price.currency),
        }
    }
}

impl OrderBody {
    /// Shows an order without its address.
    pub(crate) fn of(order: &Order) -> Self {
        Self {
            object: "order",
            id: order.id.to_string(),
            status: order.status.as_str(),
            customer_id: order.customer.to_string(),
            external_subject: None,
            issuer: None,
            lines: order.lines.iter().map(LineBody::of).collect(),
            total: MoneyBody::of(order.total, order.currency),
            pay_by: order.pay_by.map(rfc3339::format),
            placed_at: rfc3339::format(order.ticket.now),
            entered_at: rfc3339::format(order.entered_at),
            payment: PaymentBody::of(order),
            source: source_word(order.source),
            tracking_no: order.tracking_no.clone(),
            reason: order.reason.map(end_reason_word),
            address: None,
            version: order.row.version,
            revision: order.row.updated.revision.get(),
            ticket: order.ticket.revision.get(),
        }
    }

    /// Adds how the shop calls the customer, for staff.
    #[must_use]
    pub(crate) fn with_customer(mut self, name: Option<ExternalName>) -> Self {
        (self.issuer, self.external_subject) = name.map(|name| (name.issuer, name.subject)).unzip();
        self
    }

    /// Adds the address, for its owner.
    #[must_use]
    pub(crate) fn with_address(mut self, address: Option<DeliveryAddress>) -> Self {
        self.address = address;
        self
    }
}
