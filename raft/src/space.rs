//! Room on the disks.
//!
//! A disk that is full ends its node, and two of three end the cluster. So a node whose disk is
//! almost full gives leadership away, and once that is so for a majority of the voters, no node takes
//! commands that add something to keep. What is left is for payments, cancellations and deadlines.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use firstcome_storage::reserve;

use crate::core::Core;
use crate::{admin, files};

/// How often a node looks at its disk.
const PERIOD: Duration = Duration::from_secs(2);

/// What this node knows about the disks.
pub(crate) struct Space {
    /// Bytes below which a disk is almost full.
    low_bytes: u64,
    free_bytes: AtomicU64,
    state_bytes: AtomicU64,
    is_low: AtomicBool,
    is_low_for_majority: AtomicBool,
}

impl Space {
    pub(crate) const fn new(low_bytes: u64) -> Self {
        Self {
            low_bytes,
            free_bytes: AtomicU64::new(u64::MAX),
            state_bytes: AtomicU64::new(0),
            is_low: AtomicBool::new(false),
            is_low_for_majority: AtomicBool::new(false),
        }
    }

    pub(crate) fn free_bytes(&self) -> u64 {
        self.free_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn state_bytes(&self) -> u64 {
        self.state_bytes.load(Ordering::Relaxed)
    }

    /// Whether the disk of this node is almost full.
    pub(crate) fn is_low(&self) -> bool {
        self.is_low.load(Ordering::Relaxed)
    }

    /// Whether the disks of a majority are, as far as known here.
    pub(crate) fn is_low_for_majority(&self) -> bool {
        self.is_low_for_majority.load(Ordering::Relaxed)
    }

    /// Takes how many of the other voters have a disk that is almost full.
    pub(crate) fn hear(&self, others: usize, voters: usize) {
        let all = others + usize::from(self.is_low());
        self.is_low_for_majority.store(all * 2 > voters, Ordering::Relaxed);
    }

    /// Takes a measurement; answers whether the verdict is another one. It ends with some more room
    /// than it begins with, so that it does not flicker.
    fn measure(&self, free_bytes: u64) -> bool {
        self.free_bytes.store(free_bytes, Ordering::Relaxed);
        let was_low = self.is_low();
        let limit = if was_low {
            self.low_bytes.saturating_add(self.low_bytes / 8)
        } else {
            self.low_bytes
        };
        let is_low = free_bytes < limit;
        self.is_low.store(is_low, Ordering::Relaxed);
        is_low != was_low
    }
}

/// Looks at the disk for as long as the node runs.
pub(crate) async fn run(core: Arc<Core>) {
    // Making the reserve keeps the disk busy, which a start needs for itself.
    let mut has_started = false;
    loop {
        let (disk, dir) = (Arc::clone(&core.options.disk), core.options.data_dir.clone());
        let (enough, state) = (core.space.low_bytes, core.state.clone());
        let measured = files::apart(move || {
            let Some(free) = disk.free_bytes(&dir)? else { return Ok(None) };
            // There is room for the reserve only beyond what is low.
            if has_started && free > enough.saturating_add(reserve::BYTES) {
                reserve::keep(&*disk, &dir)?;
            }
            Ok::<_, std::io::Error>(Some((free, state.file_bytes())))
        });
        match measured.await {
            Ok(Ok(Some((free, state_bytes)))) => {
                core.space.state_bytes.store(state_bytes, Ordering::Relaxed);
                take(&core, free);
            }
            Ok(Err(error)) => tracing::warn!(%error, "cannot see how full the disk is"),
            Ok(Ok(None)) | Err(_) => return,
        }
        if core.space.is_low() && core.leadership.is_leader() {
            // Refused if no other voter has more room.
            drop(admin::transfer(&core, None).await);
        }
        tokio::time::sleep(PERIOD).await;
        has_started = true;
    }
}

fn take(core: &Core, free_bytes: u64) {
    if !core.space.measure(free_bytes) {
        return;
    }
    let (free_mib, low_mib) = (free_bytes >> 20, core.space.low_bytes >> 20);
    if core.space.is_low() {
        tracing::warn!(
            free_mib,
            low_mib,
            "the disk is almost full: make room; this node gives leadership away"
        );
    } else {
        tracing::info!(free_mib, "the disk has room again");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_low_until_there_is_some_more_room() {
        let space = Space::new(800);
        assert!(!space.measure(800) && !space.is_low());
        assert!(space.measure(799) && space.is_low());
        assert!(!space.measure(850) && space.is_low(), "it does not flicker");
        assert!(space.measure(900) && !space.is_low());
    }

    #[test]
    fn only_a_majority_of_full_disks_stops_new_orders() {
        let space = Space::new(800);
        let is_low = |others, voters| {
            space.hear(others, voters);
            space.is_low_for_majority()
        };
        assert!(!is_low(1, 3));
        assert!(is_low(2, 3));
        space.measure(1);
        assert!(!is_low(0, 3));
        assert!(is_low(1, 3) && is_low(0, 1));
    }
}
