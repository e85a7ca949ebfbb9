//! The console, the command line and the API store the same for the same input.

use serde_json::{Value, json};

use crate::orders::{HOME, Shop};
use crate::support::http::Request;
use crate::support::process::{run, stdout};

#[derive(Clone, Copy, Debug)]
enum Face {
    Console,
    CommandLine,
    Api,
}

/// One request in the words of each interface.
struct Wish {
    page: String,
    form: String,
    line: String,
    path: String,
    body: Value,
}

struct Staff {
    shop: Shop,
    token: String,
    requests: std::cell::Cell<u32>,
}

impl Staff {
    fn send(&self, face: Face, wish: &Wish) {
        let key = format!("request-{}", self.requests.replace(self.requests.get() + 1));
        let address = self.shop.url.trim_start_matches("http://");
        let (form, body) = (format!("key={key}&{}", wish.form), wish.body.to_string());
        let (request, status) = match face {
            Face::CommandLine => return drop(self.shop.exits(0, &wish.line)),
            Face::Console => (Request::post(&wish.page, &form).in_browser_of(&self.token), 303),
            Face::Api => (Request::post(&wish.path, &body).by(&self.token).key(&key), 201),
        };
        let response = request.send(address).expect("a response");
        assert_eq!(response.status, status, "{face:?} {}: {response:?}", wish.line);
    }

    fn newest(&self, kind: &str) -> String {
        let list = self.shop.json(&format!("{kind} list"));
        let all = list["data"].as_array().expect("a list").iter();
        let newest = all.max_by_key(|it| it["created_at"].as_str()).expect("one");
        newest["id"].as_str().expect("an id").to_owned()
    }

    /// Returns what is stored about an object, without its ids, revisions and times.
    fn stored(&self, kind: &str, id: &str) -> Value {
        let mut object = self.shop.json(&format!("{kind} show {id}"));
        strip(&mut object);
        object
    }

    fn product(&self, face: Face) -> String {
        let wish = Wish {
            page: "/console/products".into(),
            form: "name=Lamp&price=12.50EUR&stock=10".into(),
            line: "product create --name Lamp --price 12.50EUR --stock 10".into(),
            path: "/v1/admin/products".into(),
            body: json!({ "name": "Lamp", "price": { "amount": 1250, "currency": "EUR" }, "stock": 10 }),
        };
        self.send(face, &wish);
        self.newest("product")
    }
}

fn strip(value: &mut Value) {
    if let Value::Object(members) = value {
        members.retain(|name, _| {
            let is_time = name.ends_with("_at") && name != "opens_at";
            !is_time && !name.ends_with("id") && !["revision", "now"].contains(&name.as_str())
        });
        members.values_mut().for_each(strip);
    } else if let Value::Array(items) = value {
        items.iter_mut().for_each(strip);
    }
}

/// Makes a product, a drop, a pre-order, a draw and a refund, and returns what each has stored.
fn results(staff: &Staff, face: Face, opens_at: &str) -> Vec<Value> {
    let shop = &staff.shop;
    let mut results = vec![staff.stored("product", &staff.product(face))];
    for (form, line, more) in [
        ("", "", json!({})),
        (
            "&ships_from=2099-03-01",
            " --ships-from 2099-03-01",
            json!({ "ships_from": "2099-03-01" }),
        ),
        (
            "&opening.mode=local",
            " --opening draw --randomness local",
            json!({ "opening": { "mode": "draw", "randomness": "local" } }),
        ),
    ] {
        let product = staff.product(face);
        let mut body = json!({ "product_id": product, "title": "Drop", "units": 4, "opens_at": format!("{opens_at}:00Z") });
        body.as_object_mut()
            .expect("an object")
            .extend(more.as_object().cloned().unwrap_or_default());
        let wish = Wish {
            page: "/console/drops".into(),
            form: format!("product_id={product}&title=Drop&units=4&opens_at={opens_at}{form}"),
            line: format!(
                "sale create --product {product} --title Drop --units 4 --opens-at {opens_at}:00Z{line}"
            ),
            path: "/v1/admin/sales".into(),
            body,
        };
        staff.send(face, &wish);
        let mut sale = staff.stored("sale", &staff.newest("sale"));
        // Each draw has a secret of its own.
        sale["opening"].as_object_mut().expect("an opening").remove("commitment");
        let sale_only = shop.json(&format!("product show {product}"))["sale_only"].take();
        assert_eq!(sale_only, true, "{face:?}");
        results.push(sale);
    }

    let product = staff.product(face);
    let order = shop.field(&format!("order create --product {product} --address {HOME}"), "id");
    for step in ["pay", "ship", "deliver"] {
        shop.exits(0, &format!("order {step} {order}"));
    }
    let wish = Wish {
        page: format!("/console/orders/{order}/refunds"),
        form: "confirmed=true".into(),
        line: format!("order refund {order}"),
        path: format!("/v1/admin/orders/{order}/refunds"),
        body: json!({}),
    };
    staff.send(face, &wish);
    assert_eq!(shop.stock(&product), json!([9, 1]), "{face:?}");
    results.push(shop.json(&format!("order show {order}"))["status"].take());
    results
}

#[test]
fn a_product_a_drop_a_pre_order_a_draw_and_a_refund_are_the_same_through_each_interface() {
    let shop = Shop::start();
    let token = stdout(&run(shop.here.path(), &["token", "--role", "admin"])).trim().to_owned();
    let staff = Staff { shop, token, requests: 0.into() };
    let day = (time::OffsetDateTime::now_utc() + time::Duration::days(7)).date();
    let opens_at = format!("{day}T10:00");
    let expected = results(&staff, Face::Api, &opens_at);
    for face in [Face::CommandLine, Face::Console] {
        assert_eq!(results(&staff, face, &opens_at), expected, "{face:?}");
    }
}
