//! The cart, which the API and its paths call the wishlist. It holds no units.

use firstcome_api_types::list::List;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::wishlist::{NewQuantity, NewWishlistOrder, WishBody};
use firstcome_domain::value::{LINE_QUANTITY_MAX, LINES_MAX};
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Markup, html};

use super::buy::{self, Ordered, ask_for_address, price_fields, shown_subtotal};
use super::{catalogue, shipping, terms};
use crate::error::PageError;
use crate::form::hidden;
use crate::format::money;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::badge;
use crate::{form, url};

/// The cart, which can be ordered as a whole.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    page(v, None, None).await
}

async fn load(v: &Visit) -> Result<List<WishBody>, PageError> {
    v.send(op::list_wishlist().query("limit", 100)).await
}

/// `old_total` is what the page showed before an order was refused for its price. `refusal` is why
/// this request's quantity was refused.
async fn page(
    v: &Visit,
    old_total: Option<&MoneyBody>,
    refusal: Option<&Problem>,
) -> Result<Page, PageError> {
    let items = load(v).await?;
    let total = total(&items.data);
    // Items beyond what one order can hold get no picture or terms, which bounds these requests.
    let mut products = Vec::new();
    for wish in items.data.iter().take(LINES_MAX) {
        products.push(match v.send(op::get_product(&wish.product_id).local()).await {
            Err(error) if error.is_missing() => None,
            product => Some(product?),
        });
    }
    let no_shipping = products.iter().flatten().all(|product| product.no_shipping);
    let address = if no_shipping { None } else { buy::default_address(v).await? };
    let country = address.as_ref().map(|it| it.country.as_str());
    let country = country.unwrap_or_else(|| v.shop.home_country().code());
    let parcel =
        products.iter().flatten().filter(|it| !it.no_shipping).map(|it| it.ships_from.as_deref());
    let waits = terms::all_waits(v, parcel.collect()).await?;
    let body = html! {
        h1 { (text!(v, "common-wishlist")) }
        @if let Some((old, new)) = old_total.zip(total.as_ref()) {
            p.refused role="alert" data-code="price_changed" {
                (text!(v, "buy-new-price", old = money(v, old), new = money(v, new)))
            }
        }
        (form::problem_alert(v, refusal))
        @if items.data.is_empty() {
            p.empty { (text!(v, "wishlist-empty")) }
        } @else {
            ul.rows.cart {
                @for (position, wish) in items.data.iter().enumerate() {
                    li { (row(v, wish, products.get(position).and_then(Option::as_ref), refusal.is_some())) }
                }
            }
            (waits)
            @if let Some(total) = &total {
                form.costs method="post" action="/wishlist/orders" {
                    (form::key()) (price_fields(total, no_shipping))
                    input type="hidden" name="next" value="/wishlist";
                    (costs(v, total, (!no_shipping).then_some(country)))
                    button.big { (text!(v, "wishlist-order-everything")) }
                    p.hint { (text!(v, "wishlist-all-or-nothing")) }
                }
            } @else { p.hint { (text!(v, "wishlist-not-one-order", count = LINES_MAX)) } }
        }
        p { a href="/" { (text!(v, "wishlist-keep-shopping")) } }
    };
    let status = if old_total.is_some() {
        StatusCode::CONFLICT
    } else {
        refusal.map_or(StatusCode::OK, Problem::status_code)
    };
    Ok(Page::Html(HtmlPage {
        status,
        ..HtmlPage::new(text!(v, "common-wishlist"), html! { div.column { (body) } })
    }))
}

/// One item, with the forms that change and remove it.
fn row(v: &Visit, wish: &WishBody, product: Option<&ProductBody>, was_refused: bool) -> Markup {
    let name = wish.title.as_ref().unwrap_or(&wish.name);
    let is_refused = was_refused && wish.target_id == v.form_value("target");
    let typed = if is_refused { v.form_value("quantity") } else { &wish.quantity.to_string() };
    let named = html! { (hidden("target", &wish.target_id)) (hidden("next", "/wishlist")) };
    html! {
        (catalogue::tile(v, product, name, "5rem"))
        div {
            a.name href=(url::page_of(&wish.target_id)) { (name) }
            @if !wish.options.is_empty() { span.options { (options_text(&wish.options)) } }
            @if wish.quantity > 1 { span.term { (text!(v, "intent-each", price = money(v, &wish.unit_price))) } }
            @if let Some(product) = product { (terms::of_product(v, product)) }
            @if !["available", "open"].contains(&wish.state.as_str()) { (badge(v, &wish.state)) }
        }
        strong.price { (money(v, &buy::times(&wish.unit_price, wish.quantity))) }
        div.steps {
            form method="post" action="/wishlist" {
                (named)
                input name="quantity" value=(typed) inputmode="numeric" autocomplete="off"
                    aria-label=(text!(v, "common-quantity")) aria-invalid=[is_refused.then_some("true")];
                button.quiet { (text!(v, "wishlist-change")) }
            }
            form method="post" action="/wishlist" {
                (named) (hidden("quantity", "0")) button.quiet { (text!(v, "account-remove")) }
            }
            @if is_refused { (form::error(v, "quantity")) }
        }
    }
}

/// The total, with the fee for a parcel to `country`.
fn costs(v: &Visit, subtotal: &MoneyBody, country: Option<&str>) -> Markup {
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

/// What the items cost together, without shipping; `None` if they do not fit into one order.
fn total(items: &[WishBody]) -> Option<MoneyBody> {
    let currency = &items.first().filter(|_| items.len() <= LINES_MAX)?.unit_price.currency;
    let amount = items.iter().try_fold(0_i64, |sum, wish| {
        let price = Some(&wish.unit_price).filter(|price| price.currency == *currency)?;
        sum.checked_add(price.amount.checked_mul(wish.quantity.into())?)
    })?;
    Some(MoneyBody { amount, currency: currency.clone() })
}

/// Puts something in the cart, changes its quantity, or with 0 takes it out.
pub(super) async fn set_quantity(v: &Visit) -> Result<Page, PageError> {
    let target = buy::target(v)?;
    // A field that was emptied does not mean 1.
    let typed = v.form().get("quantity").map_or("1", String::as_str);
    match form::count(v, typed, 0..=LINE_QUANTITY_MAX) {
        Ok(0) => v.send(op::remove_wishlist_item(target)).await?,
        Ok(mut quantity) => {
            // A sale has a limit, which a second click should not exceed.
            if v.form().contains_key("add") && !url::is_sale(target) {
                let items = load(v).await?.data;
                let before = items.iter().find(|it| it.target_id == target);
                quantity = LINE_QUANTITY_MAX.min(quantity + before.map_or(0, |it| it.quantity));
            }
            drop(v.send(op::set_wishlist_item(target, &NewQuantity { quantity })).await?);
        }
        Err(why) => {
            let problem = Problem::field(&text!(v, "error-invalid-form"), "quantity", why);
            v.mark(&problem);
            return page(v, None, Some(&problem)).await;
        }
    }
    Ok(Page::Redirect("/wishlist".to_owned()))
}

/// Orders everything in the cart.
pub(super) async fn buy_all(v: &Visit) -> Result<Page, PageError> {
    let shown = shown_subtotal(v, 1)?;
    let body = |address_id, address_later, expected_total| NewWishlistOrder {
        address_id,
        address: None,
        address_later,
        expected_total,
        access_code: v.access_code(),
    };
    let current = async { Ok(total(&load(v).await?.data)) };
    let request = |id, later, total| op::order_wishlist(&body(id, later, total));
    match buy::order(v, v.form_value("key"), shown.as_ref(), request, current).await {
        Ok(Ordered::Placed(id)) => Ok(Page::Redirect(url::order(&id))),
        // The list itself may have changed, so all of it is shown again.
        Ok(Ordered::PriceChanged(_)) => page(v, shown.as_ref(), None).await,
        Err(error) => ask_for_address(v, error),
    }
}
