//! The systemd unit of a host: that of `deploy/`, with the right to use ports 80 and 443.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use firstcome_terminal::exit::{Exit, ExitError};

use super::template::{Template, quoted};

pub(crate) const FILE: &str = "/etc/systemd/system/firstcome@.service";

/// The text for this program and these settings. Besides its data, it may write to `writable`.
pub(crate) fn text(program: &str, settings: &Path, writable: &[PathBuf]) -> anyhow::Result<String> {
    let (program, settings) = (quoted(program), settings.display());
    let start = format!("ExecStart={program} serve --config {settings} --node %i --form-once");
    let mut paths = vec!["&".to_owned(), format!("BindReadOnlyPaths={program}")];
    paths.extend(writable.iter().map(|it| format!("BindPaths={}", quoted(&it.to_string_lossy()))));
    let mut unit = Template::unit();
    unit.replace("ExecStart=", &start)?
        .replace("ReadWritePaths=", &paths.join("\n"))?
        .replace("CapabilityBoundingSet=", "CapabilityBoundingSet=CAP_NET_BIND_SERVICE")?
        .replace("AmbientCapabilities=", "AmbientCapabilities=CAP_NET_BIND_SERVICE")?
        .replace("PrivateUsers=", "PrivateUsers=false")?
        // The program may be in a home directory.
        .replace("ProtectHome=", "ProtectHome=tmpfs")?
        .remove(&["Environment="])?;
    Ok(unit.into_text())
}

pub(crate) fn is_systemd_running() -> bool {
    Path::new("/run/systemd/system").exists()
}

/// Starts a node now and at every boot. It does not wait until the node is ready.
pub(crate) fn start(name: &str) -> anyhow::Result<()> {
    run("systemctl", &["daemon-reload"])?;
    run("systemctl", &["enable", "--now", "--no-block", &format!("firstcome@{name}")]).map(drop)
}

pub(crate) fn stop(name: &str) -> anyhow::Result<()> {
    run("systemctl", &["disable", "--now", &format!("firstcome@{name}")]).map(drop)
}

/// The end of the node's log if it has stopped for good, or systemd keeps restarting it.
pub(crate) fn failure(name: &str) -> Option<String> {
    let unit = format!("firstcome@{name}");
    let state = run("systemctl", &["show", "--value", "--property", "SubState", &unit]).ok()?;
    let has_failed = matches!(state.as_str(), "failed" | "auto-restart");
    has_failed
        .then(|| run("journalctl", &["-u", &unit, "-n", "6", "-o", "cat"]).unwrap_or_default())
}

/// Runs a program of the system, and returns its output.
pub(crate) fn run(program: &str, arguments: &[&str]) -> anyhow::Result<String> {
    let path = format!("{}:/usr/sbin:/sbin", std::env::var("PATH").unwrap_or_default());
    let ran = Command::new(program).args(arguments).env("PATH", path).output();
    let ran = ran.with_context(|| format!("cannot run {program}"))?;
    let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
    if ran.status.success() {
        return Ok(text(&ran.stdout));
    }
    let message = format!("`{program} {}` has failed: {}", arguments.join(" "), text(&ran.stderr));
    Err(ExitError::new(Exit::Io, message).into())
}
