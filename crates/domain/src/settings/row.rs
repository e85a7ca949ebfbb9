//! Settings: the replicated values that decisions depend on.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use crate::kernel::extra::optional_fields;
use crate::kernel::feature::Feature;
use crate::kernel::identity::LimitBy;
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::{Revision, RowStamp};
use crate::kernel::version::Level;
use crate::kernel::version::Versioned;
use crate::order::row::Status;

pub(super) const SECOND: i64 = 1_000;
pub(super) const MINUTE: i64 = 60 * SECOND;
pub(super) const HOUR: i64 = 60 * MINUTE;
pub(super) const DAY: i64 = 24 * HOUR;

/// The single settings row. Durations are in milliseconds. A changed duration applies to an order only
/// from that order's next change of status, so running timers keep their due times. From feature level 2
/// on, switching a timer off also stops the ones that are running.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Settings {
    /// How long an order may stay unpaid: 1 min..=14 days.
    pub pay_within_ms: i64,
    /// How far payment attempts may extend an order's payment deadline, `pay_by`: 1 min..=10 min.
    pub confirm_grace_ms: i64,
    /// The most attempts per payment: 1..=10.
    pub pay_attempts: u32,
    /// The most that support and operators may refund of one order, in minor units of its currency;
    /// `None` for no limit.
    pub refund_limit: Option<i64>,
    /// The most unpaid orders that one customer may have: 1..=100.
    pub max_pending_orders: u32,
    /// The most entries on the waitlist of one product or sale: 1..=5,000,000.
    pub waitlist_cap: u32,
    /// Only cluster outages longer than this extend the deadlines of unpaid orders: 1 s..=1 h.
    pub outage_grace_min_ms: i64,
    /// The most that one cluster outage extends the deadline of an unpaid order: 0..=24 h.
    pub outage_grace_max_ms: i64,
    /// How long until a timer moves an order from `paid` to `shipping`: 1 min..=30 days. With `None`,
    /// only staff do that.
    pub ship_after_ms: Option<i64>,
    /// How long until a timer moves an order from `shipping` to `delivered`: 1 min..=30 days. With
    /// `None`, only staff do that.
    pub deliver_after_ms: Option<i64>,
    /// How long until a timer moves an order from `delivered` to `confirmed`: 1 min..=90 days.
    pub return_window_ms: i64,
    /// How long until a timer moves an order from `return_requested` to `returned`: 1 min..=30 days.
    /// With `None`, only staff do that.
    pub return_after_ms: Option<i64>,
    /// How long the outcome stored under an idempotency key is kept: 1 h..=7 days.
    pub receipt_retention_ms: i64,
    /// How long events stay readable: 1 h..=90 days.
    pub event_retention_ms: i64,
    /// How long an access token lasts: 1 min..=1 h.
    pub access_token_ms: i64,
    /// How long a session lasts without being renewed: 1 h..=90 days.
    pub refresh_idle_ms: i64,
    /// How long a session lasts at most: 1 h..=365 days.
    pub refresh_absolute_ms: i64,
    /// How long a finished order is kept after its last change before it is archived, 1 day..=100 years;
    /// `None`: forever.
    pub order_retention_ms: Option<i64>,
    /// How long a stock movement stays in the ledger before it is archived, 1 day..=100 years; `None`:
    /// forever.
    pub ledger_retention_ms: Option<i64>,
    /// Whether staff need a second factor. From level 2 on.
    pub require_second_factor: bool,
    /// Below feature level 8: the log index at which `require_second_factor` was last turned on or off.
    /// Sessions opened before then keep their role without a second factor. A value that is sent with an
    /// update is ignored.
    pub second_factor_since: Revision,
    /// What counts as one person for the purchase limit, in sales without their own `limit_by`. From
    /// feature level 2 on.
    pub limit_by: LimitBy,
    /// The row's version, and the log entries that first and last wrote it. The version is 0 until the
    /// defaults are changed.
    pub row: RowStamp,
}

/// The level 1 defaults, which apply while no settings row is stored.
impl Default for Settings {
    fn default() -> Self {
        Self {
            pay_within_ms: 15 * MINUTE,
            confirm_grace_ms: 2 * MINUTE,
            pay_attempts: 3,
            refund_limit: None,
            max_pending_orders: 10,
            waitlist_cap: 100_000,
            outage_grace_min_ms: 10 * SECOND,
            outage_grace_max_ms: 2 * HOUR,
            ship_after_ms: Some(DAY),
            deliver_after_ms: Some(DAY),
            return_window_ms: DAY,
            return_after_ms: Some(DAY),
            receipt_retention_ms: DAY,
            event_retention_ms: 7 * DAY,
            access_token_ms: 10 * MINUTE,
            refresh_idle_ms: 7 * DAY,
            refresh_absolute_ms: 30 * DAY,
            order_retention_ms: None,
            ledger_retention_ms: None,
            require_second_factor: false,
            second_factor_since: Revision::default(),
            limit_by: LimitBy::default(),
            row: RowStamp::default(),
        }
    }
}

/// The shortest and longest time to pay that a sale or the shop's settings may have.
pub const PAY_WITHIN_MS: RangeInclusive<i64> = MINUTE..=14 * DAY;
/// The longest time to pay at feature level 1.
pub(crate) const LEVEL_1_HOLD_MS: i64 = DAY;

/// The highest limit that may be set on the size of a waitlist.
pub const WAITLIST_CAP_MAX: u32 = 5_000_000;
/// The highest limit that may be set on the size of a waitlist at feature level 1.
pub(crate) const LEVEL_1_WAITLIST_CAP: u32 = 1_000_000;

impl Settings {
    /// Returns the initial settings of a new cluster. No timer marks an order as shipped or
    /// returned, and waitlists have their maximum size, so that a draw has room for everybody.
    pub fn for_new_cluster() -> Self {
        Self {
            waitlist_cap: WAITLIST_CAP_MAX,
            ship_after_ms: None,
            deliver_after_ms: Some(7 * DAY),
            return_window_ms: 14 * DAY,
            return_after_ms: None,
            ..Self::default()
        }
    }

    /// Returns the milliseconds after which a timer moves a paid order on from `status`. Returns
    /// `None` if that timer is off, and for unpaid and final statuses.
    pub(crate) const fn stay_ms(&self, status: Status) -> Option<i64> {
        match status {
            Status::Paid => self.ship_after_ms,
            Status::Shipping => self.deliver_after_ms,
            Status::Delivered => Some(self.return_window_ms),
            Status::ReturnRequested => self.return_after_ms,
            Status::PaymentPending
            | Status::PaymentFailed
            | Status::Expired
            | Status::Confirmed
            | Status::Canceled
            | Status::Returned => None,
        }
    }
}

impl Row for Settings {
    const TABLE: TableId = TableId(1);
    const NAME: &'static str = "settings";
    const HOT: bool = true;
    type Key = ();

    fn key(&self) {}

    stamped!(row);
}

optional_fields! {
    /// The settings that were added in feature level 3 or later. They are stored in a separate row, but
    /// share the version number of [`Settings`].
    pub struct SettingsExtra {
        /// Whether customers on a waitlist get a mail when they enter a draw, and when all units
        /// are sold.
        #[since(Mailings)]
        pub line_mails: bool,
        /// Whether customers can sign in with a code that is mailed to them.
        #[since(CodeLogin)]
        pub code_login: bool,
        /// Whether staff can see who placed an order without giving a reason.
        #[since(OrderListReveals)]
        pub show_customers: bool,
        /// Whether new orders are paid in the seller's external shop, such as WooCommerce.
        #[since(OtherShop)]
        pub is_checkout_external: bool,
        /// Whether the seller's external shop, which handles checkout, may add tax to the totals of
        /// orders.
        #[since(OtherShop)]
        pub adds_external_tax: bool,
        /// The most mails per day that a buyer's own actions may trigger; `None` for
        /// [`BUYER_MAILS_DEFAULT`].
        #[since(MailCap)]
        pub buyer_mails_per_day: Option<u32>,
        /// How long an order may stay unpaid once its buyer has chosen a bank transfer. Read it with
        /// [`Self::transfer_ms`].
        #[since(ComparedStates)]
        pub transfer_within_ms: Option<i64>,
        /// Whether admins have turned off the daily mail that tells them what needs their attention.
        #[since(DailyMail)]
        pub is_daily_mail_off: bool,
        /// How long a buyer has to make a storefront reservation binding before it expires; `None` for
        /// [`COMMIT_WITHIN_DEFAULT_MS`].
        #[since(ShortHolds)]
        pub commit_within_ms: Option<i64>,
        /// Whether a bank transfer gets no more time than any other payment.
        #[since(TransferTime)]
        pub is_transfer_time_off: bool,
    }
}

/// The default of `buyer_mails_per_day`.
pub const BUYER_MAILS_DEFAULT: u32 = 20;

/// The default time that a buyer has to commit to a reservation from the storefront.
pub const COMMIT_WITHIN_DEFAULT_MS: i64 = 30 * MINUTE;

/// The default time for a bank transfer. It covers a long weekend.
const TRANSFER_WITHIN_DEFAULT_MS: i64 = 5 * DAY;

impl SettingsExtra {
    /// Returns the time for a bank transfer, or `None` if it gets no more than other payments. Below
    /// feature level 8, it has no default, and applies only in the seller's external shop.
    pub fn transfer_ms(&self, level: Level) -> Option<i64> {
        let default = level.has(Feature::TransferTime).then_some(TRANSFER_WITHIN_DEFAULT_MS);
        self.transfer_within_ms.or(default).filter(|_| !self.is_transfer_time_off)
    }

    /// Returns the time that a buyer has to commit to a reservation from the storefront:
    /// `commit_within_ms`, or its default.
    pub fn short_hold_ms(&self) -> i64 {
        self.commit_within_ms.unwrap_or(COMMIT_WITHIN_DEFAULT_MS)
    }

    /// Returns the daily limit on mails that a buyer can trigger: `buyer_mails_per_day`, or its
    /// default.
    pub fn buyer_mails_max(&self) -> u32 {
        self.buyer_mails_per_day.unwrap_or(BUYER_MAILS_DEFAULT)
    }
}

impl Versioned for SettingsExtra {}

impl Row for SettingsExtra {
    const TABLE: TableId = TableId(113);
    const NAME: &'static str = "settings_extra";
    const HOT: bool = true;
    type Key = ();

    fn key(&self) {}
}
