//! The form that changes the language.

use firstcome_api_types::me::ProfileChange;
use firstcome_api_types::op;
use firstcome_i18n::{Locale, text};
use http::Method;
use maud::{Markup, html};

use crate::error::PageError;
use crate::page::Page;
use crate::url;
use crate::visit::Visit;
use crate::visit::language::offered;

/// A button for each language, if the shop has several.
pub(crate) fn buttons(v: &Visit, current: Locale, class: &str) -> Markup {
    // A shared page may repeat only what is in its cache key.
    let here = if v.method() == Method::POST {
        v.next_without_code()
    } else if v.path().starts_with("/legal/") {
        v.path().to_owned()
    } else {
        let kept: &[&str] = if url::is_shared(v.path()) { &[] } else { &["next"] };
        let query = v.query_string(&["q", "cursor", "variant"]) + &v.query_string(kept);
        format!("{}{}", v.path(), query.replacen('&', "?", 1))
    };
    html! { @if v.shop.languages.len() > 1 {
        form.(class) method="post" action=(url::with("/language", "next", &here)) {
            @for locale in &v.shop.languages {
                button.quiet name="language" value=(locale.tag()) lang=(locale.tag())
                    aria-pressed=(locale.base() == current.base()) { (text!(*locale, "language-name")) }
            }
        }
    } }
}

/// Saves the language in a cookie. If the buyer is logged in, their mail switches to it too.
pub(crate) async fn choose(v: &Visit) -> Result<Page, PageError> {
    let chosen = offered(&v.shop, v.form_value("language")).ok_or(PageError::NotFound)?;
    v.cookies.lock().keep_language(chosen.tag());
    let language = Some(Locale::among(&[chosen], v.locale.tag()).tag().to_owned());
    if v.tokens().refresh.is_some() && v.shop.offers_field(op::update_me::OPERATION, "language") {
        let change = ProfileChange { name: None, phone: None, language };
        match v.send(op::update_me(&change)).await {
            Ok(_) | Err(PageError::Unauthenticated) => {}
            Err(error) => return Err(error),
        }
    }
    // The browser may keep the page in the old language for another second.
    Ok(Page::Redirect(url::with(&v.next(), "lang", chosen.tag())))
}
