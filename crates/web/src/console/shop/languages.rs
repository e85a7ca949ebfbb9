//! The languages of the storefront: a main one, and a checkbox for each further one.

use firstcome_i18n::{Locale, text};
use maud::{Html, html};
use serde_json::{Value, json};

use crate::visit::Visit;

const MAIN: &str = "main_language";

fn checkbox_name(locale: Locale) -> String {
    format!("language_{}", locale.tag())
}

/// Returns the tags of the languages that the shop offers now, the main one first.
pub(super) fn offered(v: &Visit) -> Value {
    json!(v.shop.languages.iter().map(|locale| locale.tag()).collect::<Vec<_>>())
}

/// Returns the language tags in the submitted form, the main one first, or `None` if the form has no
/// languages.
pub(super) fn entered(v: &Visit) -> Option<Vec<&'static str>> {
    let main = Locale::from_tag(v.form_value(MAIN))?;
    let mut others: Vec<_> = Locale::all()
        .filter(|it| *it != main && v.form().contains_key(&checkbox_name(*it)))
        .collect();
    // Languages that the shop already offers keep their order.
    others.sort_by_key(|locale| {
        v.shop.languages.iter().position(|it| it == locale).unwrap_or(usize::MAX)
    });
    Some([main].into_iter().chain(others).map(Locale::tag).collect())
}

/// Renders the inputs for the shop's main language and its other languages. They show the submitted
/// values if `keeps_typed` is set and the form has any, and otherwise the stored ones.
pub(super) fn inputs(v: &Visit, keeps_typed: bool) -> Html {
    let typed = if keeps_typed { entered(v) } else { None };
    let tags =
        typed.unwrap_or_else(|| v.shop.languages.iter().map(|locale| locale.tag()).collect());
    let name = |locale: Locale| {
        html! {
            (text!(locale, "language-name"))
            @if let Some((_, region)) = locale.tag().split_once('-') { " (" (region) ")" }
        }
    };
    html! { div.fields {
        div.field { label { span { (text!(v, "console-shop-main-language")) }
            select name=(MAIN) { @for locale in Locale::all() {
                option value=(locale.tag()) lang=(locale.tag()) selected[tags.first() == Some(&locale.tag())] { (name(locale)) }
            } }
        } }
        fieldset.scopes {
            legend { (text!(v, "console-shop-other-languages")) }
            @for locale in Locale::all() { label.check lang=(locale.tag()) {
                input type="checkbox" name=(checkbox_name(locale)) value="true" checked[tags.iter().skip(1).any(|tag| *tag == locale.tag())];
                (name(locale))
            } }
        }
    } }
}
