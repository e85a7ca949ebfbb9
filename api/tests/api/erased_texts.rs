//! Tests that erasing a buyer removes all free text about them. The test writes a marker string
//! into every text field, erases the buyer, and searches for the marker.
//!
//! The fields come from `/openapi.json`, so a new field is covered automatically. A new operation
//! fails the test until the test either sends it or lists it as exempt.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::command::{SupplyExtra, Tick, TransferAdd};
use firstcome_domain::{Action, Actor, BuyerText, Command, Role};

use crate::scenario::*;
use crate::site::written;
use crate::support::sign_up::{PASSWORD, code, verified};

const MARKER: &str = "zqxmark";
const PHONE_MARKER: &str = "77774242";
const EMAIL: &str = "zqxmark@example.com";

/// Operations that are exempt because they concern the shop, its staff or many buyers at once.
const NOT_ABOUT_A_BUYER: &str = "create_api_key create_first_admin check_key_copy send_test_mail \
    test_message create_product update_product allot_units_of_product send_product_message \
    adjust_product_stock reconcile create_sale update_sale revoke_access_codes allot_units call_off_sale \
    send_sale_message retry_sale_refunds adjust_sale_stock reset_second_factor update_shop update_settings \
    create_webhook update_webhook prove_node set_up check_setup_token set_connection add_member move_member \
    add_name reopen_shop finalize_upgrade";

/// The fields that get no marker, as `field` or `operation/field`, and why.
const EXCLUDED: &[(&str, &str)] = &[
    (
        "password new_password current_password code sign_in_code device_token reset_token refresh_token \
         verification_token access_code create_payment/token",
        "Secrets are stored as hashes at most, which their own tests check.",
    ),
    (
        "order_ids run_order_batch/id search_orders/before exchange_units/from exchange_units/to create_payment/provider \
         keep_api_keys withdraw_with_code/order create_order_for/number language country issuer",
        "These name something of the shop, and other text is refused.",
    ),
    (
        "ship_order/carrier resolve_payment/provider_ref confirm_payment/payment_key \
         confirm_payment/provider_order_id receive_webhook/payment_id",
        "The books keep the names of carriers and the references of providers, as the manual says.",
    ),
    (
        "retry_refund/reason review_payment/reason",
        "These need a payment that is in trouble, and are sealed like the reason of a lookup.",
    ),
    ("create_order_for/email", "Only a restored shop takes it, and seals it as a sign-up does."),
    ("external_subject", "`issuers.rs` checks that an erasure deletes the id at another issuer."),
];

fn is_excluded(operation: &str, pointer: &str) -> bool {
    let field = pointer.rsplit('/').next().unwrap();
    let qualified = format!("{operation}/{field}");
    let mut names = EXCLUDED.iter().flat_map(|(names, _)| names.split_whitespace());
    names.any(|name| name == field || name == qualified)
}

/// Collects the pointers of the strings in a schema that have no fixed form.
fn collect_texts(document: &Value, schema: &Value, pointer: &str, found: &mut BTreeSet<String>) {
    if let Some(reference) = schema["$ref"].as_str() {
        return collect_texts(document, document.pointer(&reference[1..]).unwrap(), pointer, found);
    }
    for choice in
        ["anyOf", "oneOf", "allOf"].iter().filter_map(|it| schema[it].as_array()).flatten()
    {
        collect_texts(document, choice, pointer, found);
    }
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        collect_texts(document, field, &format!("{pointer}/{name}"), found);
    }
    if schema["items"].is_object() {
        collect_texts(document, &schema["items"], pointer, found);
    }
    let forms = ["enum", "x-extensible-enum", "const", "format", "pattern"];
    let has_form = forms.iter().any(|it| schema.get(it).is_some());
    if schema["type"].to_string().contains("string") && !has_form {
        found.insert(pointer.to_owned());
    }
}

struct Operation {
    method: &'static str,
    path: String,
    /// The fields that get the marker.
    texts: BTreeSet<String>,
}

/// Sends requests with the marker in all their text fields.
struct Writer<'s> {
    shop: &'s Shop,
    document: Value,
    operations: BTreeMap<String, Operation>,
    sent: RefCell<BTreeSet<String>>,
    /// The ids of everything that a response has shown.
    ids: RefCell<BTreeSet<String>>,
}

impl<'s> Writer<'s> {
    async fn new(shop: &'s Shop) -> Self {
        let document = shop.get("/openapi.json").await;
        let mut operations = BTreeMap::new();
        for (path, item) in document["paths"].as_object().unwrap() {
            for method in ["POST", "PUT", "PATCH", "DELETE"] {
                let Some(operation) = item.get(method.to_lowercase()) else { continue };
                let name = operation["operationId"].as_str().unwrap();
                let mut texts = BTreeSet::new();
                let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
                collect_texts(&document, schema, "", &mut texts);
                texts.retain(|pointer| !is_excluded(name, pointer));
                operations.insert(name.to_owned(), Operation { method, path: path.clone(), texts });
            }
        }
        Self { shop, document, operations, sent: RefCell::default(), ids: RefCell::default() }
    }

    /// Sends an operation about `object`, and expects it to succeed. `body` has the other fields.
    async fn send(&self, name: &str, token: &str, object: &Value, mut body: Value) -> Value {
        let operation = &self.operations[name];
        for pointer in &operation.texts {
            let field = pointer[1..].split('/').fold(&mut body, |body, step| &mut body[step]);
            if field.is_null() {
                *field = match pointer.rsplit('/').next().unwrap() {
                    "email" => EMAIL.into(),
                    "phone" => format!("010{PHONE_MARKER}").into(),
                    "tracking_no" => format!("JJD{PHONE_MARKER}").into(),
                    _ => MARKER.into(),
                };
            }
        }
        let path = operation.path.replace("{id}", object["id"].as_str().unwrap_or_default());
        let key = self.shop.keys.replace(self.shop.keys.get() + 1).to_string();
        let mut ask = self.shop.site.ask(operation.method, &path).key(&key).json(&body);
        if !token.is_empty() {
            ask = ask.token(token);
        }
        if operation.method == "PATCH" {
            let read = self.shop.site.get(&path).token(token).send().await;
            ask = ask.header("if-match", read.header("etag").unwrap());
        }
        let reply = ask.send().await;
        assert!(reply.status < 300, "{name}: {body}: {}", reply.json());
        self.sent.borrow_mut().insert(name.to_owned());
        let shown: Value = serde_json::from_slice(&reply.body).unwrap_or_default();
        let ids = [&object["id"], &shown["id"], &shown["payment"]["id"]];
        self.ids.borrow_mut().extend(ids.into_iter().filter_map(Value::as_str).map(str::to_owned));
        shown
    }

    /// Returns the operations about a buyer that have a text field, and were not sent.
    fn not_sent(&self) -> Vec<String> {
        let sent = self.sent.borrow();
        let is_listed = |name: &str| NOT_ABOUT_A_BUYER.split_whitespace().any(|it| it == name);
        let left = self.operations.iter().filter(|(name, operation)| {
            !operation.texts.is_empty() && !sent.contains(*name) && !is_listed(name)
        });
        left.map(|(name, operation)| format!("{name} {:?}", operation.texts)).collect()
    }

    /// Reads every route with every id as an admin, and returns the requests whose response has a marker.
    async fn routes_with_marker(&self) -> BTreeSet<String> {
        let ids = self.ids.borrow().clone();
        let mut requests = BTreeSet::new();
        for (path, item) in self.document["paths"].as_object().unwrap() {
            let is_stream = path == "/v1/sales/{id}/events";
            let method = if path.ends_with("/reveals") { "POST" } else { "GET" };
            if is_stream || item.get(method.to_lowercase()).is_none() {
                continue;
            }
            for id in &ids {
                requests.insert((method, path.replace("{id}", id).replace("{order_id}", id)));
            }
        }
        let mut found = BTreeSet::new();
        for (method, path) in requests {
            let mut ask = self.shop.site.ask(method, &path).token(&self.shop.site.admin());
            if method == "POST" {
                ask = ask.json(&json!({ "reason": "A recall." }));
            }
            if has_marker(&ask.send().await.body) {
                found.insert(path);
            }
        }
        found
    }
}

fn has_marker(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes).to_lowercase();
    text.contains(MARKER) || text.contains(PHONE_MARKER)
}

async fn eight_digits(site: &Site, subject: &str) -> String {
    let is_code = |line: &&str| line.len() == 8 && line.parse::<u32>().is_ok();
    site.mailed(|mail| {
        let code = mail.lines().map(str::trim).find(is_code)?;
        mail.to_lowercase().contains(subject).then(|| code.to_owned())
    })
    .await
}

/// Creates the buyer, and sends the operations on their account.
async fn write_account(writer: &Writer<'_>) -> Value {
    let site = &writer.shop.site;
    let none = &Value::Null;
    let first = "zqxmark-before@example.com";
    let token = verified(site, first).await;
    let body = json!({ "email": first, "password": PASSWORD, "verification_token": token });
    let user = writer.send("sign_up", "", none, body).await;
    let body = json!({ "email": first, "password": PASSWORD });
    let session = writer.send("log_in", "", none, body).await;
    let own = session["access_token"].as_str().unwrap();

    writer.send("request_email_change", own, none, json!({ "current_password": PASSWORD })).await;
    let body = json!({ "code": code(site, EMAIL, 1).await });
    writer.send("confirm_email_change", own, none, body).await;
    writer.send("update_me", own, none, json!({})).await;
    let saved = writer.send("add_address", own, none, json!({})).await;
    writer.send("update_address", own, &saved, json!({})).await;
    writer.send("request_password_reset", "", none, json!({})).await;
    writer.send("request_sign_in_code", "", none, json!({})).await;
    let body = json!({ "code": eight_digits(site, "sign-in code").await });
    writer.send("log_in_with_code", "", none, body).await;

    let other = json!({ "email": "zqxmark-other@example.com" });
    writer.send("request_email_verification", "", none, other.clone()).await;
    let code = code(site, other["email"].as_str().unwrap(), 1).await;
    let body = json!({ "email": other["email"], "code": code });
    writer.send("confirm_email_verification", "", none, body).await;
    user
}

/// Sends the operations on the buyer's waitlist and draw entries.
async fn write_places(writer: &Writer<'_>, own: &str) {
    let shop = writer.shop;
    let vase = json!({ "waitlist": true, "no_shipping": false });
    let vase = shop.site.product_of("Vase", 0, &vase).await;
    writer.send("join_product_waitlist", own, &vase, json!({ "quantity": 1 })).await;
    let draw = shop.draw(&shop.lamp(json!({})).await, 1).await;
    let entry = writer.send("join_sale_waitlist", own, &draw, json!({ "quantity": 1 })).await;
    writer.send("remove_waitlist_entry", &shop.site.admin(), &entry, json!({})).await;
}

/// Sends the operations on the buyer's orders.
async fn write_orders(writer: &Writer<'_>, own: &str) {
    let shop = writer.shop;
    let none = &Value::Null;
    let admin = &shop.site.admin();
    let lamp = shop.lamp(json!({})).await;
    let lines = json!({ "lines": [line_of(&lamp, 1)] });
    let staff = async |name, order: &Value, body| writer.send(name, admin, order, body).await;
    let paid = async || {
        let order = writer.send("create_order", own, none, lines.clone()).await;
        staff("settle_order", &order, json!({})).await
    };

    let order = writer.send("create_order", own, none, lines.clone()).await;
    writer.send("set_order_address", own, &order, json!({})).await;
    staff("set_any_order_address", &order, json!({})).await;
    staff("set_staff_note", &order, json!({})).await;
    staff("record_transfer", &order, json!({ "amount": 15_000 })).await;
    shop.pack(&order).await;
    writer.send("request_cancellation", own, &order, json!({})).await;
    staff("reject_cancellation", &order, json!({})).await;
    staff("ship_order", &order, json!({})).await;
    staff("reveal_order", &order, json!({})).await;
    staff("reveal_orders", none, json!({ "order_ids": [order["id"]] })).await;
    staff("reveal_user", &json!({ "id": order["customer_id"] }), json!({})).await;
    staff("look_up_payment", &order["payment"], json!({})).await;
    staff("redirect_order", &order, json!({})).await;
    staff("deliver_order", &order, json!({})).await;
    staff("refund_order", &order, json!({ "amount": 100 })).await;
    writer.send("return_order", own, &order, json!({})).await;
    staff("reject_return", &order, json!({})).await;

    let order = paid().await;
    shop.pack(&order).await;
    writer.send("withdraw_from_order", own, &order, json!({})).await;
    staff("decide_withdrawal", &order, json!({ "accept": true })).await;
    staff("record_withdrawal", &paid().await, json!({ "received_at": shop.site.instant(0) })).await;
    let order = paid().await;
    writer.send("request_withdrawal_code", "", none, json!({})).await;
    let code = eight_digits(&shop.site, "withdraw").await;
    let body = json!({ "code": code, "order": order["number"] });
    writer.send("withdraw_with_code", "", none, body).await;

    let mut for_buyer = lines.clone();
    for_buyer["customer_id"] = order["customer_id"].clone();
    staff("create_order_for", none, for_buyer).await;
    let wished = path(&lamp, "/v1/me/wishlist", "");
    shop.send("PUT", &wished, own, &json!({ "quantity": 1 })).await.is(200);
    writer.send("order_wishlist", own, none, json!({})).await;
    staff("search_orders", none, json!({})).await;
}

#[tokio::test]
async fn erasing_a_buyer_removes_all_free_text_about_them_from_every_api_response() {
    let shop = Shop::start().await;
    shop.set_profile(json!({ "withdrawal": true })).await;
    let writer = Writer::new(&shop).await;
    let user = write_account(&writer).await;
    let id: UserId = user["id"].as_str().unwrap().parse().unwrap();
    let own = shop.site.customer(id.get());
    write_places(&writer, &own).await;
    write_orders(&writer, &own).await;

    // An erasure waits until the orders have ended, and the money is back.
    advance(&shop.site, 20 * DAY).await;
    for payment in shop.get("/v1/admin/payments").await["data"].as_array().unwrap() {
        if payment["owed"]["amount"].as_i64().is_some_and(|owed| owed > 0) {
            let body = json!({ "outcome": "refunded" });
            writer.send("resolve_payment", &shop.site.admin(), payment, body).await;
        }
    }
    assert_eq!(writer.not_sent(), [""; 0], "send these here, or list them with a reason");
    let readable = writer.routes_with_marker().await;
    for route in
        ["/v1/admin/orders", "/v1/admin/exports/orders", "/v1/admin/events", "/v1/admin/audit-log"]
    {
        assert!(readable.contains(route), "{route} is not among {readable:?}");
    }
    shop.idle().await;
    let sent_before = shop.site.mails();
    let erased = shop.site.ask("DELETE", "/v1/me").token(&own).send().await;
    assert_eq!(erased.status, 204, "{}", erased.json());

    // The routes include the exports, the events, the dump and a backup.
    assert_eq!(writer.routes_with_marker().await, BTreeSet::new());
    shop.idle().await;
    for mail in shop.site.mails() {
        assert!(sent_before.contains(&mail) || !has_marker(mail.as_bytes()), "{mail}");
    }
    drop(writer);
    for (name, bytes) in written(&shop.site.stop().await.path().join("n1")) {
        assert!(!has_marker(&bytes), "{name} has the marker");
    }
}

#[tokio::test]
async fn a_bank_reference_stored_before_a_feature_level_upgrade_is_erased_with_its_buyer() {
    let shop = Shop::at(Level::SIXTH).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 1)]).await;
    let transfer = async |reference: &str| {
        let body = json!({ "amount": 5_000, "reference": reference });
        shop.act(ORDERS, &order, "/transfers", body).await
    };
    // Release 0.6.0 did not encrypt the reference.
    let unencrypted = TransferAdd {
        order: order["id"].as_str().unwrap().parse().unwrap(),
        amount: 5_000,
        received_at: None,
        reference: Some(BuyerText::Plain("zqxmark 1".to_owned())),
        reinstate_as: None,
        extra: SupplyExtra { from_other_sale: false },
    };
    let admin = Actor::User { id: UserId::new(1), role: Role::Admin };
    shop.site.propose(Command::new(admin, Action::TransferAdd(unencrypted))).await;
    shop.site.finalize_upgrade().await;

    transfer("zqxmark 2").await.is(201);
    let (old, new) = (transfer("zqxmark 1").await, transfer("zqxmark 2").await);
    assert!(old.status >= 400 && new.status >= 400);
    assert_eq!(old.json()["code"], new.json()["code"]);
    let payment = path(&order["payment"], "/v1/admin/payments", "");
    let shown = shop.get(&payment).await.to_string();
    assert!(shown.contains("zqxmark 1") && shown.contains("zqxmark 2"), "{shown}");

    shop.act(ORDERS, &order, "/cancellations", json!({})).await.is(201);
    let body = json!({ "outcome": "refunded", "reason": "Sent back by transfer." });
    shop.act("/v1/admin/payments", &order["payment"], "/resolutions", body).await.is(201);
    assert_eq!(ann.send("DELETE", "/v1/me", json!({})).await.status, 204);
    assert!(!has_marker(shop.get(&payment).await.to_string().as_bytes()));
    // Idempotency receipts still hold a copy of the order, although no response shows it. Let them
    // expire before searching the snapshot.
    advance(&shop.site, 8 * DAY).await;
    shop.site.propose(Command::by_node(Action::Tick(Tick))).await;
    let files = written(&shop.site.stop().await.path().join("n1"));
    let (_, snapshot) = files.iter().find(|(name, _)| name == "snapshot").unwrap();
    assert!(!has_marker(snapshot));
}
