//! The file names of scheduled backups.
//!
//! A backup is named `NODE.TIME.backup`, or `NODE.TIME.INCARNATION.backup` once its cluster was restored
//! or recovered. Each restore or recovery starts a new incarnation. A backup of an earlier incarnation
//! contains none of the current one's changes, however recent its time is.

use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;

/// One backup of a node. Sorts oldest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct BackupId {
    /// The incarnation of the cluster that the backup belongs to. Each restore or recovery starts a new
    /// one.
    pub incarnation: u32,
    /// The time at which the backup was made, according to the Raft log's clock.
    pub time: Millis,
}

impl BackupId {
    /// Returns this backup's file name: `NODE.TIME.backup`, or `NODE.TIME.INCARNATION.backup` after
    /// a restore or recovery. The names sort by time and have no colons, which some file systems
    /// refuse.
    pub(super) fn name(self, node: &str) -> String {
        let time = rfc3339::format(self.time).replace(':', "-");
        match self.incarnation {
            0 => format!("{node}.{time}.backup"),
            incarnation => format!("{node}.{time}.{incarnation}.backup"),
        }
    }

    /// Parses a backup's file name. Returns `None` unless it names a backup of `node`.
    pub(super) fn parse(node: &str, name: &str) -> Option<Self> {
        let middle = name.strip_prefix(node)?.strip_prefix('.')?.strip_suffix(".backup")?;
        let (time, incarnation) = middle.split_once("Z.").unwrap_or((middle, "0"));
        let (day, clock) = time.trim_end_matches('Z').split_once('T')?;
        let time = rfc3339::parse(&format!("{day}T{}Z", clock.replace('-', ":")))?;
        let id = Self { incarnation: incarnation.parse().ok()?, time };
        if id.name(node) != name {
            return None;
        }
        Some(id)
    }

    /// Parses the file name of any node's backup. A node's name may have dots.
    pub(super) fn parse_any(name: &str) -> Option<Self> {
        name.match_indices('.').find_map(|(end, _)| Self::parse(&name[..end], name))
    }
}

/// Returns the age of the newest backup from this `incarnation` of the cluster, a number that
/// changes with each restore or recovery. Returns `None` if there is no such backup, or its time is
/// in the future.
pub(super) fn newest_age(all: &[BackupId], incarnation: u32, now: Millis) -> Option<Duration> {
    let newest = all.iter().filter(|id| id.incarnation == incarnation).max()?;
    u64::try_from(now.get() - newest.time.get()).ok().map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(incarnation: u32, ms: i64) -> BackupId {
        BackupId { incarnation, time: Millis::new(ms) }
    }

    #[test]
    fn backup_file_names_round_trip_with_and_without_a_restore_generation_number() {
        for (id, name) in [
            (id(0, 1500), "n1.1970-01-01T00-00-01.500Z.backup"),
            (id(1_800_000_000, 1500), "n1.1970-01-01T00-00-01.500Z.1800000000.backup"),
        ] {
            assert_eq!((&*id.name("n1"), BackupId::parse("n1", name)), (name, Some(id)));
        }
        for other in [
            "n1.eu.2026-01-01T00-00-00.000Z.backup",
            "n10.2026-01-01T00-00-00.000Z.backup",
            "n1.2026-01-01T00-00-00.000Z.copy.backup",
            "n1.2026-01-01T00-00-00.000Z.0.backup",
            "n1.part",
        ] {
            assert_eq!(BackupId::parse("n1", other), None, "{other}");
        }
    }

    #[test]
    fn the_age_of_the_last_backup_ignores_future_dated_backups_and_those_from_before_a_restore() {
        let all = [id(0, 6), id(7, 5), id(7, 1)];
        let age = |incarnation, now| newest_age(&all, incarnation, Millis::new(now));
        assert_eq!(age(7, 7), Some(Duration::from_millis(2)));
        assert_eq!(age(7, 4), None, "it is in the future");
        assert_eq!(age(9, 7), None, "the cluster was restored since");
    }
}
