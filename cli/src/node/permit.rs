//! Marker files (permits) that allow a node to form or join a cluster once. A permit is an empty file
//! beside the data directory, such as `data/n1.new`.
//!
//! A starting service cannot tell a new machine from one that has lost its disk. So `init` and the OS
//! package create the `.new` file, and `serve --form-once` forms a cluster only if it exists. A node
//! deletes the file as soon as it has data, however it was started. Deleting files can therefore never
//! cause a second cluster to be formed.
//!
//! `join` creates a file such as `data/n2.join` instead. While that file exists, the node asks to become
//! a voter, until it is one.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use firstcome_raft::{Member, MemberRole, Node};
use firstcome_storage::DataDir;

/// Returns the path of the marker file `DIR.new`, which permits forming a cluster.
pub(crate) fn path(data_dir: &Path) -> PathBuf {
    beside(data_dir, ".new")
}

/// Returns the path of the marker file `DIR.join`, which permits joining a cluster.
pub(crate) fn to_join(data_dir: &Path) -> PathBuf {
    beside(data_dir, ".join")
}

/// Returns the data directory's path with `ending` appended to its name.
fn beside(data_dir: &Path, ending: &str) -> PathBuf {
    let mut path = data_dir.components().as_path().as_os_str().to_owned();
    path.push(ending);
    path.into()
}

/// Returns whether a marker file permits the node to form or to join a cluster.
fn is_any(data_dir: &Path) -> bool {
    exists(data_dir) || to_join(data_dir).exists()
}

/// Returns whether this directory has a node's data, or a marker file beside it permits forming or
/// joining a cluster.
pub(crate) fn is_in_use(data_dir: &Path) -> anyhow::Result<bool> {
    Ok(is_any(data_dir) || !DataDir::is_vacant(data_dir)?)
}

/// Waits until the node is a voter, then deletes its `.join` marker file. If the file stayed, a node
/// that was later demoted would ask to become a voter again when it restarts. A failure to delete the
/// file is silently ignored.
pub(super) async fn spend_when_joined(node: Node, data_dir: PathBuf) {
    let is_own_vote = |it: &Member| it.id == node.id() && it.role == MemberRole::Voter;
    while !node.cluster(true).await.is_ok_and(|all| all.members.iter().any(is_own_vote)) {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    drop(fs::remove_file(to_join(&data_dir)));
}

/// Returns whether a marker file permits the node to form a cluster. If the node has neither that
/// file nor data, logs a warning with advice.
pub(super) fn is_granted(data_dir: &Path) -> anyhow::Result<bool> {
    let permit = path(data_dir);
    let is_granted = exists(data_dir);
    if !is_granted && DataDir::is_vacant(data_dir)? {
        tracing::warn!(
            "this node has no data, and forms no cluster without the file {}. If it has lost its data, \
             let it join as a new member: `firstcome manual runbook/disk-lost`. If it was the only one, see \
             `firstcome manual runbook/restore`. For a new shop, create that file, empty, and restart the node",
            permit.display()
        );
    }
    Ok(is_granted)
}

/// Durably deletes the marker file that permits forming a cluster, if it exists.
pub(super) fn spend(data_dir: &Path) -> anyhow::Result<()> {
    if !exists(data_dir) {
        return Ok(());
    }
    let permit = path(data_dir);
    let remove = || {
        fs::remove_file(&permit)?;
        File::open(std::path::absolute(&permit)?.parent().ok_or(ErrorKind::NotFound)?)?.sync_all()
    };
    remove().with_context(|| format!("cannot remove {}", permit.display()))
}

/// Returns whether the marker file `DIR.new`, which allows forming a cluster, exists beside the data
/// directory. Only an empty file counts, because a restored copy of the data might have the same name.
fn exists(data_dir: &Path) -> bool {
    path(data_dir).metadata().is_ok_and(|file| file.is_file() && file.len() == 0)
}
