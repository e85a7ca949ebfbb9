//! Turns orders, events, movements and products of the REST API into rows of a dump.

use anyhow::Context;
use serde_json::Value;

use super::dump::{EditRow, EventRow, LedgerRow, OrderRow, ProductRow, RefundRow, WaitRow};
use super::invocation;

/// An order, as staff see it.
pub fn order_row(row: &Value) -> anyhow::Result<OrderRow> {
    let text = |name: &str| row.get(name).and_then(Value::as_str).map(str::to_owned);
    let line = row.get("lines").and_then(|lines| lines.get(0));
    let list = |pointer: &str| row.pointer(pointer).and_then(Value::as_array).into_iter().flatten();
    let shortened = || {
        Some(OrderRow {
            id: text("id")?,
            customer: text("customer_id")?,
            pool: line?["sale_id"].as_str().or(line?["product_id"].as_str())?.to_owned(),
            quantity: line?.get("quantity").and_then(Value::as_u64)?,
            refunded_quantity: number(line?, "refunded_quantity").unwrap_or(0),
            status: text("status")?,
            revision: row.get("ticket").and_then(Value::as_u64)?,
            pay_by: text("pay_by"),
            payment: row.get("payment")?.get("status").and_then(Value::as_str).map(str::to_owned),
            captured: list("/payment/captures").map(amount).sum::<Option<u64>>()?,
            refunded: row.pointer("/payment/refunded/amount").and_then(Value::as_u64).unwrap_or(0),
            refunds: list("/payment/refunds").map(refund_row).collect::<Option<_>>()?,
            owed: false,
        })
    };
    shortened().with_context(|| format!("not an order: {row}"))
}

fn refund_row(row: &Value) -> Option<RefundRow> {
    let status = text(row, "status")?;
    let reason = text(row, "reason")?;
    Some(RefundRow { amount: amount(row)?, status, reason })
}

/// The minor units of a capture or a refund.
fn amount(row: &Value) -> Option<u64> {
    number(row.get("amount")?, "amount")
}

fn text(value: &Value, name: &str) -> Option<String> {
    value.get(name).and_then(Value::as_str).map(str::to_owned)
}

fn number(value: &Value, name: &str) -> Option<u64> {
    value.get(name).and_then(Value::as_u64)
}

/// An event of the admin list, if it is about an order.
pub fn event_row(row: &Value) -> Option<EventRow> {
    let name = text(row, "type")?;
    let data = row.get("data")?;
    name.starts_with("order.").then_some(EventRow {
        revision: number(row, "revision")?,
        name,
        order: text(data, "order_id")?,
        at: text(row, "at"),
        from: text(data, "from"),
        pay_by: text(data, "pay_by"),
    })
}

/// An event of the admin list, if it made a new version of a product.
pub fn edit_row(row: &Value) -> Option<EditRow> {
    let name = text(row, "type")?;
    let product = text(row.get("data")?, "product_id")?;
    name.starts_with("product.").then_some(EditRow { revision: number(row, "revision")?, product })
}

/// An event of the admin list, if it is about a place in line.
pub fn wait_row(row: &Value) -> Option<WaitRow> {
    let name = text(row, "type")?;
    let data = row.get("data")?;
    let entry = text(data, "waitlist_entry_id")?;
    let revision = number(row, "revision")?;
    let pool = text(data, "pool")?;
    Some(WaitRow { revision, name, entry, pool, order: text(data, "order_id") })
}

/// A row of the ledger.
pub fn ledger_row(row: &Value) -> Option<LedgerRow> {
    Some(LedgerRow {
        revision: number(row, "revision")?,
        offset: number(row, "offset")?,
        pool: text(row, "pool")?,
        from: text(row, "from")?,
        to: text(row, "to")?,
        quantity: number(row, "quantity")?,
        order: text(row, "order_id"),
    })
}

/// A product as it is shown.
pub fn product_row(body: &Value) -> Option<ProductRow> {
    Some(ProductRow {
        price: number(body.get("price")?, "amount")?,
        version: number(body, "version")?,
        balances: serde_json::from_value(invocation::balances(body.get("stock")?)?).ok()?,
    })
}
