//! Finds the IBANs in a free text, such as a shop's payment instructions.

use std::ops::RangeInclusive;

use crate::blank;

const LENGTHS: RangeInclusive<usize> = 15..=34;

/// Returns each IBAN in `text` once, in capitals and without spaces. It includes IBANs with wrong check
/// digits, so that the IBAN that a buyer copies from the shop's payment instructions is always the one
/// that the shop wrote.
pub fn find_all(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for line in text.lines() {
        let line = blank::fold(line).to_ascii_uppercase();
        for part in line.split(|c: char| !c.is_ascii_alphanumeric() && c != ' ' && c != '-') {
            let words: Vec<_> = part.split([' ', '-']).filter(|it| !it.is_empty()).collect();
            let mut rest = words.as_slice();
            while !rest.is_empty() {
                let count = words_of_iban(rest);
                let iban = count.map(|count| rest[..count].concat());
                found.extend(iban.filter(|it| !found.contains(it)));
                rest = &rest[count.unwrap_or(1)..];
            }
        }
    }
    found
}

/// Formats an IBAN in groups of four characters.
pub fn grouped(iban: &str) -> String {
    let chars: Vec<_> = iban.chars().collect();
    chars.chunks(4).map(String::from_iter).collect::<Vec<_>>().join(" ")
}

/// Returns how many of the leading `words` form an IBAN, or `None` if they do not begin with one. The
/// IBAN ends where its check digits are valid. If they are valid nowhere, it ends with the last word
/// that has a digit.
fn words_of_iban(words: &[&str]) -> Option<usize> {
    let start = words.first()?.as_bytes().get(..4)?;
    if !start[..2].iter().all(u8::is_ascii_uppercase) || !start[2..].iter().all(u8::is_ascii_digit)
    {
        return None;
    }
    let has_digit = |word: &str| word.contains(|c: char| c.is_ascii_digit());
    // Some countries have a bank code of letters in the second group.
    let run = words
        .iter()
        .enumerate()
        .take_while(|(at, it)| has_digit(it) || (*at == 1 && it.len() == 4))
        .count();
    let counts = (1..=words.len().min(*LENGTHS.end()))
        .filter(|count| LENGTHS.contains(&words[..*count].concat().len()));
    // Some countries' IBANs end in letters, so the next word may still be part of the IBAN.
    let mut checked = counts
        .clone()
        .filter(|count| *count <= run || (*count == run + 1 && words[run].len() <= 4));
    checked
        .find(|count| has_right_check_digits(&words[..*count].concat()))
        .or_else(|| counts.filter(|count| *count <= run).max())
}

/// Checks an IBAN as ISO 13616 describes: with its first four characters moved to the end and each letter read as
/// a number from 10 to 35, it leaves a remainder of 1 when divided by 97.
fn has_right_check_digits(iban: &str) -> bool {
    let digits = iban.chars().skip(4).chain(iban.chars().take(4)).filter_map(|c| c.to_digit(36));
    digits.fold(0, |rest, digit| (rest * if digit < 10 { 10 } else { 100 } + digit) % 97) == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_iban_is_found_however_it_is_written_and_whatever_follows_it() {
        for (text, expected) in [
            ("IBAN: DE89 3704 0044 0532 0130 00\nBIC COBADEFFXXX", "DE89370400440532013000"),
            ("iban de89370400440532013000, BIC GENODEF1M04", "DE89370400440532013000"),
            (
                "DE89\u{a0}3704\u{a0}0044\u{a0}0532\u{a0}0130\u{a0}00 GENODEF1M04",
                "DE89370400440532013000",
            ),
            ("AT61 1904 3002 3457 3201 5 Tage", "AT611904300234573201"),
            ("GB29 NWBK 6016 1331 9268 19 at NatWest", "GB29NWBK60161331926819"),
            ("FR14-2004-1010-0505-0001-3M02-606", "FR1420041010050500013M02606"),
            ("MU17 BOMM 0101 1010 3030 0200 000M UR", "MU17BOMM0101101030300200000MUR"),
            ("IBAN DE00 1234 5678 9012 3456 78 Bank", "DE00123456789012345678"),
        ] {
            assert_eq!(find_all(text), [expected], "{text}");
        }
        assert_eq!(grouped("DE89370400440532013000"), "DE89 3704 0044 0532 0130 00");
    }

    #[test]
    fn each_iban_is_found_once_and_other_numbers_are_not() {
        let two = "AT611904300234573201 DE89370400440532013000\nAT61 1904 3002 3457 3201";
        assert_eq!(find_all(two), ["AT611904300234573201", "DE89370400440532013000"]);
        for text in [
            "국민은행 123456-01-123456",
            "VAT DE123456789",
            "Sort code 60-16-13, account 31926819",
            "",
        ] {
            assert_eq!(find_all(text), [""; 0], "{text}");
        }
    }
}
