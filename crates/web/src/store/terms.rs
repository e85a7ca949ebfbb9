//! The terms of a product, which buyers see before they order, while they wait, and on their order.

use firstcome_api_types::order::LineBody;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_domain::order::short_hold::TURN_HOLD_MS;
use firstcome_i18n::text;
use maud::{Html, html};

use super::{buy, shipping};
use crate::format::{is_ahead, money, ms_until, time};
use crate::visit::Visit;
use crate::words::{SLOT, fill, word};

/// Renders a product's pre-order date, whether it can be returned, and any limit on canceling. If `sale`
/// is given, uses the terms that apply in that sale.
pub(super) fn of_product(v: &Visit, product: &ProductBody, sale: Option<&SaleBody>) -> Html {
    html! { (labels(v, product, sale)) (returns(v, product)) }
}

/// Renders the labels that mark a product as a pre-order or as an item to pick up. If `sale` is given,
/// uses the terms that apply in that sale.
pub(super) fn labels(v: &Visit, product: &ProductBody, sale: Option<&SaleBody>) -> Html {
    html! {
        @if let Some(day) = product.ships_from_in(sale) { (pre_order(v, day, product.no_shipping)) }
        @if pick_up(v, product, sale).is_some() { strong.term { (text!(v, "terms-pick-up")) } }
    }
}

/// Renders whether a product can be returned, and any limit on canceling.
pub(super) fn returns(v: &Visit, product: &ProductBody) -> Html {
    html! {
        @if product.returnable { span.term { (text!(v, "terms-returnable")) } }
        @else { (final_sale(v)) }
        (cancellation(v, product.no_shipping && !product.returnable, product.cancel_until.as_deref()))
    }
}

/// Renders the notes on an order line: final sale, units being returned, or a called-off sale. If
/// `is_unshipped`, also renders its pre-order date and any limit on canceling.
pub(super) fn of_line(v: &Visit, line: &LineBody, is_unshipped: bool) -> Html {
    html! {
        @if let Some(date) = line.ships_from.as_ref().filter(|_| is_unshipped) {
            (pre_order(v, date, line.no_shipping))
        }
        @if line.ships_from_changed && is_unshipped { span.term { (text!(v, "order-date-changed")) } }
        @if !line.returnable { (final_sale(v)) }
        @if is_unshipped { (cancellation(v, line.no_shipping && !line.returnable, line.cancel_until.as_deref())) }
        @if line.returning_quantity > 0 { strong.term { (text!(v, "order-returning", count = line.returning_quantity)) } }
        @if line.called_off { strong.term { (text!(v, "sale-called-off")) } }
    }
}

/// Renders a notice that the whole parcel will ship only when its last pre-ordered item is ready. `days`
/// has each item's first shipping day, or `None` if it ships at once. Renders nothing if all days are
/// equal, or if the last of them has been reached.
pub(super) fn pre_order_delay_notice(v: &Visit, days: &[Option<&str>]) -> Html {
    let Some(last) = days.iter().copied().max().flatten() else { return html! {} };
    let holds_others_up = is_ahead(v, last) && days.iter().any(|day| *day != Some(last));
    html! { @if holds_others_up { p.waiting { (text!(v, "terms-all-waits", date = v.locale.calendar_date(last))) } } }
}

/// Renders the label of a pre-order, until its first day of shipping has come.
fn pre_order(v: &Visit, day: &str, no_shipping: bool) -> Html {
    let date = v.locale.calendar_date(day);
    html! { @if is_ahead(v, day) {
        strong.term {
            @if no_shipping { (text!(v, "terms-available-from", date = date)) }
            @else { (text!(v, "terms-ships-from", date = date)) }
        }
    } }
}

/// Returns the pick-up instructions for a product: those of `sale` if it has any, or else the shop's.
/// Returns `None` if the product is shipped, or there are no instructions.
pub(super) fn pick_up<'a>(
    v: &'a Visit,
    product: &ProductBody,
    sale: Option<&'a SaleBody>,
) -> Option<&'a str> {
    if !product.no_shipping {
        return None;
    }
    let own = sale.and_then(|it| it.pickup_instructions.as_deref());
    own.or(v.shop.details.pickup_instructions.as_deref())
}

/// Renders a note that a paid order can never be canceled, or only `until` a given time. Renders
/// nothing if neither applies.
fn cancellation(v: &Visit, is_never: bool, until: Option<&str>) -> Html {
    let has_passed = until.is_some_and(|at| ms_until(v, at) <= 0);
    html! {
        @if has_passed || is_never { strong.term { (text!(v, "terms-not-cancelable")) } }
        @else if let Some(at) = until { strong.term { (fill(&text!(v, "terms-cancel-until", time = SLOT), &time(v, at))) } }
    }
}

/// Renders a notice if a waitlist entry's item is not on offer now, or the current terms if they
/// have changed since the buyer joined. `sale` and `product` are `None` for a draft, which buyers
/// cannot see.
pub(super) fn of_entry(
    v: &Visit,
    entry: &WaitlistEntryBody,
    sale: Option<&SaleBody>,
    product: Option<&ProductBody>,
) -> Html {
    html! {
        @if !entry.on_offer { p.waiting { (text!(v, "waitlist-not-on-offer")) } }
        @else if let Some(product) = product.filter(|_| entry.terms_changed_at.is_some()) {
            div.waiting {
                p { (text!(v, "waitlist-terms-changed")) " " (text!(v, "waitlist-terms-now")) }
                (current(v, entry, sale, product))
            }
        }
    }
}

/// Renders the terms that would apply if a waitlist entry became an order now, such as the price, the
/// shipping fee and the time to pay.
fn current(
    v: &Visit,
    entry: &WaitlistEntryBody,
    sale: Option<&SaleBody>,
    product: &ProductBody,
) -> Html {
    let price = sale.map_or(&product.price, |sale| {
        let own = sale.variants.iter().find(|it| entry.sale_id.as_ref() == Some(&it.sale_id));
        own.map_or(&sale.price, |it| &it.price)
    });
    let quantity = sale.map_or(entry.quantity, |sale| sale.per_customer_limit.min(entry.quantity));
    let country = entry
        .address
        .as_ref()
        .and_then(|it| it.country.as_deref())
        .filter(|_| !product.no_shipping);
    let fee = country.and_then(|it| v.shop.details.shipping_fee(it, &buy::times(price, quantity)));
    let seconds = v.shop.time_to_pay(sale);
    html! {
        strong.term { (text!(v, "waitlist-price-each", price = money(v, price))) }
        @if let Some(fee) = fee { span.term { (text!(v, "costs-shipping")) ": " (shipping::fee_text(v, &fee)) } }
        @if let Some(sale) = sale {
            span.term { (text!(v, "costs-limit")) ": " (text!(v, "costs-per-customer", count = sale.per_customer_limit)) }
            @if quantity < entry.quantity { strong.term { (text!(v, "waitlist-capped", count = quantity)) } }
            span.term { (word(v, "opens_at")) ": " (time(v, &sale.opens_at)) }
            @if let Some(at) = &sale.closes_at { span.term { (word(v, "closes_at")) ": " (time(v, at)) } }
        }
        span.term { (time_at_turn(v, seconds, entry.draw.is_some())) }
        (of_product(v, product, sale))
    }
}

/// Returns the sentence that tells a buyer how long they have to confirm the order, and to pay, after
/// clicking the buy button. `seconds` is the time to pay.
pub(super) fn time_after_click(v: &Visit, seconds: i64) -> String {
    let hold = v.shop.short_hold_seconds;
    let time = v.locale.span(seconds);
    if hold < seconds {
        text!(v, "conditions-order-soon", hold = v.locale.span(hold), time = time)
    } else {
        text!(v, "conditions-order", time = time)
    }
}

/// Returns the sentence that tells a buyer on a waitlist how long they will have to confirm the order,
/// and to pay, once it is their turn. `seconds` is the time to pay. An entrant in a draw (`is_entrant`)
/// has only the deadline for paying, and no separate one for confirming.
pub(super) fn time_at_turn(v: &Visit, seconds: i64, is_entrant: bool) -> String {
    let hold = TURN_HOLD_MS / 1_000;
    let time = v.locale.span(seconds);
    if !is_entrant && hold < seconds {
        text!(v, "conditions-turn-soon", hold = v.locale.span(hold), time = time)
    } else {
        text!(v, "conditions-turn", time = time)
    }
}

fn final_sale(v: &Visit) -> Html {
    html! { strong.term { (text!(v, "terms-not-returnable")) } }
}
