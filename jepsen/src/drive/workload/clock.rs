//! The client that advances the test clock, so that holds expire without a fault build.

use std::time::Duration;

use super::sale_workload::{SaleState, SaleWorkload};
use super::{Route, Step};
use crate::record::invocation::{self, Reply};
use crate::record::variants;

/// The index of the clock's client, which follows the staff client.
pub(super) const CLOCK: usize = 1;
/// Time between two steps.
const PAUSE: Duration = Duration::from_millis(500);

/// The state of the clock's client.
#[derive(Debug, Default)]
pub(super) struct Clock {
    /// Whether the nodes have said that they have a test clock.
    pub(super) is_available: bool,
    due: Duration,
}

impl Clock {
    pub(super) fn next<T: SaleWorkload>(
        &mut self,
        state: &mut SaleState<T>,
        now: Duration,
    ) -> Step {
        if state.closing {
            return Step::Done;
        }
        if now < self.due {
            return Step::Wait(self.due.saturating_sub(now));
        }
        self.due = now + PAUSE;
        let invocation = if self.is_available {
            variants::advance(&state.config.staff, &state.keys.next(), T::CLOCK_STEP_SECONDS)
        } else {
            invocation::time()
        };
        Step::Invoke(invocation, Route::Home)
    }

    pub(super) fn on_reply(&mut self, reply: &Reply) {
        self.is_available |=
            matches!(reply, Reply::Done { value, .. } if value.get("test_clock").is_some());
    }
}
