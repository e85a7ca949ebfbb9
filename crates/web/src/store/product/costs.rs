//! What one unit costs before it is ordered: its price with tax, shipping, and the total.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::shop::{REST_OF_WORLD, ShippingRuleBody};
use firstcome_i18n::text;
use maud::{Html, html};

use super::offer::Offer;
use crate::format::money;
use crate::store::{shipping, terms};
use crate::visit::Visit;

/// Renders an offer's price with a note on the included tax, and a pre-order's first day of shipping. The note names `country` if the tax
/// rate depends on the destination.
pub(super) fn price(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Html {
    let rule = v.shop.details.shipping_rule(country).filter(|_| !product.no_shipping);
    html! {
        p.price {
            span data-price { (offer.price_text(v)) }
            @if let Some(tax) = tax_text(v, product, rule) {
                " " span.hint { (tax) @if rule.is_some() && has_rates(v) { " (" (v.locale.country(country)) ")" } }
            }
            span.labels { (terms::labels(v, product, offer.sale)) }
        }
    }
}

fn has_rates(v: &Visit) -> bool {
    v.shop.details.shipping.iter().any(|rule| rule.tax_basis_points.is_some())
}

/// Returns the tax note for a price, or `None` if there is no tax. A shipping rule's rate overrides
/// the product's, which overrides the shop's.
fn tax_text(v: &Visit, product: &ProductBody, rule: Option<&ShippingRuleBody>) -> Option<String> {
    let own = rule.and_then(|rule| rule.tax_basis_points).or(product.tax_basis_points);
    if v.shop.details.plus_tax {
        return Some(text!(v, "elsewhere-plus-tax"));
    }
    let rate = own.or(v.shop.details.tax_basis_points).filter(|it| *it > 0)?;
    Some(text!(v, "costs-includes-tax", rate = v.locale.percent(rate)))
}

/// Renders the cost details on a product's page: shipping to `country`, the total, the limit per
/// customer, the terms and the fees for other countries.
pub(super) fn section(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Html {
    let shop = &v.shop.details;
    let price = offer.price();
    let fee = shop.shipping_fee(country, price).filter(|_| !product.no_shipping);
    let limit = offer.sale.map(|sale| sale.per_customer_limit);
    let has_others = shop.shipping.iter().flat_map(|rule| &rule.countries).any(|it| it != country);
    html! {
        div.costs {
            dl {
                @if let Some(fee) = &fee {
                    div {
                        dt { (shipping::label(v, country)) }
                        dd data-fee { (shipping::fee_text(v, fee)) }
                    }
                    div {
                        dt {
                            @if limit == Some(1) { (text!(v, "costs-total")) }
                            @else { (text!(v, "costs-total-for-one")) }
                            @if shop.plus_tax { span.term { (text!(v, "elsewhere-plus-tax")) } }
                        }
                        dd data-total { (offer.amount_text(v, &shipping::total(price, fee))) }
                    }
                }
                @if let Some(limit) = limit {
                    div {
                        dt {
                            (text!(v, "costs-limit"))
                            @if offer.variants.len() > 1 { span.term { (text!(v, "costs-limit-over-variants")) } }
                        }
                        dd { (text!(v, "costs-per-customer", count = limit)) }
                    }
                }
            }
            p { (terms::returns(v, product)) }
            @if has_others && !product.no_shipping {
                details {
                    summary { (text!(v, "costs-all-countries")) }
                    dl { @for rule in &shop.shipping { (rule_row(v, product, rule)) } }
                }
            }
        }
    }
}

/// Formats `price`, its shipping fee to `country` and their total as three lines. The page's script
/// shows them when the buyer selects a variant with this price.
pub(super) fn for_script(
    v: &Visit,
    product: &ProductBody,
    price: &MoneyBody,
    country: &str,
) -> String {
    let fee = v.shop.details.shipping_fee(country, price).filter(|_| !product.no_shipping);
    let fee = fee.unwrap_or_else(|| MoneyBody { amount: 0, ..price.clone() });
    [money(v, price), shipping::fee_text(v, &fee), money(v, &shipping::total(price, &fee))]
        .join("\n")
}

fn rule_row(v: &Visit, product: &ProductBody, rule: &ShippingRuleBody) -> Html {
    let name = |code: &String| {
        if code == REST_OF_WORLD { text!(v, "costs-rest-of-world") } else { v.locale.country(code) }
    };
    html! {
        div {
            dt {
                (rule.countries.iter().map(name).collect::<Vec<_>>().join(", "))
                (shipping::free_from(v, rule))
                @if has_rates(v) { span.term { (tax_text(v, product, Some(rule)).unwrap_or_else(|| text!(v, "costs-no-tax"))) } }
            }
            dd { (shipping::fee_text(v, &rule.fee)) }
        }
    }
}
