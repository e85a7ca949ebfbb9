//! The lists of sales and products.

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::json;

use super::{action, cell, more, new_drop, product, require_staff, stock, table, titled};
use crate::error::{PageError, or_nothing};
use crate::format::{money, time};
use crate::page::Page;
use crate::picture;
use crate::visit::Visit;
use crate::words::{badge, word};

pub(super) async fn sales(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let sales = v.send(v.page(op::list_sales(), 50, &[])).await?;
    let products = v.send(op::list_products().query("limit", 100)).await?;
    let body = html! {
        div.steps { (new_drop::button(v, None)) }
        section data-live { (sale_rows(v, &sales.data, &products.data)) }
        (more(v, &sales, ""))
    };
    Ok(titled(&word(v, "sales"), &body))
}

/// Renders a table of sales. A draft is marked, and so is a sale whose product is a draft in `products`.
pub(super) fn sale_rows(v: &Visit, sales: &[SaleBody], products: &[ProductBody]) -> Markup {
    let rows = sales.iter().map(|sale| {
        let product = products.iter().find(|it| it.id == sale.product_id);
        let is_draft = !sale.draft && product.is_some_and(|it| it.draft);
        let numbers = sale.stock.numbers.unwrap_or_default();
        [
            html! { a.pictured href={ "/console/sales/" (sale.id) } { (thumbnail(v, product)) (sale.title) } },
            html! { (super::sale::state(v, sale)) @if is_draft { " " (badge(v, "draft")) } },
            time(v, &sale.opens_at),
            cell(numbers.available),
            stock::bar(v, numbers),
        ]
    });
    table(v, ["title", "status", "opening", "available", "stock"], rows)
}

pub(super) async fn products(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let filter = v.query_string(&["q", "status"]);
    let page = v.page(op::list_products(), 50, &["q", "status"]).linearizable();
    let mut products = or_nothing(v.send(page).await)?;
    if let Some(text) = v.query_param("q").filter(|_| products.data.is_empty())
        && v.shop.offers_field(op::list_products::OPERATION, "sku")
    {
        products = or_nothing(v.send(op::list_products().query("sku", text)).await)?;
    }
    let rows = products.data.iter().map(|it| {
        [
            html! {
                a.pictured href={ "/console/products/" (it.id) } { (thumbnail(v, Some(it))) (it.name) }
                @if !it.variants.is_empty() { " " small { (text!(v, "console-product-variants", count = it.variants.len())) } }
            },
            product::status(v, it),
            cell(money(v, &it.price)),
            cell(stock::total(it).available),
        ]
    });
    let defaults = json!({ "returnable": "true" });
    let body = html! {
        div.steps {
            (new_drop::button(v, None))
            (action::button_filled(v, "products", v.path(), &defaults))
            @if v.offers(op::list_images::OPERATION) { a.button.quiet href="/console/pictures" { (text!(v, "pictures-title")) } }
        }
        (super::search(v, ("q", &text!(v, "console-products-search")), ("status", &["available", "out_of_stock", "discontinued"])))
        (table(v, ["name", "status", "price", "available"], rows))
        (more(v, &products, &filter))
    };
    Ok(titled(&word(v, "products"), &body))
}

fn thumbnail(v: &Visit, product: Option<&ProductBody>) -> Markup {
    let url = product.and_then(|it| it.image_url.as_deref()).map(|url| picture::thumbnail(v, url));
    html! { span.picture { @if let Some(url) = url { img src=(url) alt="" loading="lazy"; } } }
}
