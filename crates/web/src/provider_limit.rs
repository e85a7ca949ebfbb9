//! How many payments a second the providers accept: the admission rate that the console proposes.

use firstcome_domain::sale::admission::ADMIT_PER_SECOND;
use firstcome_http::ProviderRate;
use firstcome_i18n::{Locale, text};

/// The share of a limit that the payment worker uses, in percent.
const USED_PERCENT: u64 = 97;

/// One rate limit of one provider.
#[derive(Clone, Copy)]
pub(crate) struct ProviderLimit(ProviderRate);

impl ProviderLimit {
    /// The tightest limit of the providers that are set up: every buyer may choose the same one.
    pub(crate) fn tightest(rates: &[ProviderRate]) -> Option<Self> {
        rates.iter().copied().map(Self).min_by_key(|limit| limit.pace())
    }

    /// The proposed pace, and where it comes from.
    pub(crate) fn proposal(self, locale: Locale) -> String {
        let ProviderRate { provider, setting, rate, calls } = self.0;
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
        let pace = self.0.rate.saturating_mul(USED_PERCENT) / 100 / self.0.calls;
        pace.clamp(1, u64::from(*ADMIT_PER_SECOND.end()))
    }
}
