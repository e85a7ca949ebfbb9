//! Programs that these tests install and run.

use std::io::Write as _;
use std::path::Path;
use std::process::Command;

/// Runs a command line whose words have no spaces. The error has all that it printed.
pub(super) fn run(directory: &Path, line: &str) -> Result<(), String> {
    let mut words = line.split_whitespace();
    let mut command = Command::new(words.next().unwrap());
    let output = command.args(words).current_dir(directory).output();
    let output = output.map_err(|error| format!("{line}: {error}"))?;
    let text = [output.stdout, output.stderr].concat();
    let failure = || format!("{line}: {}", String::from_utf8_lossy(&text));
    output.status.success().then_some(()).ok_or_else(failure)
}

/// Says that a test was not run, past the capture of test output; the gate repeats it at its end.
pub(super) fn not_run(what: &str, why: &str) {
    let line = format!("NOT RUN: {what}: {why}\n");
    std::io::stderr().write_all(line.as_bytes()).unwrap();
}
