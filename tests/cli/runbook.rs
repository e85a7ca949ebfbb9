//! Every page of `docs/runbook`, rehearsed on a cluster of its own.

use crate::support::transcript::{RUNBOOK, rehearse};

/// Rehearsed in `tests/tools/runbook.rs`.
const NEEDS_TOOLS: &str = "mail_held.md";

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
                let known = ["README.md", "rehearsal.sh", NEEDS_TOOLS, $(concat!(stringify!($name), ".md")),*];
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
    network,
    damaged_data,
    clock_skew,
    draw_late,
    restart_loop,
    wrong_data,
    maintenance,
    certificates,
}
