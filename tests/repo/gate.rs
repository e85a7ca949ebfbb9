//! Tests the CI runner, `.ci/run`, with dummy steps.

use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Command, Output};

use crate::files::{read, root};
use crate::support::process::{code, stderr, stdout};

const STEPS: &str = r#"
explain_failure() { :; }
tests() { printf 'test slow ... ok <2.500s>\ntest result: ok. 3 passed; 0 failed\n' | record_tests; }
step build setup "" true
step unit quick build tests
step broken gate build false && beside unit
step dependent gate broken true
step independent gate "" true
step extra all build true
failing_tests() { echo 'test result: FAILED. 1 passed; 2 failed' | record_tests; false; }
step failing setup "" failing_tests
step orphan setup "" bash -c 'while sleep 0.1; do :; done >/dev/null 2>&1 & echo "orphan $!"'
hang() { echo "held back"; touch hanging; sleep 600; }
interrupt_gate() { until [ -e hanging ]; do sleep 0.05; done; kill $$; sleep 600; }
step interrupt setup "" interrupt_gate
step hang setup "" hang && beside interrupt
"#;

/// Runs the gate with `STEPS`, and returns its exit code and its output.
fn gate(arguments: &str) -> (i32, String) {
    let output = run_gate(arguments);
    (code(&output), stderr(&output) + &stdout(&output))
}

fn run_gate(arguments: &str) -> Output {
    let here = tempfile::tempdir().expect("a directory");
    let folder = here.path().join(".ci");
    fs::create_dir(&folder).expect("a folder");
    fs::write(folder.join("run"), read(".ci/run")).expect("a file");
    fs::write(folder.join("steps.sh"), STEPS).expect("a file");
    let mut bash = Command::new("bash");
    bash.arg(folder.join("run")).args(arguments.split_whitespace()).env_remove("CARGO_TARGET_DIR");
    bash.output().expect("bash")
}

#[test]
fn a_ci_run_with_a_failed_background_step_fails_and_lists_the_steps_to_rerun() {
    for (mode, left) in [("", "broken dependent independent"), ("--all", "--all broken dependent")]
    {
        let (code, text) = gate(mode);
        assert_eq!(code, 1, "{text}");
        assert!(text.contains(&format!(".ci/run {left}\n")), "{text}");
        assert!(text.contains("2.5 s  slow") && text.ends_with("3 passed, 1 failed\n"), "{text}");
    }
}

#[test]
fn a_failed_ci_step_that_runs_no_tests_counts_as_one_failure_in_the_summary() {
    let (_, text) = gate("--all broken failing");
    assert!(text.ends_with("1 passed, 3 failed\n"), "{text}");
}

#[test]
fn a_process_left_running_by_a_ci_step_is_killed() {
    let (_, text) = gate("orphan");
    let id = text.lines().find_map(|line| line.strip_prefix("orphan ")).expect("its id");
    // A dead process has an empty `cmdline`, even while it is still a zombie.
    assert!(fs::read(format!("/proc/{id}/cmdline")).unwrap_or_default().is_empty(), "{text}");
}

#[test]
fn an_interrupted_ci_run_prints_the_running_steps_and_exits_with_the_same_signal() {
    let output = run_gate("interrupt hang");
    let text = stdout(&output);
    assert_eq!(output.status.signal(), Some(15), "{text}");
    assert!(text.contains("held back\n==> hang: stopped"), "{text}");
    assert!(text.contains(".ci/run interrupt hang\n") && text.ends_with(" 1 failed\n"), "{text}");
}

#[test]
fn a_named_step_runs_with_only_the_steps_that_it_needs() {
    let (code, text) = gate("extra");
    let passed = text.lines().filter(|line| line.ends_with(" passed"));
    let passed: Vec<_> = passed.filter_map(|line| line.split(' ').next()).collect();
    assert_eq!((code, passed), (0, vec!["build", "extra"]), "{text}");
}

#[test]
fn invalid_arguments_exit_with_64_without_running_any_step() {
    for arguments in ["unit etxra", "--quick --all", "--only"] {
        let (code, text) = gate(arguments);
        assert!(code == 64 && !text.contains("==>"), "{arguments}: {text}");
    }
}

#[test]
fn the_steps_that_the_contributors_guide_names_exist() {
    let guide = read("CONTRIBUTING.md");
    let cells = guide.lines().filter_map(|line| line.strip_suffix("` |")?.rsplit('`').next());
    let steps: Vec<_> = cells.flat_map(str::split_whitespace).collect();
    assert!(steps.contains(&"prove"), "{steps:?}");
    let listed =
        Command::new(root().join(".ci/run")).arg("--list").args(steps).output().expect("bash");
    assert_eq!(code(&listed), 0, "{}", stderr(&listed));
}
