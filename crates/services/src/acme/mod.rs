//! The shop's own certificate, by ACME with the challenge http-01 (RFC 8555).
//!
//! The leader orders it, and every node serves what the rows hold. No challenge is stored: the answer
//! follows from the token and the account's thumbprint, so any node can give it.
//!
//! - `options`: the settings; `worker`: what each node and the leader do
//! - `client`: the calls to the authority; `probe`: whether every address answers challenges

mod client;
mod options;
mod probe;
mod worker;

use firstcome_api_types::certificate::AcmeBody;
use firstcome_api_types::rfc3339;
use firstcome_domain::acme::Acme;
use firstcome_domain::{Millis, View as _};
use firstcome_storage::query::ReadView;

pub use self::options::{AcmeOptions, Authority};
pub use self::probe::{CHALLENGE_PATH, answers_challenges};
pub(crate) use self::worker::AcmeWorker;

/// This many failures in a row raise the alarm.
const FAILURES_MIN: u32 = 3;
const HOUR_MS: i64 = 3_600_000;

/// The state of the certificate for this name.
pub fn status(rows: &ReadView, name: &str, now: Millis) -> AcmeBody {
    let row = rows.get::<Acme>(()).unwrap_or_default();
    let certificate = row.certificate.as_ref().filter(|it| it.name == name);
    let is_ordering = !row.is_paused && (row.next_at <= now || row.unfinished > 0);
    AcmeBody {
        object: "acme".into(),
        name: name.to_owned(),
        expires_at: certificate.map(|it| rfc3339::format(it.expires_at)),
        ordering: is_ordering,
        next_order_at: (!row.is_paused && !is_ordering).then(|| rfc3339::format(row.next_at)),
        failures: row.failures,
        problem: row.problem.clone(),
    }
}

/// Why the certificate is not renewed, once an operator must know. One failure is enough if there is
/// no certificate, or it expires within a day.
pub(crate) fn alarm(rows: &ReadView, now: Millis) -> Option<String> {
    let row = rows.get::<Acme>(())?;
    let certificate = row.certificate.as_ref();
    let end = certificate.map_or_else(
        || "there is no certificate".to_owned(),
        |it| format!("the certificate expires at {}", rfc3339::format(it.expires_at)),
    );
    if row.is_paused {
        let is_due = certificate.is_some_and(|it| (it.renews_at()..it.expires_at).contains(&now));
        return is_due.then(|| format!("{end}, and a restored copy does not renew it by itself"));
    }
    let is_urgent = certificate
        .is_none_or(|it| it.renews_at() <= now && it.expires_at < now.plus(24 * HOUR_MS));
    // Attempts stop if ACME is switched off, and so does the alarm.
    let is_tried = now < row.next_at.plus(HOUR_MS);
    let (failures, problem) = (row.failures, row.problem.as_ref()?);
    (is_tried && failures >= if is_urgent { 1 } else { FAILURES_MIN })
        .then(|| format!("{end}; failed orders: {failures}; {problem}"))
}
