//! Error codes.

use std::collections::BTreeSet;

use firstcome_api_types::code::*;

#[test]
fn no_two_error_codes_have_the_same_name() {
    let names: BTreeSet<&str> = Code::ALL.iter().map(|code| code.as_str()).collect();
    assert_eq!(names.len(), Code::ALL.len());
}
