//! Values as people type and paste them give the same result as clean ones.

use serde_json::{Value, json};

use crate::site::{Reply, Site, path};

/// An id in lower case, between blanks.
fn pasted(object: &Value) -> String {
    format!("\u{200b} {}\r\n", object["id"].as_str().unwrap().to_lowercase())
}

/// The code and the detail of the one invalid field.
#[track_caller]
fn error(reply: &Reply, pointer: &str) -> String {
    let problem = reply.is_problem(422, "validation_failed");
    let error = &problem["errors"][0];
    assert_eq!(error["pointer"], pointer, "{problem}");
    format!("{}: {}", error["code"].as_str().unwrap(), error["detail"].as_str().unwrap())
}

fn address() -> Value {
    json!({
        "recipient": "\u{feff}Arta", "phone": "+383 (0)44 123 456", "country": " xk",
        "line1": "Rruga B 1", "line2": "", "label": " \u{200b}",
    })
}

#[tokio::test]
async fn order_endpoints_accept_pasted_ids_and_tracking_numbers_with_stray_characters_or_wrong_case()
 {
    let site = Site::start().await;
    let buyer = site.customer(1);
    let admin = site.admin();
    let lamp = site.product("Lamp", 5).await;
    let order = |id: Value| {
        let line = json!({ "product_id": id, "sale_id": "", "quantity": 1 });
        let body = json!({ "lines": [line], "address_id": "", "address": address() });
        site.post("/v1/orders").token(&buyer).key("k").json(&body).send()
    };
    let placed = order(json!(pasted(&lamp))).await.is(201);
    assert_eq!(order(lamp["id"].clone()).await.is(201)["id"], placed["id"], "the same request");

    let id = placed["id"].as_str().unwrap().to_lowercase();
    let read = site.get(&format!("/v1/orders/%20{id}%0A")).token(&buyer).send().await.is(200);
    let stored = json!({
        "recipient": "Arta", "phone": "+38344123456", "country": "XK", "line1": "Rruga B 1",
    });
    assert_eq!(read["address"], stored);
    let number = placed["number"].as_str().unwrap().to_lowercase();
    let product = lamp["id"].as_str().unwrap().to_uppercase();
    let search = format!("/v1/admin/orders?number=%23+{number}+&product_id={product}");
    let found = site.get(&search).token(&admin).send().await.is(200);
    assert_eq!(found["data"][0]["id"], placed["id"]);

    let staff = |step: &str, body: Value| {
        site.post(&path(&placed, "/v1/admin/orders", step))
            .token(&admin)
            .key("k")
            .json(&body)
            .send()
    };
    staff("/settlements", json!({ "reference": "" })).await.is(201);
    for (typed, start) in [
        ("4,5E+09", "shortened: the spreadsheet has shortened"),
        ("#N/A", "not_a_tracking_number: \"#N/A\""),
    ] {
        let refused = staff("/shipments", json!({ "tracking_no": typed })).await;
        let error = error(&refused, "/tracking_no");
        assert!(error.starts_with(start), "{error}");
    }
    let shipped = staff("/shipments", json!({ "tracking_no": "=\"0045\"", "carrier": " " })).await;
    let shipped = shipped.is(201);
    assert_eq!((&shipped["tracking_no"], &shipped["carrier"]), (&json!("0045"), &Value::Null));
}

#[tokio::test]
async fn a_blank_string_in_a_patch_clears_an_optional_text_field_but_is_refused_for_others() {
    let site = Site::start().await;
    let buyer = site.customer(1);
    let mut home = address();
    home["line2"] = json!("Flat 2");
    let home = site.post("/v1/me/addresses").token(&buyer).json(&home).send().await.is(201);
    let home = path(&home, "/v1/me/addresses", "");
    let patch = |body: Value| site.ask("PATCH", &home).token(&buyer).json(&body).send();
    assert_eq!(patch(json!({ "line2": " " })).await.is(200)["line2"], Value::Null);
    for (name, code) in [
        ("line1", "required"),
        ("phone", "invalid"),
        ("is_default", "invalid_type"),
        ("line3", "unknown_field"),
    ] {
        let error = error(&patch(json!({ name: "" })).await, &format!("/{name}"));
        assert!(error.starts_with(&format!("{code}:")), "{name}: {error}");
    }
}

#[tokio::test]
async fn quantity_and_body_size_errors_state_the_numeric_limit() {
    let site = Site::start().await;
    let lamp = site.product("Lamp", 500).await;
    let line = json!({ "product_id": lamp["id"], "quantity": 60 });
    let body = json!({ "lines": [line, line], "address": address() });
    let refused =
        site.post("/v1/orders").token(&site.customer(1)).key("k").json(&body).send().await;
    let error = error(&refused, "/lines/1/quantity");
    assert!(error.starts_with("out_of_range: must be 1 to 100"), "{error}");

    let large = site.post("/v1/auth/login").header("accept-language", "ko");
    let large = large.json(&json!({ "email": "x".repeat(70_000) })).send().await;
    assert_eq!(large.is_problem(413, "body_too_large")["limit_bytes"], 65_536);
}
