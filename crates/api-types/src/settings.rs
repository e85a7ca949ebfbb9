//! Settings.

use std::borrow::Cow;

use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::settings::Settings;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::settings::row::COMMIT_WITHIN_DEFAULT_MS;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::admission::{Identity, limit_by, limit_by_words};
use crate::patch::patch;
use crate::words;

/// The shop-wide settings, which are replicated to all nodes and govern how commands are decided.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Settings)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags of the JSON object")]
pub struct SettingsBody {
    /// Always `settings`.
    #[schema(example = "settings")]
    pub object: Cow<'static, str>,
    /// How long an order may stay unpaid.
    pub pay_within_seconds: i64,
    /// Maximum total time by which payment attempts can extend an order's payment deadline
    /// (`pay_by`). A payment that is under way at the deadline also gets this much more time, once.
    pub confirm_grace_seconds: i64,
    /// Maximum number of attempts to pay for an order, including the first.
    pub pay_attempts: u32,
    /// Maximum amount that support staff and operators may refund per order, in minor units of its
    /// currency; `null`: no limit.
    pub refund_limit: Option<i64>,
    /// Maximum number of unpaid orders per customer.
    pub max_pending_orders: u32,
    /// Maximum number of customers in one waitlist or draw.
    pub waitlist_cap: u32,
    /// How buyers are recognised as the same person for purchase limits, in sales that do not set
    /// their own `limit_by`.
    pub limit_by: Vec<words::Identity>,
    /// Whether buyers get a mail when they join a draw or a waitlist, and another when they miss out,
    /// either because they were not drawn or because other buyers have paid for all units.
    pub line_mails: bool,
    /// Maximum number of mails that one buyer can trigger in 24 hours, for example by placing
    /// unpaid orders. Further mails are dropped. Essential mails, such as codes and confirmations
    /// of payments and refunds, are exempt.
    pub buyer_mails_per_day: u32,
    /// Whether admins get a morning summary by mail on days when something needs staff attention.
    pub daily_mail: bool,
    /// Whether customers can sign in with a one-time code that is mailed to them.
    pub code_login: bool,
    /// Whether staff with `pii:reveal` can see who placed an order without giving a reason.
    pub show_customers: bool,
    /// Where new orders are paid: in this shop (`here`) or in the seller's other shop (`external`).
    pub checkout: words::CheckoutPlace,
    /// Whether the seller's other shop must charge exactly the order's total (`exact`) or may add
    /// tax to it (`plus_tax`).
    pub external_total: words::ExternalTotal,
    /// How long an order may stay unpaid in all, once its buyer has chosen a bank transfer, here or in
    /// the seller's other shop; `null`: the usual deadline applies.
    #[schema(required = true)]
    pub transfer_within_seconds: Option<i64>,
    /// How long a non-binding reservation from the storefront (a short hold) lasts. It expires after
    /// this time, unless its buyer has committed to the order.
    pub commit_within_seconds: i64,
    /// If the cluster is down for longer than this, the payment deadlines of unpaid orders are
    /// extended by the length of the outage, up to `outage_grace_max_seconds`.
    pub outage_grace_min_seconds: i64,
    /// Maximum time that one outage adds to the payment deadline of an unpaid order. The same limit
    /// applies to the time added while a buyer waits for a payment link to the seller's other shop.
    pub outage_grace_max_seconds: i64,
    /// Time until a `paid` order automatically becomes `shipping`; `null`: never.
    pub ship_after_seconds: Option<i64>,
    /// Time until a `shipping` order automatically becomes `delivered`; `null`: never.
    pub deliver_after_seconds: Option<i64>,
    /// How long buyers can request a return after delivery. The order then changes from `delivered`
    /// to `confirmed`.
    pub return_window_seconds: i64,
    /// Time until a `return_requested` order automatically becomes `returned`; `null`: never.
    pub return_after_seconds: Option<i64>,
    /// How long idempotency keys are remembered.
    pub receipt_retention_seconds: i64,
    /// How long events are kept.
    pub event_retention_seconds: i64,
    /// How long an access token lasts.
    pub access_token_seconds: i64,
    /// How long a session lasts without being renewed.
    pub refresh_idle_seconds: i64,
    /// Maximum lifetime of a session, even if it is renewed.
    pub refresh_absolute_seconds: i64,
    /// Time from the last change of a finished order until it is archived; `null`: never.
    pub order_retention_seconds: Option<i64>,
    /// Age at which a row of the stock ledger is archived; `null`: never.
    pub ledger_retention_seconds: Option<i64>,
    /// Whether staff who log in have to set up a second factor before they can work.
    pub require_second_factor: bool,
    /// The version of the settings, which is also their `ETag`; 0 until the defaults are changed.
    pub version: u64,
    /// The log entry that last wrote the settings.
    pub revision: u64,
}

impl SettingsBody {
    /// Converts the stored settings to their API representation, with durations in seconds.
    pub fn of(settings: &Settings, extra: &SettingsExtra, level: Level) -> Self {
        Self {
            object: "settings".into(),
            pay_within_seconds: settings.pay_within_ms / 1000,
            confirm_grace_seconds: settings.confirm_grace_ms / 1000,
            pay_attempts: settings.pay_attempts,
            refund_limit: settings.refund_limit,
            max_pending_orders: settings.max_pending_orders,
            waitlist_cap: settings.waitlist_cap,
            limit_by: limit_by_words(settings.limit_by),
            line_mails: extra.line_mails,
            buyer_mails_per_day: extra.buyer_mails_max(),
            commit_within_seconds: extra.short_hold_ms() / 1000,
            daily_mail: !extra.is_daily_mail_off,
            code_login: extra.code_login,
            show_customers: extra.show_customers,
            checkout: if extra.is_checkout_external {
                words::CheckoutPlace::External
            } else {
                words::CheckoutPlace::Here
            },
            external_total: if extra.adds_external_tax {
                words::ExternalTotal::PlusTax
            } else {
                words::ExternalTotal::Exact
            },
            transfer_within_seconds: extra.transfer_ms(level).map(|ms| ms / 1000),
            outage_grace_min_seconds: settings.outage_grace_min_ms / 1000,
            outage_grace_max_seconds: settings.outage_grace_max_ms / 1000,
            ship_after_seconds: settings.ship_after_ms.map(|ms| ms / 1000),
            deliver_after_seconds: settings.deliver_after_ms.map(|ms| ms / 1000),
            return_window_seconds: settings.return_window_ms / 1000,
            return_after_seconds: settings.return_after_ms.map(|ms| ms / 1000),
            receipt_retention_seconds: settings.receipt_retention_ms / 1000,
            event_retention_seconds: settings.event_retention_ms / 1000,
            access_token_seconds: settings.access_token_ms / 1000,
            refresh_idle_seconds: settings.refresh_idle_ms / 1000,
            refresh_absolute_seconds: settings.refresh_absolute_ms / 1000,
            order_retention_seconds: settings.order_retention_ms.map(|ms| ms / 1000),
            ledger_retention_seconds: settings.ledger_retention_ms.map(|ms| ms / 1000),
            require_second_factor: settings.require_second_factor,
            version: settings.row.version,
            revision: settings.row.updated.revision.get(),
        }
    }
}

patch! {
    /// The settings to change; all others keep their values.
    #[derive(Default, Serialize, Deserialize, ToSchema)]
    #[schema(example = json!({ "pay_within_seconds": 600 }))]
    pub struct SettingsChange {
        pub pay_within_seconds: i64,
        pub confirm_grace_seconds: i64,
        pub pay_attempts: u32,
        /// The most that support staff and operators may refund per order; `null` for no limit.
        pub refund_limit: Option<i64>,
        pub max_pending_orders: u32,
        pub waitlist_cap: u32,
        /// What counts as one person for purchase limits. The account always counts, even if not listed.
        pub limit_by: Vec<Identity> as Vec<words::Identity>,
        pub line_mails: bool,
        pub buyer_mails_per_day: u32,
        pub daily_mail: bool,
        pub code_login: bool,
        pub show_customers: bool,
        pub checkout: words::CheckoutPlace,
        pub external_total: words::ExternalTotal,
        /// The time to pay by bank transfer, counted from the order. With `null`, a transfer gets
        /// no more time than any other payment.
        pub transfer_within_seconds: Option<i64>,
        pub commit_within_seconds: i64,
        pub outage_grace_min_seconds: i64,
        pub outage_grace_max_seconds: i64,
        /// Time until a `paid` order automatically becomes `shipping`; `null` leaves that to staff.
        pub ship_after_seconds: Option<i64>,
        /// Time until a `shipping` order automatically becomes `delivered`; `null` leaves that to staff.
        pub deliver_after_seconds: Option<i64>,
        pub return_window_seconds: i64,
        /// Time until a `return_requested` order automatically becomes `returned`; `null` leaves that to
        /// staff.
        pub return_after_seconds: Option<i64>,
        pub receipt_retention_seconds: i64,
        pub event_retention_seconds: i64,
        pub access_token_seconds: i64,
        pub refresh_idle_seconds: i64,
        pub refresh_absolute_seconds: i64,
        /// Time from the last change of a finished order until it is archived; `null`: never.
        pub order_retention_seconds: Option<i64>,
        /// Age at which a row of the stock ledger is archived; `null`: never.
        pub ledger_retention_seconds: Option<i64>,
        /// Whether staff have to set up a second factor. A change applies only to later logins. This
        /// setting cannot be changed with an API key.
        pub require_second_factor: bool,
    }
}

impl SettingsChange {
    /// Returns the settings that later feature levels added (`SettingsExtra`), with this change applied
    /// to their `old` values. Returns `None` if the change sets none of them.
    pub fn extra(&self, old: &SettingsExtra, level: Level) -> Option<SettingsExtra> {
        let Self { line_mails, code_login, show_customers, .. } = *self;
        let is_external = self.checkout.as_ref().map(|it| *it == words::CheckoutPlace::External);
        let adds_tax = self.external_total.as_ref().map(|it| *it == words::ExternalTotal::PlusTax);
        let flags = line_mails.or(code_login).or(show_customers).or(is_external).or(adds_tax);
        let transfer_ms =
            self.transfer_within_seconds.map(|it| it.map(|seconds| seconds.saturating_mul(1000)));
        let is_named = flags.or(self.daily_mail).is_some()
            || self.buyer_mails_per_day.is_some()
            || self.commit_within_seconds.is_some()
            || transfer_ms.is_some();
        let commit_within_ms = self.commit_within_seconds.map(|it| it.saturating_mul(1000));
        is_named.then(|| SettingsExtra {
            // The default value is stored as `None`.
            commit_within_ms: commit_within_ms
                .or(old.commit_within_ms)
                .filter(|it| *it != COMMIT_WITHIN_DEFAULT_MS),
            transfer_within_ms: transfer_ms.unwrap_or(old.transfer_within_ms),
            is_transfer_time_off: transfer_ms.map_or(old.is_transfer_time_off, |it| {
                it.is_none() && level.has(Feature::TransferTime)
            }),
            is_checkout_external: is_external.unwrap_or(old.is_checkout_external),
            adds_external_tax: adds_tax.unwrap_or(old.adds_external_tax),
            line_mails: line_mails.unwrap_or(old.line_mails),
            code_login: code_login.unwrap_or(old.code_login),
            show_customers: show_customers.unwrap_or(old.show_customers),
            buyer_mails_per_day: self.buyer_mails_per_day.or(old.buyer_mails_per_day),
            is_daily_mail_off: self.daily_mail.map_or(old.is_daily_mail_off, |is_on| !is_on),
        })
    }

    pub fn apply(self, settings: &mut Settings) {
        let set = |to: &mut i64, seconds: Option<i64>| {
            if let Some(seconds) = seconds {
                *to = seconds.saturating_mul(1000);
            }
        };
        set(&mut settings.pay_within_ms, self.pay_within_seconds);
        set(&mut settings.confirm_grace_ms, self.confirm_grace_seconds);
        set(&mut settings.outage_grace_min_ms, self.outage_grace_min_seconds);
        set(&mut settings.outage_grace_max_ms, self.outage_grace_max_seconds);
        set(&mut settings.return_window_ms, self.return_window_seconds);
        set(&mut settings.receipt_retention_ms, self.receipt_retention_seconds);
        set(&mut settings.event_retention_ms, self.event_retention_seconds);
        set(&mut settings.access_token_ms, self.access_token_seconds);
        set(&mut settings.refresh_idle_ms, self.refresh_idle_seconds);
        set(&mut settings.refresh_absolute_ms, self.refresh_absolute_seconds);
        let set = |to: &mut Option<i64>, seconds: Option<Option<i64>>| {
            if let Some(seconds) = seconds {
                *to = seconds.map(|seconds| seconds.saturating_mul(1000));
            }
        };
        set(&mut settings.ship_after_ms, self.ship_after_seconds);
        set(&mut settings.deliver_after_ms, self.deliver_after_seconds);
        set(&mut settings.return_after_ms, self.return_after_seconds);
        set(&mut settings.order_retention_ms, self.order_retention_seconds);
        set(&mut settings.ledger_retention_ms, self.ledger_retention_seconds);
        settings.pay_attempts = self.pay_attempts.unwrap_or(settings.pay_attempts);
        settings.refund_limit = self.refund_limit.unwrap_or(settings.refund_limit);
        settings.max_pending_orders =
            self.max_pending_orders.unwrap_or(settings.max_pending_orders);
        settings.waitlist_cap = self.waitlist_cap.unwrap_or(settings.waitlist_cap);
        settings.limit_by = self.limit_by.as_deref().map_or(settings.limit_by, limit_by);
        settings.require_second_factor =
            self.require_second_factor.unwrap_or(settings.require_second_factor);
    }
}
