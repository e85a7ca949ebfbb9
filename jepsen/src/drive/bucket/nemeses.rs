//! The failure scenarios of the bucket tests.

use std::sync::{Arc, Barrier, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use anyhow::{anyhow, ensure};
use clap::ValueEnum;
use firstcome_s3::Operation;

use super::host::{Host, wait_for, wait_up_to};
use super::world::{REOPEN, Weather, World};
use super::{Plan, interruptions};
use crate::judge::check::bucket::CLOSING_ALARMS;
use crate::seed::Seed;

const UNITS: u64 = 12;
/// Twice as many buyers as units, so that every unit that a shop considers available gets sold.
const BUYERS: u64 = 2 * UNITS;
const KEEP: &str = "--connections keep";
/// The flags for a restore while an old host is still running.
const KEEP_BY_FORCE: &str = "--connections keep --force";
/// How long a shop may take to raise an alarm.
const ALARM_TIME: Duration = Duration::from_secs(30);

/// What happens in a run with a bucket.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
#[value(rename_all = "snake_case")]
pub enum Nemesis {
    /// The bucket is flaky throughout, and down for a while. Hosts restart, and are lost at the end.
    Flaky,
    /// All hosts are lost in the middle of a drop, while the bucket is slow.
    LoseAll,
    /// An older backup is restored, and `reopen --refund-unknown` meets a bucket that fails.
    OlderBackup,
    /// As `older_backup`, but the shop is reopened by force and restarted while the bucket is down.
    BlindReopening,
    /// An old host returns after the reopening.
    OldHost,
    /// An old host takes a payment during the reopening, and carries on.
    RefusedReopening,
    /// A clone of the only host runs beside it, and neither can reach the other.
    Clone,
    /// Staging copies use the bucket, and the real shop tries to move to the folder of one.
    Staging,
    /// A reopening is interrupted before and after each of its requests, by a failure and by a kill.
    Interrupted,
}

impl Nemesis {
    /// Returns its name on the command line.
    pub fn name(self) -> String {
        self.to_possible_value().map_or_default(|value| value.get_name().to_owned())
    }
}

/// Runs the plan's failure scenario against a new shop, and records the results in `world`.
pub(super) fn run(world: &World, plan: &Plan) -> anyhow::Result<()> {
    let count = if plan.nemesis == Nemesis::Clone { 1 } else { plan.hosts };
    let hosts = world.found(count)?;
    let hosts: Vec<&Host> = hosts.iter().collect();
    let sale = world.open_sale(hosts[0], UNITS)?;
    let shop = Shop { world, hosts: &hosts, sale: &sale };
    match plan.nemesis {
        Nemesis::Flaky => shop.flaky(),
        Nemesis::LoseAll => shop.lose_all(Seed::new(plan.seed).between(2, UNITS - 4)),
        Nemesis::OlderBackup => shop.older_backup(),
        Nemesis::BlindReopening => shop.blind_reopening(),
        Nemesis::OldHost => shop.old_host(),
        Nemesis::RefusedReopening => shop.refused_reopening(),
        Nemesis::Clone => shop.clone_host(),
        Nemesis::Staging => shop.staging(),
        Nemesis::Interrupted => {
            shop.sell_some(2)?;
            shop.sell_unprotected(2)?;
            world.lose(&hosts);
            world.set_weather(Weather::Calm);
            interruptions::run(world, &sale, plan)
        }
    }
}

/// A shop with an open sale.
struct Shop<'a> {
    world: &'a World,
    hosts: &'a [&'a Host],
    sale: &'a str,
}

impl Shop<'_> {
    fn flaky(&self) -> anyhow::Result<()> {
        let world = self.world;
        world.set_weather(Weather::Flaky);
        self.sell_some(3)?;
        self.restart_hosts()?;
        world.set_weather(Weather::Down);
        self.sell_some(2)?;
        world.set_weather(Weather::Flaky);
        // During the outage, payments went ahead without waiting for their upload to the bucket. A
        // restart resets the count of those calls, and the next payments wait for the bucket to
        // catch up.
        self.restart_hosts()?;
        self.sell_some(3)?;
        world.check_health(self.hosts[0], "the shop with a flaky bucket")?;
        world.note_lateness(self.hosts);
        world.lose(self.hosts);
        self.restore_and_sell_out()
    }

    fn lose_all(&self, payments: u64) -> anyhow::Result<()> {
        let world = self.world;
        world.set_weather(Weather::Slow(Duration::from_millis(200)));
        thread::scope(|scope| {
            let buyers = scope.spawn(|| world.sell_out(self.hosts, self.sale, BUYERS));
            let has_paid = || (world.provider.charges().len() as u64 >= payments).then_some(());
            let paid = wait_for("some buyers have paid", has_paid);
            world.note_lateness(self.hosts);
            world.lose(self.hosts);
            paid.and(buyers.join().map_err(|_| anyhow!("a buyer has panicked"))?)
        })?;
        world.set_weather(Weather::Flaky);
        self.restore_and_sell_out()
    }

    fn older_backup(&self) -> anyhow::Result<()> {
        let world = self.world;
        let older = self.restore_older_backup()?;
        for weather in [Weather::Throttling, Weather::Flaky, Weather::Down] {
            world.set_weather(weather);
            // The CLI has its own check and may refuse, so also try the node's API directly.
            let choices = serde_json::json!({ "refund_unknown": true });
            if older.attempt(REOPEN)? == Some(0)
                || older.post("/v1/cluster/reopenings", &world.admin()?, choices).is_some()
            {
                return world.finish(&older);
            }
        }
        world.lose(&[&older]);
        world.set_weather(Weather::Calm);
        self.restore_and_sell_out()
    }

    fn blind_reopening(&self) -> anyhow::Result<()> {
        let world = self.world;
        let older = self.restore_older_backup()?;
        world.set_weather(Weather::Down);
        older.run("reopen --yes --force")?;
        world.record().was_reopened_blindly = true;
        older.start()?;
        world.set_weather(Weather::Flaky);
        self.await_alarm(&[&older], &["orders_lost"])?;
        world.check_health(&older, "the shop that was reopened by force")?;
        world.finish(&older)
    }

    fn old_host(&self) -> anyhow::Result<()> {
        let world = self.world;
        self.sell_some(3)?;
        world.lose(self.hosts);
        let new = world.restore(KEEP)?;
        new.run(REOPEN)?;
        world.set_weather(Weather::Flaky);
        self.restart_hosts()?;
        world.sell_out(&[self.hosts[0], &new], self.sale, 2 * BUYERS)?;
        world.check_health(&new, "the restored shop")?;
        world.finish(&new)
    }

    fn refused_reopening(&self) -> anyhow::Result<()> {
        let world = self.world;
        self.sell_some(3)?;
        let new = world.restore(KEEP_BY_FORCE)?;

        // `reopen` runs its checks, and then uploads a claim file to take over the bucket. Blocks
        // that upload, so that the old shop can take payments between the two steps.
        let meeting = Arc::new(Barrier::new(2));
        let held = Mutex::new(Some(Arc::clone(&meeting)));
        world.bucket.state().chooser = Some(Arc::new(move |operation, key: &str| {
            if operation == Operation::Put && key.rsplit('.').next() == Some("claim") {
                let meeting = held.lock().unwrap_or_else(PoisonError::into_inner).take()?;
                meeting.wait();
                meeting.wait();
            }
            None
        }));
        let exit_code = thread::scope(|scope| {
            let reopening = scope.spawn(|| new.attempt(REOPEN));
            meeting.wait();
            let sold = self.sell_some(2);
            world.lose(self.hosts);
            meeting.wait();
            sold.and(reopening.join().map_err(|_| anyhow!("the reopening has panicked"))?)
        })?;
        if exit_code == Some(0) {
            return world.finish(&new);
        }
        world.lose(&[&new]);

        self.restart_hosts()?;
        world.sell_out(self.hosts, self.sale, BUYERS)?;
        world.check_health(self.hosts[0], "the old shop after a refused reopening")?;
        world.finish(self.hosts[0])
    }

    fn clone_host(&self) -> anyhow::Result<()> {
        let world = self.world;
        let original = self.hosts[0];
        self.sell_some(3)?;
        wait_until_quiet(world)?;
        world.lose(self.hosts);
        // Starts the clone first. It then cannot find the original running, and records its own
        // address in place of the original's.
        let clone = original.clone_machine()?;
        clone.start()?;
        original.start()?;

        world.set_weather(Weather::Slow(Duration::from_millis(100)));
        let both = [original, &clone];
        world.sell_out(&both, self.sale, 2 * BUYERS)?;
        let Some(closed) = self.await_alarm(&both, &CLOSING_ALARMS)? else {
            return world.finish(original);
        };
        world.check_health(both[1 - closed], "the clone that has uploaded first")?;
        world.note_lateness(&both);
        world.lose(&both);
        self.restore_and_sell_out()
    }

    fn staging(&self) -> anyhow::Result<()> {
        let world = self.world;
        let real = self.hosts[0];
        self.sell_some(3)?;

        let copy = world.restore("--connections drop")?;
        copy.run("reopen --yes")?;
        if copy.attempt(&world.connect_bucket(""))? == Some(0) {
            world.await_claims(2)?;
            copy.run(&format!("sale pause {}", self.sale))?;
        }
        world.check_health(real, "the real shop beside a copy")?;

        // Restored with its connections, this copy acts as the real shop. Its backup connection is
        // replaced, so it never writes to the real shop's folder in the bucket.
        let trial = world.restore(KEEP_BY_FORCE)?;
        trial.run("connection remove backup")?;
        trial.run("reopen --yes --force")?;
        let claims = world.count_claims();
        trial.run(&world.connect_bucket("-trial"))?;
        world.await_claims(claims + 1)?;
        world.lose(&[&trial]);
        real.attempt(&world.connect_bucket("-trial"))?;
        world.check_health(real, "the real shop after it has tried the folder of a trial")?;
        if world.record().health_checks.iter().any(|check| !check.sells) {
            return world.finish(real);
        }

        world.lose(self.hosts);
        self.restore_and_sell_out()
    }

    /// Has some buyers pay, and returns their orders.
    fn sell_some(&self, count: u64) -> anyhow::Result<Vec<String>> {
        let orders = self.world.sell(self.hosts, self.sale, count)?;
        ensure!(!orders.is_empty(), "no buyer could pay");
        Ok(orders)
    }

    /// Takes the bucket down, and has some buyers pay.
    fn sell_unprotected(&self, count: u64) -> anyhow::Result<()> {
        self.world.set_weather(Weather::Down);
        for order in self.sell_some(count)? {
            self.world.record().orders.entry(order).or_default().is_unprotected = true;
        }
        Ok(())
    }

    /// Restarts all hosts together, because one of three is not ready without the others.
    fn restart_hosts(&self) -> anyhow::Result<()> {
        self.world.lose(self.hosts);
        thread::scope(|scope| {
            let starts: Vec<_> =
                self.hosts.iter().map(|host| scope.spawn(|| host.start())).collect();
            starts
                .into_iter()
                .try_for_each(|it| it.join().map_err(|_| anyhow!("a start has panicked"))?)
        })
    }

    /// Saves a backup, sells and ships, loses all hosts, and restores that backup.
    fn restore_older_backup(&self) -> anyhow::Result<Host> {
        let world = self.world;
        self.sell_some(2)?;
        self.hosts[0].run("backup save older.backup")?;
        world.ship(self.hosts[0], &self.sell_some(3)?)?;
        self.sell_some(1)?;
        world.lose(self.hosts);
        world.restore_from("older.backup", KEEP)
    }

    /// Restores the shop from the bucket, reopens it, and sells every unit that it considers
    /// available.
    fn restore_and_sell_out(&self) -> anyhow::Result<()> {
        let world = self.world;
        let host = world.restore(KEEP)?;
        // A flaky bucket may fail a request five times in a row, and the operator then tries again.
        wait_for("the shop is reopened", || (host.attempt(REOPEN).ok()? == Some(0)).then_some(()))?;
        world.sell_out(&[&host], self.sale, BUYERS)?;
        world.check_health(&host, "the restored shop")?;
        world.finish(&host)
    }

    /// Waits until a host raises one of these alarms, and returns its index. Returns `None` on
    /// timeout, and leaves the verdict to the checkers.
    fn await_alarm(&self, hosts: &[&Host], names: &[&str]) -> anyhow::Result<Option<usize>> {
        let admin = self.world.admin()?;
        let has_alarm = |host: &&Host| {
            host.alarms(&admin).is_ok_and(|all| all.iter().any(|it| names.contains(&it.as_str())))
        };
        Ok(wait_up_to(ALARM_TIME, || hosts.iter().position(has_alarm)))
    }
}

/// Waits until the bucket has had no request for longer than a shop takes to upload a change.
fn wait_until_quiet(world: &World) -> anyhow::Result<()> {
    wait_for("the bucket is left alone", || {
        let before = world.bucket.state().requests.len();
        thread::sleep(Duration::from_millis(1500));
        (world.bucket.state().requests.len() == before).then_some(())
    })
}
