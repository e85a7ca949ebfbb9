//! Finds and installs third-party tools. A missing tool fails the test with a message that says
//! what to install.

use std::path::Path;
use std::process::Command;

/// Runs a command line that shows that a tool is there. `package` names what provides it.
#[track_caller]
pub(crate) fn require(line: &str, package: &str) {
    let words: Vec<_> = line.split(' ').collect();
    must_succeed(Path::new("/"), &words, &format!("install {package}"));
}

/// Installs packages from `PyPI` in `here/venv`.
#[track_caller]
pub(crate) fn from_pypi(here: &Path, packages: &[&str]) {
    must_succeed(here, &["python3", "-m", "venv", "venv"], "install python3 and python3-venv");
    // Compiling every module takes longer than the test that imports a few of them.
    let pip = ["venv/bin/python", "-m", "pip", "install", "--quiet", "--no-compile"];
    must_succeed(here, &[&pip, packages].concat(), "check that pip can reach its index");
}

/// Installs packages from npm in `here/node_modules`.
#[track_caller]
pub(crate) fn from_npm(here: &Path, packages: &[&str]) {
    require("npm --version", "nodejs and npm");
    let npm = ["npm", "install", "--prefix", ".", "--no-audit", "--no-fund", "--ignore-scripts"];
    must_succeed(here, &[&npm, packages].concat(), "check that npm can reach its registry");
}

#[track_caller]
fn must_succeed(directory: &Path, words: &[&str], remedy: &str) {
    let why = match Command::new(words[0]).args(&words[1..]).current_dir(directory).output() {
        Ok(output) if output.status.success() => return,
        Ok(output) => String::from_utf8_lossy(&output.stderr).into_owned(),
        Err(error) => error.to_string(),
    };
    panic!("`{}` failed: {remedy}\n{why}", words.join(" "));
}
