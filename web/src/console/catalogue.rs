//! The lists of sales and products. The first is the console's start page.

use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::json;

use super::{
    action, cell, checklist, has_level_2, more, new_sale, product, require_staff, stock, table,
    titled,
};
use crate::error::{PageError, or_nothing};
use crate::format::{money, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};

pub(super) async fn sales(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let sales = v.send(v.page(op::list_sales(), 50, &[])).await?;
    let products = v.send(op::list_products().query("limit", 100)).await?;
    let rows = sales.data.iter().map(|sale| {
        let is_draft = products.data.iter().any(|it| it.draft && it.id == sale.product_id);
        let numbers = sale.stock.numbers.unwrap_or_default();
        [
            html! { a href={ "/console/sales/" (sale.id) } { (sale.title) } },
            html! { (super::sale::state(v, sale)) @if is_draft { " " (badge(v, "draft")) } },
            time(v, &sale.opens_at),
            cell(numbers.available),
            stock::bar(v, numbers),
        ]
    });
    let sales_table = table(v, ["title", "status", "opening", "available", "stock"], rows);
    let new_sale = if products.data.is_empty() {
        let label = text!(v, "console-catalogue-start-with-product");
        html! { a.button.quiet href="/console/products" { (label) } }
    } else {
        new_sale::button(v, &products.data).await?
    };
    let missing = checklist::summary(v).await;
    let body = html! {
        (missing)
        div.steps { (new_drop(v)) (new_sale) }
        section data-live { (sales_table) }
        (more(v, &sales, ""))
    };
    Ok(titled(&word(v, "sales"), &body))
}

pub(super) async fn products(v: &Visit) -> Result<Page, PageError> {
    require_staff(v).await?;
    let filter = v.query_string(&["q", "status"]);
    let page = v.page(op::list_products(), 50, &["q", "status"]).linearizable();
    let products = or_nothing(v.send(page).await)?;
    let rows = products.data.iter().map(|it| {
        [
            html! {
                a href={ "/console/products/" (it.id) } { (it.name) }
                @if !it.variants.is_empty() { " " small { (text!(v, "console-product-variants", count = it.variants.len())) } }
            },
            product::status(v, it),
            cell(money(v, &it.price)),
            cell(stock::total(it).available),
        ]
    });
    let defaults = json!({ "returnable": "true", "sale_only": "true" });
    let body = html! {
        div.steps {
            (new_drop(v))
            (action::button_filled(v, "products", v.path(), &defaults))
            @if has_level_2(v) { a.button.quiet href="/console/pictures" { (text!(v, "pictures-title")) } }
        }
        (super::search(v, ("q", &word(v, "name")), ("status", &["available", "out_of_stock", "discontinued"])))
        (table(v, ["name", "status", "price", "available"], rows))
        (more(v, &products, &filter))
    };
    Ok(titled(&word(v, "products"), &body))
}

fn new_drop(v: &Visit) -> Markup {
    html! { @if has_level_2(v) { a.button href="/console/drops/new" { (text!(v, "console-drop-new")) } } }
}
