//! Copies a cluster's data under load, as a backup or as the disk of the last surviving node, and
//! restores each copy after the run.
//!
//! A restore loses acknowledged writes by design, so the clients stay with the original cluster.
//! Once that cluster has stopped, each copy in turn is restored on its nodes and reopened for
//! sales.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use anyhow::{Context, ensure};
use serde_json::{Value, json};

use super::context::FaultContext;
use super::timed_stock::TimedStock;
use super::{FaultInjector, Outcome, membership, reopening};
use crate::drive::admin_client::AdminClient;
use crate::drive::client_loop::LiveRun;
use crate::drive::cluster::process::Cluster;
use crate::judge::check::recovery::LIMIT;
use crate::record::copy::{self, DataCopy, Restored};
use crate::record::json_file::write_json;
use crate::record::rows::{ledger_row, order_row};

/// The file of a backup, in the folder of its copy.
const BACKUP: &str = "shop.backup";

/// A node is killed while a backup is saved: the leader, or the source of the backup.
pub(super) struct Backup {
    pub(super) killed: usize,
    pub(super) kills_source: bool,
    pub(super) kill_after: Duration,
    pub(super) saved: Option<u64>,
}

impl Backup {
    /// Returns the revision of the backup, if one was saved.
    fn save(&self, context: &mut FaultContext<'_>, kills: bool) -> anyhow::Result<Option<u64>> {
        let source = (self.killed + usize::from(!self.kills_source)) % context.cluster.founders;
        let applied = applied(context, source)?;
        let file = next_folder(&context.dir)?.join(BACKUP);
        let url = format!("--url=http://{}", context.cluster.node(source)?.api);
        let mut command = context.cluster.command(&["backup", "save", "--json", &url]);
        let saving = command.arg(&file).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        if kills {
            thread::sleep(self.kill_after);
            context.cluster.kill(self.killed)?;
        }
        let output = saving.wait_with_output()?;
        if output.status.success() {
            return record(context, source, applied, &output.stdout).map(Some);
        }
        if file.exists() {
            context.finding(&format!("a backup that failed left {} behind", file.display()));
        }
        let error = String::from_utf8_lossy(&output.stderr);
        context.live.record_event("backup_failed", json!(error));
        Ok(None)
    }
}

impl FaultInjector for Backup {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        self.saved = self.save(context, true)?;
        Ok(json!({"revision": self.saved}))
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        let was_down = !context.cluster.is_running(self.killed)?;
        context.start(self.killed)?;
        if self.saved.is_none() {
            self.saved = self.save(context, false)?;
        }
        let seen = json!({"revision": self.saved});
        Ok(Outcome { took_effect: was_down && self.saved.is_some(), seen })
    }
}

/// All nodes but one are killed. Then that one is killed too, and its disk is copied.
pub(super) struct MajorityLost {
    pub(super) survivor: usize,
}

impl MajorityLost {
    fn copy_disk(&self, context: &mut FaultContext<'_>) -> anyhow::Result<u64> {
        let applied = applied(context, self.survivor)?;
        context.cluster.kill(self.survivor)?;
        let data_dir = &context.cluster.node(self.survivor)?.data_dir;
        let mut cp = Command::new("cp");
        cp.arg("-a").arg(data_dir).arg(next_folder(&context.dir)?);
        ensure!(cp.status()?.success(), "cannot copy {}", data_dir.display());
        let plan = context.cluster.run_on(self.survivor, &["recover", "plan", "--json"]);
        let plan =
            plan.inspect_err(|error| context.finding(&format!("recover plan failed: {error:#}")))?;
        record(context, self.survivor, applied, plan.as_bytes())
    }
}

impl FaultInjector for MajorityLost {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        for at in context.wanted().into_iter().filter(|at| *at != self.survivor) {
            context.cluster.kill(at)?;
        }
        Ok(Value::Null)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        let revision = self.copy_disk(context);
        for at in context.wanted() {
            context.start(at)?;
        }
        Ok(Outcome { took_effect: true, seen: json!({"revision": revision?}) })
    }
}

/// The revision that a node has applied, as soon as it answers.
fn applied(context: &FaultContext<'_>, at: usize) -> anyhow::Result<u64> {
    let mut admin = AdminClient::new(context.live.staff.clone());
    let status = admin.get(context.cluster.node(at)?.api, "/v1/cluster?consistency=local")?;
    status["revision"].as_u64().context("a status without a revision")
}

fn folder(dir: &Path, number: usize) -> PathBuf {
    dir.join(format!("copy-{number}"))
}

fn next_folder(dir: &Path) -> anyhow::Result<PathBuf> {
    let folder = folder(dir, copy::read(dir)?.len());
    fs::create_dir_all(&folder)?;
    Ok(folder)
}

/// Adds a copy to the run's list of copies. Returns its revision, read from `printed`, the JSON
/// output of `firstcome`.
fn record(
    context: &FaultContext<'_>,
    node: usize,
    applied: u64,
    printed: &[u8],
) -> anyhow::Result<u64> {
    let printed: Value = serde_json::from_slice(printed)?;
    let revision = printed["revision"].as_u64().context("a copy without a revision")?;
    let mut copies = copy::read(&context.dir)?;
    let at = context.live.recorder.now();
    copies.push(DataCopy { node, applied, at, revision, restored: None, reopening: None });
    write_json(&context.dir.join(copy::FILE), &copies)?;
    Ok(revision)
}

/// Restores each copy as a cluster on the stopped nodes, and records its data and what it sells.
pub fn restore_copies(
    cluster: &mut Cluster,
    live: &LiveRun,
    stock: &TimedStock,
    dir: &Path,
) -> anyhow::Result<()> {
    let mut copies = copy::read(dir)?;
    cluster.has_test_clock = true;
    for (number, copy) in copies.iter_mut().enumerate() {
        let mut context = FaultContext::new(cluster, live, dir.to_owned());
        let used = restore(&mut context, copy.node, &folder(dir, number)).and_then(|mut rows| {
            let timed = stock.pools();
            rows.ledger.retain(|row| !timed.contains(row.pool.as_str()));
            copy.restored = Some(rows);
            copy.reopening = Some(reopening::reopen(&mut context, stock, copy.revision)?);
            Ok(())
        });
        if let Err(error) = context.cluster.stop().and(used) {
            context.finding(&format!("copy {number} is unusable: {error:#}"));
        }
    }
    if copies.is_empty() { Ok(()) } else { write_json(&dir.join(copy::FILE), &copies) }
}

/// Deletes the files of all copies.
pub fn remove_copies(dir: &Path) -> anyhow::Result<()> {
    let mut folders = (0..).map(|number| folder(dir, number)).take_while(|it| it.exists());
    folders.try_for_each(fs::remove_dir_all).context("cannot remove the copies")
}

fn restore(
    context: &mut FaultContext<'_>,
    first: usize,
    folder: &Path,
) -> anyhow::Result<Restored> {
    let cluster = &mut *context.cluster;
    for (at, node) in cluster.nodes.iter_mut().enumerate() {
        node.data_dir = folder.join(&node.name);
        (node.is_wanted, node.bootstrap) = (at == first, false);
    }
    let backup = folder.join(BACKUP);
    if backup.exists() {
        cluster.run_on(first, &["backup", "restore", &backup.to_string_lossy()])?;
    } else {
        cluster.run_on(first, &["recover", "apply", "--yes"])?;
    }
    // The restored cluster must survive a crash right after its first start.
    context.start(first)?;
    context.cluster.wait_ready(LIMIT)?;
    context.cluster.kill(first)?;
    context.start(first)?;
    context.cluster.wait_ready(LIMIT)?;
    let nodes = context.cluster.founders;
    for at in (0..nodes).filter(|at| *at != first) {
        ensure!(membership::join(context, at, LIMIT)?, "n{} cannot join", at + 1);
    }

    let api = context.cluster.node((first + 1) % nodes)?.api;
    let mut admin = AdminClient::new(context.live.staff.clone());
    admin.product(api, "restored", 1)?;
    let (_, hashes) = admin.hashes(api, nodes)?;
    let agree = hashes.len() == nodes && hashes.values().min() == hashes.values().max();
    ensure!(agree, "its nodes have the hashes {hashes:?}");
    let orders = admin.list(api, "/v1/admin/orders")?;
    let orders = orders.iter().map(|row| order_row(row).map(|row| (row.id, row.revision)));
    Ok(Restored {
        orders: orders.collect::<anyhow::Result<_>>()?,
        ledger: admin.list(api, "/v1/admin/stock-ledger")?.iter().filter_map(ledger_row).collect(),
    })
}
