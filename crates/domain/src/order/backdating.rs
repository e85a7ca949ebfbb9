//! Validates the time that staff enter for a past event of an order.

use super::row::Order;
use crate::draft::Draft;
use crate::field;
use crate::kernel::value::Millis;
use crate::outcome::Refusal;

/// How far into the future an entered time may be, to allow for the sender's clock being ahead.
const SKEW_MAX_MS: i64 = 60 * 1_000;
const DAY_MS: i64 = 24 * 3_600_000;

/// Returns `at`, clamped to the range from when the order was placed until now. Refuses with a
/// validation error for the request field `pointer` if `at` is too far outside that range to be
/// explained by clock skew, or by a date entered without a time of day.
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
