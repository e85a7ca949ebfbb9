//! The log archive: committed entries in files that never change, for point-in-time restore.
//!
//! ```text
//! DIR/CLUSTER.INCARNATION.NODE/FIRST-LAST-TIME.log
//!
//! file    "firstcome log\n" | format u8 | body | xxh3 of all that u64
//! body    format 1: parts, compressed with zstd
//!         format 2: version of the master key u32 | the same, encrypted
//! part    length u32 | bytes: first the head, as JSON, then one part per entry
//! ```
//!
//! Each node writes a folder of its own, so nodes can share a directory without a lock. A reader
//! uses all folders of an incarnation: one node's copy makes up for a gap or damage in another's.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::{Buf as _, Bytes};
use firstcome_domain::Millis;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::dir::Identity;
use crate::disk::{Disk as _, RealDisk};
use crate::error::Error;
use crate::log::Entry;
use crate::recovery::backup::{ZSTD_LEVEL, with_length};
use crate::recovery::cipher::{Cipher, Encryption, Place};
use crate::state::StateHash;

const MAGIC: &[u8] = b"firstcome log\n";
const PLAIN: u8 = 1;
const ENCRYPTED: u8 = 2;
/// The file being written. Always the same name, so that what a crash left is overwritten.
const PART: &str = "part";

/// Consecutive committed entries.
#[derive(Clone, Debug)]
pub struct Batch {
    /// At least one.
    pub entries: Vec<Entry>,
    /// The state hash after the last of them, if the node still knew it.
    pub hash: Option<StateHash>,
}

#[derive(Serialize, Deserialize)]
struct BatchHeader {
    /// `CLUSTER.INCARNATION`
    history: String,
    first: u64,
    hash: Option<u128>,
}

/// One node's folder.
#[derive(Clone, Debug)]
pub struct ArchiveWriter {
    folder: PathBuf,
    history: String,
    reserve_bytes: u64,
}

impl ArchiveWriter {
    /// Creates the writer for a node's log archive folder in `dir`. It leaves `reserve_bytes` free,
    /// because the disk may be the node's own.
    pub fn new(dir: &Path, node: &Identity, reserve_bytes: u64) -> Self {
        let history = history(&node.cluster_uuid, node.incarnation);
        Self { folder: dir.join(format!("{history}.{}", node.name)), history, reserve_bytes }
    }

    /// Makes the folder if necessary, and returns the last revision that is durable in it.
    pub fn resume(&self) -> Result<Option<u64>, Error> {
        // The last attempt may have ended between its rename and its sync.
        let made = RealDisk.make_dir(&self.folder).and_then(|()| RealDisk.sync_dir(&self.folder));
        made.map_err(|error| Error::io(&self.folder, error))?;
        Ok(files(&self.folder)?.last().map(|file| *file.revisions.end()))
    }

    /// Atomically writes a batch of log entries as one archive file, encrypted if `encryption` is
    /// given. None of the entries is later than `time`.
    pub fn write(
        &self,
        batch: &Batch,
        time: Millis,
        encryption: Option<&Encryption>,
    ) -> Result<(), Error> {
        let (Some(first), Some(last)) = (batch.entries.first(), batch.entries.last()) else {
            return Ok(());
        };
        let hash = batch.hash.map(|hash| hash.0);
        let head = BatchHeader { history: self.history.clone(), first: first.index, hash };
        let name = format!("{:020}-{:020}-{}.log", first.index, last.index, time.get());
        let packed = pack(&head, &batch.entries).map_err(|error| Error::io(&self.folder, error))?;
        let mut bytes = match encryption {
            Some(encryption) => {
                let sealed = encryption.seal(&self.history, first.index, &packed)?;
                [MAGIC, &[ENCRYPTED], &encryption.version.to_le_bytes(), &sealed].concat()
            }
            None => [MAGIC, &[PLAIN], &packed].concat(),
        };
        bytes.extend(xxh3_64(&bytes).to_le_bytes());
        let part = self.folder.join(PART);
        let write = || {
            if RealDisk.free_bytes(&self.folder)?.is_some_and(|free| free < self.reserve_bytes) {
                return Err(io::Error::other("less than disk.low is free there"));
            }
            let file = RealDisk.create(&part)?;
            file.write_at(0, &bytes)?;
            file.sync()?;
            RealDisk.rename(&part, &self.folder.join(name))?;
            RealDisk.sync_dir(&self.folder)
        };
        write().map_err(|error| Error::io(&self.folder, error))
    }

    /// Removes the files from before `time`. The newest stays: it says where to resume.
    pub fn prune(&self, time: Millis) -> Result<(), Error> {
        let mut files = files(&self.folder)?;
        files.pop();
        let mut old = files.iter().take_while(|file| file.time < time);
        old.try_for_each(|it| RealDisk.remove(&it.path).map_err(|error| Error::io(&it.path, error)))
    }
}

/// What all nodes have archived of one incarnation of a cluster.
pub struct Archive {
    history: String,
    /// For each node, in order.
    folders: Vec<Vec<ArchiveFile>>,
    cipher: Option<Arc<dyn Cipher>>,
    successors: Vec<Self>,
}

impl Archive {
    /// Opens the log archive in `dir` for one incarnation of a cluster (its history between
    /// restores), by listing its files and those of later incarnations. Returns `None` if there is
    /// no folder for any of them.
    pub fn open(
        dir: &Path,
        cluster_uuid: &str,
        incarnation: u32,
        cipher: Option<&Arc<dyn Cipher>>,
    ) -> Result<Option<Self>, Error> {
        let mut found: BTreeMap<u32, Vec<_>> = BTreeMap::new();
        for name in names(dir)? {
            let of = incarnation_of(&name, cluster_uuid).filter(|of| *of >= incarnation);
            if let Some(of) = of {
                found.entry(of).or_default().push(files(&dir.join(name))?);
            }
        }
        if found.is_empty() {
            return Ok(None);
        }
        let archive = |(of, folders)| Self {
            history: history(cluster_uuid, of),
            folders,
            cipher: cipher.cloned(),
            successors: Vec::new(),
        };
        let own = archive((incarnation, found.remove(&incarnation).unwrap_or_default()));
        Ok(Some(Self { successors: found.into_iter().map(archive).collect(), ..own }))
    }

    /// Returns the archives of the cluster's later incarnations, oldest first. Each began with a
    /// restore or recovery, so a replay of this archive cannot continue into them.
    pub fn successors(&self) -> &[Self] {
        &self.successors
    }

    /// The log time of the newest file.
    pub fn newest(&self) -> Option<Millis> {
        self.folders.iter().filter_map(|files| Some(files.last()?.time)).max()
    }

    /// Returns the highest revision in any file, by the file names.
    pub fn last_revision(&self) -> Option<u64> {
        self.folders.iter().filter_map(|files| Some(*files.last()?.revisions.end())).max()
    }

    /// Returns the first revision at or after `revision` that no archive file covers. Goes by the
    /// file names, without reading the files.
    pub fn first_missing(&self, mut revision: u64) -> u64 {
        while let Some(file) =
            self.at_or_after(revision).find(|it| it.revisions.contains(&revision))
            && let Some(next) = file.revisions.end().checked_add(1)
        {
            revision = next;
        }
        revision
    }

    /// Compares every file with its checksum, which needs no key.
    pub fn check(&self) -> Result<(), Error> {
        self.folders.iter().flatten().try_for_each(|file| file.checked().map(drop))
    }

    /// Iterates over the archived entries from `revision` on, one batch per file. Skips gaps.
    /// Yields an error for an unreadable file, and continues after it.
    pub fn batches(&self, mut revision: u64) -> impl Iterator<Item = Result<Batch, Error>> {
        std::iter::from_fn(move || {
            let file = self.at_or_after(revision).min_by_key(|file| file.revisions.start())?;
            let read = self.read(revision.max(*file.revisions.start())).transpose()?;
            let last = read.as_ref().ok().and_then(|batch| batch.entries.last());
            revision = last.map_or(*file.revisions.end(), |entry| entry.index).checked_add(1)?;
            Some(read)
        })
    }

    /// Reads one file that contains `revision`, and returns its entries from there on; `None` if no
    /// file has it. Fails if every node's copy is unreadable.
    pub fn read(&self, revision: u64) -> Result<Option<Batch>, Error> {
        let mut damage = None;
        for file in self.at_or_after(revision).filter(|file| file.revisions.contains(&revision)) {
            match file.read(&self.history, self.cipher.as_deref()) {
                Ok(mut batch) => {
                    batch.entries.retain(|entry| entry.index >= revision);
                    return Ok(Some(batch));
                }
                Err(error) => damage = Some(error),
            }
        }
        damage.map_or(Ok(None), Err)
    }

    /// Where the archive continues after a revision that it lacks; `None` if it ends there.
    pub fn resumes_after(&self, missing: u64) -> Option<u64> {
        self.at_or_after(missing).map(|file| *file.revisions.start()).min()
    }

    /// Each node's first file that does not end before `revision`.
    fn at_or_after(&self, revision: u64) -> impl Iterator<Item = &ArchiveFile> {
        self.folders.iter().filter_map(move |files| {
            files.get(files.partition_point(|file| *file.revisions.end() < revision))
        })
    }
}

/// A file, and what its name says.
struct ArchiveFile {
    path: PathBuf,
    revisions: RangeInclusive<u64>,
    time: Millis,
}

impl ArchiveFile {
    fn named(folder: &Path, name: &str) -> Option<Self> {
        let (first, rest) = name.strip_suffix(".log")?.split_once('-')?;
        let (last, time) = rest.split_once('-')?;
        let revisions = first.parse().ok()?..=last.parse().ok()?;
        Some(Self { path: folder.join(name), revisions, time: Millis::new(time.parse().ok()?) })
    }

    /// Reads the file, verifies its trailing checksum, and returns the bytes before it.
    fn checked(&self) -> Result<Vec<u8>, Error> {
        let mut bytes = RealDisk.read(&self.path).map_err(|error| Error::io(&self.path, error))?;
        let whole = bytes.split_last_chunk();
        let Some((body, _)) = whole.filter(|(body, sum)| xxh3_64(body).to_le_bytes() == **sum)
        else {
            let detail = "its checksum does not match: it was cut short or changed";
            return Err(Error::corrupt(&self.path, detail));
        };
        bytes.truncate(body.len());
        Ok(bytes)
    }

    fn read(&self, history: &str, cipher: Option<&dyn Cipher>) -> Result<Batch, Error> {
        let damaged = |detail| Error::corrupt(&self.path, detail);
        let decoded = match self.checked()?.strip_prefix(MAGIC) {
            Some([PLAIN, packed @ ..]) => unpack(packed),
            Some([ENCRYPTED, a, b, c, d, sealed @ ..]) => {
                let version = u32::from_le_bytes([*a, *b, *c, *d]);
                let place = Place { version, file: history, part: *self.revisions.start() };
                let packed = cipher.and_then(|cipher| cipher.open(place, sealed));
                unpack(&packed.ok_or_else(|| Error::Key { path: self.path.clone(), version })?)
            }
            _ => {
                let detail = "a later release wrote it: restore with that release".to_owned();
                return Err(Error::Foreign { path: self.path.clone(), detail });
            }
        };
        let (head, entries) = decoded.ok_or_else(|| damaged("it cannot be decoded"))?;
        let revisions = entries.iter().map(|entry| entry.index);
        if head.history != history || !revisions.eq(self.revisions.clone()) {
            return Err(damaged("its content does not match its name and folder"));
        }
        Ok(Batch { entries, hash: head.hash.map(StateHash) })
    }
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
        (length <= rest.len()).then(|| rest.split_to(length))
    });
    let head: BatchHeader = serde_json::from_slice(&parts.next()?).ok()?;
    let entries = parts.zip(head.first..).map(|(bytes, index)| Entry { index, bytes }).collect();
    Some((head, entries))
}

fn history(cluster_uuid: &str, incarnation: u32) -> String {
    format!("{cluster_uuid}.{incarnation}")
}

/// Parses the incarnation number from an archive folder's name. Returns `None` if the name is not
/// that of a folder of this cluster.
fn incarnation_of(folder: &str, cluster_uuid: &str) -> Option<u32> {
    folder.strip_prefix(cluster_uuid)?.strip_prefix('.')?.split_once('.')?.0.parse().ok()
}

/// The files of a folder, oldest first.
fn files(folder: &Path) -> Result<Vec<ArchiveFile>, Error> {
    Ok(names(folder)?.iter().filter_map(|name| ArchiveFile::named(folder, name)).collect())
}

fn names(dir: &Path) -> Result<Vec<String>, Error> {
    let names = RealDisk.list(dir).map_err(|error| Error::io(dir, error))?.unwrap_or_default();
    let mut names: Vec<_> = names.into_iter().filter_map(|name| name.into_string().ok()).collect();
    names.sort();
    Ok(names)
}
