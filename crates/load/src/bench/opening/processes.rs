//! Controls the child processes that run the simulated browsers. There are several, because each process
//! has a limit on open files.

use std::process::Stdio;

use anyhow::Context as _;
use futures_util::future::try_join_all;
use rustix::process::{Resource, getrlimit};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use super::protocol::{Assignment, Step, Tally};

/// The most browsers in one process.
const BROWSERS_MAX: u64 = 15_000;

/// Returns how many files a process may open.
pub(super) fn files_max() -> u64 {
    getrlimit(Resource::Nofile).maximum.unwrap_or(u64::MAX)
}

/// Returns how many simulated browsers one process can run. A quarter of the open-file limit is reserved
/// for connections that are still closing.
pub(super) fn capacity() -> usize {
    let files = files_max();
    usize::try_from(BROWSERS_MAX.min(files - files / 4)).unwrap_or(1)
}

struct Process {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl Process {
    fn start() -> anyhow::Result<Self> {
        let program = std::env::current_exe().context("cannot find the path of this program")?;
        let mut child = Command::new(program)
            .args(["bench", "crowd"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            // Ctrl-C goes to the benchmark only, which then stops its processes.
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .context("cannot start a process for the buyers")?;
        let input = child.stdin.take().context("a process has no input")?;
        let output = child.stdout.take().context("a process has no output")?;
        Ok(Self { child, input, output: BufReader::new(output) })
    }

    async fn take(&mut self, step: &Step) -> anyhow::Result<Tally> {
        let mut line = serde_json::to_string(step)? + "\n";
        self.input.write_all(line.as_bytes()).await?;
        line.clear();
        self.output.read_line(&mut line).await?;
        serde_json::from_str(&line).context("a process of the buyers has failed")
    }
}

/// The child processes that run the simulated browsers. They end when this value is dropped.
#[derive(Default)]
pub(super) struct Processes(Vec<Process>);

impl Processes {
    /// Starts one child process for each group of buyers in `assignments`, and waits until all these
    /// buyers have loaded the sale's page.
    pub(super) async fn add(&mut self, assignments: Vec<Assignment>) -> anyhow::Result<Tally> {
        let visits = assignments.into_iter().map(async |assignment| {
            let mut process = Process::start()?;
            let tally = process.take(&Step::Visit(assignment)).await?;
            anyhow::Ok((process, tally))
        });
        let mut sum = Tally::default();
        for (process, tally) in try_join_all(visits).await? {
            self.0.push(process);
            sum.add(tally);
        }
        Ok(sum)
    }

    /// Sends `step` to all child processes, and returns the sum of the counts that they report.
    pub(super) async fn take(&mut self, step: &Step) -> anyhow::Result<Tally> {
        let mut sum = Tally::default();
        for tally in try_join_all(self.0.iter_mut().map(|it| it.take(step))).await? {
            sum.add(tally);
        }
        Ok(sum)
    }

    pub(super) fn ids(&self) -> Vec<u32> {
        self.0.iter().filter_map(|process| process.child.id()).collect()
    }
}
