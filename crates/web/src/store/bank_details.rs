//! Splits the shop's free-text instructions for bank transfers into rows, and finds the value in each
//! row, such as an IBAN, that a buyer would copy into their bank's form. The rows keep the original
//! wording and order, because a heading or sentence may say which account the details belong to.

use firstcome_input::iban;

/// A piece of the payment instructions with more words than this is treated as a sentence, not as a bank
/// detail. The groups of an IBAN do not count as words.
const WORDS_MAX: usize = 6;
/// The fewest digits of an account number, a sort code or the like.
const DIGITS_MIN: usize = 6;
/// Substrings that identify a label, such as "Account holder", whose value is a name or code that the
/// buyer copies into their bank's form.
const COPIED_LABELS: [&str; 9] = [
    "holder",
    "name",
    "recipient",
    "beneficiary",
    "inhaber",
    "empfänger",
    "예금주",
    "bic",
    "swift",
];

/// One line of the shop's payment instructions, or one item of a line that lists several bank details.
pub(super) struct Row<'a> {
    pub(super) text: &'a str,
    /// The text that the row's copy button copies, if it has such a button.
    pub(super) copied: Option<String>,
}

pub(super) fn rows(instructions: &str) -> Vec<Row<'_>> {
    let mut rows = Vec::new();
    for line in instructions.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let parts = line.split([',', ';', '|', '·', '(', ')']).map(str::trim);
        let parts: Vec<_> = parts.filter(|part| !part.is_empty()).collect();
        let has_account = parts.iter().any(|part| account_in(part).is_some());
        if has_account && !parts.iter().any(|part| is_sentence(part)) {
            rows.extend(parts.into_iter().map(row));
        } else {
            rows.push(row(line));
        }
    }
    rows
}

fn row(text: &str) -> Row<'_> {
    let copied = if is_sentence(text) {
        sole_iban(text)
    } else {
        account_in(text).or_else(|| name_in(text))
    };
    Row { text, copied }
}

fn is_sentence(text: &str) -> bool {
    let words = text.split_whitespace().filter(|word| !word.contains(|c: char| c.is_ascii_digit()));
    let last = text.split_whitespace().last().unwrap_or_default();
    let is_abbreviation = ["Ltd.", "Inc.", "Co."].contains(&last) || last.matches('.').count() > 1;
    words.count() > WORDS_MAX || (text.ends_with(['.', '!', '?', ':']) && !is_abbreviation)
}

fn sole_iban(text: &str) -> Option<String> {
    let [iban] = iban::find_all(text).try_into().ok()?;
    Some(iban)
}

/// Extracts a bank account number from `text`, without spaces or hyphens: its IBAN, or else a long
/// number. Returns `None` unless there is exactly one candidate.
fn account_in(text: &str) -> Option<String> {
    if !iban::find_all(text).is_empty() {
        return sole_iban(text);
    }
    let is_number = |word: &&str| word.chars().all(|c| c.is_ascii_digit() || c == '-');
    let words: Vec<_> = text.split([' ', ':']).filter(|word| !word.is_empty()).collect();
    let numbers = words.chunk_by(|one, next| is_number(one) && is_number(next));
    let numbers =
        numbers.filter(|run| run.iter().all(is_number)).map(|run| run.concat().replace('-', ""));
    let [number] =
        numbers.filter(|it| it.len() >= DIGITS_MIN).collect::<Vec<_>>().try_into().ok()?;
    Some(number)
}

/// Extracts the name or code to copy from a text such as `Holder: Nordkick GmbH`, `BIC COBADEFFXXX` or
/// just `Nordkick GmbH`. Returns `None` if the text has a label that matches none of `COPIED_LABELS`.
fn name_in(text: &str) -> Option<String> {
    let bic = text.strip_prefix("BIC ").map(|code| ("BIC", code));
    let Some((label, value)) = text.split_once(':').or(bic) else { return Some(text.to_owned()) };
    let label = label.to_lowercase();
    COPIED_LABELS.iter().any(|part| label.contains(part)).then(|| value.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const IBAN: &str = "DE89370400440532013000";

    #[test]
    fn the_copyable_values_in_bank_details_are_the_account_holder_and_numbers_without_labels() {
        let german = ["Nordkick GmbH", IBAN, "COBADEFFXXX"];
        for (text, expected) in [
            ("Nordkick GmbH\nIBAN DE89 3704 0044 0532 0130 00\nBIC COBADEFFXXX", &german[..]),
            (
                "Kontoinhaber: Nordkick GmbH\r\n\r\niban: de89370400440532013000\r\nBIC: COBADEFFXXX",
                &german,
            ),
            ("Nordkick GmbH, IBAN DE89 3704 0044 0532 0130 00, BIC COBADEFFXXX", &german),
            ("Lauftreff e.V.\nVerwendungszweck: Ihre Bestellnummer", &["Lauftreff e.V."]),
            ("국민은행 123456-04-123456 (예금주: 노르트)", &["12345604123456", "노르트"]),
            ("Sort code 20-00-00\nAccount no. 0123 4567", &["200000", "01234567"]),
            (
                "Bank: Chase, Routing: 021000021, Account: 000123456789",
                &["021000021", "000123456789"],
            ),
        ] {
            let copied: Vec<_> = rows(text).into_iter().filter_map(|row| row.copied).collect();
            assert_eq!(copied, expected, "{text}");
        }
    }

    #[test]
    fn headings_and_sentences_in_bank_details_are_shown_unchanged_and_in_order() {
        let lines = [
            "Switzerland (CHF only):",
            "IBAN: CH93 0076 2011 6238 5295 7",
            "Our old account DE89370400440532013000 is closed, do not use it.",
        ];
        assert_eq!(rows(&lines.join("\n")).iter().map(|row| row.text).collect::<Vec<_>>(), lines);
    }
}
