//! The language of a visit.

use firstcome_i18n::Locale;
use http::{HeaderMap, Uri, header};

use crate::profile::Profile;

/// `?lang=` comes first, then what the buyer chose, then the browser. The console has its own languages.
pub(crate) fn of(shop: &Profile, uri: &Uri, headers: &HeaderMap, chosen: Option<&str>) -> Locale {
    let accepted = headers.get(header::ACCEPT_LANGUAGE).and_then(|it| it.to_str().ok());
    let accepted = accepted.unwrap_or_default();
    if ["/console", "/setup"].iter().any(|it| uri.path().starts_with(it)) {
        return Locale::among(&Locale::offered(&[]), accepted);
    }
    let linked = uri.query().and_then(|all| all.split('&').find_map(|it| it.strip_prefix("lang=")));
    match linked.or(chosen).and_then(|tag| offered(shop, tag)) {
        Some(one) => Locale::among(&[one], accepted),
        None => Locale::among(&shop.languages, accepted),
    }
}

pub(crate) fn offered(shop: &Profile, tag: &str) -> Option<Locale> {
    let wanted = Locale::from_tag(tag)?.base();
    shop.languages.iter().copied().find(|it| it.base() == wanted)
}
