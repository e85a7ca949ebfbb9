//! Fetches the customer details for the orders listed on a page, if the `show_customers` setting is on.
//!
//! Each fetch adds an entry to the audit log, so pages that reload automatically do not fetch them.

use std::time::Duration;

use firstcome_api_types::audit::{OrderCustomerBody, OrdersRevealRequest};
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use http::Method;
use maud::{Html, html};

use super::if_allowed;
use crate::error::PageError;
use crate::visit::Visit;

/// The timeout for fetching the customers. That request needs a leader for its audit entry, and the
/// orders should be shown even when there is no leader.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Fetches the customers of these orders if `show_customers` is on and the visitor may see them.
/// Also returns a notice, which is empty unless the fetch failed. Refuses browser prefetches.
pub(super) async fn of(
    v: &Visit,
    orders: &[OrderBody],
) -> Result<(Vec<OrderCustomerBody>, Html), PageError> {
    of_ids(v, orders.iter().map(|order| order.id.clone()).collect()).await
}

/// Fetches the customers of up to 100 orders like [`of`], given the orders' ids.
pub(super) async fn of_ids(
    v: &Visit,
    order_ids: Vec<String>,
) -> Result<(Vec<OrderCustomerBody>, Html), PageError> {
    if !v.shop.details.show_customers || order_ids.is_empty() || v.method() == Method::HEAD {
        return Ok((Vec::new(), html! {}));
    }
    if v.is_prefetch() {
        // Refuse a prefetch, because this request is written to the audit log. The browser requests the
        // page again if somebody opens it.
        return Err(PageError::Busy);
    }
    let reveal = op::reveal_orders(&OrdersRevealRequest { order_ids, reason: None });
    Ok(match tokio::time::timeout(TIMEOUT, if_allowed(v, reveal)).await {
        Ok(Ok(revealed)) => (revealed.map_or_default(|it| it.data), html! {}),
        _ => (Vec::new(), html! { p.waiting { (text!(v, "console-customers-unavailable")) } }),
    })
}

/// Renders a customer's name and e-mail address, or a dash if there is neither, as after an
/// erasure.
pub(super) fn name(customer: &OrderCustomerBody) -> Html {
    html! {
        @if let Some(name) = &customer.name { bdi { (name) } " " }
        @if let Some(email) = &customer.email { small.email { (email) } }
        @else if customer.name.is_none() { "–" }
    }
}
