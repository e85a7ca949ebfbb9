//! The alarms about payments. They follow from the rows, so every node raises them.

use firstcome_domain::Millis;
use firstcome_domain::payment::Provider;
use firstcome_domain::payment::incident::IncidentReport;
use firstcome_storage::query::{Attention, Direction, ReadView};

use super::incidents::{EVENT, KEY, REPLY, SIGNATURE, STATUS, THIN_SIGNATURE, current};

/// How long a provider is not offered after it has refused the account. Then a buyer may try again.
const UNAVAILABLE_MS: i64 = 60_000;
/// Payments that an alarm counts.
const COUNTED_MAX: usize = 100;

/// Staff have to decide about a payment.
pub fn review(rows: &ReadView, _: Millis) -> Option<String> {
    let page = rows.payments(Attention::Review, Direction::Ascending, None, COUNTED_MAX);
    let first = page.items.first()?;
    let (payment, review) = (first.payment_id(), first.payment.extra.review?.as_str());
    let more = match (page.items.len() - 1, page.next) {
        (0, _) => String::new(),
        (more, None) => format!(", and {more} more"),
        (more, Some(_)) => format!(", and at least {more} more"),
    };
    Some(format!("{payment} needs a decision ({review}){more}"))
}

/// A provider refuses the account, or cannot be understood.
pub fn provider(rows: &ReadView, now: Millis) -> Option<String> {
    let all: Vec<_> = current(rows, now).iter().map(|(_, it)| sentence(it)).collect();
    (!all.is_empty()).then(|| all.join("; "))
}

/// Whether a provider has just refused what every payment needs.
pub fn refuses_account(rows: &ReadView, provider: Provider, now: Millis) -> bool {
    current(rows, now).iter().any(|(at, it)| {
        it.provider == provider
            && matches!(&*it.subject, KEY | "create")
            && now < at.plus(UNAVAILABLE_MS)
    })
}

pub(super) fn sentence(IncidentReport { provider, subject, code }: &IncidentReport) -> String {
    let (name, code) = (provider.as_str(), code.as_deref().unwrap_or_default());
    match subject.as_str() {
        KEY => format!("{name} refuses the key in payments.{name}.secret_file ({code})"),
        SIGNATURE | THIN_SIGNATURE => format!(
            "the signatures of {name}'s webhooks ({code}) do not match payments.{name}.webhook_secret_file"
        ),
        EVENT => format!("{name} sent a webhook event that cannot be read ({code})"),
        REPLY => format!("{name} sent a reply that cannot be read ({code})"),
        STATUS => format!("{name} answered with an unknown status or code ({code})"),
        endpoint => format!("{name} refuses the account at the endpoint {endpoint} ({code})"),
    }
}
