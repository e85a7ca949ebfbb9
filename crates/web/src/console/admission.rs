//! The fields that control how a sale admits buyers, for the forms that create and edit a sale.
//!
//! A form has one drop-down for both the opening mode and the source of randomness, and one for
//! `limit_by`, which says how buyers are identified for purchase limits. [`to_form`] and [`to_request`]
//! convert between those and the API's fields.

use firstcome_api_types::rfc3339;
use firstcome_domain::Millis;
use firstcome_domain::sale::admission::ADMIT_PER_SECOND;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::{Map, Value, json};

use super::field::Field;
use super::field::Kind::{NumberOr, Pick, Time};
use super::local_time;
use crate::form::{self, Errors};
use crate::visit::Visit;

pub(super) const MODE: Field = Field("opening.mode", Pick(&["first_come", "beacon", "local"]));
const ENTRIES_OPEN_AT: Field = Field("opening.entries_open_at", Time);
const PACE: Field = Field("admit_per_second", NumberOr("unlimited"));
const LIMIT_BY: Field =
    Field("limit_by", Pick(&["default", "account", "mailbox", "claim", "mailbox-claim"]));
/// A shorter variant of the `limit_by` drop-down, which says how buyers are identified for purchase
/// limits. It omits the rarely used choices that identify buyers by a claim in another site's login
/// tokens.
const PLAIN_LIMIT_BY: Field = Field("limit_by", Pick(&["default", "account", "mailbox"]));
const ACCESS: Field = Field("access", Pick(&["open", "code"]));

/// The fields for a sale's opening mode and for when its draw starts taking entries. They are locked
/// once the sale is open or somebody has entered the draw.
pub(super) const OPENING: &[Field] = &[MODE, ENTRIES_OPEN_AT];
/// The fields that control how a sale admits buyers, and that staff can change at any time.
pub(super) const TERMS: &[Field] = &[PACE, LIMIT_BY, ACCESS];
/// The shop-wide `limit_by` setting, which says how buyers are identified for purchase limits. Sales
/// have their own field of that name.
pub(super) const SETTING: Field =
    Field("limit_by", Pick(&["account", "mailbox", "claim", "mailbox-claim"]));

/// Renders the form fields that control how a new sale admits buyers. `value` returns each field's text
/// by name. With `is_mode`, renders only the choice between first come, first served and a lottery draw.
/// Without it, renders all the other fields.
///
/// The admission rate, and the `limit_by` choices that identify buyers by a claim in a login token,
/// appear only if they are already set. Staff can set them when they edit the sale.
pub(super) fn inputs(v: &Visit, is_mode: bool, value: &dyn Fn(&str) -> String) -> Html {
    let is_wanted = |field: &&Field| (field.0 == MODE.0) == is_mode;
    html! { @for field in OPENING.iter().chain(TERMS).filter(is_wanted) {
        @let text = value(field.name());
        @if field.0 == LIMIT_BY.0 && !text.contains("claim") { (PLAIN_LIMIT_BY.input(v, &text, false)) }
        @else if field.0 != PACE.0 || !text.is_empty() { (field.input(v, &text, false)) }
    } }
}

/// Reads a new sale's admission fields, such as its opening mode, from the submitted form. Returns
/// those that differ from their defaults, and records invalid ones in `errors`.
pub(super) fn entered(v: &Visit, errors: &mut Errors) -> Map<String, Value> {
    let mut values = Map::new();
    for field in OPENING.iter().chain(TERMS) {
        let value = errors.check(field.0, field.entered(v, None)).unwrap_or_default();
        let is_default = matches!(value.as_str(), Some("first_come" | "default" | "open"));
        if !value.is_null() && !is_default {
            values.insert(field.0.to_owned(), value);
        }
    }
    let opens_at = local_time::entered(v, "opens_at").ok();
    // Compare the sale's opening time with the time when the form was rendered, not with the current
    // time, so that resubmitting the form gets the same response.
    let opens_now = v.form_value("opens_at").is_empty()
        || opens_at.is_some_and(|at| Some(at) <= rfc3339::parse(v.form_value("now")));
    if values.contains_key(MODE.0) && opens_now && v.form_value("draft") != "true" {
        errors.add("opens_at", text!(v, "console-admission-draw-needs-time"));
    }
    to_request(v, &mut values, &json!({ "opens_at": opens_at.map(rfc3339::format) }), errors);
    values
}

/// Rewrites `opening.mode` and `limit_by` in the JSON of a sale or the settings to the values that
/// the form's choices use.
pub(super) fn to_form(mut object: Value) -> Value {
    if let Some(randomness) = object["opening"]["randomness"].as_str().map(str::to_owned) {
        object["opening"]["mode"] = randomness.into();
    }
    let counts = |name: &str| Some(object["limit_by"].as_array()?.iter().any(|it| it == name));
    let choice = match counts("mailbox").zip(counts("claim")) {
        None => "default",
        Some((false, false)) => "account",
        Some((true, false)) => "mailbox",
        Some((false, true)) => "claim",
        Some((true, true)) => "mailbox-claim",
    };
    object["limit_by"] = choice.into();
    object
}

/// Converts the admission fields in `values` from form values to the API's format, and records invalid
/// ones in `errors`. The API needs the whole `opening` object, so any part of it that is missing from
/// `values` is taken from `current`, the existing values as returned by [`to_form`].
pub(super) fn to_request(
    v: &Visit,
    values: &mut Map<String, Value>,
    current: &Value,
    errors: &mut Errors,
) {
    if values.get(PACE.0).is_some_and(|pace| !pace.is_null()) {
        errors.check(PACE.0, form::count(v, v.form_value(PACE.0), ADMIT_PER_SECOND));
    }
    if let Some(limit_by) = values.get_mut(LIMIT_BY.0) {
        let choice = limit_by.as_str().filter(|choice| *choice != "default");
        *limit_by = json!(choice.map(|choice| choice.split('-').collect::<Vec<_>>()));
    }
    let mode = values.remove(MODE.0);
    let entries_open_at = values.remove(ENTRIES_OPEN_AT.0);
    let is_changed = mode.is_some() || entries_open_at.is_some();
    let mode = mode.as_ref().unwrap_or_else(|| MODE.of(current));
    let opening = if let Some(randomness @ ("beacon" | "local")) = mode.as_str() {
        let from = entries_open_at.as_ref().unwrap_or_else(|| ENTRIES_OPEN_AT.of(current));
        let opens_at = instant(values.get("opens_at").unwrap_or(&current["opens_at"]));
        if instant(from).zip(opens_at).is_some_and(|(from, opens_at)| from >= opens_at) {
            errors.add(ENTRIES_OPEN_AT.0, text!(v, "console-admission-entries-late"));
        }
        json!({ "mode": "draw", "randomness": randomness, "entries_open_at": from })
    } else {
        if entries_open_at.is_some_and(|at| !at.is_null()) {
            errors.add(ENTRIES_OPEN_AT.0, text!(v, "console-admission-entries-need-draw"));
        }
        json!({ "mode": "first_come" })
    };
    if is_changed {
        values.insert("opening".to_owned(), opening);
    }
}

fn instant(value: &Value) -> Option<Millis> {
    rfc3339::parse(value.as_str()?)
}
