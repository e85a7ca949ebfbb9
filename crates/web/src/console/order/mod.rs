//! The order page for staff: goods and money on the left, and the customer on the right.

mod facts;
mod steps;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::audit::{OrderCustomerBody, OrderRevealBody};
use firstcome_api_types::op;
use firstcome_api_types::order::{OrderBody, StaffNote};
use firstcome_api_types::payment::ExternalBody;
use firstcome_api_types::words::{LinkState, OrderAction, OrderStatus};
use firstcome_i18n::text;
use maud::{Html, html};

use super::field::{Field, Kind};
use super::order_lookup::{load, path_of};
use super::parts::{Head, Titles, card, dialog};
use super::{action, attention, conflict, customers, history, order_rows, payments, redisplay};
use crate::error::PageError;
use crate::form;
use crate::format::{address_lines, money, time};
use crate::order_lines::has_parcel;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// Shows the console page of the order whose id or number is `name`, with its history and actions.
/// `revealed` holds the address if staff have just asked to see it.
pub(super) async fn show(
    v: &Visit,
    name: &str,
    revealed: Option<OrderRevealBody>,
) -> Result<Page, PageError> {
    let order = load(v, name).await?;
    let history = history::of(v, &order).await?;
    let money_facts = payments::of(v, &order).await?;
    let linked = [&order.reinstates, &order.reinstated_as].into_iter().flatten();
    let titles = Titles::of(v, linked.map(String::as_str).collect()).await;
    // If staff have just revealed the address, do not fetch the customer as well: the audit log already
    // has an entry for that reveal, with their reason.
    let unrevealed = if revealed.is_some() { &[] } else { std::slice::from_ref(&order) };
    let (customers, notice) = customers::of(v, unrevealed).await?;
    let customer = customers.first();
    let address = revealed.as_ref().map(|it| &it.address).or(customer.map(|it| &it.address));
    let body = html! {
        div.columns {
            div {
                section.box aria-label=(word(v, "items")) { (facts::goods(v, &order)) }
                (notices(v, &order, &titles))
                (attention::notices(v, &order))
                section.box aria-label=(word(v, "payment")) { (facts::sums(v, &order)) }
                (money_facts)
                (attention::withdrawals(v, &order))
            }
            div {
                (card(&word(v, "customer"), &html! { (notice) (customer_box(v, &order, customer, address.map(Option::as_ref))) }))
                (card(&word(v, "note"), &note_box(v, &order)))
                (card(&word(v, "details"), &facts::details(v, &order, &titles)))
            }
            (history)
        }
    };
    let title = text!(v, "console-order-title", number = order.name());
    let (main, menu) = steps::render(v, &order, address.and_then(Option::as_ref));
    let facts =
        html! { p.facts { span { (order_rows::marks(v, &order)) } (time(v, &order.placed_at)) } };
    Ok(Head { facts, main, menu, ..Head::new(&title) }.page(v, &body))
}

/// Submits the audited request to reveal an order's address, and shows the order's page with it.
pub(super) async fn reveal(v: &Visit, id: &str) -> Result<Page, PageError> {
    let path = format!("orders/{id}/reveals");
    match action::send(v, &path).await {
        Ok(revealed) => show(v, id, Some(revealed)).await,
        Err(error) => action::redisplay(v, &path, error),
    }
}

/// Checks whether the external shop that handles checkout has put an order on hold, because it was paid
/// late or for a different total. That shop then reports the order as open.
fn is_held_back(it: &ExternalBody) -> bool {
    it.state == LinkState::Open && (it.paid_late || it.total_differs)
}

/// Renders informational notices about an order, such as that it is a test order or still needs an
/// address. None of them asks staff for a decision.
fn notices(v: &Visit, order: &OrderBody, titles: &Titles) -> Html {
    html! {
        @if order.test { p.waiting { (text!(v, "console-order-test")) } }
        @if order.status_assumed { p.waiting { (text!(v, "console-order-assumed-note")) } }
        @if order.address_required { p.waiting { (text!(v, "console-order-address-required")) } }
        @if let Some(id) = order.reinstated_as.as_deref().filter(|_| !order.external) {
            p.waiting { (text!(v, "console-order-reinstated")) " " (titles.link(v, id)) }
        }
        @if order.status == OrderStatus::Expired && order.reinstated_as.is_none() && !order.allows(&OrderAction::Reinstate) && v.may(op::reinstate_order::OPERATION) {
            p.hint { (text!(v, "console-order-not-reinstatable")) }
        }
        @if let Some(it) = &order.payment.external {
            @let shop = it.shop.as_deref().unwrap_or_default();
            @let number = it.number.as_deref().unwrap_or("–");
            @let state = match &it.hold {
                Some(hold) => format!("hold-{hold}"),
                None if is_held_back(it) => "flagged".to_owned(),
                None => it.state.to_string(),
            };
            p { (text!(v, "console-elsewhere", shop = shop, number = number, state = word(v, format!("link-{state}")))) }
            @if let Some(total) = it.total.as_ref().filter(|it| it.amount != order.total.amount) {
                p { (text!(v, "console-elsewhere-total", there = money(v, total), here = money(v, &order.total))) }
            }
        }
    }
}

/// Renders the box with the order's customer. `address` is `None` until staff reveal it, and
/// `Some(None)` if the order has no address.
#[expect(clippy::option_option, reason = "not revealed, or revealed and absent")]
fn customer_box(
    v: &Visit,
    order: &OrderBody,
    customer: Option<&OrderCustomerBody>,
    address: Option<Option<&DeliveryAddress>>,
) -> Html {
    html! {
        @if let Some(address) = address {
            div.customer {
                // Show the customer's name only if they have an account. Otherwise the only name is the
                // recipient's, which the address already shows.
                @if let Some(customer) = customer.filter(|it| it.email.is_some()) { p { (customers::name(customer)) } }
                @match address {
                    Some(address) if has_parcel(order) => (address_lines(v, address)),
                    Some(address) => p { (address.recipient) br; (address.phone) },
                    None => p.hint { (text!(v, "console-orders-no-address")) },
                }
            }
        }
        @if customer.is_none() { (action::button_with(v, &format!("orders/{}/reveals", order.id), &path_of(order), &html! {})) }
        p { a href={ "/console/orders?q=" (order.customer_id) } { (text!(v, "console-orders-by-customer")) } }
    }
}

/// Renders the order's private staff note, with the button that changes it.
fn note_box(v: &Visit, order: &OrderBody) -> Html {
    let note = order.staff_note.as_deref();
    let label =
        if note.is_some() { text!(v, "console-note-change") } else { text!(v, "console-note-add") };
    html! {
        @if let Some(note) = note { p.note { (note) } }
        @if v.may(op::set_staff_note::OPERATION) {
            (dialog(v, &order.id, &label, &note_form(v, &order.id, note.unwrap_or_default(), &conflict::seen(order))))
        }
    }
}

fn note_form(v: &Visit, id: &str, note: &str, seen: &Html) -> Html {
    html! {
        form method="post" action={ "/console/orders/" (id) "/staff-note" } {
            (form::key()) (seen)
            p.hint { (text!(v, "console-note-hint")) }
            div.fields { (Field("note", Kind::Text).input(v, note, false)) }
            button { (text!(v, "console-edit-save")) }
        }
    }
}

/// Saves the submitted staff note on an order. If the order has changed since the form was rendered,
/// shows the form again with the typed text.
pub(super) async fn save_note(v: &Visit, id: &str) -> Result<Page, PageError> {
    let typed = v.form_value("note");
    let title = word(v, "note");
    let request = op::set_staff_note(id, &StaffNote { note: typed.to_owned() });
    match v.send(conflict::guarded(v, v.keyed(request))).await {
        Ok(order) => Ok(Page::Redirect(path_of(&order))),
        Err(error) if conflict::is_conflict(v, &error) => {
            let form = |order: &OrderBody| {
                html! {
                    @if let Some(note) = &order.staff_note { p.note { (note) } }
                    (note_form(v, id, typed, &conflict::seen(order)))
                }
            };
            conflict::page(v, &title, form).await
        }
        Err(PageError::Refused(problem)) if problem.is_about_input() => {
            Ok(redisplay(v, &title, &problem, || note_form(v, id, typed, &conflict::still_seen(v))))
        }
        Err(error) => Err(error),
    }
}
