//! The buyer's own name and phone number. An account that was created by signing in with a mailed code
//! starts without either.

use firstcome_api_types::me::ProfileChange;
use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_i18n::text;
use http::Method;
use maud::{Html, html};

use crate::auth::{form_page, redisplay};
use crate::error::PageError;
use crate::form::{field, hidden, phone};
use crate::order_lines::{has_parcel, units_of};
use crate::page::Page;
use crate::problem::Problem;
use crate::url;
use crate::visit::Visit;

const PATH: &str = "/account/name";

/// Shows the form for the buyer's name and phone number. On POST, saves them and redirects to the
/// `next` page or the account, or shows the form again with the refusal. An empty phone field
/// removes the number, and an absent one keeps it.
pub(super) async fn change(v: &Visit) -> Result<Page, PageError> {
    let user = v.send(op::get_me()).await?;
    let back = Some(v.next()).filter(|it| it != "/").unwrap_or_else(|| "/account".to_owned());
    let typed = |name: &str, stored: &Option<String>| {
        v.form().get(name).or(stored.as_ref()).cloned().unwrap_or_default()
    };
    let page = |problem: Option<&Problem>| {
        let phone = phone(v, &typed("phone", &user.phone), false);
        let content = html! { (form(v, &typed("name", &user.name), &back, &phone)) p { a href=(back) { (text!(v, "error-back")) } } };
        form_page(v, &text!(v, "account-change-name"), problem, &content)
    };
    if v.method() != Method::POST {
        return Ok(page(None));
    }
    let change = ProfileChange {
        name: Some(v.form_value("name").to_owned()),
        // An empty phone field removes the phone number. The form on an order's page has no phone field.
        phone: v.form().contains_key("phone").then(|| v.optional_form_value("phone")),
        language: None,
    };
    match v.send(op::update_me(&change)).await {
        Ok(_) => Ok(Page::Redirect(back)),
        Err(error) => redisplay(v, error, |problem| page(Some(problem))),
    }
}

/// Renders the form for the buyer's name, with the extra fields in `more`.
fn form(v: &Visit, name: &str, next: &str, more: &Html) -> Html {
    html! {
        form method="post" action=(PATH) {
            (hidden("next", next))
            (field(v, &text!(v, "account-your-name"), "name", "text", name, "name"))
            (more)
            button { (text!(v, "account-save-name")) }
        }
    }
}

/// Returns whether to ask the buyer for their name. That is the case if the account has an e-mail
/// address but no name, and the order has no parcel, only items such as tickets that have yet to be
/// handed over.
pub(super) async fn is_lacking(v: &Visit, order: &OrderBody) -> bool {
    let has_ticket =
        order.lines.iter().zip(units_of(order)).any(|(line, units)| line.no_shipping && units > 0);
    if !has_ticket || order.handed_over || has_parcel(order) {
        return false;
    }
    let user = v.send(op::get_me()).await;
    user.is_ok_and(|it| it.name.is_none() && it.email.is_some())
}

/// Returns whether a buyer without a name must enter one before committing to the order. That is the
/// case if they have not committed yet (`reservation`) and the order has an item to pick up.
pub(super) fn comes_first(order: &OrderBody) -> bool {
    order.reservation && order.lines.iter().any(|line| line.pickup_instructions.is_some())
}

/// Renders the form that asks for the buyer's name on an order's page. `is_step` means that the checkout
/// cannot continue without the name.
pub(super) fn request(v: &Visit, order: &OrderBody, is_step: bool) -> Html {
    let back = url::order(&order.id);
    if !is_step {
        return html! { div.waiting #name { p { (text!(v, "order-name-wanted")) } (form(v, "", &back, &html! {})) } };
    }
    html! {
        form #name method="post" action=(PATH) {
            (hidden("next", &back))
            (field(v, &text!(v, "order-name-for-pick-up"), "name", "text", "", "name"))
            button.big { (text!(v, "checkout-continue")) }
        }
    }
}
