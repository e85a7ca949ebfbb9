//! Staff: the revenue of the whole shop by day.

use std::collections::BTreeMap;

use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::revenue::{DayBody, RevenueBody};
use firstcome_api_types::{op, rfc3339};
use firstcome_domain::revenue::{Revenue, Sums};
use firstcome_domain::{Millis, View as _, field};
use firstcome_storage::query::{Direction, OrderFilter, ReadView};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan as _};

use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: sales", permission: PaymentsRead, budget: Admin }

    /// Returns the shop's payments and refunds, summed by day. The request does not scan the orders.
    get_revenue {
        query: &[parameter("days", Form::Whole(1, 366), "How many days, today included; default 30.")],
    } => get;
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let days: u16 = call.query.typed("days", "a number from 1 to 366")?.unwrap_or(30);
    fields::require(field::check().range("/query/days", days, 1..=366))?;
    let read = call.read(|view| {
        revenue(view, call.now(), days, !call.app.options.is_live())
            .ok_or_else(|| Problem::new(Code::Internal))
    });
    let read = read.await?;
    call.shown(&read.value?, read.revision)
}

/// Returns the shop's time zone, or UTC if it has no valid one.
pub(crate) fn zone_of(view: &ReadView) -> TimeZone {
    let zone = view.shop().profile.time_zone.as_deref().and_then(|name| TimeZone::get(name).ok());
    zone.unwrap_or(TimeZone::UTC)
}

pub(super) fn day_in(zone: &TimeZone, at: Millis) -> Option<jiff::civil::Date> {
    Some(zone.to_datetime(Timestamp::from_millisecond(at.get()).ok()?).date())
}

fn revenue(
    view: &ReadView,
    now: Millis,
    days: u16,
    includes_test_orders: bool,
) -> Option<RevenueBody> {
    let zone = zone_of(view);
    let day_of = |at| day_in(&zone, at);
    let first = day_of(now)?.checked_sub((i32::from(days) - 1).days()).ok()?;
    let from = Millis::new(zone.to_timestamp(first.at(0, 0, 0, 0)).ok()?.as_millisecond());
    let mut all = BTreeMap::<_, Sums>::new();
    // Revenue is stored per quarter-hour, and a day has up to 100 of those (25 hours when the clocks go
    // back).
    for row in view.rows::<Revenue>(from, usize::from(days) * 100) {
        for (currency, _, sums) in row.sums.iter().filter(|it| includes_test_orders || !it.1) {
            all.entry((day_of(row.from)?, *currency)).or_default().add(*sums);
        }
    }
    let days = all.into_iter().rev().map(|((date, currency), Sums { orders, paid, refunded })| {
        let [paid, refunded, net] =
            [paid, refunded, paid.saturating_sub(refunded)].map(|it| MoneyBody::of(it, currency));
        DayBody { date: date.to_string(), orders, paid, refunded, net }
    });
    // Revenue is recorded only from feature level 3 on. If the shop has older orders, the totals may be
    // incomplete, so the response says when recording began. An older order is recognised by its missing
    // return window, a field that was also added at level 3.
    let oldest = view.orders(OrderFilter::default(), Direction::Ascending, None, 1).items.pop();
    let counted_from = oldest.filter(|it| it.extra.return_window_ms.is_none()).map(|_| {
        rfc3339::format(view.rows::<Revenue>(Millis::new(0), 1).pop().map_or(now, |row| row.from))
    });
    let time_zone = zone.iana_name().unwrap_or("UTC").to_owned();
    Some(RevenueBody {
        object: "revenue".into(),
        time_zone,
        counted_from,
        includes_test_orders,
        days: days.collect(),
    })
}
