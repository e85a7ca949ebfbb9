//! The variant picker. If variants have several options, buyers choose one of them, such as the colour,
//! in a separate step.

use firstcome_api_types::product::ProductBody;
use firstcome_i18n::text;
use maud::{Html, html};

use super::offer::{Offer, Variant, stock_text};
use super::{costs, successor};
use crate::form::hidden;
use crate::format::money;
use crate::store::buy::AMONG;
use crate::visit::{Visit, price_field_of};

/// Renders the inputs for choosing a variant. If every variant has several options, they are
/// grouped by colour, and the style sheet shows only the chosen colour's sizes. `country` is the
/// shipping destination, for the costs of variants whose prices differ.
pub(super) fn picker<'a>(
    v: &Visit,
    product: &ProductBody,
    offer: &Offer<'a>,
    country: &str,
) -> Html {
    let mut groups: Vec<(Option<&str>, Vec<&Variant<'_>>)> = Vec::new();
    for variant in &offer.variants {
        let colour = offer.colour_of(variant);
        match groups.iter_mut().find(|group| group.0 == colour) {
            Some(group) => group.1.push(variant),
            None => groups.push((colour, vec![variant])),
        }
    }
    let sizes = |variants: &[&Variant<'a>], skip: usize| {
        let options = |variant: &Variant<'a>| offer.options_of(variant).into_iter().skip(skip);
        html! {
            legend { (joined(variants.iter().take(1).flat_map(|it| options(it)).map(|it| it.0))) }
            @for it in variants { (size(v, product, offer, it, (country, &joined(options(it).map(|it| it.1))))) }
        }
    };
    // A hidden error message. The script shows it, and does not submit the form, if no size is selected.
    let reminder = html! { small.error #size-wanted role="alert" hidden { (text!(v, "error-variant-required")) } };
    if !offer.has_colours() {
        return html! { fieldset #sizes.sizes { (sizes(&offer.variants.iter().collect::<Vec<_>>(), 0)) (reminder) } };
    }
    let shown = offer.shown();
    html! {
        fieldset #sizes.sizes {
            legend { (joined(shown.iter().flat_map(|it| offer.options_of(it)).take(1).map(|it| it.0))) }
            @for (colour, variants) in &groups {
                @let ids: Vec<_> = variants.iter().map(|it| it.id).collect();
                label.swatch {
                    input type="radio" name=(AMONG) value=(ids.join(" ")) checked[shown.is_some_and(|it| ids.contains(&it.id))];
                    span { (colour.unwrap_or_default()) }
                    // Without JavaScript, the gallery cannot switch to this colour's pictures, so link
                    // to the page that shows them.
                    @if variants.first().is_some_and(|it| offer.has_other_pictures(it)) {
                        noscript { a href=(offer.url(v, *colour)) aria-label=[colour] {} }
                    }
                }
                fieldset.sizes { (sizes(variants, 1)) }
            }
            (reminder)
        }
    }
}

/// Joins words with " / ".
fn joined<'a>(words: impl Iterator<Item = &'a str>) -> String {
    words.collect::<Vec<_>>().join(" / ")
}

/// Renders one variant as a choice in the size picker.
fn size(
    v: &Visit,
    product: &ProductBody,
    offer: &Offer<'_>,
    variant: &Variant<'_>,
    (country, label): (&str, &str),
) -> Html {
    // A buyer has only one entry in the draw, so do not let them waste it on a size that has no units.
    let is_futile = offer.is_collecting() && variant.is_gone;
    let is_chosen = !is_futile && offer.chosen().is_some_and(|it| it.id == variant.id);
    let has_own_price = !offer.has_one_price();
    let costs = has_own_price.then(|| costs::for_script(v, product, variant.price, country));
    let newer =
        offer.sale.and_then(|sale| successor::url_of_variant(product, sale, variant.product_id));
    let gone_text = if newer.is_some() {
        text!(v, "successor-size")
    } else if variant.is_in_sale {
        text!(v, "catalogue-in-the-sale")
    } else {
        text!(v, "catalogue-sold-out")
    };
    html! {
        label.size {
            input type="radio" name="target" value=(variant.id) required checked[is_chosen] disabled[is_futile]
                data-gone[variant.is_gone] data-queued[offer.is_queued(variant.id)] data-costs=[costs]
                data-position=(variant.position) data-none=[newer.is_some().then_some(&gone_text)];
            span { (label) } " "
            @if has_own_price { small { (money(v, variant.price)) } " " }
            small data-stock=(variant.id) data-live[offer.sale.is_none_or(|sale| sale.opening.is_draw())] {
                @if variant.is_gone { (gone_text) } @else { (stock_text(v, variant.stock)) }
            }
            // Without JavaScript, each size is a link that puts the choice in the URL. Otherwise the
            // choice would be lost when the page reloads before the sale opens, and the size's own
            // pictures could not be shown.
            @if !is_futile && (offer.is_early() || offer.has_other_pictures(variant)) {
                noscript { a href=(offer.url(v, Some(variant.id))) aria-label=(variant.label()) {} }
            }
        }
        // The link to a newer sale that has this size. The style sheet shows it while the size is
        // selected and sold out.
        @if let Some(href) = newer { a.button.newer href=(href) { (text!(v, "successor-size-link", size = variant.label())) } }
        (hidden(&price_field_of(variant.id), &variant.price.amount.to_string()))
    }
}
