//! Pictures, whose bytes are in `blobs.redb`: they are intact after any crash and any snapshot, and
//! deleted pictures leave nothing behind.

use firstcome_domain::command::{ImageAdd, ImageChunkPut, ImageRemove};
use firstcome_domain::image::{
    CHUNK_BYTES, ChunkBytes, Image, ImageChunk, ImageFormat, ImageUpload,
};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Action, Command, ImageId, Outcome, Refusal, View as _};
use firstcome_sim_disk::Policy;
use firstcome_storage::{DataDir, Error, Log, State};
use redb::{ReadableDatabase as _, ReadableTableMetadata as _};

use crate::apply::Store;
use crate::contents::contents;
use crate::inspect::inspect;
use crate::shop::{LOG, STATE, by_staff, committed, file, meta, raise, sim_path, tick};
use crate::snapshot::{chunks, copy_to};

const MINUTE: i64 = 60_000;

/// Returns a chunk of picture `n`, filled with the byte `n`. Chunk 0 is full, and others are short.
fn chunk(n: u8, number: u8) -> ImageChunk {
    let bytes = ChunkBytes(vec![n; if number == 0 { CHUNK_BYTES } else { 10 }]);
    ImageChunk { image: ImageId::new(n.into()), number, bytes }
}

fn put(n: u8, number: u8) -> Command {
    by_staff(Action::ImageChunkPut(ImageChunkPut { chunk: chunk(n, number) }))
}

fn add(n: u8) -> Command {
    let id = ImageId::new(n.into());
    let bytes = u32::try_from(CHUNK_BYTES + 10).unwrap();
    by_staff(Action::ImageAdd(ImageAdd {
        id,
        format: ImageFormat::Png,
        bytes,
        width: 1,
        height: 1,
    }))
}

fn remove(n: u8) -> Command {
    by_staff(Action::ImageRemove(ImageRemove { id: ImageId::new(n.into()) }))
}

fn decide(store: &Store, now: i64, command: Command) -> Outcome {
    let revision = store.state.applied().index() + 1;
    let decided = store.state.apply(&[committed(revision, now, Some(command))], meta(revision));
    decided.unwrap()[0].outcome().unwrap()
}

fn upload(store: &Store, n: u8) {
    for command in [put(n, 1), put(n, 0), add(n)] {
        assert!(matches!(decide(store, 0, command), Outcome::Done(_)));
    }
}

fn with_pictures(pictures: &[u8]) -> Store {
    let store = Store::new();
    decide(&store, 0, raise(Level::SECOND));
    for n in pictures {
        upload(&store, *n);
    }
    store.state.checkpoint().unwrap();
    store
}

/// How many blobs the file has after the next checkpoint, whether or not a row names them.
fn stored(store: &Store) -> u64 {
    store.state.checkpoint().unwrap();
    let Ok(bytes) = store.disk.bytes_of(&file("blobs.redb")) else { return 0 };
    let copy = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(copy.path(), bytes).unwrap();
    let db = redb::Database::open(copy.path()).unwrap();
    let blobs =
        db.begin_read().unwrap().open_table(redb::TableDefinition::<&[u8], &[u8]>::new("blobs"));
    blobs.map_or(0, |blobs| blobs.len().unwrap())
}

#[test]
fn a_crash_at_any_point_leaves_no_partial_images_and_no_orphaned_blobs() {
    let store = with_pictures(&[]);
    let first = store.disk.journal_len();
    let mut states = vec![contents(&store.state)];
    upload(&store, 1);
    store.state.checkpoint().unwrap();
    states.push(contents(&store.state));
    decide(&store, 0, remove(1));
    upload(&store, 2);
    store.state.checkpoint().unwrap();
    states.push(contents(&store.state));
    let mut point = store.disk.crash_points();
    let mut seen = [false; 3];
    while point.step() {
        if point.at() < first {
            continue;
        }
        for policy in [Policy::KeepSome(point.at() as u64), Policy::HoldNames] {
            let after = Store::on(point.crash(policy));
            let found = contents(&after.state);
            let which = states.iter().position(|state| *state == found);
            seen[which.unwrap_or_else(|| panic!("call {}, {policy:?}", point.at()))] = true;
            assert_eq!(stored(&after), found.count::<ImageChunk>() as u64, "call {}", point.at());
        }
    }
    assert_eq!(seen, [true; 3]);
}

#[test]
fn installing_a_snapshot_replaces_all_pictures_with_those_of_the_sender() {
    let sender = with_pictures(&[1, 2, 3]);
    let receiver = with_pictures(&[3, 4]);
    // An abandoned snapshot transfer leaves no blobs behind.
    let mut writer = receiver.state.receive().unwrap();
    writer.write_chunk(&chunks(sender.state.snapshot().unwrap())[0]).unwrap();
    assert_eq!(stored(&receiver), 8, "a checkpoint leaves what is being received");
    drop(writer);
    assert_eq!(stored(&receiver), 4);

    let before = receiver.state.view().unwrap();
    copy_to(&sender.state, &receiver.state);
    assert_eq!(stored(&receiver), 6);
    assert_eq!(*before.get::<ImageChunk>((ImageId::new(4), 0)).unwrap(), chunk(4, 0));
    drop(before);
    let receiver = receiver.reopened();
    assert_eq!(contents(&receiver.state), contents(&sender.state));
    assert_eq!(inspect(&receiver.disk.copy()).unwrap().check().unwrap(), vec![]);
}

#[test]
fn an_incomplete_upload_cannot_be_used_and_is_deleted_after_ten_minutes() {
    let store = with_pictures(&[1]);
    decide(&store, 0, put(2, 0));
    assert_eq!(decide(&store, 0, add(2)), Outcome::Refused(Refusal::ImageIncomplete));
    decide(&store, 9 * MINUTE, tick());
    assert_eq!(stored(&store), 3);
    decide(&store, 10 * MINUTE, tick());
    assert_eq!(stored(&store), 2);
    let left = contents(&store.state);
    assert_eq!((left.count::<Image>(), left.count::<ImageUpload>()), (1, 0));
}

#[test]
fn a_damaged_or_missing_blob_is_never_served() {
    let store = with_pictures(&[7]);
    let damaged = store.disk.copy();
    let missing = store.disk.copy();
    let flip = |bytes: &mut Vec<u8>| {
        let at = bytes.chunks(1024).position(|it| it == [7; 1024]).unwrap();
        bytes[at * 1024] = 8;
    };
    damaged.damage(&file("blobs.redb"), flip).unwrap();
    let open = |disk| {
        let dir = DataDir::open_on(std::sync::Arc::new(disk), &sim_path())?;
        State::open_inline(&dir, STATE, Log::open_inline(&dir, LOG)?)
    };
    let read = |state: State| state.read(|rows| rows.get::<ImageChunk>((ImageId::new(7), 0)));
    assert!(matches!(open(damaged).and_then(read), Err(Error::Corrupt { .. })));
    firstcome_storage::Disk::remove(&missing, &file("blobs.redb")).unwrap();
    assert!(matches!(open(missing), Err(Error::Corrupt { .. })));
}
