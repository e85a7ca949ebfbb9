//! A follower needs only one Raft read-index round to serve a web page. The page still sees all
//! earlier writes, and the writes that it makes itself.

use serde_json::json;

use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::Request;

const OFF: &[&str] = &["--set=limits.admin_account=off"];

/// Returns the number of read-index rounds from the metrics of the node at `address`.
fn rounds(address: &str) -> u64 {
    let metrics = Request::get("/metrics").text_from(address).expect("metrics");
    let mut lines = metrics.lines().filter(|line| !line.starts_with('#'));
    let line = lines.find(|line| line.contains("read_index_rounds")).expect("the counter");
    line.rsplit(' ').next().and_then(|count| count.parse().ok()).expect("a number")
}

/// Returns how many read-index rounds a call of `page` causes. Takes the minimum of four tries,
/// because the node may start a round of its own meanwhile.
fn cost(address: &str, mut page: impl FnMut(usize)) -> u64 {
    let tries = (0..4).map(|attempt| {
        let before = rounds(address);
        page(attempt);
        rounds(address) - before
    });
    tries.min().expect("a try")
}

/// Story: each API call of a page got its own read index, so `/account` took 7 round trips to the
/// leader.
#[test]
fn a_page_served_by_a_follower_makes_only_one_read_index_request_to_the_leader() {
    let cluster = Cluster::start(&[(0, OFF), (1, OFF), (2, OFF)]);
    let sale = cluster.sale(5, "2026-01-01T00:00:00Z");
    let buyer = &cluster.customers(1)[0];
    let leader = cluster.leader();
    let admin = &cluster.admin;
    let follower = cluster.api((leader + 1) % 3);
    let body = one_unit(&sale);
    let order = until("the order is placed", || {
        let order = Request::post("/v1/orders", &body).by(buyer).key("one").send(follower);
        order.ok().filter(|order| order.status == 201)
    });
    let order = order.text("id");
    for (path, token) in [
        ("/account".to_owned(), buyer),
        (format!("/orders/{order}"), buyer),
        (format!("/console/orders/{order}"), admin),
    ] {
        let open = |_| {
            let page = Request::get(&path).in_browser_of(token).send(follower).expect("a page");
            assert_eq!(page.status, 200, "{path}");
        };
        assert_eq!(cost(follower, open), 1, "{path}");
    }

    // This form's handler must read its own writes: it reads the product after creating it, and
    // again after adding the sizes and a sale.
    let new_drop = |attempt| {
        let form =
            format!("key=drop{attempt}&name=Runner&price=9EUR&size0=41&units0=2&size1=42&units1=3");
        let sent = Request::post("/console/drops", &form).in_browser_of(admin).send(follower);
        let sent = sent.expect("a response");
        assert_eq!(sent.status, 303, "{sent:?}");
        let sale = sent.header("location").expect("a sale").replace("/console", "/v1");
        assert_eq!(
            Request::get(&sale).send(cluster.api(leader)).expect("it").status,
            200,
            "published"
        );
    };
    assert_eq!(cost(follower, new_drop), 1);

    // A page never reuses the read index of an earlier page.
    for number in 0..20 {
        let body = json!({
            "name": format!("Chair {number}"), "no_shipping": true, "stock": 1,
            "price": {"amount": 15000, "currency": "KRW"},
        });
        let body = body.to_string();
        let key = format!("chair-{number}");
        let create = Request::post("/v1/admin/products", &body).by(admin).key(&key);
        let chair = create.send(cluster.api(leader)).expect("a product");
        let path = format!("/console/products/{}", chair.text("id"));
        let page = Request::get(&path).in_browser_of(admin).send(follower).expect("a page");
        assert_eq!(page.status, 200, "{path}");
    }
}
