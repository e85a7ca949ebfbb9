//! The live view of a sale, and its actions.
//!
//! The server renders only the current figures. `charts.js` collects them at each refresh, and draws the
//! charts.

use std::time::Duration;

use firstcome_api_types::cluster::ClusterBody;
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::{Availability, SaleAccess, SaleState};
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::cluster::{self};
use super::parts::{Grid, Head, cell, dialog, table};
use super::{
    access_codes, action, audience, call_off, colours, consequence, edit, export, if_allowed,
    message, order_rows, publication, stock, totals, traffic, waitlist,
};
use crate::error::PageError;
use crate::format::{countdown, money, price_range, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};
use crate::{form, url};

const DRAFT_TIMEOUT: Duration = Duration::from_secs(1);

/// Renders the live view of a sale and its variants. Reads are local, so it keeps working during an
/// election.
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
        // This node's copy of the product is missing or unpublished, but may be stale. Read it again
        // through the leader in case it was just published, and keep the local copy if there is no
        // leader.
        let current = v.send(op::get_product(&sale.product_id));
        let current = tokio::time::timeout(DRAFT_TIMEOUT, current).await;
        product = current.ok().and_then(Result::ok).or(product);
    }
    let is_draft = sale.draft || product.as_ref().is_some_and(|it| it.draft);
    let ships_from =
        product.as_ref().map_or(sale.ships_from.as_deref(), |it| it.ships_from_in(Some(&sale)));
    let cluster = if_allowed(v, op::get_cluster().local()).await?;
    let numbers = sale.stock.numbers;
    let sold = numbers.map(|it| it.sold);
    let held = numbers.map(|it| it.held);
    let available = numbers.map(|it| it.available);
    let mut sample = json!({ "sold": sold, "held": held, "available": available });
    if let Some(cluster) = &cluster {
        sample["node"] = json!(cluster.node);
        sample["leader"] = json!(cluster.leader);
        sample["nodes"] = json!(traffic::of(v, cluster).await);
    }
    let totals = html! { (totals::section(v, &sale).await) (super::checkout_test::button(v, &sale.id).await) };
    let lines = waitlist::section(v, &sale).await;
    let facts = html! {
        section data-live {
            p.facts {
                (stock::sale_state(v, &sale, is_draft))
                @if sale.state == SaleState::Scheduled && !is_draft { (countdown(v, &sale.opens_at)) }
                span { (price_range(v, sale.price_range())) }
                a href={ "/console/products/" (sale.product_id) } { (word(v, "product_id")) }
                a href={ "/console/orders?q=" (id) } { (word(v, "orders")) }
                @if !is_draft { a href=(url::page_of(id)) { (text!(v, "console-sale-as-buyers-see-it")) } }
            }
            (terms(v, &sale, ships_from))
        }
    };
    let body = html! {
        (publication::notices(v, &sale, product.as_ref()))
        section data-live data-sample=(sample.to_string()) {
            (stock::figures(v, numbers.unwrap_or_default()))
            @if !sale.variants.is_empty() { (variants(v, &sale, product.as_ref())) }
        }
        section #line data-live { (lines) }
        (totals)
        div.charts hidden {
            (chart(v, "units", &text!(v, "console-sale-units"), ["sold", "held", "available"]))
            @if cluster.is_some() {
                (chart(v, "rates", &text!(v, "console-sale-per-second-whole-shop"), ["orders", "refusals", "expiries"]))
            }
        }
        @if let Some(cluster) = &cluster {
            // Refresh only the table, not the `details` element around it, so that the element stays
            // open.
            details #traffic {
                summary { (text!(v, "console-sale-traffic-per-second")) }
                section data-live { (nodes(v, cluster)) }
            }
        }
        section data-live {
            h2 { (text!(v, "console-sale-latest-orders")) }
            (order_rows::rows(v, &orders.data, &[], false))
            @if orders.next_cursor.is_some() { p { a href={ "/console/orders?q=" (id) } { (text!(v, "console-sale-all-orders")) } } }
        }
    };
    Ok(Head { facts, ..head(v, &sale, product.as_ref(), is_draft).await }.page(v, &body))
}

/// Renders the dates and the limits of a sale.
fn terms(v: &Visit, sale: &SaleBody, ships_from: Option<&str>) -> Html {
    html! {
        p.facts.hint {
            span { (word(v, "opens_at")) ": " (time(v, &sale.opens_at)) }
            @if let Some(end) = &sale.closes_at { span { (word(v, "closes_at")) ": " (time(v, end)) } }
            @if let Some(day) = ships_from { span { (word(v, "ships_from")) ": " (v.locale.calendar_date(day)) } }
            @if let Some(at) = &sale.called_off_at { span { (word(v, "called_off")) ": " (time(v, at)) } }
            @if !sale.keeps_its_price() && sale.state != SaleState::Closed { span { (text!(v, "console-price-follows-product")) } }
            span { (word(v, "pay_within")) ": " (v.locale.span(v.shop.time_to_pay(Some(sale)))) }
            span { (word(v, "per_customer_limit")) ": " (sale.per_customer_limit) }
            @if let Some(count) = sale.reminders.filter(|it| *it > 0) { span { (word(v, "reminders")) ": " (count) } }
            (waitlist::terms(v, sale))
        }
        @if let Some(place) = &sale.pickup_instructions { p.hint { (word(v, "pickup_instructions")) ": " (place) } }
        @if let Some(count) = sale.reminders_missed.filter(|it| *it > 0) {
            p.refused { (text!(v, "console-reminders-missed", count = count)) }
        }
    }
}

/// Returns the header of a sale's page, with its action buttons.
async fn head<'s>(
    v: &Visit,
    sale: &'s SaleBody,
    product: Option<&ProductBody>,
    is_draft: bool,
) -> Head<'s> {
    let is_over = matches!(sale.state, SaleState::Closed | SaleState::Discontinued);
    let is_spent = matches!(sale.state, SaleState::Closed | SaleState::SoldOut);
    let can_call_off = call_off::is_offered(v, sale).await;
    let button_with = |step: &str, given: &Html| {
        action::button_with(v, &format!("sales/{}/{step}", sale.id), v.path(), given)
    };
    let button = |step: &str| button_with(step, &html! {});
    let variant =
        stock::variant_select(v, sale.variants.iter().map(|it| (it.sale_id.as_str(), &it.options)));
    let add_variant = product.and_then(|product| add_variant(v, sale, product));
    let closing = [
        consequence::line_end(v, audience::waiting(&sale.stock)),
        sale.draft.then(|| text!(v, "console-call-off-units-of-draft")),
        product.and_then(|product| consequence::leftovers(v, sale, product)),
    ];
    // Render this element even when it is empty, because the script matches the `data-live` elements of
    // a refreshed page by position.
    let closing = html! { div.consequences data-live { @for text in closing.iter().flatten().filter(|_| !is_over) { p { (text) } } } };
    let link = v.shop.absolute(&url::page_of(&sale.id)).unwrap_or_else(|| url::page_of(&sale.id));
    let copy_link = html! {
        button.quiet type="button" data-scripted hidden data-copy=(link) data-done=(text!(v, "console-copied")) { (text!(v, "console-copy-link")) }
    };
    let (main, others) = match product {
        _ if sale.paused && !is_over => (button("resumptions"), copy_link),
        // A draft gets no main button here, because the notice below the heading has the button that
        // publishes it.
        _ if is_draft && !is_over => (html! {}, copy_link),
        Some(product) if is_spent => {
            (super::new_drop::button(v, Some(product)), html! { @if !is_over { (copy_link) } })
        }
        _ if is_over => (html! {}, html! {}),
        _ => (copy_link, html! {}),
    };
    let menu = html! {
        (others)
        @if !is_over && !sale.paused { (button("pauses")) }
        (edit::button(v))
        (message::button(v))
        @if sale.waitlist { a href={ (v.path()) "/entries" } { (text!(v, "console-entries-title")) } }
        @if product.is_some_and(|it| it.no_shipping) { (export::door_list_button(v, &sale.id)) }
        a href={ "/console/files?sale_id=" (sale.id) } { (text!(v, "console-export-title")) }
        @if sale.variants.is_empty() { (stock::ledger_link(v, &sale.id, &word(v, "ledger"))) }
        @if is_over { (closing) } @else {
            (dialog(v, &sale.id, &text!(v, "console-embed"), &embedding(v, sale)))
            @if sale.access == SaleAccess::Code {
                (access_codes::button(v, &sale.id))
                (button("access-code-revocations"))
            }
            @for step in ["allotments", "stock-adjustments"] { (button_with(step, &variant)) }
            @if let Some(button) = &add_variant { (button) }
            (button("extensions"))
            @if sale.draft {
                @let texts = (text!(v, "drop-discard"), text!(v, "drop-discard-note"));
                (action::render_as(v, texts, &format!("sales/{}/closures", sale.id), v.path(), &closing, &json!({})))
            } @else { (button_with("closures", &closing)) }
        }
        @if can_call_off { a href={ (v.path()) "/cancellations" } { (text!(v, "console-call-off")) "…" } }
    };
    let offered = (
        is_over,
        is_spent,
        sale.paused,
        is_draft,
        can_call_off,
        sale.variants.len(),
        add_variant.is_some(),
        sale.waitlist,
    );
    Head { main, menu, live: Some(format!("{offered:?}{}", sale.access)), ..Head::new(&sale.title) }
}

/// Renders the `iframe` snippet for embedding the sale on another site, or a hint if the shop has
/// no URL.
fn embedding(v: &Visit, sale: &SaleBody) -> Html {
    let tag = v.shop.absolute(&url::page_of(&sale.id)).map(|page| {
        html! { iframe src={ (page) "/embed" } title=(sale.title) width="360" height="540" style="border:0;max-width:100%" {} }
    });
    html! { @if let Some(tag) = tag { pre.command { (tag.into_string()) } } @else { p.hint { (text!(v, "console-embed-needs-url")) } } }
}

/// Renders the button that adds one of the product's variants to a sale. Returns `None` if none is
/// left to add, or if the sale has a draw and has opened.
fn add_variant(v: &Visit, sale: &SaleBody, product: &ProductBody) -> Option<Html> {
    let lacks = |id: &str| sale.variants.iter().all(|it| it.product_id != id);
    let others = product.variants.iter().filter(|it| it.status != Availability::Discontinued);
    let others: Vec<_> = others.filter(|it| lacks(&it.id)).collect();
    let is_too_late = sale.opening.is_draw() && sale.opened;
    if others.is_empty() || is_too_late {
        return None;
    }
    let currency = &sale.price.currency;
    let given = html! {
        (form::hidden("currency", currency))
        div.field { label { span { (word(v, "variant")) }
            select name="product_id" required { @for it in others {
                option value=(it.id) { (options_text(&it.options)) " (" (it.stock.numbers.unwrap_or_default().available) ")" }
            } }
        } }
    };
    let path = format!("sales/{}/variants", sale.id);
    Some(action::render(v, &path, v.path(), &given, &json!({ "currency": currency })))
}

fn chart(v: &Visit, id: &str, title: &str, series: [&str; 3]) -> Html {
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

fn nodes(v: &Visit, cluster: &ClusterBody) -> Html {
    let rows = cluster.members.iter().map(|member| {
        let rate = |name: &str| html! { span data-node=(member.name) data-rate=(name) { "–" } };
        [
            cell(&member.name),
            badge(v, cluster::role(cluster, member)),
            rate("requests"),
            rate("refusals"),
        ]
    });
    table(v, ["node", "role", "requests", "refusals"], rows)
}

/// Renders the grid of a sale's variants. Each has its available units, which link to its ledger.
fn variants(v: &Visit, sale: &SaleBody, product: Option<&ProductBody>) -> Html {
    let can_reprice = v.may(op::update_sale::OPERATION)
        && sale.state != SaleState::Closed
        && (sale.paused || !sale.opened);
    let options: Vec<_> = sale.variants.iter().map(|variant| &variant.options).collect();
    let grid = Grid::new(&options, product.and_then(colours::option)).render(|at| {
        let variant = &sale.variants[at];
        let numbers = variant.stock.numbers.unwrap_or_default();
        let left = text!(v, "console-stock-left", count = numbers.available);
        html! {
            strong { (stock::ledger_link(v, &variant.sale_id, &left)) }
            @if variant.state == SaleState::Discontinued { " " (badge(v, &variant.state)) }
            (stock::bar(v, numbers))
            (stock::others(v, numbers))
            @if can_reprice { small { a href={ "/console/sales/" (variant.sale_id) "/edit" } title=(text!(v, "console-price-change")) { (money(v, &variant.price)) } } }
            @else if variant.price != sale.price { small { (money(v, &variant.price)) } }
        }
    });
    html! { div #variants { (grid) } }
}
