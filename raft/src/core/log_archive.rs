//! The progress of the log archive. [`crate::recovery::log_archive`] keeps it up to date.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// A write that takes this long is stuck, as on a network disk that has gone away.
const STUCK_AFTER: Duration = Duration::from_mins(1);

/// The progress of this node's log archive.
#[derive(Default)]
pub(crate) struct LogArchive {
    progress: Mutex<Progress>,
    /// Held while archive files are written, because a periodic write may still be running when the
    /// final one starts at shutdown.
    pub(crate) writing: Mutex<()>,
}

#[derive(Default)]
struct Progress {
    archived: u64,
    gaps: u64,
    busy_since: Option<Instant>,
    error: Option<String>,
}

impl LogArchive {
    /// Returns why the log archive is falling behind, or `None` if it is keeping up.
    pub(crate) fn problem(&self) -> Option<String> {
        let progress = self.progress.lock();
        let is_stuck = progress.busy_since.is_some_and(|since| since.elapsed() > STUCK_AFTER);
        if is_stuck {
            Some("the directory does not respond".into())
        } else {
            progress.error.clone()
        }
    }

    pub(crate) fn archived(&self) -> u64 {
        self.progress.lock().archived
    }

    /// Returns how many gaps this process has left in the archive.
    pub(crate) fn gaps(&self) -> u64 {
        self.progress.lock().gaps
    }

    pub(crate) fn count_gap(&self) {
        self.progress.lock().gaps += 1;
    }

    pub(crate) fn begin_round(&self) {
        self.progress.lock().busy_since = Some(Instant::now());
    }

    pub(crate) fn end_round(&self, error: Option<String>) {
        let mut progress = self.progress.lock();
        (progress.error, progress.busy_since) = (error, None);
    }

    pub(crate) fn advance(&self, archived: u64) {
        let mut progress = self.progress.lock();
        (progress.archived, progress.busy_since) = (archived, Some(Instant::now()));
    }
}
