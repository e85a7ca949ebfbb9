//! `clicks`: thirty buyers, each pinned to a node, buy from one sale that does not sell out, and
//! read their order back.
//!
//! Each buys once in the first two seconds. After five quiet seconds all buy at once, and from then
//! on each buys every two seconds. A buyer retries a failed request with the same key at the same
//! node, whether or not that node reports that it is ready.
//!
//! `pages` opens its sale here too; its buyers are the [`crowd`](crate::drive::crowd).

use std::time::Duration;

use super::in_flight::{InFlight, RetryPolicy};
use super::sale_workload::PAY_WITHIN_SECONDS;
use super::sales::Sales;
use super::{Keys, Route, Sale, Step, Workload, WorkloadConfig};
use crate::record::invocation::{self, Customer, Invocation, Reply};

/// When the quiet phase begins, in ms since the clients started. Also the time between two
/// purchases of a buyer.
pub const QUIET_MS: u64 = 2_000;
/// When all buyers order at once, in ms since the clients started.
pub const BURST_MS: u64 = 7_000;
const BUYERS: usize = 30;
/// The pause before a request is repeated, and while the sale is not open.
const PAUSE: Duration = Duration::from_millis(250);

/// The workload.
#[derive(Debug)]
pub(super) struct Clicks {
    config: WorkloadConfig,
    units: u64,
    keys: Keys,
    sales: Sales,
    buyers: Vec<Buyer>,
    /// The requests in flight. A purchase carries its customer, and a read carries `None`.
    in_flight: InFlight<Option<Customer>>,
    began: Option<Duration>,
    closing: bool,
}

#[derive(Debug, Default)]
struct Buyer {
    /// When it clicks next, in ms since the clients started.
    due_ms: u64,
    has_failed: bool,
    /// The read of the order that it has just placed.
    look: Option<Invocation>,
}

impl Clicks {
    /// Creates the workload with its buyers, and a sale that has one unit per customer.
    pub(super) fn new(config: WorkloadConfig) -> Self {
        let buyers = (0..BUYERS).map(|at| Buyer { due_ms: offset_ms(at), ..Buyer::default() });
        let units = config.customers.len() as u64;
        Self { buyers: buyers.collect(), ..Self::sale_only(config, units) }
    }

    /// Creates a workload that only opens a sale of `units` units. Its buyers are run separately.
    pub(super) fn sale_only(config: WorkloadConfig, units: u64) -> Self {
        Self {
            sales: Sales::new(&config, PAY_WITHIN_SECONDS, false),
            config,
            units,
            keys: Keys::default(),
            buyers: Vec::new(),
            in_flight: InFlight::new(BUYERS),
            began: None,
            closing: false,
        }
    }
}

/// Returns a buyer's start delay, which spreads all buyers evenly over two seconds.
const fn offset_ms(buyer: usize) -> u64 {
    QUIET_MS * buyer as u64 / BUYERS as u64
}

/// Returns the time of a buyer's next purchase after one at `now_ms`, in ms since the clients
/// started.
fn next_click_ms(buyer: usize, now_ms: u64) -> u64 {
    let first = BURST_MS + offset_ms(buyer);
    match now_ms.checked_sub(first) {
        Some(since) => now_ms + QUIET_MS - since % QUIET_MS,
        None if now_ms < BURST_MS => BURST_MS,
        None => first,
    }
}

impl Workload for Clicks {
    fn clients(&self) -> usize {
        self.buyers.len() + 1
    }

    fn next(&mut self, client: usize, now: Duration) -> Step {
        let elapsed = now.saturating_sub(*self.began.get_or_insert(now));
        let Some(buyer) = self.buyers.get_mut(client) else {
            let is_done = self.closing || self.sales.current().is_some();
            let product = (self.config.product.as_str(), false);
            return self.sales.next(&mut self.keys, is_done, product, |_| (self.units, 1));
        };
        if std::mem::take(&mut buyer.has_failed) {
            return Step::Wait(PAUSE);
        }
        if let Some(again) = self.in_flight.open(client) {
            return again;
        }
        if self.closing {
            return Step::Done;
        }
        let node = Route::Node(client % self.config.nodes);
        if let Some(look) = buyer.look.take() {
            return self.in_flight.begin(client, (look, None), RetryPolicy::UntilKnown, node);
        }
        let Some(sale) = self.sales.current() else { return Step::Wait(PAUSE) };
        if let Some(left) = Duration::from_millis(buyer.due_ms).checked_sub(elapsed) {
            return Step::Wait(left);
        }
        let Some(customer) = self.config.customers.pop() else { return Step::Done };
        buyer.due_ms = next_click_ms(client, elapsed.as_millis().try_into().unwrap_or(u64::MAX));
        let order = invocation::order(&customer, &self.keys.next(), &sale.id, 1);
        self.in_flight.begin(client, (order, Some(customer)), RetryPolicy::UntilKnown, node)
    }

    fn on_reply(&mut self, client: usize, sent: &Invocation, reply: &Reply) {
        let Some(buyer) = self.buyers.get_mut(client) else {
            return drop(self.sales.on_reply(reply));
        };
        let outcome = self.in_flight.on_reply(client, reply);
        buyer.has_failed = outcome.is_none();
        if let (Some((Some(customer), _)), Some(sale), Some(order)) =
            (outcome, &sent.pool, reply.text("order"))
        {
            buyer.look = Some(invocation::look(&customer, sale, order));
        }
    }

    fn close(&mut self) {
        self.closing = true;
    }

    fn sales(&self) -> Vec<Sale> {
        self.sales.all.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_a_quiet_period_all_buyers_order_at_once_and_then_at_staggered_times() {
        let clicks = |buyer| {
            let next = |ms: &u64| Some(next_click_ms(buyer, *ms));
            std::iter::successors(Some(offset_ms(buyer)), next).take(4).collect::<Vec<_>>()
        };
        assert_eq!(clicks(0), [0, 7_000, 9_000, 11_000]);
        assert_eq!(clicks(15), [1_000, 7_000, 8_000, 10_000]);
    }
}
