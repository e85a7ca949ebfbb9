//! Order numbers: short names that people can read out, such as `A00F3QZ7`.
//!
//! A number is derived from the index of the log entry that placed the order, and from the order's position
//! among those of that entry. So numbers need no counter and no index, and none is used twice: a restore
//! skips past all lost log indexes. Both are written in Crockford base32, between a letter and a check digit.
//!
//! The letter fixes the length, so a number that was cut off is never valid. It also keeps spreadsheets
//! from treating the number as a value. The check digit is Damm's, over the quasigroup `2x + y` of GF(32)
//! (H. M. Damm, "Totally anti-symmetric quasigroups for all orders n ≠ 2, 6", 2007). It catches every wrong
//! character, and every swap of neighbours.
//!
//! Orders from below feature level 8 keep their numbers, such as `K0F3QZ` and `K0F3QZ-2`: a weaker check
//! letter, the log index, and the position as a suffix. No letter begins both kinds.
//!
//! The one exception is an order that was entered again after a restore had lost it. It keeps its old
//! number, and is found through a [`KeptNumber`].

use std::fmt::{self, Write as _};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::kernel::feature::Feature;
use crate::kernel::id::{ALPHABET, OrderId};
use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Revision;
use crate::kernel::version::{Level, Versioned};

/// The shapes of a number, shortest first: its letter, and the digits of its log index and of its position.
/// The longer two are for a restored shop, whose log index is derived from the time.
const SHAPES: [(char, u32, u32); 4] = [('A', 6, 0), ('Y', 6, 2), ('E', 11, 0), ('U', 11, 2)];
/// The bit of [`OrderNumber::position`] that marks a number with a check digit.
const CHECKED: u16 = 1 << 15;
/// The check letters of earlier order numbers. Their count, 19, is prime, so that swapping adjacent digits
/// changes the letter too.
const CHECK_LETTERS: &[u8; 19] = b"BCDFGHJKMNPQRSTVWXZ";
/// The log index in an earlier order number is padded to this many digits.
const DIGITS_MIN: u32 = 5;
/// An order's short number, which people use instead of its id.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderNumber {
    /// The log entry that placed the order.
    pub ticket: Revision,
    /// The order's position among those that the same log entry placed, from 0. Its highest bit is set
    /// from feature level 8 on.
    pub position: u16,
}

/// Maps the number of an order that was lost in a restore from backup to the order that staff entered to
/// replace it. From feature level 6 on.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeptNumber {
    /// The lost order's number, which the buyer already knows.
    pub number: OrderNumber,
    /// The replacement order, which now has the lost order's number. It may have been archived.
    pub order: OrderId,
}

impl Versioned for KeptNumber {}

impl Row for KeptNumber {
    const TABLE: TableId = TableId(152);
    const NAME: &'static str = "kept_numbers";
    type Key = (Revision, u16);

    fn key(&self) -> Self::Key {
        (self.number.ticket, self.number.position)
    }
}

/// Text that is not an order number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("not a valid order number")]
pub struct InvalidNumber;

impl OrderNumber {
    /// Returns the `position` of the order that a log entry places after `earlier` others.
    pub const fn position_at(level: Level, earlier: u16) -> u16 {
        if level.has(Feature::CheckedNumbers) { earlier | CHECKED } else { earlier }
    }

    /// Returns whether the number has a check digit, so that no single typing error makes it another.
    pub const fn is_checked(self) -> bool {
        self.position & CHECKED != 0
    }

    /// Returns the length of the checked numbers that begin with this letter, if any do.
    pub fn length_after(letter: char) -> Option<usize> {
        let (_, ticket, position) =
            SHAPES.into_iter().find(|it| it.0.eq_ignore_ascii_case(&letter))?;
        usize::try_from(ticket.saturating_add(position).saturating_add(2)).ok()
    }

    fn checked_text(self) -> String {
        let (ticket, position) = (self.ticket.get(), u64::from(self.position & !CHECKED));
        let fits = |value: u64, digits: u32| value.wrapping_shr(digits.saturating_mul(5)) == 0;
        let [.., longest] = SHAPES;
        let shape = SHAPES.into_iter().find(|it| fits(ticket, it.1) && fits(position, it.2));
        let (letter, ticket_digits, position_digits) = shape.unwrap_or(longest);
        let mut text = String::from(letter);
        text.extend(digits(ticket, ticket_digits).chain(digits(position, position_digits)));
        // Doubling in GF(32), whose polynomial is x^5 + x^2 + 1.
        let double = |x: u64| x.wrapping_shl(1) ^ if x & 16 == 0 { 0 } else { 0b10_0101 };
        let sum = text.bytes().filter_map(value_of).fold(0, |sum, digit| double(sum) ^ digit);
        text.push(symbol(ALPHABET, double(sum)));
        text
    }

    fn check_letter(self) -> char {
        symbol(CHECK_LETTERS, self.ticket.get().wrapping_add(self.position.into()) % 19)
    }
}

/// Returns the last `count` digits of a value in base 32.
fn digits(value: u64, count: u32) -> impl Iterator<Item = char> {
    (0..count).rev().map(move |at| symbol(ALPHABET, value.wrapping_shr(at.saturating_mul(5)) & 31))
}

fn value_of(digit: u8) -> Option<u64> {
    ALPHABET.iter().position(|known| *known == digit)?.try_into().ok()
}

fn parse_digits(text: &str) -> Option<u64> {
    text.bytes()
        .try_fold(0_u64, |value, digit| value.checked_mul(32)?.checked_add(value_of(digit)?))
}

/// Reads the log index and the position from a number, without checking it.
fn parse_parts(text: &str) -> Option<(u64, u16)> {
    let (letter, rest) = text.split_at_checked(1)?;
    let Some((_, digits, _)) = SHAPES.into_iter().find(|it| letter.starts_with(it.0)) else {
        let (ticket, ordinal) = rest.split_once('-').unwrap_or((rest, "1"));
        let position = ordinal.parse::<u16>().ok()?.checked_sub(1).filter(|it| *it < CHECKED)?;
        return Some((parse_digits(ticket)?, position));
    };
    let unchecked = rest.get(..rest.len().checked_sub(1)?)?;
    let (ticket, position) = unchecked.split_at_checked(digits.try_into().ok()?)?;
    Some((parse_digits(ticket)?, u16::try_from(parse_digits(position)?).ok()? | CHECKED))
}

fn symbol(alphabet: &[u8], value: u64) -> char {
    let byte = usize::try_from(value).ok().and_then(|value| alphabet.get(value));
    byte.copied().map_or('?', char::from)
}

impl fmt::Display for OrderNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_checked() {
            return f.write_str(&self.checked_text());
        }
        f.write_char(self.check_letter())?;
        let ticket = self.ticket.get();
        let count = ticket.checked_ilog2().unwrap_or(0).div_euclid(5).saturating_add(1);
        digits(ticket, count.max(DIGITS_MIN)).try_for_each(|digit| f.write_char(digit))?;
        match self.position {
            0 => Ok(()),
            position => write!(f, "-{}", u32::from(position).saturating_add(1)),
        }
    }
}

/// Parses an order number. Also accepts lower case, a leading `#`, and the letters O, I and L in place
/// of the digits that they look like.
impl FromStr for OrderNumber {
    type Err = InvalidNumber;

    fn from_str(text: &str) -> Result<Self, InvalidNumber> {
        let text = text.strip_prefix('#').unwrap_or(text).to_ascii_uppercase();
        let text = text.replace('O', "0").replace(['I', 'L'], "1");
        let (ticket, position) = parse_parts(&text).ok_or(InvalidNumber)?;
        let number = Self { ticket: Revision::new(ticket), position };
        // Formatting the number again and comparing it with the input verifies the check and the
        // length.
        if number.to_string() == text { Ok(number) } else { Err(InvalidNumber) }
    }
}
