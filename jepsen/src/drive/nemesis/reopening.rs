//! Reopens a shop that was restored from a copy. The shop must sell nothing until its release,
//! which is when staff ask for the reopening.
//!
//! Before the release, customers try to buy everything three times: after the cluster has started,
//! after the deadlines of the `TimedStock` have passed and its units were freed, and after staff
//! have resumed all sales and offered all products. This file records the responses; the checker
//! `closed_shop` judges them.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use serde_json::json;

use super::context::FaultContext;
use super::timed_stock::{
    DUE_SECONDS, Line, TimedStock, id, join, order, step_unless_closed, token,
};
use crate::drive::admin_client::AdminClient;
use crate::judge::check::EARLY_AGE_NS;
use crate::judge::check::recovery::LIMIT;
use crate::record::http::{Request, Response};
use crate::record::reopening::{Answer, Purchase, Reopening, Stage, Way, shop_event};

/// Reopens the running cluster that was made from a copy at `revision`.
pub(super) fn reopen(
    context: &mut FaultContext<'_>,
    stock: &TimedStock,
    revision: u64,
) -> anyhow::Result<Reopening> {
    let mut shop = Shop {
        admin: AdminClient::new(token(context.cluster, "admin")?),
        api: context.cluster.node(0)?.api,
        nodes: context.cluster.founders().iter().map(|node| node.api).collect(),
        purchases: Vec::new(),
    };
    let waiting = shop.waiting(stock)?;
    let sales = shop.ids("/v1/sales")?;
    let offered = shop.ids("/v1/products")?;
    let withdrawn = shop.ids("/v1/products?status=discontinued")?;
    let pools = [&sales[..], &offered, &withdrawn].concat();

    shop.buy_everything(Stage::Restored, &token(context.cluster, "customer")?, stock, &pools)?;
    let advance = json!({"seconds": DUE_SECONDS});
    shop.admin.post(shop.api, "/v1/admin/test-clock/advances", "advance", &advance)?;
    stock.free(&mut shop.admin, shop.api)?;
    shop.buy_everything(Stage::Expired, &token(context.cluster, "customer")?, stock, &pools)?;
    shop.resume(&sales, &withdrawn)?;
    shop.buy_everything(Stage::Resumed, &token(context.cluster, "customer")?, stock, &pools)?;

    // Order from the first pool right after the release, to check that its waitlist is served
    // before a new buyer. The other waitlists must be served without an order to trigger it.
    let (raced, others) = stock.lines.split_first().context("no line")?;
    let first = token(context.cluster, "customer")?;
    let released = shop.release()?;
    shop.buy_after_release(&first, &raced.pool)?;
    context.wait(LIMIT, |_| Ok(shop.waiting(stock)?.is_empty()))?;
    // Read all events and filter them. A restored shop may reject the copy's revision as a cursor
    // if that log entry produced no event.
    let all = shop.admin.events(shop.api, 0)?;
    let events = all.iter().filter_map(shop_event).filter(|it| it.revision > revision).collect();
    for line in others {
        shop.buy_after_release(&token(context.cluster, "customer")?, &line.pool)?;
    }
    Ok(Reopening { waiting, purchases: shop.purchases, released, events })
}

/// A restored cluster, and the attempts to buy from it so far.
struct Shop {
    admin: AdminClient,
    /// The node that staff use.
    api: SocketAddr,
    /// The nodes that buyers use, in turn.
    nodes: Vec<SocketAddr>,
    purchases: Vec<Purchase>,
}

impl Shop {
    fn ids(&mut self, path: &str) -> anyhow::Result<Vec<String>> {
        self.admin.list(self.api, path)?.iter().map(id).collect()
    }

    /// Returns the id of each waitlist entry of the timed stock that is still waiting, by pool.
    fn waiting(&mut self, stock: &TimedStock) -> anyhow::Result<BTreeMap<String, String>> {
        let mut waiting = BTreeMap::new();
        for Line { pool, entry, token } in &stock.lines {
            let path = format!("/v1/waitlist-entries/{entry}");
            if AdminClient::new(token.clone()).get(self.api, &path)?["status"] == "waiting" {
                waiting.insert(pool.clone(), entry.clone());
            }
        }
        Ok(waiting)
    }

    /// Tries to order from every pool, and to join the waitlists of the timed stock.
    fn buy_everything(
        &mut self,
        stage: Stage,
        buyer: &str,
        stock: &TimedStock,
        pools: &[String],
    ) -> anyhow::Result<()> {
        // Try the timed stock first. If the shop wrongly accepts orders, this buyer soon reaches
        // the order limit, and later attempts would be refused for that reason.
        let timed: Vec<&String> = stock.lines.iter().map(|line| &line.pool).collect();
        for pool in timed.iter().copied().chain(pools.iter().filter(|it| !timed.contains(it))) {
            self.attempt(stage, Way::Order, pool, &order(buyer, &self.key(), pool, 1))?;
        }
        for pool in &timed {
            self.attempt(stage, Way::Join, pool, &join(buyer, &self.key(), pool))?;
        }
        Ok(())
    }

    fn resume(&mut self, sales: &[String], withdrawn: &[String]) -> anyhow::Result<()> {
        for product in withdrawn {
            let read = format!("/v1/products/{product}");
            let version = self.admin.get(self.api, &read)?["version"].as_u64();
            let path = format!("/v1/admin/products/{product}");
            let body = json!({"status": "available"});
            let offer =
                Request::patch(path, self.admin.token(), version.context("no version")?, body);
            // A retry fails with a version conflict, so check the product instead of the response.
            let response = self.admin.send(self.api, &offer)?;
            let is_offered = self.admin.get(self.api, &read)?["status"] != "discontinued";
            ensure!(is_offered, "{product} cannot be offered: {response:?}");
        }
        for sale in sales {
            step_unless_closed(&mut self.admin, self.api, sale, "resumptions")?;
        }
        Ok(())
    }

    /// Reopens the shop, whatever the payment providers say. Returns a lower bound
    /// on the revision that cleared it. The response's own revision may be too high, because the
    /// request may have been retried.
    fn release(&mut self) -> anyhow::Result<u64> {
        let read = Request::get("/v1/admin/orders?limit=1", self.admin.token());
        let before = revision(&self.admin.send(self.api, &read)?)?;
        self.admin.post(self.api, "/v1/cluster/reopenings", "reopen", &json!({"force": true}))?;
        Ok(before + 1)
    }

    /// Orders one unit. A node may refuse early, from local state that predates the release. In
    /// that case, waits until that state has expired and retries once.
    fn buy_after_release(&mut self, buyer: &str, pool: &str) -> anyhow::Result<()> {
        let request = order(buyer, &self.key(), pool, 1);
        let stale_until = Instant::now() + Duration::from_nanos(EARLY_AGE_NS);
        let mut response = self.admin.send(self.node(), &request)?;
        if response.body.as_ref().is_some_and(|body| body["early"] == true) {
            thread::sleep(stale_until.saturating_duration_since(Instant::now()));
            response = self.admin.send(self.node(), &request)?;
        }
        self.record(Stage::Released, Way::Order, pool, &response)
    }

    fn attempt(
        &mut self,
        stage: Stage,
        way: Way,
        pool: &str,
        request: &Request,
    ) -> anyhow::Result<()> {
        let response = self.admin.send(self.node(), request)?;
        self.record(stage, way, pool, &response)
    }

    fn record(
        &mut self,
        stage: Stage,
        way: Way,
        pool: &str,
        response: &Response,
    ) -> anyhow::Result<()> {
        let answer = if response.is_success() {
            Answer::Accepted(revision(response)?)
        } else {
            let code = response.body.as_ref().and_then(|body| body["code"].as_str());
            Answer::Refused(code.with_context(|| format!("no code in {response:?}"))?.to_owned())
        };
        self.purchases.push(Purchase { stage, way, pool: pool.to_owned(), answer });
        Ok(())
    }

    /// The node of the next attempt.
    fn node(&self) -> SocketAddr {
        let next = self.purchases.len().checked_rem(self.nodes.len());
        next.and_then(|at| self.nodes.get(at)).copied().unwrap_or(self.api)
    }

    /// The idempotency key of the next attempt.
    fn key(&self) -> String {
        format!("reopening-{}", self.purchases.len())
    }
}

fn revision(response: &Response) -> anyhow::Result<u64> {
    let header = response.headers.get("x-revision").and_then(|text| text.parse().ok());
    header.with_context(|| format!("no X-Revision in {response:?}"))
}
