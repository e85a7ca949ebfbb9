//! The orders of a sale as staff see them, with their money: what a run is checked against.

use std::collections::BTreeMap;

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::{OrderStatus, RefundStatus};
use firstcome_terminal::client::Client;

/// An order and its payment.
#[derive(Clone, Default)]
pub(super) struct Order {
    pub(super) customer: String,
    pub(super) status: String,
    /// Units that it holds or has bought.
    pub(super) units: u64,
    /// What it costs, in minor units.
    pub(super) total: i64,
    /// The amount of each capture that is not being refunded.
    pub(super) captures: Vec<i64>,
    /// Whether an attempt to pay for it counts as declined.
    pub(super) was_declined: bool,
}

impl Order {
    pub(super) fn is_paid(&self) -> bool {
        self.status == "paid"
    }

    fn read(order: &OrderBody) -> Self {
        let is_over = matches!(order.status, OrderStatus::PaymentFailed | OrderStatus::Expired);
        let quantities = order.lines.iter().map(|line| u64::from(line.quantity));
        let kept =
            order.payment.captures.iter().filter(|capture| capture.refund == RefundStatus::None);
        Self {
            customer: order.customer_id.clone(),
            status: order.status.to_string(),
            units: if is_over { 0 } else { quantities.sum() },
            total: order.total.amount,
            captures: kept.map(|capture| capture.amount.amount).collect(),
            was_declined: order.status == OrderStatus::PaymentFailed
                || order.payment.decline_code.is_some(),
        }
    }
}

/// All orders of a sale, by id.
pub(super) async fn of_sale(
    admin: &Client,
    sale_id: &str,
) -> anyhow::Result<BTreeMap<String, Order>> {
    let orders = admin.all(|| op::list_all_orders().query("sale_id", sale_id)).await?;
    Ok(orders.iter().map(|order| (order.id.clone(), Order::read(order))).collect())
}
