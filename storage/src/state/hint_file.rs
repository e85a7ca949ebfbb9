//! The hint file `live-indexes`: keeps the live indexes from a clean shutdown until the next start.
//!
//! Rebuilding them reads every open order and receipt, which takes seconds per million. Like the hint
//! files of Bitcask, this file only saves that time. It is not synced, and it is ignored unless it is
//! whole and was written for exactly these rows, by this build. `docs/disk-format.md` has its layout.

use std::io::{self, BufReader, BufWriter, Read, Write};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, UNIX_EPOCH};

use xxhash_rust::xxh3::{Xxh3Default, xxh3_128};

use crate::codec;
use crate::db::stored::StateMeta;
use crate::dir::LockedDir;
use crate::disk::DiskFile;
use crate::memory::key_set::{Chunk, KeySet};
use crate::memory::live_index::LiveIndexes;

pub(crate) const NAME: &str = "live-indexes";

/// Size and time of the program's file when it started. Another build, even of the same release, may
/// derive other keys from the same rows.
static BUILD: LazyLock<Option<(u64, Duration)>> = LazyLock::new(|| {
    let program = std::fs::metadata(std::env::current_exe().ok()?).ok()?;
    Some((program.len(), program.modified().ok()?.duration_since(UNIX_EPOCH).ok()?))
});

/// Fewer keys are rebuilt within a tenth of a second.
const KEYS_MIN: usize = if cfg!(test) { 100 } else { 100_000 };

const BUFFER_BYTES: usize = if cfg!(test) { 256 } else { 1 << 20 };

/// Saves the indexes of the rows that `meta` describes. A failure only makes the next start slower.
pub(crate) fn save(dir: &LockedDir, meta: &StateMeta, indexes: &LiveIndexes) {
    if BUILD.is_none() || indexes.sets().map(KeySet::len).sum::<usize>() < KEYS_MIN {
        return;
    }
    let saved = dir.disk.create(&dir.file(NAME)).and_then(|file| write(file, meta, indexes));
    if let Err(error) = saved {
        tracing::warn!(%error, "cannot write {NAME}; the next start rebuilds them from the rows");
        remove(dir);
    }
}

/// Takes the file away, and returns its indexes if they belong to the rows that `meta` describes.
/// Without `meta`, it is not read.
pub(crate) fn take(dir: &LockedDir, meta: Option<&StateMeta>) -> Option<LiveIndexes> {
    // Now, because the program may be replaced while it runs.
    LazyLock::force(&BUILD);
    let file = dir.disk.open_read_only(&dir.file(NAME)).ok()?;
    let indexes = meta.map(|meta| read(file, meta));
    remove(dir);
    indexes?.inspect_err(|error| tracing::info!(%error, "rebuilding {NAME} from the rows")).ok()
}

fn remove(dir: &LockedDir) {
    if let Err(error) = dir.disk.remove(&dir.file(NAME)) {
        tracing::warn!(%error, "cannot remove {NAME}");
    }
}

/// Everything that the content depends on. `meta` has the revision and the state hash.
fn fingerprint(meta: &StateMeta) -> [u8; 16] {
    xxh3_128(&codec::encode(&(*BUILD, meta))).to_le_bytes()
}

fn write(file: Arc<dyn DiskFile>, meta: &StateMeta, indexes: &LiveIndexes) -> io::Result<()> {
    let mut records =
        Records::new(BufWriter::with_capacity(BUFFER_BYTES, FileStream { file, at: 0 }));
    records.put(&fingerprint(meta))?;
    for set in indexes.sets() {
        for (last, kept, bytes) in set.chunks().map(Chunk::parts) {
            [last, &kept, bytes].into_iter().try_for_each(|part| records.put(part))?;
        }
        records.put(&[])?;
    }
    records.put(&records.checksum())?;
    records.stream.flush()
}

fn read(file: Arc<dyn DiskFile>, meta: &StateMeta) -> io::Result<LiveIndexes> {
    let damaged = || io::Error::other("the file is damaged");
    let mut records =
        Records::new(BufReader::with_capacity(BUFFER_BYTES, FileStream { file, at: 0 }));
    if records.take()? != fingerprint(meta) {
        return Err(io::Error::other("the file is of other rows or another build"));
    }
    let mut indexes = LiveIndexes::default();
    for set in indexes.sets_mut() {
        while let last @ [_, ..] = records.take()?.as_slice() {
            let chunk = Chunk::from_parts(last, &records.take()?, records.take()?);
            set.push(chunk.ok_or_else(damaged)?);
        }
    }
    let checksum = records.checksum();
    if records.take()? == checksum { Ok(indexes) } else { Err(damaged()) }
}

/// Byte strings behind their lengths, with a running checksum.
struct Records<S> {
    stream: S,
    hash: Xxh3Default,
}

impl<S> Records<S> {
    const fn new(stream: S) -> Self {
        Self { stream, hash: Xxh3Default::new() }
    }

    fn checksum(&self) -> [u8; 16] {
        self.hash.digest128().to_le_bytes()
    }
}

impl<S: Write> Records<S> {
    fn put(&mut self, record: &[u8]) -> io::Result<()> {
        let length = u16::try_from(record.len()).map_err(io::Error::other)?.to_le_bytes();
        for part in [&length, record] {
            self.hash.update(part);
            self.stream.write_all(part)?;
        }
        Ok(())
    }
}

impl<S: Read> Records<S> {
    fn take(&mut self) -> io::Result<Vec<u8>> {
        let mut length = [0; 2];
        self.stream.read_exact(&mut length)?;
        let mut record = vec![0; u16::from_le_bytes(length).into()];
        self.stream.read_exact(&mut record)?;
        self.hash.update(&length);
        self.hash.update(&record);
        Ok(record)
    }
}

/// Reads or writes a file from front to back.
struct FileStream {
    file: Arc<dyn DiskFile>,
    at: u64,
}

impl Read for FileStream {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let left = usize::try_from(self.file.len()?.saturating_sub(self.at));
        let count = out.len().min(left.unwrap_or(usize::MAX));
        self.file.read_at(self.at, &mut out[..count])?;
        self.at += count as u64;
        Ok(count)
    }
}

impl Write for FileStream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write_at(self.at, bytes)?;
        self.at += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
