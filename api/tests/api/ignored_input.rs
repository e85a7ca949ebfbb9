//! No part of a request is accepted and then silently ignored.

use serde_json::{Value, json};

use crate::images::png;
use crate::site::{Reply, Site};

/// The operations of `/openapi.json` with this method, by path.
fn operations<'d>(document: &'d Value, method: &str) -> Vec<(&'d str, &'d Value)> {
    let paths = document["paths"].as_object().unwrap().iter();
    paths.filter_map(|(path, item)| Some((path.as_str(), item.get(method)?))).collect()
}

fn resolved<'d>(document: &'d Value, schema: &'d Value) -> &'d Value {
    let target = schema["$ref"].as_str();
    target.map_or(schema, |target| document.pointer(&target[1..]).unwrap())
}

fn allows_null(schema: &Value) -> bool {
    let listed = |name: &str| schema[name].as_array().into_iter().flatten();
    schema["type"] == "null"
        || listed("type").any(|it| it == "null")
        || listed("oneOf").chain(listed("anyOf")).any(allows_null)
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(Value::is_null),
        Value::String(text) => text.is_empty(),
        _ => value.is_null(),
    }
}

#[track_caller]
fn names(reply: &Reply, pointer: &str) {
    let problem = reply.is_problem(422, "validation_failed");
    assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
}

/// Story: `{"return_after_seconds": null}` was answered with 200, and changed nothing.
#[tokio::test]
async fn null_in_a_patch_either_clears_the_field_or_is_refused_but_is_never_ignored() {
    let site = Site::start().await;
    let user = crate::accounts::signed_up(&site, "kim@example.com").await;
    let user: firstcome_domain::UserId = user["id"].as_str().unwrap().parse().unwrap();
    let admin = site.admin();
    let customer = site.customer(user.get());
    let create = async |list: &str, token: &str, body: Value| {
        site.post(list).token(token).key("k").json(&body).send().await.is(201)
    };
    let more = json!({ "description": "Bright", "image_url": "https://shop.example/lamp.png", "ships_from": "2090-01-01", "cancel_until": "2090-01-01T00:00:00Z", "sku": "L", "tax_basis_points": 700 });
    let product = site.product_of("Lamp", 10, &more).await;
    let more = json!({ "units": 1, "opens_at": site.instant(3_600_000), "closes_at": site.instant(7_200_000), "pay_within_seconds": 60, "admit_per_second": 5, "limit_by": ["mailbox"], "ships_from": "2090-02-01", "pickup_instructions": "Here" });
    let sale = site.sale_of(&product, more).await;
    let home = json!({ "recipient": "Kim", "phone": "01012345678", "line1": "1 Sejong-daero", "label": "home", "postcode": "04524", "region": "Seoul", "city": "Seoul", "line2": "B1" });
    let address = create("/v1/me/addresses", &customer, home).await;
    let timers = json!({ "refund_limit": 1, "transfer_within_seconds": 60, "ship_after_seconds": 60, "return_after_seconds": 60, "order_retention_seconds": 86_400, "ledger_retention_seconds": 86_400 });
    let patch = async |read: &str, write: &str, token: &str, body: Value| {
        let seen = site.get(read).token(token).send().await;
        let ask =
            site.ask("PATCH", write).header("if-match", seen.header("etag").unwrap_or("\"1\""));
        (seen, ask.token(token).json(&body).send().await)
    };
    patch("/v1/admin/settings", "/v1/admin/settings", &admin, timers).await.1.is(200);
    let logo = site.post("/v1/admin/images").token(&admin).raw("image/png", png(1, 100));
    let logo = logo.send().await.is(201);
    let links = json!([{ "label": "Us", "url": "/" }]);
    let defaults = site.get("/v1/shop").send().await.is(200);
    let profile = json!({
        "url": "https://shop.example", "name": "Lamps", "time_zone": "UTC", "currency": "KRW",
        "country": "KR", "accent_color": "#000000", "logo": logo["id"], "cover": logo["id"],
        "languages": ["de"], "color_scheme": "dark", "typeface": "mono", "corners": "round",
        "background_color": "#101010", "header_links": links, "footer_links": links,
        "seller": { "phone": "1" }, "pages": { "terms": "T" }, "tax_basis_points": 1000,
        "intro": "Hello", "payment_instructions": "IBAN", "delivery_time": "2 days",
        "pickup_instructions": "At the door",
        "shipping": [{ "countries": ["*"], "fee": { "amount": 1, "currency": "KRW" } }],
    });
    patch("/v1/shop", "/v1/admin/shop", &admin, profile).await.1.is(200);

    let document = site.get("/openapi.json").send().await.is(200);
    let mut removed = 0;
    let mut refused = 0;
    for (route, operation) in operations(&document, "patch") {
        // Routes with no clearable field refuse the body before looking up the object, so any id
        // works.
        let (id, token) = match route {
            "/v1/admin/products/{id}" => (product["id"].as_str().unwrap(), &admin),
            "/v1/admin/sales/{id}" => (sale["id"].as_str().unwrap(), &admin),
            "/v1/me/addresses/{id}" => (address["id"].as_str().unwrap(), &customer),
            "/v1/me" => ("", &customer),
            "/v1/admin/users/{id}" => ("usr_00000000000000000000000001", &admin),
            "/v1/admin/webhooks/{id}" => ("whk_00000000000000000000000001", &admin),
            "/v1/waitlist-entries/{id}" => ("wle_00000000000000000000000001", &customer),
            _ => ("", &admin),
        };
        let write = route.replace("{id}", id).replace("{name}", "smtp");
        let is_read_here = document["paths"][route].get("get").is_some();
        let read = if is_read_here { write.clone() } else { write.replace("/admin", "") };
        let body = &operation["requestBody"]["content"]["application/json"]["schema"];
        for (field, schema) in resolved(&document, body)["properties"].as_object().unwrap() {
            let (before, reply) = patch(&read, &write, token, json!({ field: null })).await;
            if allows_null(schema) {
                assert!(
                    !is_empty(&before.is(200)[field]),
                    "{route}: {field} has no value to remove"
                );
                let after = &reply.is(200)[field];
                let is_default = route == "/v1/admin/shop" && *after == defaults[field];
                assert!(is_empty(after) || is_default, "{route}: {field} was not removed");
                removed += 1;
            } else {
                assert_eq!(reply.status, 422, "{route}: {field}");
                names(&reply, &format!("/{field}"));
                let after = site.get(&read).token(token).send().await;
                assert_eq!(after.header("etag"), before.header("etag"), "{route}: {field}");
                refused += 1;
            }
        }
    }
    assert!(removed >= 20 && refused >= 35, "{removed} removed, {refused} refused");
}

/// Story: `{"force": true}` in the body of a DELETE was silently ignored.
#[tokio::test]
async fn a_route_that_takes_no_body_refuses_a_request_with_json_fields() {
    let site = Site::start().await;
    let document = site.get("/openapi.json").send().await.is(200);
    let mut routes = 0;
    for (name, method) in [("delete", "DELETE"), ("post", "POST"), ("put", "PUT")] {
        let all = operations(&document, name).into_iter();
        for (route, _) in all.filter(|(_, operation)| operation.get("requestBody").is_none()) {
            let ask = site.ask(method, &route.replace(['{', '}'], "")).token(&site.admin());
            names(&ask.key("k").json(&json!({ "force": true })).send().await, "/force");
            routes += 1;
        }
    }
    assert!(routes >= 10, "{routes}");
    let clear = site.ask("DELETE", "/v1/me/wishlist").token(&site.customer(1));
    assert_eq!(clear.json(&json!({})).send().await.status, 204);
}

#[tokio::test]
async fn a_query_parameter_that_has_no_effect_on_the_given_request_is_refused() {
    let site = Site::start().await;
    for (path, accept, name) in [
        ("/v1/cluster/members/1/plans/drain?with=2", "application/json", "with"),
        ("/v1/admin/exports/orders?reason=labels", "text/csv", "reason"),
        ("/v1/admin/events?limit=5", "text/event-stream", "limit"),
    ] {
        let ask = site.get(path).token(&site.admin()).header("accept", accept);
        let reply = tokio::time::timeout(std::time::Duration::from_secs(20), ask.send()).await;
        names(&reply.expect("a stream began"), &format!("/query/{name}"));
    }
}
