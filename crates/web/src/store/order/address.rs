//! The address of an order: entered while the units are held, and correctable until it is shipped.

use firstcome_api_types::address::{AddressBody, DeliveryAddress};
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::order::{OrderAddress, OrderBody};
use firstcome_api_types::user::UserBody;
use firstcome_api_types::words::OrderAction;
use firstcome_domain::value::ADDRESSES_MAX;
use firstcome_i18n::text;
use maud::{Html, html};
use xxhash_rust::xxh3::xxh3_64;

use super::elsewhere;
use super::{has_parcel, is_unshipped, load, page, progress};
use crate::error::PageError;
use crate::form::{hidden, problem_alert};
use crate::format::address_lines;
use crate::page::Page;
use crate::problem::Problem;
use crate::store::{address_form, buy, shipping};
use crate::visit::Visit;
use crate::{form, url};

/// The hidden field with the version of the order that the buyer saw.
const SEEN_VERSION: &str = "seen_version";
/// The name of the hidden form field with a hash of the address that the buyer saw. If the order has
/// changed by the time the form is submitted, the hash tells whether its address has changed.
const SEEN_ADDRESS: &str = "seen_address";

/// Hashes the order's address, so that a form can detect that it has changed.
fn fingerprint(order: &OrderBody) -> String {
    format!("{:x}", xxh3_64(serde_json::json!(order.address).to_string().as_bytes()))
}

/// Renders the order's address, and the forms that change it. `refusal` is why this request's form
/// was refused.
pub(super) async fn section(
    v: &Visit,
    order: &OrderBody,
    refusal: Option<&Problem>,
) -> Result<Html, PageError> {
    let is_changeable = has_parcel(order)
        && order.allows(&OrderAction::SetAddress)
        && !elsewhere::is_closing(order);
    let current = order.address.as_ref().filter(|_| has_parcel(order));
    let forms = if is_changeable {
        let saved = v.send(op::list_addresses().local()).await?;
        let is_first = order.address.is_none();
        let user = if is_first { v.send(op::get_me().local()).await.ok() } else { None };
        Some(forms(v, order, user.as_ref(), &saved.data, refusal))
    } else {
        None
    };
    Ok(html! {
        @if current.is_some() || is_changeable { h2 #address.hidden[order.address_required] { (text!(v, "order-delivery-address")) } }
        @match refusal.map(|problem| problem.code) {
            Some(Code::WrongStatus) => p.refused role="alert" { (text!(v, "order-address-too-late")) },
            Some(Code::VersionMismatch) if !is_unshipped(order) => p.refused role="alert" { (text!(v, "order-address-too-late")) },
            Some(Code::VersionMismatch) => p.refused role="alert" data-code="version_mismatch" {
                @if v.form_value(SEEN_ADDRESS) == fingerprint(order) { (text!(v, "order-changed-meanwhile")) }
                @else { (text!(v, "order-address-changed-meanwhile")) }
            },
            Some(Code::PriceChanged) => p.refused role="alert" { (text!(v, "order-address-other-fee")) },
            Some(Code::CountryNotServed) => p.refused role="alert" data-code="country_not_served" {
                @match v.optional_form_value("country") {
                    Some(country) => (shipping::not_served_text(v, &country)),
                    None => (text!(v, "error-country-not-served")),
                }
            },
            _ => (problem_alert(v, refusal)),
        }
        @if let Some(address) = current { (address_lines(v, address)) }
        @if let Some(forms) = forms {
            @if current.is_none() { (forms) }
            @else {
                details open[refusal.is_some()] { summary { (text!(v, "order-change-address")) } (forms) }
            }
        }
    })
}

/// Renders the forms that set an order's delivery address: one to type it in, and a button for each
/// other saved address.
fn forms(
    v: &Visit,
    order: &OrderBody,
    user: Option<&UserBody>,
    saved: &[AddressBody],
    refusal: Option<&Problem>,
) -> Html {
    let was_refused = refusal.is_some();
    let was_typed = was_refused && v.form_value("address_id").is_empty();
    let current = order.address.clone().filter(|_| !was_typed);
    let shown = current.unwrap_or_else(|| address_form::entered(v, user));
    let is_checked =
        if was_typed { form::flag(v, "save") == Ok(Some(true)) } else { saved.is_empty() };
    let is_current = |it: &DeliveryAddress| order.address.as_ref() == Some(it);
    let (served, unserved): (Vec<_>, Vec<_>) =
        saved.iter().partition(|it| v.shop.serves(buy::country_of(v, it)));
    let others = served.iter().map(|it| (&it.id, it.to_delivery_address()));
    let others: Vec<_> = others.filter(|(_, address)| !is_current(address)).collect();
    let back = url::order(&order.id);
    // The hidden fields detect concurrent changes to the order. If the form is shown again after invalid
    // input, keep their submitted values. After a version conflict, use the current values, because the
    // buyer now sees the current order.
    let is_unchanged = refusal.is_some_and(|it| it.code != Code::VersionMismatch);
    let seen = html! {
        @for (name, now) in [(SEEN_VERSION, order.version.to_string()), (SEEN_ADDRESS, fingerprint(order))] {
            (hidden(name, v.form().get(name).filter(|_| is_unchanged).unwrap_or(&now)))
        }
    };
    html! {
        @if let Some(default) = unserved.iter().find(|it| it.is_default && order.address_required && !was_refused) {
            p.refused data-code="country_not_served" { (shipping::not_served_text(v, buy::country_of(v, default))) }
        }
        form.address method="post" action={ (back) "/address" } {
            (form::key()) (hidden("next", &back)) (seen)
            (address_form::fields(v, &shown, Some(&order.total.currency)))
            @if saved.len() < ADDRESSES_MAX {
                label.choice {
                    input type="checkbox" name="save" value="true" checked[is_checked];
                    (text!(v, "order-save-address"))
                }
            }
            button.big {
                @if !order.address_required { (text!(v, "account-save-address")) }
                @else if progress::is_free(v, order) { (text!(v, "checkout-continue")) }
                @else { (text!(v, "order-to-payment")) }
            }
        }
        @if !others.is_empty() {
            p.hint { (text!(v, "order-saved-addresses")) }
            ul.rows {
                @for (id, address) in &others {
                    li {
                        (address_lines(v, address))
                        form method="post" action={ (back) "/address" } {
                            (form::key()) (hidden("next", &back)) (hidden("address_id", id)) (seen)
                            button.quiet { (text!(v, "order-use-address")) }
                        }
                    }
                }
            }
        }
    }
}

/// Sets the order's delivery address to a saved address, or to the one that the buyer typed.
pub(in crate::store) async fn set(v: &Visit, id: &str) -> Result<Page, PageError> {
    match send(v, id).await {
        Ok(()) => Ok(Page::Redirect(url::order(id))),
        Err(PageError::Refused(problem)) if matches!(problem.status, 404 | 409 | 412 | 422) => {
            v.mark(&problem);
            page(v, &load(v, id).await?, Some(&problem)).await
        }
        Err(error) => Err(error),
    }
}

async fn send(v: &Visit, id: &str) -> Result<(), PageError> {
    let saves = form::flag(v, "save").map_err(|why| form::invalid(v, "save", why))?;
    let address_id = v.optional_form_value("address_id");
    let address = address_id.is_none().then(|| address_form::confirmed(v)).transpose()?;
    let body = OrderAddress { address_id, address };
    let seen = v.optional_form_value(SEEN_VERSION).map(|it| format!("\"{it}\""));
    v.submit(seen.into_iter().fold(op::set_order_address(id, &body), Request::if_match)).await?;
    if let Some(address) = body.address {
        address_form::fill_account(v, &address).await;
        // If saving the address to the buyer's account fails, just log the failure. The order already
        // has the address, and the buyer has limited time to finish the checkout.
        if saves == Some(true) && v.submit(op::add_address(&address)).await.is_err() {
            tracing::debug!("the address of an order was not saved to its account");
        }
    }
    Ok(())
}
