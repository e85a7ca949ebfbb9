//! Fuzz target for installing a snapshot that a peer streams.
//!
//! The input is a flags byte, then chunks, each prefixed with its length (two bytes, little
//! endian). Bit 0 appends a valid checksum to each chunk, so that mutations reach the records. Bit
//! 1 recomputes the first chunk's row counts, state hash and record checksum, so that mutations
//! reach the rows.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use firstcome_sim_disk::SimDisk;
use firstcome_storage::dir::IdentityState;
use firstcome_storage::state::Committed;
use firstcome_storage::{DataDir, Error, Identity, Log, LogOptions, State, StateOptions, codec};
use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use crate::{Reached, shop};

/// The maximum number of chunks per input. A real snapshot of a small shop has one.
const CHUNKS_MAX: usize = 16;

/// Fuzzes snapshot install: either the snapshot is refused and nothing changes, or it is installed
/// and exports as the same bytes, apart from the release name.
pub fn snapshot_bytes(data: &[u8]) -> Reached {
    let Some((&selector, rest)) = data.split_first() else { return Reached::Refused };
    let mut chunks = split(rest);
    let is_resealed = selector & 2 != 0;
    if is_resealed
        && let Some(chunk) = chunks.first_mut()
        && let Some(records) = Records::read(chunk)
    {
        *chunk = records.chunk();
    }
    if selector & 1 != 0 {
        for chunk in &mut chunks {
            let sum = xxh3_64(chunk);
            chunk.extend_from_slice(&sum.to_le_bytes());
        }
    }
    let state = empty_state();
    let before = state.applied();
    match install(&state, &chunks) {
        Ok(()) => {
            let again = snapshot_of(&state);
            if is_resealed {
                // Installing builds missing indexes and drops unknown ones, so the bytes may differ
                // from the input.
                let further = empty_state();
                install(&further, &again).expect("what was installed can be given out");
                assert_eq!(further.applied(), state.applied());
                assert_eq!(snapshot_of(&further), again, "a snapshot changes on its way");
            } else {
                let again = again.concat();
                let sent = chunks.concat();
                assert_eq!(
                    without_release(again),
                    without_release(sent),
                    "a snapshot changes on its way"
                );
            }
            Reached::Accepted
        }
        Err(error) => {
            let refused = matches!(
                error,
                Error::Corrupt { .. } | Error::Foreign { .. } | Error::Invariant(_)
            );
            assert!(refused, "{error:?} is no fault of the bytes");
            assert_eq!(state.applied(), before, "refused, and yet something has changed");
            // A refused snapshot must leave this node's state usable.
            state.apply(&[first_entry()], Bytes::new()).expect("the state still works");
            Reached::Refused
        }
    }
}

/// Clears the release name in a chunk, because it differs between sender and receiver.
fn without_release(chunk: Vec<u8>) -> Vec<u8> {
    let Some(mut records) = Records::read(&chunk) else { return chunk };
    records.meta.0.clear();
    records.chunk()
}

fn split(mut rest: &[u8]) -> Vec<Vec<u8>> {
    let mut chunks = Vec::new();
    while let Some((length, tail)) = rest.split_first_chunk::<2>() {
        let length = usize::from(u16::from_le_bytes(*length)).min(tail.len());
        let (chunk, tail) = tail.split_at(length);
        chunks.push(chunk.to_vec());
        rest = tail;
        if chunks.len() == CHUNKS_MAX {
            break;
        }
    }
    chunks
}

/// The size of a chunk's header: its format and sequence number.
const HEAD_BYTES: usize = 9;
/// The lowest table number of an index. Row tables have lower numbers.
const FIRST_INDEX: u16 = 1000;

/// The first record of a snapshot: release, feature level, revision, log time, Raft metadata, state
/// hash, row count per table, and indexes.
type Meta = (String, u16, Option<u64>, i64, Vec<u8>, u128, BTreeMap<u16, u64>, Vec<u16>);

/// The parsed records of a snapshot that fits in one chunk.
pub struct Records {
    head: Vec<u8>,
    meta: Meta,
    /// Table, key, value.
    pub rows: Vec<(u16, Vec<u8>, Vec<u8>)>,
}

impl Records {
    /// Parses a chunk that has no trailing checksum, and ignores everything after the rows. Returns
    /// `None` if it is not a well-formed first chunk of a snapshot.
    pub fn read(chunk: &[u8]) -> Option<Self> {
        let (head, records) = chunk.split_at_checked(HEAD_BYTES)?;
        let (b'H', records) = records.split_first().map(|(tag, rest)| (*tag, rest))? else {
            return None;
        };
        let (length, records) = records.split_first_chunk::<4>()?;
        let length = usize::try_from(u32::from_le_bytes(*length)).ok()?;
        let (meta, mut records) = records.split_at_checked(length)?;
        let mut rows = Vec::new();
        while let Some((&b'R', row)) = records.split_first() {
            let (table, row) = row.split_first_chunk::<2>()?;
            let (key_length, row) = row.split_first()?;
            let (value_length, row) = row.split_first_chunk::<4>()?;
            let value_length = usize::try_from(u32::from_le_bytes(*value_length)).ok()?;
            let (key, row) = row.split_at_checked(usize::from(*key_length))?;
            let (value, rest) = row.split_at_checked(value_length)?;
            rows.push((u16::from_le_bytes(*table), key.to_vec(), value.to_vec()));
            records = rest;
        }
        Some(Self { head: head.to_vec(), meta: codec::decode(meta).ok()?, rows })
    }

    /// Removes an index, to imitate a snapshot from a release without that index.
    pub fn leave_out(&mut self, index: u16) {
        self.rows.retain(|(table, ..)| *table != index);
        self.meta.7.retain(|table| *table != index);
    }

    /// Encodes the records as a chunk, with the row counts, hash and checksum recomputed.
    pub fn chunk(&self) -> Vec<u8> {
        let mut rows = Vec::new();
        let mut counts = BTreeMap::<u16, u64>::new();
        let mut hash = 0_u128;
        for (table, key, value) in &self.rows {
            *counts.entry(*table).or_default() += 1;
            if *table < FIRST_INDEX {
                let hashed = xxh3_128(&[&table.to_be_bytes()[..], key, value].concat());
                hash = hash.wrapping_add(hashed);
            }
            rows.push(b'R');
            rows.extend(table.to_le_bytes());
            rows.push(u8::try_from(key.len()).expect("it was read with such a length"));
            rows.extend(length(value));
            rows.extend_from_slice(key);
            rows.extend_from_slice(value);
        }
        let mut meta = self.meta.clone();
        meta.5 = hash;
        meta.6 = counts.range(..FIRST_INDEX).map(|(table, rows)| (*table, *rows)).collect();
        let meta = codec::encode(&meta);
        let records = [&b"H"[..], &length(&meta), &meta, &rows].concat();
        let trailer = codec::encode(&(counts, hash, xxh3_128(&records)));
        [&self.head, &records, &b"T"[..], &length(&trailer), &trailer].concat()
    }
}

fn length(bytes: &[u8]) -> [u8; 4] {
    u32::try_from(bytes.len()).expect("a small snapshot").to_le_bytes()
}

fn install(state: &State, chunks: &[impl AsRef<[u8]>]) -> Result<(), Error> {
    let mut writer = state.receive()?;
    for chunk in chunks {
        writer.write_chunk(chunk.as_ref())?;
    }
    state.install(writer).map(drop)
}

/// Creates an empty state on a new simulated disk.
fn empty_state() -> State {
    let identity = Identity {
        format: 1,
        cluster_uuid: "0192f0c1-2345-7abc-8def-0123456789ab".to_owned(),
        incarnation: 0,
        node_id: 1,
        name: "n1".to_owned(),
        state: IdentityState::Active,
        first_level: None,
    };
    let dir = DataDir::create_on(Arc::new(SimDisk::new()), "/data".as_ref(), &identity);
    let dir = dir.expect("a directory");
    let log = Log::open_inline(&dir, LogOptions { cache_bytes: 1024, ..LogOptions::default() })
        .expect("a log");
    let options = StateOptions { cache_bytes: 1 << 20, ..StateOptions::default() };
    State::open_inline(&dir, options, log).expect("a state")
}

fn first_entry() -> Committed {
    let stamp = firstcome_domain::Stamp {
        revision: firstcome_domain::Revision::new(u64::MAX),
        now: firstcome_domain::Millis::new(0),
    };
    Committed { stamp, command: Some(shop::by(shop::STAFF, shop::product(1))) }
}

/// A state's snapshot, chunk by chunk.
pub fn snapshot_of(state: &State) -> Vec<Bytes> {
    let mut reader = state.snapshot().expect("a snapshot");
    let mut chunks = Vec::new();
    while let Some(chunk) = reader.next_chunk().expect("a chunk") {
        chunks.push(chunk);
    }
    chunks
}

/// Applies `entries` to an empty state, and encodes its snapshot as input for `snapshot_bytes`,
/// which adds the checksums.
pub fn checked_chunks(entries: &[Committed]) -> Vec<u8> {
    let state = empty_state();
    state.apply(entries, Bytes::from_static(b"meta")).expect("applied");
    let mut input = vec![1];
    for chunk in snapshot_of(&state) {
        let body = &chunk[..chunk.len() - 8];
        input.extend(u16::try_from(body.len()).expect("a small shop").to_le_bytes());
        input.extend_from_slice(body);
    }
    input
}
