//! One node, started as a process.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread::JoinHandle;

use serde_json::Value;

use crate::support::process::{Running, firstcome};

/// A development node on a free port.
pub(crate) const SERVE: &[&str] = &["serve", "--listen", "127.0.0.1:0", "--set", "log.format=json"];

/// Starts a development node on a free port and waits until it serves; returns its REST address.
pub(crate) fn development_node(directory: &Path) -> (Running, String) {
    let serve = [SERVE, &["--set=beacon.relays="]].concat();
    let (running, address, _log) = serving(firstcome(directory, &serve));
    (running, address)
}

/// Starts a node and waits until it serves; returns the process, its REST address and the rest of
/// its log.
pub(crate) fn serving(mut command: Command) -> (Running, String, JoinHandle<Vec<String>>) {
    let mut child = command.stderr(Stdio::piped()).spawn().expect("the program starts");
    let log = BufReader::new(child.stderr.take().expect("its log"));
    let running = Running(child);
    let mut lines = log.lines().map_while(Result::ok);
    let mut seen = Vec::new();
    while let Some(line) = lines.next() {
        let event: Value = serde_json::from_str(&line).unwrap_or_default();
        if event["msg"] == "serving" {
            let address = event["address"].as_str().expect("an address").to_owned();
            // Keeps reading, so that the node never blocks on a full pipe.
            return (running, address, std::thread::spawn(move || lines.collect()));
        }
        seen.push(line);
    }
    panic!("the node did not start:\n{}", seen.join("\n"));
}

/// Stops a node with SIGTERM; returns its exit code.
pub(crate) fn terminate(mut node: Running) -> i32 {
    // Keeps stdin open. `wait` would close it, and a node with --stop-with-parent would exit at
    // once.
    let _stdin = node.0.stdin.take();
    node.signal("TERM");
    node.0.wait().expect("the node ends").code().unwrap_or(-1)
}
