//! Chooses the language for a request.

use firstcome_i18n::Locale;
use http::{HeaderMap, Uri, header};

use crate::profile::Profile;

/// Chooses a request's language: from `?lang=`, else the buyer's saved choice. If there is neither,
/// or the shop does not offer that language, `Accept-Language` picks among the shop's languages.
/// The console and setup pages follow only the browser.
pub(crate) fn of(shop: &Profile, uri: &Uri, headers: &HeaderMap, chosen: Option<&str>) -> Locale {
    let accepted = headers.get(header::ACCEPT_LANGUAGE).and_then(|it| it.to_str().ok());
    let accepted = accepted.unwrap_or_default();
    if ["/console", "/setup"].iter().any(|it| uri.path().starts_with(it)) {
        let languages: Vec<_> = Locale::all().filter(|it| *it == it.base()).collect();
        return Locale::among(&languages, accepted);
    }
    let linked = uri.query().and_then(|all| all.split('&').find_map(|it| it.strip_prefix("lang=")));
    match linked.or(chosen).and_then(|tag| offered(shop, tag)) {
        Some(one) => Locale::among(&[one], accepted),
        None => Locale::among(&shop.languages, accepted),
    }
}

/// Returns the shop's locale for a language tag, ignoring the region, or `None` if the shop does
/// not offer it.
pub(crate) fn offered(shop: &Profile, tag: &str) -> Option<Locale> {
    let wanted = Locale::from_tag(tag)?.base();
    shop.languages.iter().copied().find(|it| it.base() == wanted)
}
