//! The forms of a product page: buy, enter a draw, join the waitlist, or add to the cart. With
//! variants they share one size picker.

use firstcome_api_types::product::ProductBody;
use firstcome_i18n::text;
use maud::{Html, html};

use super::checklist;
use super::offer::Offer;
use super::picker::picker;
use crate::form::hidden;
use crate::format::time;
use crate::store::waitlist::{ROOM_FIELD, has_room, waitlist_form};
use crate::store::{access_code, buy, next_drop, reminder};
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use crate::{form, url};

/// The highest quantity that a buyer can select in a product page's forms.
const QUANTITY_MAX: u32 = 10;

/// Renders the forms that fit an offer's current state: to buy, add to the cart, enter the draw or
/// join the waitlist. `country` is the shipping destination.
pub(super) fn all(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Html {
    html! {
        @if offer.is_collecting() { (draw_form(v, product, offer, country)) }
        @else if !offer.variants.is_empty() { (with_picker(v, product, offer, country)) }
        @else if !offer.must_wait() {
            form.buy method="post" action="/orders" {
                (hidden("target", offer.id)) (order_fields(v, product, offer)) (buy_button(v, offer))
            }
            form method="post" action="/wishlist" {
                (hidden("target", offer.id)) (hidden("quantity", "1")) (hidden("add", "true"))
                (hidden("next", &url::page_of(offer.id))) (buy::price_fields(offer.price(), false))
                button.big.quiet { (text!(v, "catalogue-add-to-wishlist")) }
            }
        } @else if offer.sale.is_some_and(has_room) {
            form.buy method="post" action="/places" {
                (hidden("target", offer.id)) (order_fields(v, product, offer)) (join_button(v, offer))
            }
        } @else if offer.has_waitlist { (waitlist_form(v, offer.id, offer.needs_code())) }
        @if offer.is_sold_out && offer.variants.is_empty() && offer.sale.is_some() {
            (next_drop::form(v, product, offer.sale, !offer.has_waitlist))
        }
    }
}

fn draw_form(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Html {
    html! {
        form.buy method="post" action="/places" novalidate[!offer.variants.is_empty()] {
            @if offer.variants.is_empty() { (hidden("target", offer.id)) }
            @else { (picker(v, product, offer, country)) }
            (order_fields(v, product, offer))
            // Until the draw accepts entries, the button for entering it is disabled. If a reminder can
            // be booked, hide that button and show the reminder button instead.
            @let is_waiting = offer.entries_open_at.is_some();
            button.big disabled[is_waiting] hidden[is_waiting && offer.can_remind] { (text!(v, "draw-enter")) }
            @if let Some(sale) = offer.sale.filter(|_| offer.can_remind) { (reminder::button(v, sale, is_waiting)) }
            @if let Some(at) = offer.entries_open_at {
                p { (fill(&text!(v, "draw-entries-open-at", time = SLOT), &time(v, at))) }
            } @else { p.hint { (text!(v, "draw-enter-hint")) " " (text!(v, "room-leave-page")) } }
        }
    }
}

fn join_button(v: &Visit, offer: &Offer<'_>) -> Html {
    let (label, hint) = if offer.sale.is_some_and(has_room) {
        (text!(v, "draw-join-back"), text!(v, "draw-join-back-hint"))
    } else {
        (text!(v, "waitlist-join-waitlist"), text!(v, "waitlist-hint"))
    };
    html! {
        button.big formaction="/places" disabled[offer.is_early()] data-opens[offer.is_early()] { (label) }
        p.hint { (hint) }
    }
}

fn order_fields(v: &Visit, product: &ProductBody, offer: &Offer<'_>) -> Html {
    let limit = offer.sale.map(|sale| sale.per_customer_limit);
    let most = limit.unwrap_or(QUANTITY_MAX).min(QUANTITY_MAX);
    let refused = v.form_value("quantity").parse().ok();
    html! {
        (hidden("next", &url::page_of(offer.id))) (form::key())
        (buy::price_fields(offer.price(), product.no_shipping))
        @if offer.sale.is_some_and(has_room) {
            (hidden(ROOM_FIELD, if offer.is_collecting() { "draw" } else { "line" }))
        }
        @if most > 1 {
            label { (text!(v, "common-quantity"))
                select name="quantity" { @for count in 1..=most { option value=(count) selected[refused == Some(count)] { (count) } } }
            }
        } @else { (hidden("quantity", "1")) }
        @if offer.needs_code() { (access_code::field(v)) p.hint { (text!(v, "access-code-hint")) } }
    }
}

/// Renders the buy button. Before a sale opens, the button is disabled, and the page's script enables it
/// at the opening. Until then, a button to book a reminder takes its place, or a login button if it is
/// too late for a reminder. The buy button appears once the buyer has booked the reminder or logged in.
fn buy_button(v: &Visit, offer: &Offer<'_>) -> Html {
    html! {
        button.big data-buy disabled[offer.is_early()] data-opens[offer.is_early()] {
            (text!(v, "catalogue-buy-now"))
        }
        @if let Some(sale) = offer.sale.filter(|_| offer.is_early()) {
            @if offer.can_remind { (reminder::button(v, sale, true)) }
            @else { (checklist::login_button(v, offer)) }
        }
    }
}

/// Renders the buy form with a variant picker. While the chosen size is sold out, or its units are
/// reserved for people on its waitlist, the style sheet replaces the buy button with the `.if-gone`
/// element: a button to join the waitlist, or a note that the size is unavailable.
fn with_picker(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Html {
    let can_buy = !offer.must_wait();
    html! {
        // `novalidate`: the page prompts for a missing size itself, and browser validation would
        // preempt that.
        form.buy method="post" action="/orders" novalidate {
            (picker(v, product, offer, country))
            (order_fields(v, product, offer))
            @if can_buy { (buy_button(v, offer)) }
            div.if-gone[can_buy] {
                @if offer.has_waitlist { (join_button(v, offer)) }
                @else if can_buy { p.button.big.unavailable { (text!(v, "catalogue-choice-unavailable")) } }
            }
            @if can_buy {
                button.big.quiet data-cart formaction="/wishlist" name="add" value="true" formnovalidate[offer.needs_code()] {
                    (text!(v, "catalogue-add-to-wishlist"))
                }
            }
            @if offer.is_sold_out && offer.sale.is_some() { (next_drop::button(v, product, offer.sale, !offer.has_waitlist)) }
        }
    }
}
