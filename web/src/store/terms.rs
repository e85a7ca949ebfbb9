//! The terms of a product, which buyers see before they order and on their order.

use firstcome_api_types::order::LineBody;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_domain::Feature;
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::format::time;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// When a product ships, and whether it can be returned.
pub(super) fn of_product(v: &Visit, product: &ProductBody) -> Markup {
    html! {
        @if let Some(date) = &product.ships_from { (pre_order(v, date, product.no_shipping)) }
        @if product.returnable { span.term { (text!(v, "terms-returnable")) } }
        @else { (final_sale(v)) }
        (cancellation(v, product.no_shipping && !product.returnable, product.cancel_until.as_deref()))
    }
}

/// What is unusual about a line. Its date matters only until the order is shipped.
pub(super) fn of_line(v: &Visit, line: &LineBody, is_unshipped: bool) -> Markup {
    html! {
        @if let Some(date) = line.ships_from.as_ref().filter(|_| is_unshipped) {
            (pre_order(v, date, line.no_shipping))
        }
        @if line.ships_from_changed && is_unshipped { span.term { (text!(v, "plans-date-changed")) } }
        @if !line.returnable { (final_sale(v)) }
        @if is_unshipped { (cancellation(v, line.no_shipping && !line.returnable, line.cancel_until.as_deref())) }
        @if line.called_off { strong.term { (text!(v, "plans-called-off")) } }
    }
}

fn pre_order(v: &Visit, date: &str, no_shipping: bool) -> Markup {
    let date = v.locale.calendar_date(date);
    html! {
        strong.term {
            @if no_shipping { (text!(v, "terms-available-from", date = date)) }
            @else { (text!(v, "terms-ships-from", date = date)) }
        }
    }
}

/// When a paid order can be canceled, if not until it is shipped.
fn cancellation(v: &Visit, is_never: bool, until: Option<&str>) -> Markup {
    html! {
        @if is_never && v.shop.level.has(Feature::CancellationTerms) { strong.term { (text!(v, "plans-not-cancelable")) } }
        @else if let Some(at) = until { strong.term { (fill(&text!(v, "plans-cancel-until", time = SLOT), &time(v, at))) } }
    }
}

/// What has changed for an entry since it got in line.
pub(super) fn of_entry(v: &Visit, entry: &WaitlistEntryBody) -> Markup {
    html! {
        @if !entry.on_offer { p.waiting { (text!(v, "plans-not-on-offer")) } }
        @else if entry.terms_changed_at.is_some() { p.waiting { (text!(v, "plans-terms-changed")) } }
    }
}

fn final_sale(v: &Visit) -> Markup {
    html! { strong.term { (text!(v, "terms-not-returnable")) } }
}
