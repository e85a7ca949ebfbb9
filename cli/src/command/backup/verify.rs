//! `backup verify`, which restores to a temporary directory, and `backup inspect`.

use firstcome_api_types::rfc3339;
use firstcome_raft::{Peer, RestoreTarget};
use firstcome_storage::backup::BackupHeader;
use firstcome_storage::inspect::Inspection;
use firstcome_terminal::exit::Exit;
use firstcome_terminal::output;
use serde_json::{Value, json};

use super::key_file::Fit;
use super::source::Source;
use crate::command::inspect;

const NOBODY: &str = "verify";

pub(super) fn verify(source: &Source, json: bool) -> anyhow::Result<Exit> {
    let is_locked = source.head.encrypted_with.is_some() && source.key_file.keys().is_none();
    if is_locked && source.target == RestoreTarget::End {
        return verify_checksums(source, json);
    }
    let temporary = tempfile::tempdir()?;
    let dir = temporary.path().join("data");
    let (reached, fit) = source.restore(&dir, (source.head.next_node_id, NOBODY), |restore| {
        let reached = restore.reached();
        let fit = source.fit_of(&restore)?.require_no_misfit()?;
        let nobody = Peer { name: NOBODY.to_owned(), api: String::new(), peer: String::new() };
        restore.finish(&nobody, |_| Vec::new())?;
        Ok((reached, fit))
    })?;
    let findings = Inspection::open(&dir)?.check()?;
    let mut exit = inspect::report(&findings, reached.index(), json);
    if !findings.is_empty() && findings.iter().all(|it| !it.is_damage()) {
        output::note(
            "warning: the backup is intact and can be restored. It is a true copy of the shop, whose own data has these inconsistencies.",
        );
        exit = Exit::Done;
    }
    if !json {
        output::line(&format!("It reaches {}. {}", rfc3339::format(reached.now), fit.sentence()));
    }
    Ok(exit)
}

/// Verifies the checksums of an encrypted backup and its archive without their key, and warns that
/// the rows were not checked.
fn verify_checksums(source: &Source, json: bool) -> anyhow::Result<Exit> {
    source.check_sealed()?;
    if !json {
        output::line("no problems found in the checksums");
    }
    let fit = source.fit_of_head().map_or_default(|fit| fit.sentence());
    output::note(&format!("warning: the rows are encrypted, and were not checked. {fit}"));
    Ok(Exit::Done)
}

pub(super) fn inspect(source: &Source, json: bool) -> Exit {
    // Backups of release 0.1.0 list no key versions in their header, so restore the rows to find them.
    let fit_of_rows = || {
        let temporary = tempfile::tempdir().ok()?;
        let member = (source.head.next_node_id, NOBODY);
        source.restore(&temporary.path().join("data"), member, |it| source.fit_of(&it)).ok()
    };
    show(&source.head, source.fit_of_head().or_else(fit_of_rows).as_ref(), json);
    Exit::Done
}

/// Prints a backup's header (cluster, node, revision, time, keys), and whether the key file
/// matches.
pub(super) fn show(head: &BackupHeader, fit: Option<&Fit>, json: bool) {
    let named = || Some(head.keys.as_ref()?.iter().map(|it| it.version).collect());
    let shown: Value = json!({
        "object": "backup",
        "cluster": head.cluster_uuid,
        "node": head.node,
        "release": head.release,
        "revision": head.revision,
        "log_time": firstcome_terminal::rfc3339::format(head.log_time_ms),
        "hash": head.hash,
        "encrypted": head.encrypted_with.is_some(),
        "key_versions": fit.map(|fit| fit.needed.clone()).or_else(named),
        "key_file_fits": fit.and_then(Fit::fits),
    });
    if json {
        return output::json(&shown);
    }
    output::write(&output::object(&shown));
    if let Some(fit) = fit {
        output::line(&fit.sentence());
    }
}
