//! Prepares a shop in which the request of an operation succeeds.

use super::*;
use crate::accounts::{access, admin, logged_in};
use crate::images::png;
use crate::second_factor::{app_code, set_up};
use crate::support::sign_up::{PASSWORD, code, verified};
use crate::webhooks::{self, Receiver};

/// The address in the examples of `/openapi.json`.
const KIM: &str = "kim@example.com";

/// A shop with a product, a sale and a webhook receiver. Its admin also acts as the customer.
pub(super) struct Fixture {
    pub(super) shop: Shop,
    pub(super) token: String,
    pub(super) receiver: Receiver,
    lamp: Value,
    sale: Value,
}

impl Fixture {
    pub(super) async fn new() -> Self {
        let site = Site::start_with(webhooks::options()).await;
        let token = access(&admin(&site).await).to_owned();
        let shop = Shop { site, keys: Cell::new(0), read: RefCell::default() };
        shop.set_profile(json!({ "withdrawal": true })).await;
        let lamp = shop.lamp(json!({ "waitlist": true })).await;
        let draw = json!({
            "units": 2, "opens_at": shop.site.instant(3_600_000), "per_customer_limit": 2,
            "opening": { "mode": "draw" }, "sale_only": false,
        });
        let sale = shop.site.sale_of(&lamp, draw).await;
        Self { shop, token, receiver: Receiver::start("200 OK").await, lamp, sale }
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let reply = self.shop.send("POST", path, &self.token, &body).await;
        assert!(reply.status < 300, "{path}: {}", reply.json());
        reply.json()
    }

    /// Returns an access token with which the API operation `operation` can succeed.
    pub(super) async fn token_for(&self, operation: &str) -> String {
        let site = &self.shop.site;
        match operation {
            "erase_me" => {
                signed_up(site, KIM).await;
                access(&logged_in(site, KIM).await).to_owned()
            }
            "issue_token" | "reset_second_factor" | "rotate_cluster_key" | "reinstate_order" => {
                site.admin()
            }
            _ => self.token.clone(),
        }
    }

    /// Places an order, and brings it to the status that the API operation `operation` requires.
    async fn order_for(&self, operation: &str) -> Value {
        let product = match operation {
            "hand_over_order" => self.shop.site.product("Ticket", 1).await,
            "exchange_units" => self.shop.runner().await.1.remove(0),
            _ => self.lamp.clone(),
        };
        let order = self
            .post("/v1/orders", json!({ "lines": [line_of(&product, 1)], "address": address() }))
            .await;
        let life = [
            (ORDERS, "/settlements"),
            (ORDERS, "/shipments"),
            (ORDERS, "/deliveries"),
            ("/v1/orders", "/returns"),
        ];
        let steps = match operation {
            "ship_order"
            | "import_shipments"
            | "refund_order"
            | "reverse_transfer"
            | "exchange_units"
            | "acknowledge_orders"
            | "run_order_batch"
            | "hand_over_order"
            | "reject_cancellation" => 1,
            "deliver_order" | "redirect_order" => 2,
            "confirm_order" | "return_order" => 3,
            "receive_return" | "reject_return" | "withdraw_return" => 4,
            _ => 0,
        };
        for (list, step) in &life[..steps] {
            self.post(&path(&order, list, step), json!({})).await;
        }
        let (list, step, body) = match operation {
            "waive_rest" => (ORDERS, "/transfers", json!({ "amount": 1 })),
            "confirm_payment" | "look_up_payment" => {
                ("/v1/orders", "/payments", json!({ "provider": "sandbox" }))
            }
            "reject_cancellation" => {
                self.shop.pack(&order).await;
                ("/v1/orders", "/cancellation-requests", json!({}))
            }
            "reinstate_order" => {
                self.post("/v1/admin/test-clock/advances", json!({ "seconds": 901 })).await;
                return order;
            }
            _ => return order,
        };
        self.post(&path(&order, list, step), body).await;
        order
    }

    /// Returns an object whose id can follow the path segment `folder` (such as `orders`) in a
    /// request for `operation`. Creates the object if necessary.
    pub(super) async fn object(&self, folder: &str, operation: &str) -> Value {
        let shop = &self.shop;
        let site = &self.shop.site;
        match (folder, operation) {
            (_, "join_product_waitlist") => {
                site.product_of("Vase", 0, &json!({ "waitlist": true, "no_shipping": false })).await
            }
            ("products" | "wishlist", _) => self.lamp.clone(),
            (_, "create_access_codes" | "revoke_access_codes" | "pause_sale" | "resume_sale") => {
                site.sale_of(&shop.lamp(json!({})).await, json!({ "access": "code" })).await
            }
            (_, "add_sale_variant") => {
                let (parent, sizes) = shop.runner().await;
                shop.sale_of_sizes(&parent, &sizes[..1], HOUR_MS).await
            }
            ("sales", _) => self.sale.clone(),
            ("orders", _) => self.order_for(operation).await,
            ("payments", _) => self.order_for(operation).await["payment"].take(),
            ("webhooks", _) => {
                webhooks::create(site, &self.receiver.url(), &["shop.changed"]).await
            }
            ("addresses", _) => self.post("/v1/me/addresses", address()).await,
            ("users", _) => signed_up(site, KIM).await,
            ("sessions", "end_user_session") => {
                json!({ "id": logged_in(site, KIM).await["session_id"] })
            }
            ("sessions", _) => {
                json!({ "id": logged_in(site, "root@example.com").await["session_id"] })
            }
            ("images", _) => site
                .post("/v1/admin/images")
                .token(&self.token)
                .raw("image/png", png(1, 100))
                .send()
                .await
                .is(201),
            ("waitlist-entries", _) => {
                let entry = json!({ "quantity": 2, "address": address() });
                self.post(&path(&self.sale, "/v1/sales", "/waitlist-entries"), entry).await
            }
            ("api-keys", _) => {
                let key =
                    json!({ "name": "a", "scopes": ["orders:read"], "current_password": PASSWORD });
                self.post("/v1/admin/api-keys", key).await
            }
            _ => Value::Null,
        }
    }

    /// Builds the request body for `operation` from its OpenAPI example `body`, by filling in this
    /// shop's ids and codes. `target` is the request's path.
    pub(super) async fn body(&self, operation: &str, target: &str, mut body: Value) -> Vec<u8> {
        let shop = &self.shop;
        let site = &self.shop.site;
        // The examples name other hosts, which no test may call.
        let local = json!(self.receiver.url().split("/events").next());
        for (name, value) in [
            ("product_id", &self.lamp["id"]),
            ("sale_id", &self.sale["id"]),
            ("lines", &json!([line_of(&self.lamp, 1)])),
            ("units", &json!(1)),
            ("url", &local),
        ] {
            if let Some(field) = body.get_mut(name) {
                field.clone_from(value);
            }
        }
        let beside = |step: &str| format!("{}/{step}", target.rsplit_once('/').unwrap().0);
        match operation {
            "upload_image" => return png(1, 100),
            "import_products" => body = "name,price,stock\nVase,15000KRW,100\n".into(),
            // Advance by one second only. More would fire timers, whose events could arrive at any
            // time after the response and look like an effect of the retry.
            "advance_test_clock" => body["seconds"] = 1.into(),
            "replay_webhook" => body["after"] = "1".into(),
            "create_sale" => body["product_id"] = shop.lamp(json!({})).await["id"].take(),
            "create_order" | "join_sale_waitlist" | "join_product_waitlist" => {
                body["address"] = address();
            }
            "create_order_for" => {
                body["address"] = address();
                body["customer_id"] = signed_up(site, KIM).await["id"].take();
            }
            "commit_order" => body = json!({}),
            "set_order_address" | "set_any_order_address" | "redirect_order" => {
                body = json!({ "address": address() });
            }
            "order_wishlist" | "remove_wishlist_item" => {
                let item = path(&self.lamp, "/v1/me/wishlist", "");
                shop.send("PUT", &item, &self.token, &json!({ "quantity": 1 })).await.is(200);
                body = json!({ "address": address() });
            }
            "acknowledge_orders" => {
                body["order_ids"][0] = self.order_for(operation).await["id"].take();
            }
            "run_order_batch" => {
                let order = shop.get(&path(&self.order_for(operation).await, ORDERS, "")).await;
                body["orders"] = json!([{ "id": order["id"], "version": order["version"] }]);
            }
            "import_shipments" => {
                let order = self.order_for(operation).await;
                body = format!("order_id,tracking_no\n{},1Z999\n", order["id"].as_str().unwrap())
                    .into();
            }
            "resume_sale" => drop(self.post(&beside("pauses"), json!({})).await),
            "cancel_reminder" | "cancel_next_drop_request" => {
                shop.send("PUT", target, &self.token, &json!({})).await.is(200);
            }
            "revoke_access_codes" => {
                body["codes"] =
                    self.post(&beside("access-codes"), json!({ "count": 1 })).await["codes"].take();
            }
            "exchange_units" | "add_sale_variant" => {
                let products = shop.get("/v1/products").await["data"].take();
                let runner =
                    products.as_array().unwrap().iter().find(|it| it["name"] == "Runner").unwrap();
                let sizes = shop.get(&path(runner, "/v1/products", "")).await["variants"].take();
                for (name, size) in [("from", 0), ("to", 1), ("product_id", 1)] {
                    if let Some(field) = body.get_mut(name) {
                        field.clone_from(&sizes[size]["id"]);
                    }
                }
            }
            _ => self.add_credentials(operation, &mut body).await,
        }
        body.as_str().map_or_else(|| body.to_string(), str::to_owned).into_bytes()
    }

    /// Adds the code or token that an operation on an account needs.
    async fn add_credentials(&self, operation: &str, body: &mut Value) {
        let site = &self.shop.site;
        let mailed = async |route: &str, is_wanted: fn(&&str) -> bool| {
            self.post(route, json!({ "email": KIM })).await;
            site.mailed(|mail| {
                mail.replace("=\r\n", "").split_whitespace().find(is_wanted).map(Value::from)
            })
            .await
        };
        let is_code = |word: &&str| word.len() == 8 && word.parse::<u32>().is_ok();
        match operation {
            "check_key_copy" => {
                let checks = site.keys.checks(firstcome_api_types::keyring::KeyCopyProof::LABEL);
                body["checks"] = checks.iter().map(|it| hex::encode(it.check)).collect();
            }
            "issue_token" => body["user_id"] = signed_up(site, KIM).await["id"].take(),
            "sign_up" => body["verification_token"] = verified(site, KIM).await.into(),
            "log_in_with_code" => body["code"] = mailed("/v1/auth/sign-in-codes", is_code).await,
            "withdraw_with_code" => {
                let order = self.shop.person("kim").await.buy(&[line_of(&self.lamp, 1)]).await;
                let code = mailed("/v1/auth/withdrawal-codes", is_code).await;
                *body =
                    json!({ "email": KIM, "code": code, "order": order["number"], "name": "Kim" });
            }
            "confirm_password_reset" => {
                signed_up(site, KIM).await;
                body["reset_token"] =
                    mailed("/v1/auth/password-resets", |it| it.starts_with("rst_")).await;
            }
            "confirm_email_verification" => {
                self.post("/v1/auth/email-verifications", json!({ "email": KIM })).await;
                body["code"] = code(site, KIM, 1).await.into();
            }
            "confirm_email_change" => {
                self.post(
                    "/v1/me/email-changes",
                    json!({ "email": KIM, "current_password": PASSWORD }),
                )
                .await;
                body["code"] = code(site, KIM, 1).await.into();
            }
            "confirm_second_factor" => {
                let begun = self
                    .post("/v1/me/second-factor", json!({ "current_password": PASSWORD }))
                    .await;
                body["code"] = app_code(begun["secret"].as_str().unwrap(), 0).into();
            }
            "renew_recovery_codes" | "remove_second_factor" => {
                body["code"] = set_up(site, &self.token).await.1.remove(0).into();
            }
            "reset_second_factor" => {
                set_up(site, &self.token).await;
                body["email"] = "root@example.com".into();
            }
            _ => {}
        }
    }
}
