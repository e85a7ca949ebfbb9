//! Validates new settings for the backup bucket, and checks that using that bucket would harm neither
//! this shop nor another.

use firstcome_api_types::connection::ConnectionChange;
use firstcome_domain::View as _;
use firstcome_domain::restore::Restored;
use firstcome_domain::restore::lost_time::is_rehearsal;
use firstcome_fault::{Bug, armed};
use uuid::Uuid;

use super::change::set;
use super::{ChangeError, Connections, TestFailure};
use crate::backup::{BucketLogin, COPY_PREFIX, Conflict, Contents, SharedBucket};

impl Connections {
    /// Applies `change` to the stored settings of the backup bucket, and tests them. Returns the new
    /// settings and any warnings.
    pub(super) async fn prepare_bucket(
        &self,
        before: BucketLogin,
        change: &ConnectionChange,
    ) -> Result<(BucketLogin, Vec<String>), ChangeError> {
        let is_move = change.bucket_url.as_ref().is_some_and(|url| !before.has_url(url));
        let mut login = self.keep_old_bucket(before, is_move)?;
        set(&mut login.url, change.bucket_url.as_deref());
        set(&mut login.region, change.region.as_deref());
        set(&mut login.key_id, change.key_id.as_deref());
        set(&mut login.secret, change.secret_key.as_ref().map(AsRef::as_ref));

        // `login.left` remembers the settings of the previous bucket. When moving back to that bucket,
        // forget them, because the new access key replaces the remembered one.
        login.left.take_if(|(_, left)| left.has_url(&login.url));

        let is_copy = self.node.read(|rows| is_rehearsal(rows))?;
        if is_move {
            login.has_only_new_names = true;
            if is_copy && login.copy_id.is_none() {
                login.copy_id = Some(format!("{COPY_PREFIX}{}", Uuid::new_v4()));
            }
        }

        let shared =
            SharedBucket::new(&login, &self.node, self.keyring.keys())?.with_short_retries();
        let bucket = &shared.bucket;
        let mut warnings = Vec::from_iter(bucket.test().await.map_err(ChangeError::Failed)?);
        let mut found = Contents::list(bucket).await.map_err(|error| {
            ChangeError::Failed(bucket.failed_test(&format!("cannot be listed: {error}")))
        })?;
        let has_own_files = found.shops.remove(shared.files().shop);
        if is_move && has_own_files {
            if is_copy && login.copy_id.is_none() {
                return Err(refused(format!(
                    "{bucket:?} belongs to the real shop, and this is a copy for a rehearsal. To share \
                     the bucket, first run `firstcome upgrade finalize` on the copy. To replace the real \
                     shop, restore it with --connections keep"
                )));
            }
            self.require_no_conflict(&shared).await?;
        }

        // Warn only about other shops: ignore rehearsal copies, and the real shop's own files.
        found.shops.retain(|id| !id.starts_with(COPY_PREFIX) && id != self.node.cluster_uuid());
        let has_unlabeled = login.has_only_new_names && !found.unlabeled_backups.is_empty();
        if has_unlabeled || !found.shops.is_empty() {
            warnings.push(format!(
                "{bucket:?} already holds backups of another shop, or of an earlier release. They \
                 are never deleted. If they are those of a lost shop, `firstcome init --from` restores it"
            ));
        }
        Ok((login, warnings))
    }

    /// Records the current bucket settings in `login.left` if the bucket changes between a restore and
    /// the reopening of the shop, because the hosts from before the restore used that bucket. Clears
    /// `login.left` once the shop is open.
    fn keep_old_bucket(
        &self,
        mut login: BucketLogin,
        is_move: bool,
    ) -> Result<BucketLogin, ChangeError> {
        let incarnation = self.node.incarnation();
        let is_on_hold = self.node.read(|rows| rows.get::<Restored>(()))?.is_some();
        login.left.take_if(|(left_in, _)| !is_on_hold || *left_in != incarnation);
        if is_on_hold && is_move && login.left.is_none() && !login.url.is_empty() {
            login.left = Some((incarnation, Box::new(login.clone())));
        }
        Ok(login)
    }

    /// Fails if the bucket's files conflict with this shop's data, which would force the shop to close
    /// once it used that bucket.
    async fn require_no_conflict(&self, shared: &SharedBucket) -> Result<(), ChangeError> {
        let conflict = shared.conflict(&self.node).await.map_err(|error| {
            let what = format!("cannot be compared with this shop: {error}");
            ChangeError::Failed(shared.bucket.failed_test(&what))
        })?;
        let why = match conflict {
            Some(_) if armed(Bug::ClosingBucketAccepted) => return Ok(()),
            None => return Ok(()),
            Some(Conflict::Superseded) => {
                "a copy that was restored from this shop has used it as the current one".to_owned()
            }
            Some(Conflict::Diverged(how)) => format!("a clone of this shop has used it: {how}"),
        };
        Err(refused(format!(
            "{shared:?} would close this shop, because {why}. Nothing was changed. Use another folder, \
             or delete the files whose names begin with {} there if you no longer need them",
            shared.files().shop
        )))
    }
}

const fn refused(detail: String) -> ChangeError {
    ChangeError::Failed(TestFailure { code: "bucket_failed", detail })
}
