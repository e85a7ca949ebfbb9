//! The forms of a product page: buy, wait in line, or wish. With variants they share one size picker.

use firstcome_api_types::product::ProductBody;
use firstcome_i18n::text;
use maud::{Markup, html};

use super::costs;
use super::offer::{Offer, Variant, stock_text};
use crate::form::hidden;
use crate::format::money;
use crate::store::{buy, waitlist_form};
use crate::visit::{Visit, price_field_of};
use crate::{form, url};

/// The most units that a form offers.
const QUANTITY_MAX: u32 = 10;

/// Whichever forms the offer has now. `country` is where a parcel would go.
pub(super) fn all(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Markup {
    html! {
        @if !offer.variants.is_empty() { (with_picker(v, product, offer, country)) }
        @else if !offer.is_sold_out {
            form.buy method="post" action="/orders" {
                (hidden("target", offer.id)) (order_fields(v, product, offer)) (buy_button(v, offer))
            }
            form method="post" action="/wishlist" {
                (hidden("target", offer.id)) (hidden("quantity", "1"))
                (hidden("next", &url::page_of(offer.id)))
                button.big.quiet { (text!(v, "catalogue-add-to-wishlist")) }
            }
        } @else if offer.has_waitlist { (waitlist_form(v, offer.id)) }
    }
}

fn order_fields(v: &Visit, product: &ProductBody, offer: &Offer<'_>) -> Markup {
    let limit = offer.sale.map(|sale| sale.per_customer_limit);
    let most = limit.unwrap_or(QUANTITY_MAX).min(QUANTITY_MAX);
    html! {
        (hidden("next", &url::page_of(offer.id))) (form::key())
        (buy::price_fields(offer.price(), product.no_shipping))
        @if most > 1 {
            label { (text!(v, "common-quantity"))
                select name="quantity" { @for count in 1..=most { option value=(count) { (count) } } }
            }
        } @else { (hidden("quantity", "1")) }
    }
}

/// Before a sale opens it cannot be pressed; the script frees it by the cluster's clock.
fn buy_button(v: &Visit, offer: &Offer<'_>) -> Markup {
    html! {
        button.big data-buy disabled[offer.is_early()] data-opens[offer.is_early()] {
            (text!(v, "catalogue-buy-now"))
        }
    }
}

/// The stylesheet shows `.if-gone` in place of the buy button while a sold-out size is chosen.
fn with_picker(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Markup {
    let is_early = offer.is_early();
    html! {
        form.buy method="post" action="/orders" {
            fieldset #sizes.sizes {
                legend { (offer.option_names()) }
                @for variant in &offer.variants { (size(v, product, offer, variant, country)) }
            }
            (order_fields(v, product, offer))
            @if !offer.is_sold_out { (buy_button(v, offer)) }
            div.if-gone[!offer.is_sold_out] {
                @if offer.has_waitlist {
                    button.big formaction="/places" disabled[is_early] data-opens[is_early] {
                        (text!(v, "waitlist-join-waitlist"))
                    }
                    p.hint { (text!(v, "waitlist-hint")) }
                } @else if !offer.is_sold_out {
                    p.button.big.unavailable { (text!(v, "catalogue-choice-unavailable")) }
                }
            }
            button.big.quiet formaction="/wishlist" { (text!(v, "catalogue-add-to-wishlist")) }
        }
    }
}

fn size(
    v: &Visit,
    product: &ProductBody,
    offer: &Offer<'_>,
    variant: &Variant<'_>,
    country: &str,
) -> Markup {
    let is_chosen = offer.chosen().is_some_and(|it| it.id == variant.id);
    let has_own_price = !offer.has_one_price();
    let costs = has_own_price.then(|| costs::for_script(v, product, variant.price, country));
    html! {
        label.size {
            input type="radio" name="target" value=(variant.id) required checked[is_chosen]
                data-gone[variant.is_gone] data-costs=[costs];
            span { (variant.label()) } " "
            @if has_own_price { small { (money(v, variant.price)) } " " }
            small data-stock=(variant.id) data-live[offer.sale.is_none()] {
                @if !variant.is_gone { (stock_text(v, variant.stock)) }
                @else if variant.is_in_sale { (text!(v, "catalogue-in-the-sale")) }
                @else { (text!(v, "catalogue-sold-out")) }
            }
            // Without script the page reloads until the opening, so the choice must be in its URL.
            @if offer.is_early() {
                noscript { a href=(url::with_variant(v.path(), Some(variant.id))) aria-label=(variant.label()) {} }
            }
        }
        (hidden(&price_field_of(variant.id), &variant.price.amount.to_string()))
    }
}
