//! A shop and its customers, for tests that tell a story through the API and read its mails.

pub(crate) use std::cell::{Cell, RefCell};

pub(crate) use firstcome_api::ApiOptions;
pub(crate) use firstcome_domain::kernel::version::Level;
pub(crate) use firstcome_domain::mailing::not_drawn;
pub(crate) use firstcome_domain::mailing::row::{Mailing, MailingsUnderWay};
pub(crate) use firstcome_domain::{MessageId, UserId, View as _};
pub(crate) use serde_json::{Value, json};

pub(crate) use crate::clock::advance;
pub(crate) use crate::mail::none_waits;
pub(crate) use crate::order_mails::Mail;
pub(crate) use crate::site::{Reply, Site, path};
pub(crate) use crate::support::shop::{contains, eventually, won};
pub(crate) use crate::support::sign_up::signed_up;

pub(crate) const HOUR_MS: i64 = 3_600_000;
pub(crate) const DAY: u32 = 24 * 60 * 60;
pub(crate) const PRODUCTS: &str = "/v1/admin/products";
pub(crate) const SALES: &str = "/v1/admin/sales";
pub(crate) const ORDERS: &str = "/v1/admin/orders";

pub(crate) struct Shop {
    pub(crate) site: Site,
    pub(crate) keys: Cell<u32>,
    /// The mails that the test has read.
    pub(crate) read: RefCell<Vec<String>>,
}

/// A customer with an account.
pub(crate) struct Person<'s> {
    pub(crate) shop: &'s Shop,
    pub(crate) id: UserId,
    pub(crate) email: String,
}

#[track_caller]
pub(crate) fn has(actual: &Value, pattern: &Value) {
    assert!(contains(actual, pattern), "{actual}, not {pattern}");
}

/// Asserts that a request is refused for one field.
#[track_caller]
pub(crate) fn is_invalid(reply: &Reply, pointer: &str, code: &str) {
    let errors = &reply.is_problem(422, "validation_failed")["errors"];
    has(errors, &json!([{ "pointer": pointer, "code": code }]));
    assert!(errors[0]["detail"].as_str().is_some_and(|it| it.contains(' ')), "{errors}");
}

pub(crate) fn address() -> Value {
    json!({ "recipient": "Kim", "phone": "010-1234-5678", "postcode": "04524", "line1": "Sejong 1", "country": "KR" })
}

/// The sale of one variant, as an object with an id.
pub(crate) fn size(sale: &Value, at: usize) -> Value {
    json!({ "id": sale["variants"][at]["sale_id"] })
}

pub(crate) fn line_of(offer: &Value, quantity: u32) -> Value {
    let is_sale = offer["id"].as_str().unwrap().starts_with("sal_");
    json!({ (if is_sale { "sale_id" } else { "product_id" }): offer["id"], "quantity": quantity })
}

pub(crate) async fn has_status(shop: &Shop, order: &Value, status: &str) {
    eventually(async || {
        let now = shop.get(&path(order, ORDERS, "")).await;
        if now["status"] == status { Ok(()) } else { Err(now.to_string()) }
    })
    .await;
}

/// Returns the total amount refunded to the buyer.
pub(crate) async fn refunded(shop: &Shop, order: &Value) -> i64 {
    let payment = shop.get(&path(&order["payment"], "/v1/admin/payments", "")).await;
    let refunds = payment["refunds"].as_array().unwrap().iter();
    refunds.map(|it| it["amount"]["amount"].as_i64().unwrap()).sum()
}

impl Shop {
    pub(crate) async fn start() -> Self {
        Self::at(Level::KNOWN).await
    }

    pub(crate) async fn at(level: Level) -> Self {
        let options = ApiOptions { test_clock: true, ..ApiOptions::default() };
        let site = Site::start_at(level, options).await;
        Self { site, keys: Cell::new(0), read: RefCell::default() }
    }

    pub(crate) async fn person(&self, name: &str) -> Person<'_> {
        let email = format!("{name}@example.com");
        let id = signed_up(&self.site, &email).await["id"].as_str().unwrap().parse().unwrap();
        self.read.replace(self.site.mails());
        Person { shop: self, id, email }
    }

    /// Returns a customer who has a token but no account, and so gets no mail.
    pub(crate) fn guest(&self) -> Person<'_> {
        Person { shop: self, id: UserId::new(1), email: String::new() }
    }

    /// Prints the packing slip of `order`, which marks it as being packed.
    pub(crate) async fn pack(&self, order: &Value) {
        let order = self.get(&path(order, ORDERS, "")).await;
        let seen = json!({ "id": order["id"], "version": order["version"] });
        let batch = json!({ "action": "print", "orders": [seen] });
        let done = self.send("POST", "/v1/admin/order-batches", &self.site.admin(), &batch).await;
        assert_eq!(done.is(200)["results"][0]["left_out"], Value::Null);
    }

    pub(crate) async fn send(
        &self,
        method: &'static str,
        path: &str,
        token: &str,
        body: &Value,
    ) -> Reply {
        let key = self.keys.replace(self.keys.get() + 1).to_string();
        self.site.ask(method, path).token(token).key(&key).json(body).send().await
    }

    /// An admin posts to a route of an object.
    pub(crate) async fn act(&self, list: &str, object: &Value, step: &str, body: Value) -> Reply {
        self.send("POST", &path(object, list, step), &self.site.admin(), &body).await
    }

    pub(crate) async fn get(&self, path: &str) -> Value {
        self.site.get(path).token(&self.site.admin()).send().await.is(200)
    }

    pub(crate) async fn sale(&self, sale: &Value) -> Value {
        self.get(&path(sale, "/v1/sales", "")).await
    }

    pub(crate) async fn patch_at(&self, from: &str, to: &str, change: Value) -> Reply {
        let admin = self.site.admin();
        let now = self.site.get(from).token(&admin).send().await;
        let ask = self.site.ask("PATCH", to).header("if-match", now.header("etag").unwrap());
        ask.token(&admin).json(&change).send().await
    }

    pub(crate) async fn patch(&self, list: &str, object: &Value, change: Value) -> Reply {
        let to = path(object, list, "");
        self.patch_at(&to.replace("/admin", ""), &to, change).await
    }

    pub(crate) async fn set(&self, change: Value) -> Reply {
        self.patch_at("/v1/admin/settings", "/v1/admin/settings", change).await
    }

    pub(crate) async fn set_profile(&self, change: Value) {
        self.patch_at("/v1/shop", "/v1/admin/shop", change).await.is(200);
    }

    /// A product that is shipped, with ten units.
    pub(crate) async fn lamp(&self, terms: Value) -> Value {
        let mut more = json!({ "no_shipping": false });
        more.as_object_mut().unwrap().extend(terms.as_object().cloned().unwrap());
        self.site.product_of("Lamp", 10, &more).await
    }

    /// A parent and its sizes 41 to 43, with five units each. The last has a price of its own.
    pub(crate) async fn runner(&self) -> (Value, Vec<Value>) {
        let parent = self.site.product_of("Runner", 0, &json!({ "no_shipping": false })).await;
        let mut sizes = Vec::new();
        for size in ["41", "42", "43"] {
            let mut body =
                json!({ "parent_id": parent["id"], "options": { "Size": size }, "stock": 5 });
            if size == "43" {
                body["price"] = won(17_000);
            }
            sizes.push(self.send("POST", PRODUCTS, &self.site.admin(), &body).await.is(201));
        }
        (parent, sizes)
    }

    pub(crate) async fn sale_of_sizes(
        &self,
        parent: &Value,
        sizes: &[Value],
        opens_in_ms: i64,
    ) -> Value {
        let variants = sizes.iter().map(|size| json!({ "product_id": size["id"], "units": 2 }));
        let body = json!({
            "product_id": parent["id"], "title": "Drop", "variants": variants.collect::<Vec<_>>(),
            "opens_at": self.site.instant(opens_in_ms), "per_customer_limit": 2, "waitlist": true,
        });
        self.send("POST", SALES, &self.site.admin(), &body).await.is(201)
    }

    /// A draw that opens in an hour, with a limit of 2.
    pub(crate) async fn draw(&self, product: &Value, units: u64) -> Value {
        let body = json!({
            "units": units, "opens_at": self.site.instant(HOUR_MS), "per_customer_limit": 2,
            "opening": { "mode": "draw" },
        });
        self.site.sale_of(product, body).await
    }

    /// Available, held, sold and scrapped units of a product's general stock.
    pub(crate) async fn stock(&self, product: &Value) -> Value {
        self.get(&path(product, "/v1/products", "/stock")).await
    }

    /// Downloads the CSV export `what`, and returns its rows as JSON objects.
    pub(crate) async fn table(&self, what: &str) -> Value {
        crate::files::table(&self.site, what).await
    }

    /// Waits until all mail is sent and marks it as read, so that later assertions see only new
    /// mail.
    pub(crate) async fn forget_mails(&self) {
        self.idle().await;
        self.read.replace(self.site.mails());
    }

    /// Waits until all mail that is due has been sent.
    pub(crate) async fn idle(&self) {
        let first = MessageId::new(0);
        let last = MessageId::new(u128::MAX);
        eventually(async || {
            let now = firstcome_api_types::rfc3339::parse(&self.site.instant(0)).unwrap();
            let left = self.site.node.read(|rows| {
                let mut ids = rows.scan::<MailingsUnderWay>(first, last, 100);
                ids.retain(|id| {
                    rows.get::<Mailing>(*id)
                        .is_some_and(|it| !not_drawn::is_waiting(rows, &it, now))
                });
                ids
            });
            left.unwrap().first().map_or(Ok(()), |id| Err(id.to_string()))
        })
        .await;
        none_waits(&self.site).await;
    }
}

impl Person<'_> {
    pub(crate) async fn send(&self, method: &'static str, path: &str, body: Value) -> Reply {
        self.shop.send(method, path, &self.shop.site.customer(self.id.get()), &body).await
    }

    pub(crate) async fn get(&self, list: &str, object: &Value) -> Value {
        let ask = self.shop.site.get(&path(object, list, ""));
        ask.token(&self.shop.site.customer(self.id.get())).send().await.is(200)
    }

    pub(crate) async fn order(&self, lines: &[Value]) -> Value {
        self.send("POST", "/v1/orders", json!({ "lines": lines, "address": address() }))
            .await
            .is(201)
    }

    /// Orders and pays.
    pub(crate) async fn buy(&self, lines: &[Value]) -> Value {
        let order = self.order(lines).await;
        self.shop.act(ORDERS, &order, "/settlements", json!({})).await.is(201)
    }

    pub(crate) async fn try_join(&self, sale: &Value, quantity: u32) -> Reply {
        let body = json!({ "quantity": quantity, "address": address() });
        self.send("POST", &path(sale, "/v1/sales", "/waitlist-entries"), body).await
    }

    pub(crate) async fn join(&self, sale: &Value, quantity: u32) -> Value {
        self.try_join(sale, quantity).await.is(201)
    }

    pub(crate) async fn act(&self, order: &Value, step: &str, body: Value) -> Reply {
        self.send("POST", &path(order, "/v1/orders", step), body).await
    }

    /// Returns this customer's mails that the test has not read yet.
    pub(crate) async fn mails(&self) -> Vec<Mail> {
        self.shop.idle().await;
        let to = format!("To: {}", self.email);
        let mut read = self.shop.read.borrow_mut();
        let mut new = self.shop.site.mails();
        new.retain(|mail| mail.contains(&to) && !read.contains(mail));
        read.extend(new.clone());
        new.iter().map(|mail| Mail::parse(mail)).collect()
    }

    /// Asserts that this customer has exactly one unread mail, and returns it.
    pub(crate) async fn mail(&self) -> Mail {
        let mut mails = self.mails().await;
        assert_eq!(mails.len(), 1, "{}: {mails:#?}", self.email);
        mails.remove(0)
    }

    pub(crate) async fn has_no_mail(&self) {
        let mails = self.mails().await;
        assert!(mails.is_empty(), "{}: {mails:#?}", self.email);
    }
}
