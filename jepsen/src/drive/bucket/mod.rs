//! Tests that a shop with a backup bucket survives the loss of its hosts. Hosts are set up, lost,
//! cloned, restored and reopened with the documented commands, while buyers pay at a provider that
//! records every transaction.
//!
//! - `host`: one host and its commands; `world`: what outlives the hosts; `buyers`: the workload
//! - `nemeses`: what happens in each run; `interruptions`: the nemesis that interrupts a reopening

mod buyers;
mod host;
mod interruptions;
mod nemeses;
mod world;

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Context as _;

pub use self::nemeses::Nemesis;
use self::world::World;
use crate::drive::binary;
use crate::judge::check::{Judgement, Verdict, bucket};
use crate::record::json_file::write_json;
use crate::record::{bucket as record, timestamp};

/// What to run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The product's binary.
    pub binary: PathBuf,
    /// The failure scenario.
    pub nemesis: Nemesis,
    /// How many hosts the shop has at first.
    pub hosts: usize,
    /// The seed of the bucket's faults.
    pub seed: u64,
    /// The directory for run directories.
    pub store: PathBuf,
    /// A real server that has the bucket, if any.
    pub server: Option<SocketAddr>,
    /// The seeded bug to arm in a fault build, if any.
    pub bug: Option<String>,
    /// Under [`Nemesis::Interrupted`], only every n-th case is run, where n is this value.
    pub stride: usize,
}

/// Runs a plan, and returns its directory with the verdict.
pub fn run(plan: &Plan) -> anyhow::Result<(PathBuf, Judgement)> {
    binary::ensure_built(&plan.binary, "--binary", binary::BUILD)?;
    let time = timestamp::rfc3339(timestamp::now_ms())?.replace([':', '-', '.'], "");
    let name = format!("{time}-bucket-{}-{}", plan.nemesis.name(), plan.seed);
    let dir = plan.store.join(&name);
    fs::create_dir_all(&dir).with_context(|| format!("cannot create {}", dir.display()))?;

    let world = World::new(plan, &dir.canonicalize()?, &name)?;
    nemeses::run(&world, plan).with_context(|| format!("the logs are in {}", dir.display()))?;
    let record = world.record().clone();
    let judgement = bucket::judge(&record);
    write_json(&dir.join(record::FILE), &record)?;
    write_json(&dir.join("results.json"), &judgement)?;
    if judgement.verdict == Verdict::True {
        for entry in fs::read_dir(&dir)? {
            let path = entry?.path();
            if path.is_dir() {
                fs::remove_dir_all(path)?;
            }
        }
    }
    Ok((dir, judgement))
}
