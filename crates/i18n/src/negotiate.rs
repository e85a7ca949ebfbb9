//! Language negotiation (RFC 9110, section 12.5.4).

use crate::Locale;

impl Locale {
    /// The language that an `Accept-Language` value prefers, by weight and then by order, if the
    /// catalogue has any that it names.
    pub fn negotiate(accept_language: &str) -> Option<Self> {
        let ranges = accept_language.split(',').filter_map(|range| {
            let mut parts = range.split(';').map(str::trim);
            let locale = Self::from_tag(parts.next()?)?;
            let weight = parts.find_map(|part| part.strip_prefix(['q', 'Q'])?.strip_prefix('='));
            let weight: f32 = weight.map_or(Some(1.0), |weight| weight.parse().ok())?;
            // A weight of 0 means "not acceptable".
            (weight > 0.0).then_some((locale, weight))
        });
        ranges.reduce(|best, next| if next.1 > best.1 { next } else { best }).map(|best| best.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn language_follows_weight_then_order() {
        for (sent, expected) in [
            ("ko", Some("ko")),
            ("KO-kr,ko;q=0.9,en;q=0.8", Some("ko")),
            ("ko-Kore-KR", Some("ko")),
            ("en, ko", Some("en")),
            ("ko, en", Some("ko")),
            ("tlh, ko;q=0.1", Some("ko")),
            ("en;q=0.5, ko; q=0.9", Some("ko")),
            ("en;q=0.9, ko ;Q=0.5", Some("en")),
            ("ko;q=0", None),
            ("ko;q=0, en", Some("en")),
            ("ko;q=x", None),
            ("tlh", None),
            ("*", None),
            ("", None),
        ] {
            assert_eq!(Locale::negotiate(sent).map(Locale::tag), expected, "{sent}");
        }
    }
}
