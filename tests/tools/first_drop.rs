//! From an empty directory to a paid order, in chromium. The steps are in `tests/browser/first-drop.js`.
//!
//! It is not with the other browser tests because their fault build refuses to run in production mode.

use std::path::Path;

use crate::support::process::{OWN, code, program, stderr, stdout};

#[test]
fn an_owner_sets_up_a_branded_shop_and_sale_from_scratch_and_a_buyer_orders_a_size_variant() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/browser/run.sh");
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let arguments = ["first-drop", OWN, "screenshots"];
    let ran = program(script, kept, &arguments).output().expect("it starts");
    assert_eq!(code(&ran), 0, "{}{}", stdout(&ran), stderr(&ran));
}
