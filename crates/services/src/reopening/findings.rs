//! The results of inspecting a restored shop, and the problems that keep it from reopening.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;

use firstcome_api_types::reconciliation::day_text;
use firstcome_api_types::rfc3339;
use firstcome_domain::draw::row::Draw;
use firstcome_domain::order::Order;
use firstcome_domain::payment::Provider;
use firstcome_domain::product::Product;
use firstcome_domain::reconciliation::{Difference, Reconciliation, Report};
use firstcome_domain::restore::lost_time::{Stopped, is_rehearsal};
use firstcome_domain::restore::{LostPayment, RestorePoint, Restored};
use firstcome_domain::sale::Sale;
use firstcome_domain::{Millis, OrderId, View};
use firstcome_storage::query::ReadView;

use super::honoured::{Comparison, PaymentMatch};
use super::search::LaterChanges;
use crate::backup::{BackupError, SharedBucket};
use crate::payment::UnknownPayment;
use crate::payment::reentered::ReenteredOrders;

const NO_BUCKET: &str = "no bucket shows what came after that time, and an old host that returns will \
                         not close: see `firstcome manual runbook/restore#if-you-had-no-bucket`";
const OWN_FILES_ONLY: &str = "this is a copy for a rehearsal, so it was not compared with the real shop's files in the bucket";

/// What is known about the backup bucket that the shop used before the restore.
pub enum BucketState {
    /// The shop has no backup bucket.
    Absent,
    /// The backup bucket could not be searched, or the restored shop could not be marked as its owner.
    /// The bucket may therefore hold orders from after the restore point. The string is the warning to
    /// show.
    Unread(String),
    /// The bucket was searched, and holds these changes from after the restore point.
    Read(LaterChanges),
}

impl BucketState {
    pub(super) fn failing(bucket: &SharedBucket, error: &BackupError) -> Self {
        Self::Unread(format!(
            "the bucket {bucket:?} fails ({error}), so it may have later orders, also those of payments \
             that seem to have none. Until it works again and gets this shop's claim, an old host that \
             returns will not close. If its key has changed, or it is gone for good, enter the new key or \
             another bucket with `firstcome connection set backup`"
        ))
    }

    pub(super) fn unusable() -> Self {
        let warning = "this node cannot use the stored connection to the bucket, which may have later \
                       orders: enter it again with `firstcome connection set backup`";
        Self::Unread(warning.to_owned())
    }

    pub(super) fn removed() -> Self {
        let warning = "the bucket was disconnected after the restore, so it may have later orders, and an \
                       old host that returns will not close. To compare with it, restore again";
        Self::Unread(warning.to_owned())
    }
}

/// A problem that keeps a restored shop closed unless the operator forces the reopening.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    /// A stable, machine-readable code for the problem.
    pub code: &'static str,
    /// What is wrong and what to do, as a sentence without its full stop.
    pub detail: String,
}

/// A draw that was due in the period that the restore lost, and has no result in the restored data. It
/// may already have been drawn.
pub struct DoubtfulDraw {
    /// The draw's sale, or the parent sale if the draw is for variants.
    pub sale: Arc<Sale>,
    /// How many entries the draw has in the restored data.
    pub entries: u32,
    /// Whether the restored data has the draw's final list of entries. If so, running the draw again
    /// picks the same winners.
    pub is_list_final: bool,
}

/// The results of inspecting a restored shop before it reopens.
pub struct Findings {
    /// The restore point: the time, by the cluster's clock, that the data was restored to.
    pub restored_to: Millis,
    pub(super) point: RestorePoint,
    /// The sales that the restore paused, and that can be resumed.
    pub sales: Vec<Arc<Sale>>,
    /// The products and variants that the restore took off sale, parent products first.
    pub products: Vec<Arc<Product>>,
    /// The lottery draws of the paused `sales` that may already have run in the period that the restore
    /// lost.
    pub draws: Vec<DoubtfulDraw>,
    /// The payments at a provider for which the restored data has no order.
    pub unknown_payments: Vec<UnknownPayment>,
    /// The payments without an order that are only authorised, not captured. They do not keep the shop
    /// closed.
    pub authorized_payments: Vec<UnknownPayment>,
    /// Descriptions of the mismatches between payments whose orders were lost in the restore and the
    /// orders that staff have re-entered.
    mismatches: Vec<String>,
    /// The provider references of the payments whose refunds were recorded by an earlier attempt to
    /// reopen the shop.
    recorded_refunds: Vec<String>,
    /// The changes that the backup bucket holds from after the restore point, as far as they are known.
    pub bucket: BucketState,
    /// The problems that keep the restored shop closed because a check is unfinished: a payment provider
    /// could not be queried or is not reconciled yet, or the orders could not be read. A node of the old
    /// cluster that is still running is listed here too.
    pub(super) unchecked: Vec<Obstacle>,
    /// The warnings about payments.
    warnings: Vec<String>,
}

impl Findings {
    /// Starts the report on whether a restored shop can reopen, with the facts that need only the stored
    /// rows. `now` is the time by the cluster's clock. Returns `None` unless the shop is on hold after a
    /// restore.
    pub(super) fn of_rows(rows: &ReadView, now: Millis) -> Option<Self> {
        let restored_to = rows.get::<Restored>(())?.to;
        let unknown = RestorePoint {
            lost_until: now,
            is_rehearsal: is_rehearsal(rows),
            ..RestorePoint::default()
        };
        let point = rows.get::<RestorePoint>(()).map_or(unknown, Arc::unwrap_or_clone);
        let Stopped { sales, products } = Stopped::read(rows);
        let sales = sales.into_iter().filter_map(|id| rows.get::<Sale>(id));
        let products = products.into_iter().filter_map(|id| rows.get::<Product>(id));
        let mut products: Vec<_> = products.filter(|it| it.discontinued).collect();
        products.sort_by_key(|it| it.extra.parent.is_some());
        let recorded = recorded_refunds(rows);
        let mut found = Self {
            restored_to,
            point,
            sales: sales.filter(|it| it.paused && !it.is_over(now)).collect(),
            products,
            draws: Vec::new(),
            unknown_payments: Vec::new(),
            authorized_payments: Vec::new(),
            mismatches: Vec::new(),
            recorded_refunds: recorded.iter().map(|it| it.provider_ref.clone()).collect(),
            bucket: BucketState::Absent,
            unchecked: Vec::new(),
            warnings: Vec::new(),
        };
        let what = "refunds were begun by an earlier attempt, and the reopening finishes them";
        found.warn_of(what, recorded.iter().map(|it| it.provider_ref.clone()));
        Some(found)
    }

    /// Adds the `payments` that a provider has, but that have no order in the restored data, to this
    /// report on reopening the shop. Skips any that staff or an earlier attempt to reopen the shop have
    /// already dealt with.
    pub(super) fn add_unknown(&mut self, payments: &[UnknownPayment], orders: &ReenteredOrders) {
        let comparison = Comparison { payments, orders, restored_to: self.restored_to };
        // Warn about payment references that staff have entered but that match no lost payment. Do so
        // only if every check has finished: if a provider has not responded, all references to its
        // payments would wrongly look unmatched.
        if self.unchecked.is_empty() {
            self.mismatches = comparison.stray_references();
        }

        let mut accepted = Vec::new();
        let mut recorded = Vec::new();
        for payment in payments {
            let reference = payment.provider_ref.clone();
            match comparison.match_payment(payment) {
                PaymentMatch::Mismatched(text) => self.mismatches.push(text),
                PaymentMatch::Recorded => recorded.push(reference),
                PaymentMatch::RecordedEarlier => {}
                PaymentMatch::Unclaimed => {
                    if payment.kept.amount <= 0 || self.recorded_refunds.contains(&reference) {
                        continue;
                    }
                    if self.point.accepted.contains(&payment.order) {
                        accepted.push(reference);
                    } else if payment.is_only_authorized {
                        self.authorized_payments.push(payment.clone());
                    } else {
                        self.unknown_payments.push(payment.clone());
                    }
                }
            }
        }
        // An order's id begins with its creation time, so this sorts the payments by time of purchase.
        self.unknown_payments.sort_by_key(|payment| payment.order);
        let what = "payments were accepted at an earlier reopening, and are not refunded";
        self.warn_of(what, accepted.into_iter());
        let what = "payments were recorded as transfers, and are not refunded";
        self.warn_of(what, recorded.into_iter());
    }

    /// Returns the warnings for the operator, which do not keep the restored shop closed.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = self.warnings.clone();
        match &self.bucket {
            BucketState::Absent if !self.point.is_rehearsal => warnings.push(NO_BUCKET.to_owned()),
            BucketState::Read(_) if self.point.is_rehearsal => {
                warnings.push(OWN_FILES_ONLY.to_owned());
            }
            BucketState::Unread(warning) => warnings.push(warning.clone()),
            BucketState::Absent | BucketState::Read(_) => {}
        }
        warnings
    }

    /// Adds a warning that lists the orders for which the payment provider has refunded more than the
    /// restored data shows.
    pub(super) fn find_refunds(&mut self, rows: &ReadView) {
        let first = (Reconciliation::day_of(self.restored_to), 0);
        let days = rows.rows::<Reconciliation>(first, usize::MAX);
        let reports: Vec<&Report> = days.iter().flat_map(|day| &day.report).collect();
        let findings = reports.iter().flat_map(|report| &report.findings);
        let refunded = findings.filter(|it| {
            matches!(it.difference, Difference::RefundedThere | Difference::AmountDiffers)
        });
        let what = "orders were already refunded at their provider, wholly or in part. Do not refund \
                    them again, and check them before you ship";
        let name = |id: OrderId| match rows.get::<Order>(id).and_then(|order| order.number()) {
            Some(number) => format!("{id} ({number})"),
            None => id.to_string(),
        };
        self.warn_of(what, refunded.map(|it| name(it.payment.order())));
        if let Some(warning) = unlisted_differences(&reports) {
            self.warnings.push(warning);
        }
    }

    /// Adds a warning that lists `subjects`, such as order ids, formatted as `these {what}:
    /// {subjects}`. Does nothing if `subjects` is empty.
    fn warn_of(&mut self, what: &str, subjects: impl Iterator<Item = String>) {
        let subjects: Vec<_> = subjects.collect::<BTreeSet<_>>().into_iter().collect();
        if !subjects.is_empty() {
            self.warnings.push(format!("these {what}: {}", subjects.join(", ")));
        }
    }

    /// Stores the changes from after the restore point that were found in the backup bucket. Extends the
    /// period that the restore lost (`lost_until`) to the time of the latest such change.
    pub(super) fn set_later(&mut self, later: LaterChanges) {
        self.point.lost_until = self.point.lost_until.max(later.until.unwrap_or_default());
        self.bucket = BucketState::Read(later);
    }

    /// Finds the draws that were due in the period that the restore lost, and so may already have been
    /// drawn.
    pub(super) fn find_draws(&mut self, rows: &ReadView) {
        let doubtful = |sale: &Arc<Sale>| {
            if sale.extra.admission.draw.is_none() || sale.opens_at > self.point.lost_until {
                return None;
            }
            let lists: Vec<_> = sale.sales_with_stock().map(|id| rows.get::<Draw>(id)).collect();
            let is_drawn = lists.iter().flatten().any(|it| it.randomness.is_some());
            if is_drawn {
                None
            } else {
                Some(DoubtfulDraw {
                    sale: Arc::clone(sale),
                    entries: lists.iter().flatten().map(|it| it.entries).sum(),
                    // A draw's list of entries is final once the sale opens, so the restored data has
                    // the whole list if the sale opened by the restore point.
                    is_list_final: sale.opens_at <= self.restored_to,
                })
            }
        };
        self.draws = self.sales.iter().filter_map(doubtful).collect();
    }

    /// Returns all problems that keep the restored shop closed unless the operator forces it to reopen.
    pub fn obstacles(&self) -> Vec<Obstacle> {
        self.obstacles_after(|_| false)
    }

    /// Returns the obstacles to reopening that would remain after refunding the payments for which
    /// `is_refunded` is true.
    pub(super) fn obstacles_after(
        &self,
        is_refunded: impl Fn(&UnknownPayment) -> bool,
    ) -> Vec<Obstacle> {
        let mut obstacles = self.unchecked.clone();
        obstacles.extend(self.mismatches.iter().map(|text| Obstacle::transfer_differs(text)));
        let kept: Vec<_> = self.unknown_payments.iter().filter(|it| !is_refunded(it)).collect();
        obstacles.extend(Obstacle::unknown_payments(&kept));
        let cancels_any = self.authorized_payments.iter().any(is_refunded);
        if self.point.is_rehearsal && (cancels_any || !self.unknown_payments.is_empty()) {
            obstacles.push(Obstacle::payments_of_real_shop());
        }
        if let BucketState::Read(later) = &self.bucket {
            obstacles.extend(Obstacle::later(later));
        }
        obstacles
    }
}

impl Obstacle {
    /// The code for the problem of payments that have no order in the restored data. The option
    /// `--refund-unknown` resolves it by refunding them.
    pub const UNKNOWN_PAYMENTS: &'static str = "unknown_payments";

    pub(super) fn not_reconciled(provider: Provider, day: u32) -> Self {
        let provider = provider.as_str();
        let day = day_text(day);
        let detail = format!(
            "the payments of {day} are not reconciled with {provider} yet: try again soon, or force it \
             if the leader's log says that {provider} does not answer"
        );
        Self { code: "not_reconciled", detail }
    }

    fn transfer_differs(mismatch: &str) -> Self {
        let detail = format!(
            "{mismatch}: correct the order, as `firstcome manual runbook/lost-orders` says"
        );
        Self { code: "transfer_differs", detail }
    }

    pub(super) fn second_shop(why: &str) -> Self {
        Self { code: "second_shop", detail: format!("{why}. Stop them, and delete their volumes") }
    }

    pub(super) fn orders_unread(error: &dyn Display) -> Self {
        let detail = format!("the orders since the restored time cannot be read ({error})");
        Self { code: "orders_unread", detail }
    }

    pub(super) fn provider_failed(provider: Provider, code: &str) -> Self {
        let detail =
            format!("{} cannot be asked for payments without an order ({code})", provider.as_str());
        Self { code: "provider_failed", detail }
    }

    /// Returns the obstacle that blocks refunds while the backup bucket cannot be read. A payment that
    /// seems to have no order may belong to an order that exists only in the bucket.
    pub fn bucket_unread() -> Self {
        let detail = "the bucket could not be read, and may have the orders of payments that seem to have \
                      none: repair it before you refund them, or force it";
        Self { code: "bucket_unread", detail: detail.to_owned() }
    }

    fn payments_of_real_shop() -> Self {
        let detail = "this is a copy for a rehearsal, so the payments without an order probably belong to \
                      the real shop: do not refund them, and give the copy its own account at the provider";
        Self { code: "rehearsal", detail: detail.to_owned() }
    }

    pub(super) fn refund_failed(provider: Provider, provider_ref: &str, why: &dyn Display) -> Self {
        let detail = format!("{} did not refund {provider_ref} ({why})", provider.as_str());
        Self { code: "refund_failed", detail }
    }

    fn unknown_payments(payments: &[&UnknownPayment]) -> Option<Self> {
        let first = &payments.first()?.provider_ref;
        let which = match payments.len() {
            1 => format!("the payment {first} has"),
            count => format!("{count} payments, such as {first}, have"),
        };
        let detail = format!(
            "{which} no order, so units may be sold twice: `firstcome reopen` lists all, and \
             refunds them with --refund-unknown"
        );
        Some(Self { code: Self::UNKNOWN_PAYMENTS, detail })
    }

    fn later(later: &LaterChanges) -> Option<Self> {
        let what = match later.of_orders {
            0 if later.has_unknown => "unreadable changes".to_owned(),
            0 if later.has_lost_claim => {
                let detail = "the shop was reopened on another host at the same time. If that one is the \
                              real shop, switch this one off";
                return Some(Self { code: "later_changes", detail: detail.to_owned() });
            }
            0 => return None,
            1 => "a change of orders or money".to_owned(),
            count => format!("{count} changes of orders or money"),
        };
        let advice = if later.of_orders == 0 && later.is_incomplete {
            "try again when the bucket works"
        } else if later.is_reopened_elsewhere {
            "the shop was reopened on another host since. If that one is the real shop, switch this \
             one off. If it is lost too, restore from the bucket again"
        } else {
            "stop the old hosts, and restore from that bucket"
        };
        let bucket = &later.bucket_url;
        let until = rfc3339::format(later.until?);
        let detail = format!(
            "the bucket {bucket} goes on until {until}, with {what} that this data lacks: {advice}"
        );
        Some(Self { code: "later_changes", detail })
    }
}

/// Returns the refunds of lost orders' payments that are recorded in the log, but still await the
/// payment provider's response.
pub(super) fn recorded_refunds(rows: &ReadView) -> Vec<Arc<LostPayment>> {
    View::rows::<LostPayment>(rows, 0, usize::MAX)
}

/// Returns a warning if any report was too long to list all its differences, because an order that was
/// refunded at the provider may be among the rest.
fn unlisted_differences(reports: &[&Report]) -> Option<String> {
    let unlisted: u64 = reports.iter().map(|report| report.more).sum();
    if unlisted == 0 {
        return None;
    }
    Some(format!(
        "the comparison with the providers left out {unlisted} of its differences, so an order may have \
         been refunded there without a warning here. Check the provider's refunds before you ship"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reopening_warns_if_a_reconciliation_report_leaves_out_differences() {
        let report =
            |more| Report { begun_at: Millis::new(0), compared: 0, findings: Vec::new(), more };
        assert_eq!(unlisted_differences(&[&report(0)]), None);
        let warning = unlisted_differences(&[&report(300), &report(0), &report(7)]).unwrap();
        assert!(warning.contains("left out 307 of its differences"), "{warning}");
    }
}
