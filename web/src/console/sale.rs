//! The live view of a sale, and its actions.
//!
//! The page has the figures of this second. The script keeps them, and draws the charts.

use std::time::Duration;

use firstcome_api_types::cluster::ClusterBody;
use firstcome_api_types::op;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::{SaleAccess, SaleState};
use firstcome_domain::Feature;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::json;

use super::cluster::{self};
use super::{
    access_codes, action, cell, edit, if_allowed, line, orders, product, stock, table, titled,
    totals, traffic,
};
use crate::error::PageError;
use crate::format::{countdown, money, time};
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::words::{badge, word};

const DRAFT_TIMEOUT: Duration = Duration::from_secs(1);

/// One sale as it happens, with all its variants. Reads are local, so it goes on during an election.
pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let orders = op::list_all_orders().query("sale_id", id).query("limit", 8).local();
    let orders = v.send(orders).await?;
    let sale = match v.send(op::get_sale(id).local()).await {
        Ok(sale) => sale,
        // A sale that was just created may not have reached this node.
        Err(_) => v.send(op::get_sale(id).linearizable()).await?,
    };
    if let Some(whole) = &sale.parent_id {
        return Ok(Page::Redirect(format!("/console/sales/{whole}")));
    }
    let mut product = v.send(op::get_product(&sale.product_id).local()).await.ok();
    if product.as_ref().is_none_or(|it| it.draft) {
        // It may have been published a moment ago. Without a leader, what this node knows will do.
        let current = v.send(op::get_product(&sale.product_id));
        let current = tokio::time::timeout(DRAFT_TIMEOUT, current).await;
        product = current.ok().and_then(Result::ok).or(product);
    }
    let draft = product.filter(|it| it.draft);
    let is_over = matches!(sale.state, SaleState::Closed | SaleState::Discontinued);
    let cluster = if_allowed(v, op::get_cluster().local()).await?;
    let numbers = sale.stock.numbers;
    let (sold, held, available) =
        (numbers.map(|it| it.sold), numbers.map(|it| it.held), numbers.map(|it| it.available));
    let mut sample = json!({ "sold": sold, "held": held, "available": available });
    if let Some(cluster) = &cluster {
        sample["node"] = json!(cluster.node);
        sample["leader"] = json!(cluster.leader);
        sample["nodes"] = json!(traffic::of(v, cluster).await);
    }
    let has_plans = v.shop.level.has(Feature::Mailings);
    let totals = totals::section(v, &sale).await;
    let lines = line::section(v, &sale).await;
    let button = |step: &str| action::button(v, &format!("sales/{id}/{step}"));
    let variant =
        stock::variant_select(v, sale.variants.iter().map(|it| (it.sale_id.as_str(), &it.options)));
    let body = html! {
        section data-live {
            p.facts {
                (badge(v, &sale.state))
                @if sale.state == SaleState::Scheduled { (countdown(v, &sale.opens_at)) }
                span { (money(v, &sale.price)) }
                a href={ "/console/products/" (sale.product_id) } { (word(v, "product_id")) }
                (stock::links(v, id, sale.variants.is_empty()))
                @if draft.is_none() { a href=(url::page_of(id)) { (text!(v, "console-sale-as-buyers-see-it")) } }
                a href={ "/console/files?sale_id=" (id) } { (text!(v, "console-export-title")) }
            }
            p.facts.hint {
                span { (word(v, "opens_at")) ": " (time(v, &sale.opens_at)) }
                @if let Some(end) = &sale.closes_at { span { (word(v, "closes_at")) ": " (time(v, end)) } }
                span { (word(v, "per_customer_limit")) ": " (sale.per_customer_limit) }
                (line::terms(v, &sale))
            }
        }
        div data-live=(draft.as_ref().map_or(0, |it| it.version)) { @if let Some(draft) = &draft { (product::draft_notice(v, draft)) } }
        div.steps data-live={ (is_over) "," (sale.paused) "," (sale.access) } {
            @if !is_over {
                (button(if sale.paused { "resumptions" } else { "pauses" }))
                (edit::button(v))
                @if sale.access == SaleAccess::Code { (access_codes::button(v, id)) @if has_plans { (button("access-code-revocations")) } }
                @for step in ["allotments", "stock-adjustments"] { (action::button_with(v, &format!("sales/{id}/{step}"), v.path(), &variant)) }
                @for step in ["extensions", "closures"] { (button(step)) }
            }
            (super::message::button(v))
            @if has_plans && sale.called_off_at.is_none() {
                a.button.quiet href={ (v.path()) "/cancellations" } { (text!(v, "plans-call-off")) "…" }
            }
        }
        section data-live data-sample=(sample.to_string()) {
            (stock::figures(v, numbers.unwrap_or_default()))
            @if !sale.variants.is_empty() { (variants(v, &sale)) }
        }
        section #line data-live { (lines) }
        section data-live { (totals) }
        div.charts hidden {
            (chart(v, "units", &text!(v, "console-sale-units"), ["sold", "held", "available"]))
            @if cluster.is_some() {
                (chart(v, "rates", &text!(v, "console-sale-per-second-whole-shop"), ["orders", "refusals", "expiries"]))
            }
        }
        @if let Some(cluster) = &cluster { section data-live { (nodes(v, cluster)) } }
        section data-live {
            h2 { (text!(v, "console-sale-latest-orders")) }
            (orders::rows(v, &orders.data))
        }
    };
    Ok(titled(&sale.title, &body))
}

fn chart(v: &Visit, id: &str, title: &str, series: [&str; 3]) -> Markup {
    html! {
        figure id=(id) data-leads=(text!(v, "console-chart-leader", node = "{}")) data-ago=(text!(v, "console-chart-seconds-ago", seconds = "{}")) {
            figcaption {
                strong { (title) }
                @for name in series { span.legend.(name) { (word(v, name)) " " b data-now=(name) {} } }
            }
            svg aria-hidden="true" {}
        }
    }
}

fn nodes(v: &Visit, cluster: &ClusterBody) -> Markup {
    let rows = cluster.members.iter().map(|member| {
        let rate = |name: &str| html! { span data-node=(member.name) data-rate=(name) { "–" } };
        [
            cell(&member.name),
            badge(v, cluster::role(cluster, member)),
            rate("requests"),
            rate("refusals"),
        ]
    });
    html! {
        h2 { (text!(v, "console-sale-traffic-per-second")) }
        (table(v, ["node", "role", "requests", "refusals"], rows))
    }
}

/// A row for each variant.
fn variants(v: &Visit, sale: &SaleBody) -> Markup {
    let rows = sale.variants.iter().map(|variant| {
        let numbers = variant.stock.numbers.unwrap_or_default();
        [
            html! {
                (options_text(&variant.options))
                @if variant.price != sale.price { " " small { (money(v, &variant.price)) } }
                @if matches!(variant.state, SaleState::SoldOut | SaleState::Discontinued) { " " (badge(v, &variant.state)) }
            },
            cell(numbers.available),
            cell(numbers.held),
            cell(numbers.sold),
            cell(numbers.waiting),
            stock::bar(v, numbers),
            html! { span.links { (stock::links(v, &variant.sale_id, true)) } },
        ]
    });
    html! {
        div #variants { (table(v, ["variant", "available", "held", "sold", "waiting", "stock", "details"], rows)) }
    }
}
