//! The routes of the stand-in's REST API.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::books::{Books, now};

pub(super) type Query = BTreeMap<String, String>;

/// The built-in statuses. An order list includes other statuses only if the query names them.
const OWN_STATUSES: [&str; 7] =
    ["pending", "processing", "on-hold", "completed", "cancelled", "refunded", "failed"];

pub(super) fn error(status: u16, code: &str) -> (u16, Value) {
    (status, json!({ "code": code, "data": { "status": status } }))
}

impl Books {
    /// Handles a request to the REST API, and returns its status and JSON body. With `is_stale`,
    /// reads show each order as it was before its last change.
    pub(super) fn handle(
        &mut self,
        (method, route): (&str, &str),
        query: &Query,
        body: &Value,
        is_stale: bool,
    ) -> (u16, Value) {
        let path: Vec<_> = route.strip_prefix("/wc/v3/").unwrap_or_default().split('/').collect();
        let id: usize = path.get(1).and_then(|it| it.parse().ok()).unwrap_or(0);
        let exists =
            id.checked_sub(1).and_then(|at| self.orders.get(at)).is_some_and(Value::is_object);
        let is_ascii = |email: &Value| email.as_str().is_none_or(str::is_ascii);
        match (method, &path[..]) {
            ("GET", ["products"]) => {
                let skus = query.get("sku").map_or_default(|it| it.to_lowercase());
                let is_asked = |it: &&Value| {
                    let sku = it["sku"].as_str().unwrap_or_default().to_lowercase();
                    skus.is_empty() || skus.split(',').any(|it| it == sku)
                };
                (200, self.products.iter().filter(is_asked).cloned().collect())
            }
            ("GET", ["products", _]) => self.products.iter().find(|it| it["id"] == id).map_or_else(
                || error(404, "woocommerce_rest_product_invalid_id"),
                |it| (200, it.clone()),
            ),
            ("GET", ["orders", "statuses"]) => {
                let all = OWN_STATUSES.iter().chain(&["pre-ordered", "shipped"]);
                (200, all.map(|slug| json!({ "slug": slug })).collect())
            }
            ("GET", ["orders"]) => (200, self.list(query, is_stale)),
            ("POST", ["orders"]) if !is_ascii(&body["billing"]["email"]) => {
                error(400, "rest_invalid_param")
            }
            ("POST", ["orders"]) => (201, self.create(body)),
            ("POST", ["orders", "batch"]) => (200, json!([])),
            ("POST" | "PUT", ["orders", _]) if !exists => {
                error(400, "woocommerce_rest_shop_order_invalid_id")
            }
            (_, ["orders", ..]) if !exists => error(404, "woocommerce_rest_shop_order_invalid_id"),
            ("GET", ["orders", _]) => (200, self.shown(id, is_stale).clone()),
            ("POST" | "PUT", ["orders", _]) => {
                if let Some((id, gateway)) = self.before_update.take() {
                    self.finish(id, gateway);
                }
                self.set(id, body["status"].as_str().unwrap_or_default());
                if let Some(fields) = self.orders[id - 1]["meta_data"].as_array_mut() {
                    for new in body["meta_data"].as_array().into_iter().flatten() {
                        fields.retain(|it| it["key"] != new["key"]);
                        fields.push(new.clone());
                    }
                }
                (200, self.orders[id - 1].clone())
            }
            ("DELETE", ["orders", _]) if query.get("force").is_some_and(|it| it == "true") => {
                (200, self.orders[id - 1].take())
            }
            ("POST", ["orders", _, "notes"]) => {
                self.orders[id - 1]["note"] = body["note"].clone();
                (201, body.clone())
            }
            ("GET", path) => {
                self.setting(path).map_or_else(|| error(404, "rest_no_route"), |it| (200, it))
            }
            _ => error(404, "rest_no_route"),
        }
    }

    /// Returns the response of the settings or system route at `path`, or `None` for an unknown
    /// route.
    fn setting(&self, path: &[&str]) -> Option<Value> {
        Some(match path {
            ["settings", "general", "woocommerce_currency"] => json!({ "value": self.currency }),
            ["settings", "general", "woocommerce_calc_taxes"] => {
                json!({ "value": if self.has_taxes_off { "no" } else { "yes" } })
            }
            ["settings", "tax", "woocommerce_shipping_tax_class"] => json!({ "value": "inherit" }),
            ["settings", "tax", "woocommerce_prices_include_tax"] => {
                json!({ "value": if self.prices_include_tax { "yes" } else { "no" } })
            }
            ["system_status"] => json!({ "environment": { "version": self.version_text() } }),
            ["payment_gateways"] => ["card", "bacs", "cheque", "cod"]
                .into_iter()
                .map(|id| json!({ "id": id, "enabled": self.gateways.contains(&id) }))
                .collect(),
            ["data", "countries", "us"] => {
                json!({ "code": "US", "states": [{ "code": "CA", "name": "California" }] })
            }
            ["data", "countries", _] => json!({ "states": [] }),
            _ => return None,
        })
    }

    fn version_text(&self) -> String {
        format!("{}.{}.{}", self.version.0, self.version.1, self.version.2)
    }

    /// Checks whether the imitated version supports the `created_via` field, which needs 9.9 or
    /// later.
    const fn knows_created_via(&self) -> bool {
        self.version.0 > 9 || (self.version.0 == 9 && self.version.1 >= 9)
    }

    /// Returns the order `id`, or with `is_stale` its state before its last change.
    fn shown(&self, id: usize, is_stale: bool) -> &Value {
        self.earlier.get(&id).filter(|_| is_stale).unwrap_or(&self.orders[id - 1])
    }

    /// Returns one page of the orders that match `query`, newest first by default.
    fn list(&self, query: &Query, is_stale: bool) -> Value {
        let number =
            |name: &str, default| query.get(name).and_then(|it| it.parse().ok()).unwrap_or(default);
        let statuses =
            query.get("status").map_or_else(|| OWN_STATUSES.to_vec(), |it| it.split(',').collect());
        let via = query.get("created_via").filter(|_| self.knows_created_via());
        let is_asked = |it: &&Value| {
            it.is_object()
                && statuses.iter().any(|status| it["status"] == *status)
                && via.is_none_or(|via| it["created_via"] == **via)
                && query
                    .get("modified_after")
                    .is_none_or(|at| it["date_modified_gmt"].as_str() > Some(at))
        };
        let all = (1..=self.orders.len()).map(|id| self.shown(id, is_stale));
        let mut all: Vec<_> = all.filter(is_asked).collect();
        if query.get("order").is_none_or(|it| it != "asc") {
            all.reverse();
        }
        all.chunks(number("per_page", 10))
            .nth(number("page", 1) - 1)
            .into_iter()
            .flatten()
            .map(|it| (*it).clone())
            .collect()
    }

    /// Creates and returns an order, adding tax to the net amounts in `body`. Accepts any currency,
    /// and lines with unknown products.
    fn create(&mut self, body: &Value) -> Value {
        let mut order = body.clone();
        let id = self.orders.len() + 1;
        let is_known = |line: &&Value| {
            self.products
                .iter()
                .any(|it| it["id"] == line["product_id"] || it["id"] == line["variation_id"])
        };
        let lines = body["line_items"].as_array().into_iter().flatten().filter(is_known);
        let lines = lines.chain(body["shipping_lines"].as_array().into_iter().flatten());
        let of_state = body["shipping"]["state"].as_str().and_then(|it| self.state_taxes.get(it));
        let of_postcode =
            body["shipping"]["postcode"].as_str().and_then(|it| self.postcode_taxes.get(it));
        let rate = of_postcode.or(of_state).unwrap_or(&self.tax_basis_points);
        let rate = if self.has_taxes_off { 0 } else { *rate };
        // The net amount and the tax of each line are rounded separately.
        let cents: u64 = lines
            .filter_map(|it| millionths(it["total"].as_str()?))
            .map(|net| (net + 5_000) / 10_000 + (net * u64::from(rate) + 50_000_000) / 100_000_000)
            .sum();
        order["total"] = format!("{}.{:02}", cents / 100, cents % 100).into();
        (order["id"], order["number"], order["date_paid"]) =
            (id.into(), format!("W{id}").into(), Value::Null);
        (order["payment_method"], order["version"]) = ("".into(), self.version_text().into());
        if !self.knows_created_via() {
            order["created_via"] = "rest-api".into();
        }
        order["payment_url"] =
            format!("{}/checkout/order-pay/{id}/?pay_for_order=true&key=wc_order_{id}", self.url)
                .into();
        order["date_modified_gmt"] = now().into();
        self.orders.push(order.clone());
        order
    }
}

/// Parses a decimal number into millionths: `1.5` becomes 1 500 000.
fn millionths(decimal: &str) -> Option<u64> {
    let (whole, fraction) = decimal.split_once('.').unwrap_or((decimal, ""));
    format!("{whole}{fraction:0<6}").parse().ok()
}
