//! The advice of `doctor`, the checklist for going live, and the test mail.

use std::sync::Arc;

use firstcome_api::ApiOptions;
use firstcome_services::advice;
use firstcome_services::payment::{PaymentOptions, Providers};
use serde_json::{Value, json};

use crate::accounts;
use crate::site::{Site, path};

const NAMES: [&str; 5] = [
    "ship_after_seconds",
    "deliver_after_seconds",
    "return_window_seconds",
    "return_after_seconds",
    "url",
];

/// Returns the names of the settings that the diagnosis advises changing.
async fn named(site: &Site) -> Vec<&'static str> {
    let found = site.get("/v1/cluster/diagnosis").token(&site.admin()).send().await.is(200);
    let advice = found["advice"].to_string();
    NAMES.into_iter().filter(|name| advice.contains(&format!("set {name}="))).collect()
}

async fn change(site: &Site, read: &str, write: &str, body: Value) {
    let seen = site.get(read).token(&site.admin()).send().await;
    let ask = site.ask("PATCH", write).header("if-match", seen.header("etag").unwrap());
    ask.token(&site.admin()).json(&body).send().await.is(200);
}

#[tokio::test]
async fn each_risky_setting_produces_a_warning_until_it_is_changed() {
    let site = Site::start().await;
    assert_eq!(named(&site).await, ["url"]);
    change(&site, "/v1/shop", "/v1/admin/shop", json!({ "url": "https://shop.example" })).await;
    let settings = "/v1/admin/settings";
    for (name, risky, safe) in [
        ("ship_after_seconds", 2_592_000, Value::Null),
        ("deliver_after_seconds", 604_799, Value::Null),
        ("return_window_seconds", 1_209_599, json!(1_209_600)),
        ("return_after_seconds", 2_592_000, Value::Null),
    ] {
        change(&site, settings, settings, json!({ name: risky })).await;
        assert_eq!(named(&site).await, [name]);
        change(&site, settings, settings, json!({ name: safe })).await;
    }
    assert!(named(&site).await.is_empty());
}

#[tokio::test]
async fn a_warning_about_orders_paid_through_the_sandbox_provider_appears_only_in_production() {
    let site = Site::start().await;
    let sale = site.sale(5, 5).await;
    let customer = site.customer(1);
    let transfer = site.order(1, "transfer", &sale, 1).send().await.is(201);
    let settle = site.post(&path(&transfer, "/v1/admin/orders", "/settlements"));
    settle.token(&site.admin()).key("k").send().await.is(201);
    let on_tests = |is_production| {
        let advice = site.node.read(|rows| advice::on_shop(rows, is_production)).unwrap();
        advice.into_iter().find(|line| line.contains("sandbox"))
    };
    assert_eq!(on_tests(true), None);

    let order = site.order(1, "test", &sale, 1).send().await.is(201);
    let choose = site.post(&path(&order, "/v1/orders", "/payments")).token(&customer).key("k");
    let payment = choose.json(&json!({ "provider": "sandbox" })).send().await.is(201);
    let confirm = site.post(&path(&payment, "/v1/payments", "/confirmations")).token(&customer);
    confirm.key("k").json(&json!({ "amount": order["total"]["amount"] })).send().await.is(200);
    let number = order["number"].as_str().unwrap();
    assert!(on_tests(true).unwrap().contains(&format!("order cancel {number} --staff")));
    assert_eq!(on_tests(false), None);
}

/// Returns the checklist's unfinished items, each as `item: code code`.
async fn missing(site: &Site) -> Vec<String> {
    let list = site.get("/v1/admin/checklist").token(&site.operator()).send().await.is(200);
    let line = |item: &Value| {
        let codes = item["missing"].as_array().unwrap().iter();
        let codes: Vec<_> = codes.map(|it| it["code"].as_str().unwrap()).collect();
        format!("{}: {}", item["name"].as_str().unwrap(), codes.join(" "))
    };
    list["items"].as_array().unwrap().iter().filter(|it| it["done"] == false).map(line).collect()
}

#[tokio::test]
async fn the_setup_checklist_lists_each_missing_setting_until_it_is_configured() {
    let payments = Arc::new(Providers::new(&PaymentOptions::default()).unwrap());
    let site = Site::start_with(ApiOptions { payments, ..ApiOptions::default() }).await;
    accounts::admin(&site).await;
    let on_nodes = ["payments: provider", "mail: relay", "backups: schedule"];
    let in_rows = [
        "shop: url time_zone",
        "seller: legal_name address email phone registration",
        "legal_pages: terms privacy returns",
        "second_factor: second_factor",
        "master_key: key_copy",
    ];
    assert_eq!(missing(&site).await, [&on_nodes[..], &in_rows].concat());

    let profile = json!({
        "url": "https://shop.example", "time_zone": "Europe/Berlin", "tax_basis_points": 0,
        "shipping": [{ "countries": ["KR"], "fee": { "amount": 0, "currency": "KRW" } }],
        "seller": { "legal_name": "N", "address": "A", "email": "n@shop.example", "phone": "1" },
        "pages": { "terms": "T", "privacy": "P", "returns": "R" },
    });
    change(&site, "/v1/shop", "/v1/admin/shop", profile).await;
    let settings = "/v1/admin/settings";
    change(&site, settings, settings, json!({ "ship_after_seconds": 60 })).await;
    let left = ["seller: registration", "timers: ship_after_seconds", in_rows[3], in_rows[4]];
    assert_eq!(missing(&site).await, [&on_nodes[..], &left].concat());
    let transfer = json!({ "payment_instructions": "IBAN DE02 1203 0000 0000 2020 51" });
    change(&site, "/v1/shop", "/v1/admin/shop", transfer).await;
    assert_eq!(missing(&site).await[0], "mail: relay");
    let by_customer = site.get("/v1/admin/checklist").token(&site.customer(1));
    by_customer.send().await.is_problem(403, "permission_denied");
}

#[tokio::test]
async fn a_test_mail_reports_the_smtp_servers_reply() {
    let (site, relay) = crate::mail::start_with(|_| ()).await;
    assert!(missing(&site).await.contains(&"mail: sender notices_per_day".to_owned()));
    let send = async |token: &str, to: &str| {
        site.post("/v1/admin/mail-tests").token(token).json(&json!({ "to": to })).send().await
    };
    relay.refuse(|step, _| (step == "RCPT").then_some("550 5.1.1 Ann has moved"));
    let refused = send(&site.admin(), "ann@example.com").await.is(200);
    assert_eq!(refused["accepted"], false);
    assert_eq!(refused["reply"], "550 5.1.1 Ann has moved");

    relay.accept_all();
    send(&site.operator(), "bob@example.com").await.is_problem(403, "permission_denied");
    let two = "ann@example.com\r\nBcc: bob@example.com";
    send(&site.admin(), two).await.is_problem(422, "validation_failed");
    let taken = send(&site.admin(), "ann@example.com").await.is(200);
    assert_eq!((&taken["accepted"], &taken["reply"]), (&json!(true), &json!("250 fine")));
    assert_eq!(*relay.accepted.lock(), ["ann@example.com"]);
}

#[tokio::test]
async fn the_setup_checklist_asks_for_spf_dkim_and_dmarc_records() {
    let (site, _relay) = crate::mail::start_with(|api| {
        api.mail.from = "shop@shop.example".parse().unwrap();
        api.mail.notices_per_day = 200;
    })
    .await;
    assert!(missing(&site).await.contains(&"mail: dns".to_owned()));
}
