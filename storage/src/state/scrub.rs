//! Checks of the files of a running node: whether they are still there, and still hold what they did.

use firstcome_fault::{Bug, armed};

use super::{Shared, State};
use crate::db::file::redb_error;
use crate::error::Error;

/// How much of a database one step reads.
const STEP_BYTES: usize = 1 << 20;

/// How far a scrub has come. A scrub reads both databases and the log once, past the kernel's cache.
#[derive(Clone, Copy, Default, Debug)]
pub enum Scrub {
    /// The first step verifies the pages that were not read since startup, because no hash is recorded
    /// for them yet.
    #[default]
    Unread,
    /// The next offset in the state file.
    Rows(u64),
    /// The next offset in the file of pictures.
    Blobs(u64),
    /// The next segment of the log.
    Log(u64),
}

impl State {
    /// Returns an error if the log or a database was deleted, replaced or cut short. The state is not
    /// poisoned, because its open files may be the last copy.
    pub fn lost_file(&self) -> Option<Error> {
        self.shared().locked.disk.lost().map(|(path, why)| Error::corrupt(&path, why))
    }

    /// Does one step of a scrub. Returns the next step and about how many bytes were read, or `None`
    /// at the end. Damage in a database poisons the state, while the log only records its own.
    pub fn scrub(&self, step: Scrub) -> Result<Option<(Scrub, u64)>, Error> {
        let shared = self.shared();
        shared.check()?;
        if armed(Bug::ScrubReadsNothing) {
            return Ok(None);
        }
        shared.scrub(step).map_err(|error| shared.fail(error))
    }
}

impl Shared {
    fn scrub(&self, step: Scrub) -> Result<Option<(Scrub, u64)>, Error> {
        let blobs = &self.blobs;
        let bytes = STEP_BYTES as u64;
        let read = |path, at| {
            self.locked.disk.scrub(path, at, STEP_BYTES).map_err(|it| redb_error(path, it))
        };
        let next = match step {
            Scrub::Unread if self.pages.step(&self.path)? || blobs.pages.step(&blobs.path)? => step,
            Scrub::Unread => Scrub::Rows(0),
            Scrub::Rows(at) if read(&self.path, at)? => Scrub::Rows(at + bytes),
            Scrub::Rows(_) => Scrub::Blobs(0),
            Scrub::Blobs(at) if read(&blobs.path, at)? => Scrub::Blobs(at + bytes),
            Scrub::Blobs(_) => Scrub::Log(0),
            Scrub::Log(from) => {
                return Ok(self
                    .log
                    .scrub(from)?
                    .map(|(number, bytes)| (Scrub::Log(number + 1), bytes)));
            }
        };
        Ok(Some((next, bytes)))
    }

    /// Returns the damage that has caused `error`, or else `error` itself. After one failed read, redb
    /// gives all other callers only a generic I/O error.
    pub(super) fn explain(&self, error: Error) -> Error {
        let disk = &self.locked.disk;
        let error = disk
            .lost()
            .or_else(|| disk.damaged())
            .map_or(error, |(path, why)| Error::corrupt(&path, why));
        self.pages.explain(&self.path, self.blobs.pages.explain(&self.blobs.path, error))
    }
}
