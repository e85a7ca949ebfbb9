//! Helpers for the tests of the builds with and without the feature `next`: recorded data
//! directories and snapshots, and one history of commands that both builds apply to them.
//!
//! The recorded files are in `tests/golden`. `vN` holds what this release writes at feature level
//! N (see `../storage/golden/mod.rs`), and `next` holds what the `next` build writes. After adding
//! a feature level, regenerate `next` with
//! `UPDATE_GOLDENFILES=1 cargo test -p firstcome-storage --features next --test next fixture`.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use firstcome_domain::kernel::version::Level;
use firstcome_storage::codec;
use firstcome_storage::log::Entry;
use firstcome_storage::state::{Committed, Decided};
use firstcome_storage::{DataDir, Error, Log, State};
use tempfile::TempDir;
use xxhash_rust::xxh3::xxh3_64;

use crate::shop::{LOG, STATE, Stream, committed, identity, meta, raise};

/// The number of entries that both builds apply to the recorded level 1 node: enough that every
/// kind of command succeeds and is refused, orders expire, and keys are reused.
pub(crate) const FURTHER: usize = 300;

/// A recorded file or directory.
pub(crate) fn golden(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name)
}

/// Whether the recorded files should be regenerated.
pub(crate) fn updating() -> bool {
    std::env::var_os("UPDATE_GOLDENFILES").is_some()
}

/// Returns the contents of a recorded text file. When updating, first overwrites it with `now`,
/// unless it belongs to a released level.
pub(crate) fn recorded(name: &str, now: &str) -> String {
    let is_released = (1..=Level::FLOOR.0).any(|level| name.starts_with(&format!("v{level}/")));
    if updating() && !is_released {
        std::fs::create_dir_all(golden(name).parent().unwrap()).unwrap();
        std::fs::write(golden(name), now).unwrap();
    }
    std::fs::read_to_string(golden(name)).unwrap()
}

/// Bytes in lines of hexadecimal digits.
#[allow(dead_code, reason = "only the `next` build still records snapshots")]
pub(crate) fn hex_lines(bytes: &[u8]) -> String {
    bytes.chunks(50).fold(String::new(), |mut text, line| {
        for byte in line {
            write!(text, "{byte:02x}").unwrap();
        }
        text + "\n"
    })
}

/// Reads the bytes that a file spells in hexadecimal digits.
pub(crate) fn unhex(name: &str) -> Vec<u8> {
    let text = std::fs::read_to_string(golden(name)).unwrap();
    let digits: Vec<u8> =
        text.chars().filter_map(|c| c.to_digit(16)).map(|d| u8::try_from(d).unwrap()).collect();
    digits.chunks(2).map(|pair| pair[0] << 4 | pair[1]).collect()
}

/// The files of a node.
pub(crate) const FILES: [&str; 3] = ["node.json", "log.00000001", "state.redb"];

/// A temporary data directory, which may not hold a node yet.
pub(crate) struct Home {
    folder: TempDir,
}

impl Home {
    pub(crate) fn empty() -> Self {
        Self { folder: tempfile::tempdir().unwrap() }
    }

    /// A copy of a recorded node.
    pub(crate) fn copy_of(name: &str) -> Self {
        let home = Self::empty();
        std::fs::create_dir(home.path()).unwrap();
        for file in FILES {
            std::fs::copy(golden(name).join(file), home.path().join(file)).unwrap();
        }
        home
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.folder.path().join("n7")
    }

    /// Starts the node.
    pub(crate) fn open(&self) -> Result<Node, Error> {
        let dir = DataDir::open(&self.path())?;
        Node::on(dir)
    }

    /// Starts a node that never ran.
    pub(crate) fn create(&self) -> Node {
        Node::on(DataDir::create(&self.path(), &identity()).unwrap()).unwrap()
    }
}

/// A running node, without threads.
pub(crate) struct Node {
    pub(crate) state: State,
    pub(crate) log: Log,
    _dir: DataDir,
}

impl Node {
    fn on(dir: DataDir) -> Result<Self, Error> {
        let log = Log::open_inline(&dir, LOG)?;
        let state = State::open_inline(&dir, STATE, log.clone())?;
        Ok(Self { state, log, _dir: dir })
    }

    /// The last applied entry.
    pub(crate) fn applied(&self) -> u64 {
        self.state.applied().revision.unwrap().get()
    }

    /// Applies one entry.
    pub(crate) fn apply(&self, entry: &Committed) -> Result<Vec<Decided>, Error> {
        self.state.apply(std::slice::from_ref(entry), meta(entry.stamp.revision.get()))
    }

    /// Applies `entries`, and returns a line for each: revision, state hash and outcome checksum.
    pub(crate) fn account_of(&self, entries: &[Committed]) -> Vec<String> {
        let line = |entry| {
            let decided = self.apply(entry).unwrap();
            let outcome = decided.first().map_or(0, |decided| xxh3_64(&decided.outcome.0));
            let revision = entry.stamp.revision;
            format!("{revision} {:032x} {outcome:016x}", self.state.applied().hash.0)
        };
        entries.iter().map(line).collect()
    }

    /// Applies entries, and compares what they led to with a recorded file.
    #[track_caller]
    pub(crate) fn goes_on_as_recorded(&self, entries: &[Committed], name: &str) {
        let account = self.account_of(entries);
        let expected = recorded(name, &(account.join("\n") + "\n"));
        for (now, then) in account.iter().zip(expected.lines()) {
            assert_eq!(now, then, "{name}: revision, state hash, checksum of the outcome");
        }
        assert_eq!(account.len(), expected.lines().count());
    }

    /// The whole state, as another node would get it: one chunk is enough.
    pub(crate) fn snapshot(&self) -> Bytes {
        let mut reader = self.state.snapshot().unwrap();
        let chunk = reader.next_chunk().unwrap().unwrap();
        assert!(reader.next_chunk().unwrap().is_none());
        chunk
    }

    /// Installs a snapshot that consists of one chunk.
    pub(crate) fn install(&self, chunk: &[u8]) -> Result<(), Error> {
        let mut writer = self.state.receive()?;
        writer.write_chunk(chunk)?;
        self.state.install(writer).map(drop)
    }

    /// Shuts the node down cleanly.
    pub(crate) fn close(self) {
        self.state.close().unwrap();
        self.log.close();
    }
}

/// Returns the entries that follow the recorded level 1 history.
pub(crate) fn further(after: u64) -> Vec<Committed> {
    let mut stream = Stream::new(2024);
    (0..after).for_each(|_| drop(stream.entry()));
    (0..FURTHER).map(|_| stream.entry()).collect()
}

/// Like `further`, but the first entry raises the level to 2.
pub(crate) fn raised(after: u64) -> Vec<Committed> {
    let mut entries = further(after);
    entries[0].command = Some(raise(Level::SECOND));
    entries
}

/// Reads an entry of the log: its time and its command, if it has one.
pub(crate) fn unlogged(entry: &Entry) -> Result<Committed, Error> {
    let (now, command) = entry.bytes.split_first_chunk::<8>().unwrap();
    let command = (!command.is_empty()).then(|| codec::decode_command(command)).transpose();
    let command = command.map_err(|error| Error::undecodable("log".as_ref(), error))?;
    Ok(committed(entry.index, i64::from_le_bytes(*now), command))
}
