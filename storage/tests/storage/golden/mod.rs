//! Golden tests of the storage format. Every later release must be able to read what a release
//! wrote, and a change to the bytes needs a new format number.
//!
//! `golden/v1` is what feature level 1 stores: `values.hex` holds one encoded value per line,
//! `snapshot.hex` a snapshot, `node/` a whole directory, and `further.txt` the state hashes of a
//! history that continues from it. `golden/v2` has the same for level 2, except `node/`.
//! Each later level that changes a format has its values in `golden/vN`. Levels up to
//! `Level::FLOOR` are released, so nothing rewrites them. For a level that is not released,
//! `UPDATE_GOLDENFILES=1 cargo test --workspace --test storage golden` writes its folder.

mod values;

use std::fmt::{Debug, Write as _};
use std::path::Path;

use firstcome_domain::Action;
use firstcome_domain::kernel::row::IndexKind;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::order::Order;
use firstcome_domain::order_archive::Contents;
use firstcome_domain::registry::{INDEXES, TABLES};
use firstcome_storage::inspect::Inspection;
use firstcome_storage::order_archive::{OrderFiles, pack, repack};
use firstcome_storage::{DataDir, Log, State};
use serde::Deserialize;
use serde::de::value::StrDeserializer;

use self::values::{Values, level2, level3, level4, level5, level6, level7, level8};
use crate::contents::contents;
use crate::recorded::{Home, further, golden, raised, recorded, unhex};
use crate::shop::{LOG, STATE, entries, identity};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}

#[track_caller]
fn compare(name: &str, values: &Values) {
    let now: String = values.encoded.iter().fold(String::new(), |mut text, (name, bytes)| {
        writeln!(text, "{name} {}", hex(bytes)).unwrap();
        text
    });
    let kept = recorded(name, &now);
    for (now, kept) in now.lines().zip(kept.lines()) {
        assert_eq!(now, kept, "the format changed");
    }
    assert_eq!(now.lines().count(), kept.lines().count(), "a value is new or gone");
}

#[test]
fn values_at_feature_level_1_encode_to_the_bytes_in_the_golden_file() {
    compare("v1/values.hex", &values::all(Level::FIRST));
}

#[test]
fn values_at_feature_level_2_encode_to_the_bytes_in_the_golden_file() {
    compare("v2/values.hex", &level2::all(Level::SECOND));
}

#[test]
fn values_at_feature_level_3_encode_to_the_bytes_in_the_golden_file() {
    compare("v3/values.hex", &level3::all(Level::THIRD));
}

#[test]
fn values_at_feature_level_4_encode_to_the_bytes_in_the_golden_file() {
    compare("v4/values.hex", &level4::all(Level::FOURTH));
}

#[test]
fn values_at_feature_level_5_encode_to_the_bytes_in_the_golden_file() {
    compare("v5/values.hex", &level5::all(Level::FIFTH));
}

#[test]
fn values_at_feature_level_6_encode_to_the_bytes_in_the_golden_file() {
    compare("v6/values.hex", &level6::all(Level::SIXTH));
}

#[test]
fn values_at_feature_level_7_encode_to_the_bytes_in_the_golden_file() {
    compare("v7/values.hex", &level7::all(Level::SEVENTH));
}

#[test]
fn values_at_feature_level_8_encode_to_the_bytes_in_the_golden_file() {
    compare("v8/values.hex", &level8::all(Level::EIGHTH));
}

/// Without a golden value, the encoding of a row type or a command could change unnoticed.
#[test]
fn every_table_and_every_command_has_golden_bytes() {
    let values = level8::all(Level::NEWEST).encoded;
    for table in TABLES {
        assert!(values.iter().any(|(name, _)| name == table.name), "{}", table.name);
    }
    for (tag, name) in Action::ALL {
        let recorded = values.iter().any(|(value, bytes)| {
            value.starts_with("command.")
                && value.ends_with(name)
                && bytes[..2] == tag.to_le_bytes()
        });
        assert!(recorded, "{name}");
    }
}

/// Returns the variant names of an enum, parsed from serde's error for an unknown name.
fn variants<'de, T: Deserialize<'de> + Debug>() -> Vec<String> {
    let error = T::deserialize(StrDeserializer::<serde::de::value::Error>::new("?")).unwrap_err();
    let error = error.to_string();
    let (_, listed) = error.split_once("expected one of ").unwrap();
    listed.split(", ").map(|name| name.trim_matches('`').to_owned()).collect()
}

/// Asserts that there is one value of each variant, in their order.
fn one_of_each<'de, T: Deserialize<'de> + Debug>(values: &[T]) {
    let name = |value| format!("{value:?}").split([' ', '(']).next().unwrap().to_owned();
    let mut names: Vec<String> = values.iter().map(name).collect();
    names.dedup();
    assert_eq!(names, variants::<T>());
}

#[test]
fn every_outcome_and_every_event_has_golden_bytes() {
    one_of_each(
        &[values::done(), level2::done(), level3::done(), level5::results(), level7::results()]
            .concat(),
    );
    one_of_each(
        &[
            values::refusals(),
            level2::refusals(),
            level3::refusals(),
            level4::refusals(),
            level5::refusals(),
            level8::refusals(),
        ]
        .concat(),
    );
    one_of_each(&[values::events(), level2::events(), level3::events(), level5::events()].concat());
    one_of_each(
        &[
            level2::order_events(),
            level3::order_events(),
            level4::order_events(),
            level5::order_events(),
            level6::order_events(),
            level8::order_events(),
        ]
        .concat(),
    );
    one_of_each(
        &[
            level2::order_notices(),
            level3::order_notices(),
            level4::order_notices(),
            level5::order_notices(),
            level6::order_notices(),
        ]
        .concat(),
    );
    one_of_each(
        &[level3::contents(), level4::contents(), level6::contents(), level8::contents()].concat(),
    );
    one_of_each(&[level6::warnings(), level7::warnings()].concat());
    one_of_each(&level7::stages());
}

#[test]
fn the_disk_format_documentation_lists_exactly_the_existing_tables_and_indexes() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/internals/disk-format.md");
    let page = std::fs::read_to_string(page).unwrap();
    let kind = |kind| match kind {
        IndexKind::Stored => "stored",
        IndexKind::Appended { .. } => "appended",
        IndexKind::Live => "live",
    };
    let mut wanted: Vec<String> =
        TABLES.iter().map(|table| format!("{} {}", table.table.0, table.name)).collect();
    let indexes = INDEXES.iter();
    wanted.extend(indexes.map(|of| format!("{} {} {}", of.table.0, of.name, kind(of.kind))));
    let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ") + " ";
    let lines: Vec<String> = page.lines().map(words).collect();
    for start in &wanted {
        let found = lines.iter().filter(|line| line.starts_with(&format!("{start} "))).count();
        assert_eq!(found, 1, "{start:?}");
    }
    let numbered = |line: &&String| {
        let (number, rest) = line.split_once(' ').unwrap_or_default();
        number.parse::<u16>().is_ok() && !rest.is_empty()
    };
    assert_eq!(lines.iter().filter(numbered).count(), wanted.len(), "a table is gone");
}

/// Entries of the recorded snapshot and directory.
const ENTRIES: u64 = 280;

/// The highest table id of any index that existed when the level 1 files were recorded.
const INDEX_MAX: u16 = 1095;

#[test]
fn a_snapshot_in_format_version_1_can_still_be_installed() {
    let home = Home::empty();
    let node = home.create();
    // The install recomputes the state hash over the rows.
    node.install(&unhex("v1/snapshot.hex")).unwrap();
    assert_eq!(node.applied(), ENTRIES);
    let contents = contents(&node.state);
    assert!(contents.count::<Order>() > 20);
    assert_eq!(contents.indexes, contents.derived_indexes());
    for index in INDEXES.iter().filter(|index| index.table.0 <= INDEX_MAX) {
        let rows = contents.indexes.iter().filter(|(table, _)| *table == index.table).count();
        assert!(rows > 0, "{} is empty", index.name);
    }
}

#[test]
fn applying_feature_level_1_commands_reproduces_the_recorded_state_hashes() {
    let home = Home::copy_of("v1/node");
    let node = home.open().unwrap();
    node.goes_on_as_recorded(&further(node.applied()), "v1/further.txt");
}

#[test]
fn applying_commands_across_an_upgrade_to_feature_level_2_reproduces_the_recorded_hashes_and_snapshot()
 {
    let home = Home::copy_of("v1/node");
    let node = home.open().unwrap();
    node.goes_on_as_recorded(&raised(node.applied()), "v2/further.txt");
    assert_eq!(node.state.level(), Level::SECOND);

    let other_home = Home::empty();
    let other = other_home.create();
    other.install(&unhex("v2/snapshot.hex")).unwrap();
    assert_eq!(other.state.applied(), node.state.applied());
    assert_eq!(other.state.level(), Level::SECOND);
    assert_eq!(contents(&other.state), contents(&node.state));
    node.close();
    assert_eq!(Inspection::open(&home.path()).unwrap().check().unwrap(), []);
}

/// A restore rebuilds an archive file from its rows, without knowing which level wrote it. Story:
/// it tried level 1 first, which panics on an order with a level 2 field.
#[test]
fn an_order_archive_file_is_rebuilt_byte_for_byte_whichever_level_wrote_it() {
    let home = Home::empty();
    let files = OrderFiles::of(&DataDir::create(&home.path(), &identity()).unwrap());
    for (order, level) in [(values::order(), Level::FIRST), (level2::full_order(), Level::SECOND)] {
        let contents = Contents { orders: vec![order.into()], journal: Vec::new() };
        let (id, packed) = pack(1, &contents, level).unwrap();
        assert_eq!(repack(id, &contents, Level::SECOND).unwrap().as_ref(), Some(&packed));
        files.write(id, &packed).unwrap();
        assert_eq!(files.contents(id).unwrap(), contents);
    }
}

#[test]
fn a_version_1_data_directory_opens_with_the_recorded_state_hash() {
    let home = Home::copy_of("v1/node");
    let path = home.path();
    let hash = std::fs::read_to_string(golden("v1/node.hash")).unwrap();
    {
        let look = Inspection::open(&path).unwrap();
        assert_eq!(look.check().unwrap(), vec![]);
        assert_eq!(format!("{:032x}", look.recomputed_hash().unwrap().0), hash.trim());
    }
    let dir = DataDir::open(&path).unwrap();
    assert_eq!(dir.identity(), &identity());
    let log = Log::open_inline(&dir, LOG).unwrap();
    assert_eq!(log.read(0..999, usize::MAX).unwrap(), entries(0..ENTRIES + 1, 1));
    let state = State::open_inline(&dir, STATE, log).unwrap();
    assert_eq!(format!("{:032x}", state.applied().hash.0), hash.trim());
}
