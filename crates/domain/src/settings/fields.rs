//! The limits of the settings.

use super::row::{
    DAY, HOUR, MINUTE, PAY_WITHIN_MS, SECOND, Settings, SettingsExtra, WAITLIST_CAP_MAX,
};
use crate::field::{self, Errors};
use crate::kernel::value::Money;

impl Settings {
    /// Validates the settings, and returns an error for each field that is out of range.
    pub fn check(&self) -> Errors {
        const MONTH: i64 = 30 * DAY;
        const CENTURY: i64 = 36_500 * DAY;
        field::check()
            .span("/pay_within_seconds", Some(self.pay_within_ms), PAY_WITHIN_MS)
            .span("/confirm_grace_seconds", Some(self.confirm_grace_ms), MINUTE..=10 * MINUTE)
            .span("/outage_grace_min_seconds", Some(self.outage_grace_min_ms), SECOND..=HOUR)
            .span("/outage_grace_max_seconds", Some(self.outage_grace_max_ms), 0..=DAY)
            .span("/ship_after_seconds", self.ship_after_ms, MINUTE..=MONTH)
            .span("/deliver_after_seconds", self.deliver_after_ms, MINUTE..=MONTH)
            .span("/return_window_seconds", Some(self.return_window_ms), MINUTE..=3 * MONTH)
            .span("/return_after_seconds", self.return_after_ms, MINUTE..=MONTH)
            .span("/receipt_retention_seconds", Some(self.receipt_retention_ms), HOUR..=7 * DAY)
            .span("/event_retention_seconds", Some(self.event_retention_ms), HOUR..=3 * MONTH)
            .span("/access_token_seconds", Some(self.access_token_ms), MINUTE..=HOUR)
            .span("/refresh_idle_seconds", Some(self.refresh_idle_ms), HOUR..=3 * MONTH)
            .span("/refresh_absolute_seconds", Some(self.refresh_absolute_ms), HOUR..=365 * DAY)
            .span("/order_retention_seconds", self.order_retention_ms, DAY..=CENTURY)
            .span("/ledger_retention_seconds", self.ledger_retention_ms, DAY..=CENTURY)
            .range("/pay_attempts", self.pay_attempts, 1..=10)
            .range("/max_pending_orders", self.max_pending_orders, 1..=100)
            .range("/waitlist_cap", u64::from(self.waitlist_cap), 1..=u64::from(WAITLIST_CAP_MAX))
            .range("/refund_limit", self.refund_limit, 0..=Money::TOTAL_MAX)
    }
}

impl SettingsExtra {
    /// Validates the additional settings, and returns an error for each field that is out of range.
    pub fn check(&self) -> Errors {
        field::check()
            .range("/buyer_mails_per_day", self.buyer_mails_max(), 1..=1000)
            .span("/transfer_within_seconds", self.transfer_within_ms, PAY_WITHIN_MS)
            .span("/commit_within_seconds", self.commit_within_ms, PAY_WITHIN_MS)
    }
}
