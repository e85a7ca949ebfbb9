//! The file `quorum`, which records when this node last saw a quorum.
//!
//! It holds that time in milliseconds since 1970, followed by its bitwise complement, each as 8
//! big-endian bytes. The file is overwritten in place, so a crash may tear it. If the two halves do not
//! match, the file is ignored.

use std::io;
use std::sync::Arc;

use firstcome_domain::Millis;

use crate::dir::{DataDir, LockedDir};
use crate::disk::Disk as _;

const FILE: &str = "quorum";

/// A handle to the file that records when this node last saw a quorum.
#[derive(Debug)]
pub struct QuorumFile {
    locked: Arc<LockedDir>,
}

impl QuorumFile {
    /// Returns a handle to the file that records the last contact with a quorum. The file need not
    /// exist yet.
    pub fn of(dir: &DataDir) -> Self {
        Self { locked: Arc::clone(dir.locked()) }
    }

    /// Returns the saved time of the last contact with a quorum, or `None` if the file is missing
    /// or damaged.
    pub fn read(&self) -> Option<Millis> {
        let bytes = self.locked.disk.read(&self.locked.file(FILE)).ok()?;
        let (at, rest) = bytes.split_first_chunk()?;
        let at = i64::from_be_bytes(*at);
        let check = i64::from_be_bytes(rest.try_into().ok()?);
        if check != !at {
            return None;
        }
        Some(Millis::new(at))
    }

    /// Durably saves `at` as the time of the last contact with a quorum. A failure is only logged:
    /// at worst, a buyer loses a few seconds of the payment deadline.
    pub fn write(&self, at: Millis) {
        let path = self.locked.file(FILE);
        let write = || -> io::Result<()> {
            let disk = &self.locked.disk;
            let (file, is_new) = match disk.open(&path) {
                Ok(file) => (file, false),
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    (disk.create(&path)?, true)
                }
                Err(error) => return Err(error),
            };
            let bytes = [at.get().to_be_bytes(), (!at.get()).to_be_bytes()].concat();
            file.write_at(0, &bytes)?;
            file.sync()?;
            if is_new { disk.sync_dir(&self.locked.path) } else { Ok(()) }
        };
        if let Err(error) = write() {
            tracing::warn!(file = %path.display(), %error, "cannot note that there is a majority");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dir::{Identity, IdentityState};

    #[test]
    fn the_quorum_timestamp_round_trips_and_a_damaged_one_reads_as_none() {
        let here = tempfile::tempdir().unwrap();
        let identity = Identity {
            format: crate::dir::FORMAT,
            cluster_uuid: "6a1c0000-0000-4000-8000-000000000001".into(),
            incarnation: 1,
            node_id: 1,
            name: "n1".into(),
            state: IdentityState::Active,
            first_level: None,
        };
        let dir = DataDir::create(here.path(), &identity).unwrap();
        let note = QuorumFile::of(&dir);
        assert_eq!(note.read(), None);
        for at in [1_700_000_000_000, 5] {
            note.write(Millis::new(at));
            assert_eq!(note.read(), Some(Millis::new(at)));
        }
        let mut bytes = std::fs::read(here.path().join(FILE)).unwrap();
        bytes[3] ^= 1;
        std::fs::write(here.path().join(FILE), &bytes).unwrap();
        assert_eq!(note.read(), None);
        std::fs::write(here.path().join(FILE), &bytes[..9]).unwrap();
        assert_eq!(note.read(), None);
    }
}
