//! Language negotiation (RFC 9110, section 12.5.4).

use crate::Locale;

impl Locale {
    /// Returns the most preferred language in an `Accept-Language` value that has translations, going by
    /// weight and then by order. Returns `None` if there is none.
    pub fn negotiate(accept_language: &str) -> Option<Self> {
        Self::best(accept_language, Some)
    }

    /// Returns the locales for a shop's configured language tags, or English and Korean if none is
    /// known.
    pub fn offered(tags: &[String]) -> Vec<Self> {
        let named: Vec<_> = tags.iter().filter_map(|tag| Self::from_tag(tag)).collect();
        if named.is_empty() {
            ["en", "ko"].into_iter().filter_map(Self::from_tag).collect()
        } else {
            named
        }
    }

    /// Picks the offered language that best matches an `Accept-Language` value, or else the first. If
    /// the reader asks for a regional variant of an offered language, that variant is returned. Returns
    /// English if `offered` is empty.
    pub fn among(offered: &[Self], accept_language: &str) -> Self {
        let within = |wanted: Self| {
            let own = offered.iter().find(|it| it.base() == wanted.base())?;
            Some(if wanted == wanted.base() { *own } else { wanted })
        };
        Self::best(accept_language, within)
            .or_else(|| offered.first().copied())
            .unwrap_or(Self::ENGLISH)
    }

    /// Returns the locale with the highest weight in an `Accept-Language` value. `within` maps each
    /// requested locale to a supported one, or to `None` to skip it. The first of equal weights
    /// wins. Returns `None` if no supported locale has a weight above 0.
    fn best(accept_language: &str, within: impl Fn(Self) -> Option<Self>) -> Option<Self> {
        let ranges = accept_language.split(',').filter_map(|range| {
            let mut parts = range.split(';').map(str::trim);
            let locale = within(Self::from_tag(parts.next()?)?)?;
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
    fn negotiation_picks_an_offered_language_and_the_closest_regional_variant() {
        for (tags, sent, expected) in [
            ("", "de", "en"),
            ("", "de, ko;q=0.1", "ko"),
            ("", "en-GB", "en-GB"),
            ("", "en-nz", "en-AU"),
            ("de", "en-GB, en", "de"),
            ("de en", "", "de"),
            ("de en", "de-AT;q=0.1, en-IE", "en-GB"),
            ("de en-GB", "en", "en-GB"),
        ] {
            let offered = Locale::offered(&tags.split(' ').map(str::to_owned).collect::<Vec<_>>());
            assert_eq!(Locale::among(&offered, sent).tag(), expected, "{tags}: {sent}");
        }
    }

    #[test]
    fn the_language_is_chosen_by_q_value_and_then_by_header_order() {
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
