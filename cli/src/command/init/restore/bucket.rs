//! Restores from a bucket: picks the shop, its current history and the newest good backup of it, and
//! downloads that backup and the log after it. Nothing is written to the bucket.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use firstcome_api_types::rfc3339;
use firstcome_domain::keyring::Keyring;
use firstcome_domain::{Millis, View as _};
use firstcome_raft::{Restore, RestoreTarget};
use firstcome_secrets::keyring::unwrap_all;
use firstcome_secrets::keys::ClusterKeys;
use firstcome_services::backup::{Bucket, BucketLogin, Contents, ShopFiles};
use firstcome_terminal::exit::{Exit, ExitError};
use firstcome_terminal::output;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};

use super::staging::Staging;
use crate::command::backup::key_file::KeyFile;
use crate::command::backup::source::{ArchiveArgs, Source};
use crate::command::init::usage;
use crate::password;

/// More than the head of a backup.
const HEAD_BYTES: u64 = 65 << 10;
const PARALLEL_READS: usize = 16;

/// How to reach the bucket.
#[derive(clap::Args, Default, PartialEq)]
#[group(id = "bucket")]
pub(super) struct BucketArgs {
    /// For a bucket: the ID of an access key that may list and read.
    #[arg(long, value_name = "ID")]
    key_id: Option<String>,
    /// For a bucket: the file with the secret of that key; - is standard input.
    #[arg(id = "bucket_secret_file", long = "secret-file", value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// For a bucket: its region [default: us-east-1].
    #[arg(long)]
    region: Option<String>,
    /// For a bucket that holds several shops with the same master key: the id of the one to restore.
    #[arg(long, value_name = "ID")]
    cluster: Option<String>,
}

impl BucketArgs {
    /// Fails if one of these flags was given.
    pub(super) fn require_none(&self) -> Result<(), ExitError> {
        let why =
            "--key-id, --secret-file, --region and --cluster need the URL of a bucket in --from";
        if *self == Self::default() { Ok(()) } else { Err(usage(why)) }
    }
}

/// Returns whether the value of `--from` is a URL, and not a file.
pub(super) fn is_url(from: &Path) -> bool {
    from.to_str().is_some_and(|it| {
        ["http://", "https://", "s3://"].iter().any(|scheme| it.starts_with(scheme))
    })
}

/// A backup in the bucket.
#[derive(Clone)]
struct Candidate {
    name: String,
    incarnation: u32,
    revision: u64,
    time: Millis,
}

/// A bucket to restore from.
pub(super) struct BucketSource<'a> {
    bucket: Bucket,
    cluster: Option<&'a str>,
    replay: &'a ArchiveArgs,
    key_file: KeyFile,
}

impl<'a> BucketSource<'a> {
    /// Checks the flags and reads the secret, without contacting the bucket.
    pub(super) fn new(
        url: &Path,
        args: &'a BucketArgs,
        replay: &'a ArchiveArgs,
        key_file: KeyFile,
    ) -> anyhow::Result<Self> {
        let Some((key_id, secret_file)) = args.key_id.as_ref().zip(args.secret_file.as_ref())
        else {
            return Err(usage("a bucket in --from needs --key-id and --secret-file").into());
        };
        let login = BucketLogin {
            url: url.to_string_lossy().trim().to_owned(),
            region: args.region.as_deref().unwrap_or_default().trim().to_owned(),
            key_id: key_id.trim().to_owned(),
            secret: password::read_secret(secret_file)?.as_ref().to_owned(),
            ..BucketLogin::default()
        };
        let bucket = login.bucket().map_err(|invalid| {
            let flag = match invalid.pointer {
                "/bucket_url" => "--from",
                "/key_id" => "--key-id",
                _ => "--secret-file",
            };
            usage(format!("{flag} {}", invalid.what))
        })?;
        Ok(Self { bucket, cluster: args.cluster.as_deref(), replay, key_file })
    }

    /// Restores the current history into `staging`. Returns the downloaded files, the unfinished
    /// restore and the id of its node.
    pub(super) async fn restore(
        &self,
        staging: &Staging,
    ) -> anyhow::Result<(Source, (Restore, u64))> {
        let dir = staging.downloads();
        fs::create_dir(&dir).with_context(|| format!("cannot write to {}", dir.display()))?;
        let (cluster, backups) = self.find_shop(&dir).await?;
        let files = ShopFiles { bucket: &self.bucket, cluster: &cluster };
        let highest = backups.iter().map(|it| it.incarnation).max().unwrap_or(0);

        // The key that authenticates the claims is in the backups, so the first choice is a guess.
        let claims = files.claims(None).await.map_err(|error| self.failed(&error))?;
        let has_backup =
            |incarnation: &u32| backups.iter().any(|it| it.incarnation == *incarnation);
        let guess = claims.iter().map(|it| it.incarnation).rfind(has_backup).unwrap_or(highest);
        let (source, (data, id)) = self.restore_history(files, &backups, guess, staging).await?;
        let keyring = data.read(|rows| rows.get::<Keyring>(()))?.zip(self.key_file.keys());
        let own = keyring.and_then(|(row, keys)| ClusterKeys::of(&unwrap_all(keys, &row)?));
        // The caller reports a key file that does not fit.
        let Some(own) = own else { return Ok((source, (data, id))) };
        let claims =
            files.claims(Some(&own.fairness)).await.map_err(|error| self.failed(&error))?;
        let current = claims.last().map_or(highest, |it| it.incarnation);
        if current == guess {
            return Ok((source, (data, id)));
        }
        drop(data);
        self.restore_history(files, &backups, current, staging).await
    }

    /// Returns the id and the backups of the one shop in the bucket that the master key fits.
    async fn find_shop(&self, dir: &Path) -> anyhow::Result<(String, Vec<Candidate>)> {
        let mut shops = self.list_shops(dir).await?;
        let has_shops = !shops.is_empty();
        shops.retain(|id, backups| !backups.is_empty() && self.cluster.is_none_or(|it| it == id));
        let (mut fitting, mut misfit) = (Vec::new(), None);
        for (id, mut backups) in shops {
            backups.sort_by_key(|it| Reverse((it.incarnation, it.revision, it.time)));
            let mut head = None;
            for backup in &backups {
                head = self.head(&backup.name, dir).await?;
                if head.is_some() {
                    break;
                }
            }
            match head.map_or(Ok(()), |it| it.require_key()) {
                Ok(()) => fitting.push((id, backups)),
                Err(error) => misfit = Some(error),
            }
        }
        let bucket = &self.bucket;
        if fitting.len() > 1 {
            let line = |(id, backups): &(String, Vec<Candidate>)| {
                format!("\n  --cluster {id}    last backup at {}", rfc3339::format(backups[0].time))
            };
            let lines: String = fitting.iter().map(line).collect();
            return Err(refused(format!(
                "the master key fits several shops in {bucket:?}; choose one:{lines}"
            )));
        }
        fitting.pop().ok_or_else(|| match (misfit, self.cluster) {
            (Some(error), _) => ExitError::config(format!(
                "the master key is not that of a shop in {bucket:?}: {}",
                error.message
            ))
            .into(),
            (None, Some(id)) => refused(format!("{bucket:?} has no backup of the cluster {id}")),
            (None, None) if has_shops => {
                refused(format!("{bucket:?} has other files of a shop, but no backup"))
            }
            (None, None) => {
                refused(format!("{bucket:?} has no backups: check the URL, including its folder"))
            }
        })
    }

    /// Returns the backups in the bucket by the id of their cluster.
    async fn list_shops(&self, dir: &Path) -> anyhow::Result<BTreeMap<String, Vec<Candidate>>> {
        let failed = |error| self.failed(&error);
        // A wrong URL should be reported at once, and not after several attempts.
        let contents = Contents::list(&self.bucket.impatient()).await.map_err(failed)?;
        let mut shops = BTreeMap::<String, Vec<Candidate>>::new();
        for cluster in contents.clusters {
            let listed = ShopFiles { bucket: &self.bucket, cluster: &cluster }.backups().await;
            let backups = listed.map_err(failed)?.into_iter().map(|it| Candidate {
                name: it.name,
                incarnation: it.id.incarnation,
                revision: it.revision,
                time: it.id.time,
            });
            shops.insert(cluster, backups.collect());
        }
        for name in contents.unlabeled_backups {
            let Some(Source { head, .. }) = self.head(&name, dir).await? else { continue };
            let (incarnation, revision, time) =
                (head.incarnation, head.revision, Millis::new(head.log_time_ms));
            shops.entry(head.cluster_uuid).or_default().push(Candidate {
                name,
                incarnation,
                revision,
                time,
            });
        }
        Ok(shops)
    }

    /// Reads only the head of a backup. Warns and returns `None` if that is damaged.
    async fn head(&self, name: &str, dir: &Path) -> anyhow::Result<Option<Source>> {
        let (path, start) = (dir.join("head"), self.bucket.get_range(name, 0, HEAD_BYTES).await);
        let start = start.map_err(|error| self.failed(&error))?;
        fs::write(&path, start).with_context(|| format!("cannot write {}", path.display()))?;
        skip_if_damaged(name, Source::of_backup(&path, self.key_file.clone()))
    }

    /// Restores from the newest good one of the sorted `backups` that leads to the target. That is one
    /// of the history `current`, unless the operator accepts a loss.
    async fn restore_history(
        &self,
        files: ShopFiles<'_>,
        backups: &[Candidate],
        current: u32,
        staging: &Staging,
    ) -> anyhow::Result<(Source, (Restore, u64))> {
        let (dir, target) = (staging.downloads(), self.replay.target());
        let (own, others): (Vec<_>, Vec<_>) =
            backups.iter().partition(|it| it.incarnation == current);
        let others =
            others.into_iter().filter(|it| self.replay.accepts_loss() && it.incarnation < current);
        let mut has_damage = false;
        for backup in own.into_iter().chain(others) {
            if target.is_before(backup.revision, None) {
                continue;
            }
            // The name has the time of the upload, which may be later than the last change in it.
            if target.is_before(0, Some(backup.time)) {
                let time =
                    self.head(&backup.name, &dir).await?.map(|it| Millis::new(it.head.log_time_ms));
                if time.is_none() || target.is_before(0, time) {
                    continue;
                }
            }
            let Some(source) = self.download_backup(&backup.name, &dir).await? else {
                has_damage = true;
                continue;
            };
            output::note(&format!("Restoring from {}.", backup.name));
            let source = self.add_log(files, source, current, &dir.join("log")).await?;
            let restored = staging.restore(&source)?;
            return Ok((source, restored));
        }
        let bucket = &self.bucket;
        Err(if has_damage {
            ExitError::new(
                Exit::Corrupt,
                format!("all backups of the shop in {bucket:?} are damaged"),
            )
            .into()
        } else if target == RestoreTarget::End {
            refused(format!(
                "{bucket:?} has no backup from after the shop was last reopened: pass --accept-loss to \
                 restore the shop as it was before"
            ))
        } else {
            refused(format!("{bucket:?} has no backup from before that point"))
        })
    }

    /// Downloads a backup into `dir`. Warns and returns `None` if it is damaged.
    async fn download_backup(&self, name: &str, dir: &Path) -> anyhow::Result<Option<Source>> {
        let path = dir.join("shop.backup");
        let mut file =
            File::create(&path).with_context(|| format!("cannot write {}", path.display()))?;
        let downloaded = self.bucket.download(name, |part| file.write_all(part)).await;
        downloaded.map_err(|error| self.failed(&error))?;
        let source = Source::of_backup(&path, self.key_file.clone());
        skip_if_damaged(name, source.and_then(|it| it.require_intact().map(|()| it)))
    }

    /// Downloads into `dir` the log after the backup, and that of later histories up to `current`, in
    /// which a restore looks for erasures. Adds the folders of `--archive`, if it was given.
    async fn add_log(
        &self,
        files: ShopFiles<'_>,
        mut source: Source,
        current: u32,
        dir: &Path,
    ) -> anyhow::Result<Source> {
        let failed = |error| self.failed(&error);
        let (own, revision) = (source.head.incarnation, source.head.revision);
        drop(fs::remove_dir_all(dir));
        fs::create_dir(dir).with_context(|| format!("cannot write to {}", dir.display()))?;
        let logged = files.logged_histories().await.map_err(failed)?;
        if logged.range(own..=current).next().is_none()
            && self.replay.dir().is_none()
            && !self.replay.accepts_loss()
        {
            source.name_of_log = "a log in the bucket";
            return Ok(source);
        }
        for incarnation in
            logged.range(own..=current).copied().chain((!logged.contains(&own)).then_some(own))
        {
            let after = if incarnation == own { revision } else { 0 };
            let mut log = files.log_around(incarnation, after).await.map_err(failed)?;
            log.retain(|it| *it.revisions.end() > after);
            let download =
                async |name: String| fs::write(dir.join(&name), self.bucket.get(&name).await?);
            let names = log.iter().map(|file| files.log_name(incarnation, file));
            fs::create_dir(dir.join(files.log_folder(incarnation))).map_err(failed)?;
            let downloads = stream::iter(names).map(download).buffer_unordered(PARALLEL_READS);
            downloads.try_collect::<()>().await.map_err(failed)?;
        }
        if let Some(more) = self.replay.dir() {
            link_folders(more, dir).with_context(|| format!("cannot read {}", more.display()))?;
        }
        self.replay.extend_from(dir, source)
    }

    /// Explains a failed request to the bucket, or a failure to store what it has sent.
    fn failed(&self, error: &io::Error) -> anyhow::Error {
        let (exit, advice) = match error.kind() {
            _ if error.raw_os_error().is_some() => (Exit::Io, "check the free space on this host"),
            io::ErrorKind::PermissionDenied => (
                Exit::Config,
                "check --key-id, --secret-file and --region; the key needs the permissions \
                 s3:ListBucket and s3:GetObject",
            ),
            io::ErrorKind::NotFound => (Exit::Refused, "check the URL, and try again"),
            _ => (Exit::Unavailable, "check the URL and the region, and try again"),
        };
        ExitError::new(exit, format!("cannot read from {:?}: {error}\n  {advice}", self.bucket))
            .into()
    }
}

/// Turns the error about a damaged backup into a warning.
fn skip_if_damaged(name: &str, opened: anyhow::Result<Source>) -> anyhow::Result<Option<Source>> {
    match opened {
        Err(error) if Exit::of(&error) == Exit::Corrupt => {
            output::note(&format!("warning: {name} is damaged, and is skipped"));
            Ok(None)
        }
        opened => opened.map(Some),
    }
}

/// Links each entry of the directory `from` into `to`, unless that has one of the same name.
fn link_folders(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from.canonicalize()?)? {
        let entry = entry?;
        let link = to.join(entry.file_name());
        if !link.exists() {
            std::os::unix::fs::symlink(entry.path(), link)?;
        }
    }
    Ok(())
}

fn refused(why: String) -> anyhow::Error {
    ExitError::new(Exit::Refused, why).into()
}
