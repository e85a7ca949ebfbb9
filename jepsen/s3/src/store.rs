//! The operations on objects, as S3's API reference describes them.

use std::collections::BTreeMap;
use std::ops::Bound;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::{Digest as _, Md5};

use crate::http::Request;
use crate::{Operation, State};

const PART_BYTES_MIN: usize = 5 << 20;

/// A response: its status, its entity tag (empty if none) and its body.
pub(crate) type Reply = (u16, String, Vec<u8>);

impl Request {
    /// Returns the `ETag` of the body. Fails unless the request has a matching `Content-MD5` header,
    /// which Object Lock requires.
    fn checked_tag(&self) -> Result<String, Reply> {
        let digest = Md5::digest(&self.body);
        match self.headers.get("content-md5") {
            None => Err(error(400, "InvalidRequest")),
            Some(sent) if *sent != STANDARD.encode(digest) => Err(error(400, "BadDigest")),
            Some(_) => Ok(hex::encode(digest)),
        }
    }
}

impl State {
    /// Executes a request.
    pub(crate) fn run(&mut self, request: &Request) -> Reply {
        let Some(key) = request.path.strip_prefix("/shop/") else {
            return error(404, "NoSuchBucket");
        };
        let id = request.query.get("uploadId");
        if id.is_some_and(|id| !self.uploads.contains_key(id)) {
            return error(404, "NoSuchUpload");
        }
        let id = id
            .cloned()
            .unwrap_or_else(|| format!("{}-{}", self.requests.len(), self.uploads.len()));
        match request.operation {
            Operation::Create => {
                let fields = format!("<Key>{key}</Key><UploadId>{id}</UploadId>");
                self.uploads.insert(id, BTreeMap::new());
                document("InitiateMultipartUploadResult", &fields)
            }
            Operation::UploadPart | Operation::Put => {
                let tag = match request.checked_tag() {
                    Ok(tag) => tag,
                    Err(refusal) => return refusal,
                };
                match request.query.get("partNumber").and_then(|it| it.parse().ok()) {
                    Some(number) => {
                        self.uploads.entry(id).or_default().insert(number, request.body.clone())
                    }
                    None => self.objects.insert(key.to_owned(), request.body.clone()),
                };
                (200, tag, Vec::new())
            }
            Operation::Complete => self.complete(&id, key, &String::from_utf8_lossy(&request.body)),
            Operation::Abort => {
                self.uploads.remove(&id);
                reply(204, "")
            }
            Operation::List => self.list(&request.query, self.page_keys),
            Operation::Get => self.get(key, request.headers.get("range")),
            Operation::Delete => {
                self.objects.remove(key);
                reply(204, "")
            }
        }
    }

    fn complete(&mut self, id: &str, key: &str, listed: &str) -> Reply {
        let mut parts: Vec<&[u8]> = Vec::new();
        for entry in listed.split("<Part>").skip(1) {
            let number = entry
                .split_once("<PartNumber>")
                .and_then(|it| it.1.split('<').next()?.parse().ok());
            match number.and_then(|number| self.uploads[id].get(&number)) {
                Some(part) if entry.contains(&hex::encode(Md5::digest(part))) => parts.push(part),
                _ => return error(400, "InvalidPart"),
            }
        }
        if parts.iter().rev().skip(1).any(|part| part.len() < PART_BYTES_MIN) {
            return error(400, "EntityTooSmall");
        }
        let fields = format!("<Key>{key}</Key><ETag>\"0-{}\"</ETag>", parts.len());
        self.objects.insert(key.to_owned(), parts.concat());
        self.uploads.remove(id);
        document("CompleteMultipartUploadResult", &fields)
    }

    fn get(&self, key: &str, range: Option<&String>) -> Reply {
        let Some(object) = self.objects.get(key) else { return error(404, "NoSuchKey") };
        let bounds = |text: &String| {
            let (first, last) = text.strip_prefix("bytes=")?.split_once('-')?;
            first.parse::<usize>().ok().zip(last.parse::<usize>().ok())
        };
        match range.and_then(bounds) {
            None => (200, String::new(), object.clone()),
            Some((first, _)) if first >= object.len() => error(416, "InvalidRange"),
            Some((first, last)) => {
                (206, String::new(), object[first..object.len().min(last + 1)].to_vec())
            }
        }
    }

    /// Returns one page of up to `keys` keys. With a delimiter, all keys of a folder count as one
    /// common prefix.
    pub(crate) fn list(&self, query: &BTreeMap<String, String>, keys: usize) -> Reply {
        let prefix = query.get("prefix").map_or("", String::as_str);
        // The continuation token is opaque to clients. Here it is the number of pages returned so
        // far, a space, and the last key returned.
        let token = query.get("continuation-token").and_then(|token| token.split_once(' '));
        let pages = token.map_or(0_u64, |(pages, _)| pages.parse().unwrap_or(0)) + 1;
        let after = token.map(|(_, key)| key).or_else(|| Some(query.get("start-after")?));
        let mut from = after.filter(|it| *it >= prefix).map_or_else(
            || Bound::Included(prefix.to_owned()),
            |it| Bound::Excluded(it.to_owned()),
        );
        let next = |from: &Bound<String>| {
            let (key, _) = self.objects.range((from.clone(), Bound::Unbounded)).next()?;
            key.strip_prefix(prefix)
        };
        let mut fields = Vec::new();
        for _ in 0..keys {
            let Some(rest) = next(&from) else { break };
            let folder = rest.split_once('/').filter(|_| query.contains_key("delimiter"));
            from = Bound::Excluded(if let Some((folder, _)) = folder {
                fields.push(format!(
                    "<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"
                ));
                format!("{prefix}{folder}/{}", char::MAX)
            } else {
                fields.push(format!("<Contents><Key>{prefix}{rest}</Key></Contents>"));
                format!("{prefix}{rest}")
            });
        }
        fields.push(format!("<IsTruncated>{}</IsTruncated>", next(&from).is_some()));
        if next(&from).is_some() {
            let key = if let Bound::Excluded(key) = &from { key } else { "" };
            fields.push(format!("<NextContinuationToken>{pages} {key}</NextContinuationToken>"));
        }
        document("ListBucketResult", &fields.concat())
    }
}

pub(crate) fn document(root: &str, fields: &str) -> Reply {
    let namespace = "http://s3.amazonaws.com/doc/2006-03-01/";
    reply(200, &format!("<{root} xmlns=\"{namespace}\">{fields}</{root}>"))
}

pub(crate) fn error(status: u16, code: &str) -> Reply {
    reply(status, &format!("<Error><Code>{code}</Code><Message>X-Amz-Signature</Message></Error>"))
}

pub(crate) fn reply(status: u16, text: &str) -> Reply {
    (status, String::new(), text.into())
}
