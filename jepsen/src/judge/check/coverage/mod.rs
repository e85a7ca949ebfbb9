//! Coverage: did the run exercise what it claims to test? Unknown if it did not; never false.
//!
//! The floors (minimum counts) are low on purpose: they only separate an idle run from one that
//! made progress on a slow, shared machine. Changing one needs a review.

mod call_off;
mod closed_shop;
mod draw;
mod faults;
mod load;
mod refunds;
mod upgrade;
mod variants;

use super::{Evidence, Finding};

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("coverage");
    load::check(evidence, &mut finding);
    refunds::check(evidence, &mut finding);
    variants::check(evidence, &mut finding);
    draw::check(evidence, &mut finding);
    call_off::check(evidence, &mut finding);
    faults::check(evidence, &mut finding);
    upgrade::check(evidence, &mut finding);
    closed_shop::check(evidence, &mut finding);
    finding
}

fn floor(what: &str, seen: u64, wanted: u64, finding: &mut Finding) {
    if seen < wanted {
        finding.unknown(format!("{what}: {seen}, below the floor of {wanted}"));
    }
}
