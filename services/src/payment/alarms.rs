//! The alarms about payments. They follow from the rows, so every node raises them.

use firstcome_domain::Millis;
use firstcome_storage::query::{Attention, Direction, ReadView};

/// Payments that an alarm counts.
const COUNTED_MAX: usize = 100;

/// Staff have to decide about a payment.
pub fn review(rows: &ReadView, _: Millis) -> Option<String> {
    let page = rows.payments(Attention::Review, Direction::Ascending, None, COUNTED_MAX);
    let first = page.items.first()?;
    let (payment, review) = (first.payment_id(), first.payment.extra.review?.as_str());
    let more = match (page.items.len() - 1, page.next) {
        (0, _) => String::new(),
        (more, None) => format!(", and {more} more"),
        (more, Some(_)) => format!(", and at least {more} more"),
    };
    Some(format!("{payment} needs a decision ({review}){more}"))
}
