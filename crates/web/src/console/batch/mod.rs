//! Batch actions, which apply one action to all the orders that staff have selected.
//!
//! The selection becomes a fixed list of ids and versions, which the forms carry from page to page. No
//! node stores a batch's progress, so any node can handle the next step, and repeating a step is safe.

mod list;
mod parcels;
mod run;

use firstcome_api_types::op;
use firstcome_api_types::words::BatchAction;
use firstcome_i18n::text;
use maud::{Html, html};

use self::list::{ALL, Batch, FILTER, NEWEST, ORDERS, PATH};
use super::field::{Field, Kind};
use super::order_filter::{BEING_PACKED, OrderFilter};
use super::parts::{dialog, menu};
use crate::error::PageError;
use crate::form::hidden;
use crate::page::Page;
use crate::visit::Visit;

/// Wraps the table of an order list in a form for selecting orders, with a bar of batch actions.
/// `newest` is the creation time of the newest order that matches `filter`, if that order is on this
/// page.
pub(super) fn selection(
    v: &Visit,
    filter: &OrderFilter,
    newest: Option<&str>,
    rows: &Html,
) -> Html {
    let button = |action: &str, label: String| {
        html! { button.quiet name="action" value=(action) data-download[action == "export"] { (label) } }
    };
    let may_be = |status: &str| filter.get("status").is_none_or(|chosen| chosen == status);
    let parcels = html! { @if may_be("paid") {
        @if can_print(v) { (button("print", text!(v, "console-batch-print"))) }
        @if can_export(v) { (button("export", text!(v, "console-batch-export"))) }
        (button("ship", text!(v, "console-action-mark-as-shipped") + "…"))
    } };
    let until = html! {
        div.fields { (Field("pay_by", Kind::Time).input(v, "", false)) }
        button name="action" value="extend" { (text!(v, "console-batch-continue")) }
    };
    let extend = html! { @if may_be("payment_pending") && v.may(op::extend_order::OPERATION) {
        (dialog(v, "batch", &text!(v, "console-action-extend"), &until))
    } };
    let cancel = button("cancel", text!(v, "console-batch-cancel") + "…");
    let block = html! { @if v.may(op::manage_user::OPERATION) { (button("block", text!(v, "console-batch-block") + "…")) } };
    let (shown, others) = match filter.get("status") {
        _ if filter.get("q").is_some() => {
            (html! { (cancel) (block) }, html! { (parcels) (extend) })
        }
        Some("payment_pending") => (html! { (extend) (cancel) }, block),
        _ => (parcels, html! { (extend) (cancel) (block) }),
    };
    html! {
        form.selection method="post" action=(PATH) {
            (hidden(FILTER, &filter.query())) (hidden(NEWEST, newest.unwrap_or_default()))
            // Pressing Enter activates a form's first button. This disabled one comes first, so that
            // Enter starts no batch action.
            button hidden disabled {}
            div.toolbar {
                label.check { input type="checkbox" name=(ALL) value="true"; (text!(v, "console-batch-all")) }
                div.steps { (shown) (menu(v, &others)) }
            }
            (rows)
        }
    }
}

/// Renders the button that prints the packing slips of all orders that are waiting to be packed.
pub(super) fn print_all_button(v: &Visit, filter: &OrderFilter) -> Html {
    html! { @if can_print(v) { (all_button("print", filter, &text!(v, "console-batch-print-all"))) } }
}

/// Renders the button that downloads the courier's file for the orders that are being packed.
pub(super) fn export_packed_button(v: &Visit) -> Html {
    let filter = OrderFilter::parse(BEING_PACKED);
    html! { @if can_export(v) { (all_button("export", &filter, &text!(v, "console-batch-export"))) } }
}

fn all_button(action: &str, filter: &OrderFilter, label: &str) -> Html {
    html! {
        form method="post" action=(PATH) data-download[action == "export"] {
            (hidden("action", action)) (hidden(ALL, "true")) (hidden(FILTER, &filter.query()))
            button.quiet { (label) }
        }
    }
}

/// Renders the button that prints the slip of one order, even if it is already being packed.
pub(super) fn print_one_button(v: &Visit, id: &str, version: u64) -> Html {
    html! { @if can_print(v) {
        form method="post" action=(PATH) {
            (hidden("action", "print")) (hidden(ORDERS, &format!("{id}:{version}"))) (hidden("include_packed", "true"))
            button.quiet { (text!(v, "console-batch-print-one")) }
        }
    } }
}

fn can_print(v: &Visit) -> bool {
    v.may(op::run_order_batch::OPERATION) && v.may(op::reveal_orders::OPERATION)
}

fn can_export(v: &Visit) -> bool {
    can_print(v) && v.may(op::export_parcels::OPERATION)
}

/// Handles the form of a batch action on several orders, and runs that action's next step.
pub(super) async fn submit(v: &Visit) -> Result<Page, PageError> {
    let batch = Batch::entered(v).await?;
    if batch.orders.is_empty() {
        // Reloading a page of newly printed packing slips gives an empty batch, because its orders are
        // now marked as being packed and no longer match the filter. So offer to print the orders that
        // are being packed.
        let was_printing =
            batch.request.action == BatchAction::Print && batch.filter.has("packed=false");
        let body = html! {
            p.waiting role="alert" { (text!(v, "console-batch-empty")) }
            @if was_printing {
                div.steps { (all_button("print", &OrderFilter::parse(BEING_PACKED), &text!(v, "console-batch-print-packed"))) }
            }
        };
        return Ok(batch.page(v, &body));
    }
    match batch.request.action {
        BatchAction::Print => parcels::slips(v, batch, can_export(v)).await,
        BatchAction::Export => parcels::courier_file(v, batch).await,
        _ if batch.is_confirmed => run::step(v, batch).await,
        _ => run::confirmation(v, batch).await,
    }
}
