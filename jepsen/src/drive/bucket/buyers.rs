//! Buyers who each order one unit, and pay for it by card.

use std::thread;
use std::time::Duration;

use serde_json::json;

use super::host::Host;
use super::world::World;
use crate::record::bucket::Purchase;
use crate::record::payment::UNIT_PRICE;

/// The time from one buyer's arrival to the next.
const ARRIVAL_PAUSE: Duration = Duration::from_millis(40);
/// The maximum number of card payment attempts per buyer. The provider declines one in nine.
const CARDS_MAX: usize = 2;

impl World {
    /// Has `count` buyers arrive one after the other, at each of the hosts in turn, and waits for
    /// them. Returns how many have paid.
    pub(super) fn sell_out(
        &self,
        hosts: &[&Host],
        sale: &str,
        count: u64,
    ) -> anyhow::Result<usize> {
        Ok(self.sell(hosts, sale, count)?.len())
    }

    /// Works like [`Self::sell_out`], and returns the paid orders.
    pub(super) fn sell(
        &self,
        hosts: &[&Host],
        sale: &str,
        count: u64,
    ) -> anyhow::Result<Vec<String>> {
        let line = format!("token --role customer --count {count} --key-file saved.key");
        let tokens = self.program.run(&line)?;
        Ok(thread::scope(|scope| {
            let mut buyers = Vec::new();
            for (token, host) in tokens.lines().zip(hosts.iter().cycle()) {
                buyers.push(scope.spawn(move || self.buy(host, sale, token)));
                // Buyers at different hosts arrive together, so that the hosts race.
                if buyers.len() % hosts.len() == 0 {
                    thread::sleep(ARRIVAL_PAUSE);
                }
            }
            buyers.into_iter().filter_map(|buyer| buyer.join().ok()?).collect()
        }))
    }

    /// Returns the id of the order if the shop has confirmed its payment.
    fn buy(&self, host: &Host, sale: &str, token: &str) -> Option<String> {
        let lines = json!({ "lines": [{ "sale_id": sale, "quantity": 1 }] });
        let order = host.post("/v1/orders", token, lines)?["id"].as_str()?.to_owned();
        let purchase = Purchase { sale: sale.to_owned(), ..Purchase::default() };
        self.record().orders.insert(order.clone(), purchase);
        for _ in 0..CARDS_MAX {
            let path = format!("/v1/orders/{order}/payments");
            let payment = host.post(&path, token, json!({ "provider": "toss" }))?;
            let attempt = payment["checkout"]["provider_order_id"].as_str()?;
            let confirmation = json!({
                "amount": UNIT_PRICE, "payment_key": format!("tk_{attempt}"), "provider_order_id": attempt,
            });
            let path = format!("/v1/payments/{}/confirmations", payment["id"].as_str()?);
            if host.post(&path, token, confirmation).is_some() {
                return Some(order);
            }
        }
        None
    }

    /// Has staff ship these orders.
    pub(super) fn ship(&self, host: &Host, orders: &[String]) -> anyhow::Result<()> {
        for order in orders {
            host.run(&format!("order ship {order}"))?;
            self.record().orders.entry(order.clone()).or_default().is_shipped = true;
        }
        Ok(())
    }
}
