//! Checks that a sign-in code opens exactly one session, under one idempotency key, and that every
//! retry with that key gets the same session. [`one_account`](super::one_account) checks that the
//! session belongs to the address's only account.

use std::collections::BTreeMap;

use super::{Evidence, Finding};
use crate::judge::model::account::{Access, accesses};

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("sign_in_code");
    let accesses = accesses(&evidence.history);
    let mut addresses: BTreeMap<&str, Vec<&Access<'_>>> = BTreeMap::new();
    let mut logouts = BTreeMap::new();
    for access in &accesses {
        if let Some(email) = access.text("email") {
            addresses.entry(email).or_default().push(access);
        } else if access.f == "logout" && access.may_have_run() {
            logouts.entry(access.text("session")).or_insert(access.called);
        }
    }
    // After a clock fault, a code or its idempotency key may have expired.
    let clocks_were_right = !evidence.history.faults.iter().any(|fault| fault.f == "clock");
    let mut contested = false;
    let mut repeated = false;
    let mut raced = false;
    for (email, accesses) in addresses {
        let all = |f: &'static str| accesses.iter().copied().filter(move |access| access.f == f);
        if all("ask_code").filter(|ask| ask.may_have_run()).count() != 1 {
            continue; // Nobody knows which code was used.
        }
        let refusals =
            || all("code_login").filter_map(|it| Some((it, it.refused("code_invalid")?)));
        let mut opened = all("code_login").filter(|login| login.done().is_some());
        let Some(first) = opened.next() else {
            let may_be_used = all("code_login").any(Access::may_have_run);
            if let Some((login, _)) =
                refusals().next().filter(|_| clocks_were_right && !may_be_used)
            {
                finding.wrong_at(login.called, format!("the code of {email} opened no session"));
            }
            continue;
        };
        finding.count();
        let key = first.text("key");
        let session = session_of(first);
        let about = |login: &Access<'_>| {
            let name = session.unwrap_or_default();
            let at = login.called;
            format!("the code of {email} opened {name}, and at {at} ns")
        };
        for login in opened {
            repeated = true;
            if let Some(other) = session_of(login).filter(|other| Some(*other) != session) {
                finding.wrong_at(login.called, format!("{} also {other}", about(login)));
            } else if login.text("key") != key {
                finding.wrong_at(login.called, format!("{} another key got it", about(login)));
            }
        }
        for (login, at) in refusals() {
            let may_have_ended = logouts.get(&session).is_some_and(|logout| *logout < at);
            if login.text("key") != key {
                contested = true;
            } else if clocks_were_right && !may_have_ended {
                finding.wrong_at(login.called, format!("{} its key was refused", about(login)));
            }
        }
        raced |=
            all("sign_up").any(|it| it.done().is_some() || it.refused("email_taken").is_some());
    }
    if finding.checked == 0 && accesses.iter().any(says_off) {
        finding.note("the shop has no sign-in by code");
        return finding;
    }
    for (was_seen, what) in [
        (contested, "no code was refused under a second key"),
        (repeated, "no key was repeated"),
        (raced, "no code met a sign-up with a password"),
    ] {
        if !was_seen {
            finding.unknown(what);
        }
    }
    finding
}

fn session_of<'a>(login: &Access<'a>) -> Option<&'a str> {
    login.done()?.1.get("session")?.as_str()
}

/// Whether the shop said that it has no sign-in by code: its level is too low, or it is switched off.
fn says_off(access: &Access<'_>) -> bool {
    let is_off = access.done().is_some_and(|(_, shop)| shop["code_login"] == false);
    access.f == "shop" && (is_off || access.refused("feature_unavailable").is_some())
}
