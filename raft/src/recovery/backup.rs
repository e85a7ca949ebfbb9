//! Opens a backup of a running node.

use std::collections::BTreeSet;
use std::sync::Arc;

use firstcome_domain::View as _;
use firstcome_domain::keyring::versions_in_use;
use firstcome_domain::order_archive::ArchiveFile;
use firstcome_storage::Error;
use firstcome_storage::backup::{BackupWriter, KeyVersion};

use crate::core::{Core, files};
use crate::interface::result::{Failure, FailureReason, not_executed};
use crate::recovery::order_archive;
use crate::store::state_machine::meta_of;

/// Opens a consistent snapshot of this node's applied state, and returns a writer that yields it as
/// a backup file, part by part.
pub(crate) async fn open(core: &Arc<Core>) -> Result<BackupWriter, Failure> {
    // Fetch any missing files of archived orders before opening the database snapshot. The database
    // cannot reuse its pages while a snapshot is open, so it should not stay open during the fetch.
    order_archive::catch_up(core).await;
    let unavailable = || not_executed(FailureReason::Draining);
    let node = Arc::clone(core);
    let opened = files::spawn_blocking(move || writer(&node)).await.map_err(|_| unavailable())?;
    let backup = opened.inspect_err(|error| core.fatal.set_storage(error));
    let backup = backup.ok().flatten().ok_or_else(unavailable)?;
    order_archive::catch_up(core).await;
    Ok(backup)
}

/// Saves a checkpoint, and opens a backup writer over it and the order archive. `None` if the
/// backup must be encrypted and the node has no keys yet.
fn writer(core: &Core) -> Result<Option<BackupWriter>, Error> {
    let state = &core.state;
    // Read the master key versions in use both before and after opening the snapshot, and list them all
    // in the backup, because a key rotation may be in progress.
    let keys_before = state.read(|rows| versions_in_use(rows))?;
    // Save a checkpoint first. Otherwise, soon after a start, the snapshot would only be as recent as
    // the previous checkpoint.
    let rows = state.checkpoint().and_then(|_| state.snapshot())?;
    let (listed, keys_after, encryption) = state.read(|rows| {
        let listed = rows.rows::<ArchiveFile>(0, usize::MAX);
        (listed, versions_in_use(rows), core.cipher.encryption(rows))
    })?;
    let Ok(encryption) = encryption else { return Ok(None) };
    let keys: BTreeSet<_> =
        keys_before.into_iter().chain(keys_after).map(KeyVersion::from).collect();
    let files = (core.order_archive.files.clone(), listed.iter().map(|file| file.id).collect());
    let next_node_id = meta_of(&state.applied())?.node_id_max + 1;
    let keys = (keys.into_iter().collect(), encryption);
    let attachment = core.options.backup_attachment.as_ref().map(|it| &*it.0);
    BackupWriter::new(rows, files, &core.identity, next_node_id, keys, attachment).map(Some)
}
