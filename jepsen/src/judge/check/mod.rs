//! The checkers, and the verdict on a run.
//!
//! Every checker is a pure function of a run directory. False overrides unknown, which overrides
//! true. A run that did not exercise what it claims to test is unknown, never silently true.

pub mod availability;
pub mod bucket;
pub mod call_off;
pub mod closed_shop;
pub mod conservation;
pub mod contract;
pub mod convergence;
pub mod coverage;
pub mod draw;
pub mod effects;
mod holds;
mod injected;
pub mod last_admin;
mod levels;
pub mod limit;
pub mod line;
pub mod log_scan;
pub mod once;
pub mod one_account;
pub mod other_shop;
pub mod oversell;
pub mod pages;
pub mod payments;
pub mod product_edits;
pub mod recovery;
pub mod refunds;
pub mod renewal;
pub mod restore;
pub mod revocation;
pub mod session;
pub mod set_full;
pub mod sign_in_code;
pub mod tries;
pub mod undersell;
pub mod wgl;
pub mod withdrawal;
pub mod witness;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};

use crate::judge::model::{Specification as _, refund, register, stock};
use crate::judge::operation::{self, Operation, OperationOf};
use crate::record::account;
use crate::record::call_off::{CALL_OFF, SaleResult};
use crate::record::copy::{self, DataCopy};
use crate::record::dump::{self, Dump};
use crate::record::history::{self, History};
use crate::record::inspect::{self, Inspected};
use crate::record::invocation::TIME;
use crate::record::node_log::{self, Scan};
use crate::record::payment::{self, Charge};
pub use crate::record::run_metadata::RunMetadata;
use crate::record::variants::{self, VariantSale};
use crate::record::waitlist;
use crate::record::withdrawal::WITHDRAW;
use effects::Effects;
use product_edits::ProductEdits;

/// The maximum staleness of an early refusal (one answered from a read): 200 ms, in nanoseconds.
pub const EARLY_AGE_NS: u64 = 200_000_000;

/// The number of notes per checker after which only those that change the verdict are kept.
const NOTES_MAX: usize = 10;

/// A verdict. When verdicts are combined, the greatest one wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// Nothing wrong was found.
    True,
    /// Not enough was seen to decide.
    Unknown,
    /// Something wrong was seen.
    False,
}

/// The result of one checker.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// The checker.
    pub checker: String,
    /// Its verdict.
    pub verdict: Verdict,
    /// How many things it checked.
    #[serde(rename = "looked_at")]
    pub checked: u64,
    /// What it found: the first ten notes, and any later one that changed the verdict.
    pub notes: Vec<String>,
    /// When the first offending request was sent, in nanoseconds since the run began, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_at: Option<u64>,
}

impl Finding {
    /// A finding without any notes: true.
    pub fn new(checker: &str) -> Self {
        Self {
            checker: checker.into(),
            verdict: Verdict::True,
            checked: 0,
            notes: Vec::new(),
            first_at: None,
        }
    }

    /// Counts one more thing as checked.
    pub fn count(&mut self) {
        self.checked += 1;
    }

    /// Records a violation, which makes the verdict false.
    pub fn wrong(&mut self, note: impl Into<String>) {
        self.add(Verdict::False, note.into());
    }

    /// Records a violation by a request sent at time `at`, if that is known.
    pub fn wrong_at(&mut self, at: impl Into<Option<u64>>, note: impl Into<String>) {
        self.first_at = self.first_at.into_iter().chain(at.into()).min();
        self.wrong(note);
    }

    /// Adds a note without changing the verdict.
    pub fn note(&mut self, note: impl Into<String>) {
        self.add(Verdict::True, note.into());
    }

    /// Records an inconclusive check, which makes a true verdict unknown.
    pub fn unknown(&mut self, note: impl Into<String>) {
        self.add(Verdict::Unknown, note.into());
    }

    fn add(&mut self, verdict: Verdict, note: String) {
        // A note that changes the verdict is kept beyond the limit, because it explains the verdict.
        if verdict > self.verdict || self.notes.len() < NOTES_MAX {
            self.notes.push(note);
        }
        self.verdict = self.verdict.max(verdict);
    }
}

/// Everything that is known about a run.
#[derive(Debug)]
pub struct Evidence {
    /// How the run was set up.
    pub metadata: RunMetadata,
    /// What the clients saw, request by request.
    pub history: History,
    /// The stock operations in it, with attempts merged by key.
    pub operations: Vec<Operation>,
    /// The product operations in it.
    pub edits: ProductEdits,
    /// The refunds by staff in it, with attempts merged by key.
    pub refunds: Vec<OperationOf<refund::Model>>,
    /// The sales of variants in it, by id.
    pub variants: BTreeMap<String, VariantSale>,
    /// What the nodes showed at the end.
    pub dumps: Vec<Dump>,
    /// What took effect, according to the dumps.
    pub effects: Effects,
    /// The payment provider's charges, if it kept a transaction list.
    pub charges: Option<Vec<Charge>>,
    /// What became of each sale of the workload `call_off`.
    pub call_offs: BTreeMap<String, SaleResult>,
    /// Backups and surviving disks, with what was restored from them.
    pub copies: Vec<DataCopy>,
    /// Log lines that should not be there.
    pub logs: Scan,
    /// The output of `firstcome inspect` for the files of each stopped node.
    pub inspected: Vec<Inspected>,
}

/// The verdict on a run, with the findings behind it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Judgement {
    /// The worst of all findings.
    pub verdict: Verdict,
    /// One finding per checker.
    pub findings: Vec<Finding>,
}

impl Evidence {
    /// When the write that was decided at this revision was requested, if its response arrived.
    fn asked_at(&self, revision: u64) -> Option<u64> {
        let mut writes = self.operations.iter().filter(|o| !o.early && !o.call.is_read());
        let asked = |operation: &Operation| operation.decided().map(|(rev, _)| rev);
        writes.find(|operation| asked(operation) == Some(revision)).map(|write| write.called)
    }

    /// Reads a run directory. A file that cannot be read is a failure of the harness.
    pub fn read(dir: &Path) -> anyhow::Result<Self> {
        let place = dir.join("test.json");
        let description = std::fs::read_to_string(&place).with_context(|| {
            format!("cannot read {}; is this a run directory?", place.display())
        })?;
        let metadata: RunMetadata = serde_json::from_str(&description)
            .with_context(|| format!("{} does not describe a run", place.display()))?;
        let place = dir.join("history.jsonl");
        let file =
            File::open(&place).with_context(|| format!("cannot open {}", place.display()))?;
        let history = history::read(BufReader::new(file))
            .with_context(|| format!("in {}", place.display()))?;
        let mut dumps = dump::read_all(dir)?;
        for dump in &mut dumps {
            dump.since(metadata.baseline);
            // The steady buyers are not clients of the workload, so no operation explains their orders.
            dump.leave_out(&metadata.steady_product.as_deref().into_iter().collect());
        }
        let mut evidence = Self::of(metadata, history, dumps)?;
        (evidence.logs, evidence.inspected) = (node_log::scan(dir)?, inspect::read(dir)?);
        evidence.charges = payment::read(dir)?;
        evidence.call_offs = crate::record::call_off::read(dir)?;
        evidence.copies = copy::read(dir)?;
        if let Some(product) = &evidence.metadata.steady_product {
            for restored in evidence.copies.iter_mut().filter_map(|it| it.restored.as_mut()) {
                restored.ledger.retain(|row| row.pool != *product);
            }
        }
        Ok(evidence)
    }

    /// Puts evidence together from its parts, without logs and inspected files.
    pub fn of(metadata: RunMetadata, history: History, dumps: Vec<Dump>) -> anyhow::Result<Self> {
        for attempt in &history.attempts {
            let f = &attempt.f;
            let asked = &attempt.asked;
            let known = f == TIME
                || f == CALL_OFF
                || f == WITHDRAW
                || f == crate::record::transfer::TRANSFER
                || account::covers(f)
                || crate::record::draw::covers(f)
                || crate::record::outcome::covers(f)
                || payment::covers(f)
                || variants::covers(f)
                || waitlist::covers(f)
                || stock::Model::call(f, asked)?.is_some()
                || refund::Model::call(f, asked)?.is_some()
                || register::Model::call(f, asked)?.is_some();
            ensure!(known, "unknown operation {f:?} at {} ns", attempt.called);
        }
        let operations = operation::collapse::<stock::Model>(&history)?;
        let edits = ProductEdits::of(&history, &dumps)?;
        let refunds = operation::collapse::<refund::Model>(&history)?;
        let variants = variants::sales(&history)?;
        let effects = Effects::of(&operations, &dumps);
        Ok(Self {
            metadata,
            history,
            operations,
            edits,
            refunds,
            variants,
            dumps,
            effects,
            charges: None,
            call_offs: BTreeMap::new(),
            copies: Vec::new(),
            logs: Scan::default(),
            inspected: Vec::new(),
        })
    }
}

/// One checker.
#[derive(Clone, Copy, Debug)]
pub struct Checker {
    /// Its name in reports and in the regression corpus.
    pub name: &'static str,
    /// Whether it applies to such a run.
    pub applies: fn(&RunMetadata) -> bool,
    /// The checker itself.
    pub check: fn(&Evidence) -> Finding,
}

const fn always(_: &RunMetadata) -> bool {
    true
}

/// Runs with accounts and sessions.
fn has_accounts(test: &RunMetadata) -> bool {
    test.workload == "accounts"
}

/// Runs with refunds of single orders.
fn has_refunds(test: &RunMetadata) -> bool {
    test.workload == "payments"
}

/// Runs in which sales are called off.
fn has_call_offs(test: &RunMetadata) -> bool {
    test.workload == "call_off"
}

/// Checks whether the run's buyers withdraw from their orders.
fn has_withdrawals(test: &RunMetadata) -> bool {
    test.workload == "withdrawal"
}

/// Checks whether the run's buyers pay in another shop.
fn has_other_shop(test: &RunMetadata) -> bool {
    test.workload == "other_shop"
}

/// Runs with a payment provider.
fn has_payments(test: &RunMetadata) -> bool {
    has_refunds(test) || has_call_offs(test) || has_withdrawals(test)
}

/// Runs with sales over variants.
fn has_variants(test: &RunMetadata) -> bool {
    test.workload == "variants"
}

/// Runs with draws.
fn has_draws(test: &RunMetadata) -> bool {
    test.workload == "draw"
}

/// Runs with first-come, first-served waitlists, without a draw.
fn has_waitlists(test: &RunMetadata) -> bool {
    test.workload == "waitlist" || has_variants(test)
}

/// Checks whether the run's buyers use the storefront's pages.
fn has_pages(test: &RunMetadata) -> bool {
    test.workload == "pages"
}

/// Whether the run has the constant purchase load needed to measure availability. It comes from the
/// background ("steady") buyers, or from the `clicks` workload on the `wan` network.
fn measures_availability(test: &RunMetadata) -> bool {
    test.steady_product.is_some() || (test.workload == "clicks" && test.network == "wan")
}

/// Runs in which the clients can observe every change to sales and products.
fn trades(test: &RunMetadata) -> bool {
    !has_accounts(test)
        && !has_payments(test)
        && !has_other_shop(test)
        && !has_waitlists(test)
        && !has_draws(test)
        && !has_pages(test)
}

/// Runs in which every change can be traced to a client request or a waitlist promotion.
fn explains_changes(test: &RunMetadata) -> bool {
    trades(test) || has_variants(test) || has_draws(test)
}

/// Runs with orders and sales.
fn sells(test: &RunMetadata) -> bool {
    explains_changes(test) && test.workload != "register"
}

/// Checks whether the linearizability search applies to the run. It needs sales or products that
/// can be searched one at a time, which rules out expiring holds and a single large sale.
fn searches(test: &RunMetadata) -> bool {
    trades(test) && !matches!(test.workload.as_str(), "conservation" | "deadline" | "clicks")
}

/// Runs whose clients list the orders they added.
fn lists(test: &RunMetadata) -> bool {
    matches!(test.workload.as_str(), "order_set" | "cold_start")
}

/// Runs with reads that name a minimum revision.
fn reads_since(test: &RunMetadata) -> bool {
    test.workload == "sessions"
}

/// Runs that restore new clusters from backups or surviving disks.
fn restores(test: &RunMetadata) -> bool {
    matches!(test.nemesis.as_str(), "backup" | "recover")
}

const fn checker(
    name: &'static str,
    applies: fn(&RunMetadata) -> bool,
    check: fn(&Evidence) -> Finding,
) -> Checker {
    Checker { name, applies, check }
}

/// Every checker, in the order of the report.
pub const CHECKERS: &[Checker] = &[
    checker("witness", trades, witness::check),
    checker("wgl", searches, wgl::check),
    checker("once", explains_changes, once::check),
    checker("oversell", sells, oversell::check),
    checker("undersell", |test| sells(test) && test.workload != "clicks", undersell::check),
    checker(
        "conservation",
        |test| {
            sells(test)
                || has_call_offs(test)
                || has_withdrawals(test)
                || has_other_shop(test)
                || has_pages(test)
        },
        conservation::check,
    ),
    checker("set_full", lists, set_full::check),
    checker("session", reads_since, session::check),
    checker("revocation", has_accounts, revocation::check),
    checker("renewal", has_accounts, renewal::check),
    checker("one_account", has_accounts, one_account::check),
    checker("tries", has_accounts, tries::check),
    checker("sign_in_code", has_accounts, sign_in_code::check),
    checker("last_admin", has_accounts, last_admin::check),
    checker("payments", has_payments, payments::check),
    checker("refunds", has_refunds, refunds::check),
    checker("call_off", has_call_offs, call_off::check),
    checker("withdrawal", has_withdrawals, withdrawal::check),
    checker("other_shop", has_other_shop, other_shop::check),
    checker("limit", has_variants, limit::check),
    checker("line", has_waitlists, line::check),
    checker("draw", has_draws, draw::check),
    checker("restore", restores, restore::check),
    checker("closed_shop", restores, closed_shop::check),
    checker("availability", measures_availability, availability::check),
    checker("pages", has_pages, pages::check),
    checker("convergence", always, convergence::check),
    checker("recovery", always, recovery::check),
    checker("contract", always, contract::check),
    checker("log_scan", always, log_scan::check),
    checker("coverage", always, coverage::check),
];

/// Judges a run.
pub fn judge(evidence: &Evidence) -> Judgement {
    let asked = CHECKERS.iter().filter(|checker| (checker.applies)(&evidence.metadata));
    let findings: Vec<Finding> = asked.map(|checker| (checker.check)(evidence)).collect();
    let verdict = findings.iter().map(|f| f.verdict).max().unwrap_or(Verdict::Unknown);
    let mut judgement = Judgement { verdict, findings };
    wgl::explain_false_witness(&mut judgement);
    judgement
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_false_verdict_overrides_unknown_and_unknown_overrides_true() {
        let mut finding = Finding::new("x");
        assert_eq!(finding.verdict, Verdict::True);
        finding.unknown("a");
        assert_eq!(finding.verdict, Verdict::Unknown);
        finding.wrong("b");
        finding.unknown("c");
        assert_eq!(finding.verdict, Verdict::False);
    }

    #[test]
    fn a_checker_result_counts_every_checked_item_but_caps_the_number_of_messages() {
        let mut finding = Finding::new("x");
        for at in [7, 5, 6] {
            finding.count();
            finding.wrong_at(at, "one");
        }
        assert_eq!((finding.checked, finding.first_at), (3, Some(5)));
        for _ in 0..NOTES_MAX {
            finding.note("another");
        }
        assert_eq!(finding.notes.len(), NOTES_MAX);
    }

    #[test]
    fn the_first_violation_is_reported_even_after_many_harmless_notes() {
        let mut finding = Finding::new("x");
        for _ in 0..NOTES_MAX {
            finding.note("harmless");
        }
        finding.wrong("first");
        finding.wrong("second");
        assert_eq!(finding.notes[NOTES_MAX..], ["first"]);
    }
}
