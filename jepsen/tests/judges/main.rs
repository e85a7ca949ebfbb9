//! Tests of the checkers and of the harness.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod harness;
mod people;
mod regressions;
mod rehearsal;
mod search;
mod shop;
mod verdicts;
