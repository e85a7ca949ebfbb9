//! A product's picture gallery, which shows whole pictures side by side. Without JavaScript, the
//! thumbnails are anchor links, and each picture links to its large version. With JavaScript, each
//! picture after the first loads only when the visitor moves to it, and the large version opens in a
//! dialog.

use firstcome_api_types::product::{ProductBody, ProductImageBody};
use firstcome_api_types::sale::SaleBody;
use firstcome_i18n::text;
use maud::{Html, html};

use super::offer::Offer;
use crate::picture;
use crate::visit::Visit;

/// Renders the product's pictures for a waiting room. `line` is the id of the sale or variant's sale
/// that the buyer is queuing for.
pub(in crate::store) fn of_line(
    v: &Visit,
    product: &ProductBody,
    sale: &SaleBody,
    line: &str,
) -> Html {
    let variant = sale.variants.iter().find(|it| it.sale_id == line);
    gallery(v, product, variant.map_or_default(|it| it.images.as_slice()), None)
}

/// Renders the picture gallery for the currently shown colour of a product. The galleries of the other
/// colours go into `template` elements, so that their pictures load only when the page's script shows
/// them.
pub(super) fn of_offer(v: &Visit, product: &ProductBody, offer: &Offer<'_>) -> Html {
    if offer.variants.iter().all(|it| it.images.is_empty()) {
        return gallery(v, product, &[], None);
    }
    let mut sets: Vec<(&[ProductImageBody], Vec<&str>)> = Vec::new();
    for variant in &offer.variants {
        match sets.iter_mut().find(|set| set.0 == variant.images) {
            Some(set) => set.1.push(variant.id),
            None => sets.push((variant.images, vec![variant.id])),
        }
    }
    // Until a variant is chosen, a product without pictures shows those of its first variant.
    let first = offer.variants.first().filter(|_| product.image_url.is_none());
    let shown = offer.shown().or(first).map_or_default(|it| it.images);
    let ids = sets.iter().find(|set| set.0 == shown).map(|set| set.1.join(" "));
    html! {
        (gallery(v, product, shown, ids.as_deref()))
        @for (images, ids) in sets.iter().filter(|set| set.0 != shown) {
            template { (gallery(v, product, images, Some(&ids.join(" ")))) }
        }
    }
}

/// Renders a gallery of the pictures in `own`, which belong to the variants listed in `ids`. If `own` is
/// empty, shows the product's pictures instead. Without any picture, shows the first letter of the
/// product's name.
fn gallery(v: &Visit, product: &ProductBody, own: &[ProductImageBody], ids: Option<&str>) -> Html {
    let images = if own.is_empty() { &product.images } else { own };
    let uploaded = images.iter().map(|it| (it.url.as_str(), it.alt.as_deref()));
    let mut pictures: Vec<_> = uploaded.collect();
    if pictures.is_empty() {
        pictures.extend(product.image_url.as_deref().map(|url| (url, None)));
    }
    let has_many = pictures.len() > 1;
    html! {
        div.gallery data-of=[ids] {
            @if pictures.is_empty() {
                span.picture aria-hidden="true" { (product.name.chars().next().unwrap_or('·')) }
            } @else {
                div.slides role="group" aria-label=(text!(v, "gallery-label")) data-close=(text!(v, "gallery-close")) tabindex=[has_many.then_some(0)] {
                    @for (number, (url, alt)) in (1_u32..).zip(&pictures) {
                        div id={ "picture-" (number) } {
                            @let alt = alt.unwrap_or(&product.name);
                            a href=(picture::large(url)) aria-label=(text!(v, "gallery-enlarge", name = alt)) {
                                (picture::photo(v, url, alt, "40rem", number > 1))
                            }
                        }
                    }
                }
            }
            @if has_many {
                div.thumbnails {
                    @for (number, (url, _)) in (1_u32..).zip(&pictures) {
                        a href={ "#picture-" (number) } {
                            img src=(picture::thumbnail(url)) alt=(text!(v, "gallery-show", number = number)) loading="lazy";
                        }
                    }
                }
            }
        }
    }
}
