//! The shop's profile, such as its name and colours, which every page needs.
//!
//! The profile is public, and is read from this node's local state instead of through the API. That way
//! even the error page of an overloaded node has the shop's name and colour, and reading the profile
//! counts against no request limit.

use std::sync::Arc;

use firstcome_api_types::country::Country;
use firstcome_api_types::operation::Operation;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::shop::ShopBody;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::sale::default_pay_within_ms;
use firstcome_http::{Host, ShopDefaults, ShopState};
use firstcome_i18n::{Locale, Zone};
use parking_lot::RwLock;

use crate::accent::Color;
use crate::provider_limit::ProviderLimit;

/// The shop's profile, with this node's configuration as defaults for unset values.
pub(crate) struct Profile {
    pub(crate) name: String,
    pub(crate) zone: Zone,
    /// The default country for an address that does not specify one.
    pub(crate) country: Country,
    pub(crate) accent: Option<Color>,
    pub(crate) background: Option<Color>,
    /// The languages that the shop offers, the default first.
    pub(crate) languages: Vec<Locale>,
    pub(crate) details: ShopBody,
    /// The cluster's feature level.
    pub(crate) level: Level,
    /// How long a buyer has to pay for an order, unless its sale sets a different time.
    pub(crate) pay_within_seconds: i64,
    /// How long a buyer has to complete the order after reserving its units.
    pub(crate) short_hold_seconds: i64,
    /// Whether the shop is closed, because its data was restored or is out of date.
    pub(crate) is_closed: bool,
    /// The tightest rate limit among the payment providers, from which the console suggests a sale's
    /// admission rate. `None` if no provider has a limit.
    pub(crate) provider_limit: Option<ProviderLimit>,
}

impl Profile {
    /// Returns whether the cluster's feature level supports calling the API `operation` with the request
    /// field `name`. For a nested name such as `seller.email`, only the top-level field is checked.
    pub(crate) fn offers_field(&self, operation: &Operation, name: &str) -> bool {
        let outermost = name.split('.').next();
        operation.missing_feature(self.level, |field| Some(field) == outermost).is_none()
    }

    /// Returns how many seconds buyers have to pay in `sale`, or outside a sale.
    pub(crate) fn time_to_pay(&self, sale: Option<&SaleBody>) -> i64 {
        let is_draw = sale.is_some_and(|it| it.opening.is_draw());
        sale.and_then(|it| it.pay_within_seconds).unwrap_or_else(|| {
            default_pay_within_ms(is_draw, self.pay_within_seconds * 1_000, self.level) / 1_000
        })
    }

    /// Checks whether the shop ships to the country with this code. A shop without shipping rules
    /// ships everywhere.
    pub(crate) fn serves(&self, country: &str) -> bool {
        self.details.shipping.is_empty() || self.details.shipping_rule(country).is_some()
    }

    /// Returns whether an address form may preselect [`Self::home_country`]. Returns `false` if that
    /// country is merely the built-in default (Korea) and the currency is not KRW. `currency` is the
    /// order's; if it is `None`, the shop's is used.
    pub(crate) fn can_guess_country(&self, currency: Option<&str>) -> bool {
        let is_default =
            self.details.country.is_none() && self.home_country() == Country::default();
        !is_default || currency.or(self.details.currency.as_deref()).is_none_or(|it| it == "KRW")
    }

    /// Returns the country to assume until the buyer names one: the shop's own if it ships there,
    /// and otherwise the first in its shipping rules.
    pub(crate) fn home_country(&self) -> Country {
        let named = self.details.shipping.iter().flat_map(|rule| &rule.countries);
        let mut served = named.filter_map(|code| code.parse().ok());
        if self.serves(self.country.code()) {
            self.country
        } else {
            served.next().unwrap_or(self.country)
        }
    }

    /// Prefixes `path` with the shop's configured `url`, or returns `None` if it has none. The
    /// request's `Host` header cannot stand in, because pages are cached for all visitors.
    pub(crate) fn absolute(&self, path: &str) -> Option<String> {
        Some(format!("{}{path}", self.details.url.as_ref()?.trim_end_matches('/')))
    }

    /// Returns the absolute URL of a picture. Returns `None` for an uploaded picture if the shop has not
    /// configured its public `url`.
    pub(crate) fn picture_url(&self, url: &str) -> Option<String> {
        if url.starts_with('/') { self.absolute(url) } else { Some(url.to_owned()) }
    }
}

/// Keeps the profile of one node up to date.
pub(crate) struct ProfileSource {
    host: Arc<dyn Host>,
    defaults: ShopDefaults,
    latest: RwLock<Arc<Profile>>,
}

impl ProfileSource {
    pub(crate) fn new(host: Arc<dyn Host>) -> Self {
        let defaults = host.defaults();
        let empty = with_defaults(ShopBody::default(), (Level::FLOOR, (0, 0), false), &defaults);
        Self { host, defaults, latest: RwLock::new(empty) }
    }

    /// Returns the shop's current profile on this node, or the last known one if it cannot be read.
    pub(crate) fn current(&self) -> Arc<Profile> {
        let latest = Arc::clone(&self.latest.read());
        let Some(ShopState { shop, level, pay_within_seconds, settings, is_closed }) =
            self.host.shop()
        else {
            return latest;
        };
        let cluster = (level, (pay_within_seconds, settings.short_hold_ms() / 1_000), is_closed);
        let shown = &latest.details;
        let is_known = cluster
            == (
                latest.level,
                (latest.pay_within_seconds, latest.short_hold_seconds),
                latest.is_closed,
            )
            && shown.plus_tax == (settings.is_checkout_external && settings.adds_external_tax)
            && (shop.row.version, settings.code_login, settings.show_customers)
                == (shown.version, shown.code_login, shown.show_customers);
        if is_known {
            return latest;
        }
        let new = with_defaults(ShopBody::of(&shop, &settings), cluster, &self.defaults);
        *self.latest.write() = Arc::clone(&new);
        new
    }
}

fn with_defaults(
    details: ShopBody,
    (level, (pay_within_seconds, short_hold_seconds), is_closed): (Level, (i64, i64), bool),
    defaults: &ShopDefaults,
) -> Arc<Profile> {
    let country = details.country.as_ref().and_then(|code| code.parse().ok());
    Arc::new(Profile {
        name: details.name.as_ref().unwrap_or(&defaults.name).clone(),
        zone: Zone::named(details.time_zone.as_deref()),
        country: country.unwrap_or(defaults.country),
        accent: details.accent_color.as_deref().and_then(Color::parse),
        background: details.background_color.as_deref().and_then(Color::parse),
        languages: Locale::offered(&details.languages),
        details,
        level,
        pay_within_seconds,
        short_hold_seconds,
        is_closed,
        provider_limit: ProviderLimit::tightest(&defaults.provider_rates),
    })
}
