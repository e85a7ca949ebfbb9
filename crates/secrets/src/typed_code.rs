//! Codes that people copy by hand: Crockford's base 32, in groups of four.

/// Crockford's base 32 alphabet, which omits `i`, `l`, `o` and `u`.
const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
const GROUP_CHARS: usize = 4;

/// Encodes the low five bits of each byte as one character, in groups separated by hyphens.
pub(crate) fn spell(bytes: &[u8]) -> String {
    let letter = |byte: &u8| char::from(ALPHABET[usize::from(byte % 32)]);
    let groups = bytes.chunks(GROUP_CHARS).map(|group| group.iter().map(letter).collect());
    groups.collect::<Vec<String>>().join("-")
}

/// Normalizes a code that a user typed: removes spaces and hyphens, converts it to lower case, and
/// reads `o` as 0, and `i` and `l` as 1.
pub(crate) fn normalize(typed: &str) -> String {
    let plain = |c: char| match c.to_ascii_lowercase() {
        'o' => '0',
        'i' | 'l' => '1',
        other => other,
    };
    firstcome_input::code::ungrouped(typed).chars().map(plain).collect()
}
