//! The console's start page: counts of pending work that link to their lists, running and upcoming
//! sales, and revenue by day.
//!
//! Every section reads a bounded number of rows, so the cost does not grow with the number of orders.
//! The page shows no customer details, so it needs no write to the audit log and works without a leader.

use std::collections::BTreeMap;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::order_counts::OrderCount;
use firstcome_api_types::revenue::RevenueBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_i18n::text;
use maud::{Html, html};

use super::order_filter::OrderFilter;
use super::orders::{AWAITING_PAYMENT, TO_LOOK_AT, TO_SHIP, tally};
use super::parts::{Head, cell, table};
use super::{batch, catalogue, checklist, import, new_drop};
use crate::error::PageError;
use crate::format::{money, number, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{SLOT, fill, word};

/// The most payments or sales that the start page of the console fetches in one request. Its counts of
/// payments therefore stop at this number.
const COUNTED_MAX: u32 = 50;
/// The most sales that the start page shows for each sale state.
const SALES_MAX: usize = 5;
/// The periods, in days, for which the start page can show revenue.
const PERIODS: [&str; 3] = ["7", "30", "366"];

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let counts = v.send(op::get_order_counts().local()).await?;
    let mut tiles = Vec::new();
    for queue in [AWAITING_PAYMENT].iter().chain(&TO_SHIP).chain(&TO_LOOK_AT) {
        tiles.push(tile(v, queue.name, &queue.path(), (queue.count)(&counts)));
    }
    for (name, attention) in [("review", "review"), ("to_refund", "owed")] {
        let request = op::list_payments().query("attention", attention).query("limit", COUNTED_MAX);
        let page = v.send(request.local()).await?;
        let count = OrderCount { count: page.data.len(), has_more: page.next_cursor.is_some() };
        tiles.push(tile(v, name, &format!("/console/payments?attention={attention}"), count));
    }
    let (drops, has_more_drops) = drops(v).await?;
    let products = v.send(op::list_products().query("limit", 100)).await?.data;
    let days = v.query_param("days").filter(|days| PERIODS.contains(&days.as_str()));
    let days = days.as_deref().unwrap_or(PERIODS[1]);
    let mut revenue = None;
    if v.may(op::get_revenue::OPERATION) {
        revenue = Some(v.send(op::get_revenue().query("days", days).local()).await?);
    }
    let body = html! {
        dl.figures.tiles {
            @for tile in tiles { (tile) }
            @for (currency, (amount, _)) in revenue.iter().flat_map(sums) { div {
                dt { a href="#revenue" { (text!(v, "console-today-sum", days = days)) } }
                dd { (money(v, &MoneyBody { amount, currency: currency.to_owned() })) }
            } }
        }
        div.steps {
            @if counts.awaiting_payment.count > 0 { (import::button(v, "statements")) }
            @if counts.to_pack.count > 0 { (batch::print_all_button(v, &OrderFilter::parse(TO_SHIP[0].query))) }
            @if counts.being_packed.count > 0 { (batch::export_packed_button(v)) (import::button(v, "shipments")) }
        }
        (checklist::summary(v).await)
        h2 { (text!(v, "console-today-drops")) }
        (catalogue::sale_rows(v, &drops, &products))
        @if has_more_drops { p { a href="/console/sales" { (text!(v, "console-today-all-sales")) } } }
        @if let Some(revenue) = &revenue { (by_day(v, days, revenue)) }
    };
    Ok(Head { main: new_drop::button(v, None), ..Head::new(&word(v, "today")) }.page(v, &body))
}

/// Renders a start page tile with the number of pending items, linked to their list at `path`. Renders
/// nothing if the count is 0.
fn tile(v: &Visit, name: &str, path: &str, count: OrderCount) -> Html {
    html! { @if let Some(count) = tally([count]) { div { dt { a href=(path) { (word(v, name)) } } dd { (count) } } } }
}

/// Returns the first few sales that are running or upcoming, and whether there are more.
async fn drops(v: &Visit) -> Result<(Vec<SaleBody>, bool), PageError> {
    let mut drops = Vec::new();
    let mut has_more = false;
    for state in ["open", "paused", "sold_out", "scheduled"] {
        let mut sales =
            v.send(op::list_sales().query("state", state).query("limit", COUNTED_MAX)).await?.data;
        if state == "scheduled" {
            sales.sort_by(|one, other| one.opens_at.cmp(&other.opens_at));
        }
        has_more |= sales.len() > SALES_MAX;
        drops.extend(sales.into_iter().take(SALES_MAX));
    }
    Ok((drops, has_more))
}

/// Returns, per currency, the total net revenue and the highest daily amount (at least 1), which
/// scales the chart's bars.
fn sums(revenue: &RevenueBody) -> BTreeMap<&str, (i64, i64)> {
    let mut sums = BTreeMap::<&str, (i64, i64)>::new();
    for MoneyBody { amount, currency } in revenue.days.iter().map(|day| &day.net) {
        let (sum, best) = sums.entry(currency).or_insert((0, 1));
        (*sum, *best) = (sum.saturating_add(*amount), *amount.max(best));
    }
    sums
}

fn by_day(v: &Visit, days: &str, revenue: &RevenueBody) -> Html {
    let sums = sums(revenue);
    let rows = revenue.days.iter().map(|day| {
        let best = sums[day.net.currency.as_str()].1;
        [
            cell(v.locale.calendar_date(&day.date)),
            cell(number(v, day.orders)),
            cell(money(v, &day.paid)),
            cell(money(v, &day.refunded)),
            html! {
                strong { (money(v, &day.net)) }
                svg.bar viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true" {
                    rect.sold width=(i128::from(day.net.amount.max(0)) * 100 / i128::from(best)) height="1" {}
                }
            },
        ]
    });
    let period = |days: &str| text!(v, "console-today-days", days = days);
    html! { section #revenue {
        h2 { (text!(v, "console-today-revenue")) }
        p.facts { @for other in PERIODS {
            @if other == days { strong { (period(other)) } }
            @else { a href={ "/console?days=" (other) "#revenue" } { (period(other)) } }
        } }
        (table(v, ["day", "orders", "paid", "refunded", "net"], rows))
        @if revenue.days.iter().any(|day| day.refunded.amount != 0) { p.hint { (text!(v, "console-today-refunds")) } }
        @if let Some(at) = &revenue.counted_from { p.hint { (fill(&text!(v, "console-today-counted-from", time = SLOT), &time(v, at))) } }
        @if revenue.includes_test_orders && !sums.is_empty() { p.hint { (text!(v, "console-today-tests")) } }
    } }
}
