//! Keeps the manual's reference pages equal to the code.
//!
//! A test builds the text of a page from the table that the program itself uses, and passes it to
//! [`check`]. With `UPDATE_GOLDENFILES=1`, the test rewrites the page instead of comparing it.

use std::path::Path;
use std::{env, fs};

/// Asserts that the page `name` of the reference ends with `generated`. The text above the first line of
/// `generated` is the page's introduction, which is written by hand.
#[track_caller]
pub fn check(name: &str, generated: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference");
    let path = folder.join(name).with_extension("md");
    let page = fs::read_to_string(&path).expect("the page exists");
    let first_line = generated.lines().next().expect("something was generated");
    let start = page.find(&format!("\n{first_line}\n")).expect("the page has the first line");
    let (introduction, recorded) = page.split_at(start + 1);
    if is_updating() {
        fs::write(&path, [introduction, generated].concat()).expect("the page is writable");
    } else {
        assert_eq!(recorded, generated, "run this test with UPDATE_GOLDENFILES=1");
    }
}

/// Returns whether tests should rewrite their recorded output instead of comparing it.
pub fn is_updating() -> bool {
    env::var_os("UPDATE_GOLDENFILES").is_some()
}

/// Converts an address such as `/manual/limits#selling` to a link that works in a reference page, both in
/// the repository and on a node.
pub fn link_to(address: &str) -> String {
    let name = address.trim_start_matches("/manual").trim_start_matches('/');
    match name.split_once('#') {
        Some((page, anchor)) => format!("../{page}.md#{anchor}"),
        None => format!("../{name}.md"),
    }
}

/// Converts the target of each Markdown link to the manual in `text` with [`link_to`].
pub fn with_page_links(text: &str) -> String {
    let mut converted = String::new();
    let mut rest = text;
    while let Some(start) = rest.find("](/manual") {
        let (before, link) = rest.split_at(start + "](".len());
        let (address, after) = link.split_at(link.find(')').expect("the link ends"));
        converted.push_str(before);
        converted.push_str(&link_to(address));
        rest = after;
    }
    converted + rest
}
