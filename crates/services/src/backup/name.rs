//! The names of scheduled backups, and which of them are kept.
//!
//! A backup is `NODE.TIME.backup`, or `NODE.TIME.INCARNATION.backup` once its cluster was restored or
//! recovered. An earlier incarnation has another history, so its backups protect nothing that was
//! decided since, however new they are.

use std::time::Duration;

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;

/// One backup of a node. Sorts oldest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct BackupId {
    pub(super) incarnation: u32,
    pub(super) time: Millis,
}

impl BackupId {
    /// Sorts by time, and has no colon, which some file systems refuse.
    pub(super) fn name(self, node: &str) -> String {
        let time = rfc3339::format(self.time).replace(':', "-");
        match self.incarnation {
            0 => format!("{node}.{time}.backup"),
            incarnation => format!("{node}.{time}.{incarnation}.backup"),
        }
    }

    /// `None` unless it names a backup of this node.
    pub(super) fn parse(node: &str, name: &str) -> Option<Self> {
        let middle = name.strip_prefix(node)?.strip_prefix('.')?.strip_suffix(".backup")?;
        let (time, incarnation) = middle.split_once("Z.").unwrap_or((middle, "0"));
        let (day, clock) = time.trim_end_matches('Z').split_once('T')?;
        let time = rfc3339::parse(&format!("{day}T{}Z", clock.replace('-', ":")))?;
        let id = Self { incarnation: incarnation.parse().ok()?, time };
        (id.name(node) == name).then_some(id)
    }
}

/// The age of an incarnation's newest backup. `None` if it has none, or if its time is in the future.
pub(super) fn newest_age(all: &[BackupId], incarnation: u32, now: Millis) -> Option<Duration> {
    let newest = all.iter().filter(|id| id.incarnation == incarnation).max()?;
    u64::try_from(now.get() - newest.time.get()).ok().map(Duration::from_millis)
}

/// The backups to remove so that `keep` are left. `saved` stays, whatever times the others claim. So do
/// those of later incarnations, which an old node that still runs must not touch.
pub(super) fn surplus(mut all: Vec<BackupId>, saved: BackupId, keep: u64) -> Vec<BackupId> {
    all.retain(|id| *id != saved && id.incarnation <= saved.incarnation);
    all.sort();
    let others = usize::try_from(keep.saturating_sub(1)).unwrap_or(usize::MAX);
    all.truncate(all.len().saturating_sub(others));
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(incarnation: u32, ms: i64) -> BackupId {
        BackupId { incarnation, time: Millis::new(ms) }
    }

    #[test]
    fn names_with_and_without_an_incarnation_are_recognised() {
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
    fn only_a_past_backup_of_this_incarnation_puts_off_the_next() {
        let all = [id(0, 6), id(7, 5), id(7, 1)];
        let age = |incarnation, now| newest_age(&all, incarnation, Millis::new(now));
        assert_eq!(age(7, 7), Some(Duration::from_millis(2)));
        assert_eq!(age(7, 4), None, "it is in the future");
        assert_eq!(age(9, 7), None, "the cluster was restored since");
    }

    #[test]
    fn the_oldest_backups_are_surplus() {
        let all = vec![id(0, 4), id(0, 2), id(0, 3), id(0, 1)];
        assert_eq!(surplus(all.clone(), id(0, 4), 4), []);
        assert_eq!(surplus(all.clone(), id(0, 4), 2), [id(0, 1), id(0, 2)]);
        let left_over = surplus(all, id(0, 3), 1);
        assert_eq!(left_over, [id(0, 1), id(0, 2), id(0, 4)], "the clock went back");
    }

    #[test]
    fn each_backup_of_a_new_incarnation_replaces_one_of_the_old() {
        let all = vec![id(0, 8), id(0, 9), id(7, 1), id(7, 2)];
        assert_eq!(surplus(all.clone(), id(7, 2), 3), [id(0, 8)]);
        assert_eq!(surplus(all, id(0, 9), 1), [id(0, 8)], "an old node still runs");
    }
}
