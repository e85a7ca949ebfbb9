//! The mock WooCommerce's database, and the actions of staff, buyers and payment gateways on it.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Fault;

/// The payment method that a buyer chooses on the payment page.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Gateway {
    /// The card is charged, and the order gets this status. Plugins can choose any status.
    Card(&'static str),
    /// The order is `processing`, but has no `date_paid`.
    CashOnDelivery,
    /// The order is `on-hold` until staff see the money.
    Transfer,
    /// Like `Transfer`, but the buyer pays by cheque.
    Cheque,
    /// The payment awaits approval at the buyer's bank, and the order keeps its status until
    /// [`Books::approve`] is called.
    AtBank,
    /// The card is authorised, and the order is `on-hold` until staff capture the money.
    Authorized,
}

/// The shop's database and settings.
#[derive(Default, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent settings of the shop")]
pub struct Books {
    /// Products and variations.
    pub products: Vec<Value>,
    /// An order's id is its position plus 1. A deleted one is `null`.
    pub orders: Vec<Value>,
    /// The tax rate that the shop adds to net amounts.
    pub tax_basis_points: u32,
    /// Tax rates that override `tax_basis_points`, by state code.
    pub state_taxes: BTreeMap<&'static str, u32>,
    /// Tax rates that override all others, by postcode.
    pub postcode_taxes: BTreeMap<&'static str, u32>,
    /// Whether the prices of products are entered with tax.
    pub prices_include_tax: bool,
    /// Whether taxes are turned off, as they are in a new installation.
    pub has_taxes_off: bool,
    /// Whether a placeholder replaces the payment page, as it does in a new installation.
    pub is_coming_soon: bool,
    /// The gateways are turned on, but the payment page offers none of them.
    pub lacks_gateway_keys: bool,
    /// The ids of the payment methods that are turned on.
    pub gateways: Vec<&'static str>,
    /// The shop's own currency.
    pub currency: String,
    /// The version to imitate. Before 9.9, `created_via` can be neither set nor searched.
    pub version: (u32, u32, u32),
    /// The password was revoked.
    pub refuses_key: bool,
    /// The key is accepted only for `GET`.
    pub is_key_read_only: bool,
    /// The web server does not pass the `Authorization` header to PHP.
    pub drops_authorization: bool,
    /// A firewall refuses each request whose method, target or body contains one of these texts.
    pub blocked: Vec<&'static str>,
    /// A plugin makes PHP fail for each request whose body contains this text.
    pub crashes_on: Option<&'static str>,
    /// The API is only at `?rest_route=`.
    pub has_plain_permalinks: bool,
    /// The origin that every request is redirected to.
    pub redirects_to: Option<String>,
    /// Text that plugins print before the JSON of every response, such as a byte order mark.
    pub output_of_plugins: &'static str,
    /// The faults to apply to successive requests. The list repeats.
    pub faults: Vec<Fault>,
    /// Simulates a race: just before the API next updates an order, the buyer of the order with
    /// this id completes checkout with this gateway.
    pub before_update: Option<(usize, Gateway)>,
    /// The highest number of orders for one payment that were payable at the same time. Counts only
    /// orders whose payment page was opened.
    pub most_payable: usize,
    /// How many mails about canceled orders the seller has got.
    pub mails_to_seller: usize,
    /// The method and the target of every request.
    pub requests: Vec<String>,
    /// How many requests are being served now, and the most that ever were.
    pub in_flight: (usize, usize),
    /// The orders for which a gateway has taken money that WooCommerce does not show.
    pub charged_unseen: Vec<usize>,
    /// The path and query of every `GET`.
    pub reads: Vec<String>,
    /// The responses that a page cache has kept, by their path.
    pub page_cache: BTreeMap<String, String>,
    /// Each order as it was before its last change, by its id.
    pub(super) earlier: BTreeMap<usize, Value>,
    pub(super) url: String,
}

pub(super) fn now() -> String {
    jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%S").to_string()
}

fn is_payable(order: &Value) -> bool {
    (order["status"] == "pending" || order["status"] == "failed") && order["total"] != "0.00"
}

impl Books {
    pub(super) fn new(url: &str) -> Self {
        let url = url.to_owned();
        let currency = "EUR".to_owned();
        // Many web hosts block the HTTP methods listed in `blocked`.
        let gateways = vec!["card"];
        let blocked = vec!["PUT /", "PATCH /", "DELETE /"];
        Self {
            url,
            currency,
            version: (11, 0, 1),
            gateways,
            blocked,
            prices_include_tax: true,
            ..Self::default()
        }
    }

    /// Adds a private product, and returns its id.
    pub fn add(&mut self, sku: &str, stock: i64) -> usize {
        let id = 5_000 + self.products.len();
        self.products.push(json!({
            "id": id, "parent_id": 0, "sku": sku, "type": "simple", "status": "private", "stock_quantity": stock,
        }));
        id
    }

    /// Turns the first product into a variation of a new parent that has these `options`. WooCommerce lists
    /// only the options that are `chosen` in the variation, and leaves out those that are set to "Any".
    pub fn make_variation(&mut self, options: &[&str], chosen: &[&str]) {
        let parent_id = self.add("PARENT", 0);
        let of_parent = options.iter().map(|name| json!({ "name": name, "variation": true }));
        let of_child = chosen.iter().map(|name| json!({ "name": name, "option": "One" }));
        if let [child, .., parent] = &mut self.products[..] {
            parent["type"] = "variable".into();
            parent["attributes"] = of_parent.collect();
            child["type"] = "variation".into();
            child["parent_id"] = parent_id.into();
            child["attributes"] = of_child.collect();
        }
    }

    /// Sets the status of an order, whatever it was. Marking it as paid sets `date_paid`, except for cash
    /// on delivery.
    pub fn set(&mut self, id: usize, status: &str) {
        self.mails_to_seller += usize::from(status == "cancelled");
        let order = self.change(id);
        order["status"] = status.into();
        let is_paid =
            status == "completed" || (status == "processing" && order["payment_method"] != "cod");
        if is_paid && order["date_paid"].is_null() {
            order["date_paid"] = now().into();
        }
    }

    /// Sets an order's total, as if staff had edited its lines.
    pub fn set_total(&mut self, id: usize, total: &str) {
        self.change(id)["total"] = total.into();
    }

    /// Simulates a buyer opening the payment page at `url`. Returns the order's id, or `None` if
    /// the page offers no way to pay.
    pub fn open(&mut self, url: &str) -> Option<usize> {
        let at = self.orders.iter().position(|it| it["payment_url"] == url)?;
        self.orders[at]["was_opened"] = true.into();
        let payment = |order: &Value| {
            order["created_via"]
                .as_str()
                .and_then(|it| it.rsplit_once(':'))
                .map(|it| it.0.to_owned())
        };
        let same = self.orders.iter().filter(|it| {
            it["was_opened"] == true && is_payable(it) && payment(it) == payment(&self.orders[at])
        });
        self.most_payable = self.most_payable.max(same.count());
        (is_payable(&self.orders[at]) && !self.is_coming_soon).then_some(at + 1)
    }

    /// Marks the order `id` as paid by card, with the status `processing`.
    pub fn pay(&mut self, id: usize) {
        self.finish(id, Gateway::Card("processing"));
    }

    /// Completes the checkout of the order `id` with this payment method. This revives a canceled
    /// order, and ignores stock.
    pub fn finish(&mut self, id: usize, gateway: Gateway) {
        let order = self.change(id);
        let (method, status) = match gateway {
            Gateway::Card(status) => {
                order["date_paid"] = now().into();
                ("card", status)
            }
            Gateway::CashOnDelivery => ("cod", "processing"),
            Gateway::Transfer => ("bacs", "on-hold"),
            Gateway::Cheque => ("cheque", "on-hold"),
            Gateway::AtBank => {
                order["payment_method"] = "card".into();
                return;
            }
            Gateway::Authorized => {
                order["transaction_id"] = format!("ch_{id}").into();
                ("card", "on-hold")
            }
        };
        (order["payment_method"], order["status"]) = (method.into(), status.into());
    }

    /// Lets a buyer who is at their bank approve the payment. Like Stripe's plugin, the gateway then takes
    /// the money in any case, but marks the order as paid only if it is still `pending` or `failed`.
    pub fn approve(&mut self, id: usize) {
        if is_payable(&self.orders[id - 1]) { self.pay(id) } else { self.charged_unseen.push(id) }
    }

    /// Returns the orders that a warehouse would ship: paid or cash on delivery, and neither on
    /// hold nor closed.
    pub fn to_ship(&self) -> impl Iterator<Item = &Value> {
        self.orders.iter().filter(|it| match it["status"].as_str() {
            Some("processing" | "completed") => true,
            Some("on-hold" | "cancelled" | "refunded" | "trash") | None => false,
            Some(_) => it["date_paid"].is_string(),
        })
    }

    /// Returns the HTTP status and the HTML of the payment page at the path `target`.
    pub(super) fn page(&self, target: &str) -> (u16, &'static str) {
        let is_it =
            |it: &&Value| it["payment_url"].as_str().is_some_and(|url| url.ends_with(target));
        match self.orders.iter().find(is_it) {
            None => (404, "<h1>Page not found</h1>"),
            Some(_) if self.is_coming_soon => (
                200,
                "<meta name='woo-coming-soon-page' content='yes'><script>update_order_review_nonce</script><h1>Great things are on the horizon</h1>",
            ),
            Some(_) if self.lacks_gateway_keys || self.gateways.is_empty() => (
                200,
                r#"<form id="order_review"><ul class="wc_payment_methods methods"><li>None.</li></ul><input type="hidden" name="woocommerce_pay" value="1"></form>"#,
            ),
            Some(order) if is_payable(order) => (
                200,
                r#"<form id="order_review"><ul class="wc_payment_methods methods"><li><input type="radio" name="payment_method" value="card"></li></ul><input type="hidden" name="woocommerce_pay" value="1"></form>"#,
            ),
            Some(_) => (200, "<p>This order cannot be paid for.</p>"),
        }
    }

    /// Records a request, and returns the fault to apply to it.
    pub(super) fn next_fault(&mut self, request: String) -> Fault {
        self.requests.push(request);
        self.requests.len().checked_rem(self.faults.len()).map_or(Fault::None, |at| self.faults[at])
    }

    /// Returns the order `id` for editing, after saving its old state for stale reads and updating
    /// its modification time.
    fn change(&mut self, id: usize) -> &mut Value {
        let order = &mut self.orders[id - 1];
        self.earlier.insert(id, order.clone());
        order["date_modified_gmt"] = now().into();
        order
    }
}
