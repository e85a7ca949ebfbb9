//! The order list and its search.

use firstcome_api_types::audit::OrderCustomerBody;
use firstcome_api_types::code::Code;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_domain::order::OrderNumber;
use firstcome_i18n::text;
use firstcome_input::code;
use maud::{Markup, html};

use super::{
    attention, cell, customers, more, or_dash, order_search, packing_slips, table, test_mark,
    titled,
};
use crate::error::{PageError, or_nothing};
use crate::format::{money, time};
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::words::{badge, word};

/// The words of the status filter.
pub(super) const STATUSES: [&str; 10] = [
    "payment_pending",
    "paid",
    "shipping",
    "delivered",
    "return_requested",
    "confirmed",
    "canceled",
    "returned",
    "expired",
    "payment_failed",
];

/// Shows a page of orders, newest first, filtered by the URL's parameters and the search text `q`.
/// Redirects to an order's page if the text identifies that order.
pub(super) async fn list(v: &Visit) -> Result<Page, PageError> {
    let search = v.query_param("q").unwrap_or_default();
    let id = code::id(&search);
    if let Some(name) = order_named(v, &id).await? {
        return Ok(Page::Redirect(format!("/console/orders/{}", url::encode(&name))));
    }
    let kind = match id.get(..4) {
        _ if search.contains(['@', '\u{ff20}']) => "email",
        Some("usr_") => "customer_id",
        Some("sal_") => "sale_id",
        Some("prd_") => "product_id",
        _ => "external_subject",
    };
    let mut orders = find(v, kind, if kind.ends_with("_id") { &id } else { &search }).await?;
    if kind == "email" && orders.data.is_empty() && orders.next_cursor.is_none() {
        // A shop's own login may use e-mail addresses as its customers' names.
        orders = find(v, "external_subject", &search).await.unwrap_or(orders);
    }
    let mut reach = html! {};
    let is_free_text = kind == "external_subject" && orders.data.is_empty();
    if let Some(found) = order_search::run(v, if is_free_text { &search } else { "" }).await? {
        if let ([only], 0, false) = (&*found.orders, found.searched, found.similar) {
            return Ok(Page::Redirect(format!("/console/orders/{}", only.id)));
        }
        reach = order_search::reach(v, &found);
        orders = List { data: found.orders, next_cursor: None };
    }
    let (customers, notice) = customers::of(v, &orders.data).await?;
    let label = text!(v, "console-orders-search-label");
    let kept = v.query_string(&["q", "status", "parcel", "pre_order", "attention", "reservation"]);
    let here = format!("/console/orders?{}", kept.trim_start_matches('&'));
    let is_listed = v.query_param("attention").is_some();
    let body = html! {
        (super::search(v, ("q", &label), ("status", &STATUSES)))
        (notice)
        @if is_to_ship(v) { (pre_orders_link(v)) div.steps { (packing_slips::button(v)) } }
        (rows(v, &orders.data, &customers))
        @if is_listed { div.steps { (attention::seen_button(v, &orders.data, &here)) } }
        (more(v, &orders, &kept))
        (reach)
    };
    let title = match v.query_param("pre_order").as_deref() {
        _ if is_listed => "attention",
        _ if is_to_ship(v) => "to_ship",
        Some("true") => "pre_orders",
        _ => "orders",
    };
    Ok(titled(&word(v, title), &body))
}

/// Checks whether the URL's filters select the "to ship" list: paid orders with a parcel, and no
/// explicit `pre_order` filter. That list leaves out pre-orders that are not due.
fn is_to_ship(v: &Visit) -> bool {
    v.query_string(&["status", "parcel", "pre_order"]) == "&status=paid&parcel=true"
}

/// Returns the `pre_order` filter that excludes pre-orders which are not due yet: `Some(false)`, or
/// `None` if the feature level lacks that filter.
pub(super) fn due_only(v: &Visit) -> Option<bool> {
    v.shop.offers_field(op::list_all_orders::OPERATION, "pre_order").then_some(false)
}

pub(super) fn pre_orders_link(v: &Visit) -> Markup {
    html! {
        @if due_only(v).is_some() {
            p.hint { a href="/console/orders?status=paid&parcel=true&pre_order=true" { (text!(v, "console-pre-orders-apart")) } }
        }
    }
}

/// Looks up `search` as an order number or id, and returns the order's id. Returns `None` for other
/// text, or if there is no such order.
async fn order_named(v: &Visit, search: &str) -> Result<Option<String>, PageError> {
    let name = match search.parse::<OrderNumber>() {
        Ok(number) => number.to_string(),
        Err(_) if search.starts_with("ord_") => search.to_owned(),
        Err(_) => return Ok(None),
    };
    match v.send(op::get_any_order(&name)).await {
        Ok(order) => Ok(Some(order.id)),
        Err(PageError::Refused(problem)) if problem.code == Code::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Fetches a page of orders with the URL's filters, plus the filter `name` if `value` is not empty.
async fn find(v: &Visit, name: &'static str, value: &str) -> Result<List<OrderBody>, PageError> {
    let page = v
        .page(
            op::list_all_orders(),
            30,
            &["status", "parcel", "pre_order", "attention", "reservation"],
        )
        .local();
    let page = page.filter("pre_order", due_only(v).filter(|_| is_to_ship(v)));
    or_nothing(v.send(page.filter(name, Some(value).filter(|it| !it.is_empty()))).await)
}

/// Renders the badge of an order that is only a reservation, or is being packed.
pub(super) fn stage_mark(v: &Visit, order: &OrderBody) -> Markup {
    html! {
        @if order.reservation { " " (badge(v, "only_reserved")) }
        @if order.packed_at.is_some() { " " (badge(v, "being_packed")) }
    }
}

/// Renders a table of orders, with a column for their customers if any are given.
pub(super) fn rows(v: &Visit, orders: &[OrderBody], customers: &[OrderCustomerBody]) -> Markup {
    let rows = orders.iter().map(|order| {
        let customer = customers.iter().find(|it| it.order_id == order.id);
        [
            html! { a href={ "/console/orders/" (order.id) } {
                @for (at, line) in order.lines.iter().enumerate() { @if at > 0 { br; } (line.full_name()) " × " (line.quantity) }
            } },
            or_dash(customer.map(customers::name)),
            or_dash(order.number.as_ref().map(|number| html! { code { (number) } })),
            html! { (badge(v, &order.status)) (stage_mark(v, order)) (test_mark(v, order.test)) (attention::marks(v, order)) },
            time(v, &order.placed_at),
            cell(money(v, &order.total)),
        ]
    });
    let customer = if customers.is_empty() { "" } else { "customer" };
    html! { div.order-list { (table(v, ["items", customer, "number", "status", "time", "total"], rows)) } }
}
