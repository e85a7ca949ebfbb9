//! The files of one shop in a bucket.
//!
//! ```text
//! SHOP.backups/REVISION.NODE.TIME[.INCARNATION].backup
//! SHOP.INCARNATION.log/FIRST-LAST-TIME[.WRITER.DIGEST].log
//! SHOP.claims/...
//! ```
//!
//! `SHOP` is the cluster's id, or `copy-UUID` for a copy that was restored for a rehearsal. All that a
//! running shop needs to know is in the file names, because its access key may lack read permission. The
//! log's folders have the layout of a log archive, so a copy of the bucket can serve as such an archive.

use std::collections::BTreeSet;

use firstcome_storage::log_archive::{FileName, history, remove_fenced};
use uuid::Uuid;

use super::BucketError;
use super::bucket::{Bucket, Listing};
use super::name::BackupId;

/// The prefix of the id under which a rehearsal copy of a shop stores its files.
pub const COPY_PREFIX: &str = "copy-";

/// How many revisions to go back, in widening steps, when searching for the log file that holds a given
/// revision. The last step exceeds the number of entries that a file can hold.
const SEARCH_DISTANCES: [u64; 3] = [64, 4096, 1 << 20];

/// What was found at the top level of a bucket's folder.
#[derive(Default, Debug)]
pub struct Contents {
    /// The ids of the shops, and of their rehearsal copies, that have files in the bucket's folder.
    pub shops: BTreeSet<String>,
    /// The backups whose names contain no shop id. All backups were named that way before feature level
    /// 6.
    pub unlabeled_backups: Vec<(String, BackupId)>,
}

impl Contents {
    /// Lists the shops and the unlabeled backups at the top level of the bucket's folder.
    pub async fn list(bucket: &Bucket) -> Result<Self, BucketError> {
        let mut all = Self::default();
        for name in bucket.list_until("", Listing::Folders, |_| false).await? {
            if name.contains('/') {
                let id = name.split('.').next().unwrap_or_default();
                if Uuid::try_parse(id.strip_prefix(COPY_PREFIX).unwrap_or(id)).is_ok() {
                    all.shops.insert(id.to_owned());
                }
            } else if let Some(id) = BackupId::parse_any(&name) {
                all.unlabeled_backups.push((name, id));
            }
        }
        Ok(all)
    }
}

/// A backup, as its name describes it.
#[derive(Clone, Debug)]
pub struct ListedBackup {
    /// The backup's full object name in the bucket.
    pub name: String,
    /// The last revision (log index) that the backup contains.
    pub revision: u64,
    /// The backup's time, and the cluster incarnation that it belongs to. Each restore or recovery
    /// starts a new incarnation.
    pub id: BackupId,
    /// The backup's name without the folder and the revision, which is the file name that it would have
    /// in a backup directory.
    pub(super) short_name: String,
}

/// The files of one shop.
#[derive(Clone, Copy, Debug)]
pub struct ShopFiles<'a> {
    /// The bucket that holds the shop's files.
    pub bucket: &'a Bucket,
    /// The shop's id, with which the names of its files begin.
    pub shop: &'a str,
}

impl ShopFiles<'_> {
    /// Returns the name under which a backup with this revision and short name is stored.
    pub(super) fn backup_name(self, revision: u64, short_name: &str) -> String {
        format!("{}.backups/{revision:020}.{short_name}", self.shop)
    }

    /// Lists the shop's backups from all incarnations of the cluster.
    pub async fn backups(self) -> Result<Vec<ListedBackup>, BucketError> {
        let folder = format!("{}.backups/", self.shop);
        let parse = |name: String| {
            let (revision, short_name) = name.strip_prefix(&folder)?.split_once('.')?;
            let revision = revision.parse().ok()?;
            let id = BackupId::parse_any(short_name)?;
            Some(ListedBackup { revision, id, short_name: short_name.to_owned(), name })
        };
        Ok(self.bucket.list(&folder).await?.into_iter().filter_map(parse).collect())
    }

    /// Returns the full object name of a log file in the bucket.
    pub fn log_name(self, incarnation: u32, file: &FileName) -> String {
        format!("{}{file}", self.log_folder(incarnation))
    }

    /// Lists the incarnations of the cluster that have log files in the bucket.
    pub async fn logged_histories(self) -> Result<BTreeSet<u32>, BucketError> {
        let prefix = format!("{}.", self.shop);
        let parse = |name: &String| name.strip_prefix(&prefix)?.split_once(".log/")?.0.parse().ok();
        let folders = self.bucket.list_until(&prefix, Listing::Folders, |_| false).await?;
        Ok(folders.iter().filter_map(parse).collect())
    }

    /// Lists the log files of `incarnation` that have revisions after `revision`, and a few earlier
    /// ones. Leaves out files that were superseded by a leader with a greater fencing token.
    pub async fn log_from(
        self,
        incarnation: u32,
        revision: u64,
    ) -> Result<Vec<FileName>, BucketError> {
        self.log_between(incarnation, revision, u64::MAX).await
    }

    /// Lists the log files of `incarnation` from about `revision` on, like [`Self::log_from`], but may
    /// stop at any file that begins after `limit`.
    pub(super) async fn log_between(
        self,
        incarnation: u32,
        revision: u64,
        limit: u64,
    ) -> Result<Vec<FileName>, BucketError> {
        let is_far_enough = |file: &FileName| *file.revisions.start() > limit;
        let mut files = Vec::new();
        // A log file's name begins with the index of its first entry, so the file that contains
        // `revision` may sort before it. Start the listing further and further back until that file is
        // included.
        for distance in SEARCH_DISTANCES {
            let start = revision.saturating_sub(distance);
            let after = format!("{}{start:020}", self.log_folder(incarnation));
            files = self.log_until(incarnation, Listing::After(&after), is_far_enough).await?;
            if start == 0 || files.iter().any(|file| *file.revisions.start() <= revision + 1) {
                break;
            }
        }
        remove_fenced(&mut files);
        Ok(files)
    }

    /// Lists the log files of `incarnation`, oldest first, at least until one satisfies `is_far_enough`.
    pub(super) async fn log_until(
        self,
        incarnation: u32,
        which: Listing<'_>,
        is_far_enough: impl Fn(&FileName) -> bool,
    ) -> Result<Vec<FileName>, BucketError> {
        let folder = self.log_folder(incarnation);
        let parse = |name: &str| FileName::parse(name.strip_prefix(&folder)?);
        let is_last = |name: &str| parse(name).is_some_and(|file| is_far_enough(&file));
        let names = self.bucket.list_until(&folder, which, is_last).await?;
        Ok(names.iter().filter_map(|name| parse(name)).collect())
    }

    fn log_folder(self, incarnation: u32) -> String {
        format!("{}.log/", history(self.shop, incarnation))
    }
}

/// Returns the last revision up to which the sorted `files` continue from `revision` without a gap.
pub fn reach(files: &[FileName], revision: u64) -> u64 {
    let mut reached = revision;
    for file in files {
        if *file.revisions.start() <= reached.saturating_add(1) {
            reached = reached.max(*file.revisions.end());
        }
    }
    reached
}
