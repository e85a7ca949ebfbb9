//! Generates `docs/reference/errors.md` from the doc comments of the error codes.

use std::collections::BTreeMap;

use firstcome_api_types::code::Code;
use firstcome_testing::reference;

/// Returns a code's heading and its explanation, with one line for each paragraph.
fn section(code: Code) -> String {
    let lines: Vec<_> = code.explanation().iter().map(|line| line.trim()).collect();
    let paragraphs: Vec<_> = lines.split(|line| line.is_empty()).map(|it| it.join(" ")).collect();
    assert!(paragraphs.len() >= 2, "{code} must say what happened, and then what to do");
    format!("### `{code}`\n\n{}\n", paragraphs.join("\n"))
}

#[test]
fn the_manual_explains_every_error_code_under_its_status() {
    let mut by_status = BTreeMap::<u16, Vec<String>>::new();
    for &code in Code::ALL {
        let heading = || vec![format!("## {}\n", code.status())];
        by_status.entry(code.status()).or_insert_with(heading).push(section(code));
    }
    let sections: Vec<_> = by_status.into_values().flatten().collect();
    reference::check("errors", &reference::with_page_links(&sections.join("\n")));
}
