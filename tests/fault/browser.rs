//! The shop and the console in a real browser, on three nodes. The steps are in `tests/browser/`.

use std::io::Write as _;
use std::path::Path;

use crate::process::{OWN, code, program, stderr, stdout};

/// What `run.sh` ends with if chromium, npm or a package is missing.
const UNAVAILABLE: i32 = 69;

#[test]
fn buyers_and_staff_get_through_a_sale_whose_leader_dies() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/browser/run.sh");
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let ran = program(script, kept, &["main", OWN, "screenshots"]).output().expect("it starts");
    if code(&ran) == UNAVAILABLE {
        // Past the capture of test output: the gate repeats it at its end.
        let line = format!("NOT RUN: the pages in a browser: {}", stdout(&ran));
        return std::io::stderr().write_all(line.as_bytes()).expect("stderr");
    }
    assert_eq!(code(&ran), 0, "{}\n{}", stdout(&ran), stderr(&ran));
}
