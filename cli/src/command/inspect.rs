//! `firstcome inspect ...`: reads the data directory of a stopped node; changes nothing.

use std::path::{Path, PathBuf};

use clap::Subcommand;
use firstcome_raft::{describe_entry, why_refused};
use firstcome_storage::inspect::{Finding, Inspection, LogFiles};
use firstcome_storage::{Error, RealDisk, dir};
use firstcome_terminal::exit::Exit;
use firstcome_terminal::{output, rfc3339};
use serde_json::{Value, json};

#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  firstcome inspect check --data-dir data/n1     verify checksums and invariants
  firstcome inspect hash --data-dir data/n1
  firstcome inspect log --data-dir data/n1 --json | head

With --json, each line is one JSON object. `check` exits with 65 if it finds anything wrong.")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    /// The node's data directory; the node must be stopped.
    #[arg(long, value_name = "DIR", default_value = "data", global = true)]
    data_dir: PathBuf,
}

#[derive(Subcommand)]
enum Verb {
    /// Show the stored and the recomputed state hash, and their revision.
    Hash,
    /// Show a summary of the log, then its entries.
    Log,
    /// Show rows and bytes per table.
    Tables,
    /// Verify the data files, the state hash, all indexes and the invariants of every row.
    Check,
}

pub(crate) fn run(args: &Args, json: bool) -> anyhow::Result<Exit> {
    let inspection = match (Inspection::open(&args.data_dir), &args.verb) {
        (Err(damage @ Error::Corrupt { .. }), Verb::Log) => {
            log_alone(&args.data_dir, json)?;
            return Err(damage.into());
        }
        (opened, _) => opened?,
    };
    match args.verb {
        Verb::Hash => hash(&inspection, json),
        Verb::Log => log(inspection.log_files()?, json),
        Verb::Tables => tables(&inspection, json),
        Verb::Check => check(&inspection, json),
    }
}

/// Prints one object as a line of JSON or as text.
fn print(document: &Value, json: bool) {
    if json {
        output::line(&document.to_string());
    } else {
        output::write(&output::object(document));
    }
}

fn hash(inspection: &Inspection, json: bool) -> anyhow::Result<Exit> {
    let identity = inspection.identity();
    let applied = inspection.applied();
    let recomputed = inspection.recomputed_hash()?;
    let document = json!({
        "object": "state_hash",
        "node": identity.name,
        "cluster": identity.cluster_uuid,
        "revision": applied.revision.map(firstcome_domain::Revision::get),
        "log_time": rfc3339::format(applied.now.get()),
        "stored": format!("{:032x}", applied.hash.0),
        "recomputed": format!("{:032x}", recomputed.0),
        "equal": applied.hash == recomputed,
    });
    print(&document, json);
    Ok(if applied.hash == recomputed { Exit::Done } else { Exit::Corrupt })
}

/// Prints the log of a node whose databases cannot be opened.
fn log_alone(data_dir: &Path, json: bool) -> anyhow::Result<Exit> {
    let _lock = dir::take_lock(&RealDisk, data_dir)?;
    log(&LogFiles::open(&RealDisk, data_dir)?, json)
}

fn log(files: &LogFiles, json: bool) -> anyhow::Result<Exit> {
    let log = files.summary()?;
    let document = json!({
        "object": "log",
        "purged": log.purged.map(|mark| mark.index),
        "last": log.last,
        "entries": log.entries,
        "bytes": log.bytes,
        "has_vote": log.vote.is_some(),
        "has_committed": log.committed.is_some(),
    });
    print(&document, json);
    files.entries(0..u64::MAX, &mut |entry| {
        let index = entry.index;
        let bytes = entry.bytes.len();
        match (describe_entry(&entry.bytes), json) {
            (Ok(known), true) => {
                let line = json!({
                    "object": "log_entry", "index": index, "bytes": bytes, "term": known.term,
                    "leader": known.leader, "kind": known.kind,
                    "now": known.now.map(rfc3339::format),
                });
                output::line(&line.to_string());
            }
            (Ok(known), false) => {
                let at = known.now.map_or_default(rfc3339::format);
                let term = known.term;
                let leader = known.leader;
                let kind = known.kind;
                output::line(&format!("{index:>10}  term {term} of {leader}  {kind:<16} {at}"));
            }
            (Err(error), true) => {
                let error = error.to_string();
                let line = json!({"object": "log_entry", "index": index, "error": error});
                output::line(&line.to_string());
            }
            (Err(error), false) => output::line(&format!("{index:>10}  unreadable: {error}")),
        }
        true
    })?;
    Ok(Exit::Done)
}

fn tables(inspection: &Inspection, json: bool) -> anyhow::Result<Exit> {
    let tables = inspection.tables()?;
    if json {
        for table in &tables {
            let document = json!({
                "object": "table", "name": table.name, "hashed": table.is_primary,
                "rows": table.rows, "bytes": table.bytes,
            });
            output::line(&document.to_string());
        }
        return Ok(Exit::Done);
    }
    let rows: Vec<_> = tables
        .iter()
        .map(|t| vec![t.name.to_owned(), t.rows.to_string(), t.bytes.to_string()])
        .collect();
    output::write(&output::table(&["TABLE", "ROWS", "BYTES"], &rows));
    Ok(Exit::Done)
}

pub(super) fn check(inspection: &Inspection, json: bool) -> anyhow::Result<Exit> {
    let revision = inspection.applied().revision.map_or(0, firstcome_domain::Revision::get);
    let mut findings = inspection.check()?;
    findings
        .extend(why_refused(inspection).map(|detail| Finding { check: "start".into(), detail }));
    Ok(report(&findings, revision, json))
}

/// Prints the findings of the consistency checks, and returns `Exit::Corrupt` if there are any.
/// `revision` is only shown in the summary.
pub(super) fn report(findings: &[Finding], revision: u64, json: bool) -> Exit {
    for finding in findings {
        let check = &finding.check;
        let detail = &finding.detail;
        if json {
            let document = json!({"object": "finding", "check": check, "detail": detail});
            output::line(&document.to_string());
        } else {
            output::line(&format!("{check}: {detail}"));
        }
    }
    if !json {
        output::line(&match findings.len() {
            0 => format!("no problems found at revision {revision}"),
            1 => format!("1 problem found at revision {revision}"),
            count => format!("{count} problems found at revision {revision}"),
        });
    }
    if findings.is_empty() { Exit::Done } else { Exit::Corrupt }
}
