//! WooCommerce, through its REST API and with nothing installed in it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_api_types::checkout_test::CheckoutFinding;
use firstcome_domain::kernel::currency::exponent;
use firstcome_domain::order::Order;
use firstcome_domain::payment::link::{Counterpart, LinkCall, LinkState, Phase};
use firstcome_domain::value::Currency;
use firstcome_input::price;
use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use parking_lot::Mutex;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::driver::{Answer, ENDPOINT, Goods, LinkRequest, require_success};
use crate::payment::gateway::CallError;
use crate::payment::http::{Content, HttpClient, Outgoing, Reply};
use crate::payment::incidents::{SKU, STATUS};
use crate::payment::limiter::Permit;

/// How `created_via` begins for our orders.
pub(super) const ORIGIN: &str = "firstcome:";
/// How long the products of a SKU are remembered, so that a rush asks for them once.
const PRODUCTS_TIME: Duration = Duration::from_secs(10);
const LATE_NOTE: &str = "Paid after its time had run out in firstcome, so the units may have gone to \
                         somebody else. Refund it, or reinstate it there before you ship it.";

pub(in crate::payment) struct WooCommerce {
    pub(super) http: HttpClient,
    base: String,
    products: Mutex<BTreeMap<String, (Instant, Vec<Product>)>>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Product {
    id: u64,
    parent_id: u64,
    sku: String,
    status: String,
    stock_quantity: Option<f64>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct WooOrder {
    pub(super) id: u64,
    pub(super) created_via: String,
    pub(super) date_modified_gmt: Option<String>,
    status: String,
    number: Option<String>,
    currency: String,
    total: String,
    payment_url: Option<String>,
    date_paid: Option<String>,
}

impl WooOrder {
    /// `None` for a status that a plugin has added.
    pub(super) fn state(&self, is_flagged: bool) -> Option<LinkState> {
        Some(match self.status.as_str() {
            "processing" => LinkState::Paid,
            "completed" => LinkState::Fulfilled,
            // A gateway can put a paid order back.
            "pending" | "failed" | "on-hold" if self.date_paid.is_some() && !is_flagged => {
                LinkState::Paid
            }
            "pending" | "failed" | "on-hold" => LinkState::Open,
            "cancelled" | "refunded" | "trash" => LinkState::Closed,
            _ => return None,
        })
    }
}

/// The header for `USER:PASSWORD`. An application password has blanks.
pub(super) fn login(secret: &str) -> Option<HeaderMap> {
    let secret = Some(secret.trim()).filter(|it| !it.contains(char::is_control))?;
    secret.split_once(':').filter(|(user, password)| !user.is_empty() && !password.is_empty())?;
    let value = HeaderValue::try_from(format!("Basic {}", STANDARD.encode(secret))).ok()?;
    Some([(AUTHORIZATION, value)].into_iter().collect())
}

impl WooCommerce {
    pub(super) fn new(http: HttpClient, path: &str) -> Self {
        let root =
            path.trim_end_matches('/').trim_end_matches("/wc/v3").trim_end_matches("/wp-json");
        Self { http, base: format!("{root}/wp-json/wc/v3"), products: Mutex::default() }
    }

    pub(super) async fn ask(&self, request: &LinkRequest<'_>) -> Result<Answer, CallError> {
        let LinkRequest { permit, call, order, link, .. } = *request;
        let mut found = match (self.find(request).await?, call) {
            (Some(found), _) => found,
            (None, LinkCall::Open) => {
                self.write(permit, Method::POST, "/orders", self.new_order(request).await?).await?
            }
            (None, _) => return Ok(Answer::NONE),
        };
        let is_flagged = link.phase == Phase::Flagged;
        if call == LinkCall::Close {
            if found.state(false) == Some(LinkState::Open) {
                found = self.set_status(permit, found.id, "cancelled").await?;
            }
            // Canceling a paid order succeeds, and refunds nothing. This also mends a try that was cut short.
            if found.status == "cancelled"
                && found.date_paid.is_some()
                && link.seen.as_ref().is_none_or(|it| it.state == LinkState::Open)
            {
                found = self.set_status(permit, found.id, "processing").await?;
            }
        } else if call == LinkCall::Flag && found.state(false) != Some(LinkState::Closed) {
            found = self.set_status(permit, found.id, "on-hold").await?;
            let path = format!("/orders/{}/notes", found.id);
            self.write::<Value>(permit, Method::POST, &path, json!({ "note": LATE_NOTE })).await?;
        }
        let Some(state) = found.state(is_flagged || call == LinkCall::Flag) else {
            self.http.notes.failed(STATUS, &found.status);
            return Err(CallError::refused("status_unknown"));
        };
        let total = price::read_plain(&found.total, Some(order.currency)).ok().map(|it| it.amount);
        let (reference, total) =
            (found.id.to_string(), total.filter(|_| found.currency == order.currency.as_str()));
        let number = found.number.or_else(|| Some(reference.clone()));
        Ok(Answer {
            seen: Counterpart { state, reference, number, total, shop: None },
            url: found.payment_url,
        })
    }

    /// The order of a link. The same body twice would make two, so it is always looked for first.
    async fn find(&self, request: &LinkRequest<'_>) -> Result<Option<WooOrder>, CallError> {
        let Some(id) = request.link.seen.as_ref().and_then(|it| it.reference.parse::<u64>().ok())
        else {
            let name = created_via(request);
            let all: Vec<WooOrder> =
                self.get(request.permit, "/orders", &[("created_via", &name)]).await?;
            return Ok(all.into_iter().filter(|it| it.created_via == name).min_by_key(|it| it.id));
        };
        let reply = self
            .send(request.permit, Method::GET, &format!("/orders/{id}"), Content::Nothing)
            .await?;
        // Any other 404 may come from a proxy, or from a shop whose API is switched off.
        let is_gone = reply.status == StatusCode::NOT_FOUND
            && self.http.json::<Value>(&reply)?["code"]
                .as_str()
                .is_some_and(|it| it.starts_with("woocommerce_rest") && it.ends_with("invalid_id"));
        if is_gone {
            Ok(None)
        } else {
            self.http.json(require_success(&self.http, &reply)?).map(Some)
        }
    }

    async fn new_order(&self, request: &LinkRequest<'_>) -> Result<Value, CallError> {
        let (order, buyer, mut lines) = (request.order, &request.buyer, Vec::new());
        for line in &order.lines {
            let sku = line.extra.sku.as_deref().unwrap_or_default();
            // A line with an unknown SKU would be accepted, as a free one without a name.
            let [product] = &self.products(request.permit, sku, PRODUCTS_TIME).await?[..] else {
                self.http.notes.failed(SKU, sku);
                return Err(CallError::refused("sku_unknown"));
            };
            let net = net(order, line.price_of(line.quantity), line.extra.tax_basis_points);
            let (product_id, variation_id) = if product.parent_id == 0 {
                (product.id, 0)
            } else {
                (product.parent_id, product.id)
            };
            lines.push(json!({
                "product_id": product_id, "variation_id": variation_id,
                "quantity": line.quantity, "subtotal": net, "total": net,
            }));
        }
        let mut body = json!({
            "status": "pending", "currency": order.currency.as_str(),
            "created_via": created_via(request), "line_items": lines, "billing": {},
        });
        if let Some(it) = &buyer.address {
            let (first, last) = it.recipient.rsplit_once(' ').unwrap_or((&it.recipient, ""));
            let text = |field: &Option<String>| field.clone().unwrap_or_default();
            body["shipping"] = json!({
                "first_name": first, "last_name": last, "phone": it.phone,
                "address_1": it.line1, "address_2": text(&it.line2), "city": text(&it.city),
                "state": text(&it.region), "postcode": text(&it.postcode),
                "country": text(&it.country),
            });
            body["billing"] = body["shipping"].clone();
        }
        if let Some(email) = &buyer.email {
            body["billing"]["email"] = json!(email);
        }
        let fee = order.extra.shipping;
        if fee.amount > 0 {
            let total = net(order, fee.amount, fee.tax_basis_points);
            body["shipping_lines"] =
                json!([{ "method_id": "flat_rate", "method_title": "Shipping", "total": total }]);
        }
        Ok(body)
    }

    /// The products and variations with a SKU, as they were at most so long ago.
    async fn products(
        &self,
        permit: &Permit<'_>,
        sku: &str,
        age_max: Duration,
    ) -> Result<Vec<Product>, CallError> {
        let known = self
            .products
            .lock()
            .get(sku)
            .filter(|it| it.0.elapsed() < age_max)
            .map(|it| it.1.clone());
        if let Some(known) = known.or_else(|| sku.is_empty().then(Vec::new)) {
            return Ok(known);
        }
        let mut found: Vec<Product> = self.get(permit, "/products", &[("sku", sku)]).await?;
        // A comma separates SKUs in the filter.
        found.retain(|it| it.sku.to_lowercase() == sku.to_lowercase());
        self.products.lock().insert(sku.to_owned(), (Instant::now(), found.clone()));
        Ok(found)
    }

    pub(super) async fn test(
        &self,
        permit: &Permit<'_>,
        goods: Option<(Currency, &[Goods])>,
    ) -> Result<Vec<CheckoutFinding>, CallError> {
        self.get::<Vec<WooOrder>>(permit, "/orders", &[("created_via", ORIGIN), ("per_page", "1")])
            .await?;
        let Some((currency, goods)) = goods else { return Ok(Vec::new()) };
        let mut found = Vec::new();
        // An order is accepted in any currency, and then charged in the shop's own.
        let own: Value = self.get(permit, "/settings/general/woocommerce_currency", &[]).await?;
        found.extend(
            (own["value"] != currency.as_str())
                .then(|| CheckoutFinding::of("currency_differs", None)),
        );
        for (sku, units) in goods {
            let mut add = |code| found.push(CheckoutFinding::of(code, Some(sku)));
            match &self.products(permit, sku, Duration::ZERO).await?[..] {
                [] => add("missing"),
                [product] => {
                    let is_published = |it: &Product| it.status == "publish";
                    let parent = format!("/products/{}", product.parent_id);
                    if is_published(product)
                        && (product.parent_id == 0
                            || is_published(&self.get(permit, &parent, &[]).await?))
                    {
                        add("on_public_sale");
                    }
                    if product
                        .stock_quantity
                        .is_some_and(|it| it < u32::try_from(*units).unwrap_or(u32::MAX).into())
                    {
                        add("stock_too_low");
                    }
                }
                _ => add("ambiguous"),
            }
        }
        Ok(found)
    }

    pub(super) async fn set_status(
        &self,
        permit: &Permit<'_>,
        id: u64,
        status: &str,
    ) -> Result<WooOrder, CallError> {
        self.write(permit, Method::PUT, &format!("/orders/{id}"), json!({ "status": status })).await
    }

    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        path: &str,
        query: &[(&str, &str)],
    ) -> Result<T, CallError> {
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(query).finish();
        let path = format!("{path}?{query}");
        let reply =
            self.send(permit, Method::GET, path.trim_end_matches('?'), Content::Nothing).await?;
        self.http.json(require_success(&self.http, &reply)?)
    }

    async fn write<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        method: Method,
        path: &str,
        body: Value,
    ) -> Result<T, CallError> {
        let reply = self.send(permit, method, path, Content::Json(body)).await?;
        self.http.json(require_success(&self.http, &reply)?)
    }

    async fn send(
        &self,
        permit: &Permit<'_>,
        method: Method,
        path: &str,
        content: Content,
    ) -> Result<Reply, CallError> {
        let path = format!("{}{path}", self.base);
        self.http.send(permit, Outgoing::post(ENDPOINT, &path, content).by(method)).await
    }
}

fn created_via(request: &LinkRequest<'_>) -> String {
    format!("{ORIGIN}{}:{}", request.order.payment_id(), request.number)
}

/// An amount without our tax. WooCommerce adds its own, and with fewer than six decimals it would
/// often be a cent off.
fn net(order: &Order, gross: i64, basis_points: u16) -> String {
    let minor = 10_i128.pow(exponent(order.currency.as_str()).unwrap_or(2).into());
    let divisor = (10_000 + i128::from(basis_points)) * minor;
    let millionths = (i128::from(gross) * 10_000_000_000 + divisor / 2) / divisor;
    format!("{}.{:06}", millionths / 1_000_000, millionths % 1_000_000)
}
