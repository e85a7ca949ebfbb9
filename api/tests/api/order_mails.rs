//! The mails that a buyer gets during the life of an order, read from the files that they become.

use std::cell::{Cell, RefCell};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_api::ApiOptions;
use firstcome_domain::{Role, UserId};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::{Value, json};

use crate::clock::advance;
use crate::mail::none_waits;
use crate::site::{Site, path};
use crate::support::sign_up::PASSWORD;

const URL: &str = "https://shop.example";
const DAY: u32 = 24 * 60 * 60;

/// A shop with one buyer who has an account.
struct Shop {
    site: Site,
    buyer: UserId,
    keys: Cell<u32>,
    /// The mails that the test has read.
    read: RefCell<Vec<String>>,
}

/// The subject and the plain part of a mail.
#[derive(Debug)]
pub(crate) struct Mail(pub(crate) String);

impl Mail {
    pub(crate) fn parse(file: &str) -> Self {
        let unfolded = file.replace("\r\n ", " ");
        let subject = unfolded.lines().find(|line| line.starts_with("Subject: ")).unwrap();
        let (_, part) = file.split_once("Content-Type: text/plain").unwrap();
        let (head, rest) = part.split_once("\r\n\r\n").unwrap();
        let (body, _) = rest.split_once("\r\n--").unwrap();
        let text = if head.contains("base64") {
            String::from_utf8(STANDARD.decode(body.replace("\r\n", "")).unwrap()).unwrap()
        } else if head.contains("quoted-printable") {
            unquote(body)
        } else {
            body.to_owned()
        };
        Self(format!("{subject}\n{}", text.replace("\r\n", "\n")))
    }

    #[track_caller]
    pub(crate) fn says(self, said: &[&str]) -> Self {
        for words in said {
            assert!(self.0.contains(words), "no {words:?} in {}", self.0);
        }
        self
    }

    #[track_caller]
    pub(crate) fn lacks(self, unsaid: &[&str]) {
        for words in unsaid {
            assert!(!self.0.contains(words), "{words:?} in {}", self.0);
        }
    }
}

/// Decodes quoted-printable.
fn unquote(body: &str) -> String {
    let joined = body.replace("=\r\n", "");
    let mut pieces = joined.split('=');
    let mut bytes = pieces.next().unwrap().as_bytes().to_vec();
    for piece in pieces {
        bytes.push(u8::from_str_radix(&piece[..2], 16).unwrap());
        bytes.extend(&piece.as_bytes()[2..]);
    }
    String::from_utf8(bytes).unwrap()
}

fn address(line1: &str) -> Value {
    json!({ "recipient": "Kim", "phone": "010-1234-5678", "postcode": "04524", "line1": line1 })
}

/// A time as the mails of a shop without a time zone write it.
fn minute(at: &Value) -> String {
    in_zone(at, &TimeZone::UTC)
}

fn in_zone(at: &Value, zone: &TimeZone) -> String {
    let at: Timestamp = at.as_str().unwrap().parse().unwrap();
    at.to_zoned_datetime(zone.clone()).strftime("%a, %b %-d, %Y, %-I:%M %p %Z").to_string()
}

impl Shop {
    async fn start() -> Self {
        let options = ApiOptions { test_clock: true, ..ApiOptions::default() };
        let shop = Self::at(Site::start_with(options).await).await;
        shop.patch("/v1/shop", "/v1/admin/shop", json!({ "url": URL })).await;
        shop
    }

    async fn at(site: Site) -> Self {
        let body = json!({
            "email": "kim@example.com", "password": PASSWORD, "name": "K", "phone": "01012345678",
        });
        let user = site.post("/v1/admin/bootstrap").token(&site.admin()).json(&body).send().await;
        let buyer = user.is(201)["id"].as_str().unwrap().parse().unwrap();
        Self { site, buyer, keys: Cell::new(0), read: RefCell::default() }
    }

    async fn patch(&self, from: &str, to: &str, change: Value) {
        let admin = self.site.admin();
        let now = self.site.get(from).token(&admin).send().await;
        let ask = self.site.ask("PATCH", to).header("if-match", now.header("etag").unwrap());
        ask.token(&admin).json(&change).send().await.is(200);
    }

    async fn send(&self, method: &'static str, path: &str, token: &str, body: &Value) -> Value {
        let key = self.keys.replace(self.keys.get() + 1).to_string();
        let reply = self.site.ask(method, path).token(token).key(&key).json(body).send().await;
        assert!(reply.status < 300, "{path}: {}", reply.json());
        reply.json()
    }

    async fn as_buyer(&self, method: &'static str, path: &str, body: Value) -> Value {
        self.send(method, path, &self.site.token(self.buyer.get(), Role::Customer), &body).await
    }

    async fn staff(&self, order: &Value, step: &str, body: Value) -> Value {
        self.send("POST", &path(order, "/v1/admin/orders", step), &self.site.admin(), &body).await
    }

    /// Orders two units of a new product that is shipped, unless `terms` say otherwise.
    async fn order(&self, mut terms: Value) -> Value {
        terms["no_shipping"] = (terms["no_shipping"] == true).into();
        let product = self.site.product_of("Lamp", 2, &terms).await;
        let mut body = json!({ "lines": [{ "product_id": product["id"], "quantity": 2 }] });
        if terms["no_shipping"] == false {
            body["address"] = address("Sejong 1");
        }
        self.as_buyer("POST", "/v1/orders", body).await
    }

    async fn settle(&self, order: &Value) {
        self.staff(order, "/settlements", json!({ "reference": "transfer" })).await;
    }

    /// The one mail that is new. It names the order in subject and text, and links to it.
    async fn mail(&self, order: &Value) -> Mail {
        let mail = self.only_new_mail().await;
        let name = order["number"].as_str().or_else(|| order["id"].as_str()).unwrap();
        let (subject, text) = mail.0.split_once('\n').unwrap();
        assert!(subject.contains(name) && text.contains(&format!(" {name}")), "{}", mail.0);
        mail.says(&[&format!("\n{URL}{}\n", path(order, "/orders", ""))])
    }

    async fn only_new_mail(&self) -> Mail {
        let new = self.new_mails().await;
        assert_eq!(new.len(), 1, "{new:?}");
        Mail::parse(&new[0])
    }

    async fn new_mails(&self) -> Vec<String> {
        none_waits(&self.site).await;
        let before = self.read.replace(self.site.mails());
        self.read.borrow().iter().filter(|mail| !before.contains(mail)).cloned().collect()
    }

    async fn return_by(&self, order: &Value) -> String {
        let ask = self.site.get(&path(order, "/v1/admin/orders", "")).token(&self.site.admin());
        format!("return it until {}", minute(&ask.send().await.is(200)["returnable_until"]))
    }
}

#[tokio::test]
async fn the_buyer_gets_a_mail_at_each_step_of_an_order_from_payment_to_return() {
    let shop = Shop::start().await;
    let settings = "/v1/admin/settings";
    shop.patch(settings, settings, json!({ "return_window_seconds": 30 * DAY })).await;
    let order = shop.order(json!({ "ships_from": "2099-03-01" })).await;
    let own = |step| path(&order, "/v1/orders", step);

    let longer = shop.staff(&order, "/extensions", json!({ "add_seconds": DAY })).await;
    shop.mail(&order).await.says(&["More time", &minute(&longer["pay_by"]), "Total: ₩30,000"]);
    shop.as_buyer("PUT", &own("/address"), json!({ "address": address("Sejong 2") })).await;
    shop.settle(&order).await;
    let said = ["2 x Lamp: ₩30,000", "₩15,000 each", "Sejong 2", "Mar 1, 2099", "30 days"];
    shop.mail(&order).await.says(&said).lacks(&["Sejong 1", "Test", "test"]);
    shop.as_buyer("PUT", &own("/address"), json!({ "address": address("Sejong 3") })).await;
    shop.mail(&order).await.says(&["New delivery address", "South Korea\nSejong 3\nKim\n04524"]);

    shop.staff(&order, "/shipments", json!({ "tracking_no": "T-1", "carrier": "DHL" })).await;
    shop.mail(&order).await.says(&["has been shipped", "Carrier: DHL", "Tracking number: T-1"]);
    shop.staff(&order, "/shipments", json!({ "tracking_no": "T-2" })).await;
    shop.mail(&order).await.says(&["New tracking", "Carrier: DHL", "T-2"]).lacks(&["T-1"]);
    shop.staff(&order, "/deliveries", json!({})).await;
    shop.mail(&order).await.says(&["has been delivered", &shop.return_by(&order).await]);

    let lines = json!([{ "product_id": order["lines"][0]["product_id"], "quantity": 1 }]);
    let refund = json!({ "lines": lines, "amount": 12_000, "reason": "It was dented." });
    shop.staff(&order, "/refunds", refund).await;
    let said = ["We are refunding ₩12,000", "Reason: It was dented.", "order:\n1 x Lamp"];
    shop.mail(&order).await.says(&said).lacks(&["refunded"]);

    let request = shop.as_buyer("POST", &own("/returns"), json!({})).await;
    shop.mail(&order).await.says(&["returning:\n1 x Lamp", &minute(&request["entered_at"])]);
    shop.staff(&order, "/return-rejections", json!({ "reason": "It was used." })).await;
    shop.mail(&order).await.says(&["was declined", "Reason: It was used."]);
    shop.as_buyer("POST", &own("/returns"), json!({})).await;
    shop.mail(&order).await.says(&["Your return request"]);
    shop.staff(&order, "/return-receipts", json!({ "restock": true })).await;
    let said = ["We are refunding ₩18,000", "come to ₩12,000"];
    shop.mail(&order).await.says(&said).lacks(&["refunded", "30,000"]);

    // The link is a page, which a buyer reaches after logging in.
    let page = shop.site.get(&path(&order, "/orders", "")).send().await;
    let next = page.header("location").unwrap().strip_prefix("/login?next=").unwrap();
    assert!(next.ends_with(order["id"].as_str().unwrap()), "{next}");
}

#[tokio::test]
async fn order_mails_include_the_sellers_details_the_shipping_fee_and_the_tax() {
    let shop = Shop::start().await;
    let profile = json!({
        "name": "Lux & <Co>", "time_zone": "Asia/Seoul", "tax_basis_points": 1000,
        "seller": { "legal_name": "Lux Ltd", "address": "Sejong 9\nSeoul", "email": "hi@shop.example" },
        "pages": { "terms": "# Terms", "returns": "# Returns" },
        "shipping": [{ "countries": ["KR"], "fee": { "amount": 3000, "currency": "KRW" } }],
    });
    shop.patch("/v1/shop", "/v1/admin/shop", profile).await;
    let order = shop.order(json!({})).await;
    shop.settle(&order).await;
    let said = [
        "at Lux & <Co> is paid",
        " KST:\n",
        "Subtotal: ₩30,000\nShipping: ₩3,000\nTotal: ₩33,000\n  Includes ₩3,000 tax at 10%\n",
        "\nLux Ltd, Sejong 9, Seoul\nContact: hi@shop.example\n",
        "Terms: https://shop.example/legal/terms\nReturns policy: https://shop.example/legal/returns",
    ];
    shop.mail(&order).await.says(&said).lacks(&["/legal/privacy"]);

    shop.staff(&order, "/shipments", json!({})).await;
    shop.mail(&order).await;
    let request = shop.as_buyer("POST", &path(&order, "/v1/orders", "/returns"), json!({})).await;
    let at = in_zone(&request["entered_at"], &TimeZone::get("Asia/Seoul").unwrap());
    shop.mail(&order).await.says(&[&at, " KST", "to:\nLux Ltd\nSejong 9\nSeoul\n"]);
    shop.staff(&order, "/return-receipts", json!({ "restock": true })).await;
    shop.mail(&order).await.says(&["We are refunding ₩33,000", "shipping fee of ₩3,000"]);
}

/// Story: an order that nobody shipped was mailed as "shipped", and then as "arrived".
#[tokio::test]
async fn mails_about_automatic_status_changes_do_not_claim_that_the_parcel_was_shipped_or_delivered()
 {
    let shop = Shop::start().await;
    let settings = "/v1/admin/settings";
    shop.patch(settings, settings, json!({ "ship_after_seconds": DAY })).await;
    let order = shop.order(json!({})).await;
    shop.settle(&order).await;
    shop.mail(&order).await;
    let claims = ["shipped", "on its way", "arrived", "delivered", "Tracking number"];
    advance(&shop.site, DAY).await;
    shop.mail(&order).await.lacks(&claims);
    advance(&shop.site, 7 * DAY).await;
    let until = shop.return_by(&order).await;
    shop.mail(&order).await.says(&[&until]).lacks(&claims);
}

#[tokio::test]
async fn the_waitlist_promotion_mail_states_the_price_and_deadline_and_asks_for_an_address() {
    let shop = Shop::start().await;
    let site = &shop.site;
    let product = site.product_of("Lamp", 1, &json!({ "no_shipping": false })).await;
    let sale = site.sale_of(&product, json!({ "waitlist": true })).await;
    let lines = json!([{ "sale_id": sale["id"], "quantity": 1 }]);
    let body = json!({ "lines": lines, "address_later": true });
    let first = shop.send("POST", "/v1/orders", &site.customer(1), &body).await;
    let entry = json!({ "quantity": 1, "address_later": true });
    shop.as_buyer("POST", &path(&sale, "/v1/sales", "/waitlist-entries"), entry).await;
    shop.staff(&first, "/cancellations", json!({})).await;

    let orders = site.get("/v1/orders").token(&site.customer(shop.buyer.get())).send().await;
    let order = &orders.is(200)["data"][0];
    let deadline = format!("pay by {}", minute(&order["pay_by"]));
    let said = ["you got one", "1 x Lamp: ₩15,000", &deadline, "need your delivery address"];
    shop.mail(order).await.says(&said);
}

#[tokio::test]
async fn the_buyer_is_mailed_about_each_status_change_of_an_unpaid_order() {
    let shop = Shop::start().await;
    let expired = shop.order(json!({})).await;
    advance(&shop.site, DAY).await;
    shop.mail(&expired).await.says(&["has expired", "2 x Lamp"]).lacks(&["refund"]);
    let order = shop.staff(&expired, "/reinstatements", json!({})).await;
    let said = [expired["number"].as_str().unwrap(), &minute(&order["pay_by"]), "₩30,000"];
    shop.mail(&order).await.says(&said).lacks(&["need your delivery address"]);
    shop.as_buyer("POST", &path(&order, "/v1/orders", "/cancellations"), json!({})).await;
    shop.mail(&order).await.says(&["as you requested", "no payment"]).lacks(&["refund"]);
}

#[tokio::test]
async fn a_sandbox_order_is_marked_as_a_test() {
    let shop = Shop::start().await;
    let order = shop.order(json!({ "no_shipping": true, "returnable": false })).await;
    let method = json!({ "provider": "sandbox", "token": "ok" });
    let payment = shop.as_buyer("POST", &path(&order, "/v1/orders", "/payments"), method).await;
    let confirm = path(&payment, "/v1/payments", "/confirmations");
    shop.as_buyer("POST", &confirm, json!({ "amount": 30_000 })).await;
    let marks = ["Subject: [Test] ", "This is a test order."];
    let mail = shop.mail(&order).await.says(&marks).says(&["cannot be returned"]);
    mail.lacks(&["address", "on its way"]);
    shop.staff(&order, "/cancellations", json!({})).await;
    shop.mail(&order).await.says(&marks).says(&["We have canceled", "₩30,000"]);
}

#[tokio::test]
async fn the_password_reset_link_uses_the_url_from_the_shop_profile() {
    let shop = Shop::start().await;
    let ask = shop.site.post("/v1/auth/password-resets");
    ask.json(&json!({ "email": "kim@example.com" })).send().await.is(202);
    shop.only_new_mail().await.says(&["\nhttps://shop.example/password/rst_"]);
}

#[tokio::test]
async fn a_queued_mail_about_an_extended_payment_deadline_is_dropped_once_the_order_is_paid() {
    let (site, relay) = crate::mail::start_with(|it| it.mail.connections = 1).await;
    let shop = Shop::at(site).await;
    // Block the only SMTP connection with a mail that carries a code, so that order mails stay
    // queued.
    relay.stalls.send_replace(true);
    crate::mail::ask_for_code(&shop.site, "ann").await;
    crate::support::shop::reaches(1, || relay.received.lock().len()).await;
    let order = shop.order(json!({})).await;
    shop.staff(&order, "/extensions", json!({ "add_seconds": DAY })).await;
    shop.settle(&order).await;
    let queue = async || {
        let ask = shop.site.get("/v1/admin/effects?kind=mail").token(&shop.site.admin());
        ask.send().await.is(200)["data"].as_array().unwrap().len()
    };
    assert_eq!(queue().await, 3);
    relay.stalls.send_replace(false);
    none_waits(&shop.site).await;
    assert_eq!(*relay.accepted.lock(), ["ann@example.com", "kim@example.com"]);
    assert_eq!(queue().await, 0);
}
