//! The shipping fee, as shown before an order exists.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::shop::ShippingRuleBody;
use firstcome_i18n::text;
use maud::{Html, html};

use crate::format::money;
use crate::visit::Visit;

/// Returns a fee as text, or "free".
pub(super) fn fee_text(v: &Visit, fee: &MoneyBody) -> String {
    if fee.amount == 0 { text!(v, "costs-free") } else { money(v, fee) }
}

/// Renders the label for the shipping fee to a country, with the threshold for free shipping if
/// there is one.
pub(super) fn label(v: &Visit, country: &str) -> Html {
    html! {
        @if let Some(rule) = v.shop.details.shipping_rule(country) {
            (text!(v, "costs-shipping-to", country = v.locale.country(country))) (free_from(v, rule))
        } @else { (text!(v, "costs-shipping")) }
    }
}

/// Renders a shipping rule's threshold for free shipping, or nothing if it has no threshold or no
/// fee.
pub(super) fn free_from(v: &Visit, rule: &ShippingRuleBody) -> Html {
    let least = rule.free_from.as_ref().filter(|_| rule.fee.amount > 0);
    html! { @if let Some(least) = least { span.term { (text!(v, "costs-free-from", amount = money(v, least))) } } }
}

/// Adds a shipping fee to a subtotal.
pub(super) fn total(subtotal: &MoneyBody, fee: &MoneyBody) -> MoneyBody {
    MoneyBody { amount: subtotal.amount.saturating_add(fee.amount), ..subtotal.clone() }
}

/// Returns the message that the shop does not ship to a country.
pub(super) fn not_served_text(v: &Visit, country: &str) -> String {
    text!(v, "address-country-not-served", country = v.locale.country(country))
}
