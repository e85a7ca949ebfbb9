//! A change of the shop's profile: validated, then merged with what is there.

use firstcome_api_types::country::Country;
use firstcome_api_types::shop::{
    PagesChange, REST_OF_WORLD, SellerChange, ShippingRuleBody, ShopChange,
};
use firstcome_domain::shop::row::{
    NAME_CHARS_MAX, PAGE_CHARS_MAX, SELLER_CHARS_MAX, URL_CHARS_MAX,
};
use firstcome_domain::shop::{Pages, Profile, Seller, ShippingRule};
use firstcome_domain::value::CountryCode;
use firstcome_input::blank;
use firstcome_secrets::email::EmailAddress;

use super::fields::Fields;

/// Makes a change to a profile, and records invalid fields in `fields`.
pub(crate) fn apply(change: ShopChange, profile: &mut Profile, fields: &mut Fields) {
    merge(&mut profile.name, change.name, |it| {
        Some(fields.text("/name", &it, NAME_CHARS_MAX, false))
    });
    merge(&mut profile.url, change.url, |url| base_url(url, fields));
    merge(&mut profile.time_zone, change.time_zone, |name| time_zone(&name, fields));
    merge(&mut profile.currency, change.currency, |code| fields.currency("", &code));
    merge(&mut profile.country, change.country, |code| country("/country", &code, fields));
    merge(&mut profile.logo, change.logo, |id| fields.image("/logo", &id));
    merge(&mut profile.accent_color, change.accent_color, |text| color(&text, fields));
    merge(&mut profile.tax_basis_points, change.tax_basis_points, |it| Some(fields.tax_rate(it)));
    match change.seller {
        Some(Some(change)) => seller(change, &mut profile.seller, fields),
        Some(None) => profile.seller = Seller::default(),
        None => {}
    }
    match change.pages {
        Some(Some(change)) => pages(change, &mut profile.pages, fields),
        Some(None) => profile.pages = Pages::default(),
        None => {}
    }
    if let Some(rules) = change.shipping {
        let rules = rules.iter().flatten().enumerate();
        profile.shipping = rules.filter_map(|(at, rule)| shipping(at, rule, fields)).collect();
    }
}

/// Keeps a field that was not sent, removes one that is `null`, and else sets what `read` makes of it.
#[expect(clippy::option_option, reason = "absent, null and a value are three things in a PATCH")]
fn merge<S, T>(kept: &mut Option<T>, sent: Option<Option<S>>, read: impl FnOnce(S) -> Option<T>) {
    if let Some(sent) = sent {
        *kept = sent.and_then(read);
    }
}

fn seller(change: SellerChange, seller: &mut Seller, fields: &mut Fields) {
    for (name, kept, sent, multiline) in [
        ("legal_name", &mut seller.legal_name, change.legal_name, false),
        ("address", &mut seller.address, change.address, true),
        ("phone", &mut seller.phone, change.phone, false),
        ("registration", &mut seller.registration, change.registration, true),
    ] {
        merge(kept, sent, |text| {
            fields.optional_text(format!("/seller/{name}"), Some(text), SELLER_CHARS_MAX, multiline)
        });
    }
    merge(&mut seller.email, change.email, |text| {
        Some(fields.accept("/seller/email", EmailAddress::parse(&text))?.as_str().to_owned())
    });
}

fn pages(change: PagesChange, pages: &mut Pages, fields: &mut Fields) {
    for (name, kept, sent) in [
        ("terms", &mut pages.terms, change.terms),
        ("privacy", &mut pages.privacy, change.privacy),
        ("returns", &mut pages.returns, change.returns),
    ] {
        merge(kept, sent, |text| {
            Some(fields.text(format!("/pages/{name}"), &text, PAGE_CHARS_MAX, true))
        });
    }
}

fn shipping(at: usize, rule: &ShippingRuleBody, fields: &mut Fields) -> Option<ShippingRule> {
    let pointer = |name: &str| format!("/shipping/{at}/{name}");
    let countries = rule.countries.iter().enumerate().map(|(at, code)| {
        let pointer = pointer(&format!("countries/{at}"));
        (code != REST_OF_WORLD).then(|| country(&pointer, code, fields)).flatten()
    });
    let countries = countries.collect();
    let fee = fields.unit_price(&pointer("fee"), &rule.fee);
    let free_from = rule.free_from.as_ref().and_then(|least| {
        let (is_same, detail) = (least.currency == rule.fee.currency, "must be that of the fee");
        fields.check(is_same, &pointer("free_from/currency"), "other_currency", detail);
        fields.unit_price(&pointer("free_from"), least)
    });
    Some(ShippingRule { countries, fee: fee?, free_from: free_from.map(|least| least.amount) })
}

fn country(pointer: &str, code: &str, fields: &mut Fields) -> Option<CountryCode> {
    let country = code.parse::<Country>();
    let country = country.inspect_err(|wrong| fields.wrong(pointer, "invalid", &wrong.to_string()));
    CountryCode::new(country.ok()?.code())
}

/// The zone's name as the IANA database writes it.
fn time_zone(name: &str, fields: &mut Fields) -> Option<String> {
    let zone = jiff::tz::TimeZone::get(blank::trim(name)).ok();
    let name = zone.and_then(|zone| zone.iana_name().map(str::to_owned));
    let detail = "must be a zone of the IANA database, such as Europe/Berlin";
    fields.check(name.is_some(), "/time_zone", "invalid", detail);
    name
}

fn color(text: &str, fields: &mut Fields) -> Option<[u8; 3]> {
    let rgb =
        blank::trim(text).strip_prefix('#').and_then(|it| hex::decode(it).ok()?.try_into().ok());
    fields.check(rgb.is_some(), "/accent_color", "invalid", "must be a colour such as #d9412b");
    rgb
}

/// A URL that paths can be appended to.
fn base_url(text: String, fields: &mut Fields) -> Option<String> {
    let url = fields.optional_url("/url", Some(text), URL_CHARS_MAX)?;
    let is_plain = !url.contains(['?', '#']);
    fields.check(is_plain, "/url", "invalid", "must have no query and no fragment");
    Some(url.trim_end_matches('/').to_owned())
}
