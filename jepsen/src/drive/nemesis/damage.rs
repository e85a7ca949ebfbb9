//! Bad data on one node: its directory is rolled back to an earlier copy, or its files are damaged.
//!
//! The node must detect this by itself and become a voter again under a new id, while other faults
//! may kill or partition it. The fault lasts until then, so that only one node is damaged at a
//! time.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use super::context::FaultContext;
use super::plan::FileDamage;
use super::{FaultInjector, Outcome, disk};
use crate::drive::cluster::watch;
use crate::seed::Seed;

/// How long a repair may take, with the kills and partitions that interrupt it.
const REPAIR_LIMIT: Duration = Duration::from_secs(45);
const PAGE_BYTES: usize = 4096;

pub(super) struct BadData {
    at: usize,
    /// How its files are damaged, with a seed; `None` for a rollback.
    damage: Option<(FileDamage, u64)>,
    old_id: u64,
    stage: Stage,
}

enum Stage {
    /// The node is down, or does not answer.
    Waiting,
    /// The directory was copied. The copy has at most this revision.
    Copied(u64),
    Injected(Instant),
    Repaired(Duration),
}

impl BadData {
    pub(super) const fn new(at: usize, damage: Option<(FileDamage, u64)>) -> Self {
        Self { at, damage, old_id: 0, stage: Stage::Waiting }
    }

    /// Damages the node's files or copies them, if the node runs.
    fn start(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<()> {
        let node = context.cluster.node(self.at)?;
        let api = node.api;
        let dir = node.data_dir.clone();
        let Some(status) = watch::status(api, &context.live.staff) else { return Ok(()) };
        self.old_id = status.id;
        // Delete the `damaged-*` directories of earlier repairs. A node refuses to repair itself
        // while one from the same day exists.
        for entry in fs::read_dir(&dir)?.flatten() {
            if entry.file_name().to_string_lossy().starts_with("damaged-") {
                fs::remove_dir_all(entry.path())?;
            }
        }
        if let Some((mode, draw)) = self.damage {
            damage(&dir, mode, draw)?;
            self.stage = Stage::Injected(Instant::now());
            return Ok(());
        }
        _ = fs::remove_dir_all(copy_of(&dir));
        context.cluster.freeze(self.at, true)?;
        let copied = Command::new("cp").arg("-a").arg(&dir).arg(copy_of(&dir)).status();
        context.cluster.freeze(self.at, false)?;
        if let (true, Some(status)) = (copied?.success(), watch::status(api, &context.live.staff)) {
            self.stage = Stage::Copied(status.revision);
        }
        Ok(())
    }

    /// Rolls the node back to the copy, but only once every other node has recorded in its
    /// `peers.json` a checkpoint of this node that is newer than the copy's `revision`. An earlier
    /// rollback would be outside the fault model.
    fn set_back(&mut self, context: &mut FaultContext<'_>, revision: u64) -> anyhow::Result<()> {
        let dir = context.cluster.node(self.at)?.data_dir.clone();
        let remembered = |dir: &Path| {
            let file: Value =
                serde_json::from_slice(&fs::read(dir.join("peers.json")).ok()?).ok()?;
            file.pointer(&format!("/positions/{}/checkpoint", self.old_id))?.as_u64()
        };
        let mut others = context.cluster.founders().iter().filter(|it| it.data_dir != dir);
        if others.all(|it| remembered(&it.data_dir) > Some(revision)) {
            context.cluster.kill(self.at)?;
            fs::remove_dir_all(&dir)?;
            fs::rename(copy_of(&dir), &dir)?;
            self.stage = Stage::Injected(Instant::now());
            context.start(self.at)?;
        }
        Ok(())
    }
}

impl FaultInjector for BadData {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        self.watch(context).map(|()| Value::Null)
    }

    fn watch(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<()> {
        match self.stage {
            Stage::Waiting if !context.cluster.is_silent() => self.start(context)?,
            Stage::Copied(revision) => self.set_back(context, revision)?,
            Stage::Injected(since) => {
                let node = context.cluster.node(self.at)?;
                let is_back =
                    context.member(&node.name).is_some_and(|it| it.id > self.old_id && it.is_voter);
                if is_back && !node.data_dir.join("damage.json").exists() {
                    self.stage = Stage::Repaired(since.elapsed());
                }
            }
            Stage::Waiting | Stage::Repaired(_) => {}
        }
        Ok(())
    }

    fn lingers(&self) -> bool {
        matches!(self.stage, Stage::Injected(since) if since.elapsed() < REPAIR_LIMIT)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        let node = context.cluster.node(self.at)?;
        _ = fs::remove_dir_all(copy_of(&node.data_dir));
        if let Stage::Injected(_) = self.stage {
            context
                .finding(&format!("{} did not repair itself within {REPAIR_LIMIT:?}", node.name));
        }
        let Stage::Repaired(after) = self.stage else { return Ok(Outcome::default()) };
        Ok(Outcome {
            took_effect: true,
            seen: json!({"old_id": self.old_id, "repaired_after_ms": after.as_millis()}),
        })
    }
}

fn copy_of(dir: &Path) -> PathBuf {
    dir.with_extension("copy")
}

/// Damages a file so that the node needs a repair. Bit flips and zeroed pages target the database,
/// because the node simply drops damaged log entries that it has applied.
fn damage(dir: &Path, mode: FileDamage, draw: u64) -> anyhow::Result<()> {
    let hits_log = matches!(mode, FileDamage::Cut | FileDamage::Delete) && draw.is_multiple_of(2);
    let path = disk::newest(dir, if hits_log { "log" } else { "state" })?;
    let bytes = fs::read(&path)?;
    let file = File::options().write(true).open(&path)?;
    let used = bytes.iter().rposition(|byte| *byte != 0).context("the file is empty")?;
    ensure!(hits_log || used > PAGE_BYTES, "the database has no pages");
    let mut seed = Seed::of(draw, 0);
    match mode {
        FileDamage::Delete => fs::remove_file(&path)?,
        FileDamage::Cut => file.set_len(used as u64 / 2)?,
        FileDamage::Flip | FileDamage::Zero => {
            for page in (PAGE_BYTES..used).step_by(2 * PAGE_BYTES) {
                let at = page + usize::try_from(seed.below(256))?;
                if mode == FileDamage::Zero {
                    file.write_all_at(&[0; PAGE_BYTES], page as u64)?;
                } else if let Some(byte) = bytes.get(at) {
                    file.write_all_at(&[byte ^ (1 << seed.below(8))], at as u64)?;
                }
            }
        }
    }
    Ok(())
}
