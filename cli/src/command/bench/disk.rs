//! `firstcome bench disk`: measures a disk's sync latency by writing into a preallocated file, as the
//! Raft log does.

use std::io::{self, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use firstcome_raft::Options;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;
use firstcome_terminal::parse;
use hdrhistogram::Histogram;
use serde_json::json;

const BLOCK_BYTES: usize = 4096;
const FILE_BYTES: usize = 16 << 20;

#[derive(clap::Args)]
pub(super) struct Args {
    /// A directory on the disk to measure. It needs 16 MiB of free space, and no files are left behind.
    #[arg(long, value_name = "DIR", default_value = ".")]
    data_dir: PathBuf,
    /// Seconds to measure.
    #[arg(long, default_value_t = 10, value_parser = parse::between::<u64>(1, 3600))]
    seconds: u64,
}

pub(super) fn run(args: &Args, json: bool) -> anyhow::Result<Exit> {
    let times = measure(args).map_err(|error| {
        ExitError::new(Exit::Io, format!("cannot write in {}: {error}", args.data_dir.display()))
    })?;
    let syncs = times.len();
    let [p50, p99, p999] = [0.5, 0.99, 0.999].map(|it| times.value_at_quantile(it));
    let election_min = Duration::from_micros(p999) * 10;
    let is_fast = election_min <= Options::new("", PathBuf::new()).election_min;
    if json {
        output::json(&json!({
            "object": "disk_bench", "syncs": syncs, "p50_us": p50, "p99_us": p99, "p999_us": p999,
            "fast_enough": is_fast,
        }));
        return Ok(Exit::Done);
    }
    let [p50, p99, p999] = [p50, p99, p999].map(Duration::from_micros);
    output::line(&format!("{syncs} syncs: p50 {p50:.1?}, p99 {p99:.1?}, p99.9 {p999:.1?}"));
    output::line(&if is_fast {
        "fast enough for the default raft.election_min".to_owned()
    } else {
        let ms = election_min.as_millis();
        format!("warning: use a faster disk, or at least {ms}ms for raft.election_min")
    });
    Ok(Exit::Done)
}

/// Benchmarks synced block writes to a temporary file in the data directory, and returns their
/// latencies in microseconds.
fn measure(args: &Args) -> io::Result<Histogram<u64>> {
    let mut file = tempfile::tempfile_in(&args.data_dir)?;
    file.write_all(&vec![0; FILE_BYTES])?;
    file.sync_all()?;
    let mut times = Histogram::new(3).map_err(io::Error::other)?;
    let end = Instant::now() + Duration::from_secs(args.seconds);
    let offsets = (0..FILE_BYTES as u64).step_by(BLOCK_BYTES).cycle();
    for offset in offsets.take_while(|_| Instant::now() < end) {
        let block: [u8; BLOCK_BYTES] = rand::random();
        let began = Instant::now();
        file.write_all_at(&block, offset)?;
        file.sync_data()?;
        let took = began.elapsed().as_micros().try_into().unwrap_or(u64::MAX);
        times.record(took).map_err(io::Error::other)?;
    }
    Ok(times)
}
