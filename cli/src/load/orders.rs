//! The orders of a sale as staff see them, with their money: what a run is checked against.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::client::{Client, Request, rows};
use crate::output::{field, items};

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

    fn read(order: &Value) -> Self {
        let amount = |of: &Value, at| of.pointer(at).and_then(Value::as_i64).unwrap_or_default();
        let status = field(order, "status");
        let is_over = ["payment_failed", "expired"].contains(&status.as_str());
        let quantities = items(order, "lines").iter().filter_map(|l| l.get("quantity")?.as_u64());
        let payment = order.get("payment").unwrap_or(&Value::Null);
        let kept = items(payment, "captures").iter().filter(|it| field(it, "refund") == "none");
        Self {
            customer: field(order, "customer_id"),
            units: if is_over { 0 } else { quantities.sum() },
            total: amount(order, "/total/amount"),
            captures: kept.map(|capture| amount(capture, "/amount/amount")).collect(),
            was_declined: status == "payment_failed"
                || payment.get("decline_code").is_some_and(Value::is_string),
            status,
        }
    }
}

/// All orders of a sale, by id.
pub(super) async fn of_sale(
    admin: &Client,
    sale_id: &str,
) -> anyhow::Result<BTreeMap<String, Order>> {
    let mut orders = BTreeMap::new();
    let mut cursor = String::new();
    loop {
        let path = format!("/v1/admin/orders?sale_id={sale_id}&limit=100{cursor}");
        let page = admin.send_ok(Request::get(&path)).await?.body;
        orders.extend(rows(&page).map(|order| (field(order, "id"), Order::read(order))));
        match page.get("next_cursor").and_then(Value::as_str) {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return Ok(orders),
        }
    }
}
