//! Every script in `tests/scripts`, run against memory. `UPDATE_GOLDENFILES=1` rewrites them.
//!
//! The folders `level-N` hold what released levels decided, so nothing may change in them.

use std::fs;
use std::path::Path;

use firstcome_domain::kernel::version::Level;
use firstcome_testing::memory::Memory;
use firstcome_testing::script::Script;

/// Returns the path and the text of each script in a folder.
fn scripts(folder: &str) -> Vec<(String, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts").join(folder);
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: &Path| (path.display().to_string(), fs::read_to_string(path).unwrap());
    let all: Vec<_> = paths.filter(|path| path.is_file()).map(|path| read(&path)).collect();
    assert!(all.len() >= 15, "scripts are missing");
    all
}

#[test]
fn golden_scripts_produce_their_recorded_output() {
    for (path, _) in scripts("") {
        goldenscript::run(&mut Script::new(Memory::new()), &path)
            .unwrap_or_else(|error| panic!("{path}: {error}"));
    }
}

#[test]
fn golden_scripts_of_older_feature_levels_still_produce_their_recorded_output() {
    for (path, recorded) in [scripts("level-1"), scripts("level-2")].concat() {
        let now = goldenscript::generate(&mut Script::at_level_1(Memory::new()), &recorded);
        assert_eq!(now.unwrap(), recorded, "{path}");
    }
    for level in [Level::THIRD, Level::FOURTH, Level::FIFTH, Level::SIXTH] {
        for (path, recorded) in scripts(&format!("level-{}", level.0)) {
            let now = goldenscript::generate(&mut Script::at(level, Memory::new()), &recorded);
            assert_eq!(now.unwrap(), recorded, "{path}");
        }
    }
}
