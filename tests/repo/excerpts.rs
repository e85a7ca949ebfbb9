//! Code excerpts in the docs must match the code in the repository.

use crate::files::read;

/// Returns each Rust code block of a page: the file named before the block, and the block's lines.
fn excerpts(page: &str) -> Vec<(String, Vec<String>)> {
    let mut found: Vec<(String, Vec<String>)> = Vec::new();
    let mut named = None;
    let mut inside = false;
    for line in page.lines() {
        if line.starts_with("```") {
            inside = line == "```rust";
            if inside {
                let file = named.take().expect("a file is named in front of each excerpt");
                found.push((file, Vec::new()));
            }
        } else if inside {
            let (_, lines) = found.last_mut().expect("a block was begun");
            lines.extend((!line.trim().is_empty()).then(|| line.to_owned()));
        } else if let Some(file) = line.strip_prefix('`').and_then(|rest| rest.strip_suffix("`:")) {
            named = Some(file.to_owned());
        }
    }
    found
}

/// Returns whether `text` contains `lines` consecutively, ignoring blank lines.
fn stands_in(lines: &[String], text: &str) -> bool {
    let text: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    text.windows(lines.len()).any(|window| window == lines)
}

#[test]
fn code_excerpts_in_the_docs_match_their_source_files() {
    let excerpts = excerpts(&read("docs/internals/extending.md"));
    assert!(!excerpts.is_empty(), "found no excerpts: is the search broken?");
    for (file, lines) in excerpts {
        assert!(stands_in(&lines, &read(&file)), "{file} has no such lines:\n{}", lines.join("\n"));
    }

    // Tests the checker itself.
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
    assert!(stands_in(&lines("b\nc"), "a\nb\n\nc"));
    assert!(!stands_in(&lines("b\nd"), "a\nb\nc\nd"));
    assert!(!stands_in(&lines(" b"), "a\nb"));
}
