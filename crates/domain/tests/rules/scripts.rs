//! Runs every script in `tests/scripts`, at each feature level for which it holds.
//!
//! A script's first line, such as `# From level 3.`, gives the first of these levels, and its folder
//! gives the last:
//!
//! ```text
//! scripts/NAME.txt           holds up to the newest level
//! scripts/until-4/NAME.txt   holds up to level 4
//! ```
//!
//! Levels up to `Level::FLOOR` are released, so their output must never change. Raising the floor
//! is all it takes to freeze a level. `UPDATE_GOLDENFILES=1` records only the unreleased level:
//!
//! - To add a script, give it that level in its first line, and update.
//! - To change a rule, gate the change by a feature, and update. Each released script whose output
//!   changes is first copied to the floor's `until-N` folder, and then starts at the new level.
//! - To change the commands of a released script, make that copy and edit the first line yourself.

use std::fs;
use std::path::{Path, PathBuf};

use firstcome_domain::kernel::version::Level;
use firstcome_testing::reference::is_updating;
use firstcome_testing::script::Script;

/// The number of runs at levels 1 to 7. Fewer means that a released level has lost a script.
const RELEASED_RUNS_MIN: usize = 381;

#[test]
fn every_script_produces_its_recorded_output_at_each_of_its_levels() {
    let mut released_runs = 0;
    for (path, last) in scripts() {
        let recorded = fs::read_to_string(&path).unwrap();
        let Some(first) = first_level(&recorded).filter(|first| *first <= last) else {
            panic!("{}: start with `# From level N.`, where N <= {}", path.display(), last.0);
        };
        for level in (first.0..=last.0).map(Level) {
            let place = format!("{} at level {}", path.display(), level.0);
            let output = goldenscript::generate(&mut Script::at(level), &recorded)
                .unwrap_or_else(|error| panic!("{place}: {error}"));
            if level <= Level::FLOOR {
                released_runs += 1;
                compare(&output, &recorded, &format!("{place}: a released level must not change"));
            } else if !is_updating() {
                compare(&output, &recorded, &format!("{place}: run with UPDATE_GOLDENFILES=1"));
            } else if output != recorded {
                update(&path, first, &output);
            }
        }
    }
    assert!(released_runs >= RELEASED_RUNS_MIN, "only {released_runs} runs at released levels");
}

/// Returns the path of each script, and the last level for which it holds.
fn scripts() -> Vec<(PathBuf, Level)> {
    let mut scripts = Vec::new();
    for path in entries(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts")) {
        if path.is_file() {
            scripts.push((path, Level::NEWEST));
            continue;
        }
        let name = path.file_name().unwrap().to_str().unwrap();
        let last = name.strip_prefix("until-").expect("a folder is named `until-N`");
        let last = Level(last.parse().unwrap());
        scripts.extend(entries(&path).into_iter().map(|script| (script, last)));
    }
    scripts
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

fn first_level(script: &str) -> Option<Level> {
    let (number, _) = script.strip_prefix("# From level ")?.split_once(".\n")?;
    number.parse().ok().map(Level)
}

/// Compares line by line, so that a failure shows only the first difference.
#[track_caller]
fn compare(output: &str, recorded: &str, message: &str) {
    for (number, (now, then)) in (1_usize..).zip(output.lines().zip(recorded.lines())) {
        assert_eq!(now, then, "{message} (line {number})");
    }
    assert_eq!(output, recorded, "{message}");
}

/// Records a script's output at the unreleased level. If the script also holds for released
/// levels, they keep the old text in a file of their own.
fn update(path: &Path, first: Level, output: &str) {
    if first <= Level::FLOOR {
        let folder = path.with_file_name(format!("until-{}", Level::FLOOR.0));
        let copy = folder.join(path.file_name().unwrap());
        assert!(!copy.exists(), "{} already exists", copy.display());
        fs::create_dir_all(&folder).unwrap();
        fs::copy(path, &copy).unwrap();
    }
    let (_, rest) = output.split_once('\n').unwrap();
    fs::write(path, format!("# From level {}.\n{rest}", Level::NEWEST.0)).unwrap();
}
