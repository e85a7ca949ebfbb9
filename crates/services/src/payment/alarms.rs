//! The alarms about payments. They are computed from the replicated state, so every node raises them.

use firstcome_domain::Millis;
use firstcome_domain::order::Concern;
use firstcome_domain::order::Order;
use firstcome_domain::payment::Provider;
use firstcome_i18n::Locale;
use firstcome_storage::query::{Attention, Direction, OrderFilter, Page, ReadView};

use super::incidents::{KEY, WEBHOOK, current, sentence};

/// After a payment provider has rejected the shop's account, that provider is hidden from buyers for
/// this long. Then buyers may try it again.
const UNAVAILABLE_MS: i64 = 60_000;
/// An alarm's text counts the affected payments only up to this number.
const COUNTED_MAX: usize = 100;

/// Returns an alarm text if any payment is waiting for a review by staff.
pub fn review(rows: &ReadView, _: Millis) -> Option<String> {
    let page = rows.payments(Attention::Review, Direction::Ascending, None, COUNTED_MAX);
    let first = page.items.first()?;
    let payment = first.payment_id();
    let review = first.payment.extra.review?.as_str();
    let more = others(&page);
    let remedy =
        review_remedy(first).map_or_default(|it| format!(". {}", it.trim_end_matches('.')));
    Some(format!("{payment} needs a decision ({review}){more}{remedy}"))
}

/// Returns English advice for staff on an order whose payment in an external shop is flagged for
/// review. Returns `None` if the payment is not flagged, or there is no advice for that reason.
pub fn review_remedy(order: &Order) -> Option<String> {
    Locale::ENGLISH.lookup(&format!("word-remedy-{}", order.payment.extra.review?.as_str()), None)
}

/// Returns an alarm text if a provider holds back refunds because the account's balance is too low.
pub fn refund_held(rows: &ReadView, _: Millis) -> Option<String> {
    let filter = OrderFilter { concerns: Some(&[Concern::RefundHeld]), ..OrderFilter::default() };
    let page = rows.orders(filter, Direction::Ascending, None, COUNTED_MAX);
    let first = page.items.first()?.payment_id();
    let more = others(&page);
    Some(format!(
        "the provider's balance is too low (insufficient_funds), so it holds a refund of {first}{more}"
    ))
}

/// Returns the suffix ", and N more" for the items after a page's first, or an empty string. The
/// suffix says "at least N" if another page follows.
fn others<T, K>(page: &Page<T, K>) -> String {
    match (page.items.len().saturating_sub(1), &page.next) {
        (0, _) => String::new(),
        (more, None) => format!(", and {more} more"),
        (more, Some(_)) => format!(", and at least {more} more"),
    }
}

/// Returns an alarm text if any payment provider has a current incident, such as a rejected key.
pub fn provider(rows: &ReadView, now: Millis) -> Option<String> {
    of_provider(rows, None, now)
}

/// Returns an alarm text for the current incidents of the provider `only`, or of all providers if
/// that is `None`.
pub(crate) fn of_provider(rows: &ReadView, only: Option<Provider>, now: Millis) -> Option<String> {
    let mut all = current(rows, now);
    all.retain(|(_, it)| it.subject != WEBHOOK && only.is_none_or(|only| it.provider == only));
    let all: Vec<_> = all.iter().map(|(_, it)| sentence(it)).collect();
    if all.is_empty() {
        return None;
    }
    Some(all.join("; "))
}

/// Returns whether the provider has rejected the secret key, or the creation of payments, within
/// the last minute.
pub fn refuses_account(rows: &ReadView, provider: Provider, now: Millis) -> bool {
    current(rows, now).iter().any(|(at, it)| {
        it.provider == provider
            && matches!(&*it.subject, KEY | "create")
            && now < at.plus(UNAVAILABLE_MS)
    })
}
