//! Trims and normalises the blanks in typed, pasted or saved text.

/// Trims white space and invisible characters from both ends of a text.
pub fn trim(text: &str) -> &str {
    text.trim_matches(is_blank)
}

/// Returns the trimmed text, or `None` if nothing is left: an empty optional field counts as
/// absent.
pub fn filled(text: &str) -> Option<&str> {
    Some(trim(text)).filter(|text| !text.is_empty())
}

/// Returns whether a character is white space of any kind, or invisible.
pub fn is_blank(c: char) -> bool {
    // The Hangul fillers and the empty Braille pattern look like a space.
    c.is_whitespace() || is_invisible(c) || matches!(c, '\u{2800}' | '\u{3164}' | '\u{ffa0}')
}

/// Returns whether a character takes no room: a soft hyphen, a zero-width space or joiner, a mark
/// of writing direction, or a byte order mark.
pub fn is_invisible(c: char) -> bool {
    matches!(
        c,
        '\u{ad}'
            | '\u{61c}'
            | '\u{180e}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{2064}'
            | '\u{2066}'..='\u{2069}'
            | '\u{feff}'
    )
}

/// Trims and normalizes a text: full-width letters and digits, spaces, dashes and apostrophes
/// become ASCII, and invisible characters are dropped.
///
/// This does less than Unicode's NFKC, which would turn `10²` into `102`.
pub fn fold(text: &str) -> String {
    let shifted = |c: char, from: char, to: char| {
        char::from_u32(u32::from(c) - u32::from(from) + u32::from(to)).unwrap_or(c)
    };
    let plain = |c: char| match c {
        '\u{ff01}'..='\u{ff5e}' => shifted(c, '\u{ff01}', '!'),
        // Arabic and Persian digits, with their decimal and thousands separators.
        '\u{660}'..='\u{669}' => shifted(c, '\u{660}', '0'),
        '\u{6f0}'..='\u{6f9}' => shifted(c, '\u{6f0}', '0'),
        '\u{66b}' => '.',
        '\u{66c}' | '\u{2bc}' | '\u{2018}' | '\u{2019}' => '\'',
        '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
        '\u{223c}' | '\u{301c}' => '~',
        '\u{ffe1}' => '£',
        '\u{ffe5}' => '¥',
        '\u{ffe6}' => '₩',
        // Keep tabs and line breaks, because they separate two values. Other white space becomes a plain
        // space.
        _ if is_blank(c) && !c.is_control() => ' ',
        _ => c,
    };
    trim(text).chars().filter(|c| !is_invisible(*c)).map(plain).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whitespace_and_invisible_characters_are_trimmed_from_the_ends_only() {
        assert_eq!(trim("\u{feff}\u{a0}\u{202a} a\u{200b} b\u{3000}\u{202c}\r\n"), "a\u{200b} b");
        assert_eq!((filled("\u{200b} \u{3164}"), filled(" a ")), (None, Some("a")));
    }

    #[test]
    fn normalizing_text_converts_unicode_digits_to_ascii_but_not_superscripts_or_fractions() {
        assert_eq!(fold(" ￦１２，０\u{200b}００\u{202f}Ａ\u{2013}٣ "), "₩12,000 A-3");
        assert_eq!(fold("10²\t½①"), "10²\t½①");
    }
}
