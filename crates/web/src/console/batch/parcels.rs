//! The batch actions for shipping orders: printing packing slips, and exporting a file for the courier.

use axum::body::Body;
use firstcome_api_types::order_batch::{BatchResult, ORDERS_MAX};
use firstcome_api_types::words::BatchAction;
use firstcome_i18n::text;
use maud::{Html, html};

use super::list::{Batch, LeftOut, warnings};
use super::run::is_passing;
use crate::console::export::BYTE_ORDER_MARK;
use crate::console::import;
use crate::console::parts::Head;
use crate::error::PageError;
use crate::page::Page;
use crate::store::slip;
use crate::visit::Visit;

/// The most packing slips on one page.
const SLIPS_MAX: usize = 1_000;

/// Marks the batch's orders as being packed, and shows their packing slips, with buttons for the next
/// steps on those orders.
pub(super) async fn slips(v: &Visit, batch: Batch, can_export: bool) -> Result<Page, PageError> {
    let mut results = Vec::new();
    for orders in batch.orders.chunks(ORDERS_MAX).take(SLIPS_MAX / ORDERS_MAX) {
        match batch.send(v, orders, false).await {
            Ok(body) => results.extend(body.results),
            // Stop without failing: the orders processed so far are already marked as being packed, so
            // their slips must still be shown.
            Err(error) if is_passing(&error) || !results.is_empty() => break,
            Err(error) => return Err(error),
        }
    }
    let rest = Batch { orders: batch.orders[results.len()..].to_vec(), ..batch.clone() };
    let mut printed = batch.narrowed(&results, |result| result.slip.is_some());
    printed.request.action = BatchAction::Export;
    printed.request.include_packed = true;
    let count = printed.orders.len();
    let body = html! {
        div.screen-only {
            @if count > 0 {
                p { (text!(v, "console-slips-marked", count = count)) }
                div.steps {
                    @if can_export { (printed.button(&text!(v, "console-batch-export"))) }
                    (import::button(v, "shipments"))
                }
            }
            @if !rest.orders.is_empty() { div.steps { (rest.button(&text!(v, "console-slips-rest", count = rest.orders.len()))) } }
            (batch.cut_short_notice(v))
            (LeftOut::of(&results).render(v))
            (packed_too_button(v, &batch.narrowed(&results, is_packed), &results))
        }
        @for it in results.iter().filter_map(|result| result.slip.as_ref()) { (slip::render(v, it)) }
    };
    let title = batch.title(v);
    let main = html! { @if count > 0 { button type="button" data-print data-scripted hidden { (text!(v, "receipt-print")) } } };
    Ok(Head { main, ..Head::new(&title) }.page(v, &body))
}

/// Marks the batch's orders as exported, and downloads the courier's file for them. If any order would
/// be skipped or was in an earlier file, first shows a page that lists those orders.
pub(super) async fn courier_file(v: &Visit, batch: Batch) -> Result<Page, PageError> {
    let checked = batch.check(v).await?;
    let is_unconfirmed_repeat =
        |result: &BatchResult| !batch.is_confirmed && !result.warnings.is_empty();
    if checked.iter().any(|result| result.left_out.is_some() || is_unconfirmed_repeat(result)) {
        return Ok(left_out_page(v, &batch, &checked, batch.request.include_packed));
    }
    let mut file = String::from(BYTE_ORDER_MARK);
    let mut results = Vec::new();
    for orders in batch.orders.chunks(ORDERS_MAX) {
        let body = match batch.send(v, orders, false).await {
            Ok(body) => body,
            // Some orders may already be marked as being packed, although staff never received the
            // courier's file. So the retry must include orders with that mark.
            Err(error) if is_passing(&error) => {
                return Ok(left_out_page(v, &batch, &checked, true));
            }
            Err(error) => return Err(error),
        };
        let part = body.file.unwrap_or_default();
        let lines = part.split_once('\n').map_or("", |(_header, lines)| lines);
        file.push_str(if results.is_empty() { &part } else { lines });
        results.extend(body.results);
    }
    if results.iter().any(|result| result.left_out.is_some()) {
        return Ok(left_out_page(v, &batch, &results, true));
    }
    Ok(Page::Download { name: "parcels.csv", body: Body::from(file) })
}

/// Renders the page that lists the orders that the courier's file would omit or repeat, and offers to
/// download the file for the other orders.
fn left_out_page(v: &Visit, batch: &Batch, results: &[BatchResult], include_packed: bool) -> Page {
    let mut batch = Batch { is_confirmed: true, ..batch.clone() };
    batch.request.include_packed = include_packed;
    let new =
        batch.narrowed(results, |result| result.left_out.is_none() && result.warnings.is_empty());
    let with_repeats = batch.narrowed(results, |result| result.left_out.is_none());
    let is_changed = |result: &BatchResult| result.left_out.as_deref() == Some("changed");
    // Mark the batch as unconfirmed. The retry buttons below add orders that were skipped, and so were
    // never checked for warnings. Staff must still be warned if one of them was already exported to the
    // courier.
    batch.is_confirmed = false;
    let with_packed =
        batch.narrowed(results, |result| result.left_out.is_none() || is_packed(result));
    let with_changed = batch
        .renewed(results)
        .narrowed(results, |result| result.left_out.is_none() || is_changed(result));
    let body = html! {
        @if !new.orders.is_empty() { div.main { (new.button(&text!(v, "console-batch-download", count = new.orders.len()))) } }
        (warnings(v, results))
        @if with_repeats.orders.len() > new.orders.len() { div.steps { (with_repeats.button(&text!(v, "console-batch-repeats-too"))) } }
        (LeftOut::of(results).render(v))
        @if results.iter().any(is_changed) { div.steps { (with_changed.button(&text!(v, "console-batch-changed-too"))) } }
        (packed_too_button(v, &with_packed, results))
    };
    batch.page(v, &body)
}

fn is_packed(result: &BatchResult) -> bool {
    result.left_out.as_deref() == Some("being_packed")
}

/// Renders a button that repeats the batch action, this time including the orders that were skipped
/// because they are already being packed. Renders nothing if `results` has no such order.
fn packed_too_button(v: &Visit, batch: &Batch, results: &[BatchResult]) -> Html {
    let mut batch = batch.clone();
    batch.request.include_packed = true;
    html! { @if results.iter().any(is_packed) { div.steps { (batch.button(&text!(v, "console-batch-packed-too"))) } } }
}
