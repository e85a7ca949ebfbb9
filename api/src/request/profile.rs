//! A change of the shop's profile: validated, then merged into the stored profile.

use firstcome_api_types::country::Country;
use firstcome_api_types::shop::{
    PagesChange, REST_OF_WORLD, SellerChange, ShippingRuleBody, ShopChange,
};
use firstcome_domain::shop::row::URL_CHARS_MAX;
use firstcome_domain::shop::{Pages, Profile, Seller, ShippingRule};
use firstcome_domain::value::CountryCode;
use firstcome_input::{blank, format};
use firstcome_secrets::email::EmailAddress;

use super::fields::Fields;
use crate::problem::Problem;

/// The order in which a response lists invalid fields.
const ORDER: &str = "name url time_zone currency country logo accent_color tax_basis_points seller \
    legal_name address phone registration email pages terms privacy returns shipping countries fee \
    free_from amount intro payment_instructions";

/// Makes a change to a profile, unless a field is invalid.
pub(crate) fn apply(change: ShopChange, profile: &mut Profile) -> Result<(), Problem> {
    let mut errors = Fields::default();
    let fields = &mut errors;
    merge(&mut profile.name, change.name, |it| Some(fields.tidy("/name", &it, false)));
    merge(&mut profile.url, change.url, |url| base_url(url, fields));
    merge(&mut profile.time_zone, change.time_zone, |name| time_zone(&name, fields));
    merge(&mut profile.currency, change.currency, |code| fields.currency("", &code));
    merge(&mut profile.country, change.country, |code| country("/country", &code, fields));
    merge(&mut profile.logo, change.logo, |id| fields.image("/logo", &id));
    merge(&mut profile.accent_color, change.accent_color, |text| color(&text, fields));
    merge(&mut profile.tax_basis_points, change.tax_basis_points, Some);
    merge(&mut profile.intro, change.intro, |it| fields.tidy_if_any("/intro", Some(it), true));
    merge(&mut profile.payment_instructions, change.payment_instructions, |it| {
        fields.tidy_if_any("/payment_instructions", Some(it), true)
    });
    profile.withdrawal = change.withdrawal.unwrap_or(profile.withdrawal);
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
        profile.shipping_tax = rules.iter().flatten().map(|rule| rule.tax_basis_points).collect();
        if profile.shipping_tax.iter().all(Option::is_none) {
            profile.shipping_tax.clear();
        }
        let rules = rules.iter().flatten().enumerate();
        profile.shipping = rules.map(|(at, rule)| shipping(at, rule, fields)).collect();
    }
    errors.finish_with(profile.check(), ORDER)
}

/// Keeps a field that was not sent, removes one that is `null`, and otherwise stores the result of
/// `read`.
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
        merge(kept, sent, |it| fields.tidy_if_any(&format!("/seller/{name}"), Some(it), multiline));
    }
    merge(&mut seller.email, change.email, |text| {
        Some(fields.accept("/seller/email", EmailAddress::parse(&text))?.as_str().to_owned())
    });
}

fn pages(change: PagesChange, pages: &mut Pages, fields: &mut Fields) {
    for (pointer, kept, sent) in [
        ("/pages/terms", &mut pages.terms, change.terms),
        ("/pages/privacy", &mut pages.privacy, change.privacy),
        ("/pages/returns", &mut pages.returns, change.returns),
    ] {
        merge(kept, sent, |text| {
            let Some(why) = format::not_a_text(text.as_bytes()) else {
                return Some(fields.tidy(pointer, &text, true));
            };
            fields.wrong(pointer, "not_plain_text", &why);
            None
        });
    }
}

fn shipping(at: usize, rule: &ShippingRuleBody, fields: &mut Fields) -> ShippingRule {
    let pointer = |name: &str| format!("/shipping/{at}/{name}");
    let countries = rule.countries.iter().enumerate().map(|(at, code)| {
        let pointer = pointer(&format!("countries/{at}"));
        (code != REST_OF_WORLD).then(|| country(&pointer, code, fields)).flatten()
    });
    let countries = countries.collect();
    let fee = fields.money(&pointer("fee"), &rule.fee);
    let free_from = rule.free_from.as_ref().map(|least| {
        let (is_same, detail) = (least.currency == rule.fee.currency, "must be that of the fee");
        fields.check(is_same, &pointer("free_from/currency"), "other_currency", detail);
        fields.money(&pointer("free_from"), least).amount
    });
    ShippingRule { countries, fee, free_from }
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
    (!fields.is_wrong("/url")).then(|| url.trim_end_matches('/').to_owned())
}
