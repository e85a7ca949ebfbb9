//! A sale's waitlist: a list to search, to export, and to remove entries from.

use firstcome_api_types::op;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::WaitlistEntryStatus;
use firstcome_i18n::text;
use firstcome_input::code;
use maud::html;

use super::parts::{Titles, cell, more, or_dash, table, titled};
use super::{action, export};
use crate::error::{PageError, or_nothing};
use crate::form;
use crate::format::{number, time};
use crate::page::Page;
use crate::visit::Visit;
use crate::words::{badge, word};

/// Shows a page of a sale's waitlist entries, oldest first. `?q=` filters by a customer's id or
/// e-mail address.
pub(super) async fn list(v: &Visit, id: &str) -> Result<Page, PageError> {
    let mut customer = v.query_param("q");
    if let Some(email) = customer.as_ref().filter(|it| it.contains('@')) {
        let users = or_nothing(v.send(op::list_users().query("email", email)).await)?;
        customer = users.data.into_iter().next().map(|it| it.id).or(customer);
    }
    let page = v.page(op::list_sale_entries(id), 50, &[]).query("order", "asc");
    let page = page.filter("customer_id", customer.as_deref().map(code::id));
    let entries = or_nothing(v.send(page).await)?;
    let sale = v.send(op::get_sale(id)).await?;
    let ids =
        entries.data.iter().flat_map(|it| [Some(it.customer_id.as_str()), it.order_id.as_deref()]);
    let titles = Titles::of(v, ids.flatten().collect()).await;
    let rows = entries.data.iter().map(|it| {
        let variant = sale.variants.iter().find(|variant| variant.sale_id == it.sale_id);
        let removal = format!("waitlist-entries/{}/removals", it.id);
        [
            titles.link(v, &it.customer_id),
            html! { @if let Some(variant) = variant { (options_text(&variant.options)) " × " } (it.quantity) },
            or_dash(it.place.map(|place| number(v, place.saturating_add(1)))),
            cell(time(v, &it.created_at)),
            html! {
                @if let Some(reason) = &it.reason { (word(v, format!("entry.{reason}"))) } @else { (badge(v, &it.status)) }
                @if let Some(order) = &it.order_id { " " (titles.link(v, order)) }
                @if let Some(reason) = &it.removal_reason { ": " q { (reason) } }
            },
            html! { @if it.status == WaitlistEntryStatus::Waiting && v.may(op::remove_waitlist_entry::OPERATION) {
                (action::button_with(v, &removal, &v.uri().to_string(), &html! {}))
            } @else { "–" } },
        ]
    });
    let label = if v.may(op::list_users::OPERATION) {
        text!(v, "console-entries-search")
    } else {
        text!(v, "console-entries-search-id")
    };
    let body = html! {
        p.hint { a href={ "/console/sales/" (id) } { (sale.title) } }
        form.search role="search" {
            input type="search" name="q" value=[v.query_param("q")] aria-label=(label) placeholder=(label);
            button.quiet { (text!(v, "common-search")) }
        }
        @if v.may(op::export_waitlist_entries::OPERATION) {
            (export::export_form("line", &form::hidden("sale_id", id), &text!(v, "console-entries-export")))
        }
        (table(v, ["customer", "quantity", "entry.place", "created", "status", "action"], rows))
        (more(v, &entries, &v.query_string(&["q"])))
    };
    Ok(titled(&text!(v, "console-entries-title"), &body))
}
