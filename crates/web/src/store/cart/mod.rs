//! The shopping cart, which the API and the URL paths call the wishlist. Putting an item into it does
//! not reserve any stock.

pub(super) mod change;
pub(super) mod checkout;
mod lines;

use std::sync::Arc;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::wishlist::WishBody;
use firstcome_domain::value::LINES_MAX;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

use super::buy::{self, price_fields};
use super::{catalogue, load, shipping, terms};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::{money, time};
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::{Visit, quantity_field_of};
use crate::words::{SLOT, badge, fill};
use crate::{form, markup, url};

/// Shows the cart page. If the last order placed from the cart has ended unpaid, first puts its items
/// back into the cart.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    let last = v.cookies.lock().checkout.clone();
    if let Some(id) = last
        && let Ok(order) = v.send(op::get_order(&id)).await
    {
        checkout::follow(v, &order).await;
    }
    page(v, None).await
}

/// Loads the cart's items, and updates the cookie with the cart's count.
async fn load(v: &Visit) -> Result<Vec<WishBody>, PageError> {
    let items = v.send(op::list_wishlist().query("limit", 100)).await?.data;
    v.cookies.lock().keep_count(items.iter().map(|it| it.quantity).sum());
    Ok(items)
}

/// Stores the number of units in the cart in a cookie, after a login. Reads the cart from this node's
/// local data, and ignores errors.
pub(crate) async fn count(v: &Visit) {
    if let Ok(items) = v.send(op::list_wishlist().query("limit", 100).local()).await {
        v.cookies.lock().keep_count(items.data.iter().map(|it| it.quantity).sum());
    }
}

/// Renders the cart page. `refusal` is the error to show if the submitted form was refused.
async fn page(v: &Visit, refusal: Option<&Problem>) -> Result<Page, PageError> {
    let items = load(v).await?;
    let total = total(&items);
    // Load pictures and terms only for as many items as one order can hold, to bound the number of API
    // requests.
    let mut products = Vec::new();
    let mut rows = Vec::new();
    let mut sales = Vec::new();
    for wish in items.iter().take(LINES_MAX) {
        sales.push(match &wish.sale_id {
            Some(id) => load::sale(v, id).await.ok(),
            None => None,
        });
    }
    let mut days = Vec::new();
    for (position, wish) in items.iter().enumerate() {
        let mut product = None;
        let mut note = html! {};
        if let Some(sale) = sales.get(position) {
            product = match load::product(v, &wish.product_id).await {
                Err(error) if error.is_missing() => None,
                product => Some(product?),
            };
            let sale = sale.as_deref().map(|sale| (sale, units_in(sale, &items, &sales)));
            note = obstacle(v, wish, sale, refusal);
        }
        let sale = sales.get(position).and_then(Option::as_deref);
        rows.push(row(v, wish, product.as_deref(), sale, &note));
        if let Some(product) = product.as_ref().filter(|it| !it.no_shipping) {
            days.push(product.ships_from_in(sale).map(str::to_owned));
        }
        products.extend(product);
    }
    let no_shipping = products.iter().all(|product| product.no_shipping);
    let address = if no_shipping { None } else { buy::default_address(v).await? };
    let country = address.as_ref().map(|it| it.country.as_str());
    let country = country.unwrap_or_else(|| v.shop.home_country().code());
    let waits =
        terms::pre_order_delay_notice(v, &days.iter().map(Option::as_deref).collect::<Vec<_>>());
    let body = html! {
        h1 { (text!(v, "common-wishlist")) }
        (form::problem_alert(v, refusal))
        @if let Some(problem) = refusal { (form::related_orders(v, problem)) }
        @if items.is_empty() {
            p.empty { (text!(v, "wishlist-empty")) }
        } @else {
            ul.rows.cart { @for row in rows { li { (row) } } }
            (waits)
            form #cart.costs method="post" action="/wishlist/orders" {
                (form::key()) (hidden("next", "/wishlist")) (hidden(lines::SHOWN, &lines::shown(&items)))
                (super::unfinished::answer(v))
                @if let Some(total) = &total {
                    (price_fields(total, no_shipping))
                    (costs(v, total, (!no_shipping).then_some(country)))
                    button.big { (text!(v, "wishlist-order-everything")) }
                    p.hint { (text!(v, "wishlist-all-or-nothing")) }
                } @else { p.hint { (text!(v, "wishlist-not-one-order", count = LINES_MAX)) } }
            }
        }
        p { a href="/" { (text!(v, "wishlist-keep-shopping")) } }
    };
    let status = refusal.map_or(StatusCode::OK, Problem::status_code);
    let body = html! { div.column data-address=[refusal.map(|_| "/wishlist")] { (body) } };
    Ok(Page::Html(HtmlPage { status, ..HtmlPage::new(text!(v, "common-wishlist"), body) }))
}

/// Returns how many units of `sale` are in the cart, summed over all its variants. `sales` holds the
/// sale of each of the `items`, in the same order.
fn units_in(sale: &SaleBody, items: &[WishBody], sales: &[Option<Arc<SaleBody>>]) -> u32 {
    let is_same = |other: &SaleBody| {
        other.id == sale.id || (sale.parent_id.is_some() && other.parent_id == sale.parent_id)
    };
    let own = items.iter().zip(sales).filter(|(_, other)| other.as_deref().is_some_and(is_same));
    own.map(|(wish, _)| wish.quantity).sum()
}

/// Renders the note that says why an item of the cart cannot be ordered, or nothing if it can. `sale`
/// holds the item's sale, and the number of that sale's units in the cart, summed over its variants.
fn obstacle(
    v: &Visit,
    wish: &WishBody,
    sale: Option<(&SaleBody, u32)>,
    refusal: Option<&Problem>,
) -> Html {
    let ids = [Some(&wish.target_id), sale.and_then(|(it, _)| it.parent_id.as_ref())];
    let refusal = refusal.filter(|it| {
        it.sale_id.as_ref().or(it.product_id.as_ref()).is_some_and(|id| ids.contains(&Some(id)))
    });
    let left = wish.stock.numbers.map(|it| it.available).filter(|it| *it < wish.quantity.into());
    let why = match (sale, left) {
        (Some((sale, _)), _) if wish.state.as_str() == "scheduled" => {
            fill(&text!(v, "catalogue-opens-at", time = SLOT), &time(v, &sale.opens_at))
        }
        _ if !["available", "open"].contains(&wish.state.as_str()) => return badge(v, &wish.state),
        (_, Some(left)) => html! { (text!(v, "wishlist-only-left", count = left)) },
        (Some((sale, units)), _) if sale.per_customer_limit < units => {
            html! { (text!(v, "wishlist-over-limit", count = sale.per_customer_limit)) }
        }
        _ => html! { @if let Some(problem) = refusal { (problem.title) } },
    };
    html! { @if !markup::is_empty(&why) { small.error { (why) } } }
}

/// Renders one item of the cart. Its quantity input belongs to the checkout form, so that a typed
/// quantity is never ignored.
fn row(
    v: &Visit,
    wish: &WishBody,
    product: Option<&ProductBody>,
    sale: Option<&SaleBody>,
    note: &Html,
) -> Html {
    let name = wish.title.as_ref().unwrap_or(&wish.name);
    let field = if wish.target_id == v.form_value("target") {
        "quantity".to_owned()
    } else {
        quantity_field_of(&wish.target_id)
    };
    let invalid = form::is_invalid(v, &field);
    let typed = if invalid.is_some() { v.form_value(&field) } else { &wish.quantity.to_string() };
    html! {
        (catalogue::tile(v, product, name, "5rem"))
        div {
            a.name href=(url::page_of(&wish.target_id)) { (name) }
            @if !wish.options.is_empty() { span.options { (options_text(&wish.options)) } }
            @if wish.quantity > 1 { span.term { (text!(v, "intent-each", price = money(v, &wish.unit_price))) } }
            @if let Some(product) = product { (terms::of_product(v, product, sale)) }
            (note)
        }
        strong.price { (money(v, &buy::times(&wish.unit_price, wish.quantity))) }
        div.steps {
            input form="cart" type="hidden" name="item" value=(wish.target_id);
            input form="cart" name="quantity" value=(typed) inputmode="numeric" autocomplete="off"
                aria-label=(text!(v, "common-quantity")) aria-invalid=[invalid];
            button.quiet form="cart" formaction="/wishlist" { (text!(v, "wishlist-change")) }
            form method="post" action="/wishlist" {
                (hidden("target", &wish.target_id)) (hidden("next", "/wishlist")) (hidden("quantity", "0"))
                button.quiet { (text!(v, "account-remove")) }
            }
            (form::error(v, &field))
        }
    }
}

/// Renders the cart's total, with the subtotal and shipping fee if the fee for `country` is known.
fn costs(v: &Visit, subtotal: &MoneyBody, country: Option<&str>) -> Html {
    let fee = country.and_then(|country| v.shop.details.shipping_fee(country, subtotal));
    let total = fee.as_ref().map_or_else(|| subtotal.clone(), |fee| shipping::total(subtotal, fee));
    html! {
        @if let Some((country, fee)) = country.zip(fee) {
            dl {
                div { dt { (text!(v, "order-subtotal")) } dd { (money(v, subtotal)) } }
                div { dt { (shipping::label(v, country)) } dd { (shipping::fee_text(v, &fee)) } }
            }
        }
        div.sum { strong { (text!(v, "wishlist-total", total = money(v, &total))) } }
        @if v.shop.details.plus_tax { p.hint { (text!(v, "elsewhere-plus-tax")) } }
    }
}

/// Sums the cart's items, without shipping. Returns `None` if the cart is empty, has too many lines
/// for one order or mixes currencies, or if the sum overflows.
fn total(items: &[WishBody]) -> Option<MoneyBody> {
    let currency = &items.first().filter(|_| items.len() <= LINES_MAX)?.unit_price.currency;
    let amount = items.iter().try_fold(0_i64, |sum, wish| {
        let price = Some(&wish.unit_price).filter(|price| price.currency == *currency)?;
        sum.checked_add(price.amount.checked_mul(wish.quantity.into())?)
    })?;
    Some(MoneyBody { amount, currency: currency.clone() })
}
