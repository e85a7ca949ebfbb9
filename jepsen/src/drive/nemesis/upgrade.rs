//! Rolling restarts between two binaries: one node first, mixed for a while, then the rest.
//!
//! The cluster starts on the previous binary, rolls forward and back, and is finalized at the end.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::context::FaultContext;
use super::{FaultInjector, Outcome};
use crate::drive::cluster::process::{Build, Node};
use crate::record::run_event::FINALIZED;

/// Restarts all nodes on the current binary and finalizes the upgrade, while the clients keep
/// running.
pub(super) fn finalize(context: &mut FaultContext<'_>) -> anyhow::Result<()> {
    let roll = |context: &mut FaultContext<'_>| {
        context.wanted().into_iter().try_for_each(|at| restart(context, at, Build::Current))
    };
    roll(context)?;
    let before = context.operate(&["upgrade", "status"])?;
    let began = context.live.recorder.now();
    match context.operate(&["upgrade", "finalize"]) {
        Ok(status) if status["feature_level"] == status["feature_level_max"] => {
            let levels = json!({"from": before["feature_level"], "to": status["feature_level"],
                "began": began});
            context.live.record_event(FINALIZED, levels);
        }
        other => context.finding(&format!("the upgrade was not finalized: {other:?}")),
    }
    // Restart all nodes again, to check that they start from files at the new feature level.
    roll(context)
}

fn restart(context: &mut FaultContext<'_>, at: usize, build: Build) -> anyhow::Result<()> {
    context.cluster.node_mut(at)?.build = build;
    context.restart(at)
}

/// A rolling restart from one binary to the other.
pub(super) struct RollingUpgrade {
    leader_first: bool,
    rest: Vec<usize>,
    to: Build,
    mixed: usize,
}

impl RollingUpgrade {
    pub(super) const fn new(back: bool, leader_first: bool) -> Self {
        let to = if back { Build::Previous } else { Build::Current };
        Self { leader_first, rest: Vec::new(), to, mixed: 0 }
    }

    /// Returns the paths of the binaries that the nodes are running, read from `/proc`.
    fn programs(context: &FaultContext<'_>) -> BTreeSet<PathBuf> {
        let pids = context.cluster.nodes.iter().filter_map(Node::pid);
        pids.filter_map(|pid| std::fs::read_link(format!("/proc/{pid}/exe")).ok()).collect()
    }
}

impl FaultInjector for RollingUpgrade {
    fn begin(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Value> {
        let mut nodes = context.wanted();
        let leader = context.leader();
        nodes.sort_by_key(|at| (Some(*at) == leader) != self.leader_first);
        // One node at first, so the majority still runs the other binary.
        self.rest = nodes.split_off(nodes.len().min(1));
        for at in nodes {
            restart(context, at, self.to)?;
        }
        Ok(json!({"to": format!("{:?}", self.to), "leader_first": self.leader_first}))
    }

    fn watch(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<()> {
        self.mixed = self.mixed.max(Self::programs(context).len());
        Ok(())
    }

    fn end(&mut self, context: &mut FaultContext<'_>) -> anyhow::Result<Outcome> {
        self.watch(context)?;
        // The two binaries must store the same bytes.
        context.operate(&["verify", "hash"])?;
        for at in std::mem::take(&mut self.rest) {
            restart(context, at, self.to)?;
        }
        let programs = Self::programs(context);
        let took_effect = self.mixed > 1 && programs.len() == 1;
        let seen = json!({"programs_at_once": self.mixed, "in_the_end": programs});
        Ok(Outcome { took_effect, seen })
    }
}
