//! The product page for staff, with the variants and the sales of the product.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::stock::Numbers;
use firstcome_api_types::variant::{full_name, options_text};
use firstcome_api_types::words::Availability;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::json;

use super::field::IMAGES;
use super::{
    action, audience, cell, colours, consequence, edit, new_drop, or_dash, require_staff, stock,
    table, titled,
};
use crate::error::PageError;
use crate::format::{money, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};
use crate::{form, picture, url};

pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    require_staff(v).await?;
    let product = v.send(op::get_product(id)).await?;
    let variants = product.variants.iter().map(|it| (it.id.as_str(), &it.options));
    let (restock, variant) =
        (format!("products/{id}/stock-adjustments"), stock::variant_select(v, variants));
    let body = html! {
        section data-live { (facts(v, &product)) }
        (draft_notice(v, &product))
        div.steps {
            (edit::button(v))
            (action::button_with(v, &restock, v.path(), &variant))
            (add_variant(v, &product))
            (super::variant_order::button(v, &product))
            @if colours::is_offered(v, &product) { a.button.quiet href={ (v.path()) "/pictures" } { (text!(v, "drop-colour-pictures")) } }
            @if product.parent_id.is_none() { (new_drop::button(v, Some(&product))) }
            (super::message::button(v))
        }
        @if !product.images.is_empty() { (IMAGES.shown(v, &json!(product.images))) }
        section data-live {
            h2 { (text!(v, "console-product-general-stock")) }
            (stock::figures(v, stock::total(&product)))
        (stock::on_hand(v, &product))
            @if !product.variants.is_empty() { (variant_table(v, &product)) }
            (sales(v, &product))
        }
    };
    Ok(titled(&full_name(&product.name, &product.options), &body))
}

/// Renders the product's status badge, and a second badge if it is a draft. A product sold only in
/// sales shows "sale only" unless it is discontinued, because its own stock is irrelevant.
pub(super) fn status(v: &Visit, product: &ProductBody) -> Markup {
    let is_sale_only = product.sale_only && product.status != Availability::Discontinued;
    html! {
        (badge(v, if is_sale_only { "sale_only" } else { product.status.as_str() }))
        @if product.draft { " " (badge(v, "draft")) }
    }
}

/// Renders a notice that buyers do not see a draft, with the buttons that preview and publish it.
pub(super) fn draft_notice(v: &Visit, product: &ProductBody) -> Markup {
    // On the console's page of a sale, the preview is that of the sale.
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

/// Renders the button that makes a product available only in sales, and returns to the current page. Renders
/// nothing for a variant, whose parent decides.
pub(super) fn sale_only_button(v: &Visit, product: &ProductBody) -> Markup {
    let can_change = v.may(op::update_product::OPERATION)
        && v.shop.offers_field(op::update_product::OPERATION, "sale_only");
    html! { @if can_change && product.parent_id.is_none() {
        form method="post" action={ "/console/products/" (product.id) "/edit" } {
            (form::key()) (form::hidden("next", v.path())) (form::hidden("sale_only", "true"))
            (form::hidden("version", &format!("\"{}\"", product.version)))
            button.quiet { (text!(v, "drop-sell-only-in-sales")) }
        }
    } }
}

fn facts(v: &Visit, product: &ProductBody) -> Markup {
    html! {
        p.facts {
            (status(v, product)) span { (money(v, &product.price)) }
            @if let Some(rate) = product.tax_basis_points { span { (text!(v, "console-tax-included", rate = v.locale.percent(rate))) } }
            @if let Some(sku) = &product.sku { code { (sku) } }
            @if !product.returnable { span { (word(v, "not_returnable")) } }
            @if let Some(day) = &product.ships_from { span { (text!(v, "console-ships-from", day = day)) } }
            @if let Some(at) = &product.cancel_until { span { (word(v, "cancel_until")) ": " (time(v, at)) } }
            @if let Some(parent) = &product.parent_id { a href={ "/console/products/" (parent) } { (text!(v, "console-product-all-variants")) } }
            (stock::links(v, &product.id, product.variants.is_empty()))
            @if !product.draft {
                a href=(url::page_of(product.parent_id.as_ref().unwrap_or(&product.id))) { (text!(v, "console-sale-as-buyers-see-it")) }
            }
        }
    }
}

/// Renders the button that adds a variant to a product. Renders nothing if the product is itself a
/// variant, or has no variants but units or sales of its own.
fn add_variant(v: &Visit, product: &ProductBody) -> Markup {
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

fn variant_table(v: &Visit, product: &ProductBody) -> Markup {
    let rows = product.variants.iter().map(|variant| {
        let Numbers { available, held, sold, .. } = variant.stock.numbers.unwrap_or_default();
        let page = format!("/console/products/{}", variant.id);
        [
            html! {
                a.pictured[!variant.images.is_empty()] href=(page) {
                    @if let Some(image) = variant.images.first() { span.picture { img src=(picture::thumbnail(v, &image.url)) alt="" loading="lazy"; } }
                    (options_text(&variant.options))
                }
                @if variant.status == Availability::Discontinued { " " (badge(v, &variant.status)) }
            },
            or_dash(variant.sku.as_ref().map(|sku| html! { code { (sku) } })),
            cell(money(v, &variant.price)),
            cell(available),
            cell(held),
            cell(sold),
            html! { a href={ (page) "/edit" } { (word(v, "edit")) } },
        ]
    });
    table(v, ["variant", "sku", "price", "available", "held", "sold", "action"], rows)
}

fn sales(v: &Visit, product: &ProductBody) -> Markup {
    let sales = product.sales.as_deref().unwrap_or_default();
    let rows = sales.iter().map(|sale| {
        [
            html! { a href={ "/console/sales/" (sale.id) } { (sale.title) } },
            html! { (badge(v, &sale.state)) @if sale.draft { " " (badge(v, "draft")) } },
            html! { (money(v, &sale.price)) @if !sale.keeps_its_price() { br; small { (text!(v, "console-price-follows-product")) } } },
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
