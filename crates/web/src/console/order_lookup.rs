//! Loads an order for the staff console, and builds the path of the order's page.

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;

use crate::error::PageError;
use crate::visit::Visit;

/// Reads an order by its id or its number.
pub(super) async fn load(v: &Visit, name: &str) -> Result<OrderBody, PageError> {
    v.send(op::get_any_order(name)).await
}

/// The path of an order's page.
pub(super) fn path_of(order: &OrderBody) -> String {
    format!("/console/orders/{}", order.id)
}
