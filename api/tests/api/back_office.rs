//! Finding orders, the figures of their export, shipments from files, and the totals of a sale.

use firstcome_api::ApiOptions;
use firstcome_domain::Role;
use serde_json::{Value, json};

use crate::accounts::{access, admin, logged_in, signed_up};
use crate::files::{errors, export, import};
use crate::site::{Site, path};

pub(crate) fn text<'v>(object: &'v Value, name: &str) -> &'v str {
    object[name].as_str().unwrap()
}

/// An open sale of 9 units that go by parcel, at a price in cents.
pub(crate) async fn sale_at(site: &Site, name: &str, cents: i64) -> Value {
    let more = json!({ "price": { "amount": cents, "currency": "EUR" }, "no_shipping": false });
    let product = site.product_of(name, 9, &more).await;
    site.sale_of(&product, json!({ "units": 9, "per_customer_limit": 9 })).await
}

pub(crate) async fn place(site: &Site, token: &str, lines: &[(&Value, u32)]) -> Value {
    let lines =
        lines.iter().map(|(sale, units)| json!({ "sale_id": sale["id"], "quantity": units }));
    let address = json!({ "recipient": "Kim", "phone": "010-1234-5678", "line1": "Road 1" });
    let body = json!({ "lines": lines.collect::<Vec<_>>(), "address": address });
    site.post("/v1/orders").token(token).key("order").json(&body).send().await.is(201)
}

/// Posts `body` to `/v1/admin/orders/{number}/{step}` as an admin, and expects 201.
pub(crate) async fn step(site: &Site, order: &Value, step: &str, body: Value) -> Value {
    let ask = site.post(&format!("/v1/admin/orders/{}/{step}", text(order, "number")));
    let key = uuid::Uuid::now_v7().to_string();
    ask.token(&site.admin()).key(&key).json(&body).send().await.is(201)
}

pub(crate) async fn pay_in_sandbox(site: &Site, token: &str, order: &Value) {
    let ask = site.post(&path(order, "/v1/orders", "/payments")).token(token).key("choose");
    let payment = ask.json(&json!({ "provider": "sandbox" })).send().await.is(201);
    let ask = site.post(&path(&payment, "/v1/payments", "/confirmations")).token(token).key("pay");
    ask.json(&json!({ "amount": order["total"]["amount"] })).send().await.is(200);
}

/// Records that what is owed for an order has been sent back.
async fn send_back(site: &Site, order: &Value) {
    let ask = site.post(&path(&order["payment"], "/v1/admin/payments", "/resolutions"));
    let body = json!({ "outcome": "refunded", "reason": "sent by transfer" });
    ask.token(&site.admin()).key(text(order, "id")).json(&body).send().await.is(201);
}

/// Returns the columns `names` of each data line of a CSV export.
fn columns(file: &[String], names: &str) -> Vec<String> {
    let head: Vec<_> = file[0].split(',').collect();
    let line = |line: &String| {
        let cells: Vec<_> = line.split(',').collect();
        assert_eq!(cells.len(), head.len(), "{line}");
        let cell = |name| cells[head.iter().position(|it| *it == name).unwrap()];
        names.split(',').map(cell).collect::<Vec<_>>().join(",")
    };
    file[1..].iter().map(line).collect()
}

async fn totals(site: &Site, token: &str, sale: &Value) -> Value {
    site.get(&path(sale, "/v1/admin/sales", "/totals")).token(token).send().await.is(200)
}

/// Returns the paid, refunded, owed and net amounts.
fn sums(totals: &Value) -> [i64; 4] {
    ["paid", "refunded", "owed", "net"].map(|name| totals[name]["amount"].as_i64().unwrap())
}

#[tokio::test]
async fn an_order_is_found_by_its_number_and_by_its_customers_email() {
    let site = Site::start().await;
    let sale = sale_at(&site, "Lamp", 1250).await;
    place(&site, &site.customer(1), &[(&sale, 1)]).await;
    signed_up(&site, "kim@example.com").await;
    let order =
        place(&site, access(&logged_in(&site, "kim@example.com").await), &[(&sale, 1)]).await;
    place(&site, &site.customer(2), &[(&sale, 1)]).await;
    let number = text(&order, "number");
    let support = site.token(9, Role::Support);
    let ask = |query: &str| site.get(&format!("/v1/admin/orders?{query}")).token(&support).send();

    for query in [
        format!("number={number}"),
        format!("number=%23{}&order=asc", number.to_lowercase()),
        "email=kim@example.com".to_owned(),
        format!("email=+Kim%40EXAMPLE.com&number={number}"),
    ] {
        assert_eq!(ask(&query).await.is(200)["data"], json!([order]), "{query}");
    }
    for query in [
        "number=C00001".to_owned(),
        "email=ann@example.com".to_owned(),
        format!("number={number}&status=paid"),
        format!("number={number}&ticket_after={}", order["ticket"]),
    ] {
        assert_eq!(ask(&query).await.is(200)["data"], json!([]), "{query}");
    }
    let both = format!("email=kim@example.com&customer_id={}", text(&order, "customer_id"));
    for (query, pointer) in [
        ("number=C00002", "/query/number"),
        ("email=kim", "/query/email"),
        (&both, "/query/customer_id"),
    ] {
        assert_eq!(errors(&ask(query).await)[0].0, pointer);
    }

    let root = admin(&site).await;
    let query = "orders?email=kim@example.com&addresses=true&reason=asked";
    assert_eq!(columns(&export(&site, query, access(&root)).await, "number"), [number]);
    assert_eq!(export(&site, "orders?email=ann@example.com", access(&root)).await.len(), 1);
    let log = site.get("/v1/admin/audit-log").token(access(&root)).send().await.is(200).to_string();
    assert!(log.contains(text(&order, "customer_id")) && !log.contains("kim@"), "{log}");

    let events = async |name: &str| {
        site.get(&format!("/v1/admin/events?order_id={name}")).token(&site.admin()).send().await
    };
    let by_number = events(number).await.is(200);
    assert_eq!(by_number["data"][0]["data"]["order_id"], order["id"]);
    assert_eq!(events("C00001").await.is(200)["data"], json!([]));
    assert_eq!(errors(&events("C00002").await)[0].0, "/query/order_id");
}

#[tokio::test]
async fn the_order_export_shows_the_paid_and_refunded_amounts_of_each_order() {
    let site = Site::start().await;
    let lamps = sale_at(&site, "Lamp", 1250).await;
    let cups = sale_at(&site, "Cup", 300).await;
    let order = place(&site, &site.customer(1), &[(&lamps, 1), (&cups, 3)]).await;
    let paid = step(&site, &order, "settlements", json!({ "reference": "transfer 7" })).await;
    let units = [&lamps, &cups].map(|sale| json!({ "sale_id": sale["id"], "quantity": 1 }));
    step(&site, &order, "refunds", json!({ "lines": units })).await;
    send_back(&site, &order).await;
    let unpaid = place(&site, &site.customer(2), &[(&cups, 1)]).await;
    step(&site, &unpaid, "cancellations", json!({})).await;
    let owed = place(&site, &site.customer(3), &[(&cups, 1)]).await;
    step(&site, &owed, "settlements", json!({})).await;
    step(&site, &owed, "cancellations", json!({})).await;

    let root = admin(&site).await;
    let file = export(&site, "orders", access(&root)).await;
    assert!(file[0].starts_with(
        "order_id,status,placed_at,ticket,customer_id,product_id,sale_id,name,quantity,unit_price,\
         order_total,payment_id,tracking_no,entered_at,"
    ));
    let money = "status,payment_status,currency,line_total,order_amount,paid_amount,refunded_amount,\
                 owed_amount";
    assert_eq!(
        columns(&file, money),
        [
            "paid,paid,EUR,12.50,21.50,21.50,15.50,0.00",
            "paid,paid,EUR,9.00,,,,",
            "canceled,canceled,EUR,3.00,3.00,0.00,0.00,0.00",
            "canceled,refund_pending,EUR,3.00,3.00,3.00,0.00,3.00",
        ]
    );
    let units = "name,quantity,refunded_quantity,remaining_quantity";
    assert_eq!(columns(&file, units), ["Lamp,1,1,0", "Cup,3,1,2", "Cup,1,0,0", "Cup,1,1,0"]);
    let payment = columns(&file, "paid_at,provider,provider_ref,test");
    assert_eq!(payment[0], format!("{},outside,transfer 7,false", text(&paid, "paid_at")));
    assert_eq!(payment[2], ",,,false");

    let labels = export(&site, "orders?status=paid&addresses=true&reason=labels", access(&root));
    assert_eq!(columns(&labels.await, "name,quantity,recipient,paid_amount"), ["Cup,2,Kim,21.50"]);
}

#[tokio::test]
async fn a_shipment_import_finds_orders_by_number_and_can_correct_a_tracking_number() {
    let site = Site::start().await;
    let order = place(&site, &site.customer(1), &[(&sale_at(&site, "Lamp", 1250).await, 1)]).await;
    step(&site, &order, "settlements", json!({})).await;
    let id = text(&order, "id");
    let number = text(&order, "number");
    // A correction can be undone, and an empty carrier cell keeps the current carrier.
    for (cells, counts, shown) in [
        ("A1,DHL", [1, 0, 0], "A1,DHL"),
        ("A1,", [0, 0, 1], "A1,DHL"),
        ("B2,", [1, 1, 0], "B2,DHL"),
        ("A1,DHL", [1, 1, 0], "A1,DHL"),
        ("A1,UPS", [1, 1, 0], "A1,UPS"),
    ] {
        let file = format!("order_id,tracking_no,carrier\n{number},{cells}\n{id},{cells}\n");
        for route in ["shipments?dry_run=true", "shipments"] {
            let done = import(&site, route, &file).await.is(200);
            let counted = ["imported", "corrected", "unchanged"].map(|name| done[name].clone());
            assert_eq!(counted, counts.map(Value::from), "{route} {cells}");
        }
        let orders = export(&site, "orders", &site.operator()).await;
        assert_eq!(columns(&orders, "tracking_no,carrier"), [shown]);
    }
    let unknown = format!("ord_{:026}", 1);
    let file =
        format!("order_id,tracking_no,carrier\n{id},A1,DHL\n{number},A1,UPS\n{unknown},A2,\n");
    let wrong = errors(&import(&site, "shipments", &file).await);
    let wrong: Vec<_> = wrong.iter().map(|(_, detail)| detail).collect();
    assert_eq!(wrong, ["has another carrier in line 2", "there is no such order"]);
}

#[tokio::test]
async fn an_order_that_spans_two_sales_is_split_between_their_totals() {
    let site = Site::start().await;
    let lamps = sale_at(&site, "Lamp", 1000).await;
    let cups = sale_at(&site, "Cup", 500).await;
    let order = place(&site, &site.customer(1), &[(&lamps, 1), (&cups, 2)]).await;
    place(&site, &site.customer(2), &[(&lamps, 1)]).await;
    step(&site, &order, "settlements", json!({})).await;
    let cup = json!([{ "sale_id": cups["id"], "quantity": 1 }]);
    step(&site, &order, "refunds", json!({ "lines": cup })).await;
    send_back(&site, &order).await;
    step(&site, &order, "refunds", json!({ "amount": 100 })).await;

    let support = site.token(9, Role::Support);
    let of_lamps = totals(&site, &support, &lamps).await;
    assert_eq!((sums(&of_lamps), &of_lamps["orders"]), ([1000, 0, 66, 934], &json!(1)));
    assert_eq!(sums(&totals(&site, &support, &cups).await), [1000, 500, 34, 466]);
    let unknown = json!({ "id": text(&order, "id").replace("ord_", "sal_") });
    let ask = site.get(&path(&unknown, "/v1/admin/sales", "/totals")).token(&support);
    ask.send().await.is_problem(404, "not_found");
}

#[tokio::test]
async fn sale_totals_include_orders_beyond_the_first_page_of_a_scan() {
    let site = Site::start().await;
    let sale = site.sale(201, 1).await;
    let mut orders = Vec::new();
    for user in 1..=201 {
        orders.push(site.order(user, "k", &sale, 1).send().await.is(201));
    }
    for order in [&orders[0], &orders[199], &orders[200]] {
        step(&site, order, "settlements", json!({})).await;
    }
    assert_eq!(sums(&totals(&site, &site.admin(), &sale).await), [45_000, 0, 0, 45_000]);
}

#[tokio::test]
async fn sandbox_orders_are_left_out_of_exports_and_totals_in_production() {
    for production in [false, true] {
        let site = Site::start_with(ApiOptions { production, ..ApiOptions::default() }).await;
        let root = admin(&site).await;
        let root = access(&root);
        crate::production::choose_tax_and_shipping(&site, root).await;
        let create = async |list: &str, body: Value| {
            site.post(&format!("/v1/admin/{list}")).token(root).json(&body).send().await.is(201)
        };
        let price = json!({ "amount": 900, "currency": "KRW" });
        let product =
            create("products", json!({ "name": "Lamp", "price": price, "stock": 1 })).await;
        let sale = json!({
            "product_id": product["id"], "title": "Drop", "units": 1, "opens_at": site.instant(-1000),
        });
        let sale = create("sales", sale).await;
        let order = place(&site, root, &[(&sale, 1)]).await;
        pay_in_sandbox(&site, root, &order).await;

        let ask = site.get(&path(&order["payment"], "/v1/admin/payments", "")).token(root);
        let payment = ask.send().await.is(200);
        assert_eq!((&payment["test"], &payment["order_number"]), (&json!(true), &order["number"]));
        let lines = columns(&export(&site, "orders", root).await, "test,provider,paid_amount");
        assert_eq!(lines.concat(), if production { "" } else { "true,sandbox,900" });
        let totals = totals(&site, root, &sale).await;
        assert_eq!(sums(&totals)[0], if production { 0 } else { 900 });
        assert_eq!(totals["test_orders"], 1);
        assert_eq!(totals["includes_test_orders"], !production);
    }
}
