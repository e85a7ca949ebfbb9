//! A normal build must contain no fault injection code. `tests/fault` tests the fault build.

use crate::support::markers::{MARKERS, search_in};
use crate::support::process::{run, stdout};

#[test]
fn the_normal_binary_contains_no_fault_injection_code() {
    let contains = search_in(env!("CARGO_BIN_EXE_firstcome"));
    assert!(contains("FIRSTCOME_MASTER_KEY_FILE"), "the search does not find text that is there");
    for marker in MARKERS {
        assert!(!contains(marker), "the binary contains {marker:?}");
    }
    let here = tempfile::tempdir().expect("a directory");
    let version = stdout(&run(here.path(), &["--version"]));
    assert!(!version.contains("fault"), "{version}");
}
