//! Everything that outlives the hosts: the bucket, the provider, the master key, and the run's
//! record.

use std::fs::{self, File};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use firstcome_s3::{Fault, S3};
use serde_json::Value;

use super::Plan;
use super::host::{Host, Program, wait_for, wait_up_to};
use crate::drive::provider::Provider;
use crate::record::bucket::{BucketRun, HealthCheck};
use crate::record::payment::UNIT_PRICE;
use crate::seed::Seed;

/// Flags that keep hosts from serving browsers, contacting the internet, or raising alarms on a
/// busy machine. Outside production, tokens signed with the master key need no account.
const SETTINGS: &str = "--url https://localhost --accept-acme-terms --set node.production=false \
    --set tls.acme.name= --set node.listen.https= --set node.listen.http= --set beacon.relays= \
    --set autopilot.promote_after=0s --set disk.slow=1h";
pub(super) const REOPEN: &str = "reopen --yes --refund-unknown";
const BUCKET_KEY: &str = "--key-id jepsen --secret-file s3.secret";
/// The secret of `BUCKET_KEY`. A real S3 server must be configured with it too.
const BUCKET_SECRET: &str = "jepsen-secret";
/// How long a shop may take to record the payments that were under way when it was lost.
const SETTLE_TIME: Duration = Duration::from_secs(20);

/// The bucket's simulated health, which determines the faults injected into its requests.
#[derive(Clone, Copy, Debug)]
pub(super) enum Weather {
    Calm,
    /// Each request takes this long.
    Slow(Duration),
    /// A fifth of the requests is late, fails or loses its response, and pages are short or empty.
    Flaky,
    /// Every third request gets 503.
    Throttling,
    Down,
}

/// The external services and shared state of one run.
pub(super) struct World {
    pub(super) program: Program,
    pub(super) bucket: S3,
    /// The folder of this run in the bucket.
    pub(super) bucket_url: String,
    pub(super) provider: Provider,
    seed: u64,
    record: Mutex<BucketRun>,
}

impl World {
    pub(super) fn new(plan: &Plan, dir: &Path, name: &str) -> anyhow::Result<Self> {
        fs::write(dir.join("s3.secret"), BUCKET_SECRET)?;
        fs::write(dir.join("toss.key"), "test_sk_jepsen")?;
        let bucket = S3::start_before(plan.server)?;
        let provider = Provider::start(Seed::new(plan.seed), false)?;
        provider.heal();
        let binary = plan.binary.canonicalize()?;
        Ok(Self {
            program: Program { binary, dir: dir.to_owned(), bug: plan.bug.clone() },
            bucket_url: format!("{}/{name}", bucket.url),
            bucket,
            provider,
            seed: plan.seed,
            record: Mutex::default(),
        })
    }

    pub(super) fn record(&self) -> MutexGuard<'_, BucketRun> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn set_weather(&self, weather: Weather) {
        let draws = Mutex::new((Seed::new(self.seed), 0));
        let choose = move |_, _: &str| {
            let (seed, requests) = &mut *draws.lock().unwrap_or_else(PoisonError::into_inner);
            *requests += 1;
            match weather {
                Weather::Calm => None,
                Weather::Slow(time) => Some(Fault::Late(time)),
                Weather::Down => Some(Fault::Dropped),
                Weather::Throttling => {
                    (*requests % 3 == 0).then_some(Fault::Error(503, "SlowDown"))
                }
                Weather::Flaky => match seed.below(30) {
                    0 => Some(Fault::Error(503, "SlowDown")),
                    1 => Some(Fault::Error(500, "InternalError")),
                    2 => Some(Fault::Dropped),
                    3 => Some(Fault::ResponseLost),
                    4 | 5 => Some(Fault::Late(Duration::from_millis(seed.below(300)))),
                    6..12 => Some(Fault::EmptyPage),
                    _ => None,
                },
            }
        };
        let mut state = self.bucket.state();
        state.chooser = Some(Arc::new(choose));
        state.page_keys = if matches!(weather, Weather::Flaky) { 5 } else { 1000 };
    }

    /// Starts a shop of `count` hosts with the provider and the bucket, and returns the hosts once
    /// the shop has claimed the bucket.
    pub(super) fn found(&self, count: usize) -> anyhow::Result<Vec<Host>> {
        let first = Host::new(&self.program)?;
        let name = &first.name;
        self.program.run(&format!(
            "init --json --dir {name} --address {name} {SETTINGS} --set setup.url=https://{name}"
        ))?;
        first.start()?;
        fs::copy(first.folder().join("master.key"), self.program.dir.join("saved.key"))?;
        first.run(&format!(
            "connection set toss --client-key test_ck_jepsen --secret-file toss.key --api-url {}",
            self.provider.url()
        ))?;
        first.run(&self.connect_bucket(""))?;
        self.await_claims(1)?;

        let mut hosts = Vec::new();
        for voters in 2..=count {
            hosts.push(self.join(&first, voters)?);
        }
        hosts.insert(0, first);
        Ok(hosts)
    }

    /// Adds a host to the cluster of `first`, and waits until the cluster has `voters` voters.
    fn join(&self, first: &Host, voters: usize) -> anyhow::Result<Host> {
        let invitation = first.run("cluster invite --json")?;
        let token = invitation.split('"').find(|word| word.starts_with("fcj_"));
        let file = self.program.dir.join("token");
        fs::write(&file, token.context("the invitation has no token")?)?;
        let host = Host::new(&self.program)?;
        let mut join =
            self.program.command(&format!("join --json --dir {0} --address {0}", host.name));
        let joined = join.stdin(File::open(file)?).output()?;
        ensure!(joined.status.success(), "join: {}", String::from_utf8_lossy(&joined.stderr));
        host.start()?;
        let admin = self.admin()?;
        wait_for("the new host votes", || {
            let diagnosis = first.get("/v1/cluster/diagnosis", &admin)?;
            (diagnosis["quorum"]["voters"] == voters).then_some(())
        })?;
        Ok(host)
    }

    /// Returns the command that connects the run's folder of the bucket, with `suffix` after its
    /// name.
    pub(super) fn connect_bucket(&self, suffix: &str) -> String {
        format!("connection set backup --bucket-url {}{suffix} {BUCKET_KEY}", self.bucket_url)
    }

    pub(super) fn count_claims(&self) -> usize {
        let keys = self.bucket.stored_keys();
        keys.iter().filter(|key| key.rsplit('.').next() == Some("claim")).count()
    }

    pub(super) fn await_claims(&self, count: usize) -> anyhow::Result<()> {
        wait_for("the bucket is claimed", || (self.count_claims() >= count).then_some(()))
    }

    /// Restores the shop from the bucket on a new host, and starts it. `flags` must include
    /// `--connections`.
    pub(super) fn restore(&self, flags: &str) -> anyhow::Result<Host> {
        self.restore_from(&format!("{} {BUCKET_KEY}", self.bucket_url), flags)
    }

    /// Like `restore`, but from any `source`, such as a backup file.
    pub(super) fn restore_from(&self, source: &str, flags: &str) -> anyhow::Result<Host> {
        let host = Host::new(&self.program)?;
        let name = &host.name;
        self.program.run(&format!(
            "init --json --dir {name} --address {name} --from {source} --key-file saved.key {flags} {SETTINGS} \
             --set setup.url=https://{name}"
        ))?;
        host.start()?;
        Ok(host)
    }

    pub(super) fn admin(&self) -> anyhow::Result<String> {
        self.program.run("token --role admin --key-file saved.key")
    }

    /// Creates a sale of a new product, and returns its id.
    pub(super) fn open_sale(&self, host: &Host, units: u64) -> anyhow::Result<String> {
        let product = host.run(&format!(
            "product create -q --name Lamp --price {UNIT_PRICE}KRW --stock {units} --no-shipping"
        ))?;
        let sale =
            host.run(&format!("sale create -q --product {product} --title Drop --units {units}"))?;
        self.record().sales.insert(sale.clone(), units);
        Ok(sale)
    }

    /// Records whether a shop that should be healthy can open a sale, and sell from it.
    pub(super) fn check_health(&self, host: &Host, subject: &str) -> anyhow::Result<()> {
        // A payment makes the shop check its bucket, so after these purchases it has raised any
        // alarm that would stop it from selling.
        let sells = match self.open_sale(host, 3) {
            Ok(sale) => self.sell_out(&[host], &sale, 3)? > 0,
            Err(_) => false,
        };
        let alarms = host.alarms(&self.admin()?)?;
        self.record().health_checks.push(HealthCheck {
            subject: subject.to_owned(),
            alarms,
            sells,
        });
        Ok(())
    }

    /// Kills all hosts at once.
    pub(super) fn lose(&self, hosts: &[&Host]) {
        for host in hosts {
            host.process.kill();
        }
        // A request that is under way may still reach the provider.
        self.provider.wait_until_idle();
    }

    /// Records whether the bucket was unexpectedly slow, so that one of these hosts made an
    /// external call without waiting for its upload.
    pub(super) fn note_lateness(&self, hosts: &[&Host]) {
        if hosts.iter().any(|host| host.has_bypassed_bucket()) {
            self.record().was_bucket_late = true;
        }
    }

    /// Records the provider's charges, and the order statuses and alarms of `host`, the surviving
    /// shop.
    pub(super) fn finish(&self, host: &Host) -> anyhow::Result<()> {
        self.set_weather(Weather::Calm);
        let admin = self.admin()?;
        let status_of = |order: &str| {
            let found: Value = host.get(&format!("/v1/admin/orders/{order}"), &admin)?;
            Some(found["status"].as_str()?.to_owned())
        };
        wait_up_to(SETTLE_TIME, || {
            let charges = self.provider.charges();
            let mut paid = charges.iter().filter(|charge| charge.taken > 0);
            let is_pending =
                paid.any(|it| status_of(&it.order()).as_deref() == Some("payment_pending"));
            (!is_pending).then_some(())
        });
        let charges = self.provider.charges();
        let orders: Vec<String> = self.record().orders.keys().cloned().collect();
        let statuses =
            orders.into_iter().filter_map(|order| Some((order.clone(), status_of(&order)?)));
        let statuses = statuses.collect();
        let alarms = host.alarms(&admin)?;
        let mut record = self.record();
        record.charges = charges;
        record.final_statuses = statuses;
        record.final_alarms = alarms;
        Ok(())
    }
}
