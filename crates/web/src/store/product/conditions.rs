//! The conditions that a buyer must know before ordering: the time to pay, and the countries that the
//! shop ships to.

use firstcome_api_types::product::ProductBody;
use firstcome_api_types::shop::REST_OF_WORLD;
use firstcome_i18n::text;
use maud::{Html, html};

use super::checklist::Buyer;
use super::offer::Offer;
use crate::store::{shipping, terms};
use crate::url;
use crate::visit::Visit;

/// If the shop ships to more countries than this, the conditions show their number instead of their
/// names. The table of shipping fees still names them all.
const COUNTRIES_MAX: usize = 8;

/// Renders the conditions of a purchase, such as the time to pay and the shipping countries. `buyer` is
/// `None` on the cached page that all visitors share. Before a sale opens, that page's script replaces
/// this section with the one from the buyer's personalized page.
pub(super) fn section(
    v: &Visit,
    product: &ProductBody,
    offer: &Offer<'_>,
    buyer: Option<&Buyer>,
) -> Html {
    let seconds = v.shop.time_to_pay(offer.sale);
    let codes = v.shop.details.shipping.iter().flat_map(|rule| &rule.countries);
    let names: Vec<_> = codes.map(|code| v.locale.country(code)).collect();
    let is_limited = !v.shop.serves(REST_OF_WORLD);
    let asks = is_limited && !product.no_shipping && buyer.is_none() && offer.is_collecting();
    html! {
        div.conditions data-own=[asks.then(|| format!("{}/ready", url::page_of(offer.id)))] {
            @if offer.is_collecting() || offer.must_wait() {
                @if offer.has_waitlist { p { (terms::time_at_turn(v, seconds, offer.is_collecting())) } }
            } @else if offer.price().amount > 0 { p { (terms::time_after_click(v, seconds)) } }
            @if let Some(place) = terms::pick_up(v, product, offer.sale) {
                p.instructions { strong { (text!(v, "order-pickup")) } br; (place) }
            }
            @if !product.no_shipping && !names.is_empty() {
                p {
                    @if !is_limited { (text!(v, "conditions-everywhere")) }
                    @else if names.len() > COUNTRIES_MAX { (text!(v, "conditions-country-count", count = names.len())) }
                    @else { (text!(v, "conditions-countries", countries = names.join(", "))) }
                }
                @if let Some(country) = buyer.and_then(|it| it.unserved.as_ref()) {
                    p.refused data-code="country_not_served" { (shipping::not_served_text(v, country)) }
                }
            }
        }
    }
}
