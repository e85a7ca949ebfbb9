//! `firstcome bench --draw`: a small draw, from its entries to its verifier.

use serde_json::{Value, json};

use crate::support::process::{code, run, stderr, stdout};

#[test]
fn bench_runs_a_draw_and_verifies_it() {
    let here = tempfile::tempdir().expect("a directory");
    let command = "bench --json --draw 20 --nodes 1 --connections 3 --warmup 0 --seconds 1";
    let output = run(here.path(), &command.split_whitespace().collect::<Vec<_>>());
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
    let report: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    assert_eq!(report["violations"], json!([]));
    let draw = &report["draw"];
    assert_eq!(draw["entries"]["answers"]["201"], 20, "{draw}");
    assert_eq!(draw["opening"]["winners"], draw["entrants"], "{draw}");
    assert!(draw["opening"]["randomness_to_first_order_ms"].is_u64(), "{draw}");
}
