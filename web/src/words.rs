//! The words of the API (states, roles, names of fields) as people read them.

use std::collections::HashMap;
use std::sync::LazyLock;

use maud::{Markup, html};

use crate::visit::Visit;

/// Lines are `word = Korean`, or `word = Korean | English` if the word itself will not do.
static WORDS: LazyLock<HashMap<&str, &str>> = LazyLock::new(|| {
    include_str!("../locales/words.txt").lines().filter_map(|line| line.split_once(" = ")).collect()
});

/// A word in the visitor's language. One that is not listed is spelled out: `sold_out` is "Sold out".
pub(super) fn word(v: &Visit, name: &str) -> String {
    let mut text = listed(v, name).map_or_else(|| name.replace(['_', '.'], " "), str::to_owned);
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}

/// The words for a name, if it is listed in the visitor's language.
pub(super) fn listed(v: &Visit, name: &str) -> Option<&'static str> {
    WORDS.get(name)?.split(" | ").nth(usize::from(!v.is_korean))
}

/// A state, in its colour.
pub(super) fn badge(v: &Visit, state: &str) -> Markup {
    html! { span.state.{ "is-" (state) } { (word(v, state)) } }
}
