//! One open segment file, read and written as plain bytes.

use std::path::PathBuf;
use std::sync::Arc;

use super::frame;
use crate::disk::DiskFile;
use crate::error::Error;

static ZEROS: [u8; 64 * 1024] = [0; 64 * 1024];

/// One file of the log.
#[derive(Debug)]
pub(crate) struct Segment {
    pub(crate) number: u64,
    pub(crate) path: PathBuf,
    pub(super) file: Arc<dyn DiskFile>,
}

impl Segment {
    pub(crate) fn read(&self, offset: u64, len: usize) -> Result<Vec<u8>, Error> {
        let mut bytes = vec![0; len];
        self.file.read_at(offset, &mut bytes).map_err(|error| match error.kind() {
            std::io::ErrorKind::UnexpectedEof => {
                Error::corrupt(&self.path, "the file was cut short")
            }
            _ => Error::io(&self.path, error),
        })?;
        Ok(bytes)
    }

    /// Verifies the segment's frames, bypassing the kernel's cache, and returns the offset of the first
    /// damaged one. A finished segment must be valid up to its closing frame. A segment that is still
    /// being written must be valid up to the offset `end`.
    pub(crate) fn first_damage(&self, end: Option<u64>) -> Result<Option<u64>, Error> {
        self.file.evict(0, self.size());
        let bytes = self.read_all()?;
        let mut at = 0;
        while end.is_none_or(|end| frame::to_u64(at) < end) {
            let frame::FrameLookup::Frame { payload, next, .. } =
                frame::find(&bytes, at, self.number)
            else {
                return Ok(Some(frame::to_u64(at)));
            };
            if frame::is_seal(payload) {
                break;
            }
            at = next;
        }
        Ok(None)
    }

    /// Returns the segment file's size in bytes, or 0 if that cannot be read.
    pub(crate) fn size(&self) -> u64 {
        self.file.len().unwrap_or(0)
    }

    pub(super) fn read_all(&self) -> Result<Vec<u8>, Error> {
        let len = self.file.len().map_err(|error| Error::io(&self.path, error))?;
        self.read(0, usize::try_from(len).unwrap_or(usize::MAX))
    }

    pub(super) fn write(&self, offset: u64, bytes: &[u8]) -> Result<(), Error> {
        self.file.write_at(offset, bytes).map_err(|error| Error::io(&self.path, error))
    }

    pub(super) fn sync(&self) -> Result<(), Error> {
        self.file.sync().map_err(|error| Error::io(&self.path, error))
    }

    pub(super) fn zero(&self, mut offset: u64, end: u64) -> Result<(), Error> {
        while offset < end {
            let len = usize::try_from(end - offset).unwrap_or(usize::MAX).min(ZEROS.len());
            self.write(offset, ZEROS.get(..len).unwrap_or_default())?;
            offset += frame::to_u64(len);
        }
        Ok(())
    }
}
