//! Programs of others that some tests need, such as python3.

use std::io::Write as _;
use std::path::Path;
use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// Whether a program ran and succeeded.
pub(crate) fn succeeds(directory: &Path, program: &str, arguments: &[&str]) -> bool {
    let output = Command::new(program).args(arguments).current_dir(directory).output();
    output.is_ok_and(|output| output.status.success())
}

/// Says that a test was not run, past the capture of test output; the gate repeats it at its end.
pub(crate) fn not_run(what: &str, why: &str) {
    let line = format!("NOT RUN: {what}: {why}\n");
    std::io::stderr().write_all(line.as_bytes()).expect("stderr");
}

/// Bytes as a PEM file has them.
pub(crate) fn pem(label: &str, der: &[u8]) -> String {
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", STANDARD.encode(der))
}

/// Installs packages from `PyPI` in `venv`.
pub(crate) fn from_pypi(here: &Path, packages: &[&str]) -> Result<(), &'static str> {
    if !succeeds(here, "python3", &["-m", "venv", "venv"]) {
        return Err("python3 with venv is missing");
    }
    let install = ["-m", "pip", "install", "--quiet", "--retries=0"];
    let is_done = succeeds(here, "venv/bin/python", &[&install, packages].concat());
    if is_done { Ok(()) } else { Err("pip cannot install it") }
}
