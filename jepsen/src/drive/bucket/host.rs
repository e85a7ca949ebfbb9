//! One host without systemd: a folder, a loopback address and a process.

use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use serde_json::Value;

use crate::drive::http_client::HttpClient;
use crate::record::http::Request;

/// The time limit of `wait_for`.
const WAIT_TIME: Duration = Duration::from_mins(1);
const POLL_PERIOD: Duration = Duration::from_millis(25);
/// The HTTP timeout. It is longer than a node's timeouts for the provider and the bucket.
const RESPONSE_TIME: Duration = Duration::from_secs(20);

/// The product's binary, run in a run directory.
#[derive(Clone, Debug)]
pub(super) struct Program {
    pub(super) binary: PathBuf,
    pub(super) dir: PathBuf,
    pub(super) bug: Option<String>,
}

impl Program {
    /// Returns the command for a line whose arguments are separated by spaces.
    pub(super) fn command(&self, line: &str) -> Command {
        let mut command = Command::new(&self.binary);
        command.args(line.split_whitespace()).current_dir(&self.dir).stdin(Stdio::null());
        command.env("FIRSTCOME_SESSION_FILE", self.dir.join("session.json"));
        command.envs(self.bug.iter().map(|bug| ("FIRSTCOME_FAULT_BUG", bug)));
        command
    }

    /// Runs a command line, and appends it and its output to `commands.log`.
    pub(super) fn attempt(&self, line: &str) -> anyhow::Result<Output> {
        let output = self.command(line).output().context("cannot start the program")?;
        let mut log =
            File::options().append(true).create(true).open(self.dir.join("commands.log"))?;
        let entry = [b"$ ", line.as_bytes(), b"\n", &output.stdout, &output.stderr].concat();
        std::io::Write::write_all(&mut log, &entry)?;
        Ok(output)
    }

    /// Runs a line that must succeed, and returns its standard output.
    pub(super) fn run(&self, line: &str) -> anyhow::Result<String> {
        let output = self.attempt(line)?;
        ensure!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
    }
}

/// A handle with which any thread can kill a host's process.
#[derive(Clone, Default, Debug)]
pub(super) struct Process(Arc<Mutex<Option<Child>>>);

impl Process {
    /// Kills the process if it runs, and waits for its end.
    pub(super) fn kill(&self) {
        if let Some(mut child) = self.0.lock().unwrap_or_else(PoisonError::into_inner).take() {
            // It may have ended already.
            _ = child.kill();
            _ = child.wait();
        }
    }

    pub(super) fn is_killed(&self) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).is_none()
    }
}

/// A host. Dropping it kills its node.
#[derive(Debug)]
pub(super) struct Host {
    program: Program,
    /// Its loopback address, which is also the name of its folder.
    pub(super) name: String,
    api: SocketAddr,
    pub(super) process: Process,
}

impl Host {
    /// Reserves an address that no other host of any run on this machine has.
    pub(super) fn new(program: &Program) -> anyhow::Result<Self> {
        static NEXT: AtomicU8 = AtomicU8::new(1);
        let [.., high, low] = std::process::id().to_be_bytes();
        let name = format!("127.{}.{low}.{}", high | 1, NEXT.fetch_add(1, Ordering::Relaxed));
        let api = format!("{name}:7400").parse()?;
        Ok(Self { program: program.clone(), name, api, process: Process::default() })
    }

    pub(super) fn folder(&self) -> PathBuf {
        self.program.dir.join(&self.name)
    }

    /// Starts its node, in place of any that runs, and waits until it is ready.
    pub(super) fn start(&self) -> anyhow::Result<()> {
        self.process.kill();
        let log = self.program.dir.join(format!("{}.log", self.name));
        let mut serve =
            self.program.command(&format!("serve --config {}/cluster.toml --form-once", self.name));
        // A fault build refuses to start without this variable, and other builds ignore it.
        serve.env("FIRSTCOME_FAULT_SOCKET", format!("{}.socket", self.name));
        serve.stdout(Stdio::null()).stderr(File::options().append(true).create(true).open(log)?);
        *self.process.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(serve.spawn()?);
        wait_for(&format!("{} is ready", self.name), || self.get("/readyz", ""))?;
        Ok(())
    }

    /// Returns a stopped copy of this stopped host, which has an address of its own.
    pub(super) fn clone_machine(&self) -> anyhow::Result<Self> {
        let clone = Self::new(&self.program)?;
        copy_folder(&self.folder(), &clone.folder())?;
        let file = clone.folder().join("cluster.toml");
        fs::write(&file, fs::read_to_string(&file)?.replace(&self.name, &clone.name))?;
        Ok(clone)
    }

    fn as_admin(&self, line: &str) -> String {
        format!("{line} --url http://{} --key-file {}/master.key", self.api, self.name)
    }

    /// Runs a command that must succeed, as an admin.
    pub(super) fn run(&self, line: &str) -> anyhow::Result<String> {
        self.program.run(&self.as_admin(line))
    }

    /// Runs a command as an admin, and returns its exit code.
    pub(super) fn attempt(&self, line: &str) -> anyhow::Result<Option<i32>> {
        Ok(self.program.attempt(&self.as_admin(line))?.status.code())
    }

    /// Returns the body of a successful read.
    pub(super) fn get(&self, path: &str, token: &str) -> Option<Value> {
        self.send(&Request::get(path, token))
    }

    /// Returns the body of a successful write.
    pub(super) fn post(&self, path: &str, token: &str, body: Value) -> Option<Value> {
        static KEYS: AtomicU64 = AtomicU64::new(0);
        let key = format!("key-{}", KEYS.fetch_add(1, Ordering::Relaxed));
        self.send(&Request::post(path, token, &key, body))
    }

    fn send(&self, request: &Request) -> Option<Value> {
        let response = HttpClient::new(RESPONSE_TIME).send(self.api, request).ok()?;
        response.is_success().then(|| response.body.unwrap_or_default())
    }

    /// Returns the names of the alarms that this host shows.
    pub(super) fn alarms(&self, admin: &str) -> anyhow::Result<Vec<String>> {
        let list = wait_for("the alarms are listed", || self.get("/v1/cluster/alarms", admin))?;
        let alarms = list["data"].as_array().context("there is no list of alarms")?;
        Ok(alarms.iter().filter_map(|alarm| Some(alarm["name"].as_str()?.to_owned())).collect())
    }

    /// Returns whether this host's metrics show an external call that went ahead without waiting
    /// for the upload to the backup bucket.
    pub(super) fn has_bypassed_bucket(&self) -> bool {
        let request = format!("GET /metrics HTTP/1.1\r\nhost: {}\r\n\r\n", self.api);
        let response = HttpClient::new(RESPONSE_TIME).exchange(self.api, request.as_bytes());
        let text = response.map_or_default(|(_, body)| body);
        String::from_utf8_lossy(&text).lines().any(|line| {
            line.starts_with("firstcome_bucket_bypassed_calls_total") && !line.ends_with(" 0")
        })
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        self.process.kill();
    }
}

/// Copies a folder with its permissions.
pub(super) fn copy_folder(from: &Path, to: &Path) -> anyhow::Result<()> {
    let status = Command::new("cp").arg("-a").arg(from).arg(to).status()?;
    ensure!(status.success(), "cannot copy {}", from.display());
    Ok(())
}

/// Polls until `probe` returns a value, and fails after a minute.
pub(super) fn wait_for<T>(what: &str, probe: impl FnMut() -> Option<T>) -> anyhow::Result<T> {
    match wait_up_to(WAIT_TIME, probe) {
        Some(found) => Ok(found),
        None => bail!("gave up waiting until {what}"),
    }
}

/// Polls until `probe` returns a value, or `time` has passed.
pub(super) fn wait_up_to<T>(time: Duration, mut probe: impl FnMut() -> Option<T>) -> Option<T> {
    let deadline = Instant::now() + time;
    loop {
        let found = probe();
        if found.is_some() || Instant::now() >= deadline {
            return found;
        }
        std::thread::sleep(POLL_PERIOD);
    }
}
