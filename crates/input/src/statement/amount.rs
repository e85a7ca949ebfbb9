//! Amounts with their sign, as banks write them: `-1.250,00`, `(24.90)`, `24,90 S`, `+50,000`.

use firstcome_domain::kernel::currency::exponent;
use firstcome_domain::value::{Currency, Money};

use super::columns::is_incoming;
use crate::blank;
use crate::price::{self, PriceError};

/// Parses an amount from a bank statement. Outgoing payments are negative. Set `is_plain` if the text is
/// machine-formatted, with a decimal point and no thousands separators.
pub(super) fn read(
    text: &str,
    currency: Option<Currency>,
    is_plain: bool,
) -> Result<Money, PriceError> {
    let folded = blank::fold(text);
    let (unsigned, is_negative) = split_sign(&folded);
    let money = if is_plain {
        price::read_plain(&unsigned, currency)?
    } else {
        price::read(&without_lone_group(&unsigned, currency), currency)?
    };
    Ok(if is_negative { Money { amount: -money.amount, ..money } } else { money })
}

/// Returns the amount without its sign, and whether the amount was negative.
fn split_sign(text: &str) -> (String, bool) {
    if let Some((amount, word)) = text.rsplit_once(' ')
        && let Some(is_incoming) = is_incoming(word)
    {
        return (amount.to_owned(), !is_incoming);
    }
    // In `25.-`, the dash stands for no cents.
    let text = text.strip_suffix(".-").or_else(|| text.strip_suffix(",-")).unwrap_or(text);
    let is_negative = text.contains(['-', '\u{2212}', '(']);
    // A dash between digits is not a minus sign. Leave it in, so that the amount is refused.
    let is_digit = |c: char| c.is_ascii_digit();
    let digits = text.find(is_digit).unwrap_or(0)..=text.rfind(is_digit).unwrap_or(0);
    let kept =
        text.char_indices().filter(|(at, c)| digits.contains(at) || !"+-\u{2212}()".contains(*c));
    (kept.map(|(_, c)| c).collect::<String>().trim().to_owned(), is_negative)
}

/// Removes the only separator of an amount if three digits follow it, so that `2.000` is two thousand.
/// Banks may omit zero cents, but never write more decimals than the currency has.
fn without_lone_group(text: &str, currency: Option<Currency>) -> String {
    let has_three_decimals = currency.and_then(|it| exponent(it.as_str())) == Some(3);
    match text.split(['.', ',']).collect::<Vec<_>>()[..] {
        [head, tail]
            if !has_three_decimals && tail.bytes().take_while(u8::is_ascii_digit).count() == 3 =>
        {
            [head, tail].concat()
        }
        _ => text.to_owned(),
    }
}
