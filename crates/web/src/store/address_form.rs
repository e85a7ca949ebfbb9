//! The address form fields, for the account page and for an order's page. The staff console parses its
//! address form the same way.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::country::Country;
use firstcome_api_types::me::ProfileChange;
use firstcome_api_types::op;
use firstcome_api_types::user::UserBody;
use firstcome_i18n::text;
use http::Method;
use maud::{Html, html};
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64;

use super::address_check::{Doubt, doubts};
use crate::error::PageError;
use crate::form::{Errors, error, field, hidden, is_invalid, phone};
use crate::format::countries;
use crate::visit::Visit;

/// The hidden field with the hash of an implausible address that the buyer has already been asked to
/// check.
const QUESTIONED: &str = "questioned_address";

/// Returns the address in this request's form, as it was typed. The recipient and phone number
/// default to those of `user`.
pub(super) fn entered(v: &Visit, user: Option<&UserBody>) -> DeliveryAddress {
    let optional = |name| v.optional_form_value(name);
    DeliveryAddress {
        label: None,
        recipient: optional("recipient").or_else(|| user?.name.clone()).unwrap_or_default(),
        phone: v.form().get("phone").cloned().or_else(|| user?.phone.clone()).unwrap_or_default(),
        country: optional("country"),
        postcode: optional("postcode"),
        region: optional("region"),
        city: optional("city"),
        line1: v.form_value("line1").to_owned(),
        line2: optional("line2"),
    }
}

/// Returns the address in the submitted form, and fails if it lacks a field that its country
/// requires. The API checks the country itself.
pub(crate) fn complete(v: &Visit) -> Result<DeliveryAddress, PageError> {
    missing_fields(v).finish(v).map(|()| entered(v, None))
}

/// Returns the address in the submitted form like [`complete`], but fails with field errors if it looks
/// implausible, so that the buyer checks it. If they submit the same address again, it is accepted.
pub(super) fn confirmed(v: &Visit) -> Result<DeliveryAddress, PageError> {
    let address = entered(v, None);
    let mut errors = missing_fields(v);
    if v.form_value(QUESTIONED) != fingerprint(&address) {
        let country = v.locale.country(v.form_value("country"));
        for doubt in doubts(&address) {
            match doubt {
                Doubt::HouseNumber => errors.add("line1", text!(v, "address-doubt-house-number")),
                Doubt::Postcode => errors.add(
                    "postcode",
                    text!(v, "address-doubt-postcode", country = country.as_str()),
                ),
            }
        }
    }
    errors.finish_as(&text!(v, "address-doubt-title")).map(|()| address)
}

/// Returns an error for each field that the submitted address lacks although its country requires it.
fn missing_fields(v: &Visit) -> Errors {
    let mut errors = Errors::default();
    if let Ok(country) = v.form_value("country").parse::<Country>() {
        for name in required_fields(country).into_iter().filter(|it| v.form_value(it).is_empty()) {
            let country = v.locale.country(country.code());
            errors.add(name, text!(v, "field-required-in-country", country = country));
        }
    }
    errors
}

/// Hashes the address fields that the plausibility check reads: the country, the postcode and the street
/// lines.
fn fingerprint(address: &DeliveryAddress) -> String {
    let parts = json!([address.country, address.postcode, address.line1, address.line2]);
    format!("{:x}", xxh3_64(parts.to_string().as_bytes()))
}

/// Fills an account's missing name and phone number from an address. Nothing depends on this, so an
/// error does not stop the buyer.
pub(super) async fn fill_account(v: &Visit, address: &DeliveryAddress) {
    let Ok(user) = v.send(op::get_me().local()).await else { return };
    let change = ProfileChange {
        name: user.name.is_none().then(|| address.recipient.clone()),
        phone: (user.phone.is_none() && !address.phone.is_empty())
            .then(|| Some(address.phone.clone())),
        language: None,
    };
    let is_new = user.email.is_some() && (change.name.is_some() || change.phone.is_some());
    if is_new && v.send(op::update_me(&change)).await.is_err() {
        tracing::debug!("an account did not take the name and phone number of its address");
    }
}

fn required_fields(country: Country) -> Vec<&'static str> {
    let fields = [
        ("postcode", country.requires_postcode()),
        ("city", country.requires_city()),
        ("region", country.requires_region()),
    ];
    fields.into_iter().filter_map(|(name, is_required)| is_required.then_some(name)).collect()
}

fn label(v: &Visit, name: &str) -> String {
    match name {
        "postcode" => text!(v, "account-postcode"),
        "city" => text!(v, "account-city"),
        "region" => text!(v, "account-state-or-province"),
        _ => text!(v, "account-apartment-floor"),
    }
}

/// Renders the inputs of an address form, prefilled from `address`. The country list has the countries
/// that the shop ships to, plus the address's own. `currency` is the order's currency, if the address is
/// for an order.
pub(super) fn fields(v: &Visit, address: &DeliveryAddress, currency: Option<&str>) -> Html {
    let named = address.country.as_ref().and_then(|code| code.parse().ok());
    let chosen = named.unwrap_or_else(|| v.shop.home_country());
    let is_open = named.is_none() && !v.shop.can_guess_country(currency);
    let mut offered = countries(v);
    offered.retain(|(country, _)| *country == chosen || v.shop.serves(country.code()));
    // The script adapts the required fields to the chosen country. Without JavaScript, the browser must
    // require only the fields that every country needs.
    let by_country = |name: &'static str, value: Option<&str>, complete: &str| {
        let is_always = offered.iter().all(|(it, _)| required_fields(*it).contains(&name));
        let is_unused = name == "region" && value.is_none() && !chosen.has_regions();
        html! {
            label hidden[is_unused] { (label(v, name))
                span.optional hidden[required_fields(chosen).contains(&name)] { " " (text!(v, "address-optional")) }
                input name=(name) value=(value.unwrap_or_default()) autocomplete=(complete)
                    aria-invalid=[is_invalid(v, name)] required[is_always];
                (error(v, name))
            }
        }
    };
    html! {
        label { (text!(v, "address-country"))
            select name="country" autocomplete="country" aria-invalid=[is_invalid(v, "country")] required {
                @if is_open { option value="" selected { (text!(v, "address-choose-country")) } }
                @for (country, name) in &offered {
                    option value=(country.code()) selected[*country == chosen && !is_open]
                        data-requires=(required_fields(*country).join(" ")) data-regions[country.has_regions()] { (name) }
                }
            }
            (error(v, "country"))
        }
        (field(v, &text!(v, "account-recipient"), "recipient", "text", &address.recipient, "name"))
        (field(v, &text!(v, "account-street-and-number"), "line1", "text", &address.line1, "address-line1"))
        (by_country("line2", address.line2.as_deref(), "address-line2"))
        div.pair {
            (by_country("postcode", address.postcode.as_deref(), "postal-code"))
            (by_country("city", address.city.as_deref(), "address-level2"))
        }
        (by_country("region", address.region.as_deref(), "address-level1"))
        (phone(v, &address.phone, v.shop.details.phone_required))
        @if v.method() == Method::POST && !doubts(address).is_empty() {
            (hidden(QUESTIONED, &fingerprint(address)))
            p.waiting { (text!(v, "address-doubt-keep")) }
        }
    }
}
