//! The name and the content of one file of the log archive.
//!
//! ```text
//! file    "firstcome log\n" | format u8 | body | xxh3 of all that u64
//! body    format 1: parts, compressed with zstd
//!         format 2: version of the master key u32 | the same, encrypted
//! part    length u32 | bytes: first the head, as JSON, then one part per entry
//! ```

use std::collections::BTreeMap;
use std::ops::{Bound, RangeInclusive};
use std::path::Path;
use std::{fmt, io};

use bytes::{Buf as _, Bytes};
use firstcome_domain::Millis;
use firstcome_fault::{Bug, armed};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::error::Error;
use crate::log::Entry;
use crate::recovery::backup::{ZSTD_LEVEL, with_length};
use crate::recovery::cipher::{Cipher, Encryption, Place};
use crate::state::StateHash;

const MAGIC: &[u8] = b"firstcome log\n";
const PLAIN: u8 = 1;
const ENCRYPTED: u8 = 2;

/// The parsed name of a log archive file, which has the form `FIRST-LAST-TIME[.WRITER.DIGEST].log`.
/// `FIRST` and `LAST` are the indexes of its first and last log entries. Names sort by `FIRST`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileName {
    /// The range of revisions (log indexes) of the entries in the file.
    pub revisions: RangeInclusive<u64>,
    /// An upper bound on the times of the log entries in the file.
    pub time: Millis,
    /// The fencing token of the leader that uploaded the file. Only files in a bucket have one, from
    /// feature level 7 on.
    pub writer: Option<Writer>,
    /// The [`digest`] of the file's entries, with which a node compares its own log without reading the
    /// file. Only files that have a `writer` have one.
    pub digest: Option<u64>,
}

impl FileName {
    /// Parses a file name. Returns `None` if it is not the name of a log archive file.
    pub fn parse(name: &str) -> Option<Self> {
        let (first, rest) = name.strip_suffix(".log")?.split_once('-')?;
        let (last, rest) = rest.split_once('-')?;
        let revisions = first.parse().ok()?..=last.parse().ok()?;
        let (time, writer, digest) = match rest.split_once('.') {
            Some((time, rest)) => {
                let (writer, digest) = rest.rsplit_once('.')?;
                (time, Some(Writer::parse(writer)?), Some(u64::from_str_radix(digest, 16).ok()?))
            }
            None => (rest, None, None),
        };
        Some(Self { revisions, time: Millis::new(time.parse().ok()?), writer, digest })
    }
}

impl fmt::Display for FileName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { revisions, time, writer, digest } = self;
        write!(f, "{:020}-{:020}-{}", revisions.start(), revisions.end(), time.get())?;
        if let Some(writer) = writer {
            write!(f, ".{writer}")?;
        }
        if let Some(digest) = digest {
            write!(f, ".{digest:016x}")?;
        }
        f.write_str(".log")
    }
}

/// Returns a checksum of consecutive log entries. All nodes of a cluster store the same bytes for an
/// entry, so they compute the same value.
pub fn digest(entries: &[Entry]) -> u64 {
    entries.iter().fold(0, |digest, entry| xxh3_64_with_seed(&entry.bytes, digest))
}

/// The fencing token under which a leader uploads the log, written as `NUMBER.ID`. A greater token
/// supersedes all lesser ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Writer {
    /// The fencing token's sequence number, which starts at 1 in each incarnation of the cluster.
    pub number: u64,
    /// A tie-breaker between two writers that have taken the same `number`.
    pub id: u64,
}

impl Writer {
    /// Parses a fencing token of the form `NUMBER.ID`, as `Display` writes it.
    pub fn parse(text: &str) -> Option<Self> {
        let (number, id) = text.split_once('.')?;
        Some(Self { number: number.parse().ok()?, id: u64::from_str_radix(id, 16).ok()? })
    }
}

impl fmt::Display for Writer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:016x}", self.number, self.id)
    }
}

/// Removes from `files` those that a former leader uploaded too late: they reach the log index at which
/// a leader with a greater fencing token began to upload. That successor had not seen these files, so
/// they may belong to a diverging branch of the log.
pub fn remove_fenced(files: &mut Vec<FileName>) {
    if armed(Bug::FencedFilesRead) {
        return;
    }
    // Compute, for each writer, the first revision uploaded by it or by any writer with a greater
    // fencing token.
    let mut starts = BTreeMap::<Option<Writer>, u64>::new();
    for file in files.iter() {
        let start = starts.entry(file.writer).or_insert(u64::MAX);
        *start = (*start).min(*file.revisions.start());
    }
    let mut least = u64::MAX;
    for start in starts.values_mut().rev() {
        least = least.min(*start);
        *start = least;
    }
    files.retain(|file| {
        let successor = starts.range((Bound::Excluded(file.writer), Bound::Unbounded)).next();
        successor.is_none_or(|(_, start)| file.revisions.end() < start)
    });
}

/// Consecutive committed entries.
#[derive(Clone, Debug)]
pub struct Batch {
    /// The log entries, of which there is at least one.
    pub entries: Vec<Entry>,
    /// The hash of the state after the batch's last entry was applied, or `None` if the node no longer
    /// remembered it.
    pub hash: Option<StateHash>,
}

#[derive(Serialize, Deserialize)]
struct BatchHeader {
    /// The cluster and incarnation that the file belongs to, as `CLUSTER.INCARNATION`.
    history: String,
    first: u64,
    hash: Option<u128>,
}

impl Batch {
    /// Encodes this batch as an archive file, encrypted if `encryption` is given, and returns the file's
    /// name and bytes. `history` identifies the cluster, as `CLUSTER.INCARNATION`. Returns `None` if
    /// there are no entries.
    pub fn encode(
        &self,
        history: &str,
        time: Millis,
        encryption: Option<&Encryption>,
    ) -> Result<Option<(FileName, Vec<u8>)>, Error> {
        let (Some(first), Some(last)) = (self.entries.first(), self.entries.last()) else {
            return Ok(None);
        };
        let hash = self.hash.map(|hash| hash.0);
        let head = BatchHeader { history: history.to_owned(), first: first.index, hash };
        let packed =
            pack(&head, &self.entries).map_err(|error| Error::io(Path::new(history), error))?;
        let mut bytes = match encryption {
            Some(encryption) => {
                let sealed = encryption.seal(history, first.index, &packed)?;
                [MAGIC, &[ENCRYPTED], &encryption.version.to_le_bytes(), &sealed].concat()
            }
            None => [MAGIC, &[PLAIN], &packed].concat(),
        };
        bytes.extend(xxh3_64(&bytes).to_le_bytes());
        let revisions = first.index..=last.index;
        Ok(Some((FileName { revisions, time, writer: None, digest: None }, bytes)))
    }

    /// Verifies and decodes the bytes of the archive file `name`. `history` identifies the cluster that
    /// the file must belong to, as `CLUSTER.INCARNATION`. `path` is used in error messages.
    pub fn decode(
        (path, name): (&Path, &FileName),
        history: &str,
        bytes: &[u8],
        cipher: Option<&dyn Cipher>,
    ) -> Result<Self, Error> {
        let damaged = |detail| Error::corrupt(path, detail);
        let decoded = match checked(path, bytes)?.strip_prefix(MAGIC) {
            Some([PLAIN, packed @ ..]) => unpack(packed),
            Some([ENCRYPTED, a, b, c, d, sealed @ ..]) => {
                let version = u32::from_le_bytes([*a, *b, *c, *d]);
                let place = Place { version, file: history, part: *name.revisions.start() };
                let packed = cipher.and_then(|cipher| cipher.open(place, sealed));
                unpack(&packed.ok_or_else(|| Error::Key { path: path.to_owned(), version })?)
            }
            _ => {
                let detail = "a later release wrote it: restore with that release".to_owned();
                return Err(Error::Foreign { path: path.to_owned(), detail });
            }
        };
        let (head, entries) = decoded.ok_or_else(|| damaged("it cannot be decoded"))?;
        let revisions = entries.iter().map(|entry| entry.index);
        if head.history != history || !revisions.eq(name.revisions.clone()) {
            return Err(damaged("its content does not match its name and folder"));
        }
        Ok(Self { entries, hash: head.hash.map(StateHash) })
    }
}

/// Verifies the checksum at the end of a file, and returns the bytes before it.
pub(super) fn checked<'b>(path: &Path, bytes: &'b [u8]) -> Result<&'b [u8], Error> {
    let whole = bytes.split_last_chunk().filter(|(body, sum)| xxh3_64(body).to_le_bytes() == **sum);
    let detail = "its checksum does not match: it was cut short or changed";
    whole.map(|(body, _)| body).ok_or_else(|| Error::corrupt(path, detail))
}

fn pack(head: &BatchHeader, entries: &[Entry]) -> io::Result<Vec<u8>> {
    let mut parts = with_length(&serde_json::to_vec(head)?);
    for entry in entries {
        parts.append(&mut with_length(&entry.bytes));
    }
    zstd::bulk::compress(&parts, ZSTD_LEVEL)
}

fn unpack(packed: &[u8]) -> Option<(BatchHeader, Vec<Entry>)> {
    let mut rest = Bytes::from(zstd::decode_all(packed).ok()?);
    let mut parts = std::iter::from_fn(|| {
        let length = rest.try_get_u32_le().ok()? as usize;
        if length <= rest.len() { Some(rest.split_to(length)) } else { None }
    });
    let head: BatchHeader = serde_json::from_slice(&parts.next()?).ok()?;
    let entries = parts.zip(head.first..).map(|(bytes, index)| Entry { index, bytes }).collect();
    Some((head, entries))
}
