//! Checks that a run gave the `closed_shop` checker something to judge: units were freed while a
//! restored shop was still closed, and customers were on its waitlists.

use super::{Evidence, Finding, floor};
use crate::judge::check::restores;
use crate::record::reopening::{CANCELED, CLOSED};

/// Judges a run that restores its copies.
pub(super) fn check(evidence: &Evidence, finding: &mut Finding) {
    if !restores(&evidence.metadata) {
        return;
    }
    let all = || evidence.copies.iter().filter_map(|copy| copy.reopening.as_ref());
    let count = |name| all().map(|it| it.while_closed(name).count()).sum();
    let mut need = |what: &str, seen: usize| floor(what, seen as u64, 1, finding);
    need("sales that closed before a release", count(CLOSED));
    need("holds that were canceled before a release", count(CANCELED));
    need("places in line after a restore", all().map(|it| it.waiting.len()).sum());
}
