//! Staff: the summary of a month's transactions by country and tax rate.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::month::{MonthBody, MonthLine, TaxedAmount};
use firstcome_api_types::op;
use firstcome_domain::order::Order;
use firstcome_domain::revenue::row::quarter_of;
use firstcome_domain::revenue::tax_sums::{TaxLine, TaxSums};
use firstcome_domain::revenue::{Booking, Transaction};
use firstcome_domain::{Millis, Revision, View as _};
use firstcome_storage::query::ReadView;
use jiff::ToSpan as _;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use super::export::{EXPORT, file};
use super::export_columns::ExportColumn;
use super::revenue::{day_in, zone_of};
use super::transaction::{self, Place, signed};
use crate::openapi::spec::{Form, Parameter, parameter};
use crate::pipeline::call::{Call, Read};
use crate::problem::Problem;
use crate::request::query::wrong;
use crate::request::sheet::{optional, text};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The maximum number of `TaxSums` rows to read for a month. Each row covers 15 minutes, and this limit
/// covers 32 days.
const QUARTERS_MAX: usize = 32 * 96;

const QUERY: &[Parameter] = &[parameter(
    "month",
    Form::Sample("2026-12"),
    "A month such as `2026-12`, in the shop's time zone; by default the current one.",
)];

pub(super) const COLUMNS: [ExportColumn; 13] = [
    ("month", "The month, such as `2026-12`, in the shop's time zone."),
    ("currency", "The currency of the amounts."),
    ("tax_country", "The country whose tax applies."),
    (
        "tax_basis_points",
        "The tax rate: `1900` is 19 %. It is empty in the row for part payments, overpayments, late payments and chargebacks.",
    ),
    ("sales_net", "Sales without tax."),
    ("sales_tax", "The tax of the sales."),
    ("sales_gross", "Sales with tax."),
    ("refunds_net", "Refunds without tax."),
    ("refunds_tax", "The tax of the refunds."),
    ("refunds_gross", "Refunds with tax."),
    ("net", "Sales and refunds together, without tax."),
    ("tax", "The tax of both."),
    ("gross", "Both together, with tax."),
];

routes! {
    with { tag: "staff: sales", permission: PaymentsRead, budget: Admin }

    /// Returns the net, tax and gross amounts of a month's sales and refunds, by country and tax rate. They add
    /// up to the transactions of that month.
    get_month_summary { query: QUERY, time_max: Duration::from_mins(1) } => get;

    with { ..EXPORT }

    /// Returns the summary of a month as a CSV file.
    export_month_summary { query: QUERY, time_max: Duration::from_mins(1) } => export;
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let read = summary(&call).await?;
    call.shown(&read.value, read.revision)
}

async fn export(call: Call) -> Result<ApiResponse, Problem> {
    let MonthBody { month, lines, .. } = summary(&call).await?.value;
    file(call, COLUMNS.to_vec(), move |_, _, _: Option<()>, sheet| {
        for MonthLine { country, tax_basis_points, sales, refunds, total } in &lines {
            let group = [
                text(&month),
                text(&total.gross.currency),
                optional(country.as_ref()),
                optional(*tax_basis_points),
            ];
            let amounts =
                [sales, refunds, total].into_iter().flat_map(|it| [&it.net, &it.tax, &it.gross]);
            sheet.line_with_numbers(
                group.into_iter().chain(amounts.map(|it| signed(it.amount, &it.currency))),
            )?;
        }
        Ok(None)
    })
    .await
}

/// Sums sales and refunds by currency, country and tax rate for the month in the query, by default
/// the current one, in the shop's time zone. In production, test orders are left out. Fails if
/// `month` is not of the form `2026-12`.
async fn summary(call: &Call) -> Result<Read<MonthBody>, Problem> {
    let Read { value: zone, revision } = call.read(zone_of).await?;
    let first = match call.query.get("month") {
        Some(month) => {
            if month.len() == "2026-12".len() {
                format!("{month}-01").parse().ok()
            } else {
                None
            }
        }
        None => day_in(&zone, call.now()).map(Date::first_of_month),
    };
    let (first, period) = first
        .and_then(|first| Some((first, period(&zone, first)?)))
        .ok_or_else(|| wrong("month", "invalid", "must be a month such as 2026-12"))?;
    let mut sums = Vec::new();
    add_before_level_5(call, &period, revision, &mut sums).await?;
    let rows = call.read_applied(|view| view.rows::<TaxSums>(period.start, QUARTERS_MAX))?.value;
    for line in rows.iter().filter(|it| it.from < period.end).flat_map(|it| &it.lines) {
        line.add_to(&mut sums);
    }
    let includes_test_orders = !call.app.options.is_live();
    sums.retain(|it| includes_test_orders || !it.group.is_test);
    let body = MonthBody {
        object: "month_summary".into(),
        month: first.strftime("%Y-%m").to_string(),
        time_zone: zone.iana_name().unwrap_or("UTC").to_owned(),
        includes_test_orders,
        lines: lines(&sums),
    };
    Ok(Read { value: body, revision })
}

/// Returns the time range of the month that begins on `first`, in this time zone. Returns `None` if
/// either end is outside the supported range of dates.
fn period(zone: &TimeZone, first: Date) -> Option<Range<Millis>> {
    let start =
        |day: Date| Some(Millis::new(zone.to_timestamp(day.at(0, 0, 0, 0)).ok()?.as_millisecond()));
    Some(start(first)?..start(first.checked_add(1.month()).ok()?)?)
}

/// Adds to `sums` the payments and refunds in `period` that the stored tax sums lack, because they were
/// recorded before the cluster reached feature level 5. A shop that began at that level has none.
///
/// Reads the transaction records up to log index `until`. Older payments and refunds have no such
/// record, and are reconstructed from their orders. Tax rates come from the orders.
async fn add_before_level_5(
    call: &Call,
    period: &Range<Millis>,
    until: Revision,
    sums: &mut Vec<TaxLine>,
) -> Result<(), Problem> {
    let is_summed = |view: &ReadView, it: &Transaction| {
        view.get::<TaxSums>(quarter_of(it.at)).is_some_and(|row| row.since <= it.stamp.revision)
    };
    let stored_from = transaction::stored_from(call).await?;
    let mut next = Some(Place::Rebuilt(None));
    while let Some(place) = next {
        let read = call.read_applied(|view| {
            let (page, next) = transaction::page(view, place, stored_from, until);
            for it in page {
                if is_summed(view, &it) {
                    return None;
                }
                if period.contains(&it.at) {
                    let order = view.get::<Order>(it.order);
                    TaxLine::all_of(&Booking::of(it, order.as_deref()))
                        .for_each(|line| line.add_to(sums));
                }
            }
            next
        });
        next = read?.value;
        tokio::task::yield_now().await;
    }
    Ok(())
}

/// Groups tax sums into one report line per currency, country and rate, with its sales and refunds.
/// Omits a line if both are zero.
fn lines(sums: &[TaxLine]) -> Vec<MonthLine> {
    let mut groups = BTreeMap::<_, [(i64, i64); 2]>::new();
    for TaxLine { group, gross, tax } in sums {
        let both = groups.entry((group.currency, group.country, group.rate)).or_default();
        let sum = &mut both[usize::from(group.is_refund)];
        *sum = (sum.0.saturating_add(*gross), sum.1.saturating_add(*tax));
    }
    groups.retain(|_, both| *both != [(0, 0); 2]);
    let line = groups.into_iter().map(|((currency, country, rate), [sales, refunds])| {
        let taxed = |(gross, tax): (i64, i64)| {
            let [net, tax, gross] =
                [gross.saturating_sub(tax), tax, gross].map(|it| MoneyBody::of(it, currency));
            TaxedAmount { net, tax, gross }
        };
        MonthLine {
            country: country.map(|it| it.as_str().to_owned()),
            tax_basis_points: rate,
            sales: taxed(sales),
            refunds: taxed(refunds),
            total: taxed((sales.0.saturating_add(refunds.0), sales.1.saturating_add(refunds.1))),
        }
    });
    line.collect()
}
