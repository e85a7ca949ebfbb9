//! The order list: its tabs, its search, and the selection for a batch.

use firstcome_api_types::code::Code;
use firstcome_api_types::list::List;
use firstcome_api_types::op;
use firstcome_api_types::order_counts::{OrderCount, OrderCountsBody};
use firstcome_api_types::order_search::OrderSearchBody;
use firstcome_domain::order::OrderNumber;
use firstcome_i18n::text;
use firstcome_input::code;
use maud::{Html, html};

use super::order_filter::{BEING_PACKED, OrderFilter};
use super::parts::{Head, Tab, more, search, tabs};
use super::{attention, batch, customers, import, order_rows};
use crate::error::PageError;
use crate::format::time;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::words::{SLOT, fill, word};

const PAGE_ROWS: u32 = 50;

/// The values that the order list's status filter offers.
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

/// A filtered list of the orders that are waiting for staff to act.
pub(super) struct Queue {
    /// The translation key of the list's label.
    pub(super) name: &'static str,
    pub(super) query: &'static str,
    pub(super) count: fn(&OrderCountsBody) -> OrderCount,
}

pub(super) const AWAITING_PAYMENT: Queue = Queue {
    name: "awaiting_payment",
    query: "status=payment_pending&reservation=false",
    count: |all| all.awaiting_payment,
};
pub(super) const TO_SHIP: [Queue; 4] = [
    Queue {
        name: "to_pack",
        query: "status=paid&parcel=true&packed=false",
        count: |all| all.to_pack,
    },
    Queue { name: "being_packed", query: BEING_PACKED, count: |all| all.being_packed },
    Queue {
        name: "pre_orders",
        query: "status=paid&parcel=true&pre_order=true",
        count: |all| all.pre_orders,
    },
    Queue { name: "to_hand_over", query: "to_hand_over=true", count: |all| all.to_hand_over },
];
pub(super) const TO_LOOK_AT: [Queue; 2] = [
    Queue { name: "attention", query: "attention=any", count: |all| all.attention },
    Queue { name: "return_requested", query: "status=return_requested", count: |all| all.returns },
];

impl Queue {
    pub(super) fn path(&self) -> String {
        format!("/console/orders?{}", self.query)
    }
}

/// Formats the sum of several order counts, with a plus sign if there may be more orders than were
/// counted. Returns `None` if the sum is 0.
pub(super) fn tally(counts: impl IntoIterator<Item = OrderCount>) -> Option<String> {
    let counts: Vec<_> = counts.into_iter().collect();
    let sum: usize = counts.iter().map(|it| it.count).sum();
    let plus = if counts.iter().any(|it| it.has_more) { "+" } else { "" };
    (sum > 0).then(|| format!("{sum}{plus}"))
}

/// Shows a page of orders, newest first, filtered by the URL's parameters and the search text `q`.
/// Redirects to an order's page if the text identifies that order.
pub(super) async fn list(v: &Visit) -> Result<Page, PageError> {
    let filter = OrderFilter::parse(v.uri().query().unwrap_or_default());
    if let Some(id) = order_named(v, &code::id(filter.get("q").unwrap_or_default())).await? {
        return Ok(Page::Redirect(format!("/console/orders/{}", url::encode(&id))));
    }
    let mut orders = filter.list(v, "desc", PAGE_ROWS, v.query_param("cursor")).await?;
    let mut reach = html! {};
    if orders.data.is_empty()
        && filter.is_free_text()
        && let Some(found) = filter.search(v, v.query_param("before")).await?
    {
        if let ([only], 0, false) = (&*found.orders, found.searched, found.similar) {
            return Ok(Page::Redirect(format!("/console/orders/{}", only.id)));
        }
        reach = search_reach(v, &filter, &found);
        orders = List { data: found.orders, next_cursor: None };
    }
    let (customers, notice) = customers::of(v, &orders.data).await?;
    let counts = v.send(op::get_order_counts().local()).await?;
    let can_select = v.may(op::run_order_batch::OPERATION) && !orders.data.is_empty();
    let rows = order_rows::rows(v, &orders.data, &customers, can_select);
    let is_first_page = v.query_param("cursor").is_none() && v.query_param("before").is_none();
    let newest = if is_first_page {
        orders.data.iter().map(|order| order.placed_at.as_str()).max()
    } else {
        None
    };
    let body = html! {
        (queue_tabs(v, &filter, &counts))
        (notice)
        @if can_select { (batch::selection(v, &filter, newest, &rows)) } @else { (rows) }
        @if filter.get("attention").is_some() { div.steps { (attention::seen_button(v, &orders.data, &filter.path())) } }
        (more(v, &orders, &format!("&{}", filter.query())))
        (reach)
    };
    let title = word(v, "orders");
    Ok(head(v, &title, &filter, !orders.data.is_empty()).page(v, &body))
}

/// Returns the page header of the order list. Its main button is the next step for the orders in the
/// current tab.
fn head<'t>(v: &Visit, title: &'t str, filter: &OrderFilter, has_orders: bool) -> Head<'t> {
    let statement = import::button(v, "statements");
    let tracking = import::button(v, "shipments");
    let export = html! { @if v.may(op::export_orders::OPERATION) { a href="/console/files" { (text!(v, "console-export-title")) } } };
    let (main, menu) = if filter.has(TO_SHIP[0].query) && has_orders {
        (batch::print_all_button(v, filter), html! { (statement) (tracking) })
    } else if filter.has(TO_SHIP[1].query) {
        (tracking, statement)
    } else if filter.has(AWAITING_PAYMENT.query) {
        (statement, tracking)
    } else {
        (html! {}, html! { (statement) (tracking) })
    };
    Head { main, menu: html! { (menu) (export) }, ..Head::new(title) }
}

/// Renders the order list's tabs, and below them links to the current tab's sub-lists. The tab for all
/// orders shows the search form there instead.
fn queue_tabs(v: &Visit, filter: &OrderFilter, counts: &OrderCountsBody) -> Html {
    let is_search = filter.get("q").is_some();
    let is_shown = |queue: &Queue| !is_search && filter.has(queue.query);
    let tab = |name, queues: &[Queue], counted: usize| Tab {
        name,
        path: queues.first().map_or_default(Queue::path),
        count: tally(queues.iter().take(counted).map(|queue| (queue.count)(counts))),
        is_current: queues.iter().any(is_shown),
    };
    let groups = [
        tab(AWAITING_PAYMENT.name, &[AWAITING_PAYMENT], 1),
        // Count only the first two lists of the `to_ship` tab. Its other lists hold pre-orders and event
        // tickets, which stay there for weeks and need no action today.
        tab("to_ship", &TO_SHIP, 2),
        tab("to_look_at", &TO_LOOK_AT, 2),
    ];
    let is_all = groups.iter().all(|tab| !tab.is_current);
    let all =
        Tab { name: "all", path: "/console/orders".to_owned(), count: None, is_current: is_all };
    let lists =
        [TO_SHIP.as_slice(), &TO_LOOK_AT].into_iter().find(|queues| queues.iter().any(is_shown));
    let lists = lists.unwrap_or_default().iter();
    let lists: Vec<_> =
        lists.map(|queue| tab(queue.name, std::slice::from_ref(queue), 1)).collect();
    html! {
        (tabs(v, &word(v, "orders"), [all].into_iter().chain(groups)))
        @if is_all { (search(v, ("q", &text!(v, "console-orders-search-label")), ("status", &STATUSES))) }
        @if !lists.is_empty() { (tabs(v, &word(v, "status"), lists)) }
    }
}

/// Renders how far back a search has looked, and a link that continues it if older orders remain.
fn search_reach(v: &Visit, filter: &OrderFilter, search: &OrderSearchBody) -> Html {
    html! {
        @if search.similar { p.waiting { (text!(v, "console-search-similar")) } }
        @if let Some(at) = &search.searched_back_to {
            p.hint { (fill(&text!(v, "console-search-reach", count = search.searched, time = SLOT), &time(v, at))) }
        }
        @if let Some(id) = &search.continue_before {
            p { a.button.quiet href={ (filter.path()) "&before=" (url::encode(id)) } { (text!(v, "console-search-older")) } }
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
