//! Tracks failures between the shop and a payment provider, and records them as incidents, which the
//! alarms are computed from.
//!
//! Provider calls and webhooks only note their result in memory. Once a second, a worker writes the
//! results that say something new to the replicated log, so a flood of failures costs only a few log
//! entries.

use std::collections::BTreeMap;
use std::time::Duration;

use firstcome_domain::payment::Provider;
use firstcome_domain::payment::incident::{IncidentReport, Incidents};
use firstcome_domain::{Action, Command, Millis, View as _};
use firstcome_raft::Node;
use firstcome_storage::query::ReadView;
use parking_lot::Mutex;

use super::Providers;
use super::limiter::Permit;

/// The incident subject for failures of a payment provider's API key. An incident is a recorded failure,
/// and its subject says what has failed. Each subject is either one of these constants, or the name of
/// an endpoint that refuses the shop's account.
pub(super) const KEY: &str = "key";
pub(super) const SIGNATURE: &str = "signature";
/// The incident subject for bad signatures on Stripe's thin events, which have their own webhook
/// destination and therefore their own secret.
pub(super) const THIN_SIGNATURE: &str = "thin_signature";
pub(super) const EVENT: &str = "event";
pub(super) const REPLY: &str = "reply";
pub(super) const STATUS: &str = "status";
/// The incident subject for a webhook that did not arrive during a connection test. It leads to advice,
/// and raises no alarm.
pub(super) const WEBHOOK: &str = "webhook";
/// The incident subject for a buyer who has waited long for a payment URL from the seller's external
/// shop. The subjects below also concern that external shop.
pub(super) const WAIT: &str = "wait";
pub(super) const REACH: &str = "reach";
pub(super) const SKU: &str = "sku";
pub(super) const TOTAL: &str = "total";
pub(super) const REFUSAL: &str = "refusal";
pub(super) const WRITE: &str = "write";
pub(super) const VERSION: &str = "version";

const PERIOD: Duration = Duration::from_secs(1);
/// How often an ongoing failure is recorded again.
const REFRESH_MS: i64 = 20_000;
const HOUR_MS: i64 = 3_600_000;

/// The latest result for each incident subject, such as the provider's API key: the error code of a
/// failure, or `None` for a success.
#[derive(Default)]
pub(super) struct Notes(Mutex<BTreeMap<&'static str, Option<String>>>);

impl Notes {
    /// Records a failure with this code as the latest result for `subject`.
    pub(super) fn failed(&self, subject: &'static str, code: &str) {
        self.0.lock().insert(subject, Some(plain_code(code)));
    }

    /// Notes that the latest operation of the kind `subject` failed with this error code, for reporting
    /// as an incident. Appends the provider's own error message for the last request made with `permit`,
    /// if there is one.
    pub(super) fn refused(&self, subject: &'static str, code: &str, permit: &Permit<'_>) {
        let words = permit.explanation().map_or_default(|it| format!(": {it}"));
        self.0.lock().insert(subject, Some(plain_code(code) + &words));
    }

    /// Notes that the latest operation of the kind `subject` succeeded, which will clear any stored
    /// incident about it.
    pub(super) fn worked(&self, subject: &'static str) {
        self.0.lock().insert(subject, None);
    }
}

/// Returns the unexpired incidents (recorded failures) of payment providers, each with the time of its
/// last report.
///
/// Most incidents expire after a day. One about an unexpected event or status expires after an hour,
/// because no later success clears it. One about checkout in the external shop expires after five
/// minutes, because it is reported again for as long as a buyer is waiting. One about a missing webhook
/// never expires.
pub(super) fn current(rows: &ReadView, now: Millis) -> Vec<(Millis, IncidentReport)> {
    let mut all = rows.get::<Incidents>(()).map_or_default(|all| all.0.clone());
    all.retain(|(at, it)| match &*it.subject {
        WEBHOOK => true,
        SKU | TOTAL | REFUSAL | VERSION | WAIT => now < at.plus(HOUR_MS / 12),
        EVENT | STATUS => now < at.plus(HOUR_MS),
        _ => now < at.plus(24 * HOUR_MS),
    });
    all
}

/// Writes the payment provider failures and recoveries that this node has seen to the replicated log,
/// once a second. Never returns.
pub(super) async fn record_notes(node: &Node, providers: &Providers) {
    loop {
        tokio::time::sleep(PERIOD).await;
        for provider in Provider::ALL {
            let gateway = providers.gateway(provider);
            let Some(notes) = gateway.as_ref().and_then(|it| it.notes()) else { continue };
            let taken = std::mem::take(&mut *notes.0.lock());
            for (subject, code) in taken {
                let report =
                    IncidentReport { provider, subject: subject.into(), code: code.clone() };
                if record(node, report).await.is_none() {
                    notes.0.lock().entry(subject).or_insert(code);
                }
            }
        }
    }
}

/// Logs a provider incident and stores it in the cluster, or clears it if the report has no code.
/// Skips a report that changes nothing or was stored recently. Returns `None` if it failed and must
/// be retried.
async fn record(node: &Node, mut report: IncidentReport) -> Option<()> {
    let now = node.log_time();
    let all = node.read(|rows| current(rows, now)).ok()?;
    let chars_max = IncidentReport::chars_max(node.level());
    let whole = sentence(&report);
    report.code =
        report.code.map(|it| it.chars().take(chars_max).collect::<String>().trim_end().to_owned());
    let known =
        all.iter().find(|(_, it)| (it.provider, &it.subject) == (report.provider, &report.subject));
    match (&report.code, known) {
        (None, None) => return Some(()),
        (Some(_), Some((at, it))) if *it == report && now < at.plus(REFRESH_MS) => return Some(()),
        (Some(_), _) => tracing::error!("{whole}"),
        (None, Some(_)) => {}
    }
    node.propose(Command::by_node(Action::IncidentReport(report))).await.ok()?;
    Some(())
}

/// Formats an incident as a sentence for the log and the alarm.
pub(super) fn sentence(IncidentReport { provider, subject, code }: &IncidentReport) -> String {
    let name = provider.as_str();
    let code = code.as_deref().unwrap_or_default();
    match subject.as_str() {
        KEY => format!(
            "{name} refuses the secret key of its connection or of payments.{name}.secret_file ({code})"
        ),
        SIGNATURE | THIN_SIGNATURE => format!(
            "the signatures of {name}'s webhooks ({code}) do not match its connection or payments.{name}.webhook_secret_file"
        ),
        REACH => format!("the other shop does not answer ({code})"),
        WAIT => format!(
            "buyers have waited for minutes for their links to the other shop ({code}): if it is not overloaded, raise payments.external.concurrency, and leave payments.external.rate at 0"
        ),
        SKU => format!(
            "the other shop has no product, several, or only a parent product for a SKU ({code}): run `firstcome sale test-checkout`"
        ),
        TOTAL => format!(
            "the other shop has another total, in minor units ({code}): compare its tax rates and currency"
        ),
        REFUSAL => format!("the other shop refuses a request ({code})"),
        WRITE => format!(
            "the other shop lets its key read, but not write ({code}): give the key read/write access, and let any firewall pass its POST requests"
        ),
        VERSION => format!("the other shop needs WooCommerce 9.9 or later ({code}): update it"),
        EVENT => format!("{name} sent a webhook event that cannot be read ({code})"),
        REPLY => format!("{name} sent a reply that cannot be read ({code})"),
        STATUS => format!("{name} answered with an unknown status or code ({code})"),
        endpoint => format!("{name} refuses the account at the endpoint {endpoint} ({code})"),
    }
}

/// Reduces a provider's error code to at most 64 lower-case ASCII letters, digits and underscores,
/// so that it is safe to store and to log. Returns `unknown` if nothing remains.
pub(super) fn plain_code(code: &str) -> String {
    let plain = code.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '_');
    let plain: String = plain.take(64).collect();
    if plain.is_empty() { "unknown".to_owned() } else { plain.to_ascii_lowercase() }
}
