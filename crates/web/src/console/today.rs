//! The start page: orders to ship or hand over, awaited transfers, payments that need attention, drops, and revenue by day.
//!
//! Every part is one page of an index or a sum that the cluster keeps, so the cost does not grow with
//! the number of orders. It names no customers, so it writes nothing and works without a leader.

use std::collections::BTreeMap;

use firstcome_api_types::list::List;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::revenue::RevenueBody;
use firstcome_domain::{Permission, Role};
use firstcome_i18n::text;
use maud::{Markup, html};

use super::{
    catalogue, cell, checklist, export, or_dash, orders, packing_slips, payments, table, titled,
};
use crate::error::PageError;
use crate::format::{money, number, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{SLOT, fill, word};

/// Each list is counted up to this number.
const COUNTED_MAX: u32 = 50;
/// The rows shown of each list.
const ROWS_MAX: usize = 5;
/// The rows shown of the awaited transfers.
const AWAITED_MAX: usize = 10;
/// The periods of the revenue, in days.
const PERIODS: [&str; 3] = ["7", "30", "366"];

pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let with =
        |status| op::list_all_orders().query("status", status).query("limit", COUNTED_MAX).local();
    let to_ship = || with("paid").query("parcel", true).filter("pre_order", orders::due_only(v));
    let mut parcels = v.send(to_ship().query("order", "asc")).await?;
    if parcels.data.is_empty() && parcels.next_cursor.is_some() {
        // A page scans a limited number of orders. Old orders without a parcel, such as event
        // tickets, stay paid and can use up that limit.
        parcels = v.send(to_ship()).await?;
    }
    parcels.data.retain(|it| !it.waits_for_decision());
    // The newest come first, because tickets that nobody has marked stay paid for good.
    let mut pick_ups = v
        .send(with("paid").query("parcel", false).filter("pre_order", orders::due_only(v)))
        .await?;
    pick_ups.data.retain(|it| !it.waits_for_decision());
    let returns = v.send(with("return_requested")).await?;
    let mut listed = None;
    if v.shop.offers_field(op::list_all_orders::OPERATION, "attention") {
        let any = op::list_all_orders().query("attention", "any").query("limit", COUNTED_MAX);
        listed =
            Some(v.send(any.query("order", "asc").local()).await?).filter(|it| !it.data.is_empty());
    }
    let awaited = v.send(op::list_awaited_transfers().local()).await?.data;
    let role = Role::parse(v.send(op::get_me().local()).await?.role.as_str());
    let may = |permission: Permission| role.is_some_and(|role| permission.allows(role));

    let needing =
        |attention| op::list_payments().query("attention", attention).query("limit", COUNTED_MAX);
    let review = v.send(needing("review").local()).await?;
    let owed = v.send(needing("owed").local()).await?;
    let only_owed = owed.data.iter().filter(|it| it.review.is_none()).take(ROWS_MAX);
    let open_payments: Vec<_> = review.data.iter().take(ROWS_MAX).chain(only_owed).collect();

    let mut drops = Vec::new();
    for state in ["open", "paused", "sold_out", "scheduled"] {
        let sales = op::list_sales().query("state", state).query("limit", COUNTED_MAX);
        let mut sales = v.send(sales).await?.data;
        if state == "scheduled" {
            sales.sort_by(|one, other| one.opens_at.cmp(&other.opens_at));
        }
        drops.extend(sales.into_iter().take(ROWS_MAX));
    }
    let products = v.send(op::list_products().query("limit", 100)).await?.data;

    let days = v.query_param("days").filter(|days| PERIODS.contains(&days.as_str()));
    let days = days.as_deref().unwrap_or(PERIODS[1]);
    let mut revenue = None;
    if v.offers(op::get_revenue::OPERATION) {
        revenue = Some(v.send(op::get_revenue().query("days", days).local()).await?);
    }
    let body = html! {
        dl.figures {
            (counter(v, "to_ship", "orders?status=paid&parcel=true", &parcels))
            (counter(v, "to_hand_over", "orders?status=paid&parcel=false", &pick_ups))
            @if let Some(listed) = &listed { (counter(v, "attention", "orders?attention=any", listed)) }
            (counter(v, "return_requested", "orders?status=return_requested", &returns))
            (counter(v, "review", "payments?attention=review", &review))
            (counter(v, "to_refund", "payments?attention=owed", &owed))
            @for (currency, (amount, _)) in revenue.iter().flat_map(sums) { div {
                dt { a href="#revenue" { (text!(v, "console-today-sum", days = days)) } }
                dd { (money(v, &MoneyBody { amount, currency: currency.to_owned() })) }
            } }
        }
        @if let Some(listed) = &listed {
            h2 { (word(v, "attention")) }
            (orders::rows(v, &listed.data[..listed.data.len().min(ROWS_MAX)], &[]))
        }
        @if !parcels.data.is_empty() {
            h2 { (word(v, "to_ship")) }
            (orders::rows(v, &parcels.data[..parcels.data.len().min(ROWS_MAX)], &[]))
            div.steps { @if may(Permission::ExportRun) { (export::parcels_button(v)) } (packing_slips::button(v)) }
        }
        @if !pick_ups.data.is_empty() {
            h2 { (word(v, "to_hand_over")) }
            (orders::rows(v, &pick_ups.data[..pick_ups.data.len().min(ROWS_MAX)], &[]))
        }
        @if !awaited.is_empty() { (awaited_transfers(v, &awaited)) }
        @if !open_payments.is_empty() {
            h2 { (text!(v, "console-today-money")) }
            (payments::rows(v, open_payments))
        }
        (checklist::summary(v).await)
        h2 { (text!(v, "console-today-drops")) }
        @if may(Permission::SalesWrite) { div.steps { (super::new_drop::button(v, None)) } }
        (catalogue::sale_rows(v, &drops, &products))
        @if let Some(revenue) = &revenue { (by_day(v, days, revenue)) }
    };
    Ok(titled(&word(v, "today"), &body))
}

/// Renders the first of the orders that await a bank transfer, with a link to all unpaid orders.
fn awaited_transfers(v: &Visit, orders: &[OrderBody]) -> Markup {
    let rows = orders.iter().take(AWAITED_MAX).map(|order| {
        [
            html! { a href={ "/console/orders/" (order.id) } { code { (order.name()) } } },
            cell(money(v, order.payment.missing.as_ref().unwrap_or(&order.total))),
            or_dash(order.pay_by.as_deref().map(|at| time(v, at))),
        ]
    });
    html! { section #awaited {
        h2 { (text!(v, "console-today-awaited")) }
        (table(v, ["order", "missing", "pay_by"], rows))
        @if orders.len() > AWAITED_MAX {
            p { a href="/console/orders?status=payment_pending&reservation=false" { (text!(v, "console-today-all-unpaid")) } }
        }
    } }
}

/// Renders a dashboard counter: a label that links to `path`, and the number of items in `list`,
/// with `+` if it has more pages. Renders nothing if the list is empty, as there is nothing to do.
fn counter<T>(v: &Visit, name: &str, path: &str, list: &List<T>) -> Markup {
    html! { @if !list.data.is_empty() { div {
        dt { a href={ "/console/" (path) } { (word(v, name)) } }
        dd { (list.data.len()) @if list.next_cursor.is_some() { "+" } }
    } } }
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

fn by_day(v: &Visit, days: &str, revenue: &RevenueBody) -> Markup {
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
