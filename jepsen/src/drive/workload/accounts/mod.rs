//! `accounts`: people sign up, log in by password or code, renew their sessions and lose them again,
//! on all nodes at once; and two admins demote each other.
//!
//! Each [`Scenario`] sends its requests in batches. All clients work on the batches of all
//! scenarios, so the requests of one batch run at the same time; when the last of them has its
//! answer, the scenario goes on.

mod admin_race;
mod code_login;
mod context;
mod lifecycle;
pub(super) mod mailbox;
mod registration;

use std::collections::VecDeque;
use std::fmt::Debug;
use std::time::Duration;

use self::admin_race::AdminRace;
use self::code_login::CodeLogin;
use self::context::ScenarioContext;
use self::lifecycle::Lifecycle;
use super::{IDLE, Route, Sale, Step, Workload, WorkloadConfig};
use crate::record::invocation::{Invocation, Reply};

/// Lifecycles that run at the same time.
const LIFECYCLES: usize = 4;
/// Sign-ins by code that run at the same time.
const CODE_LOGINS: u64 = 2;

/// Requests that are sent at once, each with the number of its node.
type Batch = Vec<(Invocation, usize)>;

/// What a scenario does next.
#[derive(Debug)]
enum Next {
    Send(Batch),
    /// Poll the scenario again after a pause.
    Wait,
    Over,
}

/// A state machine that sends batches. `next` gets all replies to the last batch, in request order.
trait Scenario: Debug + Send {
    fn next(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Next;
}

/// A scenario, and its current batch.
#[derive(Debug)]
struct RunningScenario {
    scenario: Box<dyn Scenario>,
    replies: Vec<Option<Reply>>,
    waits_until: Duration,
}

impl RunningScenario {
    fn new(scenario: impl Scenario + 'static) -> Self {
        Self { scenario: Box::new(scenario), replies: Vec::new(), waits_until: Duration::ZERO }
    }
}

/// Identifies a request: the index of its scenario, and its index in the batch.
type RequestSlot = (usize, usize);

/// How long a scenario waits for mail before it looks again.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The workload.
#[derive(Debug)]
pub(super) struct AccountsWorkload {
    context: ScenarioContext,
    scenarios: Vec<RunningScenario>,
    ready: VecDeque<(RequestSlot, Invocation, usize)>,
    in_flight: Vec<Option<RequestSlot>>,
    closing: bool,
}

impl AccountsWorkload {
    pub(super) fn new(config: WorkloadConfig) -> Self {
        let in_flight = vec![None; config.buyers()];
        let mut context = ScenarioContext::new(config);
        let mut scenarios = vec![RunningScenario::new(AdminRace::new(&mut context))];
        scenarios
            .extend((0..LIFECYCLES).map(|_| RunningScenario::new(Lifecycle::new(&mut context))));
        scenarios.extend(
            (0..CODE_LOGINS).map(|round| RunningScenario::new(CodeLogin::new(&mut context, round))),
        );
        Self { context, scenarios, ready: VecDeque::new(), in_flight, closing: false }
    }

    /// Advances every scenario that has all its replies and is not pausing.
    fn advance(&mut self) {
        for (at, running) in self.scenarios.iter_mut().enumerate() {
            let is_open = running.replies.iter().any(Option::is_none);
            if is_open || self.context.now < running.waits_until {
                continue;
            }
            let replies: Vec<Reply> = running.replies.iter().flatten().cloned().collect();
            match running.scenario.next(&mut self.context, &replies) {
                Next::Send(batch) => {
                    running.replies = vec![None; batch.len()];
                    let places = batch.into_iter().enumerate();
                    self.ready.extend(places.map(|(place, (it, node))| ((at, place), it, node)));
                }
                Next::Wait => running.waits_until = self.context.now + POLL_INTERVAL,
                Next::Over => *running = RunningScenario::new(Lifecycle::new(&mut self.context)),
            }
        }
    }
}

impl Workload for AccountsWorkload {
    fn clients(&self) -> usize {
        self.in_flight.len()
    }

    fn next(&mut self, client: usize, now: Duration) -> Step {
        if self.closing {
            return Step::Done;
        }
        self.context.now = now;
        if self.ready.is_empty() {
            self.advance();
        }
        let Some((place, invocation, node)) = self.ready.pop_front() else {
            return Step::Wait(IDLE);
        };
        if let Some(sent) = self.in_flight.get_mut(client) {
            *sent = Some(place);
        }
        Step::Invoke(invocation, Route::Node(node))
    }

    fn on_reply(&mut self, client: usize, _: &Invocation, reply: &Reply) {
        let Some((running, place)) = self.in_flight.get_mut(client).and_then(Option::take) else {
            return;
        };
        let replies = self.scenarios.get_mut(running).map(|running| &mut running.replies);
        if let Some(slot) = replies.and_then(|replies| replies.get_mut(place)) {
            *slot = Some(reply.clone());
        }
    }

    fn close(&mut self) {
        self.closing = true;
    }

    fn sales(&self) -> Vec<Sale> {
        Vec::new()
    }
}
