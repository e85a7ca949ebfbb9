//! At least one admin can always sign in.
//!
//! Role changes are replayed in revision order. A user who may have been made admin by a request
//! without a response counts as one, until a later change to that user resolves the doubt.

use std::collections::{BTreeMap, BTreeSet};

use super::{Evidence, Finding};
use crate::judge::model::account::{Access, Outcome, accesses};

const ADMIN: &str = "admin";

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("last_admin");
    let accesses = accesses(&evidence.history);
    let mut changes: Vec<(u64, u64, &Access<'_>)> = Vec::new();
    for access in accesses.iter().filter(|access| access.f == "manage") {
        if let Outcome::Done { at, rev, .. } = access.outcome {
            changes.push((rev, at, access));
        }
    }
    changes.sort_by_key(|(rev, ..)| *rev);
    let mut admins = first_admins(&accesses);
    let is_known = !admins.is_empty();
    // For each user, the version up to which all changes have a known outcome.
    let mut settled: BTreeMap<&str, u64> = BTreeMap::new();
    for (rev, at, access) in changes {
        let Some(user) = access.text("user") else { continue };
        settled.insert(user, access.number("version").unwrap_or_default());
        if access.text("role") == Some(ADMIN) {
            admins.insert(user);
        } else if takes_away(access) && admins.remove(user) {
            finding.count();
            let may_be = || accesses.iter().any(|other| may_become_admin(other, at, &settled));
            if is_known && admins.is_empty() && !may_be() {
                let note = format!("revision {rev} took the last admin, {user}");
                finding.wrong_at(access.called, note);
            }
        }
    }
    if finding.checked == 0 {
        finding.unknown("no admin was demoted");
    }
    finding
}

/// Finds the first admin through logins with the bootstrap address, because the response to the
/// bootstrap request may have been lost.
fn first_admins<'a>(accesses: &[Access<'a>]) -> BTreeSet<&'a str> {
    let created = accesses.iter().filter(|access| access.f == "bootstrap");
    let emails: BTreeSet<&str> = created.filter_map(|access| access.text("email")).collect();
    let logins = accesses.iter().filter(|access| access.f == "login");
    let theirs = logins.filter(|login| login.text("email").is_some_and(|it| emails.contains(it)));
    theirs.filter_map(Access::user).collect()
}

fn takes_away(access: &Access<'_>) -> bool {
    let blocks = access.asked.get("blocked").is_some_and(|blocked| blocked == true);
    blocks || access.text("role").is_some_and(|role| role != ADMIN)
}

/// Whether `access` is a role change with an unknown outcome that may have made its user an admin
/// by the time `by`.
fn may_become_admin(access: &Access<'_>, by: u64, settled: &BTreeMap<&str, u64>) -> bool {
    let makes = access.f == "manage" && access.text("role") == Some(ADMIN);
    let user = access.text("user").unwrap_or_default();
    let is_open = settled.get(user).is_none_or(|version| Some(*version) < access.number("version"));
    makes && access.outcome == Outcome::Unknown && access.called < by && is_open
}
