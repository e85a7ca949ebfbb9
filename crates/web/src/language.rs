//! The form that changes the language.

use firstcome_api_types::me::ProfileChange;
use firstcome_api_types::op;
use firstcome_i18n::{Locale, text};
use http::Method;
use maud::{Html, html};

use crate::error::PageError;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::visit::language::offered;

/// Renders a button for each of the shop's languages, if it has several. Renders nothing on the setup
/// page, which, like the console, always uses the browser's language.
pub(crate) fn buttons(v: &Visit, current: Locale, class: &str) -> Html {
    html! { @if v.shop.languages.len() > 1 && v.path() != "/setup" {
        form.(class) method="post" action=(url::with("/language", "next", &here(v))) {
            @for locale in &v.shop.languages {
                button.quiet name="language" value=(locale.tag()) lang=(locale.tag())
                    aria-pressed=(locale.base() == current.base()) { (text!(*locale, "language-name")) }
            }
        }
    } }
}

/// Returns the URL to go back to after a language change: the current page with the query
/// parameters that it needs, but without `lang`. After a POST, returns the form's next page, or the
/// same step of a login or sign-up.
fn here(v: &Visit) -> String {
    let path = v.path();
    if v.method() == Method::POST {
        let is_login =
            matches!(path, "/login" | "/login/code" | "/login/code-session" | "/sign-up");
        return if is_login { url::with(path, "next", &v.next()) } else { v.next() };
    }
    if url::ignores_query(path) {
        return path.to_owned();
    }
    if url::is_shared(path) {
        // A cached page is shared between visitors, so its links may carry only the query parameters
        // that are part of its cache key. Adding the visitor's presale access code is still safe,
        // because a page requested with a code is never cached.
        let query = v.query_string(&["q", "cursor", "variant"]).replacen('&', "?", 1);
        return url::with_code(format!("{path}{query}"), v.access_code().as_deref());
    }
    let pairs = form_urlencoded::parse(v.uri().query().unwrap_or_default().as_bytes());
    let kept = pairs.filter(|(name, _)| name != "lang");
    kept.fold(path.to_owned(), |page, (name, value)| url::with(&page, &url::encode(&name), &value))
}

/// Saves the submitted language in a cookie, and redirects back. For a logged-in buyer, also saves
/// it in their account, so that their mail uses it. Returns 404 if the shop does not offer the
/// language. Fails if the account cannot be updated, unless that is because the login has ended.
pub(crate) async fn choose(v: &Visit) -> Result<Page, PageError> {
    let chosen = offered(&v.shop, v.form_value("language")).ok_or(PageError::NotFound)?;
    v.cookies.lock().keep_language(chosen.tag());
    let language = Some(Locale::among(&[chosen], v.locale.tag()).tag().to_owned());
    if v.tokens().refresh.is_some() {
        let change = ProfileChange { name: None, phone: None, language };
        match v.send(op::update_me(&change)).await {
            Ok(_) | Err(PageError::Unauthenticated) => {}
            Err(error) => return Err(error),
        }
    }
    // Add `lang` to the URL, because the browser may have the page cached in the old language for
    // another second.
    Ok(Page::Redirect(url::with(&v.next(), "lang", chosen.tag())))
}
