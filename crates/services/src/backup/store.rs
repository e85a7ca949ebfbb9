//! A destination of backups: a directory or a bucket.

use std::{fmt, io, iter};

use firstcome_raft::Node;

use super::Chunks;
use super::bucket::Bucket;
use super::directory::Directory;
use super::name::BackupId;

/// Where backups are kept.
#[derive(Debug)]
pub(super) enum Store {
    Directory(Directory),
    Bucket(Box<Bucket>),
}

impl Store {
    /// Writes a backup of the node atomically, and returns its id. If the node cannot sell, the id
    /// carries the time of its last applied entry instead of the current time. A directory refuses
    /// a backup that would use up its reserve of free space.
    pub(super) async fn save(&self, node: &Node) -> io::Result<BackupId> {
        let mut backup = node.backup().await.map_err(io::Error::other)?;
        let next = move || backup.next_part().map_err(io::Error::other).transpose();
        let chunks: Chunks = Box::new(iter::from_fn(next));
        // A node that is cut off may lack what the others have sold since. Its backup is named after its
        // last entry, so that nobody takes it for the newest.
        let time = if node.can_sell() { node.log_time() } else { node.applied().now };
        let id = BackupId { incarnation: node.incarnation(), time };
        let name = id.name(node.name());
        match self {
            Self::Directory(directory) => directory.put(node.name(), &name, chunks).await?,
            Self::Bucket(bucket) => bucket.put(&name, chunks).await?,
        }
        Ok(id)
    }

    /// Lists the file names in the backup store. A bucket returns only those that begin with
    /// `prefix`, while a directory ignores `prefix`, and leaves out other clusters than that of `node`.
    pub(super) async fn names(&self, node: &Node, prefix: &str) -> io::Result<Vec<String>> {
        match self {
            Self::Directory(directory) => directory.list(node.cluster_uuid()).await,
            Self::Bucket(bucket) => bucket.list(prefix).await,
        }
    }

    /// Returns a node's backups, of all incarnations.
    pub(super) async fn list(&self, node: &Node) -> io::Result<Vec<BackupId>> {
        let names = self.names(node, node.name()).await?;
        Ok(names.iter().filter_map(|name| BackupId::parse(node.name(), name)).collect())
    }

    pub(super) async fn remove(&self, name: &str) -> io::Result<()> {
        match self {
            Self::Directory(directory) => directory.remove(name).await,
            Self::Bucket(bucket) => bucket.remove(name).await,
        }
    }
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(directory) => write!(f, "{}", directory.path.display()),
            Self::Bucket(bucket) => write!(f, "{bucket:?}"),
        }
    }
}
