//! Every page of `docs/runbook`, rehearsed on a cluster of its own.

use std::path::Path;
use std::sync::atomic::{AtomicU8, Ordering};

use crate::process::{code, stderr, stdout};
use crate::tools::{not_run, succeeds};
use crate::transcript::{Shell, steps, terminal};

const RUNBOOK: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/runbook");

/// A loopback address that no other test uses, so that all can have the ports of the pages.
fn own_host() -> String {
    static NEXT: AtomicU8 = AtomicU8::new(1);
    let [.., high, low] = std::process::id().to_be_bytes();
    format!("127.{}.{low}.{}", high | 1, NEXT.fetch_add(1, Ordering::Relaxed))
}

fn rehearse(test: &str) {
    let (here, host) = (tempfile::tempdir().expect("a directory"), own_host());
    let page = Path::new(RUNBOOK).join(test.replace('_', "-")).with_extension("md");
    let page = std::fs::read_to_string(page).expect("the page").replace("127.0.0.1", &host);
    for tool in ["python3", "curl"].into_iter().filter(|tool| page.contains(tool)) {
        if !succeeds(here.path(), tool, &["--version"]) {
            return not_run(test, &format!("{tool} is missing"));
        }
    }
    let mut shell = Shell::open(here.path());
    shell.check(&format!("LOOPBACK={host}; source '{RUNBOOK}/rehearsal.sh'"), "");
    let steps = steps(&page);
    assert!(!steps.is_empty(), "the page has no commands");
    for step in steps {
        shell.check(&step.command, &step.printed);
    }
    shell.run("finish");
}

macro_rules! pages {
    ($($name:ident,)*) => {
        $(#[test]
        fn $name() {
            rehearse(stringify!($name));
        })*

        #[test]
        fn no_page_is_left_out() {
            for file in std::fs::read_dir(RUNBOOK).expect("the runbook") {
                let name = file.expect("a file").file_name().to_string_lossy().replace('-', "_");
                let known = ["README.md", "rehearsal.sh", $(concat!(stringify!($name), ".md")),*];
                assert!(known.contains(&name.as_str()), "{name} is not rehearsed");
            }
        }
    };
}

pages! {
    node_down,
    disk_lost,
    no_leader,
    majority_lost,
    disk_low,
    leader_changes,
    damaged_data,
    clock_skew,
    mail_held,
    restart_loop,
    wrong_data,
    maintenance,
    certificates,
}

#[test]
fn nothing_is_lost_when_one_two_and_three_disks_are_full_to_the_last_byte() {
    let here = tempfile::tempdir().expect("a directory");
    let namespace = ["--mount", "--map-root-user"];
    if !succeeds(here.path(), "unshare", &[&namespace[..], &["true"]].concat()) {
        return not_run("full disks", "unshare cannot make a mount namespace");
    }
    let mut script = terminal("unshare", here.path());
    script.args(namespace).args(["bash", "-c", include_str!("full_disks.sh")]);
    let output = script.env("LOOPBACK", own_host()).env("RUNBOOK", RUNBOOK).output().expect("bash");
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
}
