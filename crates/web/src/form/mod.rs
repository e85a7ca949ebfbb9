//! Form controls and their error messages.
//!
//! A rejected form is shown again with the submitted values. [`Visit::mark`] first records the errors,
//! so that each input can show its own; [`problem_alert`] lists them all above the form.
//!
//! Inputs are plain text fields, with a hint for which on-screen keyboard to show. With `type=number`,
//! `type=email`, `pattern` or `maxlength`, the browser would reject or truncate values that the server's
//! parsers accept.

mod read;

use firstcome_api_types::code::Code;
use firstcome_i18n::text;
use maud::{Html, html};

pub(super) use self::read::{Errors, clean, count, flag, hidden_number, invalid};
use crate::field_error::Place;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::lookup;

/// Renders a hidden field with a new idempotency key, so that the form takes effect only once, however
/// often it is submitted.
pub(super) fn key() -> Html {
    hidden("key", &new_key())
}

pub(super) fn new_key() -> String {
    format!("{:032x}", rand::random::<u128>())
}

pub(super) fn hidden(name: &str, value: &str) -> Html {
    html! { input type="hidden" name=(name) value=(value); }
}

/// Renders a required input with its label and errors. `kind` is `text`, `password`, `tel`, `email`
/// or `numeric`, and `complete` is the `autocomplete` attribute.
pub(super) fn field(
    v: &Visit,
    label: &str,
    name: &str,
    kind: &str,
    value: &str,
    complete: &str,
) -> Html {
    let keyboard = Some(kind).filter(|kind| matches!(*kind, "email" | "numeric"));
    let is_verbatim = keyboard.is_some() || complete == "one-time-code";
    html! {
        label { (label)
            input type=(if keyboard.is_some() { "text" } else { kind }) name=(name) value=(value)
                inputmode=[keyboard] autocomplete=(complete) autocapitalize=[is_verbatim.then_some("none")]
                spellcheck=[is_verbatim.then_some("false")] aria-invalid=[is_invalid(v, name)]
                autofocus[name == "code"] required;
            (error(v, name))
        }
    }
}

/// Renders the field for a phone number, which may stay empty.
pub(super) fn phone(v: &Visit, value: &str, is_required: bool) -> Html {
    html! {
        label {
            (text!(v, "common-phone")) @if !is_required { span.optional { " " (text!(v, "address-optional")) } }
            input type="tel" name="phone" value=(value) autocomplete="tel" required[is_required] aria-invalid=[is_invalid(v, "phone")];
            (error(v, "phone"))
        }
    }
}

/// Renders an unlabelled input for a whole number, followed by its error messages.
pub(super) fn count_input(v: &Visit, name: &str, value: &str) -> Html {
    html! {
        input name=(name) value=(value) inputmode="numeric" placeholder=" " autocomplete="off"
            aria-invalid=[is_invalid(v, name)];
        (error(v, name))
    }
}

/// Returns an input's `aria-invalid` value: `true` if it has an error, and otherwise `None`.
pub(super) fn is_invalid(v: &Visit, name: &str) -> Option<&'static str> {
    v.errors_of(name).next().map(|_| "true")
}

/// Renders the error messages of the input `name`. Place them in its label, after the input.
pub(super) fn error(v: &Visit, name: &str) -> Html {
    html! { @for why in v.errors_of(name) { small.error data-field=(name) { (why) } } }
}

/// Renders a problem's field errors as a list, each with its field's label.
pub(super) fn errors(v: &Visit, problem: &Problem) -> Html {
    html! {
        @if !problem.errors.is_empty() {
            ul.errors { @for error in &problem.errors {
                li { @if let Some(label) = label(v, &error.pointer) { strong { (label) } ": " } (error.detail) }
            } }
        }
    }
}

/// Renders the alert that explains why a form was refused, or nothing without a `problem`.
pub(super) fn problem_alert(v: &Visit, problem: Option<&Problem>) -> Html {
    html! {
        @if let Some(problem) = problem {
            div.refused role="alert" data-code=(problem.code) {
                strong { (problem.title) }
                @if let (Some(detail), []) = (&problem.detail, &*problem.errors) { p { (detail) } }
                (errors(v, problem))
            }
        }
    }
}

/// Renders a link to the order that a refusal names, and one to the buyer's orders if they have
/// reached a purchase limit or have too many unpaid orders. Otherwise renders nothing.
pub(super) fn related_orders(v: &Visit, problem: &Problem) -> Html {
    let orders = format!("{}/orders", v.home().trim_end_matches('/'));
    html! {
        @if let Some(id) = &problem.order_id {
            p { a.button href={ (orders) "/" (id) } { (text!(v, "error-go-to-this-order")) } }
        }
        @if matches!(problem.code, Code::LimitReached | Code::TooManyPendingOrders) && v.home() == "/" {
            p { a.button href=(orders) { (text!(v, "common-my-orders")) } }
        }
    }
}

/// Returns the translated label of the field that an error's JSON `pointer` names, with its row
/// number if it has one. Returns `None` for a field without a label, such as a hidden one.
fn label(v: &Visit, pointer: &str) -> Option<String> {
    let Place { field, row } = Place::of(pointer);
    let label = match (v.home(), field.as_str()) {
        ("/", "line1") => text!(v, "account-street-and-number"),
        ("/", "line2") => text!(v, "account-apartment-floor"),
        (_, "quantity") => text!(v, "common-quantity"),
        (_, "to") if v.path().ends_with("/exchanges") => text!(v, "console-exchange-for"),
        (_, "to") => text!(v, "checklist-test-to"),
        (_, "sale_id") => text!(v, "console-export-sale"),
        _ => lookup(v, &field)?,
    };
    Some(match row {
        Some(row) => format!("{label} {}", u32::from(row) + 1),
        None => label,
    })
}
