//! Every link between pages, and every reference to the manual from code and alert rules, leads to a page
//! and a heading that exist.

use std::path::Path;

use firstcome_manual::{File, anchors, links};

use crate::files::{files, pages, read, root};

/// Checks whether a page has the heading that a link names after `#`. A link without one passes.
fn has_anchor(markdown: &str, link: &str) -> bool {
    link.split_once('#').is_none_or(|(_, anchor)| anchors(markdown).iter().any(|it| it == anchor))
}

/// Says what is wrong with a relative link in a page, or returns `None` if it works.
fn fault_of(page: &Path, link: &str) -> Option<&'static str> {
    let path = link.split('#').next().unwrap_or_default();
    let target = if path.is_empty() { page.to_owned() } else { page.with_file_name(path) };
    let served = File::all().iter().find(|file| Path::new(file.path) == page);
    if !root().join(&target).exists() {
        Some("no such file")
    } else if !path.is_empty() && served.is_some_and(|file| file.follow(link).is_none()) {
        Some("nodes serve the page, but not this file")
    } else if link.contains('#') && !has_anchor(&read(target), link) {
        Some("no such heading")
    } else {
        None
    }
}

/// Returns the name or path that follows each occurrence of `prefix` in a text.
fn names_after<'a>(prefix: &'a str, text: &'a str) -> impl Iterator<Item = &'a str> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || "/#-_.@".contains(c);
    let names = text.split(prefix).skip(1).filter_map(move |it| it.split(|c| !is_part(c)).next());
    names.map(|name| name.trim_end_matches('.'))
}

/// Returns the references in a text that lead nowhere: URLs of the manual, commands that print a page of
/// it, and paths of pages in the repository.
fn broken_references(text: &str) -> Vec<String> {
    let text = text.replace("crates/manual/", "");
    let exists = |name: &str| {
        File::find(name).is_some_and(|file| has_anchor(file.markdown().unwrap_or_default(), name))
    };
    let names = names_after("/manual/", &text).chain(names_after("firstcome manual ", &text));
    let paths = names_after("docs/", &text).filter(|path| {
        path.strip_suffix(".md").is_some() && !root().join("docs").join(path).exists()
    });
    names.filter(|name| !exists(name)).chain(paths).map(str::to_owned).collect()
}

#[test]
fn every_relative_link_in_the_docs_points_to_an_existing_file_and_heading() {
    let mut broken = Vec::new();
    for page in pages() {
        for link in links(&read(&page)).filter(|link| !link.contains(':')) {
            let fault = fault_of(&page, &link);
            broken.extend(fault.map(|fault| format!("{}: {link}: {fault}", page.display())));
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn every_reference_to_the_manual_leads_to_a_page_and_a_heading() {
    let endings = [".rs", ".md", ".ftl", ".toml", ".yml", ".yaml", ".js", ".py", ".sh", ".service"];
    // These name the stylesheet, or pages that are missing on purpose.
    let exempt = ["crates/manual", "api/tests/api/manual.rs", "tests/cli/command_line.rs", file!()];
    let mut broken = Vec::new();
    for path in files("", &endings).iter().filter(|it| !exempt.iter().any(|at| it.starts_with(at)))
    {
        let found = broken_references(&read(path));
        broken.extend(found.iter().map(|name| format!("{}: {name}", path.display())));
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn no_user_facing_message_refers_to_a_markdown_file_in_the_repositorys_docs_directory() {
    let sources = ["api/src", "cli/src", "raft/src", "storage/src", "crates"];
    for path in sources.iter().flat_map(|folder| files(folder, &[".rs", ".ftl"])) {
        let text = read(&path);
        let lines = text.lines().take_while(|line| *line != "mod tests {");
        for line in lines.filter(|it| !it.trim().starts_with("//") && !it.contains("include_str!"))
        {
            let cites = names_after("docs/", line).any(|name| name.contains(".md"));
            assert!(!cites || path.starts_with("crates/manual"), "{}: {line}", path.display());
        }
    }
}

#[test]
fn each_kind_of_broken_link_is_recognised() {
    let page = Path::new("docs/limits.md");
    assert_eq!(fault_of(page, "#selling"), None);
    for link in ["#gone", "sell/gone.md", "sell/orders.md#gone", "internals/rules.md"] {
        assert!(fault_of(page, link).is_some(), "{link}");
    }
    let text = "/manual/limits#selling. (/manual/limits#a) `firstcome manual b`, docs/c.md.";
    assert_eq!(broken_references(text), ["limits#a", "b", "c.md"]);
}
