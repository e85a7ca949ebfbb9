//! Kills the leader during a call-off (the cancellation of a whole sale), and reads from the next
//! leader how much of the call-off remains.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::context::FaultContext;
use super::process::KilledNodes;
use super::{FaultInjector, Outcome};
use crate::drive::http_client::HttpClient;
use crate::record::call_off::{self, Progress};
use crate::record::http::Request;

/// How long to wait for a call-off to reach the target step. Buyers have to fill a sale first.
const AIM_LIMIT: Duration = Duration::from_mins(1);
/// How long to wait for the next leader.
const ELECTION_LIMIT: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(10);

/// Kills the leader at one of [`call_off::STEPS`].
pub(super) struct KilledInCallOff {
    step: String,
    leader: usize,
    /// The progress of the call-off, as the next leader reported it.
    left: Option<Progress>,
    killed: KilledNodes,
    client: HttpClient,
}

impl KilledInCallOff {
    pub(super) fn new(leader: usize, step: &str) -> Self {
        let killed = KilledNodes::killed(vec![leader]);
        let client = HttpClient::new(ELECTION_LIMIT);
        Self { step: step.to_owned(), leader, left: None, killed, client }
    }

    fn get(&mut self, context: &FaultContext<'_>, at: usize, path: &str) -> Option<Value> {
        thread::sleep(PAUSE);
        let request = Request::get(path, &context.live.staff);
        let response = self.client.send(context.cluster.node(at).ok()?.api, &request).ok()?;
        response.body.filter(|_| response.status == 200)
    }

    /// Polls the newest sale, and returns its id as soon as the leader shows its call-off at the
    /// target step. Returns `None` if the step was missed.
    fn aim(&mut self, context: &FaultContext<'_>, until: Instant) -> Option<String> {
        let leader = self.leader;
        let mut get = |path: &str| {
            let path = format!("{path}consistency=local");
            (Instant::now() < until).then(|| self.get(context, leader, &path)).flatten()
        };
        let sales = get("/v1/sales?limit=100&")?;
        let going_on = sales["data"].as_array()?.iter().filter(|it| it["called_off_at"].is_null());
        let ids = going_on.filter_map(|it| it["id"].as_str());
        // The first sale is never called off.
        let sale = ids.clone().nth(1).and(ids.max())?.to_owned();
        // The totals endpoint reads every order, so poll only the sale until it is called off.
        while get(&format!("/v1/sales/{sale}?"))?["called_off_at"].is_null() {}
        if self.step == "orders" {
            return Some(sale);
        }
        loop {
            let path = format!("{}?consistency=local", call_off::totals(&sale));
            let progress = Progress::of(&self.get(context, leader, &path)?)?;
            if progress.queued > 0 || Instant::now() >= until {
                return progress.is_sending.then_some(sale);
            }
        }
    }

    /// Reads the call-off's progress from a surviving node. The read is linearizable, so it waits
    /// for a new leader and includes everything that the old leader committed.
    fn read_left(&mut self, context: &FaultContext<'_>, sale: &str) -> Option<Progress> {
        let leader = self.leader;
        let until = Instant::now() + ELECTION_LIMIT;
        let survivors = context.wanted().into_iter().filter(|at| *at != leader).cycle();
        let totals = survivors
            .take_while(|_| Instant::now() < until)
            .find_map(|at| self.get(context, at, &call_off::totals(sale)))?;
        Progress::of(&totals)
    }
}

impl FaultInjector for KilledInCallOff {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        let mut sale = None;
        let until = Instant::now() + AIM_LIMIT;
        let leads = context.leader() == Some(self.leader);
        while leads && sale.is_none() && Instant::now() < until {
            sale = self.aim(context, until);
        }
        let mut done = self.killed.kill(context, leads.then_some(self.leader))?;
        self.left = sale.as_ref().and_then(|sale| self.read_left(context, sale));
        (done["sale"], done["left_to_do"]) = (json!(sale), json!(self.left));
        Ok(done)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        let Outcome { took_effect, mut seen } = self.killed.end(context)?;
        seen["left_to_do"] = json!(self.left);
        let was_under_way = self.left.is_some_and(|left| left.is_sending);
        let took_effect = took_effect && was_under_way && seen["leader_changed"] == true;
        Ok(Outcome { took_effect, seen })
    }
}
