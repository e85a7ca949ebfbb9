//! Helpers for translated texts that need more than `text!`: labels for the API's statuses, roles and
//! fields, and texts that contain markup.

use maud::{Html, html};

use crate::visit::Visit;

/// The placeholder in a translated text that [`fill`] replaces with markup. Pass it as an argument to
/// `text!`.
pub(super) const SLOT: &str = "\u{fffc}";

/// Escapes a translated text, and replaces the [`SLOT`] placeholder in it with `markup`. Each
/// translation can thus put the markup where its word order needs it.
pub(super) fn fill(text: &str, markup: &Html) -> Html {
    html! { @for (index, part) in text.split(SLOT).enumerate() { @if index > 0 { (markup) } (part) } }
}

/// Returns the translated label of a status, role or field. A name without a translation is converted to
/// words, so `on_hold` becomes "On hold".
pub(super) fn word(v: &Visit, name: impl AsRef<str>) -> String {
    let name = name.as_ref();
    lookup(v, name).unwrap_or_else(|| {
        let mut text = name.replace(['_', '.'], " ");
        if let Some(first) = text.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        text
    })
}

/// Returns the translated label of a status, role or field, or `None` if the message catalogue has
/// none.
pub(super) fn lookup(v: &Visit, name: &str) -> Option<String> {
    v.locale.lookup(&format!("word-{}", name.replace('.', "-")), None)
}

/// Renders a status as a coloured badge with its translated label.
pub(super) fn badge(v: &Visit, state: impl AsRef<str>) -> Html {
    let state = state.as_ref();
    html! { span.state.{ "is-" (state) } { (word(v, state)) } }
}
