//! Full and read-only disks, which need a mount namespace.

use crate::install::require;
use crate::support::process::{code, stderr, stdout};
use crate::support::serve::development_node;
use crate::support::transcript::{STAGING, own_network, terminal};

/// Arguments of `unshare` for a mount namespace, which need no root.
const NAMESPACE: [&str; 2] = ["--mount", "--map-root-user"];

fn require_namespaces() {
    let line = format!("unshare {} true", NAMESPACE.join(" "));
    require(&line, "util-linux, and allow user namespaces");
}

#[test]
fn nothing_is_lost_when_the_disks_of_up_to_three_nodes_are_completely_full() {
    let here = tempfile::tempdir().expect("a directory");
    require_namespaces();
    let mut script = terminal("unshare", here.path());
    script.args(NAMESPACE).args(["bash", "-c", include_str!("full_disks.sh")]);
    script.env("NETWORK", own_network()).env("STAGING", STAGING);
    let output = script.output().expect("bash");
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
}

/// An operator may mount a disk read-only to preserve the evidence.
#[test]
fn a_directory_on_a_read_only_disk_can_be_inspected() {
    let here = tempfile::tempdir().expect("a directory");
    drop(development_node(here.path()));
    require_namespaces();
    let program = env!("CARGO_BIN_EXE_firstcome");
    let script = format!(
        "mount --bind data data && mount -o remount,bind,ro data && ! touch data/new 2>/dev/null &&
         rm -f data/new && exec {program} inspect check --data-dir data"
    );
    let output = std::process::Command::new("unshare")
        .args(NAMESPACE)
        .args(["sh", "-c", &script])
        .current_dir(here.path())
        .output()
        .expect("unshare runs");
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
}
