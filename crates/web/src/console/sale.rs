//! The live view of a sale, and its actions.
//!
//! The page has only the current figures. The script collects them, and draws the charts.

use std::time::Duration;

use firstcome_api_types::cluster::ClusterBody;
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::{Availability, SaleAccess, SaleState};
use firstcome_domain::Feature;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::json;

use super::cluster::{self};
use super::consequence::has_opened;
use super::{
    access_codes, action, audience, call_off, cell, consequence, edit, export, if_allowed, message,
    orders, publication, stock, table, titled, totals, traffic, unfolding, waitlist,
};
use crate::error::PageError;
use crate::format::{countdown, money, time};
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
        // It may have been published a moment ago. Without a leader, what this node knows will do.
        let current = v.send(op::get_product(&sale.product_id));
        let current = tokio::time::timeout(DRAFT_TIMEOUT, current).await;
        product = current.ok().and_then(Result::ok).or(product);
    }
    let is_draft = sale.draft || product.as_ref().is_some_and(|it| it.draft);
    let ships_from = sale.ships_from.as_ref().or_else(|| product.as_ref()?.ships_from.as_ref());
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
    let steps = steps(v, &sale, product.as_ref()).await;
    let totals = html! { (totals::section(v, &sale).await) (super::checkout_test::button(v, &sale.id).await) };
    let lines = waitlist::section(v, &sale).await;
    let body = html! {
        section data-live {
            p.facts {
                (state(v, &sale))
                @if sale.state == SaleState::Scheduled { (countdown(v, &sale.opens_at)) }
                span { (money(v, &sale.price)) }
                a href={ "/console/products/" (sale.product_id) } { (word(v, "product_id")) }
                (stock::links(v, id, sale.variants.is_empty()))
                @if !is_draft { a href=(url::page_of(id)) { (text!(v, "console-sale-as-buyers-see-it")) } }
                @if sale.waitlist { a href={ (v.path()) "/entries" } { (text!(v, "console-entries-title")) } }
                a href={ "/console/files?sale_id=" (id) } { (text!(v, "console-export-title")) }
            }
            p.facts.hint {
                span { (word(v, "opens_at")) ": " (time(v, &sale.opens_at)) }
                @if let Some(end) = &sale.closes_at { span { (word(v, "closes_at")) ": " (time(v, end)) } }
                @if let Some(day) = ships_from { span { (word(v, "ships_from")) ": " (v.locale.calendar_date(day)) } }
                @if let Some(at) = &sale.called_off_at { span { (word(v, "called_off")) ": " (time(v, at)) } }
                @if !sale.keeps_its_price() && sale.state != SaleState::Closed { span { (text!(v, "console-price-follows-product")) } }
                span { (word(v, "pay_within")) ": " (v.locale.span(sale.pay_within_seconds.unwrap_or(v.shop.pay_within_seconds))) }
                span { (word(v, "per_customer_limit")) ": " (sale.per_customer_limit) }
                @if let Some(count) = sale.reminders.filter(|it| *it > 0) { span { (word(v, "reminders")) ": " (count) } }
                (waitlist::terms(v, &sale))
            }
            @if let Some(count) = sale.reminders_missed.filter(|it| *it > 0) {
                p.refused { (text!(v, "console-reminders-missed", count = count)) }
            }
        }
        (publication::notices(v, &sale, product.as_ref()))
        (steps)
        section data-live data-sample=(sample.to_string()) {
            (stock::figures(v, numbers.unwrap_or_default()))
            @if !sale.variants.is_empty() { (variants(v, &sale)) }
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
            // The script replaces only the table, so that this stays open.
            details #traffic {
                summary { (text!(v, "console-sale-traffic-per-second")) }
                section data-live { (nodes(v, cluster)) }
            }
        }
        section data-live {
            h2 { (text!(v, "console-sale-latest-orders")) }
            (orders::rows(v, &orders.data, &[]))
        }
    };
    Ok(titled(&sale.title, &body))
}

/// Renders the sale's state, which distinguishes a called-off sale from a closed one, and marks a draft.
pub(super) fn state(v: &Visit, sale: &SaleBody) -> Markup {
    let state = if sale.called_off_at.is_some() { "called_off" } else { sale.state.as_str() };
    html! { (badge(v, state)) @if sale.draft { " " (badge(v, "draft")) } }
}

/// Renders a sale's action buttons. Rarely used ones are collapsed while the sale runs. The script
/// replaces them only when the set changes, so that no form closes while in use.
async fn steps(v: &Visit, sale: &SaleBody, product: Option<&ProductBody>) -> Markup {
    let is_over = matches!(sale.state, SaleState::Closed | SaleState::Discontinued);
    let is_spent = matches!(sale.state, SaleState::Closed | SaleState::SoldOut);
    let can_call_off = call_off::is_offered(v, sale).await;
    let button_with = |step: &str, given: &Markup| {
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
    // The script pairs live parts by their position, so this one is always present.
    let closing = html! { div.consequences data-live { @for text in closing.iter().flatten().filter(|_| !is_over) { p { (text) } } } };
    let link = v.shop.absolute(&url::page_of(&sale.id)).unwrap_or_else(|| url::page_of(&sale.id));
    let offered = (
        is_over,
        is_spent,
        sale.paused,
        sale.draft,
        can_call_off,
        sale.variants.len(),
        add_variant.is_some(),
    );
    let for_buyers = html! {
        (message::button(v))
        @if can_call_off { a.button.quiet href={ (v.path()) "/cancellations" } { (text!(v, "console-call-off")) "…" } }
    };
    html! {
        div.steps data-live={ (format!("{offered:?}")) (sale.access) } {
            @if is_over {
                (closing)
                @if v.shop.level.has(Feature::NextDrop) { (edit::button(v)) }
                (for_buyers)
            } @else {
                button.quiet[sale.draft] type="button" data-scripted hidden data-copy=(link) data-done=(text!(v, "console-copied")) { (text!(v, "console-copy-link")) }
                (button(if sale.paused { "resumptions" } else { "pauses" }))
                (edit::button(v))
            }
            @if let Some(product) = product.filter(|_| is_spent) { (super::new_drop::button(v, Some(product))) }
            @if product.is_some_and(|it| it.no_shipping) { (export::door_list_button(v, &sale.id)) }
            @if !is_over { (unfolding(&text!(v, "console-sale-more"), &html! { div.steps {
                (unfolding(&text!(v, "console-embed"), &embedding(v, sale)))
                @if sale.access == SaleAccess::Code {
                    (access_codes::button(v, &sale.id))
                    (button("access-code-revocations"))
                }
                @for step in ["allotments", "stock-adjustments"] { (button_with(step, &variant)) }
                @if let Some(button) = add_variant { (button) }
                (button("extensions"))
                (button_with("closures", &closing))
                (for_buyers)
            } })) }
        }
    }
}

/// Renders the `iframe` snippet for embedding the sale on another site, or a hint if the shop has
/// no URL.
fn embedding(v: &Visit, sale: &SaleBody) -> Markup {
    let tag = v.shop.absolute(&url::page_of(&sale.id)).map(|page| {
        html! { iframe src={ (page) "/embed" } title=(sale.title) width="360" height="540" style="border:0;max-width:100%" {} }
    });
    html! { @if let Some(tag) = tag { pre.command { (tag.0) } } @else { p.hint { (text!(v, "console-embed-needs-url")) } } }
}

/// Renders the button that adds one of the product's variants to a sale. Returns `None` if none is
/// left to add, or if the sale has a draw and has opened.
fn add_variant(v: &Visit, sale: &SaleBody, product: &ProductBody) -> Option<Markup> {
    let lacks = |id: &str| sale.variants.iter().all(|it| it.product_id != id);
    let others = product.variants.iter().filter(|it| it.status != Availability::Discontinued);
    let others: Vec<_> = others.filter(|it| lacks(&it.id)).collect();
    let is_too_late = sale.opening.is_draw() && has_opened(sale);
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
    table(v, ["node", "role", "requests", "refusals"], rows)
}

/// Renders a table of a sale's variants with their stock numbers and links.
fn variants(v: &Visit, sale: &SaleBody) -> Markup {
    let can_reprice = v.may(op::update_sale::OPERATION)
        && v.shop.level.has(Feature::SaleCorrections)
        && sale.state != SaleState::Closed
        && (sale.paused || !has_opened(sale));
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
            html! { span.links {
                (stock::links(v, &variant.sale_id, true))
                @if can_reprice { a href={ "/console/sales/" (variant.sale_id) "/edit" } { (text!(v, "console-price-change")) } }
            } },
        ]
    });
    html! {
        div #variants { (table(v, ["variant", "available", "held", "sold", "waiting", "stock", "details"], rows)) }
    }
}
