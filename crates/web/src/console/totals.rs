//! A sale's totals: the amounts paid, refunded and owed.

use firstcome_api_types::op;
use firstcome_api_types::sale::SaleBody;
use firstcome_api_types::sale_totals::SaleTotalsBody;
use firstcome_i18n::text;
use maud::{Html, html};

use super::action;
use super::parts::titled;
use crate::error::PageError;
use crate::format::money;
use crate::page::Page;
use crate::visit::Visit;
use crate::words::word;

/// The largest sale, in units, whose totals are shown on its live page. That page reloads every second
/// and computing the totals reads every order, so larger sales show them on a separate page.
const LIVE_UNITS_MAX: u64 = 1000;

/// Renders a sale's totals for its live view, with a retry button if refunds have failed. Renders
/// only a link to the totals if the sale is large or loading fails, so that an error cannot break
/// the view.
pub(super) async fn section(v: &Visit, sale: &SaleBody) -> Html {
    let is_small = sale.stock.numbers.is_some_and(|it| it.stocked <= LIVE_UNITS_MAX);

    let totals =
        if is_small { v.send(op::get_sale_totals(&sale.id).local()).await.ok() } else { None };
    let has_failures = totals.as_ref().is_some_and(|it| it.failed_refunds > 0);
    html! {
        section data-live {
            @if let Some(totals) = &totals { (figures(v, totals)) }
            @else { p { a href={ "/console/sales/" (sale.id) "/totals" } { (text!(v, "console-totals-title")) } } }
        }
        // The script replaces this element only when its `data-live` value changes, so that a refresh
        // does not close the open retry form.
        div.steps data-live=(has_failures) { @if has_failures { (retry_button(v, &sale.id)) } }
    }
}

fn retry_button(v: &Visit, sale_id: &str) -> Html {
    action::button(v, &format!("sales/{sale_id}/refund-retries"))
}

pub(super) async fn show(v: &Visit, id: &str) -> Result<Page, PageError> {
    let totals = v.send(op::get_sale_totals(id)).await?;
    let sale = v.send(op::get_sale(id)).await?;
    let body = html! { p { a href={ "/console/sales/" (sale.id) } { (sale.title) } } (figures(v, &totals))
        @if totals.failed_refunds > 0 { div.steps { (retry_button(v, id)) } }
    };
    Ok(titled(&text!(v, "console-totals-title"), &body))
}

fn figures(v: &Visit, totals: &SaleTotalsBody) -> Html {
    let SaleTotalsBody { paid, refunded, owed, charged_back, net, tax, refunded_tax, .. } = totals;
    let sums = [
        Some(("paid", paid)),
        Some(("refunded", refunded)),
        Some(("owed", owed)),
        (charged_back.amount > 0).then_some(("charged_back", charged_back)),
        Some(("net", net)),
        (tax.amount > 0).then_some(("paid_tax", tax)),
        (refunded_tax.amount > 0).then_some(("refunded_tax", refunded_tax)),
    ];
    let tests = totals.test_orders;
    html! {
        @if let Some(it) = &totals.call_off { (super::call_off::progress(v, &totals.sale_id, it)) }
        @if totals.failed_refunds > 0 { p.refused { (text!(v, "console-totals-failed-refunds", count = totals.failed_refunds)) } }
        dl.figures { @for (name, sum) in sums.into_iter().flatten() {
            div { dt { (word(v, name)) } dd { (money(v, sum)) } }
        } }
        @if tests > 0 && totals.includes_test_orders { p.hint { (text!(v, "console-totals-tests-included", count = tests)) } }
        @else if tests > 0 { p.hint { (text!(v, "console-totals-tests-left-out", count = tests)) } }
        @if totals.archived_units > 0 { p.hint { (text!(v, "console-totals-archived", count = totals.archived_units)) } }
    }
}
