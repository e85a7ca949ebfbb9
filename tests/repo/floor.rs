//! Code above the rules knows only the floor and the levels after it.

use firstcome_domain::kernel::version::Level;

use crate::files::{files, read};

/// The folders of the product's code above the rules. `storage/` is left out, because it reads and writes
/// the formats of every level.
const SOURCES: [&str; 5] = ["api/src", "cli/src", "crates", "raft/src", "src"];
const RULES: &str = "crates/domain";

/// The names of `Level`'s constants, in order.
const ORDINALS: [&str; 8] =
    ["FIRST", "SECOND", "THIRD", "FOURTH", "FIFTH", "SIXTH", "SEVENTH", "EIGHTH"];

/// Returns the words that name a level up to the floor, or one of its features. The floor is included,
/// because a check for it is always true.
fn old_names() -> Vec<String> {
    let floor = usize::from(Level::FLOOR.0);
    let mut names: Vec<String> =
        ORDINALS[..floor].iter().map(|it| format!("Level::{it}")).collect();
    names.extend((0..=floor).map(|level| format!("Level({level}")));

    let table = read("crates/domain/src/kernel/feature.rs");
    let (_, table) = table.split_once("features! {\n    SECOND:").expect("the table");
    let (old, _) = table.split_once(&format!("{}:", ORDINALS[floor])).expect("the next level");
    let lines = old.lines().map(str::trim).filter(|line| !line.starts_with("///"));
    for feature in lines.filter_map(|line| line.strip_suffix(',')) {
        names.extend([format!("Feature::{feature}"), format!("since({feature}")]);
    }
    names
}

/// Returns those of `names` that `source` has as whole words, before its unit tests.
fn found<'n>(source: &str, names: &'n [String]) -> Vec<&'n str> {
    let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let is_in_code = |name: &&str| {
        let mut ends = code.match_indices(*name).map(|(at, _)| &code[at + name.len()..]);
        ends.any(|rest| !rest.starts_with(char::is_alphanumeric))
    };
    names.iter().map(String::as_str).filter(is_in_code).collect()
}

#[test]
fn no_code_above_the_rules_names_a_level_or_feature_up_to_the_floor() {
    let names = old_names();
    let mut wrong = Vec::new();
    for path in SOURCES.iter().flat_map(|folder| files(folder, &[".rs"])) {
        let name = path.to_string_lossy();
        let is_test = ["/tests/", "tests.rs", "/stub.rs"].iter().any(|part| name.contains(part));
        if !is_test && !path.starts_with(RULES) {
            wrong.extend(found(&read(&path), &names).iter().map(|it| format!("{name}: {it}")));
        }
    }
    assert!(wrong.is_empty(), "delete these checks, which are always true:\n{}", wrong.join("\n"));
}

#[test]
fn the_search_finds_each_way_to_name_an_old_level() {
    let names = old_names();
    for code in [
        "level.has(Feature::ShopProfile)",
        "level.has(Feature::PendingRefundTax)",
        "#[since(Admission: opening)]",
        "level < Level::SIXTH",
        "level == Level(3)",
    ] {
        assert_eq!(found(code, &names).len(), 1, "{code}");
    }
    assert!(found("Level::FLOOR, Level(10), Feature::OrderNotes", &names).is_empty());
}
