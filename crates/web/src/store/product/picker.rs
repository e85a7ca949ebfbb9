//! The choice of a variant. With several options, the first one, such as the colour, is a choice of its own.

use firstcome_api_types::product::ProductBody;
use firstcome_i18n::text;
use maud::{Markup, html};

use super::costs;
use super::offer::{Offer, Variant, stock_text};
use crate::form::hidden;
use crate::format::money;
use crate::store::buy::AMONG;
use crate::visit::{Visit, price_field_of};

/// The stylesheet shows only the sizes that follow the chosen colour.
pub(super) fn picker(v: &Visit, product: &ProductBody, offer: &Offer<'_>, country: &str) -> Markup {
    let mut groups: Vec<(Option<&String>, Vec<&Variant<'_>>)> = Vec::new();
    for variant in &offer.variants {
        let first = variant.options.values().next();
        match groups.iter_mut().find(|group| group.0 == first) {
            Some(group) => group.1.push(variant),
            None => groups.push((first, vec![variant])),
        }
    }
    let sizes = |variants: &[&Variant<'_>], skip: usize| {
        html! {
            legend { (joined(variants.iter().take(1).flat_map(|it| it.options.keys()).skip(skip))) }
            @for it in variants { (size(v, product, offer, it, (country, &joined(it.options.values().skip(skip))))) }
        }
    };
    if offer.variants.iter().any(|it| it.options.len() < 2) {
        return html! { fieldset #sizes.sizes { (sizes(&offer.variants.iter().collect::<Vec<_>>(), 0)) } };
    }
    let shown = offer.chosen().or(offer.variants.first());
    html! {
        fieldset #sizes.sizes {
            legend { (joined(shown.iter().flat_map(|it| it.options.keys()).take(1))) }
            @for (value, variants) in &groups {
                @let ids: Vec<_> = variants.iter().map(|it| it.id).collect();
                label.swatch {
                    input type="radio" name=(AMONG) value=(ids.join(" ")) checked[shown.is_some_and(|it| ids.contains(&it.id))];
                    span { (joined(value.iter().copied())) }
                }
                fieldset.sizes { (sizes(variants, 1)) }
            }
        }
    }
}

fn joined<'a>(words: impl Iterator<Item = &'a String>) -> String {
    words.map(String::as_str).collect::<Vec<_>>().join(" / ")
}

fn size(
    v: &Visit,
    product: &ProductBody,
    offer: &Offer<'_>,
    variant: &Variant<'_>,
    (country, label): (&str, &str),
) -> Markup {
    let is_chosen = offer.chosen().is_some_and(|it| it.id == variant.id);
    let has_own_price = !offer.has_one_price();
    let costs = has_own_price.then(|| costs::for_script(v, product, variant.price, country));
    html! {
        label.size {
            input type="radio" name="target" value=(variant.id) required checked[is_chosen]
                data-gone[variant.is_gone] data-queued[offer.is_queued(variant.id)] data-costs=[costs]
                data-position=(variant.position);
            span { (label) } " "
            @if has_own_price { small { (money(v, variant.price)) } " " }
            small data-stock=(variant.id) data-live[offer.sale.is_none_or(|sale| sale.opening.is_draw())] {
                @if !variant.is_gone { (stock_text(v, variant.stock)) }
                @else if variant.is_in_sale { (text!(v, "catalogue-in-the-sale")) }
                @else { (text!(v, "catalogue-sold-out")) }
            }
            // Without script the page reloads until the opening, so the choice must be in its URL.
            @if offer.is_early() {
                noscript { a href=(offer.url(v, Some(variant.id))) aria-label=(variant.label()) {} }
            }
        }
        (hidden(&price_field_of(variant.id), &variant.price.amount.to_string()))
    }
}
