//! Validates the time that staff enter for a past event of an order.

use super::row::Order;
use crate::draft::Draft;
use crate::field;
use crate::kernel::value::Millis;
use crate::outcome::Refusal;

/// How far into the future an entered time may be, to allow for the sender's clock being ahead.
const SKEW_MAX_MS: i64 = 60 * 1_000;
const DAY_MS: i64 = 24 * 3_600_000;

/// Returns `at`, clamped to the time between the placing of the order and now. Refuses the field at
/// `pointer` if `at` lies further outside than clock skew or a date without a time can explain.
pub(super) fn within_life(
    draft: &Draft<'_>,
    order: &Order,
    pointer: &'static str,
    at: Millis,
) -> Result<Millis, Refusal> {
    let now = draft.now();
    field::require(at <= now.plus(SKEW_MAX_MS), pointer, "in_the_future")?;
    // Accept a time up to one day before the order was placed. Staff may enter only a date, which means
    // midnight and so precedes an order placed on that day.
    field::require(order.ticket.now <= at.plus(DAY_MS), pointer, "before_the_order")?;
    Ok(at.clamp(order.ticket.now.min(now), now))
}
