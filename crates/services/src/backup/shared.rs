//! The bucket of the cluster's connection, which all nodes share, and perhaps other shops too.

use std::io;
use std::sync::Arc;

use firstcome_domain::keyring::Keyring;
use firstcome_domain::{Feature, Millis, View as _};
use firstcome_raft::{Activity, Node};
use firstcome_secrets::keys::{Keys, LoadedKeyring};
use firstcome_storage::Error;
use parking_lot::Mutex;
use xxhash_rust::xxh3::Xxh3;

use super::bucket::{Bucket, BucketLogin};
use super::name::BackupId;
use super::new_backup::NewBackup;
use super::shop_files::ShopFiles;
use super::survey::Survey;
use crate::outbound::check::Invalid;

/// How often a backup is read back: once a day.
const READ_BACK_INTERVAL_MS: i64 = 24 * 3_600_000;

/// The bucket, with the keys that authenticate its claims.
#[derive(Clone)]
pub(crate) struct SharedBucket {
    pub(crate) bucket: Bucket,
    /// See [`BucketLogin::has_only_new_names`].
    has_only_new_names: bool,
    /// See [`BucketLogin::left`].
    left: Option<(u32, Bucket)>,
    keys: Arc<Keys>,
    /// When this node last read a backup back.
    read_back_at: Arc<Mutex<Option<Millis>>>,
}

impl std::fmt::Debug for SharedBucket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.bucket.fmt(f)
    }
}

impl SharedBucket {
    /// Fails if the settings are malformed. It does not contact the bucket.
    pub(crate) fn new(login: &BucketLogin, keys: Arc<Keys>) -> Result<Self, Invalid> {
        let left = login.left.as_ref().and_then(|(since, it)| Some((*since, it.bucket().ok()?)));
        let (bucket, has_only_new_names) = (login.bucket()?, login.has_only_new_names);
        Ok(Self { bucket, has_only_new_names, left, keys, read_back_at: Arc::default() })
    }

    /// Returns the bucket that was connected when the data of `node` was restored.
    pub(crate) fn as_restored(&self, node: &Node) -> Self {
        let left = self.left.clone().filter(|it| it.0 == node.incarnation());
        Self { bucket: left.map_or_else(|| self.bucket.clone(), |it| it.1), ..self.clone() }
    }

    /// Returns a handle that retries no request, and gives up on one soon.
    pub(crate) fn impatient(&self) -> Self {
        Self { bucket: self.bucket.impatient(), ..self.clone() }
    }

    /// Returns the files of the shop that `node` belongs to.
    pub(crate) fn files<'a>(&'a self, node: &'a Node) -> ShopFiles<'a> {
        ShopFiles { bucket: &self.bucket, cluster: node.cluster_uuid() }
    }

    /// Returns the cluster's own keys.
    pub(crate) fn ring(&self) -> io::Result<Arc<LoadedKeyring>> {
        self.keys.ring().ok_or_else(|| io::Error::other("the cluster's keys are not loaded yet"))
    }

    /// Lists this shop's backups, each with its whole name and its short one. A name without a
    /// cluster's id counts only if it begins with `prefix`, this shop has used such names here, and it
    /// is younger than the shop.
    pub(super) async fn names(
        &self,
        node: &Node,
        prefix: &str,
    ) -> io::Result<Vec<(String, String)>> {
        let mut names = Vec::new();
        if node.level().has(Feature::BucketHistory) {
            let backups = self.files(node).backups().await?;
            names.extend(backups.into_iter().map(|it| (it.name, it.short_name)));
        }
        // The keyring is the first thing that a shop stores.
        let keyring = node.read(|rows| rows.get::<Keyring>(())).map_err(io::Error::other)?;
        if let Some(keyring) = keyring.filter(|_| !self.has_only_new_names) {
            let is_own = |name: &String| {
                BackupId::parse_any(name).is_some_and(|id| id.time >= keyring.row.created.now)
            };
            let unlabeled = self.bucket.list(prefix).await?.into_iter().filter(is_own);
            names.extend(unlabeled.map(|name| (name.clone(), name)));
        }
        Ok(names)
    }

    /// Fails if the bucket has a later state of the shop. A backup of outdated data would displace a
    /// good one, and the leader may not have noticed yet.
    pub(super) async fn require_current(&self, node: &Node) -> io::Result<()> {
        if !node.level().has(Feature::BucketHistory) {
            return Ok(());
        }
        let survey = Survey::take(self.files(node), node, &self.ring()?.own.fairness).await?;
        // A node without a leader cannot compare revisions, but it may hold the last copy.
        if survey.is_superseded()
            || (node.may(Activity::Serve) && survey.compare(node).await?.is_some())
        {
            return Err(io::Error::other("the bucket has a later state of the shop"));
        }
        Ok(())
    }

    /// Uploads a backup. Once a day, it also reads it back, and deletes it if it has changed.
    pub(crate) async fn put(&self, node: &Node, backup: NewBackup) -> io::Result<()> {
        let short_name = backup.id.name(node.name());
        let name = if node.level().has(Feature::BucketHistory) {
            self.files(node).backup_name(backup.revision, &short_name)
        } else {
            short_name
        };
        let sent = Arc::new(Mutex::new(Xxh3::new()));
        let summed = Arc::clone(&sent);
        let chunks = backup.chunks.inspect(move |chunk| {
            summed.lock().update(chunk.as_deref().unwrap_or_default());
        });
        self.bucket.put(&name, Box::new(chunks)).await?;
        let (now, checksum) = (node.log_time(), sent.lock().digest());
        if self.read_back_at.lock().is_some_and(|at| now < at.plus(READ_BACK_INTERVAL_MS)) {
            return Ok(());
        }
        match self.checksum_of(&name).await {
            Ok(found) if found != checksum => {
                drop(self.bucket.remove(&name).await);
                let detail = "it does not read back as it was written".to_owned();
                return Err(io::Error::other(Error::Corrupt { path: name.into(), detail }));
            }
            Err(error) if error.kind() != io::ErrorKind::PermissionDenied => {
                tracing::warn!(%error, "cannot read {name} back; the next backup is tried instead");
            }
            // `doctor` recommends the permission to read.
            Ok(_) | Err(_) => *self.read_back_at.lock() = Some(now),
        }
        Ok(())
    }

    async fn checksum_of(&self, name: &str) -> io::Result<u64> {
        let mut checksum = Box::new(Xxh3::new());
        let add = |part: &[u8]| {
            checksum.update(part);
            Ok(())
        };
        self.bucket.download(name, add).await?;
        Ok(checksum.digest())
    }
}
