//! Obtains the shop's TLS certificates by ACME, with the http-01 challenge (RFC 8555).
//!
//! The leader orders one for each of the shop's [DNS names](crate::names), and every node serves the
//! certificates in the replicated state. No challenge is stored: any node can compute the answer from the
//! challenge's token and the ACME account's thumbprint.
//!
//! - `options`: the settings; `client`: the calls to the authority
//! - `worker`: what every node does; `orders`: what the leader does

mod client;
mod options;
mod orders;
mod worker;

use firstcome_api_types::certificate::AcmeBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::acme::Acme;
use firstcome_domain::shop_name::{ListedName, ShopNames};
use firstcome_domain::{Millis, View as _};
use firstcome_storage::query::ReadView;

pub use self::options::{AcmeOptions, Authority};
pub(crate) use self::worker::keep_certificates;

/// This many consecutive failures to order a certificate raise an alarm.
const FAILURES_MIN: u32 = 3;
const HOUR_MS: i64 = 3_600_000;

/// Returns the status of the certificate for one of the shop's DNS names.
pub fn status(rows: &ReadView, entry: &ListedName, now: Millis) -> AcmeBody {
    let is_paused = rows.get::<Acme>(()).is_some_and(|it| it.is_paused);
    let is_ordering = !is_paused && (entry.next_at <= now || entry.unfinished > 0);
    AcmeBody {
        object: "acme".into(),
        name: entry.name.clone(),
        expires_at: entry.certificate.as_ref().map(|it| rfc3339::format(it.expires_at)),
        ordering: is_ordering,
        next_order_at: (!is_paused && !is_ordering).then(|| rfc3339::format(entry.next_at)),
        failures: entry.failures,
        problem: entry.problem.clone(),
    }
}

/// Returns an alarm text for the first name whose certificate needs an operator: its orders are
/// failing, or its renewal is due while ordering is paused.
pub(crate) fn alarm(rows: &ReadView, now: Millis) -> Option<String> {
    let row = rows.get::<Acme>(()).unwrap_or_default();
    let Some(names) = rows.get::<ShopNames>(()) else {
        let name = row.certificate.as_ref().map_or("", |it| &it.name);
        return renewal_problem(ShopNames::of_single(&row, name).all.first()?, row.is_paused, now);
    };
    names.all.iter().find_map(|entry| {
        let what = renewal_problem(entry, row.is_paused, now)?;
        Some(if names.all.len() == 1 { what } else { format!("{}: {what}", entry.name) })
    })
}

/// Returns an alarm text if ordering a DNS name's certificate has failed repeatedly. One failure is
/// enough if the certificate is missing, or if it is due for renewal and expires less than a day after
/// the next retry. There is no alarm once that retry is an hour overdue, which suggests that ACME was
/// switched off.
///
/// `is_paused` means that no certificates are ordered, as in a restored copy of the shop. Then there is
/// an alarm only while the certificate is due for renewal and has not expired.
fn renewal_problem(entry: &ListedName, is_paused: bool, now: Millis) -> Option<String> {
    let certificate = entry.certificate.as_ref();
    let end = certificate.map_or_else(
        || "there is no certificate".to_owned(),
        |it| format!("the certificate expires at {}", rfc3339::format(it.expires_at)),
    );
    if is_paused {
        let is_due = certificate.is_some_and(|it| (it.renews_at()..it.expires_at).contains(&now));
        return if is_due {
            Some(format!("{end}, and a restored copy does not renew it by itself"))
        } else {
            None
        };
    }
    // Compare the certificate's expiry with the time of the next renewal attempt, and not only with
    // `now`. That attempt may be far off if the certificate authority has asked for a long wait.
    let is_urgent = certificate.is_none_or(|it| {
        it.renews_at() <= now && it.expires_at < now.max(entry.next_at).plus(24 * HOUR_MS)
    });
    // An attempt that is an hour overdue suggests that ACME was switched off, so the alarm ends then.
    let is_tried = now < entry.next_at.plus(HOUR_MS);
    let failures = entry.failures;
    let problem = entry.problem.as_ref()?;
    if is_tried && failures >= if is_urgent { 1 } else { FAILURES_MIN } {
        Some(format!("{end}; failed orders: {failures}; {problem}"))
    } else {
        None
    }
}
