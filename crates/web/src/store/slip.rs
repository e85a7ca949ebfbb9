//! The packing slip of an order. Staff print it, but its buyer reads it, so it is in the buyer's language.

use firstcome_api_types::order_batch::Slip;
use firstcome_i18n::{Locale, text};
use maud::{Html, html};

use super::legal;
use crate::format::{address_lines, time};
use crate::order_lines::units_left;
use crate::picture;
use crate::visit::Visit;

/// Renders an order's packing slip: the shop's logo, the recipient, the sender and the items, without
/// prices. Items that the buyer picks up are listed apart, until they are handed over.
pub(crate) fn render(v: &Visit, Slip { order, customer, is_copy }: &Slip) -> Html {
    // The "copy" mark is for the person who packs, so it is in the staff member's language, not the
    // buyer's.
    let copy =
        html! { @if *is_copy { p.copy lang=(v.locale.tag()) { (text!(v, "console-slip-copy")) } } };
    let language = customer.language.as_deref().unwrap_or_default();
    let v = &v.in_language(Locale::among(&v.shop.languages, language));
    let lines = || order.lines.iter().filter(|it| !it.no_shipping && units_left(it) > 0);
    let picked_up = order.lines.iter().filter(|it| it.no_shipping && !it.handed_over);
    let has_skus = lines().any(|it| it.sku.is_some());
    html! {
        article.slip lang=(v.locale.tag()) {
            (copy)
            p.brand { (picture::brand(v)) }
            h2 { (text!(v, "order-id", id = order.name())) }
            p.hint { (time(v, &order.placed_at)) @if order.test { " · " strong { (text!(v, "order-test")) } } }
            div.pair {
                section {
                    h3 { (text!(v, "order-delivery-address")) }
                    @if let Some(it) = &customer.address { (address_lines(v, it)) }
                }
                section { h3 { (text!(v, "slip-sender")) } (legal::seller(v, &v.shop.details.seller)) }
            }
            table {
                thead { tr {
                    th scope="col" { (text!(v, "common-quantity")) }
                    th scope="col" { (text!(v, "slip-item")) }
                    @if has_skus { th scope="col" { (text!(v, "slip-sku")) } }
                } }
                tbody { @for it in lines() { tr {
                    td { (units_left(it)) } td { (it.full_name()) }
                    @if has_skus { td { (it.sku.as_deref().unwrap_or_default()) } }
                } } }
            }
            @for it in picked_up.filter(|it| units_left(it) > 0) {
                p { strong { (text!(v, "terms-pick-up")) } ": " (units_left(it)) " × " (it.full_name()) }
                @if let Some(place) = &it.pickup_instructions { p.instructions { (place) } }
            }
        }
    }
}
