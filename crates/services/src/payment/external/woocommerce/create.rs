//! Makes an order in WooCommerce.

use std::time::{Duration, Instant};

use firstcome_api_types::address::DeliveryAddress;
use firstcome_domain::kernel::currency::exponent;
use firstcome_domain::value::Currency;
use serde::Deserialize;
use serde_json::{Value, json};

use super::WooCommerce;
use super::order::WooOrder;
use crate::payment::external::driver::Cart;
use crate::payment::gateway::{Buyer, CallError};
use crate::payment::incidents::SKU;
use crate::payment::limiter::Permit;

/// How long WooCommerce's products and settings are cached, so that they are not fetched for every order
/// during a busy sale.
const CACHE_TIME: Duration = Duration::from_secs(10);

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Product {
    id: u64,
    pub(super) parent_id: u64,
    sku: String,
    #[serde(rename = "type")]
    kind: String,
    pub(super) status: String,
    pub(super) stock_quantity: Option<f64>,
    attributes: Vec<Value>,
    /// The product's price as the seller entered it, with or without tax. It is normally a string, but
    /// plugins may turn it into a number.
    price: Value,
    tax_status: String,
}

impl Product {
    /// Returns the product's own price in minor units, after adding tax at this rate if the product is
    /// taxable. Returns `None` if it has no price.
    pub(super) fn price_with_tax(&self, currency: Currency, basis_points: u16) -> Option<i64> {
        let price = self.price.as_f64().or_else(|| self.price.as_str()?.parse().ok())?;
        let rate = if matches!(&*self.tax_status, "none" | "shipping") { 0 } else { basis_points };
        let minor = 10_f64.powi(exponent(currency.as_str()).unwrap_or(2).into());
        format!("{:.0}", price * minor * (1.0 + f64::from(rate) / 10_000.0)).parse().ok()
    }

    /// Returns whether this product variation leaves one of its parent product's options set to "Any".
    /// WooCommerce omits such an option from the variation's attributes.
    pub(super) fn lacks_option_of(&self, parent: &Self) -> bool {
        self.attributes.len()
            < parent.attributes.iter().filter(|it| it["variation"] == true).count()
    }

    /// Returns whether the product only groups other products. `WooCommerce` would accept an order
    /// for it, but without a variant.
    pub(super) fn is_parent(&self) -> bool {
        self.kind.starts_with("variable") || self.kind == "grouped"
    }
}

impl WooCommerce {
    /// Creates a pending `WooCommerce` order for a cart. `marker` is stored as `created_via`, by
    /// which the order is found again. The buyer's e-mail address is left out if the shop rejects
    /// it. Fails unless each SKU names exactly one product that can be ordered.
    pub(super) async fn create(
        &self,
        permit: &Permit<'_>,
        marker: &str,
        (cart, buyer): (&Cart, &Buyer),
    ) -> Result<WooOrder, CallError> {
        let mut body = json!({
            "status": "pending", "currency": cart.currency.as_str(), "created_via": marker,
            "line_items": self.line_items(permit, cart).await?, "billing": {},
            "meta_data": [{ "key": "firstcome_order", "value": cart.number }],
        });
        if let Some(address) = &buyer.address {
            body["shipping"] = self.address(permit, address).await;
            body["billing"] = body["shipping"].clone();
        }
        // Our shipping fee includes tax, but WooCommerce adds tax to the amounts that it receives. So
        // send the fee without the tax that WooCommerce will add, and the buyer pays exactly our fee.
        if cart.shipping.amount > 0 {
            let total =
                net(cart.currency, cart.shipping.amount, self.shipping_rate(permit, cart).await);
            body["shipping_lines"] =
                json!([{ "method_id": "flat_rate", "method_title": "Shipping", "total": total }]);
        }
        let post = async |body| self.client.try_post(permit, "/orders", &[], body).await;
        if let Some(email) = &buyer.email {
            let mut with_email = body.clone();
            with_email["billing"]["email"] = json!(email);
            let response = post(with_email).await?;
            // WordPress refuses some valid e-mail addresses, such as those with an umlaut. No order was
            // created then, so retry without the address: the buyer can still pay.
            if response.code() != "rest_invalid_param" {
                return self.client.success(permit, response);
            }
        }
        self.client.success(permit, post(body).await?)
    }

    /// Returns the tax rate, in basis points, that `WooCommerce` will apply to the shipping fee. If its
    /// shipping tax class setting is `inherit` (the default), this is the highest rate among the cart's
    /// items. If the setting has another value or cannot be fetched, it is the cart's own tax rate for
    /// shipping.
    async fn shipping_rate(&self, permit: &Permit<'_>, cart: &Cart) -> u16 {
        let own = cart.shipping.tax_basis_points;
        let of_goods = cart.lines.iter().map(|it| it.tax_basis_points).max().unwrap_or(own);
        if of_goods == own {
            return own;
        }
        let known =
            self.inherits_tax.lock().filter(|it| it.0.elapsed() < CACHE_TIME).map(|it| it.1);
        let inherits = if let Some(known) = known {
            known
        } else {
            let route = "/settings/tax/woocommerce_shipping_tax_class";
            let class = self.client.get_optional(permit, route, &[]).await;
            *self.inherits_tax.lock() =
                class["value"].as_str().map(|it| (Instant::now(), it == "inherit"));
            class["value"] == "inherit"
        };
        if inherits { of_goods } else { own }
    }

    /// Builds the `line_items` of a `WooCommerce` order, with net prices and the product ids that
    /// `WooCommerce` has for the cart's SKUs. Records an incident and fails unless each SKU names
    /// exactly one product that can be ordered.
    async fn line_items(&self, permit: &Permit<'_>, cart: &Cart) -> Result<Vec<Value>, CallError> {
        let mut items = Vec::new();
        for line in &cart.lines {
            // Look up the product first, because WooCommerce would accept an unknown SKU as a free line
            // without a name.
            let found = self.products(permit, &line.sku, CACHE_TIME).await?;
            let Some(product) = found.first().filter(|it| found.len() == 1 && !it.is_parent())
            else {
                self.client.http.notes.failed(SKU, &line.sku);
                return Err(CallError::refused("sku_unknown"));
            };
            let net = net(cart.currency, line.total(), line.tax_basis_points);
            let (product_id, variation_id) = if product.parent_id == 0 {
                (product.id, 0)
            } else {
                (product.parent_id, product.id)
            };
            items.push(json!({
                "product_id": product_id, "variation_id": variation_id,
                "quantity": line.quantity, "subtotal": net, "total": net,
            }));
        }
        Ok(items)
    }

    /// Converts a delivery address to the JSON form that `WooCommerce` uses. May call the shop to
    /// look up the region's state code, and keeps the region as typed if none is found.
    async fn address(&self, permit: &Permit<'_>, it: &DeliveryAddress) -> Value {
        let (first, last) = it.recipient.rsplit_once(' ').unwrap_or((&it.recipient, ""));
        let text = |field: &Option<String>| field.clone().unwrap_or_default();
        let country = text(&it.country);
        let region = text(&it.region);
        let state = self.state_code(permit, &country, &region).await.unwrap_or(region);
        json!({
            "first_name": first, "last_name": last, "phone": it.phone,
            "address_1": it.line1, "address_2": text(&it.line2), "city": text(&it.city),
            "state": state, "postcode": text(&it.postcode), "country": country,
        })
    }

    /// Looks up the `WooCommerce` state code for a region's name or code, because tax rates are
    /// found only by that code. Caches each country's states. Returns `None` if nothing matches, or
    /// the lookup fails.
    async fn state_code(&self, permit: &Permit<'_>, country: &str, region: &str) -> Option<String> {
        let is_code = country.len() == 2 && country.bytes().all(|it| it.is_ascii_alphabetic());
        if region.is_empty() || !is_code {
            return None;
        }
        if !self.states.lock().contains_key(country) {
            let route = format!("/data/countries/{}", country.to_lowercase());
            let found = self.client.get_optional(permit, &route, &[]).await;
            self.states.lock().insert(country.to_owned(), found["states"].as_array()?.clone());
        }
        let typed = [region.to_lowercase(), format!("{country}-{region}").to_lowercase()];
        let is_typed =
            |it: &Value| it.as_str().is_some_and(|it| typed.contains(&it.to_lowercase()));
        let is_it = |it: &&Value| is_typed(&it["code"]) || is_typed(&it["name"]);
        Some(self.states.lock().get(country)?.iter().find(is_it)?["code"].as_str()?.to_owned())
    }

    /// Fetches and caches the products and variations whose SKU is `sku`, ignoring case. A cached
    /// result is used if it is younger than `age_max`. An empty SKU matches nothing.
    pub(super) async fn products(
        &self,
        permit: &Permit<'_>,
        sku: &str,
        age_max: Duration,
    ) -> Result<Vec<Product>, CallError> {
        let known = self.products.lock().get(sku).filter(|it| it.0.elapsed() < age_max).cloned();
        if let Some((_, products)) = known {
            return Ok(products);
        }
        if sku.is_empty() {
            return Ok(Vec::new());
        }
        let mut found: Vec<Product> = self.client.get(permit, "/products", &[("sku", sku)]).await?;
        // Keep only exact matches, because WooCommerce's filter treats a comma as a separator between
        // several SKUs.
        found.retain(|it| it.sku.to_lowercase() == sku.to_lowercase());
        self.products.lock().insert(sku.to_owned(), (Instant::now(), found.clone()));
        Ok(found)
    }
}

/// Removes the tax from a gross amount in minor units, and formats the result in major units with
/// six decimals. `WooCommerce` adds its own tax, and with fewer decimals the total would often be a
/// cent off.
fn net(currency: Currency, gross: i64, basis_points: u16) -> String {
    let minor = 10_i128.pow(exponent(currency.as_str()).unwrap_or(2).into());
    let divisor = (10_000 + i128::from(basis_points)) * minor;
    let millionths = (i128::from(gross) * 10_000_000_000 + divisor / 2) / divisor;
    format!("{}.{:06}", millionths / 1_000_000, millionths % 1_000_000)
}
