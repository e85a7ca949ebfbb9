//! Guesses the cause of a syntax error in `cluster.toml` from a list of common mistakes, because the
//! TOML parser reports only what it expected to find.

use firstcome_input::blank;

pub(super) const BACKSLASH: &str = "a backslash between double quotes starts an escape: write paths with /, as in \"/etc/firstcome\"";

/// Guesses the cause of the TOML syntax error at byte `at`, such as curly quotes or a backslash.
/// Returns `None` if the line has no known mistake.
pub(super) fn cause(text: &str, at: usize) -> Option<String> {
    let (before, after) = text.split_at(text.floor_char_boundary(at));
    let start = before.rfind('\n').map_or(0, |end| end + 1);
    let line = &text[start..before.len() + after.find('\n').unwrap_or(after.len())];
    let (bare, has_backslash) = outside_strings(line);
    if bare.contains(['\u{2018}', '\u{2019}', '\u{201c}', '\u{201d}', '\u{201e}']) {
        return Some("the line has curly quotes: use straight ones (\")".to_owned());
    }
    if let Some(odd) = bare.chars().find(|c| !c.is_ascii() && blank::is_blank(*c)) {
        return Some(format!(
            "the line has a no-break space or an invisible character (U+{:04X}): use a plain space",
            u32::from(odd)
        ));
    }
    let is_capital_flag = |word: &str| matches!(word, "True" | "TRUE" | "False" | "FALSE");
    if has_backslash {
        Some(BACKSLASH.to_owned())
    } else if bare.split([' ', '\t', '=', ',', '}']).any(is_capital_flag) {
        Some("write true and false in lower case".to_owned())
    } else if bare.trim_start().starts_with([';', '/']) {
        Some("a comment starts with #".to_owned())
    } else {
        None
    }
}

/// Returns whether a parsed string looks like a Windows path whose backslash TOML read as an
/// escape: a drive letter, a colon and a control character, as from `"C:\temp"`.
pub(super) fn is_escaped_path(value: &str) -> bool {
    matches!(value.as_bytes(), [drive, b':', next, ..]
        if drive.is_ascii_alphabetic() && next.is_ascii_control())
}

/// Returns a TOML line without its strings and its comment, and whether a double-quoted string has
/// a backslash. The text of an unclosed string is kept, because its closing quote may be a curly
/// one.
fn outside_strings(line: &str) -> (String, bool) {
    let mut bare = String::new();
    let mut has_backslash = false;
    let mut rest = line;
    while let Some(at) = rest.find(['"', '\'', '#']) {
        let mark = &rest[at..=at];
        let after = &rest[at + 1..];
        bare.push_str(&rest[..at]);
        if mark == "#" {
            return (bare, has_backslash);
        }
        let (string, next) = after.split_once(mark).unwrap_or(("", after));
        has_backslash |= mark == "\"" && string.contains('\\');
        rest = next;
    }
    (bare + rest, has_backslash)
}
