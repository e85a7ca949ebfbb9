//! The batch actions for parcels: printing packing slips, and exporting the courier's file.
//!
//! Both first read the delivery addresses, and only then mark each order as packed or exported, provided
//! that it has not changed. So a caller without permission to read addresses marks nothing, and the
//! response has exactly the orders that were marked.

use std::borrow::Cow;

use firstcome_api_types::audit::OrderCustomerBody;
use firstcome_api_types::order_batch::{NewOrderBatch, Slip};
use firstcome_domain::command::{OrdersExport, OrdersReveal, SlipPrint};
use firstcome_domain::kernel::date::Date;
use firstcome_domain::order::{Order, Status};
use firstcome_domain::user::User;
use firstcome_domain::{Action, Done, Outcome, View as _, label};
use futures_util::future::try_join_all;

use super::entry::{AT_ONCE, Entry};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::request::sheet::Sheet;
use crate::route::admin::audit::{customer_of, sealed_reason};
use crate::route::admin::order::shown;
use crate::route::admin::order_columns::{PARCEL, parcel};
use crate::route::admin::order_filter::today;
use crate::series;

/// Leaves out of the batch the orders that cannot be shipped now or have no parcel. With
/// `with_pre_orders`, pre-orders that are not due yet stay in.
pub(super) fn leave_out_unshippable(
    call: &Call,
    entries: &mut [Entry],
    with_pre_orders: bool,
) -> Result<(), Problem> {
    let today = today(call)?;
    for entry in entries {
        match entry.included().and_then(|order| why_not_shippable(call, order, today)) {
            Some("pre_order") if with_pre_orders => {}
            Some(reason) => entry.leave_out(reason),
            None => {}
        }
    }
    Ok(())
}

fn why_not_shippable(call: &Call, order: &Order, today: Date) -> Option<&'static str> {
    if order.status != Status::Paid {
        Some(Code::WrongStatus.as_str())
    } else if call.app.options.is_live() && order.is_test() {
        Some("test_order")
    } else if order.is_external() {
        Some(Code::HandledElsewhere.as_str())
    } else if !order.has_parcel_here() {
        Some("no_parcel")
    } else if order.waits_for_staff() {
        Some("open_request")
    } else if order.is_pre_order_on(today) {
        Some("pre_order")
    } else {
        None
    }
}

/// Marks the orders as being packed, and adds the data for their packing slips to the results.
pub(super) async fn print(
    call: &Call,
    request: &NewOrderBatch,
    entries: &mut [Entry],
) -> Result<(), Problem> {
    leave_out_unshippable(call, entries, false)?;
    leave_out_packed(call, request, entries)?;
    if request.dry_run {
        return Ok(());
    }
    audit(call, entries, "Packing slips").await?;
    for group in entries.chunks_mut(AT_ONCE) {
        try_join_all(group.iter_mut().map(|entry| print_one(call, request, entry))).await?;
    }
    Ok(())
}

async fn print_one(call: &Call, request: &NewOrderBatch, entry: &mut Entry) -> Result<(), Problem> {
    let Some(order) = entry.included().cloned() else { return Ok(()) };
    let mut slip =
        Slip { order: shown(call, &order)?, customer: customer(call, &order)?, is_copy: false };
    let print = SlipPrint { id: order.id, even_if_packed: request.include_packed };
    entry.decide(call, series::fresh_key(), Action::SlipPrint(print)).await?;
    let outcome = entry.reply.as_ref().map(|reply| &reply.outcome);
    slip.is_copy = matches!(outcome, Some(Outcome::Done(Done::Order(it))) if it.extra.slips > 1);
    if entry.included().is_some() {
        entry.result.slip = Some(Box::new(slip));
    }
    Ok(())
}

/// Marks the orders as exported, and returns the CSV file for the courier. A dry run returns no file.
pub(super) async fn export(
    call: &Call,
    request: &NewOrderBatch,
    entries: &mut [Entry],
) -> Result<Option<String>, Problem> {
    // Include pre-orders: their shipping labels may be made before their shipping date.
    leave_out_unshippable(call, entries, true)?;
    leave_out_packed(call, request, entries)?;
    let mut lines = Vec::new();
    for entry in entries.iter_mut() {
        let Some(order) = entry.included() else { continue };
        if let Some(cells) = parcel(order, &customer(call, order)?) {
            lines.push((entry.id, cells));
        } else {
            entry.leave_out("no_address");
        }
    }
    if request.dry_run {
        return Ok(None);
    }
    audit(call, entries, "Courier's file").await?;
    for group in entries.chunks_mut(AT_ONCE) {
        try_join_all(group.iter_mut().map(|entry| mark_exported(call, entry))).await?;
    }
    lines.retain(|(id, _)| {
        entries.iter().any(|entry| entry.id == *id && entry.included().is_some())
    });
    let file = write(lines.into_iter().map(|(_, cells)| cells));
    file.map(Some).map_err(|_| Problem::new(Code::Internal))
}

fn write(lines: impl Iterator<Item = Vec<Cow<'static, str>>>) -> std::io::Result<String> {
    let mut sheet = Sheet::new();
    sheet.line(PARCEL.map(|(title, _)| Cow::Borrowed(title)))?;
    for cells in lines {
        sheet.line_with_numbers(cells)?;
    }
    Ok(String::from_utf8_lossy(&sheet.into_bytes()?).into_owned())
}

async fn mark_exported(call: &Call, entry: &mut Entry) -> Result<(), Problem> {
    let export = Action::OrdersExport(OrdersExport { ids: vec![entry.id] });
    entry.decide(call, series::fresh_key(), export).await
}

fn leave_out_packed(
    call: &Call,
    request: &NewOrderBatch,
    entries: &mut [Entry],
) -> Result<(), Problem> {
    if request.include_packed {
        return Ok(());
    }
    for entry in entries {
        let Some(order) = entry.included() else { continue };
        if call.read_applied(|rows| label::packed_at(rows, order))?.value.is_some() {
            entry.leave_out("being_packed");
        }
    }
    Ok(())
}

/// Records in the audit log that the addresses of the included orders are read.
async fn audit(call: &Call, entries: &[Entry], reason: &str) -> Result<(), Problem> {
    let ids: Vec<_> = entries.iter().filter_map(|entry| Some(entry.included()?.id)).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let mut reveal = OrdersReveal { ids, reason: None };
    reveal.reason = Some(sealed_reason(call, &reveal.target(), reason, Fields::default())?);
    let key = series::fresh_key();
    series::with_retries(|| call.propose_part(key, Action::OrdersReveal(reveal.clone()))).await?;
    Ok(())
}

fn customer(call: &Call, order: &Order) -> Result<OrderCustomerBody, Problem> {
    let user = call.read_applied(|rows| rows.get::<User>(order.customer))?.value;
    customer_of(call, order, user.as_deref())
}
