//! Runs the binary without the FIRSTCOME_ variables of the caller's environment.

use std::path::Path;
use std::process::{Child, Command, Output, Stdio};

/// The program that this test was built with.
pub(crate) const OWN: &str = env!("CARGO_BIN_EXE_firstcome");

/// The program with these arguments, in `directory`.
pub(crate) fn firstcome(directory: &Path, arguments: &[&str]) -> Command {
    program(OWN, directory, arguments)
}

/// A program at `path`, which may be another build, with these arguments, in `directory`.
pub(crate) fn program(path: &str, directory: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(path);
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("FIRSTCOME_")) {
        command.env_remove(name);
    }
    // Keeps tests away from the session file of the developer who runs them.
    command.env("FIRSTCOME_SESSION_FILE", directory.join("session.json"));
    command.args(arguments).current_dir(directory).stdin(Stdio::null());
    command
}

/// Runs `firstcome` with these arguments, and waits until it exits.
pub(crate) fn run(directory: &Path, arguments: &[&str]) -> Output {
    firstcome(directory, arguments).output().expect("the program starts")
}

/// Returns the exit code, or -1 if a signal ended the process.
pub(crate) fn code(output: &Output) -> i32 {
    output.status.code().unwrap_or(-1)
}

/// Returns the standard output as text.
pub(crate) fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Returns the standard error as text.
pub(crate) fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// A process that is killed when the test is over.
pub(crate) struct Running(pub(crate) Child);

impl Running {
    /// Sends it a signal such as `TERM`.
    pub(crate) fn signal(&self, name: &str) {
        assert!(signal(name, &[self.0.id().to_string()]), "cannot send SIG{name}");
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // An error means that it has already exited.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// Runs a command line whose words have no spaces. It must succeed; returns its standard output.
#[track_caller]
pub(crate) fn ok(directory: &Path, line: &str) -> String {
    let output = run(directory, &line.split(' ').collect::<Vec<_>>());
    assert_eq!(code(&output), 0, "{line}: {}{}", stdout(&output), stderr(&output));
    stdout(&output)
}

/// Sends a signal such as `TERM` to processes; returns whether all of them got it.
pub(crate) fn signal(name: &str, ids: &[String]) -> bool {
    // The shell has `kill` built in; the program of that name is not on every machine.
    let sent = Command::new("sh").args(["-c", "kill -s \"$0\" \"$@\"", name]).args(ids).output();
    sent.expect("sh runs").status.success()
}
