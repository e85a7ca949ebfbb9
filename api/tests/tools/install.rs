//! Programs that these tests install and run.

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

/// Runs a command line that installs something. `needs` names what it takes.
#[track_caller]
pub(super) fn install(directory: &Path, line: &str, needs: &str) {
    if let Err(failure) = run(directory, line) {
        panic!("install {needs}, and check that its registry can be reached\n{failure}");
    }
}
