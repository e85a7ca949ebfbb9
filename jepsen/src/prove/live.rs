//! Proves seeded bugs on real nodes: repeats `jepsen run` with the bug armed in every node, until
//! the row's checker returns false.
//!
//! Each run is a process of its own with another seed. Only the verdict of that checker in
//! `results.json` counts, not that of another checker or a failed run.

use std::fs;
use std::io::{self, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context as _;

use super::table::{Catcher, Row, SILENT_NEMESIS};
use super::{Options, Outcome};
use crate::drive::bucket;
use crate::drive::child_run::{self, FinishedRun};
use crate::judge::check::{Finding, Judgement, Verdict};
use crate::record::history::{self, Event};

/// The number of runs after which an undetected bug counts as missed.
const RUNS_MAX: u64 = 3;
/// Each run tests a different third of the points at which reopening a restored shop can be
/// interrupted, so three runs cover them all.
const INTERRUPTION_STRIDE: usize = 3;
/// The fault-free period at the end of a run. It is short, because no row depends on it.
const CALM_SECONDS: &str = "3";

/// Runs until the bug of this row is noticed.
pub(super) fn prove(options: &Options, row: &Row) -> Outcome {
    let missing = |why: &str| Outcome::NotRun(why.to_owned());
    let Some(binary) = options.fault_binary.as_deref() else {
        return missing("it needs a fault build: --fault-binary");
    };
    let checker = match row.catcher {
        Catcher::Live { checker, .. } => checker,
        Catcher::Bucket(nemesis, checker) => {
            return prove_with_bucket(options, binary, row.bug, (nemesis, checker));
        }
        _ => return missing("it needs no real nodes"),
    };
    let mut was_judged = false;
    for number in 1..=RUNS_MAX {
        let arguments = arguments(options, row, binary, options.seed + number - 1);
        let ran = match child_run::run(&arguments, options.seconds, &options.store) {
            Ok(ran) => ran,
            Err(error) => return Outcome::Worthless(format!("{error:#}")),
        };
        match judged(&ran, row.bug, checker) {
            Ok(Some((at, note))) => {
                let at = at.unwrap_or(Duration::from_secs(options.seconds));
                let before = (number - 1) * options.seconds;
                let words = format!("run {number}: {note} ({})", place(&ran));
                return Outcome::Caught(Duration::from_secs(before) + at, words);
            }
            Ok(None) => {
                tell(number, &ran, "not noticed");
                was_judged = true;
            }
            Err(error) => tell(number, &ran, &format!("{error:#}")),
        }
    }
    if was_judged {
        Outcome::Missed
    } else {
        Outcome::Worthless(format!("none of {RUNS_MAX} runs was judged"))
    }
}

/// Runs a bucket nemesis until the checker detects the bug, at most `RUNS_MAX` times.
fn prove_with_bucket(
    options: &Options,
    binary: &Path,
    bug: &str,
    (nemesis, checker): (bucket::Nemesis, &str),
) -> Outcome {
    let began = Instant::now();
    for number in 1..=RUNS_MAX {
        let plan = bucket::Plan {
            binary: binary.to_owned(),
            nemesis,
            hosts: 1,
            seed: options.seed + number - 1,
            store: options.store.clone(),
            server: None,
            bug: Some(bug.to_owned()),
            stride: INTERRUPTION_STRIDE,
        };
        match bucket::run(&plan) {
            Ok((_, judgement)) => {
                if let Some((_, note)) = noticed(&judgement, checker) {
                    return Outcome::Caught(began.elapsed(), format!("run {number}: {note}"));
                }
            }
            Err(error) => return Outcome::Worthless(format!("{error:#}")),
        }
    }
    Outcome::Missed
}

fn place(ran: &FinishedRun) -> String {
    let dir = ran.dir.as_deref().map(Path::new).and_then(Path::file_name);
    dir.map_or_else(|| "no directory".to_owned(), |name| name.to_string_lossy().into_owned())
}

/// Prints the result of a run that missed the bug, to help with debugging.
fn tell(number: u64, ran: &FinishedRun, what: &str) {
    let mut out = io::stdout().lock();
    // Ignore write errors: the terminal may be gone.
    _ = writeln!(out, "    run {number}: {what}; verdict {} ({})", ran.verdict.text(), place(ran));
    for line in &ran.output {
        _ = writeln!(out, "      {line}");
    }
}

fn arguments(options: &Options, row: &Row, binary: &Path, seed: u64) -> Vec<String> {
    let Catcher::Live { workload, nemesis, .. } = row.catcher else { return Vec::new() };
    let binary = binary.to_string_lossy();
    let store = options.store.to_string_lossy();
    let seconds = options.seconds.to_string();
    let seed = seed.to_string();
    let mut words: Vec<&str> = vec!["--workload", workload, "--nemesis", nemesis];
    words.extend(["--seconds", &seconds, "--calm", CALM_SECONDS, "--seed", &seed]);
    words.extend(["--store", &store, "--binary", &binary, "--fault-binary", &binary]);
    words.extend(if row.bug == SILENT_NEMESIS {
        vec!["--silent-nemesis"]
    } else {
        vec!["--bug", row.bug]
    });
    words.into_iter().map(str::to_owned).collect()
}

/// A detected violation: the time of the first offending request, if known, and the note.
type Noticed = Option<(Option<Duration>, String)>;

/// What the checker found; an error if the run was not judged.
fn judged(ran: &FinishedRun, bug: &str, checker: &str) -> anyhow::Result<Noticed> {
    let dir = ran.dir.as_deref().map(Path::new).context("the run was not judged")?;
    let text = fs::read_to_string(dir.join("results.json")).context("there are no results")?;
    let judgement: Judgement = serde_json::from_str(&text).context("no results")?;
    if bug != SILENT_NEMESIS {
        return Ok(noticed(&judgement, checker));
    }
    let file = fs::File::open(dir.join("history.jsonl")).context("there is no history")?;
    let faults = history::read(io::BufReader::new(file))?.faults;
    Ok(unmasked(&judgement, checker, &faults))
}

fn noticed(judgement: &Judgement, checker: &str) -> Noticed {
    let finding = judgement.findings.iter().find(|finding| finding.checker == checker)?;
    let said = finding.notes.first().cloned().unwrap_or_default();
    let at = finding.first_at.map(Duration::from_nanos);
    (finding.verdict == Verdict::False).then_some((at, said))
}

/// Checks that a nemesis that injects nothing was detected: the history lists faults, but the
/// verdict is unknown because `checker` found that none took effect.
fn unmasked(judgement: &Judgement, checker: &str, faults: &[Event]) -> Noticed {
    let over_faults = |finding: &&Finding| {
        finding.checker == checker
            && finding.verdict == Verdict::Unknown
            && finding.notes.iter().any(|note| note.contains("faults that took effect: 0"))
    };
    let finding = judgement.findings.iter().find(over_faults)?;
    let is_unknown = judgement.verdict == Verdict::Unknown && !faults.is_empty();
    let note = finding.notes.iter().find(|note| note.contains("faults that took effect"));
    is_unknown.then(|| (None, note.cloned().unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judgement(verdict: Verdict, findings: &[(&str, Verdict, &str)]) -> Judgement {
        let finding = |(checker, verdict, note): &(&str, Verdict, &str)| Finding {
            verdict: *verdict,
            notes: vec![(*note).to_owned()],
            first_at: Some(7_000_000_000),
            ..Finding::new(checker)
        };
        Judgement { verdict, findings: findings.iter().map(finding).collect() }
    }

    #[test]
    fn a_bug_counts_as_caught_only_if_the_expected_checker_returns_false() {
        let both = [("once", Verdict::Unknown, "a"), ("witness", Verdict::False, "b")];
        let judged = judgement(Verdict::False, &both);
        let at = Some(Duration::from_secs(7));
        assert_eq!(noticed(&judged, "witness"), Some((at, "b".to_owned())));
        assert_eq!(noticed(&judged, "once"), None);
        assert_eq!(noticed(&judged, "oversell"), None);
    }

    #[test]
    fn a_no_op_fault_injector_counts_as_detected_only_if_the_coverage_check_says_no_fault_worked() {
        let none = "faults that took effect: 0, of 6";
        let over = |note| judgement(Verdict::Unknown, &[("coverage", Verdict::Unknown, note)]);
        let claimed = [Event::default()];
        assert!(unmasked(&over(none), "coverage", &claimed).is_some());
        assert_eq!(unmasked(&over(none), "coverage", &[]), None);
        assert_eq!(unmasked(&over("ok operations: 3, of 8000"), "coverage", &claimed), None);
        let wrong = judgement(Verdict::False, &[("coverage", Verdict::Unknown, none)]);
        assert_eq!(unmasked(&wrong, "coverage", &claimed), None);
    }
}
