//! The files in `deploy/`, checked by validators of their formats.

use std::path::Path;
use std::process::Command;

use crate::install::{from_pypi, require};
use crate::support::process::{OWN, code, stderr, stdout};

fn deploy() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/deploy"))
}

#[test]
fn files_for_kubernetes_and_compose_fit_their_schemas() {
    let here = tempfile::tempdir().expect("a directory");
    from_pypi(here.path(), &["kubernetes-validate==1.37.0", "check-jsonschema==0.39.0"]);
    for (tool, arguments, file) in [
        ("kubernetes-validate", &["--strict"][..], "kubernetes/firstcome.yaml"),
        ("check-jsonschema", &["--builtin-schema", "vendor.compose-spec"], "compose.yaml"),
    ] {
        let mut command = Command::new(here.path().join("venv/bin").join(tool));
        let checked = command.args(arguments).arg(deploy().join(file)).output().expect("it starts");
        assert_eq!(code(&checked), 0, "{file}: {}{}", stdout(&checked), stderr(&checked));
    }
}

#[test]
fn systemd_accepts_the_unit_and_finds_it_confined() {
    let here = tempfile::tempdir().expect("a directory");
    require("systemd-analyze --offline=true --version", "systemd 250 or later");
    let unit = std::fs::read_to_string(deploy().join("firstcome@.service")).expect("the unit");
    // It names the installed program, which is not there.
    let unit = unit.replace("/usr/bin/firstcome", OWN);
    std::fs::write(here.path().join("firstcome@.service"), unit).expect("written");
    let analyze = |arguments: &[&str]| {
        let mut command = Command::new("systemd-analyze");
        command.args(arguments).arg("firstcome@.service").current_dir(here.path());
        let analyzed = command.output().expect("it starts");
        assert_eq!(code(&analyzed), 0, "{}{}", stdout(&analyzed), stderr(&analyzed));
        stderr(&analyzed)
    };
    let complaints = analyze(&["verify"]);
    assert!(!complaints.contains("firstcome@"), "{complaints}");
    // Exposure in tenths, from 0 to 100: most services have 95.
    analyze(&["security", "--offline=true", "--threshold=25"]);
}
