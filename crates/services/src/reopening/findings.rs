//! What stands between a restored shop and its reopening.

use std::collections::BTreeSet;
use std::sync::Arc;

use firstcome_api_types::reconciliation::day_text;
use firstcome_api_types::rfc3339;
use firstcome_domain::draw::row::Draw;
use firstcome_domain::payment::Provider;
use firstcome_domain::product::Product;
use firstcome_domain::reconciliation::{Difference, Reconciliation};
use firstcome_domain::restore::lost_time::Stopped;
use firstcome_domain::restore::{RestorePoint, Restored};
use firstcome_domain::sale::Sale;
use firstcome_domain::{Millis, View as _};
use firstcome_storage::query::ReadView;

use crate::backup::LaterChanges;
use crate::payment::UnknownPayment;

/// A reason to reopen only by force.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    /// A stable name for programs.
    pub code: &'static str,
    /// What is wrong and what to do, as a sentence without its full stop.
    pub detail: String,
}

/// A draw that was due in the lost time, and has no result in the restored data.
pub struct DoubtfulDraw {
    /// The whole sale.
    pub sale: Arc<Sale>,
    /// How many entries the restored data has.
    pub entries: u32,
    /// Whether the restored data has its final list of entries, so that it gives the same winners again.
    pub is_list_final: bool,
}

/// All that was found about a restored shop.
pub struct Findings {
    /// The log time that the data was restored to.
    pub restored_to: Millis,
    pub(super) point: RestorePoint,
    /// The sales that the restore paused, and that can be resumed.
    pub sales: Vec<Arc<Sale>>,
    /// The products and variants that the restore withdrew, parents first.
    pub products: Vec<Arc<Product>>,
    /// The draws among `sales` that may already have been drawn.
    pub draws: Vec<DoubtfulDraw>,
    /// The payments that have no order.
    pub unknown_payments: Vec<UnknownPayment>,
    /// What the bucket has beyond the restored point; `None` if there is no bucket, or no answer.
    pub later: Option<LaterChanges>,
    /// The providers that could not be asked, or whose payments are not reconciled yet.
    pub(super) unchecked: Vec<Obstacle>,
    /// What the operator should know, although it does not keep the shop closed.
    pub warnings: Vec<String>,
}

impl Findings {
    /// Reads what the rows say at the log time `now`. Returns `None` unless the shop is on hold.
    pub(super) fn of_rows(rows: &ReadView, now: Millis) -> Option<Self> {
        let restored_to = rows.get::<Restored>(())?.to;
        let unknown = RestorePoint { lost_until: now, ..RestorePoint::default() };
        let point = rows.get::<RestorePoint>(()).map_or(unknown, Arc::unwrap_or_clone);
        let Stopped { sales, products } = Stopped::read(rows);
        let sales = sales.into_iter().filter_map(|id| rows.get::<Sale>(id));
        let products = products.into_iter().filter_map(|id| rows.get::<Product>(id));
        let mut products: Vec<_> = products.filter(|it| it.discontinued).collect();
        products.sort_by_key(|it| it.extra.parent.is_some());
        Some(Self {
            restored_to,
            point,
            sales: sales.filter(|it| it.paused && !it.is_over(now)).collect(),
            products,
            draws: Vec::new(),
            unknown_payments: Vec::new(),
            later: None,
            unchecked: Vec::new(),
            warnings: Vec::new(),
        })
    }

    /// Adds the payments that have no order, except those that an earlier reopening has accepted.
    pub(super) fn add_unknown(&mut self, payments: Vec<UnknownPayment>) {
        let (accepted, new): (Vec<_>, Vec<_>) =
            payments.into_iter().partition(|it| self.point.accepted.contains(&it.order));
        self.unknown_payments.extend(new);
        let what =
            "payments without an order were accepted at an earlier reopening, and are not refunded";
        self.warn_of(what, accepted.into_iter().map(|it| it.provider_ref));
    }

    /// Warns of the orders whose provider has refunded more than the restored data says.
    pub(super) fn find_refunds(&mut self, rows: &ReadView) {
        let first = (Reconciliation::day_of(self.restored_to), 0);
        let days = rows.rows::<Reconciliation>(first, usize::MAX);
        let findings = days.iter().flat_map(|it| &it.report).flat_map(|it| &it.findings);
        let refunded = findings.filter(|it| {
            matches!(it.difference, Difference::RefundedThere | Difference::AmountDiffers)
        });
        let what = "orders were already refunded at their provider, wholly or in part. Do not refund \
                    them again, and \
                    check them before you ship";
        self.warn_of(what, refunded.map(|it| it.payment.order().to_string()));
    }

    /// Adds a warning that begins with "these" and `what`, unless there are no `subjects`.
    fn warn_of(&mut self, what: &str, subjects: impl Iterator<Item = String>) {
        let subjects: Vec<_> = subjects.collect::<BTreeSet<_>>().into_iter().collect();
        if !subjects.is_empty() {
            self.warnings.push(format!("these {what}: {}", subjects.join(", ")));
        }
    }

    /// Records what the bucket has. The lost time lasts at least until its latest change.
    pub(super) fn set_later(&mut self, later: LaterChanges) {
        self.point.lost_until = self.point.lost_until.max(later.until.unwrap_or_default());
        self.later = Some(later);
    }

    /// Finds the draws that were due in the lost time.
    pub(super) fn find_draws(&mut self, rows: &ReadView) {
        let doubtful = |sale: &Arc<Sale>| {
            sale.extra
                .admission
                .draw
                .as_ref()
                .filter(|_| sale.opens_at <= self.point.lost_until)?;
            let lists: Vec<_> = sale.sales_with_stock().map(|id| rows.get::<Draw>(id)).collect();
            let is_drawn = lists.iter().flatten().any(|it| it.randomness.is_some());
            (!is_drawn).then(|| DoubtfulDraw {
                sale: Arc::clone(sale),
                entries: lists.iter().flatten().map(|it| it.entries).sum(),
                // A list closes at the opening, and the data has everything until the restored time.
                is_list_final: sale.opens_at <= self.restored_to,
            })
        };
        self.draws = self.sales.iter().filter_map(doubtful).collect();
    }

    /// Returns every reason to reopen only by force.
    pub fn obstacles(&self) -> Vec<Obstacle> {
        let unknown = Obstacle::unknown_payments(&self.unknown_payments);
        self.unchecked
            .iter()
            .cloned()
            .chain(unknown)
            .chain(self.later.as_ref().and_then(Obstacle::later))
            .collect()
    }
}

impl Obstacle {
    /// The code of the obstacle that `--refund-unknown` removes.
    pub const UNKNOWN_PAYMENTS: &'static str = "unknown_payments";

    pub(super) fn not_reconciled(provider: Provider, day: u32) -> Self {
        let (provider, day) = (provider.as_str(), day_text(day));
        let detail = format!(
            "the payments of {day} are not reconciled with {provider} yet: try again soon, or force it \
             if the leader's log says that {provider} does not answer"
        );
        Self { code: "not_reconciled", detail }
    }

    pub(super) fn provider_failed(provider: Provider, code: &str) -> Self {
        let detail =
            format!("{} cannot be asked for payments without an order ({code})", provider.as_str());
        Self { code: "provider_failed", detail }
    }

    fn unknown_payments(payments: &[UnknownPayment]) -> Option<Self> {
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
            0 => return None,
            1 => "a change of orders or money".to_owned(),
            count => format!("{count} changes of orders or money"),
        };
        let advice = if later.is_reopened_elsewhere {
            "the shop was reopened on another host since. If that one is the real shop, switch this \
             one off. If it is lost too, restore from the bucket again"
        } else {
            "stop the old hosts, and restore from the bucket again"
        };
        let (bucket, until) = (&later.bucket_url, rfc3339::format(later.until?));
        let detail = format!(
            "the bucket {bucket} goes on until {until}, with {what} that this data lacks: {advice}"
        );
        Some(Self { code: "later_changes", detail })
    }
}
