//! The log archive of a running node, and restoring to a point in it.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::backup::backup;
use crate::support::cluster::until;
use crate::support::process::{Running, code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

/// A node that archives and purges as soon as it can, with a backup from its start.
struct Shop {
    _node: Running,
    address: String,
    here: tempfile::TempDir,
}

impl Shop {
    fn start(more: &[&str]) -> Self {
        let here = tempfile::tempdir().expect("a directory");
        // A symlink stands in for a mounted volume.
        fs::create_dir(here.path().join("archive")).expect("a directory");
        mount(here.path(), "archive");
        let settings = [
            "--set=backup.archive_dir=mount",
            "--set=backup.archive_every=100ms",
            "--set=snapshot.interval=100ms",
            "--set=snapshot.retain_entries=0",
            "--set=storage.checkpoint_interval=10ms",
            "--set=disk.low=1MiB",
        ];
        let (node, address, _) =
            serving(firstcome(here.path(), &[SERVE, &settings, more].concat()));
        let shop = Self { _node: node, address, here };
        shop.write();
        shop.ask("backup save base");
        shop
    }

    fn ask(&self, line: &str) -> Value {
        let url = format!("--url=http://{}", self.address);
        let words: Vec<_> = line.split(' ').chain(["--json", &url]).collect();
        let output = run(self.here.path(), &words);
        assert_eq!(code(&output), 0, "{line}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_str(&stdout(&output)).expect("JSON")
    }

    /// Changes something, and returns revision, log time and state hash after it.
    fn write(&self) -> Value {
        self.ask("product create --name Lamp --price 15000KRW");
        self.ask("backup save now")
    }

    /// Restores the first backup to a directory that is removed again.
    fn restore(&self, target: &[&str]) -> (i32, String) {
        let restore = ["restore", "base", "--archive=archive", "--data-dir=new", "--json"];
        let (exit, shown) = backup(self.here.path(), &[&restore, target].concat());
        assert_eq!(fs::remove_dir_all(self.here.path().join("new")).is_ok(), exit == 0, "{shown}");
        (exit, shown)
    }

    #[track_caller]
    fn reaches(&self, target: &[&str], point: &Value) {
        let (exit, shown) = self.restore(target);
        assert_eq!(exit, 0, "{shown}");
        assert_eq!(serde_json::from_str::<Value>(&shown).expect("JSON")["hash"], point["hash"]);
    }

    #[track_caller]
    fn refuses(&self, target: &[&str], exit: i32, says: &str) {
        let (ended, shown) = self.restore(target);
        assert_eq!((ended, shown.contains(says)), (exit, true), "{shown}");
    }

    /// Waits until `point` is archived, and returns the file that holds it.
    fn archived(&self, point: &Value) -> PathBuf {
        until("it is archived", || self.file_with(point))
    }

    fn file_with(&self, point: &Value) -> Option<PathBuf> {
        let folder = fs::read_dir(self.here.path().join("archive")).ok()?.flatten().next()?;
        fs::read_dir(folder.path()).ok()?.flatten().find_map(|file| {
            let name = file.file_name().into_string().ok()?;
            let mut ends = name.split('-').flat_map(str::parse::<u64>);
            (ends.next()?..=ends.next()?).contains(&revision(point)).then(|| file.path())
        })
    }

    fn purged(&self) -> u64 {
        let dump = self.ask("debug dump");
        let mut samples = dump["metrics"].as_array().expect("metrics").iter();
        let purged =
            samples.find_map(|it| it.as_str()?.strip_prefix("firstcome_raft_purged_index "));
        purged.expect("the metric").parse().expect("a number")
    }

    /// Breaks or repairs the archive, and waits until the alarm says so.
    fn set_broken(&self, is_broken: bool) {
        mount(self.here.path(), if is_broken { "/dev/null" } else { "archive" });
        let is_raised = || self.ask("alarm list").to_string().contains("archive_stale");
        until("the alarm follows", || (is_raised() == is_broken).then_some(()));
    }

    fn write_until_purged(&self, point: &Value) {
        until("the log is purged", || {
            self.write();
            (self.purged() >= revision(point)).then_some(())
        });
    }
}

fn mount(here: &Path, target: &str) {
    std::os::unix::fs::symlink(target, here.join("link")).expect("a link");
    fs::rename(here.join("link"), here.join("mount")).expect("its name");
}

fn revision(point: &Value) -> u64 {
    point["revision"].as_u64().expect("a revision")
}

#[test]
fn a_point_in_time_restore_stops_at_the_requested_revision_or_time_or_fails_with_the_reason() {
    let shop = Shop::start(&[]);
    let points = [shop.write(), shop.write(), shop.write()];
    let file = shop.archived(&points[2]);
    shop.reaches(&["--to-revision", &points[0]["revision"].to_string()], &points[0]);
    shop.reaches(&["--to-time", points[1]["log_time"].as_str().expect("a time")], &points[1]);
    shop.reaches(&[], &points[2]);
    shop.refuses(&["--to-time=2001-01-01T00:00:00Z"], 1, "use an older backup");
    shop.refuses(&["--to-time=2999-01-01T00:00:00Z"], 1, "the archive ends at revision");

    let whole = fs::read(&file).expect("the file");
    fs::write(&file, &whole[..whole.len() - 1]).expect("the file");
    shop.refuses(&[], 65, ".log is damaged: its checksum does not match");
}

#[test]
fn the_log_is_not_purged_while_archiving_fails() {
    let shop = Shop::start(&[]);
    shop.set_broken(true);
    let first = shop.write();
    for _ in 0..5 {
        shop.write();
        shop.ask("cluster snapshot");
    }
    assert!(shop.purged() < revision(&first));
    shop.set_broken(false);
    shop.write_until_purged(&first);
    let last = shop.write();
    shop.archived(&last);
    shop.reaches(&[], &last);
}

#[test]
fn a_log_purge_forced_by_the_archive_backlog_limit_leaves_a_gap_that_a_restore_reports() {
    let shop =
        Shop::start(&["--set=backup.archive_backlog=1KiB", "--set=snapshot.retain_entries=3"]);
    shop.set_broken(true);
    shop.write_until_purged(&shop.write());
    shop.set_broken(false);
    shop.archived(&shop.write());
    shop.refuses(&[], 1, "the archive has a gap between revisions");
}
