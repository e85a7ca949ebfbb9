//! The pages stand beside the server. They and the verbs call it through typed operations.

use crate::files::{files, read};

#[test]
fn the_pages_and_their_crates_depend_on_no_crate_of_the_server() {
    for folder in ["web", "http", "client", "api-types"] {
        let manifest = read(&files(folder, &["Cargo.toml"])[0]);
        for server in ["api", "services", "secrets", "raft", "storage"] {
            assert!(!manifest.contains(&format!("firstcome-{server} =")), "{folder}: {server}");
        }
    }
}

#[test]
fn no_page_or_verb_spells_out_a_path_of_the_api() {
    let sources = ["web/src", "cli/src/command"].map(|folder| files(folder, &[".rs"])).concat();
    assert!(sources.len() > 100);
    for path in sources {
        assert!(!read(&path).contains("\"/v1"), "{}: use `op`", path.display());
    }
}
