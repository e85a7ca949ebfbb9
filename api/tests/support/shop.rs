//! A shop that takes Stripe and Toss, and its buyers.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use firstcome_api::ApiOptions;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::reconciliation::Reconciliation;
use firstcome_services::payment::{PaymentOptions, Providers};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::provider::Provider;
use crate::provider::stripe::{Stripe, intent_of};
use crate::provider::toss::Toss;
use crate::site::{Reply, Site, path};
use crate::support::days::{next_morning, reconcile, report, text};

/// The price of a unit, in KRW.
pub(crate) const PRICE: i64 = 15_000;
/// How long a test waits for a condition. Pictures are resized at a low priority, so beside the other
/// tests they get only a small share of a core.
const DEADLINE: Duration = Duration::from_mins(3);

pub(crate) struct Shop {
    pub(crate) site: Site,
    pub(crate) toss: Provider<Toss>,
    pub(crate) stripe: Provider<Stripe>,
    /// The day on which the shop started.
    pub(crate) day: u32,
    /// A product that needs shipping.
    product: Value,
    /// The counter from which buyer numbers and idempotency keys are taken.
    counter: Cell<u128>,
}

/// A buyer with an order.
pub(crate) struct Buyer<'s> {
    shop: &'s Shop,
    number: u128,
    pub(crate) order: Value,
    /// The response to the buyer's latest choice of a provider.
    pub(crate) checkout: Value,
    /// The intent at Stripe, or the payment key at Toss.
    pub(crate) reference: String,
    /// The idempotency key and the body of the confirmation.
    confirmation: (String, Value),
}

/// Waits until `probe` returns `Ok`. On a timeout, panics with its last error.
pub(crate) async fn eventually<T>(probe: impl AsyncFn() -> Result<T, String>) -> T {
    let deadline = Instant::now() + DEADLINE;
    loop {
        match probe().await {
            Ok(found) => return found,
            Err(instead) => assert!(Instant::now() < deadline, "still {instead}"),
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Waits until a count is at least `wanted`.
pub(crate) async fn reaches(wanted: usize, count: impl Fn() -> usize) {
    let probe =
        async || (count() >= wanted).then_some(()).ok_or(format!("{} of {wanted}", count()));
    eventually(probe).await;
}

/// Returns whether `actual` contains every field of `pattern`. Arrays must have the same length.
pub(crate) fn contains(actual: &Value, pattern: &Value) -> bool {
    match (actual, pattern) {
        (Value::Object(actual), Value::Object(pattern)) => {
            pattern.iter().all(|(name, it)| actual.get(name).is_some_and(|got| contains(got, it)))
        }
        (Value::Array(actual), Value::Array(pattern)) => {
            actual.len() == pattern.len() && actual.iter().zip(pattern).all(|(a, b)| contains(a, b))
        }
        _ => actual == pattern,
    }
}

pub(crate) fn won(amount: i64) -> Value {
    json!({ "amount": amount, "currency": "KRW" })
}

impl Shop {
    pub(crate) async fn start() -> Self {
        Self::start_with(|_| {}, |providers| providers).await
    }

    pub(crate) async fn start_with(
        configure: impl FnOnce(&mut PaymentOptions),
        adjust: impl FnOnce(Providers) -> Providers,
    ) -> Self {
        let mut shop = Self::open(Level::KNOWN, configure, adjust).await;
        // Start at the beginning of a day, so that a test does not cross midnight by accident.
        shop.day = next_morning(&shop.site).await;
        shop
    }

    /// Starts a shop without advancing its clock, for use with a provider that runs on real time.
    pub(crate) async fn in_real_time(configure: impl FnOnce(&mut PaymentOptions)) -> Self {
        Self::open(Level::KNOWN, configure, |providers| providers).await
    }

    /// Starts a shop at feature level 1. See [`Site::start_at`].
    pub(crate) async fn at_level_1() -> Self {
        Self::open(Level::FIRST, |_| {}, |providers| providers).await
    }

    async fn open(
        level: Level,
        configure: impl FnOnce(&mut PaymentOptions),
        adjust: impl FnOnce(Providers) -> Providers,
    ) -> Self {
        let toss = Provider::toss().await;
        let stripe = Provider::stripe().await;
        let mut options = PaymentOptions { stripe: stripe.options().stripe, ..toss.options() };
        configure(&mut options);
        let providers = Providers::new(&options).unwrap().pausing(Duration::from_millis(20));
        let payments = Arc::new(adjust(providers));
        let options = ApiOptions { payments, test_clock: true, ..ApiOptions::default() };
        let site = Site::start_at(level, options).await;
        toss.follow_clock(&site);
        stripe.follow_clock(&site);
        let day = Reconciliation::day_of(site.node.log_time());
        let product = site.product_of("Lamp", 1_000, &json!({ "no_shipping": false })).await;
        Self { site, toss, stripe, day, product, counter: Cell::new(0) }
    }

    fn next(&self) -> u128 {
        self.counter.set(self.counter.get() + 1);
        self.counter.get()
    }

    /// A new buyer of one unit.
    pub(crate) async fn buyer(&self) -> Buyer<'_> {
        self.buyer_of(self.next(), &self.product).await
    }

    /// A new buyer of a product with this price.
    pub(crate) async fn buyer_at(&self, amount: i64, currency: &str) -> Buyer<'_> {
        let more =
            json!({ "price": { "amount": amount, "currency": currency }, "no_shipping": false });
        self.buyer_of(self.next(), &self.site.product_of("Hat", 1, &more).await).await
    }

    /// A new sale, and the buyer of its unit.
    pub(crate) async fn sale_and_buyer(&self) -> (Value, Buyer<'_>) {
        let sale = self.site.sale_of(&self.product, json!({ "sale_only": false })).await;
        let line = json!({ "sale_id": sale["id"], "quantity": 1 });
        (sale, self.buyer_of_line(self.next(), line).await)
    }

    /// The user with this number orders one unit.
    pub(crate) async fn buyer_of(&self, number: u128, product: &Value) -> Buyer<'_> {
        self.buyer_of_line(number, json!({ "product_id": product["id"], "quantity": 1 })).await
    }

    async fn buyer_of_line(&self, number: u128, line: Value) -> Buyer<'_> {
        let body = json!({
            "lines": [line],
            "address": {
                "recipient": "Kim", "phone": "010-1234-5678", "postcode": "04524",
                "line1": "Sejong 1",
            },
        });
        self.buyer_with(number, body).await
    }

    /// The user with this number sends the order `body`.
    pub(crate) async fn buyer_with(&self, number: u128, body: Value) -> Buyer<'_> {
        let ask = self.site.post("/v1/orders").token(&self.site.customer(number));
        let order = ask.key(&self.next().to_string()).json(&body).send().await.is(201);
        let (checkout, reference, confirmation) = Default::default();
        Buyer { shop: self, number, order, checkout, reference, confirmation }
    }

    /// A new buyer who has filled in the provider's form, and has not confirmed yet.
    pub(crate) async fn authorized(&self, provider: &str) -> Buyer<'_> {
        let mut buyer = self.buyer().await;
        buyer.choose(provider).await.is(201);
        if provider != "sandbox" {
            buyer.authorize();
        }
        buyer
    }

    /// A new buyer who has paid.
    pub(crate) async fn paid(&self, provider: &str) -> Buyer<'_> {
        let buyer = self.authorized(provider).await;
        assert_eq!(buyer.confirm().await.is(200)["status"], "paid");
        buyer
    }

    pub(crate) async fn staff_get(&self, path: &str) -> Value {
        self.site.get(path).token(&self.site.admin()).send().await.is(200)
    }

    pub(crate) async fn staff_post(&self, path: &str, body: &Value) -> Reply {
        let ask = self.site.post(path).token(&self.site.admin());
        ask.key(&self.next().to_string()).json(body).send().await
    }

    /// Both providers send the webhooks that are due.
    pub(crate) async fn deliver(&self) {
        self.stripe.deliver(&self.site).await;
        self.toss.deliver(&self.site).await;
    }

    /// Reconciles a day with a provider, and gives the report.
    pub(crate) async fn reconcile(&self, provider: &str, day: u32) -> Value {
        reconcile(&self.site, &text(day), provider).send().await.is(201);
        report(&self.site, day).await
    }

    /// Waits until no provider call is pending, except polls of what is still open at a provider.
    pub(crate) async fn idle(&self) {
        let is_poll = |it: &Value| {
            let is_first = it["attempts"] == 0 && it["next_at"] != it["created_at"];
            it["subject"] == "lookup" && (is_first || it["last_code"] == "open_at_provider")
        };
        eventually(async || {
            let effects = self.staff_get("/v1/admin/effects?state=waiting").await;
            let mut all = effects["data"].as_array().unwrap().iter();
            let call = all.find(|it| it["kind"] == "payment" && !is_poll(it));
            call.map_or(Ok(()), |call| Err(call.to_string()))
        })
        .await;
    }

    /// Waits until the alarm `payment_review` is raised, or is not.
    pub(crate) async fn review_alarm(&self, is_raised: bool) {
        eventually(async || {
            let alarms = self.staff_get("/v1/cluster/alarms").await;
            let mut all = alarms["data"].as_array().unwrap().iter();
            let is_as_wanted = all.any(|alarm| alarm["name"] == "payment_review") == is_raised;
            is_as_wanted.then_some(()).ok_or_else(|| alarms.to_string())
        })
        .await;
    }

    /// The ids of the payments that need attention: `owed` or `review`.
    pub(crate) async fn listed(&self, attention: &str) -> Vec<String> {
        let page = self.staff_get(&format!("/v1/admin/payments?attention={attention}")).await;
        let all = page["data"].as_array().unwrap().iter();
        all.map(|payment| payment["id"].as_str().unwrap().to_owned()).collect()
    }
}

impl Buyer<'_> {
    pub(crate) fn payment_id(&self) -> &str {
        self.order["payment"]["id"].as_str().unwrap()
    }

    async fn post(&self, path: &str, key: &str, body: &Value) -> Reply {
        let site = &self.shop.site;
        site.post(path).token(&site.customer(self.number)).key(key).json(body).send().await
    }

    pub(crate) async fn choose(&mut self, provider: &str) -> Reply {
        let path = path(&self.order, "/v1/orders", "/payments");
        let key = self.shop.next();
        let reply = self.post(&path, &key.to_string(), &json!({ "provider": provider })).await;
        self.checkout = reply.json()["checkout"].take();
        let body = json!({ "amount": self.order["total"]["amount"] });
        self.confirmation = (self.shop.next().to_string(), body);
        if let Some(secret) = self.checkout["client_secret"].as_str() {
            intent_of(secret).clone_into(&mut self.reference);
        }
        reply
    }

    /// Fills in the form of the chosen provider.
    pub(crate) fn authorize(&mut self) {
        let Some(order_id) = self.checkout["provider_order_id"].as_str() else {
            return self.shop.stripe.authorize(self.checkout["client_secret"].as_str().unwrap());
        };
        let body = &mut self.confirmation.1;
        self.reference = self.shop.toss.authenticate(order_id, body["amount"].as_i64().unwrap());
        body["payment_key"] = self.reference.clone().into();
        body["provider_order_id"] = order_id.into();
    }

    /// Confirms, and repeats the request for as long as its outcome is unknown.
    pub(crate) async fn confirm(&self) -> Reply {
        let path = format!("/v1/payments/{}/confirmations", self.payment_id());
        eventually(async || {
            let reply = self.post(&path, &self.confirmation.0, &self.confirmation.1).await;
            if reply.status == 504 { Err(reply.json().to_string()) } else { Ok(reply) }
        })
        .await
    }

    /// Confirms, and closes the tab as soon as the shop has the request.
    pub(crate) async fn confirm_and_leave(&self) {
        let confirming = json!({ "status": "confirming" });
        tokio::select! {
            reply = self.confirm() => panic!("answered: {}", reply.json()),
            _ = self.becomes(&confirming) => {}
        }
    }

    pub(crate) async fn cancel(&self) {
        self.act("/cancellations").await;
    }

    /// The buyer does something to the order, such as `/returns`.
    pub(crate) async fn act(&self, step: &str) {
        let path = path(&self.order, "/v1/orders", step);
        self.post(&path, &self.shop.next().to_string(), &json!({})).await.is(201);
    }

    /// The payment as its buyer sees it.
    pub(crate) async fn payment(&self) -> Value {
        let site = &self.shop.site;
        let path = format!("/v1/payments/{}", self.payment_id());
        site.get(&path).token(&site.customer(self.number)).send().await.is(200)
    }

    /// The payment as staff see it.
    pub(crate) async fn details(&self) -> Value {
        self.shop.staff_get(&format!("/v1/admin/payments/{}", self.payment_id())).await
    }

    /// Asserts that the details of the payment have these fields.
    pub(crate) async fn is(&self, pattern: &Value) {
        let details = self.details().await;
        assert!(contains(&details, pattern), "{details}, not {pattern}");
    }

    /// Waits until the payment's details match `pattern`, and returns them.
    pub(crate) async fn becomes(&self, pattern: &Value) -> Value {
        eventually(async || {
            let details = self.details().await;
            let instead = format!("{details}, not {pattern}");
            contains(&details, pattern).then_some(details).ok_or(instead)
        })
        .await
    }

    /// Staff do something to the order, such as `/shipments`.
    pub(crate) async fn staff_order(&self, step: &str) -> Reply {
        self.shop.staff_post(&path(&self.order, "/v1/admin/orders", step), &json!({})).await
    }

    /// Staff refund the order as this body says.
    pub(crate) async fn staff_refund(&self, body: &Value) -> Reply {
        self.shop.staff_post(&path(&self.order, "/v1/admin/orders", "/refunds"), body).await
    }

    /// Staff do something to the payment, such as `/reviews`.
    pub(crate) async fn staff_payment(&self, step: &str) -> Reply {
        let path = format!("/v1/admin/payments/{}{step}", self.payment_id());
        self.shop.staff_post(&path, &json!({ "reason": "Checked with the buyer." })).await
    }
}
