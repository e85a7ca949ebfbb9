//! Normalizes codes, ids and tokens that people have pasted with stray white space or invisible
//! characters, or in the wrong case. Text that needs no change is returned without a copy.

use std::borrow::Cow;

use crate::blank;

/// The length of an id after its prefix.
const ID_CHARS: usize = 26;

/// Removes all white space and invisible characters from a token or code, and converts full-width
/// forms and dashes to ASCII. Keeps its case.
pub fn tidy(text: &str) -> Cow<'_, str> {
    if text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Cow::Borrowed(text);
    }
    let mut code = blank::fold(text);
    code.retain(|c| !blank::is_blank(c));
    Cow::Owned(code)
}

/// Normalizes a code, such as that of a country or a currency: removes white space and invisible
/// characters, and converts it to upper case.
pub fn capitals(text: &str) -> Cow<'_, str> {
    let code = tidy(text);
    if has_lower_case(&code) { Cow::Owned(code.to_ascii_uppercase()) } else { code }
}

/// Returns a code that people write in groups, such as `123 456` or `abcd-efgh`, without its
/// separators.
pub fn ungrouped(text: &str) -> String {
    tidy(text).replace('-', "")
}

/// Normalizes a pasted id to a lower-case prefix such as `ord_` and 26 capitals or digits, without
/// quotes or `#`. Other text, such as an order number, only has its blanks removed and full-width
/// forms converted.
pub fn id(text: &str) -> Cow<'_, str> {
    let text = tidy(text);
    let bare = text.trim_matches(['"', '\'', '`', '#']);
    let Some((kind, rest)) = bare.split_once('_') else { return text };
    let is_id = kind.len() == 3 && rest.len() == ID_CHARS;
    let is_clean = bare.len() == text.len()
        && kind.bytes().all(|byte| byte.is_ascii_lowercase())
        && !has_lower_case(rest);
    if !is_id || is_clean {
        return text;
    }
    Cow::Owned(format!("{}_{}", kind.to_ascii_lowercase(), rest.to_ascii_uppercase()))
}

fn has_lower_case(text: &str) -> bool {
    text.bytes().any(|byte| byte.is_ascii_lowercase())
}

/// Strips the quoting from `="0123"`, `"0123"` or `'0123`, which makes a spreadsheet keep digits as
/// text. Returns `None` if the text is not quoted that way.
pub(crate) fn unwrapped(text: &str) -> Option<&str> {
    let quoted = text.strip_prefix('=').unwrap_or(text).strip_prefix('"');
    let quoted = quoted.and_then(|rest| rest.strip_suffix('"'));
    let marked = || text.strip_prefix('\'').map(|rest| rest.trim_end_matches('\''));
    quoted.or_else(marked).map(str::trim)
}

/// Returns whether a text is one or more ASCII digits.
pub(crate) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns whether a text is a number as a spreadsheet shortens it: `6.821E+11`, `6,82E+11` or
/// `7E11`. A code such as `12345E678` is not.
pub(crate) fn is_shortened(text: &str) -> bool {
    let Some((mantissa, exponent)) = text.split_once(['E', 'e']) else { return false };
    let mantissa = mantissa.trim_start_matches(['+', '-']).trim_end();
    let (whole, fraction) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
    let power = exponent.trim_start_matches(['+', '-']);
    let is_number = is_digits(whole) && (fraction.is_empty() || is_digits(fraction));
    let is_marked = exponent.starts_with('+') || whole.len() < mantissa.len();
    is_number && is_digits(power) && (is_marked || (whole.len() == 1 && power.len() <= 2))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "ord_01JD9XK3VQZ6T8M2N4P5R7S9WA";

    #[test]
    fn pasted_ids_are_normalized_to_one_canonical_form() {
        assert!(matches!(id(ID), Cow::Borrowed(ID)));
        for pasted in [
            ID.to_lowercase(),
            ID.to_uppercase(),
            format!(" {ID}\r\n"),
            format!("\u{feff}\u{202a}{ID}\u{202c}\u{a0}"),
            format!("\"{ID}\""),
            ID.replace("VQ", "V\n\u{ff31}"),
        ] {
            assert_eq!(id(&pasted), ID, "{pasted:?}");
        }
        for other in ["", "stripe", "#k0f3qz", "ord_short", "swagger-ui.css", "a\0b"] {
            assert_eq!(id(other), other);
        }
    }

    #[test]
    fn whitespace_is_stripped_from_pasted_codes_and_the_case_of_tokens_is_preserved() {
        assert_eq!(tidy(" aB-c_\r\n d\u{200b}"), "aB-c_d");
        assert_eq!(capitals("\u{ff4b}r "), "KR");
        assert_eq!(ungrouped("\u{ff11}23\u{2011}456\n"), "123456");
    }
}
