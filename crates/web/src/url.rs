//! Builds the URLs of pages.

pub(super) const SITEMAP: &str = "/sitemap.xml";

/// Percent-encodes text for a URL.
pub(super) fn encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// Returns the URL path of the storefront page for a sale or product id.
pub(super) fn page_of(target: &str) -> String {
    let folder = if is_sale(target) { "sales" } else { "products" };
    format!("/{folder}/{}", encode(target))
}

/// Appends `?variant=` to a page's URL if a variant is given.
pub(super) fn with_variant(page: &str, variant: Option<&str>) -> String {
    variant.map_or_else(|| page.to_owned(), |id| format!("{page}?variant={}", encode(id)))
}

/// Adds an access code to a page's URL as the query parameter `code`, if one is given.
pub(super) fn with_code(page: String, code: Option<&str>) -> String {
    code.map(|code| with(&page, "code", code)).unwrap_or(page)
}

/// Appends a query parameter to a URL, encoding its value.
pub(super) fn with(page: &str, name: &str, value: &str) -> String {
    format!("{page}{}{name}={}", if page.contains('?') { '&' } else { '?' }, encode(value))
}

/// Returns whether this is the path of a sale's or product's `embed` page, which other sites may
/// show in a frame.
pub(super) fn is_embedded(path: &str) -> bool {
    let rest = path.strip_prefix("/sales/").or_else(|| path.strip_prefix("/products/"));
    rest.and_then(|it| it.split_once('/')).is_some_and(|it| it.1 == "embed")
}

/// Returns whether this is the path of a preview page, on which staff see a draft.
pub(super) fn is_preview(path: &str) -> bool {
    path.trim_end_matches('/').ends_with("/preview")
}

/// Returns the URL of the login page, which then redirects to `next`.
pub(super) fn login(next: &str) -> String {
    format!("/login?next={}", encode(next))
}

/// Returns the URL path of a waitlist entry's waiting room.
pub(super) fn place(id: &str) -> String {
    format!("/places/{}", encode(id))
}

/// Returns the URL path of an order's storefront page.
pub(super) fn order(id: &str) -> String {
    format!("/orders/{}", encode(id))
}

/// Whether this is the id of a sale, and not of a product.
pub(super) fn is_sale(target: &str) -> bool {
    target.starts_with("sal_")
}

/// Returns whether the page at this path is built from API calls and is the same for every visitor:
/// the home page, the sitemap, and the public pages of sales and products.
pub(super) fn is_shared(path: &str) -> bool {
    let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
    matches!(
        parts[..],
        ["" | "sitemap.xml"]
            | ["sales" | "products", _]
            | ["sales" | "products", _, "embed"]
            | ["sales", _, "draw"]
    )
}

/// Returns the media type if the path is `robots.txt` or `sitemap.xml`, and `None` otherwise.
pub(super) fn crawler_media(path: &str) -> Option<&'static str> {
    match path.trim_matches('/') {
        "robots.txt" => Some("text/plain; charset=utf-8"),
        "sitemap.xml" => Some("application/xml; charset=utf-8"),
        _ => None,
    }
}

/// Returns whether the cached page at this path does not depend on the query string. This is true
/// for legal pages, `robots.txt` and `sitemap.xml`.
pub(super) fn ignores_query(path: &str) -> bool {
    path.starts_with("/legal/") || crawler_media(path).is_some()
}
