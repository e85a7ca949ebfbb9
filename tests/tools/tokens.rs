//! The recipes of docs/integrate/tokens.md for the shell, Node and Python make tokens that a node accepts.

use std::path::Path;
use std::process::Command;

use crate::install::{from_npm, from_pypi, require};
use crate::support::issuer::{Shop, recipes};
use crate::support::process::{stderr, stdout};

/// Runs a program of a recipe in `dir`; returns what it printed.
fn output_of(dir: &Path, program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).current_dir(dir).output();
    let output = output.unwrap_or_else(|error| panic!("{program}: {error}"));
    assert!(output.status.success(), "{program} {arguments:?}: {}", stderr(&output));
    stdout(&output).trim().to_owned()
}

#[test]
fn a_token_signed_by_the_documented_shell_example_is_accepted() {
    let here = tempfile::tempdir().unwrap();
    require("openssl version", "openssl");
    let script = recipes().join("shell.sh");
    let script = script.to_str().unwrap();
    output_of(here.path(), "bash", &[script, "keys"]);
    let shop = Shop::open(here.path(), "RS256");
    shop.accepts_as_alice(&output_of(here.path(), "bash", &[script, "token", "alice"]));
}

#[test]
fn a_token_signed_by_the_documented_nodejs_example_is_accepted() {
    let here = tempfile::tempdir().unwrap();
    from_npm(here.path(), &["jose@6"]);
    // Node looks for packages beside the script.
    std::fs::copy(recipes().join("node.mjs"), here.path().join("node.mjs")).unwrap();
    output_of(here.path(), "node", &["node.mjs", "keys"]);
    let shop = Shop::open(here.path(), "EdDSA");
    shop.accepts_as_alice(&output_of(here.path(), "node", &["node.mjs", "token", "alice"]));
}

#[test]
fn a_token_signed_by_the_documented_python_example_is_accepted() {
    let here = tempfile::tempdir().unwrap();
    from_pypi(here.path(), &["pyjwt>=2.10,<3"]);
    let script = recipes().join("python.py");
    let script = script.to_str().unwrap();
    output_of(here.path(), "venv/bin/python", &[script, "keys"]);
    let shop = Shop::open(here.path(), "HS256");
    let token = output_of(here.path(), "venv/bin/python", &[script, "token", "alice"]);
    shop.accepts_as_alice(&token);
}
