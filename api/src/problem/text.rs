//! The title and detail of each error code, from `crates/i18n/locales/*/problems.ftl`.
//!
//! Most responses during a busy sale are errors, so each text is formatted once and then borrowed.

use std::sync::LazyLock;

use firstcome_i18n::Locale;

use super::Code;

/// The title and detail text of one error code in one language.
pub(super) struct Text {
    pub(super) title: String,
    pub(super) detail: String,
}

/// The problem texts, indexed by locale and then by error code.
static TEXTS: LazyLock<Vec<Vec<Text>>> = LazyLock::new(|| {
    let texts = |locale: Locale| {
        let text = |code, part| locale.format(&message_id(code, part), None);
        let both = |&code: &Code| Text { title: text(code, "title"), detail: text(code, "detail") };
        Code::ALL.iter().map(both).collect()
    };
    Locale::all().map(texts).collect()
});

impl Text {
    pub(super) fn of(code: Code, locale: Locale) -> &'static Self {
        &TEXTS[locale.index()][code.index()]
    }
}

fn message_id(code: Code, part: &str) -> String {
    format!("problem-{}-{part}", code.as_str())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// The catalogue's own tests compare the other languages with English.
    #[test]
    fn the_english_messages_cover_every_error_code_and_have_no_unused_entries() {
        let lines = include_str!("../../../crates/i18n/locales/en/problems.ftl").lines();
        let ids = lines.filter_map(|line| Some(line.split_once(" =")?.0.to_owned()));
        let found: BTreeSet<_> = ids.collect();
        let both = |&code: &Code| ["title", "detail"].map(|part| message_id(code, part));
        let expected: BTreeSet<_> = Code::ALL.iter().flat_map(both).collect();
        let odd: Vec<_> = found.symmetric_difference(&expected).collect();
        assert!(odd.is_empty(), "missing or unused: {odd:?}");
    }

    #[test]
    fn every_error_code_has_a_translated_title_and_detail() {
        let korean = Locale::from_tag("ko").unwrap();
        for &code in Code::ALL {
            let Text { title, detail } = Text::of(code, korean);
            assert!(!title.is_ascii() && !detail.is_ascii(), "{code:?}");
        }
        let text = Text::of(Code::PaymentMethodMissing, Locale::ENGLISH);
        assert_eq!(text.title, "No payment method");
        assert_eq!(text.detail, "Choose a provider first: POST /v1/orders/{id}/payments.");
    }
}
