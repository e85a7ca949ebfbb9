//! The daily summary mail: the leader counts the orders and payments that are waiting for staff, and
//! queues a mail with the counts for the admins.

use std::sync::Arc;

use firstcome_domain::cluster::row::FeatureLevel;
use firstcome_domain::command::DigestSend;
use firstcome_domain::digest::row::COUNTED_MAX;
use firstcome_domain::digest::{Digest, Waiting};
use firstcome_domain::kernel::date::Date;
use firstcome_domain::order::unpaid::awaiting_transfer;
use firstcome_domain::order::{Concern, Order, Status};
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::{Action, Command, Millis, View as _};
use firstcome_i18n::Zone;
use firstcome_raft::Node;
use firstcome_storage::query::{Attention, Direction, OrderFilter, ReadView};
use jiff::Timestamp;

use crate::leader_job::{JobError, LeaderJob, Progress};
use crate::mail::Mailer;

/// The hour at which the daily mail to admins is due, in the shop's time zone.
const HOUR: i8 = 7;
/// The most pages of an order list that are read for one count. Each page scans a bounded number of
/// orders.
const PAGES_MAX: usize = 20;

/// Proposes the daily mail to admins each morning, if it is enabled and work is waiting for staff.
pub(crate) struct DailyMail {
    mailer: Arc<Mailer>,
    /// The latest morning for which this node has counted the work that is waiting for staff, even if
    /// there was none.
    counted: Option<Millis>,
}

impl DailyMail {
    pub(crate) fn new(mailer: Arc<Mailer>) -> Self {
        Self { mailer, counted: None }
    }
}

impl LeaderJob for DailyMail {
    const NAME: &'static str = "daily mail";

    async fn step(&mut self, node: &Node) -> Result<Progress, JobError> {
        let can_mail = self.mailer.has_transport() && node.runs_effects();
        if !can_mail {
            return Ok(Progress::Idle);
        }
        let now = node.log_time();
        let Some(digest) = node.read(|rows| due(rows, now, self.counted))? else {
            return Ok(Progress::Idle);
        };
        let awaits_transfer = node.read(|rows| !awaiting_transfer(rows, 1).is_empty())?;
        if digest.waiting != Waiting::default() || awaits_transfer {
            // If the proposal fails, the daily mail is still due, so the job's next step proposes it
            // again. If the command is refused, it is not retried.
            node.propose(Command::by_node(Action::DigestSend(DigestSend(digest)))).await?;
        }
        self.counted = Some(digest.morning);
        Ok(Progress::Idle)
    }
}

/// Builds the daily mail that tells admins how much work is waiting, for the most recent morning. The
/// counts are zero if that mail is switched off.
///
/// Returns `None` if that morning's mail was already queued, or if the cluster was created or upgraded
/// after that morning. Also returns `None` if this node has already handled that morning: `counted` is
/// the last morning that it handled.
fn due(rows: &ReadView, now: Millis, counted: Option<Millis>) -> Option<Digest> {
    let zone = Zone::named(rows.shop().profile.time_zone.as_deref());
    let local = Timestamp::from_millisecond(now.get()).ok()?.to_zoned_datetime(zone.jiff().clone());
    let day = if local.hour() < HOUR { local.date().yesterday().ok()? } else { local.date() };
    let morning =
        Millis::new(zone.jiff().to_timestamp(day.at(HOUR, 0, 0, 0)).ok()?.as_millisecond());
    let upgraded = rows.get::<FeatureLevel>(()).map(|it| it.row.updated.now);
    let handled = rows.get::<Digest>(()).map(|it| it.morning).max(upgraded).max(counted);
    if handled >= Some(morning) {
        return None;
    }
    let is_off = rows.get::<SettingsExtra>(()).is_some_and(|it| it.is_daily_mail_off);
    let today = Date::of(now.plus(i64::from(local.offset().seconds()) * 1_000));
    Some(Digest {
        morning,
        waiting: if is_off { Waiting::default() } else { waiting(rows, today) },
    })
}

/// Counts the orders and payments that are waiting for staff, as on the console's start page. Each
/// count stops at `COUNTED_MAX`. The orders to ship exclude those with an open withdrawal or request to cancel, and
/// pre-orders that are not due by `today`.
fn waiting(rows: &ReadView, today: Date) -> Waiting {
    let all = OrderFilter::default();
    let to_ship = OrderFilter {
        status: Some(Status::Paid),
        has_parcel: Some(true),
        pre_order: Some((false, today)),
        ..all
    };
    let listed = |concerns| OrderFilter { concerns: Some(concerns), ..all };
    let payments = |attention| {
        let page = rows.payments(attention, Direction::Descending, None, COUNTED_MAX as usize);
        u32::try_from(page.items.len()).unwrap_or(COUNTED_MAX)
    };
    Waiting {
        to_ship: count(rows, to_ship, |it| {
            !it.has_open_withdrawal() && !it.has_open_cancellation()
        }),
        withdrawals: count(rows, listed(&[Concern::Withdrawal]), |_| true),
        listed: count(
            rows,
            listed(&[
                Concern::LabelOutdated,
                Concern::CalledOff,
                Concern::RefundHeld,
                Concern::CancellationRequested,
                Concern::Postponed,
            ]),
            |_| true,
        ),
        returns: count(rows, OrderFilter { status: Some(Status::ReturnRequested), ..all }, |_| {
            true
        }),
        reviews: payments(Attention::Review),
        owed: payments(Attention::Owed),
    }
}

/// Counts the orders that match `filter` and satisfy `counts`, up to [`COUNTED_MAX`]. Only the
/// newest `PAGES_MAX` pages are searched.
fn count(rows: &ReadView, filter: OrderFilter, counts: fn(&Order) -> bool) -> u32 {
    let page = |after| rows.orders(filter, Direction::Descending, after, COUNTED_MAX as usize);
    let pages =
        std::iter::successors(Some(page(None)), |last| last.next.map(|next| page(Some(next))));
    let orders = pages.take(PAGES_MAX).flat_map(|it| it.items).filter(|it| counts(it));
    u32::try_from(orders.take(COUNTED_MAX as usize).count()).unwrap_or(COUNTED_MAX)
}
