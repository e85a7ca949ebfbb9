//! Basic values, such as money and time.

use firstcome_domain::kernel::value::*;

#[test]
fn text_is_trimmed_and_normalised_and_is_rejected_if_blank_or_too_long() {
    assert_eq!(clean_text("\u{3000} a \u{a0}", 10, false).as_deref(), Some("a"));
    assert_eq!(clean_text("  caf\u{65}\u{301} ", 10, false).as_deref(), Some("caf\u{e9}"));
    assert_eq!(clean_text("   ", 10, false), None);
    assert_eq!(clean_text("a\u{0}b", 10, false), None);
    assert_eq!(clean_text("a\nb", 10, false), None);
    assert_eq!(clean_text("a\nb", 10, true).as_deref(), Some("a\nb"));
    assert_eq!(clean_text(&"x".repeat(11), 10, false), None);
}

/// Regression test: a product name could be invisible, or reverse the price shown after it.
#[test]
fn invisible_text_and_bidi_controls_are_rejected() {
    for text in ["\u{200b}", "\u{3164}", "\u{2800}\u{2800}", "\u{feff}", "a\u{202e}b", "\u{2066}a"]
    {
        assert_eq!(clean_text(text, 10, false), None, "{text:?}");
        assert!(!is_text(text, 10, false), "{text:?}");
    }
    let family = "\u{1f468}\u{200d}\u{1f469}\u{200d}\u{1f467}";
    assert!(is_text(family, 10, false), "joiners are part of what can be seen");
}

#[test]
fn text_validation_does_not_depend_on_the_unicode_version() {
    for text in ["e\u{301}", "\u{3000}a", "a\u{a0}"] {
        assert!(is_text(text, 2, false), "{text:?}");
        assert_ne!(clean_text(text, 2, false).as_deref(), Some(text));
    }
    assert!(!is_text(" a", 2, false));
    assert!(!is_text("a ", 2, false));
}

#[test]
fn the_text_length_limit_counts_korean_characters_not_bytes() {
    let name = "\u{d55c}".repeat(50);
    assert_eq!(clean_text(&name, 50, false), Some(name));
}

#[test]
fn a_currency_code_must_be_three_uppercase_letters() {
    assert!(Currency::new("KRW").is_some());
    for bad in ["krw", "KR", "KRWX", "K1W", ""] {
        assert!(Currency::new(bad).is_none(), "{bad}");
    }
}
