//! Error codes and their documentation.

use std::collections::BTreeMap;

use firstcome_api_types::code::*;

/// The headings of `docs/reference/errors.md`: `## STATUS`, and below it a `` ### `code` `` for each.
fn documented() -> BTreeMap<&'static str, u16> {
    let mut status = 0;
    let mut codes = BTreeMap::new();
    for line in include_str!("../../../../docs/reference/errors.md").lines() {
        if let Some(code) = line.strip_prefix("### ") {
            let code = code.trim().trim_matches('`');
            assert_eq!(codes.insert(code, status), None, "{code} has two paragraphs");
        } else if let Some(heading) = line.strip_prefix("## ") {
            status = heading.trim().parse().expect("a status");
        }
    }
    codes
}

#[test]
fn errors_md_has_every_code_under_its_status_and_no_other() {
    let table: BTreeMap<&str, u16> =
        Code::ALL.iter().map(|code| (code.as_str(), code.status())).collect();
    assert_eq!(table.len(), Code::ALL.len(), "a code is listed twice");
    assert_eq!(documented(), table);
}
