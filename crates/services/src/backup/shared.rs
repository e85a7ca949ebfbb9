//! The backup bucket that is configured for the whole cluster. All nodes share it, and other shops may
//! use it too.

use std::sync::Arc;

use firstcome_domain::keyring::Keyring;
use firstcome_domain::{Millis, View as _};
use firstcome_fault::{Bug, armed};
use firstcome_raft::Node;
use firstcome_secrets::keys::{Keys, LoadedKeyring};
use firstcome_storage::log_archive::Writer;
use parking_lot::Mutex;
use xxhash_rust::xxh3::Xxh3;

use super::BackupError;
use super::bucket::{Bucket, BucketLogin};
use super::claims::Claims;
use super::name::BackupId;
use super::new_backup::NewBackup;
use super::shop_files::ShopFiles;
use crate::outbound::check::Invalid;

/// How often an uploaded backup is downloaded again to verify it: once a day.
const READ_BACK_INTERVAL_MS: i64 = 24 * 3_600_000;

/// The cluster's shared backup bucket, with the keys that sign and verify its claim files.
#[derive(Clone)]
pub(crate) struct SharedBucket {
    pub(crate) bucket: Bucket,
    /// The id under which this shop stores its objects.
    shop: String,
    /// Whether all of this shop's backups in the bucket have the cluster's id in their names. See
    /// [`BucketLogin::has_only_new_names`].
    has_only_new_names: bool,
    /// The previous backup bucket, if the shop switched to this one between a restore and its reopening.
    /// See [`BucketLogin::left`].
    left: Option<Arc<Self>>,
    keys: Arc<Keys>,
    /// When this node last downloaded a backup to verify it.
    read_back_at: Arc<Mutex<Option<Millis>>>,
}

impl std::fmt::Debug for SharedBucket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.bucket.fmt(f)
    }
}

impl SharedBucket {
    /// Creates a client for the cluster's shared bucket, without contacting it. Fails if the settings
    /// are malformed.
    pub(crate) fn new(login: &BucketLogin, node: &Node, keys: Arc<Keys>) -> Result<Self, Invalid> {
        let left = match &login.left {
            Some((incarnation, left)) if *incarnation == node.incarnation() => {
                Some(Arc::new(Self::new(left, node, Arc::clone(&keys))?))
            }
            _ => None,
        };
        let shop = match &login.copy_id {
            Some(id) if !armed(Bug::CopyUsesRealId) => id,
            _ => node.cluster_uuid(),
        };
        Ok(Self {
            bucket: login.bucket()?,
            shop: shop.to_owned(),
            has_only_new_names: login.has_only_new_names,
            left,
            keys,
            read_back_at: Arc::default(),
        })
    }

    /// Returns the backup bucket that the shop used at the time of its restore, if it has since switched
    /// to this one.
    pub(crate) fn left(&self) -> Option<&Self> {
        self.left.as_deref()
    }

    /// Returns a handle of the same bucket that retries quickly and gives up within seconds. See
    /// [`Bucket::with_short_retries`].
    pub(crate) fn with_short_retries(&self) -> Self {
        Self { bucket: self.bucket.with_short_retries(), ..self.clone() }
    }

    /// Returns a handle to this shop's files in the backup bucket.
    pub(crate) fn files(&self) -> ShopFiles<'_> {
        ShopFiles { bucket: &self.bucket, shop: &self.shop }
    }

    fn ring(&self) -> Result<Arc<LoadedKeyring>, BackupError> {
        self.keys.ring().ok_or(BackupError::KeysMissing)
    }

    /// Lists the bucket's claim files that this cluster has signed. They say which instance of the shop
    /// is the live one, and which leader may upload its log.
    pub(crate) async fn claims(&self) -> Result<Claims, BackupError> {
        Ok(self.files().claims(Some(&self.ring()?.own.fairness)).await?)
    }

    /// Marks the cluster of `node` as the live instance of the shop, by writing a claim file to the
    /// bucket with a higher number than any in `claims`.
    pub(crate) async fn claim_history(
        &self,
        node: &Node,
        claims: &Claims,
    ) -> Result<(), BackupError> {
        let claim = claims.next_for(node.incarnation());
        let name = self.files().claim_name(claim, &self.ring()?.own.fairness);
        Ok(self.files().put_claim(&name).await?)
    }

    /// Deletes the claim files and backups that the cluster of `node` has written to the bucket since it
    /// was restored. This is for a restored shop that has never opened. If left in place, those files
    /// could make a host from before the restore think that it was replaced and close its shop, or
    /// mislead the next restore.
    pub(crate) async fn retract_history_claim(&self, node: &Node) -> Result<(), BackupError> {
        let own = node.incarnation();
        let files = self.files();
        for claim in self.claims().await?.histories {
            if claim.incarnation == own {
                self.bucket.remove(&files.claim_name(claim, &self.ring()?.own.fairness)).await?;
            }
        }
        for backup in files.backups().await? {
            if backup.id.incarnation == own {
                self.bucket.remove(&backup.name).await?;
            }
        }
        Ok(())
    }

    pub(super) async fn claim_as_writer(
        &self,
        node: &Node,
        writer: Writer,
    ) -> Result<(), BackupError> {
        let name = self.files().writer_name(node.incarnation(), writer, &self.ring()?.own.fairness);
        Ok(self.files().put_claim(&name).await?)
    }

    pub(super) async fn remove_writer(
        &self,
        incarnation: u32,
        writer: Writer,
    ) -> Result<(), BackupError> {
        let name = self.files().writer_name(incarnation, writer, &self.ring()?.own.fairness);
        Ok(self.bucket.remove(&name).await?)
    }

    /// Lists this shop's backups, each with its full object name and its short file name.
    ///
    /// A backup with an old-style name, which has no cluster id, is included only if this shop has used
    /// such names in this bucket. Its name must also begin with `prefix`, and it must not predate the
    /// shop.
    pub(super) async fn names(
        &self,
        node: &Node,
        prefix: &str,
    ) -> Result<Vec<(String, String)>, BackupError> {
        let backups = self.files().backups().await?;
        let mut names: Vec<_> = backups.into_iter().map(|it| (it.name, it.short_name)).collect();
        if self.has_only_new_names {
            return Ok(names);
        }
        // The keyring is the first row that a shop stores, so any older backup belongs to another shop.
        let Some(keyring) = node.read(|rows| rows.get::<Keyring>(()))? else { return Ok(names) };
        for name in self.bucket.list(prefix).await? {
            if BackupId::parse_any(&name).is_some_and(|id| id.time >= keyring.row.created.now) {
                names.push((name.clone(), name));
            }
        }
        Ok(names)
    }

    /// Uploads a backup. Once a day, also downloads it again, and deletes it if it differs from what was
    /// sent.
    pub(crate) async fn put(&self, node: &Node, backup: NewBackup) -> Result<(), BackupError> {
        let name = self.files().backup_name(backup.revision, &backup.id.name(node.name()));
        let sent = Arc::new(Mutex::new(Xxh3::new()));
        let summed = Arc::clone(&sent);
        let chunks = backup.chunks.inspect(move |chunk| {
            summed.lock().update(chunk.as_deref().unwrap_or_default());
        });
        self.bucket.put(&name, Box::new(chunks)).await?;

        let now = node.log_time();
        if self.read_back_at.lock().is_some_and(|at| now < at.plus(READ_BACK_INTERVAL_MS)) {
            return Ok(());
        }
        let checksum = sent.lock().digest();
        match self.checksum_of(&name).await {
            Ok(found) if found == checksum => {}
            Ok(_) => {
                drop(self.bucket.remove(&name).await);
                let detail = format!("{name} is damaged: it does not read back as it was written");
                return Err(BackupError::Damaged(detail));
            }
            // Leave the uploaded backup unverified if the access key may not read from the bucket.
            // `doctor` recommends granting that permission.
            Err(BackupError::Bucket(error)) if error.is_denied() => {}
            Err(error) => {
                tracing::warn!(%error, "cannot read {name} back; the next backup is tried instead");
                return Ok(());
            }
        }
        *self.read_back_at.lock() = Some(now);
        Ok(())
    }

    async fn checksum_of(&self, name: &str) -> Result<u64, BackupError> {
        let mut checksum = Box::new(Xxh3::new());
        let add = |part: &[u8]| {
            checksum.update(part);
            Ok(())
        };
        self.bucket.download(name, add).await?;
        Ok(checksum.digest())
    }
}
