//! The pictures of a product, whole and side by side. Without script, the thumbnails are anchors.
//! With it, a later slide loads only when the visitor moves to it.

use firstcome_api_types::product::ProductBody;
use firstcome_i18n::text;
use maud::{Markup, html};

use crate::picture;
use crate::visit::Visit;

pub(in crate::store) fn of(v: &Visit, product: &ProductBody) -> Markup {
    let uploaded = product.images.iter().map(|it| (it.url.as_str(), it.alt.as_deref()));
    let mut pictures: Vec<_> = uploaded.collect();
    if pictures.is_empty() {
        pictures.extend(product.image_url.as_deref().map(|url| (url, None)));
    }
    let has_many = pictures.len() > 1;
    html! {
        div.gallery {
            @if pictures.is_empty() {
                span.picture aria-hidden="true" { (product.name.chars().next().unwrap_or('·')) }
            } @else {
                div.slides role="group" aria-label=(text!(v, "gallery-label")) tabindex=[has_many.then_some(0)] {
                    @for (number, (url, alt)) in (1_u32..).zip(&pictures) {
                        div id={ "picture-" (number) } {
                            (picture::photo(v, url, alt.unwrap_or(&product.name), "40rem", number > 1))
                        }
                    }
                }
            }
            @if has_many {
                div.thumbnails {
                    @for (number, (url, _)) in (1_u32..).zip(&pictures) {
                        a href={ "#picture-" (number) } {
                            img src=(picture::thumbnail(v, url)) alt=(text!(v, "gallery-show", number = number)) loading="lazy";
                        }
                    }
                }
            }
        }
    }
}
