//! Form fields: converts between the API's values and what people type and read.

mod input;
pub(super) mod shown;

use std::sync::LazyLock;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::product_flag::PRODUCT_FLAGS;
use firstcome_api_types::rfc3339;
use firstcome_api_types::variant::{Options, options_text};
use firstcome_domain::Permission;
use firstcome_i18n::text;
use firstcome_input::{blank, date, number};
use maud::{Html, html};
use serde::Deserialize as _;
use serde_json::{Map, Value, json};

use super::parts::cell;
use super::{decimal, local_time, pictures};
use crate::error::PageError;
use crate::form::Errors;
use crate::visit::Visit;
use crate::words::word;
use crate::{form, format};
use firstcome_api_types::shop::LinkBody;
use firstcome_input::duration;

/// A form field for a member of an API body, identified by its name in the API. A dot separates nested
/// members, as in `seller.email`.
#[derive(Clone, Copy)]
pub(super) struct Field(pub(super) &'static str, pub(super) Kind);

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Text,
    /// A text field. If it is left empty, the given function supplies the default value.
    TextOr(fn(&Visit) -> &str),
    Paragraphs,
    Password,
    Number,
    /// A number. If there is no value, the translation of the given word, such as "unlimited", is shown
    /// instead.
    NumberOr(&'static str),
    /// A price. It is in the form's currency, unless the entered text names another.
    Price,
    /// Typed like a price, and sent in minor units of the form's currency.
    Amount,
    /// Typed in percent, sent in basis points.
    Percent,
    /// A date and time in the shop's time zone.
    Time,
    Date,
    Flag,
    /// A yes/no question whose answer moves stock or money. It has no default, and must be answered.
    Question,
    OneOf(&'static [&'static str]),
    /// A choice among the given values. Their translated labels are specific to this field, with keys
    /// such as `word-access-open`.
    Pick(&'static [&'static str]),
    /// An optional choice from the values and labels that this function returns.
    Choice(fn(&Visit) -> Vec<(String, String)>),
    /// A list of words, separated by spaces, commas or semicolons, and sent in lower case.
    Words,
    /// A list of codes, one per line or separated by commas. Spaces within a code are left for the API
    /// to validate.
    Codes,
    /// A label and a URL on each line.
    Links,
    /// A variant's options, such as `Colour: Red, Size: 42`.
    VariantOptions,
    Pictures(pictures::Kind),
    /// The permissions of an API key.
    Scopes,
    /// A boolean field that has no input in the form, and always has the given value.
    Fixed(bool),
    /// A field whose input the page renders itself.
    Given,
}

pub(super) const DISCLOSURE: Field =
    Field("disclosure", Kind::OneOf(&["exact", "bucketed", "hidden"]));
pub(super) const IMAGES: Field = Field("images", Kind::Pictures(pictures::Kind::List));
pub(super) const TAX_RATE: Field = Field("tax_basis_points", Kind::Percent);
/// The form fields for a product's details, other than its name, price, stock and status.
pub(super) static PRODUCT_DETAILS: LazyLock<Vec<Field>> = LazyLock::new(|| {
    let flags = PRODUCT_FLAGS.iter().rev().map(|flag| Field(flag.name, Kind::Flag));
    let numbers = [
        Field("ships_from", Kind::Date),
        Field("cancel_until", Kind::Time),
        Field("sku", Kind::Text),
        TAX_RATE,
    ];
    let shown = [Field("image_url", Kind::Text), Field("description", Kind::Paragraphs), IMAGES];
    flags.chain(numbers).chain(shown).collect()
});
pub(super) const ROLES: &[&str] = &["customer", "support", "operator", "admin"];

/// Returns the values entered in these fields, by their names in the API, or all of their errors.
/// Browsers accept white space as a value, so the `required` fields are checked here too.
pub(super) fn entered(
    v: &Visit,
    fields: impl IntoIterator<Item = Field>,
    required: &[Field],
    currency: Option<&str>,
) -> Result<Map<String, Value>, PageError> {
    let mut errors = Errors::default();
    let values = fields.into_iter().filter_map(|field| {
        let value = errors.check(field.0, field.entered(v, currency))?;
        if value.is_null() && field.is_sent(v) && required.iter().any(|it| it.0 == field.0) {
            errors.add(field.0, text!(v, "field-required"));
        }
        Some((field.0.to_owned(), value))
    });
    let values = values.collect();
    errors.finish(v).map(|()| values)
}

impl Field {
    /// Returns the `name` attribute of this field's HTML input.
    pub(super) const fn name(self) -> &'static str {
        if matches!(self.1, Kind::Percent) { "tax_percent" } else { self.0 }
    }

    /// Checks whether the field is a number of seconds, which is entered and shown with a time
    /// unit.
    fn is_duration(self) -> bool {
        matches!(self.1, Kind::Number | Kind::NumberOr(_)) && self.0.ends_with("_seconds")
    }

    /// Checks whether the submitted form contains this field.
    pub(super) fn is_sent(self, v: &Visit) -> bool {
        v.form().contains_key(self.name())
    }

    /// Returns this field's value in an API object, following a dotted name into nested objects. A
    /// missing value is `null`.
    pub(super) fn of(self, object: &Value) -> &Value {
        self.0.split('.').fold(object, |outer, name| &outer[name])
    }

    /// Returns the text to prefill the field with: the submitted value, or else its value in the
    /// API `object`.
    pub(super) fn typed_or(self, v: &Visit, object: &Value) -> String {
        if self.is_sent(v) {
            v.form_value(self.name()).to_owned()
        } else if let Some(seconds) = self.of(object).as_i64().filter(|_| self.is_duration()) {
            v.locale.span(seconds)
        } else {
            self.text(self.of(object))
        }
    }

    /// Checks whether two API values of this field would appear as different text in its input.
    /// Prices are compared exactly, including their currency.
    pub(super) fn differs(self, one: &Value, other: &Value) -> bool {
        if matches!(self.1, Kind::Price) {
            one != other
        } else {
            self.text(one) != self.text(other)
        }
    }

    /// Formats a value from the API as the text of this field's input.
    pub(super) fn text(self, value: &Value) -> String {
        match (self.1, value) {
            (Kind::Pictures(kind), _) => kind.text(value),
            (_, Value::Null) => String::new(),
            // Drop the milliseconds, because time inputs cannot show them.
            (Kind::Time, Value::String(at)) => format!("{}Z", at.get(..19).unwrap_or(at)),
            (Kind::Price, _) => {
                MoneyBody::deserialize(value).map_or_default(|it| decimal::price_text(&it))
            }
            (Kind::Percent, _) => value.as_u64().map_or_default(decimal::percent_text),
            (Kind::VariantOptions, _) => {
                options_text(&Options::deserialize(value).unwrap_or_default())
            }
            (Kind::Words, _) => Vec::<String>::deserialize(value).unwrap_or_default().join(", "),
            (Kind::Links, _) => {
                let links = Vec::<LinkBody>::deserialize(value).unwrap_or_default();
                links
                    .iter()
                    .map(|it| format!("{} {}", it.label, it.url))
                    .collect::<Vec<_>>()
                    .join("\n")
            }
            (_, Value::String(text)) => text.clone(),
            _ => value.to_string(),
        }
    }

    /// Renders a value from the API, formatted for display.
    pub(super) fn shown(self, v: &Visit, value: &Value) -> Html {
        let text = self.text(value);
        match (self.1, MoneyBody::deserialize(value)) {
            (Kind::NumberOr(empty), _) if value.is_null() => cell(word(v, empty)),
            _ if text.is_empty() => cell("–"),
            _ if self.is_duration() => cell(v.locale.span(value.as_i64().unwrap_or_default())),
            (Kind::Price, Ok(price)) => cell(format::money(v, &price)),
            (Kind::Percent, _) => html! { (text) "%" },
            (Kind::Flag | Kind::OneOf(_), _) => cell(word(v, &text)),
            (Kind::Pick(_), _) => cell(word(v, format!("{}.{text}", self.0))),
            (Kind::Time, _) => format::exact_time(v, &text),
            (Kind::Pictures(kind), _) => kind.shown(&text),
            _ => cell(text),
        }
    }

    /// Parses this field's submitted text into a JSON value for the API, or `null` if it is empty. The
    /// error is a message for the user. Does not duplicate the API's own validation.
    pub(super) fn entered(self, v: &Visit, currency: Option<&str>) -> Result<Value, String> {
        let name = self.name();
        let text = v.form_value(name);
        Ok(match self.1 {
            Kind::Scopes => scopes().filter(|scope| v.form().contains_key(*scope)).collect(),
            Kind::Pictures(kind) => kind.entered(v, name).map_err(|error| why(v, &error))?,
            Kind::Password => v.form().get(name).filter(|it| !it.is_empty()).cloned().into(),
            Kind::Fixed(flag) => flag.into(),
            Kind::Question if text.is_empty() && self.is_sent(v) => {
                return Err(text!(v, "field-choice"));
            }
            _ if text.is_empty() => Value::Null,
            Kind::Pick(values) if !values.contains(&text) => return Err(text!(v, "field-choice")),
            Kind::Text
            | Kind::TextOr(_)
            | Kind::OneOf(_)
            | Kind::Pick(_)
            | Kind::Choice(_)
            | Kind::Given => text.into(),
            Kind::Paragraphs => text.replace("\r\n", "\n").into(),
            Kind::Number | Kind::NumberOr(_)
                if self.is_duration() && number::signed(text).is_err() =>
            {
                let span = duration::read(text).ok().filter(|it| it.subsec_nanos() == 0);
                span.ok_or_else(|| text!(v, "console-field-duration"))?.as_secs().into()
            }
            Kind::Codes => text.split(['\n', ',', ';']).filter_map(blank::filled).collect(),
            Kind::Links => json!(
                text.lines().filter_map(blank::filled).map(LinkBody::read).collect::<Vec<_>>()
            ),
            Kind::Number | Kind::NumberOr(_) => {
                number::signed(text).map_err(|_| text!(v, "field-number"))?.into()
            }
            Kind::Flag | Kind::Question => form::flag(v, name)?.into(),
            Kind::Date => {
                rfc3339::format_date(date::read(text).map_err(|_| text!(v, "field-date"))?).into()
            }
            Kind::Words => {
                let text = blank::fold(text).to_lowercase();
                let words = text.split(|c| blank::is_blank(c) || matches!(c, ',' | ';'));
                words.filter(|word| !word.is_empty()).collect()
            }
            Kind::VariantOptions => {
                json!(options(text).ok_or_else(|| text!(v, "console-field-invalid-options"))?)
            }
            Kind::Time => rfc3339::format(local_time::entered(v, name)?).into(),
            Kind::Price => json!(decimal::price(v, text, currency)?),
            Kind::Amount => {
                let price = decimal::price(v, text, currency)?;
                if currency.is_some_and(|it| it != price.currency) {
                    return Err(text!(
                        v,
                        "console-refund-invalid-amount",
                        example = decimal::example(currency.unwrap_or_default())
                    ));
                }
                price.amount.into()
            }
            Kind::Percent => decimal::percent(v, text)?.into(),
        })
    }
}

/// Returns the user-facing message for a failed picture upload.
fn why(v: &Visit, error: &PageError) -> String {
    let PageError::Refused(problem) = error else { return text!(v, "error-retry-later") };
    let details: Vec<_> = problem.errors.iter().map(|error| error.detail.as_str()).collect();
    if details.is_empty() { problem.title.clone() } else { details.join(" ") }
}

/// Parses variant options such as `Colour: Red, Size: 42,5`. A comma starts another option only if
/// a name and a colon follow. Returns `None` if the first option has no colon, or a name is
/// repeated.
fn options(text: &str) -> Option<Options> {
    let text = text.replace('\u{ff1a}', ":").replace('\u{ff0c}', ",");
    let mut pairs: Vec<(&str, String)> = Vec::new();
    for part in text.split(',') {
        match part.split_once(':') {
            Some((name, value)) => pairs.push((name, value.to_owned())),
            None => pairs.last_mut()?.1.extend([",", part]),
        }
    }
    let trimmed = pairs
        .iter()
        .map(|(name, value)| (blank::trim(name).to_owned(), blank::trim(value).to_owned()));
    Some(trimmed.collect::<Options>()).filter(|options| options.len() == pairs.len())
}

fn scopes() -> impl Iterator<Item = &'static str> {
    Permission::ALL.iter().filter(|it| it.is_scope()).map(|it| it.as_str())
}
