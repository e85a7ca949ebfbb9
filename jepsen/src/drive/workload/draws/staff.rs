//! What staff do in `draw`: create one sale after another, and at the end wait until all lines have
//! been served.
//!
//! With the test clock, the first sale is the "lasting" one: it collects entries until staff
//! advance the clock at the end. Staff also advance it a few times during the run, so that unpaid
//! orders expire.

use std::time::Duration;

use crate::drive::workload::in_flight::{InFlight, RetryPolicy};
use crate::drive::workload::sale_workload::{SaleState, SaleWorkload};
use crate::drive::workload::{IDLE, Route, Sale, Step};
use crate::record::invocation::{self, NewSale, Reply};
use crate::record::{draw, outcome, timestamp, variants};

/// Time between two sales.
const GAP: Duration = Duration::from_millis(600);
/// How long a sale collects entries. With `GAP`, two sales are collecting at any time.
const COLLECT_MS: u32 = 1_200;
/// The time to pay under the test clock, and the size of one advance of that clock. It is longer
/// than the final phase.
const HOLD_SECONDS: u32 = 300;
/// Number of sales between two advances of the test clock.
const STEP_SALES: usize = 7;
/// Maximum number of advances in one run.
const STEPS_MAX: u32 = 6;
/// How long the lasting sale collects entries: longer than a run plus all clock advances.
const LASTING_SECONDS: u32 = STEPS_MAX * HOLD_SECONDS + 1_200;
/// The serving rate of every second sale, so that its line is served over several log entries.
const PER_SECOND: u64 = 20;
/// The log time that a rate-limited line needs to hand out all units of a sale.
const REST_MS: i64 = 1_000;

/// The client that opens sales.
#[derive(Debug)]
pub(super) struct Staff {
    asking: InFlight<Asking>,
    due: Duration,
    /// Log time, if it was just read.
    time_ms: Option<i64>,
    /// When the newest sale opens, in log time.
    opens_ms: i64,
    /// The log time by which all lines have been served.
    rest_ms: Option<i64>,
    has_test_clock: bool,
    /// How often the clock was moved.
    steps: u32,
    level: u64,
    /// A request to send before the next sale is created.
    errand: Option<Asking>,
    lasting: Lasting,
    is_done: bool,
}

/// The next step for the lasting sale at the end of the run.
#[derive(Debug)]
enum Lasting {
    Nothing,
    /// Read its draw, to show that it is still collecting entries.
    Read(String),
    Opening,
}

#[derive(Clone, Copy, Debug)]
enum Asking {
    Time,
    Level,
    Step,
    /// `opens` is `None` for the lasting sale.
    Sale {
        limit: u64,
        opens: Option<Duration>,
    },
    Ending,
}

impl Default for Staff {
    fn default() -> Self {
        let asking = InFlight::new(1);
        let due = Duration::ZERO;
        Self {
            asking,
            due,
            time_ms: None,
            opens_ms: 0,
            rest_ms: None,
            has_test_clock: false,
            steps: 0,
            level: 0,
            errand: Some(Asking::Level),
            lasting: Lasting::Nothing,
            is_done: false,
        }
    }
}

impl Staff {
    pub(super) const fn is_done(&self) -> bool {
        self.is_done
    }

    /// Returns whether the cluster's feature level supports draw outcomes and entry removals.
    pub(super) const fn has_outcomes(&self) -> bool {
        self.level >= outcome::FIRST_LEVEL
    }

    pub(super) fn next<T: SaleWorkload>(
        &mut self,
        state: &mut SaleState<T>,
        now: Duration,
        is_all_read: bool,
    ) -> Step {
        if let Some(step) = self.asking.open(0) {
            return step;
        }
        if let Some(step) = state.closing.then(|| self.end_lasting(state)).flatten() {
            return step;
        }
        match (self.time_ms.take(), state.closing) {
            (_, true) if !is_all_read => Step::Wait(IDLE),
            (None, _) if now < self.due => Step::Wait(self.due.saturating_sub(now)),
            (None, false) if self.errand.is_some() => self.run_errand(state),
            (None, _) => {
                self.due = now + GAP;
                let begun = (invocation::time(), Asking::Time);
                self.asking.begin(0, begun, RetryPolicy::Limited, Route::Home)
            }
            (Some(time_ms), true) => {
                self.is_done = time_ms >= *self.rest_ms.get_or_insert(time_ms + REST_MS);
                if self.is_done { Step::Done } else { Step::Wait(IDLE) }
            }
            (Some(time_ms), false) => {
                self.announce(state, time_ms, now).unwrap_or(Step::Wait(IDLE))
            }
        }
    }

    fn run_errand<T: SaleWorkload>(&mut self, state: &mut SaleState<T>) -> Step {
        if matches!(self.errand.take(), Some(Asking::Step)) {
            self.steps += 1;
            return self.advance(state, HOLD_SECONDS, Asking::Step);
        }
        let begun = (outcome::level(&state.config.staff), Asking::Level);
        self.asking.begin(0, begun, RetryPolicy::Once, Route::Home)
    }

    /// Advances the test clock. The request is not retried, because release 0.2.0 answers a retry
    /// of it only after the client has timed out.
    fn advance<T: SaleWorkload>(
        &mut self,
        state: &mut SaleState<T>,
        seconds: u32,
        asking: Asking,
    ) -> Step {
        let advance = variants::advance(&state.config.staff, &state.keys.next(), seconds.into());
        self.asking.begin(0, (advance, asking), RetryPolicy::Once, Route::Home)
    }

    fn end_lasting<T: SaleWorkload>(&mut self, state: &mut SaleState<T>) -> Option<Step> {
        let step = match std::mem::replace(&mut self.lasting, Lasting::Nothing) {
            Lasting::Nothing => return None,
            Lasting::Read(sale) => {
                self.lasting = Lasting::Opening;
                let begun = (draw::read(&sale), Asking::Ending);
                self.asking.begin(0, begun, RetryPolicy::UntilKnown, Route::Home)
            }
            Lasting::Opening => self.advance(state, LASTING_SECONDS, Asking::Ending),
        };
        self.time_ms = None;
        Some(step)
    }

    /// Creates a sale, unless log time has not advanced since the last one.
    fn announce<T: SaleWorkload>(
        &mut self,
        state: &mut SaleState<T>,
        time_ms: i64,
        now: Duration,
    ) -> Option<Step> {
        let lasts = self.has_test_clock && state.sales.all.is_empty();
        let opens_ms =
            time_ms + i64::from(if lasts { LASTING_SECONDS * 1_000 } else { COLLECT_MS });
        if std::mem::replace(&mut self.opens_ms, opens_ms) == opens_ms {
            return None;
        }
        let (units, limit) = T::size(&mut state.sales.seed);
        let new = NewSale {
            product: state.config.product.clone(),
            product_is_judged: false,
            units,
            limit,
            opens_at: timestamp::rfc3339(opens_ms).ok()?,
            pay_within_seconds: if self.has_test_clock {
                HOLD_SECONDS.into()
            } else {
                T::PAY_WITHIN_SECONDS
            },
            waitlist: true,
        };
        let pace = state.sales.all.len().is_multiple_of(2).then_some(PER_SECOND);
        let sale = draw::sale(&state.config.staff, &state.keys.next(), &new, pace);
        let opens = (!lasts).then(|| now + Duration::from_millis(COLLECT_MS.into()));
        let asking = Asking::Sale { limit, opens };
        let may_step = self.has_test_clock && self.steps < STEPS_MAX;
        self.errand = if may_step && (state.sales.all.len() + 1).is_multiple_of(STEP_SALES) {
            Some(Asking::Step)
        } else {
            (!self.has_outcomes()).then_some(Asking::Level)
        };
        Some(self.asking.begin(0, (sale, asking), RetryPolicy::UntilKnown, Route::Home))
    }

    /// Handles a reply. If it created a sale, returns that sale and roughly when it opens (`None`
    /// for the lasting sale).
    pub(super) fn on_reply(&mut self, reply: &Reply) -> Option<(Sale, Option<Duration>)> {
        let (asking, reply) = self.asking.on_reply(0, reply)?;
        if matches!(asking, Asking::Ending) && !reply.is_known() {
            self.lasting = Lasting::Opening;
        }
        let Asking::Sale { limit, opens } = asking else {
            self.level = reply.number("level").unwrap_or(0).max(self.level);
            self.time_ms = reply.text("now").and_then(timestamp::unix_ms);
            self.has_test_clock |=
                matches!(&reply, Reply::Done { value, .. } if value["test_clock"] == true);
            return None;
        };
        let id = reply.text("sale")?.to_owned();
        if opens.is_none() {
            self.lasting = Lasting::Read(id.clone());
        }
        Some((Sale { id, limit }, opens))
    }
}
