//! The metadata that other sites read from a sale's or product's page: its link preview and its
//! structured data.
//!
//! For a sale that needs an access code, the metadata has no price or date, and asks search engines not
//! to index the page.

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::product::ProductBody;
use firstcome_api_types::rfc3339;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::words::{Availability, SaleState};
use firstcome_i18n::text;
use serde_json::{Value, json};

use super::offer::Offer;
use crate::page::Preview;
use crate::visit::Visit;
use crate::{markdown, url};

/// Builds an offer's link preview and structured data. A draft, or a sale that needs an access
/// code, gets no price, date or structured data, and is marked as unlisted.
pub(super) fn of(v: &Visit, title: &str, product: &ProductBody, offer: &Offer<'_>) -> Preview {
    let summary = product.description.as_deref().map(markdown::summary);
    let plain = Preview::new(url::page_of(offer.id), summary.clone(), product.image_url.clone());
    if offer.needs_code() || product.draft {
        return Preview { is_unlisted: true, ..plain };
    }
    let data = structured_data(v, product, offer, summary.as_deref());
    let price = offer.price_text(v);
    // Add the price to the preview title, because some apps show nothing else.
    // Search engines ignore this title.
    let title = Some(format!("{title} · {price}"));
    let parts = [offer.sale.map(|sale| timing(v, sale)), summary, Some(price)];
    let description = Some(parts.into_iter().flatten().collect::<Vec<_>>().join(" · "));
    Preview { title, description, data: Some(data), ..plain }
}

/// Returns the link preview's text about when a sale opens or is drawn, or that it is over. It
/// never mentions stock, because apps cache previews for days.
fn timing(v: &Visit, sale: &SaleBody) -> String {
    let time = |at: &str| {
        rfc3339::parse(at).map_or_default(|it| v.locale.date_time(it.get(), &v.shop.zone))
    };
    match sale.state {
        SaleState::Closed | SaleState::Discontinued => text!(v, "catalogue-this-sale-is-over"),
        _ if sale.opening.is_draw() => {
            text!(v, "draw-at", time = time(&sale.opens_at))
        }
        _ => text!(v, "catalogue-opens-at", time = time(&sale.opens_at)),
    }
}

/// Builds the offer's JSON-LD data, a schema.org `Product`.
fn structured_data(
    v: &Visit,
    product: &ProductBody,
    offer: &Offer<'_>,
    summary: Option<&str>,
) -> Value {
    let prices = || offer.variants.iter().map(|it| it.price);
    let lowest = prices().min_by_key(|it| it.amount).unwrap_or_else(|| offer.price());
    let highest = prices().max_by_key(|it| it.amount).unwrap_or(lowest);
    let mut terms = if lowest == highest {
        json!({ "@type": "Offer", "price": decimal(lowest) })
    } else {
        json!({
            "@type": "AggregateOffer", "lowPrice": decimal(lowest), "highPrice": decimal(highest),
            "offerCount": offer.variants.len(),
        })
    };
    terms["priceCurrency"] = json!(lowest.currency);
    terms["availability"] = json!(format!("https://schema.org/{}", availability(product, offer)));
    terms["availabilityStarts"] = json!(offer.sale.map(|it| &it.opens_at));
    terms["availabilityEnds"] = json!(offer.sale.and_then(|it| it.closes_at.as_ref()));
    terms["url"] = json!(v.shop.absolute(&url::page_of(offer.id)));
    without_nulls(json!({
        "@context": "https://schema.org", "@type": "Product", "name": product.name,
        "description": summary, "sku": product.sku,
        "image": product.image_url.as_deref().and_then(|it| v.shop.picture_url(it)),
        "offers": without_nulls(terms),
    }))
}

/// Returns the offer's schema.org availability. A sale that has not opened is `OutOfStock`, because
/// `PreOrder` would mean that it already takes orders.
fn availability(product: &ProductBody, offer: &Offer<'_>) -> &'static str {
    let is_on = offer.sale.map_or(!product.sale_only, |it| it.state == SaleState::Open);
    if product.status == Availability::Discontinued {
        "Discontinued"
    } else if offer.is_sold_out && offer.sale.is_some() {
        "SoldOut"
    } else if offer.is_sold_out || !is_on {
        "OutOfStock"
    } else {
        "InStock"
    }
}

fn without_nulls(mut object: Value) -> Value {
    if let Some(members) = object.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    object
}

/// Formats an amount in major currency units, with a decimal point and no thousands separators.
fn decimal(money: &MoneyBody) -> String {
    let decimals = usize::from(money.exponent());
    let mut digits = format!("{:0width$}", money.amount, width = decimals + 1);
    if decimals > 0 {
        digits.insert(digits.len() - decimals, '.');
    }
    digits
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_price_has_the_decimals_of_its_currency() {
        for (amount, currency, expected) in [
            (123_450, "EUR", "1234.50"),
            (5, "EUR", "0.05"),
            (0, "KRW", "0"),
            (1500, "KWD", "1.500"),
        ] {
            assert_eq!(decimal(&MoneyBody { amount, currency: currency.to_owned() }), expected);
        }
    }
}
