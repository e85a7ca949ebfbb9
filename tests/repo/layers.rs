//! Checks the code structure: crates depend only on lower layers, and files have no import cycles.

use std::path::{Path, PathBuf};

use crate::files::{files, read};
use crate::imports::Crate;

/// The folders in the code map of ARCHITECTURE.md, from the top.
fn code_map() -> Vec<String> {
    let page = read("ARCHITECTURE.md");
    let (_, table) = page.split_once("| Crate | Job |\n|---|---|\n").expect("a table of crates");
    let rows = table.lines().map_while(|row| row.strip_prefix("| `")?.split_once("/`"));
    rows.map(|(folder, _)| folder.to_owned()).collect()
}

/// Returns the workspace crates that a crate depends on, by the last part of their names.
fn dependencies(folder: &str) -> Vec<String> {
    let manifest = read(Path::new(folder.trim_start_matches("src")).join("Cargo.toml"));
    let (_, rest) = manifest.split_once("\n[dependencies]\n").expect("dependencies");
    let lines = rest.lines().take_while(|line| !line.starts_with('['));
    lines
        .filter_map(|line| Some(line.strip_prefix("firstcome-")?.split(' ').next()?.into()))
        .collect()
}

#[test]
fn a_crate_depends_only_on_crates_listed_below_it_in_architecture_md() {
    let map = code_map();
    for (place, folder) in map.iter().enumerate() {
        for used in dependencies(folder) {
            let is_below = map[place + 1..].iter().any(|it| Path::new(it).ends_with(&used));
            assert!(is_below, "{folder} uses {used}, which ARCHITECTURE.md must list below it");
        }
    }
    for manifest in files("crates", &["Cargo.toml"]) {
        let is_listed = map.iter().any(|it| manifest.parent() == Some(Path::new(it)));
        assert!(is_listed, "ARCHITECTURE.md lacks {}", manifest.display());
    }
}

#[test]
fn no_crate_has_an_import_cycle_between_its_files() {
    let others = ["jepsen", "jepsen/fuzz", "jepsen/sim", "tests/testing"].map(String::from);
    for folder in code_map().into_iter().skip(1).chain(others) {
        let src = format!("{folder}/src");
        let name = |path: &PathBuf| path.strip_prefix(&src).expect("inside").display().to_string();
        let cycles =
            Crate::of(files(&src, &[".rs"]).iter().map(|it| (name(it), read(it)))).cycles();
        assert!(cycles.is_empty(), "{folder}: {cycles:#?}");
    }
}

#[test]
fn the_web_http_client_and_api_types_crates_do_not_depend_on_server_crates() {
    for folder in ["web", "http", "client", "api-types"] {
        for used in dependencies(&format!("crates/{folder}")) {
            let is_server = ["api", "services", "secrets", "raft", "storage"].contains(&&*used);
            assert!(!is_server, "{folder}: {used}");
        }
    }
}

#[test]
fn no_page_or_cli_command_hard_codes_an_api_path() {
    let sources =
        ["crates/web/src", "cli/src/command"].map(|folder| files(folder, &[".rs"])).concat();
    assert!(sources.len() > 100);
    for path in sources {
        assert!(!read(&path).contains("\"/v1"), "{}: use `op`", path.display());
    }
}
