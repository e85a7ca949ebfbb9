//! The files of the repository, by their paths from its root.

use std::fs;
use std::path::{Path, PathBuf};

/// Folders that builds, nodes and recorded runs leave behind.
const SKIPPED: [&str; 4] = [".git", "target", "node_modules", "data"];
const STORES: [&str; 2] = ["jepsen/store", "jepsen/sim/store"];

pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

pub(crate) fn read(path: impl AsRef<Path>) -> String {
    let path = path.as_ref();
    fs::read_to_string(root().join(path))
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// All files in or below a folder whose names have one of these endings.
pub(crate) fn files(folder: &str, endings: &[&str]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut open = vec![PathBuf::from(folder)];
    while let Some(folder) = open.pop() {
        for entry in fs::read_dir(root().join(&folder)).expect("a readable folder") {
            let entry = entry.expect("a readable folder");
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = folder.join(&name);
            if SKIPPED.contains(&name.as_str()) || STORES.iter().any(|it| path == Path::new(it)) {
                continue;
            }
            if entry.file_type().expect("a file type").is_dir() {
                open.push(path);
            } else if endings.iter().any(|ending| name.ends_with(ending)) {
                found.push(path);
            }
        }
    }
    assert!(!found.is_empty(), "no {endings:?} in {folder:?}");
    found.sort();
    found
}

/// All Markdown files.
pub(crate) fn pages() -> Vec<PathBuf> {
    files("", &[".md"])
}
