//! The files of one shop in a bucket, from feature level 6 on.
//!
//! ```text
//! CLUSTER.backups/REVISION.NODE.TIME[.INCARNATION].backup
//! CLUSTER.INCARNATION.log/FIRST-LAST-TIME.log
//! CLUSTER.claims/NUMBER.INCARNATION.MAC.claim
//! ```
//!
//! All that a running shop needs to know is in the names, because its key may not be allowed to read.
//! The folders of the log are those of a log archive, so a copy of the bucket can serve as one.

use std::collections::BTreeSet;
use std::io;

use firstcome_secrets::fairness::FairnessKeys;
use firstcome_storage::log_archive::{FileName, history};
use uuid::Uuid;

use super::bucket::{Bucket, Listing};
use super::name::BackupId;

/// How far before a revision the file that holds it is searched, in widening steps. The last step is
/// more entries than a file can have.
const SEARCH_DISTANCES: [u64; 3] = [64, 4096, 1 << 20];

/// What the top of a bucket's folder has.
#[derive(Default, Debug)]
pub struct Contents {
    /// The ids of the clusters that have files there.
    pub clusters: BTreeSet<String>,
    /// The backups whose names have no cluster's id, as all had before feature level 6.
    pub unlabeled_backups: Vec<String>,
}

impl Contents {
    /// Lists them.
    pub async fn list(bucket: &Bucket) -> io::Result<Self> {
        let mut all = Self::default();
        for name in bucket.list_as("", Listing::Folders).await? {
            if name.contains('/') {
                let id = name.split('.').next().filter(|id| Uuid::try_parse(id).is_ok());
                all.clusters.extend(id.map(str::to_owned));
            } else if BackupId::parse_any(&name).is_some() {
                all.unlabeled_backups.push(name);
            }
        }
        Ok(all)
    }
}

/// A backup, as its name describes it.
#[derive(Clone, Debug)]
pub struct ListedBackup {
    /// Its whole name.
    pub name: String,
    /// The last revision that it has.
    pub revision: u64,
    /// Its incarnation and its time.
    pub id: BackupId,
    /// Its name without the folder and the revision, as a directory would have it.
    pub(super) short_name: String,
}

/// A statement that the history `incarnation` is the current one. The greatest claim counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Claim {
    /// Counts up from 1.
    pub number: u64,
    /// The history that it is for.
    pub incarnation: u32,
}

/// The files of the cluster with this id.
#[derive(Clone, Copy, Debug)]
pub struct ShopFiles<'a> {
    /// Where they are.
    pub bucket: &'a Bucket,
    /// The cluster's id.
    pub cluster: &'a str,
}

impl ShopFiles<'_> {
    /// Returns the name under which a backup with this revision and short name is stored.
    pub(super) fn backup_name(self, revision: u64, short_name: &str) -> String {
        format!("{}.backups/{revision:020}.{short_name}", self.cluster)
    }

    /// Lists the backups of all histories.
    pub async fn backups(self) -> io::Result<Vec<ListedBackup>> {
        let folder = format!("{}.backups/", self.cluster);
        let parse = |name: String| {
            let (revision, short_name) = name.strip_prefix(&folder)?.split_once('.')?;
            let (revision, id) = (revision.parse().ok()?, BackupId::parse_any(short_name)?);
            Some(ListedBackup { revision, id, short_name: short_name.to_owned(), name })
        };
        Ok(self.bucket.list(&folder).await?.into_iter().filter_map(parse).collect())
    }

    /// Lists the claims in ascending order. With `keys`, it leaves out those that this cluster has
    /// not made.
    pub async fn claims(self, keys: Option<&FairnessKeys>) -> io::Result<Vec<Claim>> {
        let folder = format!("{}.claims/", self.cluster);
        let parse = |name: &String| {
            let mut parts = name.strip_prefix(&folder)?.split('.');
            let claim = Claim {
                number: parts.next()?.parse().ok()?,
                incarnation: parts.next()?.parse().ok()?,
            };
            keys.is_none_or(|keys| *name == self.claim_name(claim, keys)).then_some(claim)
        };
        let mut claims: Vec<_> =
            self.bucket.list(&folder).await?.iter().filter_map(parse).collect();
        claims.sort();
        Ok(claims)
    }

    /// Writes the claim that follows `claims`, for the history `incarnation`.
    pub(crate) async fn claim(
        self,
        claims: &[Claim],
        incarnation: u32,
        keys: &FairnessKeys,
    ) -> io::Result<()> {
        let claim = Claim { number: claims.last().map_or(1, |it| it.number + 1), incarnation };
        let text = "This file says which history of the shop is current. Do not delete it.\n";
        self.bucket.put_whole(&self.claim_name(claim, keys), text.into()).await
    }

    fn claim_name(self, Claim { number, incarnation }: Claim, keys: &FairnessKeys) -> String {
        let statement = format!("{}.claims/{number:010}.{incarnation}", self.cluster);
        let mac = hex::encode(keys.digest("bucket.claim", &[statement.as_bytes()]));
        format!("{statement}.{mac}.claim")
    }

    /// Returns whether the key may read objects, or `None` if there is no claim to try that on.
    pub(super) async fn may_read(self) -> io::Result<Option<bool>> {
        let claims = self.bucket.list(&format!("{}.claims/", self.cluster)).await?;
        let Some(name) = claims.last() else { return Ok(None) };
        match self.bucket.get(name).await {
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(Some(false)),
            read => read.map(|_| Some(true)),
        }
    }

    /// Returns the folder that has the log of a history, with its slash.
    pub fn log_folder(self, incarnation: u32) -> String {
        format!("{}.log/", history(self.cluster, incarnation))
    }

    /// Returns the whole name of a file of the log.
    pub fn log_name(self, incarnation: u32, file: &FileName) -> String {
        format!("{}{file}", self.log_folder(incarnation))
    }

    /// Lists the histories that have a log.
    pub async fn logged_histories(self) -> io::Result<BTreeSet<u32>> {
        let prefix = format!("{}.", self.cluster);
        let parse = |name: &String| name.strip_prefix(&prefix)?.split_once(".log/")?.0.parse().ok();
        Ok(self.bucket.list_as(&prefix, Listing::Folders).await?.iter().filter_map(parse).collect())
    }

    /// Lists the files of a history's log that have revisions after `revision`, and a few before them.
    pub async fn log_around(self, incarnation: u32, revision: u64) -> io::Result<Vec<FileName>> {
        let mut files = Vec::new();
        // The list starts after a name, and a name begins with the first revision of its file.
        for distance in SEARCH_DISTANCES {
            let start = revision.saturating_sub(distance);
            let after = format!("{}{start:020}", self.log_folder(incarnation));
            files = self.log(incarnation, Listing::After(&after)).await?;
            if start == 0 || files.iter().any(|it| *it.revisions.start() <= revision + 1) {
                break;
            }
        }
        Ok(files)
    }

    /// Lists files of a history's log, the oldest first.
    pub(super) async fn log(
        self,
        incarnation: u32,
        which: Listing<'_>,
    ) -> io::Result<Vec<FileName>> {
        let folder = self.log_folder(incarnation);
        let parse = |name: &String| FileName::parse(name.strip_prefix(&folder)?);
        Ok(self.bucket.list_as(&folder, which).await?.iter().filter_map(parse).collect())
    }
}

/// Returns the last revision up to which the sorted `files` continue from `revision` without a gap.
pub(crate) fn reach(files: &[FileName], revision: u64) -> u64 {
    files.iter().fold(revision, |reached, file| {
        let continues = *file.revisions.start() <= reached.saturating_add(1);
        if continues { reached.max(*file.revisions.end()) } else { reached }
    })
}
