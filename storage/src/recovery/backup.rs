//! A backup: everything at one revision, in one file.
//!
//! ```text
//! "firstcome backup\n" | head length u32 | head, as JSON | its xxh3 u64 | parts | 0 u32 | files | 0 u32
//! part    length u32 | a chunk of a snapshot, compressed with zstd
//! file    length u32 | id and bytes of a file of the order archive
//! ```
//!
//! Numbers are little endian. The head is JSON so that any release can say what the file is; the
//! chunks carry checksums, row counts and the state hash: see [`crate::state::snapshot`].

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use firstcome_domain::order_archive::FileId;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::codec::{self, RELEASE};
use crate::dir::Identity;
use crate::error::Error;
use crate::recovery::order_archive::OrderFiles;
use crate::state::snapshot::SnapshotReader;
use crate::state::{Applied, State};

/// The format that this release writes. It also reads format 2, which ends after the rows, and
/// format 1, whose head has no checksum either.
const FORMAT: u32 = 3;
const MAGIC: &[u8; 17] = b"firstcome backup\n";
const HEAD_BYTES_MAX: u32 = 64 << 10;
/// A chunk has about 1 MiB, and more only if one row has.
const CHUNK_BYTES_MAX: u32 = 64 << 20;
/// Fast, and small enough.
pub(crate) const ZSTD_LEVEL: i32 = 3;

/// What a backup says about itself.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BackupHeader {
    /// Of the file.
    pub format: u32,
    /// The release that wrote it.
    pub release: String,
    /// The cluster it is of.
    pub cluster_uuid: String,
    /// Changes when that cluster is restored or recovered.
    pub incarnation: u32,
    /// The node that wrote it.
    pub node: String,
    /// An id that no member of the cluster ever had.
    pub next_node_id: u64,
    /// Everything up to this log entry is in it.
    pub revision: u64,
    /// Log time of that entry, in ms since 1970.
    pub log_time_ms: i64,
    /// The state hash there, as `cluster hash` shows it.
    pub hash: String,
}

/// Makes the parts of a backup.
pub struct BackupWriter {
    rows: SnapshotReader,
    head: Option<BackupHeader>,
    files: OrderFiles,
    files_left: std::vec::IntoIter<FileId>,
    rows_have_ended: bool,
    has_ended: bool,
}

impl BackupWriter {
    /// A backup of these rows and archive files, which a node of this identity has.
    pub fn new(
        rows: SnapshotReader,
        files: OrderFiles,
        file_ids: Vec<FileId>,
        identity: &Identity,
        next_node_id: u64,
    ) -> Self {
        let applied = rows.applied();
        let head = BackupHeader {
            format: FORMAT,
            release: RELEASE.to_owned(),
            cluster_uuid: identity.cluster_uuid.clone(),
            incarnation: identity.incarnation,
            node: identity.name.clone(),
            next_node_id,
            revision: applied.index(),
            log_time_ms: applied.now.get(),
            hash: format!("{:032x}", applied.hash.0),
        };
        Self {
            rows,
            head: Some(head),
            files,
            files_left: file_ids.into_iter(),
            rows_have_ended: false,
            has_ended: false,
        }
    }

    /// The next bytes of the file; `None` at its end.
    pub fn next_part(&mut self) -> Result<Option<Vec<u8>>, Error> {
        if self.has_ended {
            return Ok(None);
        }
        if let Some(head) = self.head.take() {
            let head = serde_json::to_vec(&head).map_err(|e| Error::Invariant(e.to_string()))?;
            let sum = xxh3_64(&head).to_le_bytes();
            return Ok(Some([&MAGIC[..], &with_length(&head), &sum].concat()));
        }
        if self.rows_have_ended {
            return Ok(Some(self.next_file()));
        }
        let Some(chunk) = self.rows.next_chunk()? else {
            self.rows_have_ended = true;
            return Ok(Some(with_length(&[])));
        };
        let packed = zstd::bulk::compress(&chunk, ZSTD_LEVEL);
        let packed = packed.map_err(|error| Error::Invariant(format!("zstd: {error}")))?;
        Ok(Some(with_length(&packed)))
    }

    /// Skips a file that cannot be read: one lost file must not prevent all further backups.
    fn next_file(&mut self) -> Vec<u8> {
        for id in self.files_left.by_ref() {
            match self.files.read(id) {
                Ok(packed) => return with_length(&codec::encode(&(id, packed))),
                Err(error) => {
                    tracing::error!(%error, "this backup lacks a file of the order archive");
                }
            }
        }
        self.has_ended = true;
        with_length(&[])
    }
}

pub(crate) fn with_length(bytes: &[u8]) -> Vec<u8> {
    let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
    [&length.to_le_bytes()[..], bytes].concat()
}

/// A backup that is read. Every error about its content names the file.
pub struct Backup {
    head: BackupHeader,
    input: Input,
}

impl Backup {
    /// Reads the head. Refuses what is no backup, and one of a later format.
    pub fn open(path: &Path) -> Result<Self, Error> {
        let file = File::open(path).map_err(|error| Error::io(path, error))?;
        let mut input = Input { path: path.to_owned(), file: BufReader::new(file) };
        if input.array()? != *MAGIC {
            return Err(Error::corrupt(path, "it does not begin like a firstcome backup"));
        }
        let bytes = input.part(HEAD_BYTES_MAX)?;
        let unreadable = |_| Error::corrupt(path, "its head cannot be read");
        let head: serde_json::Value = serde_json::from_slice(&bytes).map_err(unreadable)?;
        // The format comes first: another one may have other fields.
        let format = head.get("format").and_then(serde_json::Value::as_u64);
        if format != Some(1) && input.array()? != xxh3_64(&bytes).to_le_bytes() {
            return Err(Error::corrupt(path, "the checksum of its head does not match"));
        }
        if format > Some(u64::from(FORMAT)) {
            let release = head.get("release").and_then(serde_json::Value::as_str).unwrap_or("?");
            let detail = format!("release {RELEASE} cannot read its format: use release {release}");
            return Err(Error::Foreign { path: path.to_owned(), detail });
        }
        Ok(Self { head: serde_json::from_value(head).map_err(unreadable)?, input })
    }

    /// What it says about itself.
    pub const fn head(&self) -> &BackupHeader {
        &self.head
    }

    /// Checks all of it, replaces the rows of `state`, and stores its archive files.
    pub fn install(mut self, state: &State, files: &OrderFiles) -> Result<Applied, Error> {
        let applied = self.install_rows(state)?;
        if self.head.format >= 3 {
            self.install_files(files)?;
        }
        Ok(applied)
    }

    fn install_files(&mut self, files: &OrderFiles) -> Result<(), Error> {
        loop {
            let part = self.input.part(CHUNK_BYTES_MAX)?;
            if part.is_empty() {
                return Ok(());
            }
            let damaged = || Error::corrupt(&self.input.path, "an archive file fails its checksum");
            let (id, packed): (FileId, Bytes) = codec::decode(&part).map_err(|_| damaged())?;
            match files.write(id, &packed) {
                Err(Error::Corrupt { .. }) => return Err(damaged()),
                written => written?,
            }
        }
    }

    fn install_rows(&mut self, state: &State) -> Result<Applied, Error> {
        let path = self.input.path.clone();
        // The receiver would blame the file that it builds.
        let blame = |error| match error {
            Error::Corrupt { detail, .. } => Error::corrupt(&path, detail),
            other => other,
        };
        let mut writer = state.receive()?;
        loop {
            let packed = self.input.part(CHUNK_BYTES_MAX)?;
            if packed.is_empty() {
                return state.install(writer).map_err(blame);
            }
            let chunk = zstd::bulk::decompress(&packed, CHUNK_BYTES_MAX as usize)
                .map_err(|_| Error::corrupt(&path, "a part cannot be decompressed"))?;
            writer.write_chunk(&chunk).map_err(blame)?;
        }
    }
}

struct Input {
    path: PathBuf,
    file: BufReader<File>,
}

impl Input {
    /// Takes a length, and as many bytes.
    fn part(&mut self, bytes_max: u32) -> Result<Vec<u8>, Error> {
        let length = u32::from_le_bytes(self.array()?);
        if length > bytes_max {
            return Err(Error::corrupt(&self.path, "a part has an impossible length"));
        }
        let mut bytes = vec![0; length as usize];
        self.fill(&mut bytes).map(|()| bytes)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Error> {
        let mut bytes = [0; N];
        self.fill(&mut bytes).map(|()| bytes)
    }

    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), Error> {
        self.file.read_exact(bytes).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => Error::corrupt(&self.path, "it is cut short"),
            _ => Error::io(&self.path, error),
        })
    }
}
