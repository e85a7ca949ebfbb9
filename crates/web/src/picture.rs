//! Builds the URLs and markup of pictures, so that each screen loads a suitable size.

use std::collections::BTreeMap;

use firstcome_api_types::image::{self, ProductImageBody};
use firstcome_api_types::variant::Options;
use firstcome_domain::ImageId;
use maud::{Html, html};

use crate::visit::Visit;

/// Extracts the id from the URL path of an uploaded picture. Returns `None` for any other URL.
fn uploaded_id(url: &str) -> Option<ImageId> {
    url.rsplit('/').next()?.parse().ok().filter(|id| image::path(*id) == url)
}

/// Finds the variant option, such as the colour, that determines a variant's pictures: variants with the
/// same value for it have the same pictures. Ignores variants without pictures. If several options
/// qualify, returns the one with the fewest values. Returns `None` if no option qualifies, or no variant
/// has pictures.
pub(super) fn option<'a>(
    variants: impl Iterator<Item = (&'a Options, &'a [ProductImageBody])>,
) -> Option<&'a str> {
    let pictured: Vec<_> = variants.filter(|(_, images)| !images.is_empty()).collect();
    let values = |name: &'a String| {
        let mut seen = BTreeMap::new();
        for (options, images) in &pictured {
            if *seen.entry(options.get(name)?).or_insert(images) != images {
                return None;
            }
        }
        Some((seen.len(), name.as_str()))
    };
    pictured.first()?.0.keys().filter_map(values).min().map(|(_, name)| name)
}

/// Returns the URL of a picture's small size.
pub(super) fn small(url: &str) -> String {
    sized(url, "small")
}

/// Returns the URL of a picture's thumbnail, for a square of up to 80 CSS pixels.
pub(super) fn thumbnail(url: &str) -> String {
    sized(url, "thumbnail")
}

/// Returns the URL of a picture's large size.
pub(super) fn large(url: &str) -> String {
    sized(url, "large")
}

/// Adds `size` to the URL of an uploaded picture. External pictures have only one size.
fn sized(url: &str, size: &str) -> String {
    if uploaded_id(url).is_some() { format!("{url}?size={size}") } else { url.to_owned() }
}

/// Renders a responsive `img` whose CSS width on a large screen is `width`. `is_lazy` defers loading. On
/// phones, the `sizes` attribute declares a width of 200 pixels, so that the browser picks the 800-pixel
/// file even at a high pixel ratio. The picture's real dimensions are included to prevent layout shift.
pub(super) fn photo(v: &Visit, url: &str, alt: &str, width: &str, is_lazy: bool) -> Html {
    let id = uploaded_id(url);
    let (wide, high) = id.and_then(|id| v.host.picture_size(id)).unwrap_or((800, 800));
    html! {
        img src=(url) alt=(alt) width=(wide) height=(high) loading=[is_lazy.then_some("lazy")]
            srcset=[id.map(|_| format!("{} 800w, {} 1600w", small(url), large(url)))]
            sizes=[id.map(|_| format!("(max-width: 30rem) 200px, (max-height: 30rem) 200px, {width}"))];
    }
}

/// Renders the shop's logo and name. The name is omitted for a wide logo, which is assumed to
/// contain it.
pub(super) fn brand(v: &Visit) -> Html {
    let logo = v.shop.details.logo_url.as_deref().map(small);
    let size = v.shop.details.logo.as_ref().and_then(|id| v.host.picture_size(id.parse().ok()?));
    let has_name = size.is_some_and(|(wide, high)| wide >= high.saturating_add(high / 2));
    html! {
        @if let Some(logo) = logo { img src=(logo) alt=(if has_name { &v.shop.name } else { "" }); }
        @if !has_name { (v.shop.name) }
    }
}
