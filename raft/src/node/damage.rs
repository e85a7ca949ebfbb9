//! The methods of `Node` that deal with damaged or outdated data.

use firstcome_storage::Error;
use futures_util::future::BoxFuture;

use super::Node;
use crate::integrity::leave;
use crate::interface::mode::{Activity, Mode};
use crate::interface::status::DiskReport;
use crate::monitor::report;
use crate::recovery::damage::DamageRecord;

impl Node {
    /// Records any damage and tells the peers of it; call this after [`Self::failed`]. Returns whether
    /// the process should start over instead of exiting, because the next start will repair the node.
    pub fn prepare_repair(&self) -> BoxFuture<'_, bool> {
        Box::pin(leave::after_failure(&self.core))
    }

    /// Returns a description of the damage that this node has repaired, once it has rejoined and, if it
    /// was a voter, is one again. Keeps returning it until [`Self::close_repair`] is called, even after
    /// a restart, so that the mail that reports the repair is not lost.
    pub fn finished_repair(&self) -> Option<String> {
        let reason = self.core.health.repair.lock().clone()?;
        if self.is_in(Mode::Repairing) || !self.may(Activity::Serve) {
            return None;
        }
        Some(reason)
    }

    /// Deletes the record of a finished repair. Waits for the disk.
    pub fn close_repair(&self) -> Result<(), Error> {
        let mut repair = self.core.health.repair.lock();
        let options = &self.core.options;
        // Keep the record after a fatal error, because it may now describe new damage.
        if repair.is_some() && self.core.fatal.first().is_none() {
            DamageRecord::remove(&*options.disk, &options.data_dir)?;
            *repair = None;
            tracing::info!("repair: finished");
        }
        Ok(())
    }

    /// Returns how many gaps this process has left in its log archive. When a backup from before a gap
    /// is restored, the archived log can be replayed only up to that gap.
    pub fn archive_gaps(&self) -> u64 {
        self.core.log_archive.gaps()
    }

    /// Asks the members about their scrubs and repairs. Omits those that do not respond.
    pub fn poll_disks(&self) -> BoxFuture<'_, Vec<(String, DiskReport)>> {
        Box::pin(report::disks(&self.core))
    }
}
