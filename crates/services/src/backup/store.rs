//! A destination of backups: a directory or a bucket.

use std::fmt;
use std::sync::Arc;

use firstcome_raft::Node;

use super::BackupError;
use super::bucket::Bucket;
use super::directory::Directory;
use super::name::BackupId;
use super::new_backup::NewBackup;
use super::shared::SharedBucket;

/// Where backups are kept.
#[derive(Clone, Debug)]
pub(super) enum Store {
    Directory(Directory),
    /// The bucket in this node's settings.
    Bucket(Arc<Bucket>),
    /// The backup bucket that is configured for the whole cluster.
    Shared(Arc<SharedBucket>),
}

impl Store {
    /// Writes a backup of the node atomically, and returns its id and its revision. Returns `None` if
    /// the shared bucket needs none: see [`SharedBucket::takes_backup`]. A directory refuses a backup
    /// that would use up its reserve of free space.
    pub(super) async fn save(
        &self,
        node: &Node,
        awaits_log: bool,
    ) -> Result<Option<(BackupId, u64)>, BackupError> {
        let backup = NewBackup::of(node).await?;
        if let Self::Shared(bucket) = self
            && !bucket.takes_backup(node, backup.revision, awaits_log).await?
        {
            return Ok(None);
        }
        let saved = (backup.id, backup.revision);
        let name = backup.id.name(node.name());
        match self {
            Self::Directory(directory) => directory.put(node.name(), &name, backup.chunks).await?,
            Self::Bucket(bucket) => bucket.put(&name, backup.chunks).await?,
            Self::Shared(bucket) => bucket.put(node, backup).await?,
        }
        Ok(Some(saved))
    }

    /// Lists the backups that the shop of `node` may delete. Each comes with its full name and its short
    /// name, which is the file name that it would have in a backup directory. Backups whose short name
    /// does not begin with `prefix` may be left out.
    pub(super) async fn names(
        &self,
        node: &Node,
        prefix: &str,
    ) -> Result<Vec<(String, String)>, BackupError> {
        let names = match self {
            Self::Directory(directory) => directory.list(node.cluster_uuid()).await?,
            Self::Bucket(bucket) => bucket.list(prefix).await?,
            Self::Shared(bucket) => return bucket.names(node, prefix).await,
        };
        Ok(names.into_iter().map(|name| (name.clone(), name)).collect())
    }

    /// Returns the ids of a node's backups of all incarnations, the oldest first.
    pub(super) async fn list(&self, node: &Node) -> Result<Vec<BackupId>, BackupError> {
        let names = self.names(node, node.name()).await?;
        let own = names.iter().filter_map(|(_, short)| BackupId::parse(node.name(), short));
        let mut ids: Vec<_> = own.collect();
        ids.sort();
        Ok(ids)
    }

    pub(super) async fn remove(&self, name: &str) -> Result<(), BackupError> {
        match self {
            Self::Directory(directory) => directory.remove(name).await?,
            Self::Bucket(bucket) => bucket.remove(name).await?,
            Self::Shared(shared) => shared.bucket.remove(name).await?,
        }
        Ok(())
    }
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(directory) => write!(f, "{}", directory.path.display()),
            Self::Bucket(bucket) => write!(f, "{bucket:?}"),
            Self::Shared(bucket) => write!(f, "{bucket:?}"),
        }
    }
}
