//! The actions behind the staff console's buttons.
//!
//! A form that posts to `/console/PATH` calls the API operation with the same path, and the suffix
//! `/removal` stands for `DELETE`. If an operation has a second form, that form's path has one more
//! segment, such as `/correction`. If a form for a sale or product has a `variant` field, its value
//! replaces the id in the path, so the action applies to that variant.

mod list;

use firstcome_api_types::api_key::NewApiKeyBody;
use firstcome_api_types::audit::UserRevealBody;
use firstcome_api_types::operation::Operation;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::webhook::WebhookWithSecret;
use firstcome_i18n::{Locale, text};
use maud::{Html, html};
use serde::Deserialize as _;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use self::list::{Action, action};
use super::delivery::deliveries;
use super::field::{self, Field};
use super::parts::{dialog, or_dash, table, titled};
use super::{conflict, pictures};
use crate::error::PageError;
use crate::form;
use crate::page::Page;
use crate::visit::Visit;

/// Returns the API operation of the console action at `path`, with its required and optional
/// fields. Returns `None` for an unknown action.
pub(super) fn fields(path: &str) -> Option<(&'static Operation, Vec<Field>)> {
    action(Locale::ENGLISH, path).map(|it| (it.operation, [it.required, it.optional].concat()))
}

/// Renders the button of the console action at `path`, or nothing if the action is unavailable. An
/// action with inputs or a note opens a dialog.
pub(super) fn button(v: &Visit, path: &str) -> Html {
    button_with(v, path, v.path(), &html! {})
}

/// Renders the button of the console action at `path`, with the extra inputs `given`. After the action
/// has run, the browser is redirected to `next`.
pub(super) fn button_with(v: &Visit, path: &str, next: &str, given: &Html) -> Html {
    render(v, path, next, given, &Value::Null)
}

/// Renders the button of a console action, with its fields prefilled from `values`. After the action has
/// run, the browser is redirected to `next`.
pub(super) fn button_filled(v: &Visit, path: &str, next: &str, values: &Value) -> Html {
    render(v, path, next, &html! {}, values)
}

/// Renders the form of the action that posts to `path`, or nothing if the visitor may not use it.
/// `next` is the page to return to, `given` holds extra inputs, and `values` the initial values.
/// Prices are in the `currency` of `values`, or else in the shop's. Panics if the action is
/// unknown.
pub(super) fn render(v: &Visit, path: &str, next: &str, given: &Html, values: &Value) -> Html {
    action(v.locale, path).expect("pages offer listed actions").button(v, path, next, given, values)
}

/// Renders the form of the console action at `path` like [`render`], but with the given label and note
/// instead of the action's own.
pub(super) fn render_as(
    v: &Visit,
    (label, note): (String, String),
    path: &str,
    next: &str,
    given: &Html,
    values: &Value,
) -> Html {
    let usual = action(v.locale, path).expect("pages offer listed actions");
    Action { label, note: Some(note), ..usual }.button(v, path, next, given, values)
}

/// Renders the form of the console action at `path`, without the button that normally opens it.
/// `given` is extra markup, and `values` prefills the inputs. Panics for an unknown action.
pub(super) fn unfolded(v: &Visit, path: &str, next: &str, given: &Html, values: &Value) -> Html {
    action(v.locale, path).expect("pages offer listed actions").form(v, path, next, given, values)
}

impl Action {
    fn button(&self, v: &Visit, path: &str, next: &str, given: &Html, values: &Value) -> Html {
        if !self.is_offered(v) {
            return html! {};
        }
        let form = self.form(v, path, next, given, values);
        if self.has_dialog() { dialog(v, path, &self.label, &form) } else { form }
    }

    /// Checks whether the visitor's role may use the action's operation, and the cluster's feature
    /// level supports the operation and all its required fields.
    fn is_offered(&self, v: &Visit) -> bool {
        let has = |field: &Field| v.shop.offers_field(self.operation, field.0);
        v.may(self.operation) && self.required.iter().all(has)
    }

    /// Returns the action's optional fields that the cluster's feature level supports.
    fn optional_offered(&self, v: &Visit) -> impl Iterator<Item = &Field> {
        self.optional.iter().filter(|field| v.shop.offers_field(self.operation, field.0))
    }

    const fn has_dialog(&self) -> bool {
        self.note.is_some() || !self.required.is_empty() || !self.optional.is_empty()
    }

    /// Renders the submitted form again with the values that the user entered. `seen` is the markup of
    /// hidden fields that say which version of the order the user is looking at.
    fn as_typed(&self, v: &Visit, path: &str, seen: &Html) -> Html {
        let given = html! {
            (seen)
            @for name in ["parent_id", "product_id", "currency", "variant", "outcome", "from", "to"] {
                @if let Some(value) = v.form().get(name) { (form::hidden(name, value)) }
            }
        };
        self.form(v, path, &v.next(), &given, &json!(v.form()))
    }

    fn form(&self, v: &Visit, path: &str, next: &str, given: &Html, values: &Value) -> Html {
        let currency = values["currency"].as_str().or(v.shop.details.currency.as_deref());
        let input = |field: &Field, is_required| {
            let text = values[field.name()].as_str().unwrap_or_default();
            field.input_in(v, text, is_required, currency)
        };
        let encoding = (path == "products").then_some(pictures::ENCODING);
        html! {
            form method="post" action={ "/console/" (path) } enctype=[encoding] {
                (form::key()) (form::hidden("next", next))
                @if let Some(note) = &self.note { p.hint { (note) } }
                div.fields {
                    (given)
                    @for field in self.required { (input(field, true)) }
                    @for field in self.optional_offered(v) { (input(field, false)) }
                }
                button.quiet[!self.has_dialog()] { (self.label) }
            }
        }
    }
}

/// Shows the form of the action at `path` again with its errors, if it has inputs and corrected
/// values could succeed. Otherwise returns `error`.
pub(super) fn redisplay(v: &Visit, path: &str, error: PageError) -> Result<Page, PageError> {
    let action = action(v.locale, path).ok_or(PageError::NotFound)?;
    let has_inputs = !action.required.is_empty() || action.optional_offered(v).next().is_some();
    let problem = match error {
        PageError::Refused(problem) if has_inputs && problem.is_about_input() => problem,
        error => return Err(error),
    };
    let form = || action.as_typed(v, path, &conflict::still_seen(v));
    Ok(super::redisplay(v, &action.label, &problem, form))
}

/// Builds the page which says that the order changed while the form of the action at `path` was
/// open. It repeats the form with the entered values and the order's current version. Fails with
/// `NotFound` if `path` names no action.
pub(super) async fn after_conflict(v: &Visit, path: &str) -> Result<Page, PageError> {
    let action = action(v.locale, path).ok_or(PageError::NotFound)?;
    conflict::page(v, &action.label, |order| action.as_typed(v, path, &conflict::seen(order))).await
}

/// Converts the submitted form of the console action at `path` to an API request, sends it and
/// returns the response.
pub(super) async fn send<T: DeserializeOwned>(v: &Visit, path: &str) -> Result<T, PageError> {
    let currency = v.optional_form_value("currency").or_else(|| v.shop.details.currency.clone());
    let Action { operation, required, optional, .. } =
        action(v.locale, path).ok_or(PageError::NotFound)?;
    let mut body = field::entered(v, [required, optional].concat(), required, currency.as_deref())?;
    body.retain(|_, value| !value.is_null());
    let mut ids: Vec<_> = path.split('/').skip(1).step_by(2).collect();
    if let ([id], variant) = (&mut ids[..], v.form_value("variant"))
        && !variant.is_empty()
        && (path.starts_with("sales/") || path.starts_with("products/"))
    {
        *id = variant;
    }
    let is_bare = body.is_empty();
    let request =
        if is_bare { operation.request(&ids, None) } else { operation.with_fields(&ids, body) };
    v.submit(conflict::guarded(v, request)).await
}

/// Runs the console action at `path` with the submitted form, and redirects. Results that no other
/// page shows, such as a new secret, are displayed instead.
pub(super) async fn submit(v: &Visit, path: &str) -> Result<Page, PageError> {
    let done: Value = match send(v, path).await {
        Ok(done) => done,
        Err(error) if conflict::is_conflict(v, &error) => return after_conflict(v, path).await,
        Err(error) => return redisplay(v, path, error),
    };
    let key = NewApiKeyBody::deserialize(&done).map(|it| it.key);
    let secret = key.or_else(|_| WebhookWithSecret::deserialize(&done).map(|it| it.secret));
    let (title, body) = if let Ok(secret) = secret {
        let note = text!(v, "console-action-secret-note");
        (
            text!(v, "console-action-copy-this-secret-now"),
            html! { p { (note) } p.secret { code { (secret) } } },
        )
    } else if let Ok(UserRevealBody { name, email, phone, .. }) = UserRevealBody::deserialize(&done)
    {
        let row = [name, email, phone].map(or_dash);
        (text!(v, "console-action-personal-data"), table(v, ["name", "email", "phone"], [row]))
    } else if path.ends_with("/tests") {
        (text!(v, "console-action-test-event"), deliveries(v, serde_json::from_value(done).ok()))
    } else if (path.ends_with("/reinstatements") || path.ends_with("/transfers/late"))
        && let Ok(OrderBody { id, .. }) = OrderBody::deserialize(&done)
    {
        return Ok(Page::Redirect(format!("/console/orders/{id}")));
    } else {
        return Ok(Page::Redirect(v.next()));
    };
    Ok(titled(
        &title,
        &html! { (body) p { a.button href=(v.next()) { (text!(v, "console-action-done")) } } },
    ))
}
