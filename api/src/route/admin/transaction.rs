//! Staff route that exports every payment and refund as a CSV file.
//!
//! From feature level 4 on, each of them is stored as a transaction record. Earlier ones are
//! reconstructed from their orders, and come first in the file.

use std::borrow::Cow;

use firstcome_api_types::{op, rfc3339};
use firstcome_domain::kernel::currency::format_price;
use firstcome_domain::order::OrderNumber;
use firstcome_domain::payment::Provider;
use firstcome_domain::revenue::Transaction;
use firstcome_domain::{Millis, Revision, View as _};
use firstcome_storage::query::{Direction, OrderCursor, OrderFilter, ReadView};

use super::export::{EXPORT, PAGE_ROWS, cut_off, file};
use super::export_columns::ExportColumn;
use super::revenue::{day_in, zone_of};
use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::sheet::{optional, text};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

pub(super) const COLUMNS: [ExportColumn; 13] = [
    ("at", "When it counts. A refund counts when you grant it, not when you send the money."),
    ("day", "That day, in the shop's time zone."),
    ("kind", "`payment`, `refund`, `chargeback`, `reversal` or `correction`."),
    ("order_id", "The order's ID."),
    ("amount", "The amount, which is negative if money goes back."),
    ("tax", "The tax included in the amount."),
    ("currency", "The currency of both."),
    ("order_number", "The order number."),
    ("tax_country", "The country whose tax applies."),
    ("provider", "Who moved the money, or `outside` if staff recorded it."),
    ("refund_id", "The refund's ID."),
    ("test", "Whether it is a sandbox order."),
    ("id", "The transaction's ID. It is empty for one from before feature level 4."),
];

routes! {
    with { ..EXPORT }

    /// Returns each payment and refund as a CSV file, in the order in which they were recorded. Money
    /// that goes back is negative. In production, sandbox orders are left out.
    export_transactions {
        query: &[
            parameter("after", Form::Instant, "Only transactions at this instant or later."),
            parameter("before", Form::Instant, "Only transactions before this instant."),
            parameter("recorded_after", Form::Whole(0, u64::MAX), "The `X-Revision` of your last export, or 0 at first: only those recorded since, whatever their date."),
        ],
        codes: &[CursorExpired],
    } => export;
}

/// The position at which a page of the export of payments and refunds begins. It is either in the older
/// part, which is reconstructed from orders, or in the stored transaction records.
#[derive(Clone, Copy)]
pub(super) enum Place {
    Rebuilt(Option<OrderCursor>),
    Stored((Revision, u16)),
}

const FIRST: (Revision, u16) = (Revision::new(0), 0);

/// Returns the time of the first stored transaction, or now if there is none. Earlier transactions
/// must be rebuilt from orders.
pub(super) async fn stored_from(call: &Call) -> Result<Millis, Problem> {
    let first = call.read(|view| view.rows::<Transaction>(FIRST, 1).pop()).await?.value;
    Ok(first.map_or_else(|| call.now(), |it| it.stamp.now))
}

/// Returns an amount as a plain decimal number, with a minus sign if it is negative.
pub(super) fn signed(amount: i64, currency: &str) -> Cow<'static, str> {
    let sign = if amount < 0 { "-" } else { "" };
    let price = format_price(amount.saturating_abs(), currency);
    text(&format_args!("{sign}{}", price.trim_end_matches(currency)))
}

async fn export(call: Call) -> Result<ApiResponse, Problem> {
    let after = call.query.instant("after")?;
    let before = call.query.instant("before")?;
    let first =
        match call.query.typed::<u64>("recorded_after", "the X-Revision of your last export")? {
            None | Some(0) => Place::Rebuilt(None),
            Some(last) => {
                call.require_in_history(Revision::new(last)).await?;
                Place::Stored((Revision::new(last.saturating_add(1)), 0))
            }
        };
    let stored_from = stored_from(&call).await?;
    let is_live = call.app.options.is_live();
    let is_wanted = move |it: &&Transaction| {
        after.is_none_or(|at| at <= it.at)
            && before.is_none_or(|at| it.at < at)
            && !(is_live && it.is_test)
    };
    file(call, COLUMNS.to_vec(), move |call, until, place, sheet| {
        let place = place.unwrap_or(first);
        let read = call.read_applied(|view| (page(view, place, stored_from, until), zone_of(view)));
        let ((rows, next), zone) = read.map_err(|problem| cut_off(&problem))?.value;
        for it in rows.iter().filter(is_wanted) {
            let currency = it.currency.as_str();
            sheet.line_with_numbers([
                text(&rfc3339::format(it.at)),
                optional(day_in(&zone, it.at)),
                it.kind.as_str().into(),
                text(&it.order),
                signed(it.amount, currency),
                signed(it.tax, currency),
                text(&currency),
                optional(it.number.map(|(ticket, position)| OrderNumber { ticket, position })),
                optional(it.tax_country.as_ref().map(|it| it.as_str().to_owned())),
                it.provider.map_or("outside", Provider::as_str).into(),
                optional(it.refund),
                text(&it.is_test),
                optional(
                    matches!(place, Place::Stored(_))
                        .then(|| format!("txn_{}_{}", it.stamp.revision.get(), it.position)),
                ),
            ])?;
        }
        Ok(next)
    })
    .await
}

/// Reads one page of transactions from `place`, and returns it with the start of the next page, if
/// any. Transactions before `stored_from` are rebuilt from their orders.
pub(super) fn page(
    view: &ReadView,
    place: Place,
    stored_from: Millis,
    until: Revision,
) -> (Vec<Transaction>, Option<Place>) {
    match place {
        Place::Rebuilt(after) => {
            let filter = OrderFilter { placed_before: Some(stored_from), ..OrderFilter::default() };
            let page = view.orders(filter, Direction::Ascending, after, PAGE_ROWS);
            let rows = page.items.iter().flat_map(|order| Transaction::rebuilt(order, stored_from));
            (
                rows.collect(),
                Some(page.next.map_or(Place::Stored(FIRST), |next| Place::Rebuilt(Some(next)))),
            )
        }
        Place::Stored(first) => {
            let mut rows = view.rows::<Transaction>(first, PAGE_ROWS + 1);
            rows.retain(|it| it.stamp.revision <= until);
            let next =
                rows.get(PAGE_ROWS).map(|it| Place::Stored((it.stamp.revision, it.position)));
            (rows.iter().take(PAGE_ROWS).map(|it| (**it).clone()).collect(), next)
        }
    }
}
