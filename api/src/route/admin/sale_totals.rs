//! Staff route for a sale's totals: its revenue, the refunds made, and the refunds still owed.
//!
//! The totals are summed over the sale's orders a page at a time, so they are not a snapshot of one
//! moment. An order is paid as a whole but may also contain items from other sales, so its payments and
//! shipping fee are split across its lines.

use std::time::Duration;

use firstcome_api_types::message::MessageBody;
use firstcome_api_types::money::MoneyBody;
use firstcome_api_types::op;
use firstcome_api_types::sale_totals::{CallOffBody, SaleTotalsBody};
use firstcome_domain::View as _;
use firstcome_domain::id::SaleId;
use firstcome_domain::mailing::people::is_with_shop;
use firstcome_domain::mailing::{Content, Mailing, Stage};
use firstcome_domain::order::tax::included_tax;
use firstcome_domain::order::{Concern, Line, Order};
use firstcome_domain::order_archive::CarryForward;
use firstcome_domain::payment::refunds;
use firstcome_domain::sale::Sale;
use firstcome_domain::stock::{Pool, PoolId};
use firstcome_storage::query::{Direction, OrderFilter};

use crate::pipeline::call::{Call, Read};
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

/// The number of orders that are read at a time when summing a sale's totals.
const PAGE_ROWS: usize = 200;

routes! {
    with { tag: "staff: sales", permission: PaymentsRead, budget: Admin }

    /// Returns what was paid for a sale, what was refunded, and what is owed. Reads all of its
    /// orders.
    get_sale_totals { time_max: Duration::from_mins(1) } => get;
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: SaleId = call.id()?;
    let pool = PoolId::Sale(id);
    let Read { value: sale, revision } = call.read(|rows| rows.get::<Sale>(id)).await?;
    let sale = sale.ok_or_else(|| Problem::new(Code::NotFound).at(revision))?;
    let includes_test_orders = !call.app.options.is_live();
    let filter = OrderFilter { pool: Some(pool), ..OrderFilter::default() };
    let mut sums = [0_i64; 6];
    let mut orders = 0;
    let mut test_orders = 0;
    let mut orders_left = 0;
    let mut orders_shipped = 0;
    let mut orders_listed = 0;
    let mut failed_refunds = 0;
    let level = call.app.node.level();
    let notice = Content::CalledOff(String::new()).notice_id(PoolId::Sale(sale.whole()));
    let is_undoing = call
        .read_applied(|rows| rows.get::<Mailing>(notice))?
        .value
        .is_some_and(|it| it.stage == Stage::Orders);
    let mut after = None;
    loop {
        let page =
            call.read_applied(|view| view.orders(filter, Direction::Ascending, after, PAGE_ROWS))?;
        for order in page.value.items.iter().filter(|order| was_paid(order)) {
            test_orders += u64::from(order.is_test());
            if includes_test_orders || !order.is_test() {
                orders += 1;
                for (sum, share) in sums
                    .iter_mut()
                    .zip(share_of(order, pool).into_iter().chain(tax_of(order, pool)))
                {
                    *sum = sum.saturating_add(share);
                }
            }
        }
        for order in &page.value.items {
            let lines =
                || order.lines.iter().filter(|it| it.is_from(pool) && order.units_of(it) > 0);
            let is_left = lines().any(|it| is_with_shop(order, it, level));
            // A shipped order can still contain event tickets that were not handed over. Count such an
            // order as awaiting a refund only while the sale is still being canceled. Below feature
            // level 4, canceling a sale skipped such tickets, so the order would otherwise be counted
            // forever.
            let is_left = is_left && (order.is_unshipped() || is_undoing);
            orders_left += u64::from(is_left);
            orders_shipped += u64::from(!is_left && lines().next().is_some());
            orders_listed += u64::from(order.concerns().any(|it| it == Concern::CalledOff));
            failed_refunds += u64::from(order.payment.has_refund_to_retry());
        }
        after = page.value.next.filter(|next| next.ticket <= revision);
        if after.is_none() {
            break;
        }
        tokio::task::yield_now().await;
    }
    let archived = call.read_applied(|rows| {
        let pools = sale.extra.variants.iter().map(|id| PoolId::Sale(*id)).chain([pool]);
        pools.filter_map(|pool| rows.get::<CarryForward>(pool)).map(|it| it.sold).sum()
    })?;
    let call_off = call.read_applied(|rows| {
        let message = MessageBody::of(&*rows.get::<Mailing>(notice)?);
        let lines = sale.sales_with_stock().filter_map(|id| rows.get::<Pool>(PoolId::Sale(id)));
        let entries_left = lines.map(|pool| pool.waiting).sum();
        Some(CallOffBody { orders_left, orders_shipped, orders_listed, entries_left, message })
    })?;
    let [paid, refunded, owed, charged_back, tax, refunded_tax] = sums;
    let money = |amount| MoneyBody::of(amount, sale.price.currency);
    let body = SaleTotalsBody {
        object: "sale_totals".into(),
        sale_id: id.to_string(),
        orders,
        paid: money(paid),
        refunded: money(refunded),
        owed: money(owed),
        charged_back: money(charged_back),
        net: money([refunded, owed, charged_back].into_iter().fold(paid, i64::saturating_sub)),
        tax: money(tax),
        refunded_tax: money(refunded_tax),
        test_orders,
        includes_test_orders,
        archived_units: archived.value,
        failed_refunds,
        call_off: call_off.value,
    };
    call.shown(&body, revision)
}

/// Returns whether an order was ever paid. Free orders count too, although no money was received for
/// them.
fn was_paid(order: &Order) -> bool {
    !order.payment.captures.is_empty() || order.paid_at().is_some()
}

/// Returns one sale's share of an order's money, as `[paid, refunded, owed, charged back]`. `pool`
/// identifies the sale. Money that goes back to the buyer is attributed first to the units that were
/// refunded, and then to the remaining value of each order line.
fn share_of(order: &Order, pool: PoolId) -> [i64; 4] {
    let of_pool = |parts: &[i64]| of_pool(order, pool, parts);
    // Split the payment over the order lines by price. If every line is free, only the shipping fee was
    // paid, so split it equally.
    let weight = |line: &Line| if order.subtotal() == 0 { 1 } else { line.price_of(line.quantity) };
    let paid = split(order.payment.captured(), &order.lines.iter().map(weight).collect::<Vec<_>>());
    let (mut of_refunded_units, mut of_kept_units): (Vec<_>, Vec<_>) = order
        .lines
        .iter()
        .zip(&paid)
        .map(|(line, paid)| {
            let refunded = line.price_of(line.extra.refunded_quantity).min(*paid);
            (refunded, paid - refunded)
        })
        .unzip();
    let mut back = |mut amount: i64| {
        let first = of_pool(&take(&mut amount, &mut of_refunded_units));
        first + of_pool(&take(&mut amount, &mut of_kept_units))
    };
    let lost = order.payment.charged_back_in_all();
    [of_pool(&paid), back(refunds::refunded(order)), back(order.payment.owed()), back(lost)]
}

/// Returns the `[charged, refunded]` tax for an order's lines from this sale.
fn tax_of(order: &Order, pool: PoolId) -> [i64; 2] {
    let tax = |line: &Line, units| included_tax(line.price_of(units), line.extra.tax_basis_points);
    let mut weights: Vec<_> = order.lines.iter().map(|line| tax(line, line.quantity)).collect();
    if weights.iter().all(|it| *it == 0) {
        weights.fill(1);
    }
    let mut back = order.refunded_tax();
    let charged = split(order.net_tax() + back, &weights);
    let parts = order.lines.iter().zip(&charged).map(|(line, charged)| {
        let refunded = tax(line, line.extra.refunded_quantity).min(*charged);
        (refunded, charged - refunded)
    });
    let (refunded, kept): (Vec<_>, Vec<_>) = parts.unzip();
    let back = [refunded, kept].map(|mut it| of_pool(order, pool, &take(&mut back, &mut it)));
    [of_pool(order, pool, &charged), back.into_iter().sum()]
}

/// Sums the amounts in `parts`, which has one per order line, over the lines that were bought from the
/// sale `pool`.
fn of_pool(order: &Order, pool: PoolId, parts: &[i64]) -> i64 {
    order.lines.iter().zip(parts).filter(|(line, _)| line.is_from(pool)).map(|(_, it)| it).sum()
}

/// Deducts as much of `amount` as `balances` cover, in proportion to each balance, and leaves the
/// remainder in `amount`. Returns the deduction from each balance.
fn take(amount: &mut i64, balances: &mut [i64]) -> Vec<i64> {
    let taken = balances.iter().sum::<i64>().min(*amount);
    let parts = split(taken, balances);
    for (balance, part) in balances.iter_mut().zip(&parts) {
        *balance -= part;
    }
    *amount -= taken;
    parts
}

/// Splits an amount in proportion to weights. It rounds running sums, so the parts add up exactly.
fn split(amount: i64, weights: &[i64]) -> Vec<i64> {
    let total: i128 = weights.iter().copied().map(i128::from).sum();
    let mut weight_so_far = 0;
    let mut given = 0;
    let parts = weights.iter().map(|weight| {
        weight_so_far += i128::from(*weight);
        let due = (i128::from(amount) * weight_so_far).checked_div(total).unwrap_or(0);
        let part = due - std::mem::replace(&mut given, due);
        i64::try_from(part).unwrap_or(amount)
    });
    parts.collect()
}
