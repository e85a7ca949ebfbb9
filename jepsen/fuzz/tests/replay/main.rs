//! Replays each corpus file through its fuzz target, and checks that every target both accepts and
//! refuses some.

use std::collections::BTreeSet;
use std::fs;
use std::io::Cursor;
use std::path::{Path, PathBuf};

use firstcome_domain::Action;
use firstcome_domain::registry::TABLES;
use firstcome_fuzz::{Reached, Records, TARGETS};
use firstcome_pictures::without_metadata;
use firstcome_storage::codec::decode_command;
use image::{DynamicImage, ImageDecoder as _, ImageReader};

/// The minimum number of seed inputs per target.
const FILES_MIN: usize = 6;

/// Seeds are small: a large one only slows the fuzzer down.
const FILE_BYTES_MAX: u64 = 16 << 10;

fn corpus(target: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target);
    let files = fs::read_dir(&folder).expect("every target has a corpus");
    let mut files: Vec<PathBuf> = files.map(|file| file.expect("a seed").path()).collect();
    files.sort();
    files
}

#[test]
fn the_corpus_of_every_fuzz_target_has_both_accepted_and_refused_inputs() {
    for (name, target) in TARGETS {
        let files = corpus(name);
        assert!(files.len() >= FILES_MIN, "{name} has {} seeds", files.len());
        let mut reached = BTreeSet::new();
        for file in files {
            assert!(
                fs::metadata(&file).unwrap().len() <= FILE_BYTES_MAX,
                "{} is large",
                file.display()
            );
            // If the target panics, the last printed line names the input file.
            println!("{}", file.display());
            reached.insert(target(&fs::read(&file).unwrap()));
        }
        let both = BTreeSet::from([Reached::Accepted, Reached::Refused]);
        assert_eq!(reached, both, "the corpus of {name} reaches one side only");
    }
}

/// The fuzzer is unlikely to reach a new command or table unless a seed input contains it.
#[test]
fn the_fuzz_corpus_has_a_seed_input_for_every_command_and_every_table() {
    let seeds = |target| corpus(target).into_iter().map(|file| fs::read(file).unwrap());
    let commands = seeds("command_bytes").filter_map(|bytes| decode_command(&bytes).ok());
    let tags: BTreeSet<u16> = commands.map(|command| command.action.tag()).collect();
    assert_eq!(tags, Action::ALL.iter().map(|(tag, _)| *tag).collect());

    // The first chunk follows the flags byte and a two-byte length.
    let snapshots = seeds("snapshot_bytes").filter_map(|bytes| Records::read(bytes.get(3..)?));
    let tables: BTreeSet<u16> =
        snapshots.flat_map(|records| records.rows).map(|(table, ..)| table).collect();
    for table in TABLES {
        assert!(tables.contains(&table.table.0), "no snapshot has rows of {}", table.name);
    }
}

/// Covers inputs that the corpus lacks: empty input, and every byte value.
#[test]
fn no_fuzz_target_panics_on_empty_input_or_any_repeated_byte() {
    std::thread::scope(|scope| {
        for (_, target) in TARGETS {
            scope.spawn(move || {
                target(&[]);
                for byte in 0..=u8::MAX {
                    target(&[byte]);
                    target(&[byte; 40]);
                }
            });
        }
    });
}

#[test]
fn every_fuzz_target_has_a_source_file_and_a_corpus_directory_of_the_same_name() {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let names = |folder: &str| -> BTreeSet<String> {
        let files = fs::read_dir(here.join(folder)).unwrap();
        files
            .map(|file| file.unwrap().path().file_stem().unwrap().to_string_lossy().into_owned())
            .collect()
    };
    let targets: BTreeSet<String> = TARGETS.iter().map(|(name, _)| (*name).to_owned()).collect();
    assert_eq!(names("fuzz_targets"), targets);
    assert_eq!(names("corpus"), targets);
    let manifest = fs::read_to_string(here.join("Cargo.toml")).unwrap();
    for target in targets {
        assert!(manifest.contains(&format!("path = \"fuzz_targets/{target}.rs\"")), "{target}");
    }
}

/// The pictures were generated with Pillow. All except those named `none` have a GPS position at
/// latitude 47 degrees north, which `traces` matches in its various encodings.
#[test]
fn stripping_gps_metadata_from_a_picture_keeps_its_pixels_and_orientation() {
    let decoded = |file: &[u8]| {
        let mut decoder = ImageReader::new(Cursor::new(file))
            .with_guessed_format()
            .unwrap()
            .into_decoder()
            .unwrap();
        (decoder.orientation().unwrap(), DynamicImage::from_decoder(decoder).unwrap())
    };
    let traces: [&[u8]; 6] =
        [b"\0\0\0\x2f\0\0\0\x01", b"\x2f\0\0\0\x01\0\0\0", b"47,11", b"+47.", b"zTXt", b"iTXt"];
    let has_trace =
        |file: &[u8]| traces.iter().any(|it| file.windows(it.len()).any(|part| part == *it));
    for path in corpus("picture_metadata").iter().filter(|path| path.extension().is_some()) {
        let file = fs::read(path).unwrap();
        let clean = without_metadata(&file.clone().into()).unwrap();
        assert_eq!(has_trace(&file), path.file_stem().unwrap() != "none", "{path:?}");
        assert!(!has_trace(&clean), "{path:?}");
        assert!(decoded(&file) == decoded(&clean), "{path:?}");
        assert_eq!(without_metadata(&clean), Some(clean), "{path:?}");
    }
}
