//! CSV files: products and shipments in, orders, products and stock movements out.

use firstcome_api::ApiOptions;
use serde_json::{Value, json};

use crate::accounts::{PASSWORD, access, admin};
use crate::buying::{path, settle};
use crate::site::{Reply, Site};

pub(crate) async fn import(site: &Site, what: &str, file: &str) -> Reply {
    let ask = site.post(&format!("/v1/admin/imports/{what}")).token(&site.operator());
    ask.raw("text/csv", file.as_bytes().to_vec()).send().await
}

/// Pointer and detail of each wrong line.
pub(crate) fn errors(reply: &Reply) -> Vec<(String, String)> {
    let problem = reply.is_problem(422, "validation_failed");
    let errors = problem["errors"].as_array().unwrap().iter();
    let text = |error: &Value, name: &str| error[name].as_str().unwrap().to_owned();
    errors.map(|error| (text(error, "pointer"), text(error, "detail"))).collect()
}

/// Downloads the CSV export `what`, and returns its lines without line endings.
pub(crate) async fn export(site: &Site, what: &str, token: &str) -> Vec<String> {
    let reply = site.get(&format!("/v1/admin/exports/{what}")).token(token).send().await;
    assert_eq!(reply.status, 200, "{}", String::from_utf8_lossy(&reply.body));
    assert_eq!(reply.header("content-type"), Some("text/csv"));
    let text = String::from_utf8(whole(&reply)).unwrap();
    assert!(text.ends_with("\r\n"), "{text}");
    text.lines().map(ToOwned::to_owned).collect()
}

/// Downloads the CSV export `what` as an admin, and returns its rows as JSON objects.
pub(crate) async fn table(site: &Site, what: &str) -> Value {
    let text = export(site, what, &site.admin()).await.join("\n");
    let mut file = csv::Reader::from_reader(text.trim_start_matches('\u{feff}').as_bytes());
    let names = file.headers().unwrap().clone();
    let object = |row: csv::StringRecord| names.iter().zip(&row).collect::<Value>();
    file.records().map(|row| object(row.unwrap())).collect()
}

/// Decodes a chunked response body (RFC 9112, 7.1). Panics if the final chunk is missing.
pub(crate) fn whole(reply: &Reply) -> Vec<u8> {
    assert_eq!(reply.header("transfer-encoding"), Some("chunked"));
    let mut rest = reply.body.as_slice();
    let mut all = Vec::new();
    loop {
        let end = rest.windows(2).position(|two| two == b"\r\n").expect("a size");
        let size = std::str::from_utf8(&rest[..end]).unwrap();
        let size = usize::from_str_radix(size, 16).unwrap();
        if size == 0 {
            return all;
        }
        all.extend_from_slice(&rest[end + 2..end + 2 + size]);
        rest = &rest[end + 4 + size..];
    }
}

#[tokio::test]
async fn one_invalid_row_makes_the_whole_product_import_fail() {
    let site = Site::start().await;
    let file = "\
name,price,stock,no_shipping,image_url
Lamp,12.50EUR,100,,
,12.505EUR,1,perhaps,
Cup,12,-1,,
Cup,5XYZ,1.5,,
Lamp,12.5 EUR,100,false,
Mug,\"1,2,5EUR\",1,,
Bowl,10000000001EUR,1,,
";
    let wrong = errors(&import(&site, "products", file).await);
    for (pointer, detail) in [
        ("/lines/3/price", "EUR has 2 decimals, for example 12.50EUR"),
        ("/lines/3/no_shipping", "must be true or false"),
        ("/lines/3/name", "must not be empty"),
        ("/lines/4/price", "write an amount and a currency, for example 12.50EUR"),
        ("/lines/4/stock", "must be a whole number of units"),
        ("/lines/5/price", "XYZ is not a currency"),
        ("/lines/5/stock", "must be a whole number of units"),
        ("/lines/6", "is the same product as in line 2"),
        ("/lines/7/price", "cannot read \"1,2,5EUR\""),
        ("/lines/8/price/amount", "must be 0 to"),
    ] {
        let found = wrong.iter().find(|(at, text)| at == pointer && text.contains(detail));
        assert!(found.is_some(), "{pointer} {detail} in {wrong:?}");
    }
    assert_eq!(wrong.len(), 10, "{wrong:?}");
    let list = site.get("/v1/products").send().await.is(200);
    assert_eq!(list["data"], json!([]), "nothing was imported");

    let as_json = site.post("/v1/admin/imports/products").token(&site.operator()).json(&json!({}));
    let refused = as_json.send().await.is_problem(415, "unsupported_media_type");
    assert_eq!(refused["detail"], "Send Content-Type: text/csv.");
    let support = site.post("/v1/admin/imports/products").token(&site.customer(1));
    let support = support.raw("text/csv", b"name,price,stock\n".to_vec()).send().await;
    support.is_problem(403, "permission_denied");
    let large = "name,price,stock\n".repeat(700_000);
    let large = import(&site, "products", &large).await.is_problem(413, "body_too_large");
    assert_eq!(large["detail"], "This route takes at most 10240 KiB.");
}

#[tokio::test]
async fn rerunning_a_partly_completed_import_adds_only_the_missing_products() {
    let site = Site::start().await;
    let line = |number| format!("Lamp {number},12.50EUR,{number}\r\n");
    let lines = |count| (1..=count).map(line).collect::<String>();
    let head = "\u{feff}name,price,stock\r\n";
    // Import only the first 70 lines, as if an earlier import had been interrupted.
    let some = import(&site, "products", &format!("{head}{}", lines(70))).await.is(200);
    assert_eq!((&some["imported"], &some["unchanged"]), (&json!(70), &json!(0)));

    let all = format!("{head}{}", lines(250));
    let dry = import(&site, "products?dry_run=true", &all).await.is(200);
    assert_eq!((&dry["imported"], &dry["dry_run"]), (&json!(180), &json!(true)));
    let rest = import(&site, "products", &all).await.is(200);
    assert_eq!((&rest["imported"], &rest["unchanged"]), (&json!(180), &json!(70)));
    assert_eq!(rest["refused"], json!([]));
    // Somebody else sends the same file.
    let again = site.post("/v1/admin/imports/products").token(&site.admin());
    let again = again.raw("text/csv", all.into_bytes()).send().await.is(200);
    assert_eq!((&again["imported"], &again["unchanged"]), (&json!(0), &json!(250)));

    // The export spans more than one page of rows.
    let products = export(&site, "products", &site.operator()).await;
    assert_eq!(products.len(), 251);
    assert!(products[0].starts_with("product_id,name,price,status,available,"));
    assert!(products.iter().any(|line| line.contains(",Lamp 250,12.50EUR,available,250,0,0,0,")));
}

#[tokio::test]
async fn a_shipment_import_marks_the_listed_orders_as_shipped_only_if_every_row_is_valid() {
    let site = Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await;
    crate::second_factor::patch(&site, "settings", &json!({ "ship_after_seconds": 86_400 })).await;
    let lamp = site.product_of("Lamp", 9, &json!({ "no_shipping": false })).await;
    let body = json!({
        "lines": [{ "product_id": lamp["id"], "quantity": 1 }], "address": crate::scenario::address(),
    });
    let mut orders = Vec::new();
    for user in 1..=3 {
        let ask = site.post("/v1/orders").token(&site.customer(user)).key("k");
        orders.push(ask.json(&body).send().await.is(201));
    }
    let [early, late, unpaid] = &orders[..] else { panic!() };
    let id = |order: &Value| order["id"].as_str().unwrap().to_owned();
    let pay = async |order: &Value| {
        let ask = site.post(&path(order, "/v1/admin/orders", "/settlements"));
        let ask = ask.token(&site.operator()).key(order["id"].as_str().unwrap());
        ask.json(&json!({ "reference": "bank transfer" })).send().await.is(201);
    };
    pay(early).await;
    let file = format!(
        "tracking_no;order_id;carrier\nKR1;{};x\nKR2;{};x\nKR3;ord_1;x\nKR4;{};x\n;{};x\nKR5;{};x\n",
        id(early),
        id(unpaid),
        id(unpaid).replace('0', "1"),
        id(late),
        id(early),
    );
    let wrong = errors(&import(&site, "shipments", &file).await);
    let wrong: Vec<_> = wrong.iter().map(|(at, text)| (at.as_str(), text.as_str())).collect();
    assert_eq!(
        wrong,
        [
            ("/lines/3/order_id", "cannot be shipped: its status is payment_pending"),
            ("/lines/4/order_id", "must be the ID or the number of an order"),
            ("/lines/5/order_id", "there is no such order"),
            ("/lines/7/order_id", "has another tracking number in line 2"),
        ]
    );
    let shown = async |order: &Value| {
        let ask = site.get(&path(order, "/v1/admin/orders", "")).token(&site.operator());
        let order = ask.send().await.is(200);
        (order["status"].as_str().unwrap().to_owned(), order["tracking_no"].clone())
    };
    assert_eq!(shown(early).await, ("paid".to_owned(), Value::Null), "nothing was done");

    // The timer marks the second order as shipped, without a tracking number.
    pay(late).await;
    let day = site.post("/v1/admin/test-clock/advances").token(&site.admin());
    day.json(&json!({ "seconds": 86_400 })).send().await.is(201);
    assert_eq!(shown(late).await, ("shipping".to_owned(), Value::Null));
    let file =
        format!("order_id,tracking_no,carrier\n{0},KR1,x\n{1},KR2\n{1},KR2\n", id(early), id(late));
    let shipped = import(&site, "shipments", &file).await.is(200);
    assert_eq!((&shipped["imported"], &shipped["unchanged"]), (&json!(2), &json!(0)));
    assert_eq!(shown(early).await, ("shipping".to_owned(), json!("KR1")));
    assert_eq!(shown(late).await, ("shipping".to_owned(), json!("KR2")));
    let again = import(&site, "shipments", &file).await.is(200);
    assert_eq!((&again["imported"], &again["unchanged"]), (&json!(0), &json!(2)));
}

#[tokio::test]
async fn returnability_and_shipping_date_of_a_product_survive_import_and_export() {
    let site = Site::start().await;
    let head = "name,price,stock,returnable,ships_from\n";
    let wrong =
        errors(&import(&site, "products", &format!("{head}Lamp,1EUR,1,never,1/3/2027")).await);
    let pointers: Vec<_> = wrong.iter().map(|(pointer, _)| pointer).collect();
    assert_eq!(pointers, ["/lines/2/returnable", "/lines/2/ships_from"]);

    import(&site, "products", "name,price,stock\nLamp,0EUR,1\n").await.is(200);
    let file = format!("{head}Lamp,0EUR,1,true,\nLamp,0EUR,1,FALSE,2027-03-01\n");
    let done = import(&site, "products", &file).await.is(200);
    assert_eq!((&done["imported"], &done["unchanged"]), (&json!(1), &json!(1)));
    let products = export(&site, "products", &site.operator()).await;
    assert!(products[0].contains(",created_at,returnable,ships_from,"), "{products:?}");
    assert!(products[1].contains("Z,true,,"), "{products:?}");
    assert!(products[2].contains("Z,false,2027-03-01,"), "{products:?}");
    import(&site, "products", "name,price,stock,draft,sale_only\nCup,1EUR,1,true,true\n")
        .await
        .is(200);
    let products = export(&site, "products", &site.operator()).await;
    assert!(products[3].ends_with(",true,true,,"), "{products:?}");
}

#[tokio::test]
async fn orders_and_stock_movements_are_exported_as_csv_with_spreadsheet_formulas_escaped() {
    let site = Site::start().await;
    let product = site.product("=1+1", 5).await;
    let lines = json!([{ "product_id": product["id"], "quantity": 2 }]);
    let order = site.post("/v1/orders").token(&site.customer(1)).key("k");
    let order = order.json(&json!({ "lines": lines })).send().await.is(201);
    site.order(2, "k", &site.sale(1, 1).await, 1).send().await.is(201);
    settle(&site, &order).await;

    assert_eq!(export(&site, "orders", &site.operator()).await.len(), 3);
    let paid = export(&site, "orders?status=paid", &site.operator()).await;
    assert_eq!(paid.len(), 2);
    let id = order["id"].as_str().unwrap();
    assert!(paid[1].starts_with(&format!("{id},paid,")), "{paid:?}");
    assert!(paid[1].contains(",'=1+1,2,15000KRW,30000KRW,pay_"), "{paid:?}");

    let ledger = export(&site, "ledger", &site.operator()).await;
    assert_eq!(ledger[0].split(',').count(), 12);
    let movements = |order: &str| ledger.iter().filter(|line| line.contains(order)).count();
    assert_eq!(movements(id), 2, "held and sold: {ledger:?}");
    for what in ["orders", "products", "ledger"] {
        let ask = site.get(&format!("/v1/admin/exports/{what}")).token(&site.customer(1));
        ask.send().await.is_problem(403, "permission_denied");
    }
}

#[tokio::test]
async fn exporting_addresses_requires_a_reason_and_writes_one_audit_log_entry() {
    let site = Site::start().await;
    let root = admin(&site).await;
    let product = site.product("Lamp", 500).await;
    let address = json!({ "recipient": "=Kim", "phone": "+82-10-1234-5678", "line1": "Road 1" });
    for user in 1..=3 {
        let lines = json!([{ "product_id": product["id"], "quantity": 1 }]);
        let order = site.post("/v1/orders").token(&site.customer(user)).key("k");
        order.json(&json!({ "lines": lines, "address": address })).send().await.is(201);
    }
    let plain = export(&site, "orders", access(&root)).await;
    assert!(!plain.concat().contains("Kim") && !plain[0].contains("recipient"), "{plain:?}");

    let ask = site.get("/v1/admin/exports/orders?addresses=true").token(access(&root));
    assert_eq!(errors(&ask.send().await)[0].0, "/query/reason");
    let query = "orders?status=payment_pending&addresses=true&reason=labels%20for%20Monday";
    let labels = export(&site, query, access(&root)).await;
    let address = ",entered_at,recipient,phone,country,postcode,region,city,line1,line2,number,";
    assert!(labels[0].contains(address), "{labels:?}");
    assert_eq!(labels.len(), 4);
    assert!(labels[1].contains("Z,'=Kim,'+82-10-1234-5678,KR,,,,Road 1,,"), "{labels:?}");
    let log = site.get("/v1/admin/audit-log").token(access(&root)).send().await.is(200);
    let log = log["data"].as_array().unwrap();
    let entries: Vec<_> = log.iter().filter(|entry| entry["action"] == "AddressExport").collect();
    assert_eq!(entries.len(), 1, "{log:?}");
    assert_eq!(entries[0]["target"], "addresses of orders status=payment_pending");
    assert_eq!(entries[0]["reason"], "labels for Monday");

    // A program that may export orders sees no addresses.
    let key = json!({ "name": "stats", "scopes": ["export:run"], "current_password": PASSWORD });
    let key = site.post("/v1/admin/api-keys").token(access(&root)).json(&key).send().await.is(201);
    let key = key["key"].as_str().unwrap();
    assert_eq!(export(&site, "orders", key).await.len(), 4);
    let ask = site.get(&format!("/v1/admin/exports/{query}")).token(key);
    ask.send().await.is_problem(403, "permission_denied");
    // Nor can it find out who bought.
    let ask = site.get("/v1/admin/exports/orders?email=root@example.com").token(key);
    ask.send().await.is_problem(403, "permission_denied");
}
