//! `backup restore`: creates a data directory from a backup, and reports which later changes are missing
//! and which erasures and revocations were reapplied.

use std::path::Path;

use firstcome_api_types::rfc3339;
use firstcome_domain::command::RestoreSource;
use firstcome_domain::connection::{Connection, Service};
use firstcome_domain::restore::RestorePurpose;
use firstcome_domain::{Millis, Revision, View as _};
use firstcome_raft::{Peer, Restore, next_node_id};
use firstcome_services::after_restore::{AfterRestore, Origin, Revocations, Revoked, use_name};
use firstcome_services::application::has_admin;
use firstcome_storage::state::Applied;
use firstcome_storage::{DataDir, Error};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;
use serde_json::json;

use super::key_file::{self, Fit};
use super::source::{Source, SourceArgs};
use crate::command::serve::NodeArgs;

/// What an operator must know after a restore or a recovery.
pub(crate) const NEXT_STEPS: &str = "\
Everybody is logged out, and API keys are revoked. Passwords are those of that point. Nothing is sold,
and payments, mail and webhooks are held. Next:
  1. Start this node, and take a new backup.
  2. On the other machines, one by one, with empty data directories: firstcome cluster join
     (on hosts that `init --address` or `join` set up: sudo firstcome join; empty containers join
     by themselves)
  3. Log in, and record lost shipments and bank transfers again, including refunds by transfer, or
     goods and money can go out twice.
  4. Compare with your payment provider, and open the shop: firstcome reopen
See `firstcome manual runbook/restore#reopen-the-shop`.";

/// The warning that lists the changes which a restore or recovery may have undone, and which the
/// operator must repeat by hand if no log archive replays them.
pub(crate) const REPEAT_BY_HAND: &str = "erased customers, blocked or demoted staff, removed webhooks \
    and retired keys may be back: repeat every erasure, block, demotion, removal and key retirement \
    made since";
const OR_BY_HAND: &str = "or pass --no-reapply, and repeat such changes by hand";

#[derive(clap::Args)]
pub(super) struct RestoreArgs {
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    node: NodeArgs,
    /// Do not reapply the erasures, blocks, demotions and key retirements that were made after the
    /// restore point. Use this if they are what you want to undo.
    #[arg(long, requires = "archive")]
    no_reapply: bool,
    /// Whether to keep the backup's settings for payment providers, the mail relay and the backup
    /// bucket. Required if the backup has any of them.
    #[arg(long, value_name = "WHAT", value_enum)]
    connections: Option<Connections>,
    /// The id for the restored node. Set it if the cluster later gained members that neither the backup
    /// nor the log archive records.
    #[arg(long, value_name = "ID", value_parser = clap::value_parser!(u64).range(1..=u64::from(u32::MAX)))]
    node_id: Option<u64>,
}

/// Whether a restored shop keeps its connections to external services.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum Connections {
    /// Keep the connections to external services, because this is the real shop.
    Keep,
    /// For a test copy: it has no payment providers, mail relay or backup bucket, calls no webhook, and
    /// requests no TLS certificate.
    Drop,
}

/// The operator's choices for a restore.
pub(crate) struct Choices {
    /// The domain name that becomes the shop's primary address, in place of the one in the backup.
    pub(crate) address: Option<String>,
    pub(crate) connections: Option<Connections>,
    pub(crate) no_reapply: bool,
    /// Whether the running command accepts `--node-id`, so that a warning can suggest it.
    pub(crate) takes_node_id: bool,
}

/// What a restore did.
pub(crate) struct Report {
    pub(crate) reached: Applied,
    node_id: u64,
    fit: Fit,
    reapplied: Revoked,
    rotated: Vec<&'static str>,
    pub(crate) warnings: Vec<String>,
    /// A message that says which features `--connections` has switched off, and until when.
    paused: Option<&'static str>,
}

pub(super) fn run(args: &RestoreArgs, json: bool) -> anyhow::Result<Exit> {
    let (dir, own) = args.node.locate()?;
    if !DataDir::is_vacant(&dir)? {
        let message = format!("{} is not empty: move it away first", dir.display());
        return Err(ExitError::new(Exit::Identity, message).into());
    }
    let source = args.source.open()?;
    let unused = next_node_id(&source.head, source.archive.as_ref());
    let node_id = args.node_id.unwrap_or(unused);
    if node_id < unused {
        let message = format!("member ids are never used again: pass --node-id {unused} or higher");
        return Err(ExitError::new(Exit::Refused, message).into());
    }
    let choices = Choices {
        connections: args.connections,
        no_reapply: args.no_reapply,
        takes_node_id: true,
        address: None,
    };
    let finish = |restore| choices.finish(restore, &source, &own, node_id);
    source.restore(&dir, (node_id, &own.name), finish)?.show(&dir, &own, json);
    Ok(Exit::Done)
}

impl Choices {
    /// Completes a restore and returns a report for the operator. Pauses the shop until it is reopened,
    /// reapplies erasures and revocations from after the restore point, and makes `own` the cluster's
    /// only member. If requested, also sets the shop's domain name.
    ///
    /// Fails if a revocation cannot be reapplied, if the key file does not match the backup, or if the
    /// backup has connections to external services and `--connections` is missing.
    pub(crate) fn finish(
        &self,
        restore: Restore,
        source: &Source,
        own: &Peer,
        node_id: u64,
    ) -> anyhow::Result<Report> {
        let reached = restore.reached();
        let fit = source.fit_of(&restore)?.require_no_misfit()?;
        let mut warnings = left_out(source, &reached, self.takes_node_id.then_some(node_id));
        let mut revocations = self.revocations(&restore, source, &mut warnings)?;
        let reapplied = restore.read(|rows| revocations.missing_in(rows))?;
        let purpose = self.purpose(&restore)?;
        let paused = what_is_paused(purpose);
        let origin = Origin {
            incarnation: source.head.incarnation,
            revision: Revision::new(reached.index()),
            now: Millis::new(firstcome_terminal::rfc3339::now_ms()),
            gives_up_the_rest: source.accepts_loss,
        };
        let mut after = AfterRestore::new(RestoreSource::Backup, purpose, origin);
        let member = (source.head.cluster_uuid.as_str(), node_id);
        let had_admin = restore.read(has_admin)?;
        let mut left = Revoked::default();
        let mut lost_admin = false;
        restore.finish(own, |rows| {
            let mut commands = after.next(rows);
            if commands.is_empty() {
                commands.extend(self.address.as_ref().and_then(|name| use_name(rows, name)));
            }
            if commands.is_empty() {
                commands = revocations.next(rows, source.key_file.keys(), member);
            }
            if commands.is_empty() {
                (left, lost_admin) = (revocations.missing_in(rows), had_admin && !has_admin(rows));
            }
            commands
        })?;
        if left != Revoked::default() {
            let why = format!("cannot apply these again: {}", in_words(&left).join("; "));
            return Err(ExitError::new(Exit::Refused, format!("{why}\n  {OR_BY_HAND}")).into());
        }
        if lost_admin {
            warnings
                .push("no admin is left: once the node runs, use `firstcome admin create`".into());
        }
        let rotated = revocations.rotated().iter().map(|purpose| purpose.as_str()).collect();
        Ok(Report { reached, node_id, fit, reapplied, rotated, warnings, paused })
    }

    /// Derives the restore's purpose from `--connections`: `keep` means the real shop, and `drop` a
    /// rehearsal. Without the flag, returns `Unstated`, or fails if the backup has connections to
    /// external services: a rehearsal must not get live keys, and the real shop must not lose them
    /// silently.
    fn purpose(&self, restore: &Restore) -> anyhow::Result<RestorePurpose> {
        let held = restore.read(|rows| {
            let held =
                Service::ALL.into_iter().filter(|it| rows.get::<Connection>(it.number()).is_some());
            held.map(Service::as_str).collect::<Vec<_>>()
        })?;
        match self.connections {
            Some(Connections::Keep) => return Ok(RestorePurpose::RealShop),
            Some(Connections::Drop) => return Ok(RestorePurpose::Rehearsal),
            None if held.is_empty() => return Ok(RestorePurpose::Unstated),
            None => {}
        }
        let message = format!(
            "the backup holds connections ({}): pass --connections keep to continue the real shop, or \
             --connections drop for a copy that must call nobody",
            held.join(", ")
        );
        Err(ExitError::new(Exit::Usage, message).into())
    }

    /// Collects the erasures and revocations that the log archive records after the restore point,
    /// so that they can be applied again. Without an archive, or with `--no-reapply`, only adds a
    /// warning. Fails if a master key version needed to read or apply them is missing.
    fn revocations(
        &self,
        restore: &Restore,
        source: &Source,
        warnings: &mut Vec<String>,
    ) -> anyhow::Result<Revocations> {
        let Some(archive) = source.archive.as_ref().filter(|_| !self.no_reapply) else {
            warnings.push(REPEAT_BY_HAND.to_owned());
            return Ok(Revocations::default());
        };
        let without_key = |why: String| {
            ExitError::config(format!("{why}\n  {}\n  {OR_BY_HAND}", key_file::ADVICE))
        };
        let later = restore.later_actions(archive, Revocations::concerns)?;
        if let Some(error) = later.unreadable.iter().find(|it| matches!(it, Error::Key { .. })) {
            return Err(without_key(format!("cannot look for later erasures: {error}")).into());
        }
        if let Some(error) = later.unreadable.first() {
            warnings.push(format!("{error}; so {REPEAT_BY_HAND}"));
        }
        let revocations = restore.read(|rows| Revocations::of(&later, rows))?;
        warnings.extend(revocations.doubtful().map(|id| {
            format!(
                "the erasure of {id} was asked for, but may have been refused: they are blocked; erase \
                 or unblock them"
            )
        }));
        let is_missing =
            |version: &u32| source.key_file.keys().and_then(|it| it.version(*version)).is_none();
        if let Some(version) =
            restore.read(|rows| revocations.needs_version(rows))?.filter(is_missing)
        {
            let why = format!(
                "keys were replaced since, and that needs version {version} of the master key"
            );
            return Err(without_key(why).into());
        }
        Ok(revocations)
    }
}

/// Returns a message that tells the operator which features a restore for this purpose pauses, or
/// `None` for the real shop.
const fn what_is_paused(purpose: RestorePurpose) -> Option<&'static str> {
    match purpose {
        RestorePurpose::RealShop => None,
        RestorePurpose::Rehearsal => Some(
            "This copy has no connections, its webhooks are disabled, and it orders no certificate.",
        ),
        RestorePurpose::Unstated => {
            Some("Certificate renewal and alarm mail are paused until you reopen the shop.")
        }
    }
}

/// Returns at most one warning about changes after the restore point that the restored node lacks. With
/// a log archive, warns only if the archive holds later changes that were not replayed. Without one,
/// always warns.
///
/// `chosen_id` is the restored node's id. If it is given, the warning for a missing archive adds that a
/// member who joined after the backup may have had the same id.
fn left_out(source: &Source, reached: &Applied, chosen_id: Option<u64>) -> Vec<String> {
    let Some(archive) = &source.archive else {
        let more = chosen_id.map_or_else(String::new, |id| {
            format!("; if members were added since, restore with a --node-id above theirs, because this one takes {id}")
        });
        return vec![format!(
            "without {}, everything after {} is lost{more}",
            source.name_of_log,
            rfc3339::format(reached.now)
        )];
    };
    let has_more = archive.resumes_after(reached.index() + 1).is_some();
    let newest = source.other_history().max(archive.newest().filter(|_| has_more));
    let lost =
        |time| format!("the archive goes on until {}; that is left out", rfc3339::format(time));
    newest.map(lost).into_iter().collect()
}

impl Report {
    /// Describes each change from after the restore point that was reapplied.
    pub(crate) fn reapplied(&self) -> Vec<String> {
        let rotated = self.rotated.iter().map(|name| format!("replaced the key {name}"));
        in_words(&self.reapplied).into_iter().chain(rotated).collect()
    }

    fn show(&self, dir: &Path, own: &Peer, json: bool) {
        let Self { reached, node_id, fit, reapplied, rotated, warnings, paused } = self;
        let revision = reached.index();
        let time = rfc3339::format(reached.now);
        let certificate = format!("firstcome certs issue --node {node_id}");
        if json {
            let Revoked { erased, blocked, demoted, second_factors, webhooks, retired } = reapplied;
            return output::json(&json!({
                "object": "restore", "node": own.name, "data_dir": dir.to_string_lossy(),
                "revision": revision,
                "log_time": time, "hash": format!("{:032x}", reached.hash.0),
                "node_id": node_id, "certificate": certificate,
                "key_versions": fit.needed, "key_file_fits": fit.fits(),
                "reapplied": {
                    "erased": ids(erased), "blocked": ids(blocked), "demoted": ids(demoted),
                    "second_factors": ids(second_factors),
                    "webhooks": ids(webhooks), "retired_key_versions": retired, "rotated_keys": rotated,
                },
                "warnings": warnings, "paused": paused,
            }));
        }
        output::line(&format!("Restored {} to revision {revision}, {time}.", dir.display()));
        output::line(&fit.sentence());
        for change in self.reapplied() {
            output::line(&format!("Applied again: {change}"));
        }
        output::line(&format!("It is member {node_id}. If nodes have certificates: {certificate}"));
        output::line(NEXT_STEPS);
        if let Some(paused) = paused {
            output::line(paused);
        }
        for warning in warnings {
            output::note(&format!("warning: {warning}"));
        }
    }
}

fn in_words(revoked: &Revoked) -> Vec<String> {
    let Revoked { erased, blocked, demoted, second_factors, webhooks, retired } = revoked;
    let users = [("erased", erased), ("blocked", blocked), ("demoted", demoted)].into_iter();
    let users = users.chain([("updated the second factor of", second_factors)]);
    let users = users.flat_map(|(verb, users)| users.iter().map(move |id| format!("{verb} {id}")));
    let retired =
        retired.iter().map(|version| format!("retired version {version} of the master key"));
    let webhooks = webhooks.iter().map(|id| format!("removed {id}, or replaced its secret"));
    users.chain(webhooks).chain(retired).collect()
}

fn ids(ids: &[impl ToString]) -> Vec<String> {
    ids.iter().map(ToString::to_string).collect()
}
