//! Tests that `reopen`, which puts a restored shop back in service, can be interrupted safely.
//!
//! Interrupts it before and after each of its requests to the bucket and the payment provider,
//! reruns it, and records the result. Each case starts from the same data, bucket contents and
//! provider transactions.

use std::collections::BTreeSet;
use std::fs;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context as _;
use firstcome_s3::Fault;

use super::Plan;
use super::host::{Host, Process, copy_folder, wait_up_to};
use super::world::{REOPEN, World};
use crate::drive::provider::{self, Books};
use crate::record::bucket::{Ending, Reopening};

/// How long the leader may take to finish the work that a reopening leaves behind.
const SETTLE_TIME: Duration = Duration::from_secs(10);
const RESTORE_ALARMS: [&str; 4] = ["restored", "stale_data", "cloned", "orders_lost"];

/// How one run is interrupted.
#[derive(Clone, Copy, Debug)]
struct Case {
    /// The number of the request to interrupt, counted from 1.
    request: usize,
    /// Whether the interruption comes after the request has taken effect, rather than before.
    is_after: bool,
    /// Whether the node is killed too. In any case, the request's service fails for the rest of the
    /// run.
    kills: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Service {
    Bucket,
    Provider,
}

/// Counts the requests of a run, and interrupts it at one of them.
#[derive(Default)]
struct Interrupter {
    case: Option<Case>,
    process: Process,
    requests: usize,
    /// The service that has begun to fail, and the request at which it did.
    hit: Option<(Service, String)>,
}

/// Whether a request is served, or lost before or after it takes effect.
enum Fate {
    Served,
    LostBeforeEffect,
    LostAfterEffect,
}

impl Interrupter {
    fn meet(&mut self, service: Service, request: String) -> Fate {
        self.requests += 1;
        if self.hit.as_ref().is_some_and(|(failing, _)| *failing == service) {
            return Fate::LostBeforeEffect;
        }
        let Some(case) = self.case.filter(|case| case.request == self.requests) else {
            return Fate::Served;
        };
        self.hit = Some((service, request));
        if case.kills {
            self.process.kill();
        }
        if case.is_after { Fate::LostAfterEffect } else { Fate::LostBeforeEffect }
    }
}

/// The restored shop before its reopening.
struct Start<'a> {
    world: &'a World,
    host: Host,
    admin: String,
    sale: &'a str,
    keys: BTreeSet<String>,
    books: Books,
}

/// Restores the lost shop, and reopens it once cleanly and once for each case.
pub(super) fn run(world: &World, sale: &str, plan: &Plan) -> anyhow::Result<()> {
    let host = world.restore("--connections keep")?;
    // The dry run reconciles payments with the provider, so that those requests are not counted
    // among the ones to interrupt.
    host.run("reopen --dry-run")?;
    host.process.kill();
    copy_folder(&host.folder(), &world.program.dir.join("start"))?;
    let start = Start {
        world,
        host,
        admin: world.admin()?,
        sale,
        keys: world.bucket.stored_keys(),
        books: world.provider.books(),
    };

    let requests = start.reopen(None)?;
    let mut cases = Vec::new();
    for request in 1..=requests {
        for (is_after, kills) in [(false, false), (true, false), (false, true), (true, true)] {
            cases.push(Case { request, is_after, kills });
        }
    }
    let offset = usize::try_from(plan.seed)? % plan.stride;
    for case in cases.into_iter().skip(offset).step_by(plan.stride) {
        start.reopen(Some(case))?;
    }
    world.finish(&start.host)
}

impl Start<'_> {
    /// Resets the shop, runs `reopen` with the interruption and again without, and records the
    /// result. Returns the number of requests that the first run made.
    fn reopen(&self, case: Option<Case>) -> anyhow::Result<usize> {
        let Self { world, host, .. } = self;
        self.reset()?;
        let interrupter =
            Interrupter { case, process: host.process.clone(), ..Interrupter::default() };
        let interrupter = Arc::new(Mutex::new(interrupter));
        self.connect(&interrupter);
        host.attempt(REOPEN)?;
        world.bucket.state().chooser = None;
        world.provider.set_chooser(None);
        let Interrupter { requests, hit, .. } =
            std::mem::take(&mut *interrupter.lock().unwrap_or_else(PoisonError::into_inner));

        if host.process.is_killed() {
            host.start()?;
        }
        let exit_code = host.attempt(REOPEN)?;
        let clean = world.record().reopenings.first().map(|first| first.ending.clone());
        let mut ending = self.ending(exit_code)?;
        if let Some(clean) = clean.filter(|clean| *clean != ending) {
            let is_clean = || self.ending(exit_code).ok().filter(|now| *now == clean);
            ending = wait_up_to(SETTLE_TIME, is_clean).unwrap_or(ending);
        }
        let interruption = format!("{case:?} at {hit:?}");
        world.record().reopenings.push(Reopening { interruption, ending });
        Ok(requests)
    }

    fn reset(&self) -> anyhow::Result<()> {
        let Self { world, host, .. } = self;
        host.process.kill();
        fs::remove_dir_all(host.folder())?;
        copy_folder(&world.program.dir.join("start"), &host.folder())?;
        for key in world.bucket.stored_keys().difference(&self.keys) {
            world.bucket.delete(key)?;
        }
        world.provider.set_books(self.books.clone());
        host.start()
    }

    /// Installs the interrupter as the fault chooser of the bucket and the provider.
    fn connect(&self, interrupter: &Arc<Mutex<Interrupter>>) {
        let shared = Arc::clone(interrupter);
        let meet = move |service, request| {
            shared.lock().unwrap_or_else(PoisonError::into_inner).meet(service, request)
        };
        let meet_too = meet.clone();
        self.world.bucket.state().chooser =
            Some(Arc::new(move |operation, key: &str| {
                match meet(Service::Bucket, format!("{operation:?} {key}")) {
                    Fate::Served => None,
                    Fate::LostBeforeEffect => Some(Fault::Dropped),
                    Fate::LostAfterEffect => Some(Fault::ResponseLost),
                }
            }));
        self.world.provider.set_chooser(Some(Arc::new(move |path: &str| {
            match meet_too(Service::Provider, path.to_owned()) {
                Fate::Served => None,
                Fate::LostBeforeEffect => Some(provider::Fault::LostRequest),
                Fate::LostAfterEffect => Some(provider::Fault::LostAnswer),
            }
        })));
    }

    fn ending(&self, exit_code: Option<i32>) -> anyhow::Result<Ending> {
        let Self { world, host, admin, sale, .. } = self;
        let mut alarms = host.alarms(admin)?;
        alarms.retain(|alarm| RESTORE_ALARMS.contains(&alarm.as_str()));
        let sale = host.get(&format!("/v1/sales/{sale}"), admin).context("the sale is gone")?;
        let audit =
            host.get("/v1/admin/audit-log?limit=100", admin).context("there is no audit log")?;
        let entries = audit["data"].as_array().into_iter().flatten();
        let refunds = entries.filter(|entry| entry["action"] == "UnknownPaymentRefund");
        let mut audited_refunds: Vec<_> =
            refunds.map(|entry| entry["target"].to_string()).collect();
        audited_refunds.sort();
        Ok(Ending {
            exit_code,
            alarms,
            is_paused: sale["state"] == "paused",
            refunds: world.provider.charges().into_iter().map(|charge| charge.refunds).collect(),
            audited_refunds,
            claims: world.count_claims(),
        })
    }
}
