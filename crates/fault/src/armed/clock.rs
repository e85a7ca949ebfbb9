//! Clock skew: an offset and a drift, set on request.

use std::sync::Mutex;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use super::locked;

/// A simulated clock error: a fixed offset, a drift rate, and when the drift began.
#[derive(Clone, Copy)]
struct Skew {
    offset_ms: i64,
    drift_ppm: i64,
    since: Instant,
}

static CLOCK: Mutex<Option<Skew>> = Mutex::new(None);
/// A simulated clock that, if set, is read instead of the machine's clock.
static SOURCE: Mutex<Option<fn() -> i64>> = Mutex::new(None);

/// Returns the injected clock error in milliseconds, including its drift so far, or 0 if none is
/// set.
pub(crate) fn clock_offset_ms() -> i64 {
    let Some(wrong) = *locked(&CLOCK) else { return 0 };
    let elapsed_ms = i64::try_from(wrong.since.elapsed().as_millis()).unwrap_or(i64::MAX);
    let drifted = elapsed_ms.saturating_mul(wrong.drift_ppm) / 1_000_000;
    wrong.offset_ms.saturating_add(drifted)
}

/// Returns the wall clock in milliseconds since 1970, including any injected error. It is used by the
/// deliberate bugs that read the clock in code that must not depend on it.
pub(crate) fn wall_ms() -> i64 {
    let source = *locked(&SOURCE);
    if let Some(source) = source {
        return source().saturating_add(clock_offset_ms());
    }
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX).saturating_add(clock_offset_ms())
}

/// Replaces the system clock behind `wall_ms` with `source` (ms since 1970), for simulations.
pub fn clock_from(source: fn() -> i64) {
    *locked(&SOURCE) = Some(source);
}

/// Injects a clock error, replacing any earlier one: the clock is off by `offset_ms`, and from now
/// on runs fast by `drift_ppm` parts per million.
pub(super) fn set(offset_ms: i64, drift_ppm: i64) {
    *locked(&CLOCK) = Some(Skew { offset_ms, drift_ppm, since: Instant::now() });
}
