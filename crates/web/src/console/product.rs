//! The product page for staff, with the variants and the sales of the product.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::stock::Numbers;
use firstcome_api_types::variant::{ProductVariantBody, full_name};
use firstcome_api_types::words::Availability;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::field::IMAGES;
use super::parts::{Grid, Head, figures, or_dash, table};
use super::{action, audience, colours, consequence, edit, new_drop, require_staff, stock};
use crate::error::PageError;
use crate::format::{is_ahead, money, price_range, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};
use crate::{form, markup, url};

pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    require_staff(v).await?;
    let product = v.send(op::get_product(id)).await?;
    let mut sales = product.sales.clone().unwrap_or_default();
    let units = units(v, &product, &sales);
    // `product.sales` omits sales that have ended, so fetch the product's most recent sale separately if
    // it is missing.
    if let Some(last) =
        product.last_sale_id.as_ref().filter(|last| sales.iter().all(|sale| sale.id != **last))
    {
        sales.push(v.send(op::get_sale(last)).await?);
    }
    let variant =
        stock::variant_select(v, product.variants.iter().map(|it| (it.id.as_str(), &it.options)));
    let new_drop =
        html! { @if product.parent_id.is_none() { (new_drop::button(v, Some(&product))) } };
    let (main, other) = if markup::is_empty(&new_drop) {
        (edit::button(v), html! {})
    } else {
        (new_drop, edit::button(v))
    };
    let menu = html! {
        (other)
        (action::button_with(v, &format!("products/{id}/stock-adjustments"), v.path(), &variant))
        (add_variant(v, &product))
        (super::variant_order::button(v, &product))
        @if colours::is_offered(v, &product) { a href={ (v.path()) "/pictures" } { (text!(v, "drop-colour-pictures")) } }
        (super::message::button(v))
        @if product.variants.is_empty() && v.may(op::list_ledger::OPERATION) { (stock::ledger_link(v, id, &word(v, "ledger"))) }
    };
    let body = html! {
        (draft_notice(v, &product))
        @if !product.images.is_empty() { (IMAGES.shown(v, &json!(product.images))) }
        section data-live { (units) (drops(v, &sales, product.draft)) }
    };
    let title = full_name(&product.name, &product.options);
    let facts = html! { section data-live { (facts(v, &product)) } };
    Ok(Head { facts, main, menu, ..Head::new(&title) }.page(v, &body))
}

/// Renders all units of a product, whether they are in a sale or not, and the grid of its variants.
fn units(v: &Visit, product: &ProductBody, sales: &[SaleBody]) -> Html {
    let of_variant =
        |variant: &ProductVariantBody| stock::everywhere(&variant.id, &variant.stock, sales);
    let own = stock::everywhere(&product.id, &product.stock, sales);
    let all = stock::sum(product.variants.iter().map(of_variant).chain([own]));
    let in_sales = all.available.saturating_sub(stock::total(product).available);
    let options: Vec<_> = product.variants.iter().map(|variant| &variant.options).collect();
    let (lowest, highest) = product.price_range();
    let has_range = lowest != highest;
    let grid = Grid::new(&options, colours::option(product)).render(|at| {
        let variant = &product.variants[at];
        let numbers = of_variant(variant);
        html! {
            strong { a href={ "/console/products/" (variant.id) } { (text!(v, "console-stock-left", count = numbers.available)) } }
            @if variant.status == Availability::Discontinued { " " (badge(v, &variant.status)) }
            // Omit the sold count, because units that were sold in earlier sales are not known here.
            (stock::others(v, Numbers { sold: 0, ..numbers }))
            @if has_range { small { (money(v, &variant.price)) } }
            @if let Some(day) = variant.ships_from.as_deref().filter(|day| is_ahead(v, day)) {
                small { (text!(v, "console-ships-from", day = v.locale.calendar_date(day))) }
            }
            @if let Some(sku) = &variant.sku { small { code { (sku) } } }
        }
    });
    html! {
        (figures(v, [("available", all.available), ("held", all.held), ("on_the_shelf", stock::on_hand(product))]))
        @if in_sales > 0 { p.hint { (text!(v, "console-stock-in-sales", count = in_sales)) } }
        @if !product.variants.is_empty() { (grid) }
    }
}

/// Renders a badge with the product's status as buyers see it. `available` must include the units in the
/// product's sales.
pub(super) fn status(v: &Visit, product: &ProductBody, available: u64) -> Html {
    let status = match product.status {
        Availability::Discontinued => product.status.as_str(),
        _ if product.draft => "draft",
        _ if product.sale_only => "sale_only",
        _ if available > 0 => Availability::Available.as_str(),
        _ => product.status.as_str(),
    };
    badge(v, status)
}

/// Renders a notice that buyers do not see a draft, with the buttons that preview and publish it.
pub(super) fn draft_notice(v: &Visit, product: &ProductBody) -> Html {
    // This notice also appears on a sale's page. Derive the preview URL from the current path, so that
    // the button there previews the sale instead of the product.
    let preview =
        format!("{}/preview", v.path().trim_end_matches('/').trim_start_matches("/console"));
    html! {
        @if product.draft && product.parent_id.is_none() && v.may(op::update_product::OPERATION) {
            form.waiting.steps method="post" action={ "/console/products/" (product.id) "/edit" } {
                (form::key()) (form::hidden("next", v.path())) (form::hidden("draft", "false"))
                (form::hidden("version", &format!("\"{}\"", product.version)))
                span {
                    (text!(v, "console-product-draft"))
                    @if let Some(mail) = consequence::line_mail(v, audience::of_product(product)) { " " (mail) }
                }
                a.button.quiet href=(preview) { (text!(v, "drop-preview")) }
                button { (text!(v, "console-product-publish")) }
            }
        }
    }
}

fn facts(v: &Visit, product: &ProductBody) -> Html {
    html! {
        p.facts {
            (status(v, product, product.sales.iter().flatten().filter_map(|it| it.stock.numbers).map(|it| it.available).sum())) span { (price_range(v, product.price_range())) }
            @if let Some(rate) = product.tax_basis_points { span { (text!(v, "console-tax-included", rate = v.locale.percent(rate))) } }
            @if let Some(sku) = &product.sku { code { (sku) } }
            @if !product.returnable { span { (word(v, "not_returnable")) } }
            @if let Some(day) = &product.ships_from { span { (text!(v, "console-ships-from", day = v.locale.calendar_date(day))) } }
            @if let Some(at) = &product.cancel_until { span { (word(v, "cancel_until")) ": " (time(v, at)) } }
            @if let Some(parent) = &product.parent_id { a href={ "/console/products/" (parent) } { (text!(v, "console-product-all-variants")) } }
            a href={ "/console/orders?q=" (product.id) } { (word(v, "orders")) }
            @if !product.draft {
                a href=(url::page_of(product.parent_id.as_ref().unwrap_or(&product.id))) { (text!(v, "console-sale-as-buyers-see-it")) }
            }
        }
    }
}

/// Renders the button that adds a variant to a product. Renders nothing if the product is itself a
/// variant. A product can get its first variant only if it has never had stock and has no sale.
fn add_variant(v: &Visit, product: &ProductBody) -> Html {
    if product.parent_id.is_some() || (product.variants.is_empty() && !stock::is_unused(product)) {
        return html! {};
    }
    let currency = &product.price.currency;
    let names = product
        .variants
        .last()
        .map_or_else(|| vec![word(v, "size")], |last| last.options.keys().cloned().collect());
    let values = json!({ "options": format!("{}: ", names.join(": , ")), "currency": currency });
    let given =
        html! { (form::hidden("parent_id", &product.id)) (form::hidden("currency", currency)) };
    action::render(v, "products/variant", v.path(), &given, &values)
}

fn drops(v: &Visit, sales: &[SaleBody], is_draft: bool) -> Html {
    let rows = sales.iter().map(|sale| {
        [
            html! { a href={ "/console/sales/" (sale.id) } { (sale.title) } },
            stock::sale_state(v, sale, is_draft || sale.draft),
            html! { (price_range(v, sale.price_range())) @if !sale.keeps_its_price() { br; small { (text!(v, "console-price-follows-product")) } } },
            time(v, &sale.opens_at),
            or_dash(sale.stock.numbers.map(|it| it.available)),
        ]
    });
    html! {
        @if !sales.is_empty() {
            h2 { (word(v, "sales")) }
            (table(v, ["title", "status", "price", "opening", "available"], rows))
        }
    }
}
