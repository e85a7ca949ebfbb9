//! The demo's waitlist phase: units from unpaid orders are passed on to buyers on the waitlist, until
//! all units are paid for.
//!
//! The cluster's test clock is advanced, so that nobody has to wait for the payment deadlines.

use std::rc::Rc;
use std::time::{Duration, Instant};

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::stock::Numbers;
use firstcome_api_types::time::Advance;
use firstcome_terminal::client::Client;
use firstcome_terminal::exit::{Exit, ExitError};

use super::paying::settle;
use super::plan::{ADMIN_LIMIT, Plan};
use super::sale::Sale;
use super::say;
use crate::local_cluster::LocalCluster;

/// How long an order may stay unpaid (the setting `pay_within_seconds`).
const PAY_WITHIN_SECONDS: u64 = 900;
/// The real time that buyers get to complete their payment after receiving an order from the waitlist.
const PAYING_LIMIT: Duration = Duration::from_mins(1);
/// The most rounds of expiring unpaid orders before the demo fails. Only a fraction of the orders stays
/// unpaid in each round, so few are needed.
const ROUNDS_MAX: u64 = 80;

/// Lets buyers act on the orders that they get from the waitlist, and advances the test clock to
/// expire abandoned orders, until no order is pending. Returns the total advance in seconds.
pub(super) async fn serve(
    plan: &Plan,
    cluster: &LocalCluster,
    sale: &Rc<Sale>,
) -> anyhow::Result<u64> {
    let admin = cluster.admin(0, ADMIN_LIMIT)?;
    let mut round = 0;
    loop {
        let unpaid = unpaid(&admin, &sale.id).await?;
        let count = unpaid.len();
        let promote = |order| Some((sale.promote(&order)?, order));
        let new: Vec<_> = unpaid.into_iter().filter_map(promote).collect();
        if !new.is_empty() {
            pay_for(sale, new).await;
            continue;
        }
        if count == 0 {
            return Ok(round * PAY_WITHIN_SECONDS);
        }
        if round == ROUNDS_MAX {
            let message = format!("{count} orders do not expire");
            return Err(ExitError::new(Exit::Refused, message).into());
        }
        round += 1;
        let by = Advance { seconds: PAY_WITHIN_SECONDS.cast_signed() };
        admin.retry(op::advance_test_clock(&by)).await?;
        let stock = admin.get(op::get_sale_stock(&sale.id).linearizable()).await?;
        let Numbers { sold, held, waiting, .. } = stock.numbers.unwrap_or_default();
        say(
            plan,
            &format!(
                "{:>3} min later: {} orders expired; sold {sold:>5}  held {held:>5}  waiting \
                 {waiting:>5}",
                round * PAY_WITHIN_SECONDS / 60,
                count
            ),
        );
    }
}

/// Fetches the sale's orders that await payment, oldest first.
async fn unpaid(admin: &Client, sale_id: &str) -> anyhow::Result<Vec<OrderBody>> {
    let orders = || op::list_all_orders().query("sale_id", sale_id).query("order", "asc");
    admin.all(|| orders().query("status", "payment_pending")).await
}

/// Has each buyer, given by index, pay for their order, be declined or abandon it, as planned.
async fn pay_for(sale: &Rc<Sale>, orders: Vec<(usize, OrderBody)>) {
    let deadline = Instant::now() + PAYING_LIMIT;
    let tasks = orders.into_iter().map(|(buyer, order)| {
        let sale = Rc::clone(sale);
        async move { settle(&sale, buyer, &order, deadline).await }
    });
    sale.run_buyers(tasks).await;
}
