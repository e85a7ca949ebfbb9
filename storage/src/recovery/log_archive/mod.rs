//! The log archive: committed entries in files that never change, for point-in-time restore.
//!
//! ```text
//! DIR/CLUSTER.INCARNATION.NODE/FIRST-LAST-TIME.log
//! ```
//!
//! Each node writes a folder of its own, so nodes can share a directory without a lock. A reader uses
//! all folders of an incarnation: one node's copy makes up for a gap or damage in another's. A shop's
//! successive leaders also upload such files to a single folder in its backup bucket, where the files
//! may cover overlapping ranges of the log.

mod file;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use firstcome_domain::Millis;

pub use self::file::{Batch, FileName, Writer, digest, remove_fenced};
use crate::dir::Identity;
use crate::disk::{Disk as _, RealDisk};
use crate::error::Error;
use crate::log::Entry;
use crate::recovery::cipher::{Cipher, Encryption};

/// The temporary name of an archive file while it is being written. The name is fixed, so that the next
/// write overwrites a partial file left by a crash.
const PART: &str = "part";

/// Writes one node's folder of the log archive.
#[derive(Clone, Debug)]
pub struct ArchiveWriter {
    folder: PathBuf,
    history: String,
    reserve_bytes: u64,
}

impl ArchiveWriter {
    /// Creates the writer for a node's log archive folder in `dir`. The writer leaves `reserve_bytes` of
    /// disk space free, because the archive may share a disk with the node's data.
    pub fn new(dir: &Path, node: &Identity, reserve_bytes: u64) -> Self {
        let history = history(&node.cluster_uuid, node.incarnation);
        Self { folder: dir.join(format!("{history}.{}", node.name)), history, reserve_bytes }
    }

    /// Creates this node's log archive folder if it is missing, and returns the last revision that is
    /// durably archived there.
    pub fn resume(&self) -> Result<Option<u64>, Error> {
        // Sync the folder, because the last write may have been interrupted between its rename and its
        // sync.
        let made = RealDisk.make_dir(&self.folder).and_then(|()| RealDisk.sync_dir(&self.folder));
        made.map_err(|error| Error::io(&self.folder, error))?;
        Ok(files(&self.folder)?.last().map(|file| *file.name.revisions.end()))
    }

    /// Atomically writes a batch of log entries as one archive file, encrypted if `encryption` is
    /// given. None of the entries is later than `time`.
    pub fn write(
        &self,
        batch: &Batch,
        time: Millis,
        encryption: Option<&Encryption>,
    ) -> Result<(), Error> {
        let Some((name, bytes)) = batch.encode(&self.history, time, encryption)? else {
            return Ok(());
        };
        let part = self.folder.join(PART);
        let write = || {
            if RealDisk.free_bytes(&self.folder)?.is_some_and(|free| free < self.reserve_bytes) {
                return Err(io::Error::other("less than disk.low is free there"));
            }
            let file = RealDisk.create(&part)?;
            file.write_at(0, &bytes)?;
            file.sync()?;
            RealDisk.rename(&part, &self.folder.join(name.to_string()))?;
            RealDisk.sync_dir(&self.folder)
        };
        write().map_err(|error| Error::io(&self.folder, error))
    }

    /// Deletes the archive files that are older than `time`. Always keeps the newest file, because its
    /// name shows where archiving must resume.
    pub fn prune(&self, time: Millis) -> Result<(), Error> {
        let mut files = files(&self.folder)?;
        files.pop();
        let mut old = files.iter().take_while(|file| file.name.time < time);
        old.try_for_each(|it| RealDisk.remove(&it.path).map_err(|error| Error::io(&it.path, error)))
    }
}

/// The log entries that all nodes together have archived for one incarnation of a cluster. Each restore
/// or recovery starts a new incarnation.
#[derive(Clone)]
pub struct Archive {
    history: String,
    /// The archive's files, grouped into ordered sequences within which no revisions overlap. Usually
    /// there is one sequence for each node.
    folders: Vec<Vec<ArchiveFile>>,
    cipher: Option<Arc<dyn Cipher>>,
    successors: Vec<Self>,
}

impl Archive {
    /// Opens the log archive in `dir` for one incarnation of a cluster, which is the period between two
    /// restores. Lists the files of this incarnation and of all later ones. Returns `None` if none of
    /// these incarnations has a folder.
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
                found.entry(of).or_default().extend(without_overlaps(files(&dir.join(name))?));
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

    /// Returns the archives that the cluster started after later restores or recoveries, oldest first. A
    /// replay of this archive cannot continue into them.
    pub fn successors(&self) -> &[Self] {
        &self.successors
    }

    /// Returns the names of all files in this log archive, in no particular order.
    pub fn file_names(&self) -> impl Iterator<Item = &FileName> {
        self.folders.iter().flatten().map(|file| &file.name)
    }

    /// Returns the timestamp in the name of the newest archive file, or `None` if there are no files.
    pub fn newest(&self) -> Option<Millis> {
        self.folders.iter().filter_map(|files| Some(files.last()?.name.time)).max()
    }

    /// Returns the highest revision in any file, by the file names.
    pub fn last_revision(&self) -> Option<u64> {
        self.folders.iter().filter_map(|files| Some(*files.last()?.name.revisions.end())).max()
    }

    /// Returns the first revision at or after `revision` that no archive file covers. Goes by the
    /// file names, without reading the files.
    pub fn first_missing(&self, mut revision: u64) -> u64 {
        while let Some(file) =
            self.at_or_after(revision).find(|it| it.name.revisions.contains(&revision))
            && let Some(next) = file.name.revisions.end().checked_add(1)
        {
            revision = next;
        }
        revision
    }

    /// Verifies the checksum of every archive file. This needs no encryption key.
    pub fn check(&self) -> Result<(), Error> {
        self.folders
            .iter()
            .flatten()
            .try_for_each(|it| file::checked(&it.path, &it.bytes()?).map(drop))
    }

    /// Iterates over the archived entries from `revision` on, one batch per file. Skips gaps.
    /// Yields an error for an unreadable file, and continues after it.
    pub fn batches(&self, mut revision: u64) -> impl Iterator<Item = Result<Batch, Error>> {
        std::iter::from_fn(move || {
            let file = self.at_or_after(revision).min_by_key(|file| file.name.revisions.start())?;
            let read = self.read(revision.max(*file.name.revisions.start())).transpose()?;
            let last = read.as_ref().ok().and_then(|batch| batch.entries.last());
            revision =
                last.map_or(*file.name.revisions.end(), |entry| entry.index).checked_add(1)?;
            Some(read)
        })
    }

    /// Reads one file that contains `revision`, and returns its entries from there on; `None` if no
    /// file has it. Fails if every node's copy is unreadable.
    pub fn read(&self, revision: u64) -> Result<Option<Batch>, Error> {
        let mut damage = None;
        for file in self.holding(revision) {
            match self.decode(file) {
                Ok(mut batch) => {
                    batch.entries.retain(|entry| entry.index >= revision);
                    return Ok(Some(batch));
                }
                Err(error) => damage = Some(error),
            }
        }
        damage.map_or(Ok(None), Err)
    }

    /// Makes later reads ignore the file that [`Self::read`] would try first for `revision`. The file
    /// is not deleted.
    pub fn leave_out(&mut self, revision: u64) {
        let Some(path) = self.holding(revision).first().map(|file| file.path.clone()) else {
            return;
        };
        self.retain(|file| file.path != path);
    }

    /// Splits the archive at the first log index after `revision` for which its files hold different
    /// entries. That happens if two clones of a cluster have written to the same archive. Returns one
    /// archive for each version of that entry, without the files that contradict that version. Returns
    /// an empty list if all readable files agree.
    pub fn branches_after(&self, revision: u64) -> Vec<Self> {
        let Some(fork) = self.first_fork(revision) else { return Vec::new() };
        let entry_of = |file: &ArchiveFile| {
            let entries = self.decode(file).ok()?.entries;
            entries.into_iter().find(|entry| entry.index == fork).map(|entry| entry.bytes)
        };
        let entries: BTreeSet<_> = self.holding(fork).into_iter().filter_map(entry_of).collect();
        let branch = |entry| {
            let mut view = self.clone();
            view.retain(|file| {
                !file.name.revisions.contains(&fork) || entry_of(file).as_ref() == Some(&entry)
            });
            view
        };
        entries.into_iter().map(branch).collect()
    }

    fn first_fork(&self, after: u64) -> Option<u64> {
        let mut files: Vec<_> = self.folders.iter().flatten().collect();
        files.retain(|file| *file.name.revisions.end() > after);
        files.sort_by_key(|file| *file.name.revisions.start());
        let mut seen = BTreeMap::new();
        let mut fork: Option<u64> = None;
        for file in files {
            let start = *file.name.revisions.start();
            if fork.is_some_and(|fork| fork <= start) {
                break;
            }
            // Forget the log entries that precede this file's first entry, because no later file
            // contains them.
            seen = seen.split_off(&start);
            let Ok(batch) = self.decode(file) else { continue };
            for Entry { index, bytes } in batch.entries {
                let differs = *seen.entry(index).or_insert_with(|| bytes.clone()) != bytes;
                if differs && index > after && fork.is_none_or(|fork| index < fork) {
                    fork = Some(index);
                }
            }
        }
        fork
    }

    fn retain(&mut self, is_kept: impl Fn(&ArchiveFile) -> bool) {
        for files in &mut self.folders {
            files.retain(&is_kept);
        }
    }

    /// Returns the files that contain the log entry `revision`. Files that begin with that entry come
    /// first, because they are the most likely continuation of the previous file.
    fn holding(&self, revision: u64) -> Vec<&ArchiveFile> {
        let mut files: Vec<_> = self.at_or_after(revision).collect();
        files.retain(|file| file.name.revisions.contains(&revision));
        files.sort_by_key(|file| *file.name.revisions.start() != revision);
        files
    }

    fn decode(&self, file: &ArchiveFile) -> Result<Batch, Error> {
        let place = (&*file.path, &file.name);
        Batch::decode(place, &self.history, &file.bytes()?, self.cipher.as_deref())
    }

    /// Returns the first archived log index after `missing`, an index that the archive lacks. Returns
    /// `None` if the archive has no later entries.
    pub fn resumes_after(&self, missing: u64) -> Option<u64> {
        self.at_or_after(missing).map(|file| *file.name.revisions.start()).min()
    }

    /// Yields one file from each sequence of archive files (usually one sequence per node): the first
    /// that ends at or after `revision`.
    fn at_or_after(&self, revision: u64) -> impl Iterator<Item = &ArchiveFile> {
        self.folders.iter().filter_map(move |files| {
            files.get(files.partition_point(|file| *file.name.revisions.end() < revision))
        })
    }
}

/// One file of the log archive: its path and its parsed name.
#[derive(Clone)]
struct ArchiveFile {
    path: PathBuf,
    name: FileName,
}

impl ArchiveFile {
    fn bytes(&self) -> Result<Vec<u8>, Error> {
        RealDisk.read(&self.path).map_err(|error| Error::io(&self.path, error))
    }
}

/// Returns `CLUSTER.INCARNATION`, the name that identifies a cluster in the archive's folders and files.
/// The incarnation number changes whenever the cluster is restored or recovered.
pub fn history(cluster_uuid: &str, incarnation: u32) -> String {
    format!("{cluster_uuid}.{incarnation}")
}

/// Parses the incarnation number from an archive folder's name. Returns `None` if the name is not
/// that of a folder of this cluster.
fn incarnation_of(folder: &str, cluster_uuid: &str) -> Option<u32> {
    folder.strip_prefix(cluster_uuid)?.strip_prefix('.')?.split_once('.')?.0.parse().ok()
}

/// Lists the log archive files in `folder`, oldest first.
fn files(folder: &Path) -> Result<Vec<ArchiveFile>, Error> {
    let mut files: Vec<_> = names(folder)?.iter().filter_map(|it| FileName::parse(it)).collect();
    remove_fenced(&mut files);
    let located = |name: FileName| ArchiveFile { path: folder.join(name.to_string()), name };
    Ok(files.into_iter().map(located).collect())
}

/// Distributes the sorted files of a folder over sequences in which no two files share a revision.
fn without_overlaps(files: Vec<ArchiveFile>) -> Vec<Vec<ArchiveFile>> {
    let mut sequences: Vec<Vec<ArchiveFile>> = Vec::new();
    for file in files {
        let first = file.name.revisions.start();
        let fits = |it: &&mut Vec<ArchiveFile>| {
            it.last().is_some_and(|last| last.name.revisions.end() < first)
        };
        match sequences.iter_mut().find(fits) {
            Some(sequence) => sequence.push(file),
            None => sequences.push(vec![file]),
        }
    }
    sequences
}

fn names(dir: &Path) -> Result<Vec<String>, Error> {
    let names = RealDisk.list(dir).map_err(|error| Error::io(dir, error))?.unwrap_or_default();
    let mut names: Vec<_> = names.into_iter().filter_map(|name| name.into_string().ok()).collect();
    names.sort();
    Ok(names)
}
