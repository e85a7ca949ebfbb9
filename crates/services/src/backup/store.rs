//! A destination of backups: a directory or a bucket.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::{fmt, io};

use firstcome_raft::Node;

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
    /// The bucket of the cluster's connection.
    Shared(Arc<SharedBucket>),
}

impl Store {
    /// Writes a backup of the node atomically, and returns its id and its revision. A directory
    /// refuses a backup that would use up its reserve of free space.
    pub(super) async fn save(&self, node: &Node) -> io::Result<(BackupId, u64)> {
        if let Self::Shared(bucket) = self {
            bucket.require_current(node).await?;
        }
        let backup = NewBackup::of(node).await?;
        let (saved, name) = ((backup.id, backup.revision), backup.id.name(node.name()));
        match self {
            Self::Directory(directory) => directory.put(node.name(), &name, backup.chunks).await?,
            Self::Bucket(bucket) => bucket.put(&name, backup.chunks).await?,
            Self::Shared(bucket) => bucket.put(node, backup).await?,
        }
        Ok(saved)
    }

    /// Lists the backups that the shop of `node` may delete, each with its whole name and with the
    /// short name that a directory would give it. Those whose short name does not begin with `prefix`
    /// may be left out.
    pub(super) async fn names(
        &self,
        node: &Node,
        prefix: &str,
    ) -> io::Result<Vec<(String, String)>> {
        let names = match self {
            Self::Directory(directory) => directory.list(node.cluster_uuid()).await?,
            Self::Bucket(bucket) => bucket.list(prefix).await?,
            Self::Shared(bucket) => return bucket.names(node, prefix).await,
        };
        Ok(names.into_iter().map(|name| (name.clone(), name)).collect())
    }

    /// Returns a node's backups of all incarnations, with their whole names.
    pub(super) async fn list(&self, node: &Node) -> io::Result<BTreeMap<BackupId, String>> {
        let own =
            |(name, short): (String, String)| Some((BackupId::parse(node.name(), &short)?, name));
        Ok(self.names(node, node.name()).await?.into_iter().filter_map(own).collect())
    }

    pub(super) async fn remove(&self, name: &str) -> io::Result<()> {
        match self {
            Self::Directory(directory) => directory.remove(name).await,
            Self::Bucket(bucket) => bucket.remove(name).await,
            Self::Shared(shared) => shared.bucket.remove(name).await,
        }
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
