//! No manifest turns on the fault build, or turns off tests, by accident.

use std::collections::BTreeSet;

use crate::files::{files, read, root};

/// The fault build must be requested by name: no dependency and no default feature may enable it,
/// in any manifest.
#[test]
fn only_the_fault_feature_of_the_root_package_enables_fault_injection() {
    let allowed = [
        ("Cargo.toml", "fault = [\"debug-fault\", \"firstcome-fault/armed\"]"),
        ("Cargo.toml", "debug-fault = []"),
        ("Cargo.toml", "required-features = [\"debug-fault\"]"),
        ("Cargo.toml", "name = \"fault\""),
        ("crates/fault/Cargo.toml", "armed = []"),
        // The simulator is a separate workspace, so its features cannot reach a release build.
        (
            "jepsen/sim/Cargo.toml",
            "firstcome-fault = { path = \"../../crates/fault\", features = [\"armed\"] }",
        ),
    ];
    let mut seen = BTreeSet::new();
    for path in files("", &["Cargo.toml"]) {
        let name = path.display().to_string();
        let text = read(&path);
        for line in text.lines().filter(|line| turns_faults_on(line)) {
            let known = allowed.contains(&(name.as_str(), line));
            assert!(known, "{name} must not turn on the fault build: {line}");
            seen.insert(line.to_owned());
        }
    }
    assert_eq!(seen.len(), allowed.len(), "the feature is where it was");
    assert!(turns_faults_on("firstcome-fault = { workspace = true, features = [\"armed\"] }"));
    assert!(turns_faults_on("default = [\"fault\"]"));
    assert!(!turns_faults_on("firstcome-fault = { workspace = true }"));
}

/// Whether a line of a manifest, without its comment, names a feature of the fault build.
fn turns_faults_on(line: &str) -> bool {
    let line = line.split('#').next().unwrap_or_default();
    let parts: Vec<&str> = line.split('"').collect();
    let is_path = |before: &str| before.trim_end().ends_with("path =");
    let mut quoted = parts.chunks(2).filter(|pair| pair.len() == 2 && !is_path(pair[0]));
    let key = line.split('=').next().unwrap_or_default().trim();
    let names = ["armed", "fault", "debug-fault"];
    let is_feature = |text: &str| names.contains(&text.rsplit('/').next().unwrap_or(text));
    let is_member = key == "members";
    names.contains(&key) || (!is_member && quoted.any(|pair| is_feature(pair[1])))
}

/// Cargo silently skips the unit tests of a library with `test = false`, unless a test program
/// includes their file by its path.
#[test]
fn no_library_with_tests_disabled_contains_unit_tests_that_would_never_run() {
    let mut checked = 0;
    for manifest in files("", &["Cargo.toml"]) {
        let text = read(&manifest);
        let section = text.lines().skip_while(|line| *line != "[lib]").skip(1);
        if !section.take_while(|line| !line.starts_with('[')).any(|line| line == "test = false") {
            continue;
        }
        checked += 1;
        let folder = manifest.parent().expect("a folder");
        let all = files(&folder.to_string_lossy(), &[".rs"]);
        let (sources, tests): (Vec<_>, Vec<_>) =
            all.iter().partition(|it| it.starts_with(folder.join("src")));
        for source in sources {
            let has_tests = ["#[test]", "#[tokio::test"].iter().any(|it| read(source).contains(it));
            let path =
                format!("../{}\"]", source.strip_prefix(folder).expect("a prefix").display());
            let is_included = || tests.iter().any(|it| read(it).contains(&path));
            assert!(
                !has_tests || is_included(),
                "the tests in {} never run: move them to tests/",
                source.display()
            );
        }
    }
    assert!(checked >= 2, "no such library was found");
}

/// The `dev` profile has debug assertions only for the packages that it names.
#[test]
fn every_debug_assertion_is_checked_in_the_tests() {
    let profiles = read("Cargo.toml");
    let mut checked = 0;
    for manifest in files("", &["Cargo.toml"]) {
        let folder = manifest.with_file_name("src");
        if !root().join(&folder).is_dir() {
            continue;
        }
        let sources = files(&folder.to_string_lossy(), &[".rs"]);
        if !sources
            .iter()
            .any(|it| ["debug_assert!", "debug_assert_"].iter().any(|word| read(it).contains(word)))
        {
            continue;
        }
        checked += 1;
        let text = read(&manifest);
        let name = text.split('"').nth(1).expect("the package's name");
        let is_on = |line: &str| {
            line.split([' ', '.']).next() == Some(name) && line.contains("debug-assertions = true")
        };
        assert!(profiles.lines().any(is_on), "turn on debug-assertions for {name} in Cargo.toml");
    }
    assert!(checked >= 2, "no debug assertion was found");
}
