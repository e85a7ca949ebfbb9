//! "Timed stock": sold-out products and sales whose units become available again while a restored
//! shop is still closed. It is created before any copy is taken, to check that a closed shop
//! neither sells freed units nor serves its waitlists.
//!
//! | Pool | Why it is sold out | When its units are freed |
//! |---|---|---|
//! | a product | all units are in a sale | when the run ends, between the copy and its restore |
//! | another product | all units are in a sale | after [`DUE_SECONDS`], when the sale closes |
//! | a sale | one unpaid order holds all units | when staff cancel the order |
//!
//! A closed shop must not let that order expire after [`DUE_SECONDS`]. Each pool has one customer
//! on its waitlist, for one unit. The workload does not know these pools, so their rows are left
//! out of the dumps.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use anyhow::{Context, ensure};
use serde_json::{Value, json};

use crate::drive::admin_client::AdminClient;
use crate::drive::cluster::process::Cluster;
use crate::record::http::Request;
use crate::record::payment::UNIT_PRICE;
use crate::record::rows::order_row;
use crate::record::timestamp::{rfc3339, unix_ms};

/// The time until the timed stock's order expires and its later sale closes. Three hours is longer
/// than any run (whose tokens last two hours) and than any workload's holds.
pub(super) const DUE_SECONDS: u64 = 3 * 3600;
/// The units of each pool: one for the waitlist, and some for later buyers.
const UNITS: u64 = 5;

/// The products, sales and waitlist entries that were set up. The default is empty.
#[derive(Debug, Default)]
pub struct TimedStock {
    /// The pools that get units back, the sale first.
    pub(super) lines: Vec<Line>,
    /// The unpaid order that holds all units of the first sale.
    hold: String,
    products: Vec<String>,
    sales: Vec<String>,
}

/// A sale or product, and the customer who waits for it.
#[derive(Debug)]
pub(super) struct Line {
    pub(super) pool: String,
    pub(super) entry: String,
    pub(super) token: String,
}

impl TimedStock {
    /// Creates the timed stock on a healthy cluster. `run` is the name of the run, which lasts
    /// `seconds` or more.
    pub fn set_up(
        cluster: &Cluster,
        admin: &mut AdminClient,
        run: &str,
        seconds: u64,
    ) -> anyhow::Result<Self> {
        let api = cluster.node(0)?.api;
        let time = admin.get(api, "/v1/time")?;
        let now = time["now"].as_str().and_then(unix_ms).context("no now in /v1/time")?;
        let after = |seconds: u64| rfc3339(now + i64::try_from(seconds)? * 1_000);
        let mut stock = Self::default();
        // The number of sales so far makes the keys distinct.
        let mut add = |closes_at: Option<String>| -> anyhow::Result<(String, String)> {
            let key = format!("{run}-timed-{}", stock.sales.len());
            let body = json!({"name": "timed", "price": {"amount": UNIT_PRICE, "currency": "KRW"},
                "stock": UNITS, "no_shipping": true, "waitlist": true});
            let product = id(&admin.post(api, "/v1/admin/products", &key, &body)?)?;
            let body = json!({"product_id": product, "title": "timed", "units": UNITS,
                "opens_at": after(0)?, "closes_at": closes_at, "per_customer_limit": UNITS,
                "pay_within_seconds": DUE_SECONDS, "waitlist": true, "sale_only": false});
            let sale = id(&admin.post(api, "/v1/admin/sales", &format!("{key}-sale"), &body)?)?;
            stock.products.push(product.clone());
            stock.sales.push(sale.clone());
            Ok((product, sale))
        };
        let (_, held) = add(None)?;
        let (closing, _) = add(Some(after(DUE_SECONDS)?))?;
        let (overdue, _) = add(Some(after(seconds)?))?;

        let holder = token(cluster, "customer")?;
        stock.hold = id(&admin.write(api, &order(&holder, "hold", &held, UNITS))?)?;
        for pool in [held, closing, overdue] {
            let token = token(cluster, "customer")?;
            let entry = id(&admin.write(api, &join(&token, "join", &pool))?)?;
            stock.lines.push(Line { pool, entry, token });
        }
        Ok(stock)
    }

    /// Frees the units in a restored cluster, whose timers are suspended.
    pub(super) fn free(&self, admin: &mut AdminClient, api: SocketAddr) -> anyhow::Result<()> {
        for sale in self.sales.iter().skip(1) {
            step_unless_closed(admin, api, sale, "closures")?;
        }
        // This is refused if the order has expired, which the checker then reports.
        let path = format!("/v1/admin/orders/{}/cancellations", self.hold);
        admin.send(api, &Request::post(path, admin.token(), "free-hold", json!({})))?;
        Ok(())
    }

    /// Returns the ids of the timed stock's sales and products.
    pub fn pools(&self) -> BTreeSet<&str> {
        self.products.iter().chain(&self.sales).map(String::as_str).collect()
    }

    /// Closes the timed stock's sales and settles its orders in the original cluster, so that none
    /// of its units move during the final phase, or in a run that continues with the data.
    pub fn settle(&self, admin: &mut AdminClient, api: SocketAddr) -> anyhow::Result<()> {
        if self.sales.is_empty() {
            return Ok(());
        }
        for sale in &self.sales {
            step_unless_closed(admin, api, sale, "closures")?;
        }
        let pools = self.pools();
        for row in admin.list(api, "/v1/admin/orders?status=payment_pending")? {
            let row = order_row(&row)?;
            if pools.contains(row.pool.as_str()) {
                let path = format!("/v1/admin/orders/{}/settlements", row.id);
                admin.post(api, &path, &format!("settle-{}", row.id), &json!({}))?;
            }
        }
        Ok(())
    }
}

/// Posts to `closures` or `resumptions` of a sale. It is not an error if the sale is already
/// closed.
pub(super) fn step_unless_closed(
    admin: &mut AdminClient,
    api: SocketAddr,
    sale: &str,
    step: &str,
) -> anyhow::Result<()> {
    let path = format!("/v1/admin/sales/{sale}/{step}");
    let key = format!("{step}-{sale}");
    let answer = admin.send(api, &Request::post(&path, admin.token(), &key, json!({})))?;
    let is_closed = answer.body.as_ref().is_some_and(|body| body["code"] == "sale_closed");
    ensure!(answer.is_success() || is_closed, "POST {path}: {} {:?}", answer.status, answer.body);
    Ok(())
}

/// The token of a new user. It lasts a day, so it outlives [`DUE_SECONDS`].
pub(super) fn token(cluster: &Cluster, role: &str) -> anyhow::Result<String> {
    Ok(cluster.run(&["token", "--role", role, "--ttl", "86400"])?.trim().to_owned())
}

/// An order from a sale, or from the general stock of a product.
pub(super) fn order(token: &str, key: &str, pool: &str, quantity: u64) -> Request {
    let field = if is_sale(pool) { "sale_id" } else { "product_id" };
    Request::post("/v1/orders", token, key, json!({"lines": [{field: pool, "quantity": quantity}]}))
}

/// Builds a request to join the waitlist of a sale or product, for one unit.
pub(super) fn join(token: &str, key: &str, pool: &str) -> Request {
    let kind = if is_sale(pool) { "sales" } else { "products" };
    Request::post(format!("/v1/{kind}/{pool}/waitlist-entries"), token, key, json!({"quantity": 1}))
}

fn is_sale(pool: &str) -> bool {
    pool.starts_with("sal_")
}

/// The id of an object of the API.
pub(super) fn id(object: &Value) -> anyhow::Result<String> {
    Ok(object["id"].as_str().with_context(|| format!("no id in {object}"))?.to_owned())
}
