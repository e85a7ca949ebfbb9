//! The archive with gaps, damage and age.

use std::fs;

use bytes::Bytes;

use super::*;
use crate::dir::IdentityState;
use crate::log::Entry;
use crate::state::StateHash;

/// A node that has archived these ranges, each at the time of its last revision.
fn node(dir: &Path, name: &str, incarnation: u32, ranges: &[(u32, u32)]) -> ArchiveWriter {
    let cluster_uuid = "c".to_owned();
    let name = name.to_owned();
    let state = IdentityState::Active;
    let identity = Identity {
        format: 1,
        cluster_uuid,
        incarnation,
        node_id: 1,
        name,
        state,
        first_level: None,
    };
    let writer = ArchiveWriter::new(dir, &identity, 0);
    assert_eq!(writer.resume().unwrap(), None);
    for &(first, last) in ranges {
        let entry = |index: u32| Entry { index: index.into(), bytes: index.to_string().into() };
        let entries = (first..=last).map(entry).collect();
        let batch = Batch { entries, hash: Some(StateHash(u128::MAX)) };
        writer.write(&batch, Millis::new(last.into()), None).unwrap();
    }
    writer
}

fn read(dir: &Path, revision: u64) -> Result<Vec<Bytes>, Error> {
    let batch = Archive::open(dir, "c", 1, None)?.unwrap().read(revision)?;
    Ok(batch.into_iter().flat_map(|batch| batch.entries).map(|entry| entry.bytes).collect())
}

#[test]
fn a_log_gap_is_filled_from_the_archive_of_another_node_but_not_of_another_cluster_incarnation() {
    let here = tempfile::tempdir().unwrap();
    node(here.path(), "n1", 1, &[(1, 2), (6, 7)]);
    node(here.path(), "n1", 10, &[(1, 9)]);
    assert!(read(here.path(), 3).unwrap().is_empty());
    let archive = Archive::open(here.path(), "c", 1, None).unwrap().unwrap();
    assert_eq!([3, 8].map(|missing| archive.resumes_after(missing)), [Some(6), None]);
    node(here.path(), "n2", 1, &[(2, 5)]);
    assert_eq!(read(here.path(), 3).unwrap(), ["3", "4", "5"]);
}

#[test]
fn any_truncation_or_bit_flip_is_detected_and_an_intact_copy_is_used_instead() {
    let here = tempfile::tempdir().unwrap();
    let file = |writer: ArchiveWriter| files(&writer.folder).unwrap().remove(0).path;
    let own = file(node(here.path(), "n1", 1, &[(1, 2)]));
    let whole = fs::read(&own).unwrap();
    let is_refused = |bytes: &[u8]| {
        fs::write(&own, bytes).unwrap();
        matches!(read(here.path(), 1), Err(Error::Corrupt { path, .. }) if path == own)
    };
    for at in 0..whole.len() {
        let mut flipped = whole.clone();
        flipped[at] ^= 1;
        assert!(is_refused(&flipped) && is_refused(&whole[..at]), "byte {at}");
    }
    assert!(is_refused(&fs::read(file(node(here.path(), "n1", 2, &[(1, 2)]))).unwrap()));
    node(here.path(), "n2", 1, &[(1, 2)]);
    assert_eq!(read(here.path(), 1).unwrap(), ["1", "2"]);
}

#[test]
fn reading_the_log_archive_continues_past_gaps_and_damaged_files() {
    let here = tempfile::tempdir().unwrap();
    let writer = node(here.path(), "n1", 2, &[(1, 2), (5, 6), (7, 8), (9, 9)]);
    node(here.path(), "n2", 2, &[(2, 3)]);
    for (incarnation, last) in [(1, 50), (10, 70), (3, 60)] {
        node(here.path(), "n.1", incarnation, &[(40, last)]);
    }
    fs::write(&files(&writer.folder).unwrap()[2].path, "damaged").unwrap();
    let archive = Archive::open(here.path(), "c", 2, None).unwrap().unwrap();
    let indexes = |batch: Batch| batch.entries.iter().map(|entry| entry.index).collect();
    let read: Vec<Option<Vec<u64>>> = archive.batches(2).map(|it| it.ok().map(indexes)).collect();
    assert_eq!(read, [Some(vec![2, 3]), Some(vec![5, 6]), None, Some(vec![9])]);
    assert_eq!([1, 4, 6].map(|from| archive.first_missing(from)), [4, 4, 10]);
    assert!(archive.check().is_err());
    let newest: Vec<_> = archive.successors().iter().filter_map(Archive::newest).collect();
    assert_eq!(newest, [60, 70].map(Millis::new));
}

/// A deposed leader may upload a short file after its successor has uploaded a longer one.
#[test]
fn archive_files_with_overlapping_revision_ranges_are_read_without_gaps_or_duplicates() {
    let here = tempfile::tempdir().unwrap();
    node(here.path(), "log", 1, &[(1, 9), (2, 3), (4, 5), (8, 11)]);
    assert_eq!(read(here.path(), 6).unwrap(), ["6", "7", "8", "9"]);
    let archive = Archive::open(here.path(), "c", 1, None).unwrap().unwrap();
    assert_eq!((archive.first_missing(1), archive.last_revision()), (12, Some(11)));
}

#[test]
fn pruning_deletes_archive_files_older_than_the_cutoff_but_always_keeps_the_newest() {
    let here = tempfile::tempdir().unwrap();
    let writer = node(here.path(), "n1", 1, &[(1, 2), (3, 4), (5, 6)]);
    writer.prune(Millis::new(4)).unwrap();
    assert_eq!([1, 3].map(|from| read(here.path(), from).unwrap().len()), [0, 2]);
    writer.prune(Millis::MAX).unwrap();
    assert_eq!(writer.resume().unwrap(), Some(6));
}

#[test]
fn if_two_writers_archived_overlapping_revisions_the_later_writers_entries_are_read() {
    firstcome_fault::install_for_prove();
    let here = tempfile::tempdir().unwrap();
    let folder = here.path().join("c.1.log");
    fs::create_dir(&folder).unwrap();
    let upload = |revisions: std::ops::RangeInclusive<u64>, number: u64| {
        let entry = |index| Entry { index, bytes: format!("{index} by {number}").into() };
        let batch = Batch { entries: revisions.map(entry).collect(), hash: None };
        let (name, bytes) = batch.encode("c.1", Millis::new(5), None).unwrap().unwrap();
        let writer = (number > 0).then_some(Writer { number, id: 0xab });
        let name = FileName { writer, digest: writer.map(|_| digest(&batch.entries)), ..name };
        assert_eq!(FileName::parse(&name.to_string()).as_ref(), Some(&name));
        fs::write(folder.join(name.to_string()), bytes).unwrap();
    };
    upload(1..=1, 0);
    upload(2..=2, 9);
    upload(3..=3, 9);
    upload(4..=8, 9);
    upload(3..=4, 10);
    let archive = Archive::open(here.path(), "c", 1, None).unwrap().unwrap();
    let entries = archive.batches(1).flat_map(|batch| batch.unwrap().entries);
    let entries: Vec<Bytes> = entries.map(|entry| entry.bytes).collect();
    assert_eq!(entries, ["1 by 0", "2 by 9", "3 by 10", "4 by 10"]);
}
