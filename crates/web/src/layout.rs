//! The HTML document around every page: head, header, navigation and footer.

use bytes::Bytes;
use firstcome_i18n::text;
use maud::{DOCTYPE, Html, html};

use crate::page::{HtmlPage, Preview};
use crate::visit::Visit;
use crate::{assets, closed, console, picture, store, url};

/// Renders the complete HTML document for a page, in the layout of the storefront or the console.
pub(super) fn document(v: &Visit, shown: &HtmlPage) -> Bytes {
    let is_console = v.home() == "/console";
    let is_embedded = url::is_embedded(v.path());
    let logo = v.shop.details.logo_url.as_deref().map(picture::small);
    let look = (!is_console).then_some(&v.shop.details);
    let page = html! {
        (DOCTYPE)
        html lang=(v.locale.tag()) data-scheme=[look.and_then(|it| it.color_scheme.as_ref())]
            data-typeface=[look.and_then(|it| it.typeface.as_ref())] data-corners=[look.and_then(|it| it.corners.as_ref())] {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (shown.title) @if shown.title != v.shop.name { " · " (v.shop.name) } }
                link rel="icon" href=(logo.unwrap_or_else(|| assets::icon_path(v.shop.accent)));
                @if let Some(preview) = &shown.preview { (link_preview(v, &shown.title, preview)) }
                link rel="stylesheet" href=(assets::path("shop.css"));
                @if let Some(accent) = v.shop.accent { link rel="stylesheet" href=(assets::accent_path(accent)); }
                @if let Some(color) = look.and(v.shop.background) { link rel="stylesheet" href=(assets::path(&format!("{color}.page.css"))); }
                script type="module" src=(assets::path("shop.js")) {}
                @if is_console {
                    link rel="stylesheet" href=(assets::path("console.css"));
                    script type="module" src=(assets::path("charts.js")) {}
                    script type="module" src=(assets::path("console.js")) {}
                }
                @if let Some(seconds) = shown.refresh_seconds {
                    noscript { meta http-equiv="refresh" content={ (seconds) @if let Some(to) = &shown.refresh_to { "; url=" (to) } }; }
                }
            }
            body.embedded[is_embedded] data-days=(text!(v, "countdown-days", days = "{days}", clock = "{clock}")) {
                @if !is_embedded {
                    a.skip href="#main" { (text!(v, "layout-skip-to-content")) }
                    header.top {
                        a.brand href=(v.home()) { (picture::brand(v)) }
                        @if is_console { (console::navigation(v)) } @else { (shop_navigation(v, shown)) (store::unfinished::banner(v, shown)) }
                        p #offline role="status" hidden { (text!(v, "layout-offline")) }
                    }
                }
                main #main tabindex="-1" { (closed::note(v)) (shown.body) }
                @if !is_console && !is_embedded { (store::legal::footer(v)) }
            }
        }
    };
    Bytes::from(page.into_string())
}

/// Renders a page's Open Graph tags and structured data. They need absolute URLs, so an uploaded picture
/// is left out unless the shop has configured its public `url`.
fn link_preview(v: &Visit, title: &str, preview: &Preview) -> Html {
    let image = preview.image.as_ref().or(v.shop.details.logo_url.as_ref());
    let image = image.and_then(|it| v.shop.picture_url(it));
    html! {
        meta property="og:type" content="website";
        meta property="og:site_name" content=(v.shop.name);
        meta property="og:title" content=(preview.title.as_deref().unwrap_or(title));
        @if let Some(text) = &preview.description {
            meta name="description" content=(text);
            meta property="og:description" content=(text);
        }
        @if let Some(url) = v.shop.absolute(&preview.path) {
            link rel="canonical" href=(url);
            meta property="og:url" content=(url);
        }
        @if let Some(url) = image {
            meta property="og:image" content=(url);
            meta name="twitter:card" content=(if preview.image.is_some() { "summary_large_image" } else { "summary" });
        }
        @if preview.is_unlisted { meta name="robots" content="noindex"; }
        @if let Some(data) = &preview.data {
            // Escape `<`, the only character that could end the `script` element early. In JSON it
            // occurs only inside strings, where a Unicode escape is equivalent.
            script type="application/ld+json" { (Html::from_already_escaped(data.to_string().replace('<', "\\u003c"))) }
        }
    }
}

fn shop_navigation(v: &Visit, shown: &HtmlPage) -> Html {
    let links = [
        ("/wishlist", text!(v, "common-wishlist")),
        ("/orders", text!(v, "common-my-orders")),
        ("/account", text!(v, "common-account")),
    ];
    // Omit this visitor's cart count from pages that may be cached and served to other visitors: public
    // pages, and the error pages of a failed purchase.
    let count = if shown.is_public || v.path() == "/orders" && !shown.status.is_success() {
        0
    } else {
        v.cookies.lock().count
    };
    let own = &v.shop.details.header_links;
    html! {
        nav aria-label=(text!(v, "common-shop")) {
            @for (path, label) in links {
                a href=(path) aria-current=[(path == v.path()).then_some("page")] {
                    (label) @if path == "/wishlist" { " " span.count hidden[count == 0] { @if count > 0 { (count) } } }
                }
            }
        }
        @if !own.is_empty() { nav.own aria-label=(v.shop.name) { @for link in own { a href=(link.url) { (link.label) } } } }
    }
}
