//! Checks that a restored shop sells nothing, expires no order and serves no waitlist until its
//! release (when staff clear the alarm `restored`), even if units become free meanwhile. After the
//! release it must serve its waitlists first, and sell again.

use super::{Evidence, Finding};
use crate::record::reopening::{Answer, EXPIRED, ORDERED, PROMOTED, Purchase, Reopening, Stage};

/// The error code of a restored shop that is not released yet.
const SHOP_CLOSED: &str = "shop_closed";
/// The error codes that take precedence over `shop_closed`. Any other code means that a purchase
/// got past that check and failed only by luck.
const NOT_ON_OFFER: [&str; 3] = ["product_discontinued", "sale_paused", "sale_closed"];

/// Judges the run.
pub fn check(evidence: &Evidence) -> Finding {
    let mut finding = Finding::new("closed_shop");
    for (number, copy) in evidence.copies.iter().enumerate() {
        let name = format!("copy {number}");
        let Some(reopening) = &copy.reopening else {
            finding.unknown(format!("{name} was not reopened"));
            continue;
        };
        finding.checked += reopening.purchases.len() as u64;
        nothing_sold(&name, reopening, &mut finding);
        refused_as_closed(&name, reopening, &mut finding);
        lines_first(&name, reopening, &mut finding);
        sells_again(&name, reopening, &mut finding);
    }
    if finding.checked == 0 {
        finding.unknown("nobody tried to buy from a restored shop");
    }
    finding
}

fn purchases(reopening: &Reopening, is_released: bool) -> impl Iterator<Item = &Purchase> {
    reopening.purchases.iter().filter(move |it| (it.stage == Stage::Released) == is_released)
}

fn nothing_sold(name: &str, reopening: &Reopening, finding: &mut Finding) {
    let released = reopening.released;
    for kind in [PROMOTED, ORDERED, EXPIRED] {
        if let Some(first) = reopening.while_closed(kind).next() {
            let count = reopening.while_closed(kind).count();
            finding.wrong(format!(
                "{name} has {count} {kind} before its release at revision {released}, first of {} \
                 at {}",
                first.subject, first.revision
            ));
        }
    }
}

/// Reports the first attempt before the release that was accepted, and the first that was refused
/// with an unexpected code.
fn refused_as_closed(name: &str, reopening: &Reopening, finding: &mut Finding) {
    let is_accepted = |it: &&Purchase| matches!(it.answer, Answer::Accepted(_));
    let is_other = |it: &&Purchase| {
        let Answer::Refused(code) = &it.answer else { return false };
        let is_on_offer = it.stage == Stage::Resumed && reopening.waiting.contains_key(&it.pool);
        code != SHOP_CLOSED && (is_on_offer || !NOT_ON_OFFER.contains(&code.as_str()))
    };
    let accepted = purchases(reopening, false).find(is_accepted);
    let other = purchases(reopening, false).find(is_other);
    for Purchase { stage, way, pool, answer } in accepted.into_iter().chain(other) {
        finding.wrong(format!(
            "{name}, stage {stage:?}: {way:?} on {pool} was {answer:?} instead of {SHOP_CLOSED}"
        ));
    }
}

fn lines_first(name: &str, reopening: &Reopening, finding: &mut Finding) {
    for (pool, entry) in &reopening.waiting {
        let served = reopening.events.iter().find(|it| it.name == PROMOTED && it.subject == *entry);
        let Some(served) = served.map(|it| it.revision) else {
            finding.wrong(format!("{name}: {entry} of {pool} was not served after the release"));
            continue;
        };
        for purchase in purchases(reopening, true).filter(|it| it.pool == *pool) {
            // The same revision is fine: a log entry serves waitlists before its own command.
            if let Answer::Accepted(revision) = purchase.answer
                && revision < served
            {
                finding.wrong(format!(
                    "{name}: {pool} was sold at revision {revision}, before {entry} was served at \
                     {served}"
                ));
            }
        }
    }
}

/// Checks that purchases succeed after the release. Each pool has more units than its waitlist
/// needs.
fn sells_again(name: &str, reopening: &Reopening, finding: &mut Finding) {
    if purchases(reopening, true).next().is_none() {
        finding.unknown(format!("{name}: nobody tried to buy after the release"));
    }
    for Purchase { pool, answer, .. } in purchases(reopening, true) {
        if let Answer::Refused(code) = answer {
            finding.wrong(format!("{name}: {pool} answers {code} after the release"));
        }
    }
}
