//! The input of a field, with its label and its hint.

use firstcome_i18n::text;
use firstcome_input::flag;
use maud::{Html, html};

use super::{Field, Kind, scopes};
use crate::console::{decimal, local_time};
use crate::form;
use crate::visit::Visit;
use crate::words::{lookup, word};

impl Field {
    /// Renders the field's labelled input, prefilled with `text`.
    pub(in crate::console) fn input(self, v: &Visit, text: &str, is_required: bool) -> Html {
        self.input_in(v, text, is_required, v.shop.details.currency.as_deref())
    }

    /// Renders the field's labelled input, with prices in the given currency.
    pub(in crate::console) fn input_in(
        self,
        v: &Visit,
        text: &str,
        is_required: bool,
        currency: Option<&str>,
    ) -> Html {
        let name = self.name();
        let label = word(v, self.0);
        let hint = match self.1 {
            Kind::Price if currency.is_none() => Some(text!(v, "console-price-no-currency")),
            _ if name == "admit_per_second" => Some(pace_hint(v)),
            _ => lookup(v, &format!("hint.{}", self.0)),
        };
        let hint_id = hint.is_some().then(|| format!("hint-{name}"));
        let invalid = form::is_invalid(v, name);
        let is_required = is_required || matches!(self.1, Kind::Question);
        let keyboard = match self.1 {
            Kind::Percent => Some("decimal"),
            Kind::Price | Kind::Amount if currency.is_some() => Some("decimal"),
            // A phone's numeric keypad has no minus sign, so do not request it for `delta`, which may be
            // negative.
            Kind::Number | Kind::NumberOr(_) if name != "delta" && !self.is_duration() => {
                Some("numeric")
            }
            _ => None,
        };
        let input = |kind: &str, text: &str, example: Option<&str>| {
            html! {
                input type=(kind) name=(name) value=(text) placeholder=[example] autocomplete="off"
                    step=[matches!(self.1, Kind::Time).then_some("any")] inputmode=[keyboard]
                    aria-describedby=[hint_id.as_deref()] aria-invalid=[invalid] required[is_required];
            }
        };
        let chosen = match (self.1, flag::read(text)) {
            (Kind::Flag | Kind::Question, Ok(flag)) => flag.to_string(),
            _ => text.to_owned(),
        };
        let select = |choices: Vec<(String, String)>| {
            html! {
                select name=(name) aria-describedby=[hint_id.as_deref()] aria-invalid=[invalid] required[is_required] {
                    @for (value, label) in &choices { option value=(value) selected[*value == chosen] { (label) } }
                }
            }
        };
        let words =
            |words: &[&str]| words.iter().map(|it| ((*it).to_owned(), word(v, it))).collect();
        let control = match self.1 {
            Kind::Number if self.is_duration() => {
                input("text", text, Some(&v.locale.span(30 * 60)))
            }
            Kind::Text
            | Kind::Number
            | Kind::Words
            | Kind::VariantOptions
            | Kind::Price
            | Kind::Amount => input("text", text, None),
            Kind::TextOr(default) => input("text", text, Some(default(v))),
            Kind::Percent => {
                let of_shop =
                    v.shop.details.tax_basis_points.map(u64::from).map(decimal::percent_text);
                input("text", text, of_shop.as_deref())
            }
            Kind::Password => {
                html! { input type="password" name=(name) autocomplete="current-password" aria-invalid=[invalid] required; }
            }
            Kind::NumberOr(empty) => input("text", text, Some(&word(v, empty))),
            Kind::Date => input("date", text, None),
            Kind::Time => input("datetime-local", &local_time::input_text(v, text), None),
            Kind::Paragraphs | Kind::Codes | Kind::Links => {
                html! { textarea name=(name) rows="3" aria-describedby=[hint_id.as_deref()] aria-invalid=[invalid] required[is_required] { (text) } }
            }
            Kind::Flag => select(words(&["false", "true"])),
            Kind::Question => select(with_blank(words(&["true", "false"]), "")),
            Kind::OneOf(names) => select(words(names)),
            Kind::Pick(values) => {
                let labelled = |it: &&str| match *it {
                    "" => (String::new(), "–".to_owned()),
                    it => (it.to_owned(), word(v, format!("{name}.{it}"))),
                };
                select(values.iter().map(labelled).collect())
            }
            Kind::Choice(list) => select(with_blank(list(v), text)),
            Kind::Pictures(kind) => return kind.input(v, name, &label, text),
            Kind::Scopes => return scope_boxes(v, &label),
            Kind::Given | Kind::Fixed(_) => return html! {},
        };
        let unit = match self.1 {
            Kind::Price | Kind::Amount => currency,
            Kind::Percent => Some("%"),
            Kind::Time => Some(v.shop.zone.name()),
            _ => None,
        };
        html! {
            div.field {
                label { span { (label) @if let Some(unit) = unit { " (" (unit) ")" } } (control) (form::error(v, name)) }
                @if let Some(hint) = &hint { small id=[hint_id.as_deref()] { (hint) } }
                @if matches!(self.1, Kind::Time) { (local_time::question(v, name, text)) }
            }
        }
    }
}

/// Returns the hint for the field that limits buyers admitted per second, with a suggested rate
/// that the payment providers can keep up with.
fn pace_hint(v: &Visit) -> String {
    let proposal = v.shop.provider_limit.map(|limit| limit.proposal(v.locale));
    let proposal = proposal.unwrap_or_else(|| text!(v, "console-pace-no-limit"));
    format!("{} {proposal}", word(v, "hint.admit_per_second"))
}

/// Adds a blank choice to a drop-down's options, and the current value if it is not among them.
fn with_blank(list: Vec<(String, String)>, current: &str) -> Vec<(String, String)> {
    let mut all = vec![(String::new(), "–".to_owned())];
    all.extend(list);
    if all.iter().all(|(value, _)| value != current) {
        all.push((current.to_owned(), current.to_owned()));
    }
    all
}

fn scope_boxes(v: &Visit, label: &str) -> Html {
    html! {
        fieldset.scopes { legend { (label) }
            @for scope in scopes() { label.check {
                input type="checkbox" name=(scope) checked[v.form().contains_key(scope)];
                code { (scope) }
            } }
            (form::error(v, "scopes"))
        }
    }
}
