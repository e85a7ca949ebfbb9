//! Reads the files that the build with the feature `next` wrote: at level 1 they work like this
//! build's own, and at the next level they are refused. `../next` writes them, and tests the other
//! direction.

use firstcome_domain::kernel::version::Level;
use firstcome_storage::codec::RELEASE;
use firstcome_storage::inspect::Inspection;
use firstcome_storage::{Error, codec};

use crate::recorded::{FILES, Home, Node, further, golden, unhex, unlogged};

/// Asserts that the result is a `Foreign` error that names both releases.
#[track_caller]
fn foreign<T>(result: Result<T, Error>) {
    let error = result.err().expect("an error");
    let text = error.to_string();
    assert!(matches!(error, Error::Foreign { .. }), "{error:?}");
    // The release that recorded the files. If it is an older one, regenerate them.
    let next = format!("0.{}.0-next", Level::NEWEST.0);
    assert!(text.contains(&next) && text.contains(RELEASE), "{text}");
}

#[test]
fn a_directory_at_a_newer_feature_level_is_refused_and_its_state_is_not_modified() {
    let home = Home::copy_of("next/raised");
    let before = FILES.map(|file| std::fs::read(home.path().join(file)).unwrap());
    foreign(Inspection::open(&home.path()));
    let after = FILES.map(|file| std::fs::read(home.path().join(file)).unwrap());
    assert!(before == after, "a file changed");
    foreign(home.open());
    // The log was opened, so its file may have changed. No other file may.
    for (file, before) in FILES.into_iter().zip(before).filter(|(file, _)| *file != "log.00000001")
    {
        assert!(std::fs::read(home.path().join(file)).unwrap() == before, "{file} changed");
    }
}

#[test]
fn a_feature_level_1_directory_from_the_next_release_opens_and_gives_the_expected_command_results()
{
    let home = Home::copy_of("next/level-1");
    let sound = || assert_eq!(Inspection::open(&home.path()).unwrap().check().unwrap(), []);
    sound();
    let node = home.open().unwrap();
    let applied = node.applied();
    // The node is ten entries into the history that follows the level 1 fixture. Apply the rest.
    let began = applied - 10;
    let account = node.account_of(&further(began)[10..]);
    let expected = std::fs::read_to_string(golden("v1/further.txt")).unwrap();
    assert!(account.iter().eq(expected.lines().skip(10)));
    node.close();
    sound();
}

/// Replays the entries of a leader at the next level. Its raise is the last that can be decoded.
#[test]
fn log_entries_of_an_unsupported_feature_level_stop_the_node_without_changing_its_data() {
    let home = Home::copy_of("next/level-1");
    let disk = || {
        let look = Inspection::open(&home.path()).unwrap();
        assert_eq!(look.check().unwrap(), []);
        (look.applied(), look.log().unwrap())
    };
    let before = disk();
    let replay = || {
        let node = home.open().unwrap();
        let next = node.applied() + 1;
        let entries = node.log.read(next..u64::MAX, usize::MAX).unwrap();
        let mut read = entries.iter().map(unlogged);
        let mut done = Vec::new();
        let raise = loop {
            let entry = read.next().unwrap().unwrap();
            match node.apply(&entry) {
                Ok(_) => done.push(node.state.applied().hash),
                Err(error) => break error,
            }
        };
        let known_raises = usize::from(Level::NEWEST.0 - 1);
        assert_eq!(done.len(), 10 + known_raises, "those at known levels were applied");
        assert!(matches!(raise, Error::Foreign { .. }));
        foreign(Err::<(), _>(raise));
        // The entry after the raise cannot even be decoded.
        let unknown = read.next().unwrap().expect_err("a command of the next level");
        assert!(matches!(unknown, Error::Foreign { .. }), "{unknown:?}");
        assert!(unknown.to_string().contains(RELEASE), "{unknown}");
        // The state now refuses checkpoints and reads too.
        foreign(node.state.checkpoint());
        foreign(node.state.view());
    };
    replay();
    assert_eq!(disk(), before);
    // The next start fails in the same way.
    replay();
    assert_eq!(disk(), before);
}

fn fresh() -> (Home, Node) {
    let home = Home::empty();
    let node = home.create();
    (home, node)
}

#[test]
fn a_snapshot_from_the_next_release_installs_at_feature_level_1_but_is_refused_at_the_next_level() {
    let (home, node) = fresh();
    foreign(node.install(&unhex("next/raised.hex")));
    assert_eq!(node.state.applied().revision, None);
    node.install(&unhex("next/level-1.hex")).unwrap();
    assert_eq!(node.state.level(), Level::FIRST);
    let expected = std::fs::read_to_string(golden("v1/further.txt")).unwrap();
    let tenth = expected.lines().nth(9).unwrap();
    let applied = node.state.applied();
    assert!(tenth.starts_with(&format!("{} {:032x}", node.applied(), applied.hash.0)));
    foreign(node.install(&unhex("next/raised.hex")));
    assert_eq!(node.state.applied(), applied);
    node.close();
    assert_eq!(Inspection::open(&home.path()).unwrap().check().unwrap(), []);
    assert_eq!(home.open().unwrap().state.applied(), applied);
}

/// A leader only checks the header of a forwarded command.
#[test]
fn an_unknown_command_is_recognized_from_its_header_alone() {
    let home = Home::copy_of("next/level-1");
    let node = home.open().unwrap();
    let entries = node.log.read(node.applied() + 1..u64::MAX, usize::MAX).unwrap();
    let commands = entries.iter().map(|entry| &entry.bytes[8..]).filter(|bytes| !bytes.is_empty());
    let mut known: Vec<bool> = commands.map(codec::is_known_command).collect();
    // The log ends with the raise, a note and a tick.
    let last = known.split_off(known.len() - 3);
    assert_eq!(last, [true, false, true]);
    assert!(!known.is_empty() && known.iter().all(|known| *known));
}
