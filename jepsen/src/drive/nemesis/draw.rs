//! Kills the leader at one step of a draw, as seen in the leader's own state.

use std::net::SocketAddr;
use std::thread;
use std::time::{Duration, Instant};

use serde::Deserialize as _;
use serde_json::{Value, json};

use super::context::FaultContext;
use super::process::KilledNodes;
use super::{FaultInjector, Outcome};
use crate::drive::http_client::HttpClient;
use crate::record::draw::{self, Draw, State};
use crate::record::http::Request;
use crate::record::{run_metadata, timestamp};

/// How long to wait for a sale to reach the target step. Several sales open meanwhile.
const AIM_LIMIT: Duration = Duration::from_secs(3);
/// A kill at most this long before a sale opens counts as hitting the `freeze` step.
const FREEZE_MS: i64 = 10;
/// From this long before a sale opens, poll without pausing: the entry list stays frozen for only
/// one commit.
const ALERT_MS: i64 = 30;
const PAUSE: Duration = Duration::from_millis(10);

/// Kills the leader at one of [`draw::STEPS`].
pub(super) struct KilledInDraw {
    step: String,
    leader: usize,
    /// The sale whose draw reached the target step, if one did.
    sale: Option<String>,
    killed: KilledNodes,
}

impl KilledInDraw {
    pub(super) fn new(leader: usize, step: &str) -> Self {
        Self {
            step: step.to_owned(),
            leader,
            sale: None,
            killed: KilledNodes::killed(vec![leader]),
        }
    }

    /// Polls the next sale to open, and returns its id as soon as its draw is at the target step.
    /// Returns `None` if the step was missed.
    fn aim(&self, client: &mut HttpClient, api: SocketAddr, until: Instant) -> Option<String> {
        let mut get = |path: &str| client.send(api, &Request::get(path, "")).ok()?.body;
        let wall_ms = || i64::try_from(run_metadata::unix_ms().ok()?).ok();
        let now_ms = timestamp::unix_ms(get("/v1/time")?["now"].as_str()?)?;
        // Round the offset to remove request latency: the test clock only advances by whole
        // seconds.
        let ahead_ms = (now_ms - wall_ms()? + 500).div_euclid(1_000) * 1_000;
        let sales = get("/v1/sales?state=scheduled&consistency=local")?;
        let opening = |sale: &Value| {
            Some((timestamp::unix_ms(sale["opens_at"].as_str()?)?, sale["id"].as_str()?.to_owned()))
        };
        let (opens_ms, sale) = sales["data"].as_array()?.iter().filter_map(opening).min()?;
        if opens_ms - now_ms > i64::try_from(AIM_LIMIT.as_millis()).ok()? {
            return None;
        }
        let path = format!("{}?consistency=local", draw::read(&sale).request.path);
        while Instant::now() < until {
            let read = Draw::deserialize(get(&path)?).ok()?;
            let left_ms = opens_ms - ahead_ms - wall_ms()?;
            let is_there = match self.step.as_str() {
                "collect" => read.state == State::Collecting && left_ms > ALERT_MS,
                "freeze" => read.state == State::Collecting && left_ms <= FREEZE_MS,
                "draw" => read.state == State::Frozen,
                _ => read.state == State::Drawn,
            };
            if is_there && read.entries > 0 {
                return Some(sale);
            } else if read.state == State::Drawn {
                break;
            } else if left_ms > ALERT_MS {
                thread::sleep(PAUSE);
            }
        }
        None
    }
}

impl FaultInjector for KilledInDraw {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        let api = context.cluster.node(self.leader)?.api;
        let until = Instant::now() + AIM_LIMIT;
        let leads = context.leader() == Some(self.leader);
        let mut client = HttpClient::new(AIM_LIMIT);
        while leads && self.sale.is_none() && Instant::now() < until {
            thread::sleep(PAUSE);
            self.sale = self.aim(&mut client, api, until);
        }
        let mut done = self.killed.kill(context, leads.then_some(self.leader))?;
        done["sale"] = json!(self.sale);
        Ok(done)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        let outcome = self.killed.end(context)?;
        Ok(Outcome { took_effect: outcome.took_effect && self.sale.is_some(), ..outcome })
    }
}
