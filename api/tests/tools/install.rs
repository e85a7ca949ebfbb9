//! Programs that these tests install and run.

use std::path::Path;
use std::process::Command;

/// Runs a command line, split at spaces. On failure, returns the command's output.
pub(super) fn run(directory: &Path, line: &str) -> Result<(), String> {
    let mut words = line.split_whitespace();
    let mut command = Command::new(words.next().unwrap());
    let output = command.args(words).current_dir(directory).output();
    let output = output.map_err(|error| format!("{line}: {error}"))?;
    let text = [output.stdout, output.stderr].concat();
    let failure = || format!("{line}: {}", String::from_utf8_lossy(&text));
    output.status.success().then_some(()).ok_or_else(failure)
}

/// Runs an install command. On failure, panics with a hint to install the prerequisite `needs`.
#[track_caller]
pub(super) fn install(directory: &Path, line: &str, needs: &str) {
    if let Err(failure) = run(directory, line) {
        panic!("install {needs}, and check that its registry can be reached\n{failure}");
    }
}
