//! Backups in an S3-compatible bucket. `rusty_s3` signs the requests, [`crate::outbound`] sends them.
//!
//! A backup is streamed as a multipart upload: it needs no room on the node's disk, and appears in
//! the bucket whole or not at all. Signed URLs are credentials, so no error contains one.

use std::time::Duration;
use std::{fmt, io};

use bytes::Bytes;
use firstcome_storage::backup::BackupWriter;
use http::{Request, Response, StatusCode, header};
use http_body_util::{BodyExt as _, Full, Limited};
use rusty_s3::actions::{CreateMultipartUpload, ListObjectsV2};
use rusty_s3::{Credentials, S3Action, UrlStyle};
use tokio_rustls::TlsConnector;
use zeroize::Zeroizing;

use super::apart;
use crate::outbound::{self, Connection, WebUrl};

/// S3 takes 10 000 parts of at least 5 MiB, so 16 MiB allow a backup of 156 GiB.
const PART_BYTES: usize = 16 << 20;
const PARTS_MAX: u16 = 10_000;
/// A page of a list has 1000 keys of at most 1 KiB.
const REPLY_BYTES_MAX: usize = 4 << 20;
/// Enough for one part at 1 Mbit/s.
const REQUEST_TIME: Duration = Duration::from_mins(3);
/// S3 expects clients to retry an occasional 500 or 503.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(5)];
/// Outlasts all attempts.
const SIGNATURE_LIFE: Duration = Duration::from_mins(15);

/// `backup.s3`
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BucketOptions {
    /// `https://HOST/BUCKET`, or with `/FOLDER` after it; empty: there is no bucket.
    pub url: String,
    /// The region that requests are signed for.
    pub region: String,
    /// The ID of the access key.
    pub key_id: String,
    /// Holds the secret of the access key.
    pub secret_file: String,
}

impl Default for BucketOptions {
    fn default() -> Self {
        let region = "us-east-1".to_owned();
        Self { url: String::new(), region, key_id: String::new(), secret_file: String::new() }
    }
}

pub(super) struct Bucket {
    s3: rusty_s3::Bucket,
    /// Empty, or ends with a slash.
    folder: String,
    credentials: Credentials,
    tls: Option<TlsConnector>,
}

impl Bucket {
    /// Reads the secret; `None` if no bucket is set. Fails with the setting to correct.
    pub(super) fn new(options: &BucketOptions) -> Result<Option<Self>, String> {
        if *options == BucketOptions::default() {
            return Ok(None);
        }
        let BucketOptions { url, region, key_id, secret_file } = options;
        let (s3, folder) = locate(url, region)
            .ok_or("backup.s3.url: use https://HOST/BUCKET or https://HOST/BUCKET/FOLDER")?;
        if key_id.is_empty() || secret_file.is_empty() {
            return Err("backup.s3.url: needs backup.s3.key_id and backup.s3.secret_file".into());
        }
        let secret = std::fs::read_to_string(secret_file).map(Zeroizing::new).map_err(|error| {
            format!("backup.s3.secret_file: cannot read {secret_file}: {error}")
        })?;
        let credentials = Credentials::new(key_id, secret.trim());
        Ok(Some(Self { s3, folder, credentials, tls: outbound::tls() }))
    }

    pub(super) async fn put(&self, name: &str, backup: BackupWriter) -> io::Result<()> {
        let (key, by) = (self.key(name), Some(&self.credentials));
        let begun = self.send(self.s3.create_multipart_upload(by, &key), "").await?;
        let begun =
            CreateMultipartUpload::parse_response(begun.body()).map_err(io::Error::other)?;
        let uploaded = self.upload(&key, begun.upload_id(), backup).await;
        if uploaded.is_err() {
            drop(self.send(self.s3.abort_multipart_upload(by, &key, begun.upload_id()), "").await);
        }
        uploaded
    }

    async fn upload(&self, key: &str, id: &str, mut backup: BackupWriter) -> io::Result<()> {
        let by = Some(&self.credentials);
        let (mut tags, mut unsent) = (Vec::new(), Vec::new());
        for number in 1..=PARTS_MAX {
            (backup, unsent) = apart(move || fill(backup, unsent)).await?;
            if unsent.is_empty() {
                return self.complete(key, id, &tags).await;
            }
            // Some services insist that all parts but the last have the same size.
            let rest = unsent.split_off(unsent.len().min(PART_BYTES));
            let part = std::mem::replace(&mut unsent, rest);
            let stored = self.send(self.s3.upload_part(by, key, number, id), part).await?;
            let tag = stored.headers().get(header::ETAG).and_then(|tag| tag.to_str().ok());
            tags.push(tag.ok_or_else(|| io::Error::other("the server sent no ETag"))?.to_owned());
        }
        Err(io::Error::other("the backup is too large for a bucket: use backup.dir"))
    }

    async fn complete(&self, key: &str, id: &str, tags: &[String]) -> io::Result<()> {
        let tags: Vec<&str> = tags.iter().map(String::as_str).collect();
        let action =
            self.s3.complete_multipart_upload(Some(&self.credentials), key, id, tags.into_iter());
        let body = action.clone().body();
        let reply = self.send(action, body).await?;
        // This one request can fail with status 200. Servers differ in all but the ETag of a success.
        if reply.body().contains("<ETag>") { Ok(()) } else { Err(refusal(&reply)) }
    }

    /// The names that begin with `prefix`.
    pub(super) async fn list(&self, prefix: &str) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        let mut action = self.s3.list_objects_v2(Some(&self.credentials));
        action.with_prefix(self.key(prefix));
        loop {
            let page = self.send(action.clone(), "").await?;
            let page = ListObjectsV2::parse_response(page.body()).map_err(io::Error::other)?;
            let found = page.contents.iter().filter_map(|it| it.key.strip_prefix(&self.folder));
            names.extend(found.map(str::to_owned));
            let Some(token) = page.next_continuation_token else { return Ok(names) };
            action.with_continuation_token(token);
        }
    }

    pub(super) async fn remove(&self, name: &str) -> io::Result<()> {
        let key = self.key(name);
        self.send(self.s3.delete_object(Some(&self.credentials), &key), "").await.map(drop)
    }

    fn key(&self, name: &str) -> String {
        format!("{}{name}", self.folder)
    }

    /// Sends a request until it succeeds, is refused, or has failed too often.
    async fn send<'a, A: S3Action<'a>>(
        &self,
        action: A,
        body: impl Into<Bytes>,
    ) -> io::Result<Response<String>> {
        let url = WebUrl::parse(action.sign(SIGNATURE_LIFE).as_str());
        let url = url.ok_or_else(|| io::Error::other("backup.s3.url is not usable"))?;
        let (body, mut pauses) = (body.into(), RETRY_PAUSES.into_iter());
        loop {
            let attempt = self.exchange(A::METHOD.to_str(), &url, body.clone());
            let error = match tokio::time::timeout(REQUEST_TIME, attempt).await {
                Ok(Ok(reply)) if reply.status().is_success() => return Ok(reply),
                Ok(Ok(reply)) if is_temporary(reply.status()) => refusal(&reply),
                Ok(Ok(reply)) => return Err(refusal(&reply)),
                Ok(Err(error)) => io::Error::other(error),
                Err(timeout) => timeout.into(),
            };
            tokio::time::sleep(pauses.next().ok_or(error)?).await;
        }
    }

    async fn exchange(
        &self,
        method: &str,
        url: &WebUrl,
        body: Bytes,
    ) -> Result<Response<String>, Box<dyn std::error::Error + Send + Sync>> {
        let request = Request::builder().method(method).header(header::CONTENT_LENGTH, body.len());
        let request = request.body(Full::new(body))?;
        // The operator chose the address, so it may be any.
        let mut connection = Connection::open(url, self.tls.as_ref(), |_| true).await?;
        let (head, body) = connection.send(url, request).await?.into_parts();
        let body = Limited::new(body, REPLY_BYTES_MAX).collect().await?.to_bytes();
        Ok(Response::from_parts(head, String::from_utf8_lossy(&body).into_owned()))
    }
}

impl fmt::Debug for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.s3.base_url(), self.folder)
    }
}

/// The bucket and the folder that a URL names.
fn locate(url: &str, region: &str) -> Option<(rusty_s3::Bucket, String)> {
    WebUrl::parse(url).filter(|_| !url.contains(['?', '#', '%']))?;
    let (scheme, rest) = url.split_once("://")?;
    let mut parts = rest.split('/').filter(|part| !part.is_empty());
    let server = format!("{scheme}://{}", parts.next()?).parse().ok()?;
    let name = parts.next()?.to_owned();
    let bucket = rusty_s3::Bucket::new(server, UrlStyle::Path, name, region.to_owned()).ok()?;
    Some((bucket, parts.flat_map(|part| [part, "/"]).collect()))
}

/// Reads on until there is enough for a part, or the backup ends.
fn fill(mut backup: BackupWriter, mut bytes: Vec<u8>) -> io::Result<(BackupWriter, Vec<u8>)> {
    while bytes.len() < PART_BYTES
        && let Some(more) = backup.next_part().map_err(io::Error::other)?
    {
        bytes.extend(more);
    }
    Ok((backup, bytes))
}

fn is_temporary(status: StatusCode) -> bool {
    status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS
}

/// Status and error code only: the rest of the body may repeat the signature.
fn refusal(reply: &Response<String>) -> io::Error {
    let code = reply.body().split_once("<Code>").and_then(|(_, rest)| rest.split_once('<'));
    let code = code.map_or("no error code", |(code, _)| code);
    io::Error::other(format!("the server answered {} ({code})", reply.status()))
}
