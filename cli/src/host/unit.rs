//! A host's systemd unit. It is generated from the unit file in `deploy/`, and adds permission to bind
//! ports 80 and 443.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use firstcome_terminal::exit::{Exit, ExitError};

use super::template::{Template, quoted};

/// The time limit for restarting the node's service. It is longer than the systemd unit's
/// `TimeoutStopSec`.
const RESTART_TIME: Duration = Duration::from_secs(90);

pub(crate) const FILE: &str = "/etc/systemd/system/firstcome@.service";

/// Renders the systemd unit that runs `program` with this settings file. Besides its data, the
/// service may write to the `writable` directories. It may also bind ports below 1024.
pub(crate) fn text(program: &str, settings: &Path, writable: &[PathBuf]) -> anyhow::Result<String> {
    let program = quoted(program);
    let settings = settings.display();
    let start = format!("ExecStart={program} serve --config {settings} --node %i --form-once");
    let mut paths = vec!["&".to_owned()];
    paths.extend(writable.iter().map(|it| format!("BindPaths={}", quoted(&it.to_string_lossy()))));
    let mut unit = Template::unit();
    unit.replace("ExecStart=", &start)?
        .replace("ReadWritePaths=", &paths.join("\n"))?
        .replace("CapabilityBoundingSet=", "CapabilityBoundingSet=CAP_NET_BIND_SERVICE")?
        .replace("AmbientCapabilities=", "AmbientCapabilities=CAP_NET_BIND_SERVICE")?
        .replace("PrivateUsers=", "PrivateUsers=false")?
        // `ProtectHome=tmpfs`, unlike `true`, lets `BindPaths` name a backup directory below /home.
        .replace("ProtectHome=", "ProtectHome=tmpfs")?
        .remove(&["Environment="])?;
    Ok(unit.into_text())
}

/// Returns the program path in the last `ExecStart` line of a systemd unit's `text`, without quotes
/// or arguments. Returns `None` if that line is missing or empty.
pub(crate) fn program_in(text: &str) -> Option<&str> {
    let command = text.lines().rev().find_map(|line| line.trim().strip_prefix("ExecStart="))?;
    match command.strip_prefix('"') {
        Some(rest) => rest.split('"').next(),
        None => command.split_whitespace().next(),
    }
}

/// Returns the `new` systemd unit text, plus the directories and variables that an operator has added to
/// the `old` one.
pub(crate) fn with_additions(new: &str, old: &str) -> String {
    const ADDABLE: [&str; 5] =
        ["BindPaths=", "BindReadOnlyPaths=", "ReadWritePaths=", "Environment=", "EnvironmentFile="];
    let is_added = |line: &&str| {
        ADDABLE.iter().any(|key| line.starts_with(key)) && !new.lines().any(|it| it == *line)
    };
    let added: String =
        old.lines().map(str::trim).filter(is_added).flat_map(|line| [line, "\n"]).collect();
    new.replacen("\n[Install]", &format!("{added}\n[Install]"), 1)
}

/// Returns the lines of an `old` systemd unit that have a setting which a `new` one lacks.
pub(crate) fn dropped_lines<'a>(new: &str, old: &'a str) -> Vec<&'a str> {
    old.lines().map(str::trim).filter(|line| is_dropped(line, new)).collect()
}

/// Returns whether a `line` of an old systemd unit has a setting that the `new` unit lacks. The path of
/// the program does not count, because an upgrade is expected to change it.
fn is_dropped(line: &str, new: &str) -> bool {
    let Some((key, value)) = line.split_once('=') else { return false };
    if key.starts_with('#') {
        return false;
    }
    let new_value = new.lines().find_map(|it| it.strip_prefix(key)?.strip_prefix('='));
    let is_lost = |word| !new_value.unwrap_or_default().split_whitespace().any(|it| it == word);
    match key {
        "ExecStart" => value.split_whitespace().any(|word| word.starts_with("--") && is_lost(word)),
        "After" => value.split_whitespace().any(is_lost),
        _ => !new.lines().any(|it| it == line),
    }
}

pub(crate) fn is_systemd_running() -> bool {
    Path::new("/run/systemd/system").exists()
}

/// Starts a node now and at every boot. It does not wait until the node is ready.
pub(crate) fn start(name: &str) -> anyhow::Result<()> {
    run("systemctl", &["daemon-reload"])?;
    run("systemctl", &["enable", "--now", "--no-block", &format!("firstcome@{name}")]).map(drop)
}

/// Stops the node's systemd service, and disables it at boot.
pub(crate) fn stop(name: &str) -> anyhow::Result<()> {
    run("systemctl", &["disable", "--now", &format!("firstcome@{name}")]).map(drop)
}

/// Stops a node gracefully, and starts it from the current unit file. Blocks until systemd has
/// started it again, but not until it is ready, and fails after `RESTART_TIME`.
///
/// Stopping and starting are a single systemd job, so the node starts even if this command is
/// interrupted.
pub(crate) fn restart(name: &str) -> anyhow::Result<()> {
    let unit = format!("firstcome@{name}");
    run("systemctl", &["daemon-reload"])?;
    // Clear the unit's failed state from an earlier run, which would otherwise look like a failure of
    // this restart. If there is no such state, `reset-failed` may fail, which is harmless.
    drop(run("systemctl", &["reset-failed", &unit]));
    let before = property(name, "InvocationID");
    let since = Instant::now();
    run("systemctl", &["restart", "--no-block", &unit])?;
    while property(name, "InvocationID")
        .is_none_or(|id| id.is_empty() || Some(&id) == before.as_ref())
    {
        if since.elapsed() > RESTART_TIME {
            let message =
                format!("systemd has not restarted {unit}: see `systemctl status {unit}`");
            return Err(ExitError::new(Exit::Unknown, message).into());
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}

/// Reads the systemd property `key` of the service of node `name`. Returns `None` if `systemctl`
/// fails.
fn property(name: &str, key: &str) -> Option<String> {
    run("systemctl", &["show", "--value", "--property", key, &format!("firstcome@{name}")]).ok()
}

/// Returns the `/proc/PID/exe` path of the node's process, or `None` if it is not running. The path
/// works even if the program file was replaced.
pub(crate) fn running_program(name: &str) -> Option<PathBuf> {
    Some(PathBuf::from(format!("/proc/{}/exe", property(name, "MainPID")?)))
        .filter(|it| it.exists())
}

/// Returns the exit code that systemd reports for the last process of node `name`, or `None` if it
/// cannot be read.
pub(crate) fn exit_code(name: &str) -> Option<i32> {
    property(name, "ExecMainStatus")?.parse().ok()
}

/// Returns the last lines of the node's log if its systemd service has failed or awaits an
/// automatic restart, and otherwise `None`.
pub(crate) fn failure(name: &str) -> Option<String> {
    let unit = format!("firstcome@{name}");
    let state = property(name, "SubState")?;
    let has_failed = matches!(state.as_str(), "failed" | "auto-restart");
    has_failed
        .then(|| run("journalctl", &["-u", &unit, "-n", "6", "-o", "cat"]).unwrap_or_default())
}

/// Runs a system program, and returns its trimmed standard output. Fails if it exits
/// unsuccessfully.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_regenerated_systemd_unit_keeps_the_operators_bind_paths() {
        let new = text(
            "/usr/local/bin/firstcome",
            Path::new("/etc/firstcome/cluster.toml"),
            &["/mnt/a".into()],
        )
        .unwrap();
        let old = "[Service]\nExecStart=\"/root/my build/firstcome\" serve\n\
                   BindPaths=/mnt/a\n BindPaths=/mnt/b\nUser=root\n";
        assert_eq!(program_in(old), Some("/root/my build/firstcome"));
        let merged = with_additions(&new, old);
        assert_eq!(merged, new.replace("UMask=0077\n", "UMask=0077\nBindPaths=/mnt/b\n"));
        assert_eq!(dropped_lines(&merged, old), ["User=root"]);
        assert_eq!(with_additions(&new, &merged), merged);
        assert_eq!(program_in(&merged), Some("/usr/local/bin/firstcome"));
    }

    #[test]
    fn an_operators_start_options_and_dependencies_are_reported_as_dropped() {
        let new = "After=a.target b.target\nExecStart=/new serve --node %i\n";
        let generated = "After=a.target\nExecStart=/old serve --node %i\n";
        assert_eq!(dropped_lines(new, generated), [""; 0]);
        let edited = ["After=a.target data.mount", "ExecStart=/old serve --node %i --set a=b"];
        assert_eq!(dropped_lines(new, &edited.join("\n")), edited);
    }
}
