//! What the checks of a draw found, in words and as JSON.

use serde::Serialize;
use serde_json::json;

use crate::exit::Exit;
use crate::output::{self, Format};

/// From best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verdict {
    Verified,
    NotDrawn,
    Failed,
}

/// The findings about one line. Bytes are in hex.
#[derive(Serialize)]
pub(super) struct Report {
    pub(super) sale_id: String,
    pub(super) result: Verdict,
    pub(super) state: &'static str,
    pub(super) opens_at: String,
    pub(super) entries: u32,
    pub(super) public_key: String,
    pub(super) root: Option<String>,
    pub(super) round: Option<u64>,
    pub(super) randomness: Option<String>,
    pub(super) seed: Option<String>,
    pub(super) checks: Vec<Check>,
    pub(super) receipts: Vec<Placed>,
    /// What has to be taken on trust.
    pub(super) warnings: Vec<String>,
}

#[derive(Serialize)]
pub(super) struct Check {
    name: &'static str,
    pub(super) ok: bool,
    detail: String,
}

/// Where the entry of a receipt came.
#[derive(Serialize)]
pub(super) struct Placed {
    pub(super) id: String,
    pub(super) index: u32,
    /// `None` unless its line is verified.
    pub(super) place: Option<u32>,
}

impl Verdict {
    /// The worst of all lines.
    pub(super) fn of(reports: &[Report]) -> Self {
        reports.iter().map(|report| report.result).max().unwrap_or(Self::Failed)
    }

    pub(super) const fn exit(self) -> Exit {
        match self {
            Self::Verified => Exit::Done,
            Self::NotDrawn => Exit::Temporary,
            Self::Failed => Exit::Corrupt,
        }
    }
}

impl Check {
    /// From a sentence on what holds, or on what does not.
    pub(super) fn new(name: &'static str, finding: Result<String, String>) -> Self {
        Self { name, ok: finding.is_ok(), detail: finding.unwrap_or_else(|wrong| wrong) }
    }
}

pub(super) fn print(reports: &[Report], format: Format) {
    let verdict = Verdict::of(reports);
    if format.is_json() {
        output::json(&json!({"object": "draw_verification", "result": verdict, "draws": reports}));
        return;
    }
    for report in reports {
        output::line(&text(report));
    }
    output::line(match verdict {
        Verdict::Verified => "Verified: the order follows from the signed list and the randomness.",
        Verdict::NotDrawn => "Not drawn yet. Nothing is wrong so far; check again after the draw.",
        Verdict::Failed => "DOES NOT VERIFY. Keep the files (--save) and your receipt as evidence.",
    });
}

fn text(report: &Report) -> String {
    let Report { sale_id, state, opens_at, entries, .. } = report;
    let mut text = format!("Draw of {sale_id}: {state}, opening {opens_at}\n");
    text.push_str(&format!("  entries  {entries}\n  key      {}\n", report.public_key));
    for (label, hash) in [("root", &report.root), ("seed", &report.seed)] {
        text.extend(hash.as_ref().map(|hash| format!("  {label:<8} {hash}\n")));
    }
    for check in &report.checks {
        text.push_str(&format!(
            "  {:<8} {}\n",
            if check.ok { "ok" } else { "FAILED" },
            check.detail
        ));
    }
    for warning in &report.warnings {
        text.push_str(&format!("  WARNING  {warning}\n"));
    }
    for Placed { id, place, .. } in &report.receipts {
        if let Some(place) = place {
            let number = u64::from(*place) + 1;
            text.push_str(&format!(
                "Entry {id} came number {number} of {entries} (place {place}).\n"
            ));
        }
    }
    text
}
