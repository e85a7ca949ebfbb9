//! How many payments a second the providers take: the pace that the console proposes for a line.

use firstcome_domain::sale::admission::ADMIT_PER_SECOND;
use firstcome_i18n::{Locale, text};
use firstcome_services::payment::PaymentOptions;

/// The share of a limit that the payment worker uses, in percent.
const USED_PERCENT: u64 = 97;

/// One rate limit of one provider.
#[derive(Clone, Copy)]
pub(crate) struct ProviderLimit {
    provider: &'static str,
    setting: &'static str,
    /// Requests a second.
    rate: u64,
    /// The requests of one payment that count against it.
    calls: u64,
}

impl ProviderLimit {
    /// The tightest limit of the providers that are set up: every buyer may choose the same one.
    pub(crate) fn tightest(options: &PaymentOptions) -> Option<Self> {
        let (toss, stripe) = (&options.toss, &options.stripe);
        let limit = |key: &str, provider, setting, rate, calls| {
            (!key.is_empty() && rate > 0).then_some(Self { provider, setting, rate, calls })
        };
        // A payment is one request at Toss, and one to each of two endpoints at Stripe.
        let limits = [
            limit(&toss.secret_file, "Toss Payments", "payments.toss.rate", toss.limits.rate, 1),
            limit(&stripe.secret_file, "Stripe", "payments.stripe.rate", stripe.limits.rate, 1),
            limit(
                &stripe.secret_file,
                "Stripe",
                "payments.stripe.total_rate",
                stripe.limits.total_rate,
                2,
            ),
        ];
        limits.into_iter().flatten().min_by_key(|limit| limit.pace())
    }

    /// The proposed pace, and where it comes from.
    pub(crate) fn proposal(self, locale: Locale) -> String {
        let Self { provider, setting, rate, calls } = self;
        text!(
            locale,
            "console-pace-proposal",
            pace = self.pace(),
            provider = provider,
            rate = rate,
            setting = setting,
            calls = calls
        )
    }

    fn pace(self) -> u64 {
        let pace = self.rate.saturating_mul(USED_PERCENT) / 100 / self.calls;
        pace.clamp(1, u64::from(*ADMIT_PER_SECOND.end()))
    }
}
