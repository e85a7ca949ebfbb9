//! `sim`: the whole cluster in one process and one thread, in virtual time, replayable by seed.
//!
//! A run is deterministic because it has its own process and one thread, only the driver advances
//! time (`time`), all randomness comes from the seed (even where libraries ask the operating
//! system), and the network (`net`) and the disks are simulated. `README.md` describes what the
//! simulation can and cannot show, and its results.

#[cfg(not(all(simulation, tokio_unstable)))]
compile_error!(
    "build inside jepsen/sim, whose .cargo/config.toml sets `--cfg simulation --cfg tokio_unstable`"
);

mod client;
mod cluster;
mod config;
mod final_phase;
mod lying_disk;
mod machine;
mod nemesis;
mod net;
mod observer;
mod operator;
mod panics;
mod rng;
mod run;
mod sweep;
mod time;
mod trace;

use std::path::PathBuf;
use std::process::{Command, ExitCode};

use anyhow::{Context, ensure};
use clap::{Parser, Subcommand};
use firstcome_jepsen::drive::workload::Kind;
use rand::SeedableRng as _;

use config::Config;

/// Simulates a whole cluster, with faults, in virtual time.
#[derive(Parser)]
#[command(version)]
struct Cli {
    #[command(subcommand)]
    command: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Runs one seed.
    Run(RunArgs),
    /// Runs many seeds, each in a process of its own; exit code 1 if any failed.
    Sweep(SweepArgs),
    /// Runs default settings at round trips from 0 to 300 ms, quiet and busy.
    Distance {
        /// Only this round trip, in ms.
        #[arg(long)]
        round_trip: Option<u64>,
        /// The seed for all random choices.
        #[arg(long, default_value_t = 1)]
        seed: u64,
        /// Prints every event, and what nodes log (`RUST_LOG` selects).
        #[arg(long)]
        verbose: bool,
    },
    /// Runs some seeds twice and compares everything that happened.
    Meta {
        /// The first seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
        /// The number of seeds.
        #[arg(long, default_value_t = 3)]
        count: u64,
    },
}

#[derive(clap::Args, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "flags of a command line")]
struct RunArgs {
    /// The seed for all random choices.
    #[arg(long)]
    seed: u64,
    /// Prints every event, and what nodes log (`RUST_LOG` selects).
    #[arg(long)]
    verbose: bool,
    /// Keeps the run's directory even if the run passes.
    #[arg(long)]
    keep: bool,
    /// Where run directories go.
    #[arg(long, default_value = "store")]
    store: PathBuf,
    /// Arms a seeded bug of the product, to see it caught.
    #[arg(long)]
    bug: Option<String>,
    /// The workload, instead of the one that the seed picks.
    #[arg(long, value_enum)]
    workload: Option<Kind>,
    /// Makes disks acknowledge a sync without doing it, so the run must fail.
    #[arg(long)]
    lying_disks: bool,
    /// Injects faults for a quarter of the time. A seed then gives a different run.
    #[arg(long)]
    short: bool,
}

#[derive(clap::Args)]
struct SweepArgs {
    /// `A..B`: from A to B - 1.
    #[arg(long, value_parser = range)]
    seeds: std::ops::Range<u64>,
    /// The number of processes that run at once.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
    /// The wall-clock limit for one seed, in seconds.
    #[arg(long, default_value_t = 900.0)]
    limit_seconds: f64,
    /// Where run directories go.
    #[arg(long, default_value = "store")]
    store: PathBuf,
    /// Arms a seeded bug of the product in every run.
    #[arg(long)]
    bug: Option<String>,
    /// Injects faults for a quarter of the time in every run.
    #[arg(long)]
    short: bool,
}

fn range(text: &str) -> Result<std::ops::Range<u64>, String> {
    let number = |text: &str| text.trim().parse::<u64>().map_err(|error| error.to_string());
    let (from, to) = text.split_once("..").ok_or("expected A..B")?;
    Ok(number(from)?..number(to)?)
}

fn main() -> anyhow::Result<ExitCode> {
    let held = match Cli::parse().command {
        Verb::Run(args) => {
            // The environment variable that enables a seeded bug must be set before anything reads
            // it, so the process re-executes itself with the variable set.
            if let Some(bug) = &args.bug
                && std::env::var_os(BUG).is_none()
            {
                return again_with(bug);
            }
            if let Err(wrong) = firstcome_fault::start() {
                eprintln!("error: {wrong}");
                return Ok(ExitCode::from(EXIT_USAGE));
            }
            simulate(args.seed, args.verbose, move || one(&args))?
        }
        Verb::Sweep(args) => sweep::sweep(&sweep::Sweep {
            seeds: args.seeds,
            jobs: args.jobs,
            limit_seconds: args.limit_seconds,
            bug: args.bug,
            short: args.short,
            store: args.store,
        })?,
        Verb::Distance { round_trip: Some(ms), seed, verbose } => {
            simulate(seed, verbose, move || Ok(at_distance(seed, ms, verbose)))?
        }
        Verb::Distance { round_trip: None, seed, .. } => all_distances(seed)?,
        Verb::Meta { seed, count } => meta(seed, count)?,
    };
    Ok(if held { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The exit code for a usage error, the same as clap's.
const EXIT_USAGE: u8 = 2;
/// The environment variable that names the armed bug.
const BUG: &str = "FIRSTCOME_FAULT_BUG";

fn again_with(bug: &str) -> anyhow::Result<ExitCode> {
    let status = Command::new(std::env::current_exe()?)
        .args(std::env::args_os().skip(1))
        .env(BUG, bug)
        .status()?;
    let code = status.code().and_then(|code| u8::try_from(code).ok());
    Ok(code.map_or(ExitCode::FAILURE, ExitCode::from))
}

/// Runs `work` with virtual clocks, and with randomness from the seed.
fn simulate(
    seed: u64,
    verbose: bool,
    work: impl FnOnce() -> anyhow::Result<bool> + Send + 'static,
) -> anyhow::Result<bool> {
    firstcome_fault::clock_from(firstcome_raft::simulation::wall_ms);
    // Uses a new thread, because this one has already drawn random state from the operating system.
    let running = std::thread::Builder::new().stack_size(16 << 20).spawn(move || {
        mad_turmoil::rand::set_rng(rand::rngs::StdRng::seed_from_u64(seed));
        let _clocks = mad_turmoil::time::SimClocksGuard::init();
        if verbose {
            let filter = tracing_subscriber::EnvFilter::try_from_default_env()
                .unwrap_or_else(|_| "warn,openraft=error".into());
            tracing_subscriber::fmt().with_env_filter(filter).without_time().init();
        }
        work()
    })?;
    running.join().map_err(|_| anyhow::anyhow!("the driver itself panicked"))?
}

/// Simulates round trips from 0 to 300 ms, each in its own process. Returns whether all runs
/// passed.
fn all_distances(seed: u64) -> anyhow::Result<bool> {
    let mut held = true;
    for ms in (0..=300).step_by(30) {
        let args = ["distance", "--round-trip", &ms.to_string(), "--seed", &seed.to_string()];
        held &= Command::new(std::env::current_exe()?).args(args).status()?.success();
    }
    Ok(held)
}

/// Simulates an idle and a busy cluster with a round trip of `ms`, and prints the results. Returns
/// whether both runs passed.
fn at_distance(seed: u64, ms: u64, verbose: bool) -> bool {
    let mut held = true;
    for (load, is_busy) in [("quiet", false), ("busy", true)] {
        match run::distance::run(&Config::distant(seed, ms), is_busy, verbose) {
            Ok(summary) => println!("{ms} ms, {load}, held: {summary}"),
            Err(error) => {
                println!("{ms} ms, {load}, FAILED: {error:#}");
                held = false;
            }
        }
    }
    held
}

fn one(args: &RunArgs) -> anyhow::Result<bool> {
    let mut config = Config::draw(args.seed);
    config.workload = args.workload.unwrap_or(config.workload);
    if args.short {
        config.shorten();
    }
    let dir = run::directory(&args.store, args.seed)?;
    let outcome = run::run(&config, &dir, args.verbose, args.lying_disks)?;
    let seed = args.seed;
    let digest = outcome.digest;
    let summary = &outcome.summary;
    match &outcome.violation {
        None => {
            println!("seed {seed} held, digest {digest:016x}: {summary}");
            if !args.keep {
                std::fs::remove_dir_all(&dir)?;
            }
            Ok(true)
        }
        Some(violation) => {
            println!("seed {seed} FAILED, digest {digest:016x}: {violation}");
            println!("\n{summary}\n{config:#?}\n\nthe last events:");
            for line in outcome.last {
                println!("{line}");
            }
            let mut bug = args.bug.as_ref().map(|bug| format!(" --bug {bug}")).unwrap_or_default();
            if let Some(workload) = args.workload {
                bug.push_str(" --workload ");
                bug.push_str(workload.name());
            }
            if args.lying_disks {
                bug.push_str(" --lying-disks");
            }
            if args.short {
                bug.push_str(" --short");
            }
            println!("\nfiles: {}", dir.display());
            println!("again: cargo run -- run --seed {seed}{bug} --verbose");
            // `jepsen prove` parses this last line of the output.
            println!("violation: {violation}");
            Ok(false)
        }
    }
}

/// Tests determinism: runs each seed twice, and checks that both runs have the same trace digest
/// and that different seeds have different digests.
fn meta(first: u64, count: u64) -> anyhow::Result<bool> {
    let digest = |seed: u64| -> anyhow::Result<String> {
        let store = std::env::temp_dir();
        let out = Command::new(std::env::current_exe()?)
            .args(["run", "--seed", &seed.to_string(), "--store"])
            .arg(&store)
            .output()?;
        let said = String::from_utf8_lossy(&out.stdout).into_owned();
        let line = said.lines().find(|line| line.starts_with("seed ")).context("no digest")?;
        let at = line.find("digest ").context("no digest")? + "digest ".len();
        Ok(line.get(at..at + 16).unwrap_or_default().to_owned())
    };
    let mut seen = Vec::new();
    let mut held = true;
    for seed in first..first + count {
        let once = digest(seed)?;
        let twice = digest(seed)?;
        println!(
            "seed {seed}: {once} {twice} {}",
            if once == twice { "same" } else { "DIFFERENT" }
        );
        held &= once == twice;
        ensure!(!seen.contains(&once), "seed {seed} does what another one did");
        seen.push(once);
    }
    Ok(held)
}
