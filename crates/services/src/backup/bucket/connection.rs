//! The backup bucket's settings as the cluster stores them for all nodes, and the test of those
//! settings.

use std::time::Duration;

use firstcome_input::secret;
use rusty_s3::Credentials;
use serde::{Deserialize, Serialize};

use super::client::Client;
use super::{Bucket, BucketOptions, URL_FORM, locate};
use crate::outbound::check::{Invalid, TestFailure};

/// The timeout for the whole test of a backup bucket's settings.
const TEST_TIME: Duration = Duration::from_secs(30);

/// The settings of a backup bucket. They are stored as encrypted JSON, so the field names are part of
/// the stored format.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct BucketLogin {
    /// The bucket's URL: `https://HOST/BUCKET` or `https://HOST/BUCKET/FOLDER`.
    pub url: String,
    /// The bucket's region. If empty, the default of `backup.s3.region` is used.
    pub region: String,
    /// The ID of the access key.
    pub key_id: String,
    /// The secret of the access key.
    pub secret: String,
    /// Whether the shop began to use this bucket URL at feature level 6 or later. From that level on,
    /// backup names include the cluster's id. So if this is set, any backup in this bucket without a
    /// cluster id in its name belongs to another shop.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_only_new_names: bool,
    /// The settings of the previous bucket, if the bucket URL was changed between a restore and the
    /// reopening of the shop. The number is the cluster's incarnation at that time, which changes with
    /// each restore.
    ///
    /// The hosts from before the restore still use the previous bucket. So reopening must check that
    /// bucket too, and write a claim file there that marks the restored shop as the current one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left: Option<(u32, Box<Self>)>,
    /// The id that replaces the cluster's id in object names, if this is a copy of the shop that was
    /// restored for a rehearsal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copy_id: Option<String>,
}

impl BucketLogin {
    /// Returns whether `url` names the same bucket and folder as these settings.
    pub(crate) fn has_url(&self, url: &str) -> bool {
        url.trim().trim_end_matches('/') == self.url.trim_end_matches('/')
    }

    /// Returns a client for the bucket that these settings name, without contacting it. Fails if
    /// the URL, key id or secret key is missing, or the URL or secret key is malformed. An empty
    /// region means the default one.
    pub fn bucket(&self) -> Result<Bucket, Invalid> {
        let Self { url, region, key_id, secret, .. } = self;
        let required = [("/bucket_url", url), ("/key_id", key_id), ("/secret_key", secret)];
        if let Some((pointer, _)) = required.into_iter().find(|(_, value)| value.is_empty()) {
            return Err(Invalid::required(pointer));
        }
        let region = if region.is_empty() { &BucketOptions::default().region } else { region };
        let (s3, folder) = locate(url, region).ok_or_else(|| {
            Invalid::new(
                "/bucket_url",
                &format!("must be {URL_FORM}, in ASCII and without spaces, ?, # or %"),
            )
        })?;
        let secret = secret::phrase(secret).map_err(|why| Invalid::new("/secret_key", &why))?;
        Ok(Bucket {
            s3,
            folder,
            credentials: Credentials::new(key_id, secret),
            client: Client::new(),
        })
    }
}

impl Bucket {
    /// Uploads, lists and deletes a small file, which needs the same permissions as backups do. Returns
    /// a warning if the list lacks that file. Fails if the whole test takes longer than `TEST_TIME`.
    pub(crate) async fn test(&self) -> Result<Option<String>, TestFailure> {
        let bucket = self.with_short_retries();
        let name = format!("connection-test.{:016x}", rand::random::<u64>());
        let steps = async {
            let content = Box::new(std::iter::once(Ok(b"firstcome tests this bucket\n".to_vec())));
            let stored = bucket.put(&name, content).await;
            stored.map_err(|why| self.failed_test(&format!("takes no upload: {why}")))?;
            let listed = bucket.list(&name).await;
            let removed = bucket.remove(&name).await;
            let listed =
                listed.map_err(|why| self.failed_test(&format!("cannot be listed: {why}")))?;
            removed.map_err(|why| self.failed_test(&format!("lets nothing be deleted: {why}")))?;
            Ok(listed)
        };
        let Ok(listed) = tokio::time::timeout(TEST_TIME, steps).await else {
            return Err(self.failed_test("does not respond in time"));
        };
        if listed?.contains(&name) {
            return Ok(None);
        }
        Ok(Some(format!(
            "{self:?} did not list a file that it had just taken. It keeps backups, but a restore may \
             miss the latest orders, and an old host or a clone may not notice that it must close"
        )))
    }

    /// Builds the error for a failed test of this bucket. `what` says what went wrong, and follows the
    /// bucket's name in the message.
    pub(crate) fn failed_test(&self, what: &str) -> TestFailure {
        let detail =
            format!("{self:?} {what}; check the URL, the region, the key and its permissions");
        TestFailure { code: "bucket_failed", detail }
    }
}
