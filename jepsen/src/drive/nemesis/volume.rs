//! A node loses its whole directory, and is started as a container is, with `--form-or-join`.
//!
//! The node must become a voter again by itself, under a new id. The fault lasts until then.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use serde_json::{Value, json};

use super::context::FaultContext;
use super::{FaultInjector, Outcome};

/// How long the replacement may take, including the ten seconds for which the old member must be
/// unreachable.
const LIMIT: Duration = Duration::from_secs(45);
/// The file in which a node records how far its repair has come.
const RECORD: &str = "damage.json";

pub(super) struct LostVolume {
    at: usize,
    /// Whether the node has yet to be killed in the middle of its repair.
    is_kill_due: bool,
    old_id: u64,
    stage: Stage,
}

enum Stage {
    Intact,
    Lost(Instant),
    Replaced(Duration),
}

impl LostVolume {
    pub(super) const fn new(at: usize, is_interrupted: bool) -> Self {
        Self { at, is_kill_due: is_interrupted, old_id: 0, stage: Stage::Intact }
    }
}

impl FaultInjector for LostVolume {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        if context.cluster.is_silent() {
            return Ok(Value::Null);
        }
        let name = context.cluster.node(self.at)?.name.clone();
        self.old_id = context.member(&name).context("it is not a member")?.id;
        context.cluster.kill(self.at)?;
        context.cluster.wipe(self.at)?;
        context.cluster.node_mut(self.at)?.forms_or_joins = true;
        context.start(self.at)?;
        self.stage = Stage::Lost(Instant::now());
        Ok(json!({"old_id": self.old_id}))
    }

    fn watch(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<()> {
        let Stage::Lost(since) = self.stage else { return Ok(()) };
        let node = context.cluster.node(self.at)?;
        let is_repairing = node.data_dir.join(RECORD).exists();
        let member = context.member(&node.name);
        if is_repairing && self.is_kill_due {
            self.is_kill_due = false;
            context.cluster.kill(self.at)?;
            context.start(self.at)?;
        } else if !is_repairing && member.is_some_and(|it| it.id > self.old_id && it.is_voter) {
            self.stage = Stage::Replaced(since.elapsed());
        }
        Ok(())
    }

    fn lingers(&self) -> bool {
        matches!(self.stage, Stage::Lost(since) if since.elapsed() < LIMIT)
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        match self.stage {
            Stage::Intact => Ok(Outcome::default()),
            Stage::Lost(_) => {
                let name = &context.cluster.node(self.at)?.name;
                context.finding(&format!("{name} did not replace its member within {LIMIT:?}"));
                Ok(Outcome::default())
            }
            Stage::Replaced(after) => Ok(Outcome {
                took_effect: !self.is_kill_due,
                seen: json!({"old_id": self.old_id, "replaced_after_ms": after.as_millis()}),
            }),
        }
    }
}
