//! One round of the benchmark: purchases are measured alone, or while background clients read one path.

use std::rc::Rc;

use super::measured::Measured;
use super::phase::{self, Load};
use super::plan::{Beside, Plan};
use super::readers::Readers;
use super::reads::Reads;
use super::target::Target;
use super::tokens::Tokens;
use crate::local_cluster::LocalCluster;

/// What one round measured.
pub(super) struct Round {
    pub(super) purchases: Measured,
    /// The results of the background load during the round.
    pub(super) beside: Option<Others>,
    /// Elections during the round: 0 if the leader stayed.
    pub(super) elections: u64,
}

/// The results of the clients that generate background load.
pub(super) struct Others {
    pub(super) what: Beside,
    pub(super) reads: Reads,
    /// The highest memory use of any node, in MiB, if the nodes run on this machine.
    pub(super) memory_mib: Option<u64>,
}

/// Measures purchases once for each background load in `plan.beside`, which either reads a path or
/// misuses the API. If the plan has no background clients, measures once without such load.
pub(super) async fn run_all(
    plan: &Plan,
    target: &Target,
    load: &Load,
    tokens: &Rc<Tokens>,
    sale_id: &str,
) -> anyhow::Result<Vec<Round>> {
    if plan.readers == 0 {
        return Ok(vec![run(plan, target, load, tokens, None).await?]);
    }
    let mut rounds = Vec::new();
    for what in &plan.beside {
        let what = match what {
            Beside::Read(path) => Beside::Read(path.replace("{sale}", sale_id)),
            Beside::Abuse(abuse) => Beside::Abuse(*abuse),
        };
        rounds.push(run(plan, target, load, tokens, Some(&what)).await?);
    }
    Ok(rounds)
}

/// Measures one round of purchases and counts elections, while the background load `what`, if any,
/// runs.
async fn run(
    plan: &Plan,
    target: &Target,
    load: &Load,
    tokens: &Rc<Tokens>,
    what: Option<&Beside>,
) -> anyhow::Result<Round> {
    let term = target.term().await?;
    let others = what.map(|what| (what, Readers::start(target, plan.readers, what)));
    let purchases = phase::run(load.clone(), Rc::clone(tokens)).await?;
    let beside = match others {
        Some((what, readers)) => {
            let memory_mib = target.own.as_ref().and_then(LocalCluster::memory_mib);
            Some(Others { what: what.clone(), reads: readers.stop().await?, memory_mib })
        }
        None => None,
    };
    Ok(Round { purchases, beside, elections: target.term().await?.saturating_sub(term) })
}
