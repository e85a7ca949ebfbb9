//! Pictures, in the size that a screen needs.

use firstcome_api_types::image;
use firstcome_domain::ImageId;
use maud::{Markup, html};

use crate::visit::Visit;

/// The picture at this URL, if it was uploaded.
fn uploaded_id(url: &str) -> Option<ImageId> {
    url.rsplit('/').next()?.parse().ok().filter(|id| image::path(*id) == url)
}

/// The URL of an uploaded picture's small size. External pictures have only one size.
pub(super) fn small(url: &str) -> String {
    if uploaded_id(url).is_some() { format!("{url}?size=small") } else { url.to_owned() }
}

/// A photo that is `width` wide on a large screen. For phones, `sizes` is a quarter of the small
/// size's width, so they pick that size at any pixel ratio. The real dimensions prevent layout
/// shift while it loads.
pub(super) fn photo(v: &Visit, url: &str, alt: &str, width: &str, is_lazy: bool) -> Markup {
    let id = uploaded_id(url);
    let (wide, high) = id.and_then(|id| v.host.picture_size(id)).unwrap_or((800, 800));
    html! {
        img src=(url) alt=(alt) width=(wide) height=(high) loading=[is_lazy.then_some("lazy")]
            srcset=[id.map(|_| format!("{} 800w, {url} 1600w", small(url)))]
            sizes=[id.map(|_| format!("(max-width: 30rem) 200px, (max-height: 30rem) 200px, {width}"))];
    }
}
