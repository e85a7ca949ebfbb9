//! Finds the orders that a cell of an imported file refers to.
//!
//! An import acts on an order number only if it is valid and stands as a whole word, optionally with a
//! suffix such as `-1`. One with a check digit may also be split into several words. A number that is part of a longer word or is slightly mistyped is only offered
//! as a suggestion.

use std::collections::BTreeSet;

use firstcome_domain::order::OrderNumber;
use firstcome_domain::{OrderId, RowSource};
use firstcome_input::blank;

use crate::request::search_text::SearchText;

/// The maximum number of words per text that are checked for a mistyped order number. Each word has
/// hundreds of possible corrections to try.
const NEAR_WORDS_MAX: usize = 8;

/// Returns the orders whose ids or numbers are words of the text. An id is not checked for existence.
pub(super) fn named(rows: &dyn RowSource, text: &str) -> BTreeSet<OrderId> {
    let text = blank::fold(text);
    let ids = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let mut orders: BTreeSet<OrderId> = ids.filter_map(|word| word.parse().ok()).collect();
    let (checked, text) = take_checked(&text, |number| number.find(rows));
    orders.extend(checked);
    // Parsing an order number accepts O for 0 and I for 1, so require a digit.
    // Otherwise a word such as COOKIE could match.
    let find = |word: &str| {
        let number: OrderNumber = word.parse().ok()?;
        word.contains(|c: char| c.is_ascii_digit()).then(|| number.find(rows))?
    };
    for chain in text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-') {
        let words: Vec<_> = chain.split('-').collect();
        for (at, word) in words.iter().enumerate() {
            // In `K0F3QZ-2`, the suffix `-2` may be part of the order number, so first look up the word
            // together with its suffix.
            let with_suffix =
                words.get(at + 1).and_then(|suffix| find(&format!("{word}-{suffix}")));
            orders.extend(with_suffix.or_else(|| find(word)));
        }
    }
    orders
}

/// Finds the numbers with a check digit, also if banks or payers have split them. Returns their orders, and
/// the text without them, so that no piece is taken for an earlier number.
fn take_checked(
    text: &str,
    find: impl Fn(OrderNumber) -> Option<OrderId>,
) -> (Vec<OrderId>, String) {
    let is_gap = |c: char| !c.is_ascii_alphanumeric();
    let pieces: Vec<_> = text.split_inclusive(is_gap).collect();
    let number_at = |pieces: &[&str]| {
        let length = OrderNumber::length_after(pieces.first()?.chars().next()?)?;
        let mut joined = String::new();
        let last = pieces.iter().take(4 * length).position(|piece| {
            joined.push_str(piece.trim_end_matches(is_gap));
            joined.len() >= length
        })?;
        let has_digit = joined.contains(|c: char| c.is_ascii_digit());
        Some((find(joined.parse().ok().filter(|_| has_digit)?)?, last + 1))
    };
    let (mut orders, mut rest, mut at) = (Vec::new(), String::new(), 0);
    while let Some(piece) = pieces.get(at) {
        if let Some((order, count)) = number_at(&pieces[at..]) {
            orders.push(order);
            rest.push(' ');
            at += count;
        } else {
            rest.push_str(piece);
            at += 1;
        }
    }
    (orders, rest)
}

/// Returns the other orders whose numbers a payer may have meant by an earlier number without a check
/// digit: those one typing error away, and those that only add a suffix.
pub(super) fn confusable(rows: &dyn RowSource, number: OrderNumber) -> BTreeSet<OrderId> {
    if number.is_checked() {
        return BTreeSet::new();
    }
    let text = number.to_string();
    let mut orders = BTreeSet::from_iter(OrderNumber::find_near(rows, &text));
    // The check letter depends on the position, and repeats every 19.
    let longer = (0..=u16::from(u8::MAX)).map(|position| OrderNumber { position, ..number });
    orders.extend(
        longer.filter(|it| it.to_string().starts_with(&text)).filter_map(|it| it.find(rows)),
    );
    orders.retain(|it| Some(*it) != number.find(rows));
    orders
}

/// Returns the orders that the text may refer to: those whose number occurs inside a word, or differs
/// from a word by one typing error.
pub(super) fn suggested(rows: &dyn RowSource, text: &str) -> BTreeSet<OrderId> {
    let text = SearchText::new(text);
    let near =
        text.codes().take(NEAR_WORDS_MAX).flat_map(|word| OrderNumber::find_near(rows, word));
    text.find_by_numbers(|number| number.find(rows)).into_iter().chain(near).collect()
}

#[cfg(test)]
mod tests {
    use firstcome_domain::Revision;
    use firstcome_domain::kernel::id::ALPHABET;
    use firstcome_domain::kernel::version::Level;
    use proptest::prelude::*;
    use proptest::sample::Index;
    use proptest::test_runner::RngSeed;

    use super::*;

    const ORDERS: u64 = 100_000;
    /// How many orders come first, from draws that place 200 in one log entry.
    const DRAWN: u64 = 20_000;

    /// Numbers the orders as densely as a shop can.
    fn number_of(order: u64) -> OrderNumber {
        let (ticket, earlier) =
            if order < DRAWN { (order / 200, order % 200) } else { (order - DRAWN + 100, 0) };
        let position = OrderNumber::position_at(Level::NEWEST, earlier.try_into().unwrap());
        OrderNumber { ticket: Revision::new(ticket), position }
    }

    fn find(number: OrderNumber) -> Option<OrderId> {
        let ticket = number.ticket.get();
        let first = if ticket < 100 { ticket * 200 } else { ticket.checked_add(DRAWN - 100)? };
        let mut orders = (first..ORDERS).take(200);
        orders.find(|it| number_of(*it) == number).map(|it| OrderId::new(it.into()))
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 20_000, rng_seed: RngSeed::Fixed(8), ..ProptestConfig::default() })]

        #[test]
        fn a_damaged_number_names_no_other_order(
            order in prop_oneof![0..DRAWN, DRAWN..ORDERS],
            (damage, at, symbol) in (0..4, any::<Index>(), 0..ALPHABET.len()),
            gaps in prop::collection::vec((any::<Index>(), prop_oneof![Just(b' '), Just(b'.')]), 0..3),
            is_lower in any::<bool>(),
        ) {
            let whole = number_of(order).to_string().into_bytes();
            let (mut text, at) = (whole.clone(), at.index(whole.len()));
            match damage {
                0 => text[at] = ALPHABET[symbol],
                1 => text.swap(at, at.saturating_sub(1)),
                2 => text.truncate(at),
                _ => {}
            }
            let is_whole = text == whole;
            for (at, gap) in gaps {
                text.insert(at.index(text.len() + 1), gap);
            }
            let text = format!("Order {} thank you", String::from_utf8(text).unwrap());
            let text = if is_lower { text.to_lowercase() } else { text };
            let expected = Vec::from_iter(is_whole.then_some(OrderId::new(order.into())));
            prop_assert_eq!(take_checked(&text, find).0, expected, "{}", text);
        }
    }
}
