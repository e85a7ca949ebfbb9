//! The form with which staff set or change an order's address.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::audit::RevealRequest;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderAddress;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::words::OrderAction;
use firstcome_i18n::text;
use maud::{Html, html};
use serde_json::{Value, json};

use super::confirmation::is_confirmed;
use super::field::Field;
use super::field::Kind::{Choice, Text};
use super::order_lookup::{load, path_of};
use super::parts::dialog;
use super::{choices, conflict, doubts, if_allowed, redisplay};
use crate::error::PageError;
use crate::form;
use crate::format::address_lines;
use crate::page::Page;
use crate::store::address_form::complete;
use crate::visit::Visit;

/// The fields of an address, and whether each is required in every country.
const FIELDS: [(Field, bool); 8] = [
    (Field("country", Choice(choices::countries)), false),
    (Field("recipient", Text), true),
    (Field("phone", Text), false),
    (Field("line1", Text), true),
    (Field("line2", Text), false),
    (Field("postcode", Text), false),
    (Field("city", Text), false),
    (Field("region", Text), false),
];

/// The path suffix of the form that changes the address of an undeliverable parcel.
const REDIRECT: &str = "/redirections";
/// The prefix of the hidden fields with the address that the form was rendered from.
const SHOWN: &str = "shown_";

/// Renders the button that opens the form for changing an order's address, prefilled with
/// `current` if that has been revealed.
pub(super) fn button(v: &Visit, order: &OrderBody, current: Option<&DeliveryAddress>) -> Html {
    let shown = json!(current);
    let values =
        current.map_or_else(|| json!({ "country": v.shop.home_country().code() }), |it| json!(it));
    let is_shipped = order.allows(&OrderAction::Redirect);
    let form = address_form(v, &path_of(order), is_shipped, &values, &seen(order, &shown));
    dialog(
        v,
        &order.id,
        &if is_shipped {
            text!(v, "console-address-redirect")
        } else {
            text!(v, "console-address-change")
        },
        &form,
    )
}

/// Renders hidden fields that record the order's version and, if staff were shown it, its address. They
/// are used to detect concurrent changes.
fn seen(order: &OrderBody, address: &Value) -> Html {
    html! {
        (conflict::seen(order))
        @for (Field(name, _), _) in FIELDS.iter().filter(|_| !address.is_null()) {
            (form::hidden(&format!("{SHOWN}{name}"), address[name].as_str().unwrap_or_default()))
        }
    }
}

/// Renders the form that changes an order's address, prefilled from `values`. `seen` holds the hidden
/// fields that detect concurrent changes. `is_shipped` is true if the form is for a parcel that was
/// already shipped and could not be delivered.
fn address_form(
    v: &Visit,
    order_path: &str,
    is_shipped: bool,
    values: &Value,
    seen: &Html,
) -> Html {
    html! {
        form method="post" action={ (order_path) (if is_shipped { REDIRECT } else { "/address" }) } {
            (form::key()) (form::hidden("next", order_path)) (seen)
            @if is_shipped { p.hint { (text!(v, "console-address-redirect-note")) } }
            @if values["recipient"].is_null() && !v.shop.details.show_customers { p.hint { (text!(v, "console-address-note")) } }
            div.fields {
                @for (field, is_required) in FIELDS {
                    (field.input(v, values[field.0].as_str().unwrap_or_default(), is_required || field.0 == "country"))
                }
            }
            button { (text!(v, "console-address-change")) }
        }
    }
}

/// Saves the submitted address of an order, or shows the form again after an error.
pub(super) async fn submit(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order_path = format!("/console/orders/{id}");
    if !is_confirmed(v) && complete(v).is_ok() {
        let order = load(v, id).await?;
        if let Some(doubt) =
            doubts::about_country(v, &order).filter(|_| !conflict::is_stale(v, &order))
        {
            return Ok(doubts::page(v, &order, &[doubt]));
        }
    }
    match replace(v, id).await {
        Ok(_) => Ok(Page::Redirect(order_path)),
        Err(error) if conflict::is_conflict(v, &error) => after_conflict(v, id).await,
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            let shown = v.form().iter().filter(|(name, _)| name.starts_with(SHOWN));
            let seen = html! { (conflict::still_seen(v)) @for (name, value) in shown { (form::hidden(name, value)) } };
            let form = || address_form(v, &order_path, is_redirect(v), &json!(v.form()), &seen);
            Ok(redisplay(v, &text!(v, "console-address-change"), &problem, form))
        }
        Err(error) => Err(error),
    }
}

/// Shows the address form again because the order changed while the form was open. Fields that staff
/// edited keep their input and the others get the current values, so that correcting a phone number does
/// not undo the buyer's change of street.
///
/// Reading the current address is audited, so it is fetched only if the form had displayed the address.
/// If it is not fetched, or the visitor may not read it, all fields keep their submitted values.
async fn after_conflict(v: &Visit, id: &str) -> Result<Page, PageError> {
    let shown = |name: &str| v.form().get(&format!("{SHOWN}{name}"));
    let mut current = None;
    // Reveal the current address only if the form showed it. Otherwise staff typed a whole new one.
    if shown("recipient").is_some() {
        let reason = RevealRequest { reason: text!(v, "console-address-conflict-reason") };
        current = if_allowed(v, op::reveal_order(id, &reason)).await?.and_then(|it| it.address);
    }
    let now = json!(current);
    let mut values = json!(v.form());
    for (Field(name, _), _) in FIELDS {
        if current.is_some() && shown(name).is_some_and(|it| it.trim() == v.form_value(name)) {
            values[name] = now[name].clone();
        }
    }
    let form = |order: &OrderBody| {
        html! {
            @if let Some(address) = &current { div.customer { (address_lines(v, address)) } }
            (address_form(v, &path_of(order), is_redirect(v), &values, &seen(order, &now)))
        }
    };
    conflict::page(v, &text!(v, "console-address-change"), form).await
}

/// Sets the order's address from the submitted form, and returns the updated order.
async fn replace(v: &Visit, id: &str) -> Result<OrderBody, PageError> {
    let address = OrderAddress { address_id: None, address: Some(complete(v)?) };
    let set = if is_redirect(v) { op::redirect_order } else { op::set_any_order_address };
    v.send(conflict::guarded(v, v.keyed(set(id, &address)))).await
}

/// Checks whether the submitted form is the one for an undeliverable parcel.
fn is_redirect(v: &Visit) -> bool {
    v.path().ends_with(REDIRECT)
}
