//! The form with which staff set or change an order's address.

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderAddress;
use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use maud::{Markup, html};
use serde_json::{Value, json};

use super::field::Field;
use super::field::Kind::{Choice, Text};
use super::order_lookup::path_of;
use super::{choices, redisplay, unfolding};
use crate::error::PageError;
use crate::form;
use crate::page::Page;
use crate::store::address_form::complete;
use crate::visit::Visit;

/// The fields of an address, and whether each is required in every country.
const FIELDS: [(Field, bool); 8] = [
    (Field("country", Choice(choices::countries)), false),
    (Field("recipient", Text), true),
    (Field("phone", Text), true),
    (Field("line1", Text), true),
    (Field("line2", Text), false),
    (Field("postcode", Text), false),
    (Field("city", Text), false),
    (Field("region", Text), false),
];

/// The button. Its form starts from the current address, if that has been revealed.
pub(super) fn button(v: &Visit, order: &OrderBody, current: Option<&DeliveryAddress>) -> Markup {
    let values =
        current.map_or_else(|| json!({ "country": v.shop.home_country().code() }), |it| json!(it));
    unfolding(&text!(v, "console-address-change"), &address_form(v, &path_of(order), &values))
}

fn address_form(v: &Visit, order_path: &str, values: &Value) -> Markup {
    html! {
        form method="post" action={ (order_path) "/address" } {
            (form::hidden("next", order_path))
            @if values["recipient"].is_null() && !v.shop.details.show_customers { p.hint { (text!(v, "console-address-note")) } }
            div.fields { @for (field, is_required) in FIELDS {
                (field.input(v, values[field.0].as_str().unwrap_or_default(), is_required || field.0 == "country"))
            } }
            button { (text!(v, "console-address-change")) }
        }
    }
}

pub(super) async fn submit(v: &Visit, id: &str) -> Result<Page, PageError> {
    let order_path = format!("/console/orders/{id}");
    match replace(v, id).await {
        Ok(_) => Ok(Page::Redirect(order_path)),
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            let form = || address_form(v, &order_path, &json!(v.form()));
            Ok(redisplay(v, &text!(v, "console-address-change"), &problem, form))
        }
        Err(error) => Err(error),
    }
}

async fn replace(v: &Visit, id: &str) -> Result<OrderBody, PageError> {
    let address = OrderAddress { address_id: None, address: Some(complete(v)?) };
    v.send(op::set_any_order_address(id, &address)).await
}
