//! The table of shipping rules in the shop's profile form. Each row has countries, a fee, a threshold
//! for free shipping and a tax rate.

use firstcome_api_types::country::Country;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::shop::{REST_OF_WORLD, ShippingRuleBody, ShopBody};
use firstcome_domain::shop::row::SHIPPING_RULES_MAX;
use firstcome_i18n::{Locale, text};
use firstcome_input::blank;
use maud::{Html, html};

use crate::console::decimal;
use crate::form::{Errors, error, is_invalid};
use crate::visit::Visit;
use crate::words::word;

const COLUMNS: [&str; 4] = ["countries", "fee", "free_from", "tax_rate"];
/// The number of blank rows for adding shipping rules. The style sheet reveals them one at a time.
const EMPTY_ROWS: usize = 10;
/// The code that stands for all [`EU_MEMBERS`] that no other shipping rule names.
const EU: &str = "EU";
const EU_MEMBERS: [&str; 27] = [
    "AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES", "FI", "FR", "GR", "HR", "HU", "IE", "IT",
    "LT", "LU", "LV", "MT", "NL", "PL", "PT", "RO", "SE", "SI", "SK",
];

/// Renders the editable rows of shipping rules, plus blank rows for new ones. They show the
/// submitted values if `keeps_typed` is set and the form has any, and otherwise the stored rules.
pub(super) fn rows(v: &Visit, shop: &ShopBody, keeps_typed: bool) -> Html {
    let price = |price: &MoneyBody| match shop.currency {
        Some(_) => decimal::price_text(price),
        None => format!("{} {}", decimal::price_text(price), price.currency),
    };
    let stored = shop.shipping.iter().map(|rule| {
        let free_from = rule.free_from.as_ref().map_or_default(price);
        let rate = rule.tax_basis_points.map(|rate| decimal::percent_text(rate.into()));
        [rule.countries.join(", "), price(&rule.fee), free_from, rate.unwrap_or_default()]
    });
    let mut rows: Vec<[String; 4]> = match typed(v).filter(|_| keeps_typed) {
        Some(typed) => typed.iter().map(|row| row.map(str::to_owned)).collect(),
        None => stored.collect(),
    };
    rows.resize((rows.len() + EMPTY_ROWS).min(SHIPPING_RULES_MAX), Default::default());
    html! {
        div.growing.rules { @for (row, texts) in rows.iter().enumerate() { div {
            @for (column, text) in COLUMNS.iter().zip(texts) {
                @let name = format!("{column}{row}");
                label { span { (word(v, column)) span.hidden { " " (row + 1) } }
                    input name=(name) value=(text) placeholder=" " autocomplete="off" aria-invalid=[is_invalid(v, &name)];
                    (error(v, &name))
                }
            }
            @if let Some(names) = names(v, &texts[0]) { small { (names) } }
        } } }
        p.hint { (text!(v, "console-shop-rule-tax-hint")) }
    }
}

/// Parses the shipping rules in the submitted form, with fees in `currency`, and records invalid
/// cells in `errors`. Returns `None` if the form has no shipping table.
pub(super) fn entered(
    v: &Visit,
    shop: &ShopBody,
    currency: Option<&str>,
    errors: &mut Errors,
) -> Option<Vec<ShippingRuleBody>> {
    let mut rules = Vec::new();
    let mut named = Vec::new();
    for (row, [countries, fee, free_from, rate]) in typed(v)?.into_iter().enumerate() {
        let name = |column: &str| format!("{column}/{row}");
        let countries = errors.check(&name("countries"), codes(v, countries));
        for code in countries.iter().flatten() {
            if named.contains(code) {
                let detail =
                    text!(v, "console-shop-country-twice", country = country_name(v, code));
                errors.add(&name("countries"), detail);
            }
            named.push(*code);
        }
        let fee = errors.check(&name("fee"), decimal::price(v, fee, currency));
        let free_from = Some(free_from).filter(|typed| !typed.is_empty());
        let free_from = free_from
            .and_then(|it| errors.check(&name("free_from"), decimal::price(v, it, currency)));
        let rate = Some(rate).filter(|typed| !typed.is_empty());
        let rate = rate.and_then(|it| errors.check(&name("tax_rate"), decimal::percent(v, it)));
        rules.extend(countries.zip(fee).map(|(countries, fee)| (countries, fee, free_from, rate)));
    }
    let rest_of_eu: Vec<_> = EU_MEMBERS.into_iter().filter(|code| !named.contains(code)).collect();
    let rules = rules.into_iter().map(|(codes, fee, free_from, rate)| {
        let codes = codes
            .into_iter()
            .flat_map(|code| if code == EU { rest_of_eu.clone() } else { vec![code] });
        let countries: Vec<_> = codes.map(str::to_owned).collect();
        // If the form has no tax rate column, keep the stored rate.
        let stored = countries.first().and_then(|code| shop.shipping_rule(code)?.tax_basis_points);
        let tax_basis_points = if v.form().contains_key("tax_rate0") { rate } else { stored };
        ShippingRuleBody { countries, fee, free_from, tax_basis_points }
    });
    Some(rules.collect())
}

/// Returns the non-empty rows of the submitted shipping table (countries, fee, free from, tax
/// rate), or `None` if the form has no such table.
fn typed(v: &Visit) -> Option<Vec<[&str; 4]>> {
    let rows =
        (0..SHIPPING_RULES_MAX).map(|row| COLUMNS.map(|it| v.form_value(&format!("{it}{row}"))));
    v.form().contains_key("countries0").then(|| rows.filter(|row| *row != [""; 4]).collect())
}

/// Parses a typed list of countries into codes. Accepts codes, including those for the EU and the
/// rest of the world, and names in the visitor's language or English. Fails with a message for the
/// user if the list is empty or a country is unknown.
fn codes(v: &Visit, typed: &str) -> Result<Vec<&'static str>, String> {
    let by_code = |text: &str| {
        let group = [EU, REST_OF_WORLD].into_iter().find(|code| code.eq_ignore_ascii_case(text));
        group.or_else(|| text.parse().ok().map(Country::code))
    };
    let by_name = |text: &str| {
        let text = text.to_lowercase();
        let is_named = |code: &&str| {
            [v.locale, Locale::ENGLISH]
                .iter()
                .any(|it| blank::fold(&it.country(code)).to_lowercase() == text)
        };
        Country::all().map(Country::code).find(is_named)
    };
    let mut codes = Vec::new();
    for part in blank::fold(typed).split([',', ';', '\u{3001}']).map(str::trim) {
        let found: Option<Vec<_>> = part.split_whitespace().map(by_code).collect();
        let found = found.or_else(|| by_name(part).map(|code| vec![code]));
        codes.extend(found.ok_or_else(|| text!(v, "console-shop-unknown-country", typed = part))?);
    }
    if codes.is_empty() { Err(text!(v, "field-required")) } else { Ok(codes) }
}

/// Converts a typed list of countries to their comma-separated names in the visitor's language.
/// Returns `None` if the list is invalid.
fn names(v: &Visit, typed: &str) -> Option<String> {
    let names: Vec<_> = codes(v, typed).ok()?.iter().map(|code| country_name(v, code)).collect();
    Some(names.join(", "))
}

fn country_name(v: &Visit, code: &str) -> String {
    if code == REST_OF_WORLD {
        text!(v, "console-shop-rest-of-world")
    } else {
        v.locale.country(code)
    }
}
