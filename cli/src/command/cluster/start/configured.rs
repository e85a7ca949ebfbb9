//! `firstcome cluster start --config FILE`: runs every node of a settings file in one terminal.
//!
//! The nodes log to this terminal, and stop when this command ends for any reason. Nodes that exit are
//! not restarted: that is systemd's job.

use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::Context as _;
use firstcome_config::Config;
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;
use rustix::process::{Pid, Signal, kill_process};
use tokio::time::sleep;

use super::LOOK_PERIOD;
use crate::node::Signals;

pub(super) async fn run(file: &Path) -> anyhow::Result<Exit> {
    let mut config = Config::default();
    config.read_file(file)?;
    if config.settings.nodes.is_empty() {
        return Err(ExitError::config(format!("{} has no cluster.nodes", file.display())).into());
    }
    let mut signals = Signals::new()?;
    let mut nodes = Vec::new();
    for node in &config.settings.nodes {
        nodes.push((node.name.as_str(), spawn(file, &node.name)?));
    }
    let mut exit = Exit::Done;
    while !nodes.is_empty() {
        tokio::select! {
            () = signals.next() => terminate(&nodes),
            () = sleep(LOOK_PERIOD) => {}
        }
        let mut failure = None;
        nodes.retain_mut(|(name, child)| {
            let Ok(Some(status)) = child.try_wait() else { return true };
            if !status.success() {
                output::line(&format!("{name} has ended ({status})"));
                failure = status.code().map(Exit::of_code).or(failure);
            }
            false
        });
        // Stop all nodes if one exits with an error, such as a port in use: that needs the user's
        // attention, and the other nodes might wait for it forever. Keep running if a node was killed by
        // a signal, because the others survive that.
        if let Some(failure) = failure.filter(|_| exit == Exit::Done) {
            exit = failure;
            terminate(&nodes);
        }
    }
    Ok(exit)
}

fn spawn(file: &Path, name: &str) -> anyhow::Result<Child> {
    let program = std::env::current_exe().context("cannot find the path of this program")?;
    Command::new(program)
        .args(["serve", "--stop-with-parent", "--bootstrap", "--node", name, "--config"])
        .arg(file)
        .stdin(Stdio::piped())
        // Use a separate process group, so that Ctrl-C reaches only this command. A node that got a
        // second signal would exit without a clean shutdown.
        .process_group(0)
        .spawn()
        .with_context(|| format!("cannot start {name}"))
}

fn terminate(nodes: &[(&str, Child)]) {
    for (name, child) in nodes {
        if let Err(error) = kill_process(Pid::from_child(child), Signal::TERM) {
            output::note(&format!("cannot stop {name}: {error}"));
        }
    }
}
