//! Metrics of open sales: their stock, and how late the node handles deadlines.

use std::time::Duration;

use firstcome_domain::sale::variant;
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_domain::{Millis, View as _, restore};
use firstcome_storage::query::{Direction, ReadView};
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

/// The maximum number of sales that get stock metrics. It is limited because each new sale adds four
/// time series.
const SALES_MAX: usize = 20;

/// Registers the stock of the newest open sales. Some sales hide their stock, so these metrics must
/// not be public.
pub(crate) fn register_stock(rows: &ReadView, now: Millis, registry: &mut Registry) {
    let units = Family::<[(&str, String); 3], Gauge>::default();
    let lines = Family::<[(&str, String); 2], Gauge>::default();
    let number = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
    let open = rows.sales(Some(false), Direction::Descending, None, SALES_MAX, |sale| {
        sale.has_begun(now) && !sale.is_over(now)
    });
    for sale in open.items {
        let Some(pool) = rows.get::<Pool>(PoolId::Sale(sale.id)) else { continue };
        let pool = variant::total(&pool, &variant::all_of(rows, &sale));
        let [id, title] = [("sale", sale.id.to_string()), ("title", sale.title.clone())];
        let balances = pool.balances;
        for (account, count) in
            [("available", balances.available), ("held", balances.held), ("sold", balances.sold)]
        {
            let labels = [id.clone(), title.clone(), ("account", account.to_owned())];
            units.get_or_create(&labels).set(number(count));
        }
        lines.get_or_create(&[id, title]).set(number(pool.waiting.into()));
    }
    let help = "Units of the newest open sales: available, held by unpaid orders, sold";
    registry.register("sale_units", help, units);
    registry.register("sale_waitlist_entries", "Customers in line for a sale", lines);
}

/// Registers how overdue the oldest unhandled deadline is, such as an unpaid order that should have
/// expired or a sale that should have opened.
pub(crate) fn register_lateness(rows: &ReadView, now: Millis, registry: &mut Registry) {
    let late =
        restore::next_timer(rows).map_or(0, |due| now.get().saturating_sub(due.get()).max(0));
    let late = Duration::from_millis(late.unsigned_abs()).as_secs_f64();
    let help = "Age of the oldest deadline that has passed and was not handled yet";
    registry.register("deadline_lateness_seconds", help, ConstGauge::new(late));
}
