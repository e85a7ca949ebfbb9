//! The lists of sales and products.

use std::collections::BTreeMap;

use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::json;

use super::parts::{Head, cell, more, search, table};
use super::{action, import, new_drop, product, require_staff, stock};
use crate::error::{PageError, or_nothing};
use crate::format::{price_range, time};
use crate::page::Page;
use crate::picture;
use crate::visit::Visit;
use crate::words::word;

pub(super) async fn sales(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let sales = v.send(v.page(op::list_sales(), 50, &[])).await?;
    let products = v.send(op::list_products().query("limit", 100)).await?;
    let body = html! {
        section data-live { (sale_rows(v, &sales.data, &products.data)) }
        (more(v, &sales, ""))
    };
    Ok(Head { main: new_drop::button(v, None), ..Head::new(&word(v, "sales")) }.page(v, &body))
}

/// Renders a table of sales. A sale is marked as a draft if it is unpublished, or if its product is
/// unpublished according to `products`.
pub(super) fn sale_rows(v: &Visit, sales: &[SaleBody], products: &[ProductBody]) -> Html {
    let rows = sales.iter().map(|sale| {
        let product = products.iter().find(|it| it.id == sale.product_id);
        let is_draft = sale.draft || product.is_some_and(|it| it.draft);
        let numbers = sale.stock.numbers.unwrap_or_default();
        [
            html! { a.pictured href={ "/console/sales/" (sale.id) } { (thumbnail(product)) (sale.title) } },
            stock::sale_state(v, sale, is_draft),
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
    if let Some(text) = v.query_param("q").filter(|_| products.data.is_empty()) {
        products = or_nothing(v.send(op::list_products().query("sku", text)).await)?;
    }
    let in_sales = available_in_sales(v).await?;
    let rows = products.data.iter().map(|it| {
        let available = stock::total(it).available + in_sales.get(&it.id).copied().unwrap_or_default();
        [
            html! {
                a.pictured href={ "/console/products/" (it.id) } { (thumbnail(Some(it))) (it.name) }
                @if !it.variants.is_empty() { " " small { (text!(v, "console-product-variants", count = it.variants.len())) } }
            },
            product::status(v, it, available),
            cell(price_range(v, it.price_range())),
            cell(available),
        ]
    });
    let defaults = json!({ "returnable": "true" });
    let menu = html! {
        (action::button_filled(v, "products", v.path(), &defaults))
        (import::button(v, "products"))
        @if v.may(op::list_images::OPERATION) { a href="/console/pictures" { (text!(v, "pictures-title")) } }
    };
    let body = html! {
        (search(v, ("q", &text!(v, "console-products-search")), ("status", &["available", "out_of_stock", "discontinued"])))
        (table(v, ["name", "status", "price", "available"], rows))
        (more(v, &products, &filter))
    };
    Ok(Head { main: new_drop::button(v, None), menu, ..Head::new(&word(v, "products")) }
        .page(v, &body))
}

/// Returns the number of available units per product id, summed over the newest open, paused and
/// scheduled sales.
async fn available_in_sales(v: &Visit) -> Result<BTreeMap<String, u64>, PageError> {
    let mut units = BTreeMap::<String, u64>::new();
    for state in ["open", "paused", "scheduled"] {
        for sale in v.send(op::list_sales().query("state", state).query("limit", 100)).await?.data {
            *units.entry(sale.product_id).or_default() +=
                sale.stock.numbers.unwrap_or_default().available;
        }
    }
    Ok(units)
}

fn thumbnail(product: Option<&ProductBody>) -> Html {
    let url = product.and_then(|it| it.image_url.as_deref()).map(picture::thumbnail);
    html! { span.picture { @if let Some(url) = url { img src=(url) alt="" loading="lazy"; } } }
}
