//! Many buyers order at once through the web pages of three nodes, and pay in a mock WooCommerce.

use std::sync::atomic::{AtomicUsize, Ordering};

use firstcome_testing::woocommerce::{Fault, LOGIN, WooCommerce};
use serde_json::json;

use crate::support::cluster::{Cluster, until};
use crate::support::http::Request;
use crate::support::process::ok;

const UNITS: usize = 100;
const BUYERS: usize = 300;
/// The number of buyers who cancel while the other shop's form is open, and submit it too late.
const LATE: usize = 5;

struct Buyer<'a> {
    nodes: &'a [String],
    token: &'a str,
    next: usize,
}

impl Buyer<'_> {
    /// Returns the address of the next node, in round-robin order.
    fn node(&mut self) -> &str {
        self.next += 1;
        &self.nodes[self.next % self.nodes.len()]
    }

    /// Posts a form to the nodes in turn until one responds with a status below 429. Returns the
    /// redirect target, or an empty string.
    fn submit(&mut self, path: &str, form: &str) -> String {
        let ask = Request::post(path, form).in_browser_of(self.token);
        let answer = until(path, || ask.send(self.node()).ok().filter(|it| it.status < 429));
        answer.header("location").unwrap_or_default().to_owned()
    }

    /// Orders one unit and opens its payment page in the other shop. Returns the order's path and
    /// its id in the other shop, or `None` if the sale is sold out.
    fn buy(&mut self, sale: &str, woo: &WooCommerce) -> Option<(String, usize)> {
        let page = self.submit(
            "/orders",
            &format!("target={sale}&quantity=1&price=900&currency=EUR&no_shipping=true&key=buy"),
        );
        let page =
            page.split(['?', '#']).next().filter(|it| it.starts_with("/orders/ord_"))?.to_owned();
        let url = until("the link is shown", || {
            self.submit(&format!("{page}/payments"), "provider=external&key=pay");
            let path = format!("{page}/checkout");
            let token = self.token;
            let text = Request::get(&path).in_browser_of(token).text_from(self.node()).ok()?;
            Some(
                text.split_once("class=\"button big\" href=\"")?
                    .1
                    .split('"')
                    .next()?
                    .replace("&amp;", "&"),
            )
        });
        Some((page, woo.books().open(&url).expect("a link that is shown can be paid")))
    }
}

#[test]
fn checkout_via_woocommerce_sells_exactly_the_stock_despite_a_leader_crash_and_lost_responses() {
    let woo = WooCommerce::start().expect("a port");
    woo.books().add("L-1", 1);
    let flags = ["--test-clock", "--set=webhooks.private_networks=127.0.0.0/8"];
    let mut cluster = Cluster::start(&[(0, &flags), (1, &flags), (2, &flags)]);
    let nodes: Vec<_> = (0..3).map(|at| cluster.api(at).to_owned()).collect();
    let directory = cluster.directory().to_owned();
    let admin = cluster.admin.clone();
    let staff = |line: &str| {
        ok(&directory, &format!("{line} --key-file master.key --url http://{}", nodes[0]))
    };
    std::fs::write(directory.join("woo.key"), LOGIN).expect("a file");
    staff(&format!(
        "connection set external --kind woocommerce --api-url {} --secret-file woo.key",
        woo.url
    ));
    staff("settings set checkout=external");
    let product = json!({ "name": "Lamp", "sku": "L-1", "no_shipping": true, "stock": UNITS, "price": { "amount": 900, "currency": "EUR" } });
    let product = cluster.create("/v1/admin/products", "lamp", &product);
    let sale = json!({ "product_id": product["id"], "title": "Drop", "units": UNITS, "opens_at": "2020-01-01T00:00:00Z", "allow_past": true });
    let sale =
        cluster.create("/v1/admin/sales", "drop", &sale)["id"].as_str().expect("an id").to_owned();
    let count = |list: &str| {
        let path = format!("/v1/admin/{list}&limit=100");
        let mut answers =
            nodes.iter().filter_map(|node| Request::get(&path).by(&admin).send(node).ok());
        answers.find_map(|it| Some(it.body["data"].as_array()?.clone())).unwrap_or_default()
    };
    let tokens = cluster.customers(BUYERS);
    let buyer = |at: usize| Buyer { nodes: &nodes, token: &tokens[at], next: at };

    let late = (0..LATE).map(|at| {
        let (page, id) = buyer(at).buy(&sale, &woo).expect("a unit");
        buyer(at).submit(&format!("{page}/cancellations"), "key=cancel");
        id
    });
    let late: Vec<_> = late.collect();
    until("their links are closed", || {
        count("orders?status=payment_pending")
            .iter()
            .all(|it| it["payment"]["external"]["state"] == "closed")
            .then_some(())
    });
    staff("clock advance 3m");
    until("their units are free", || (count("orders?status=canceled").len() == LATE).then_some(()));

    let mut faults = vec![Fault::None; 41];
    (faults[7], faults[19], faults[30], faults[40]) =
        (Fault::Lost, Fault::Late(300), Fault::Page(502), Fault::Twice);
    woo.books().faults = faults;
    let next = AtomicUsize::new(LATE);
    let leader = cluster.leader();
    std::thread::scope(|scope| {
        for _ in 0..12 {
            scope.spawn(|| {
                while let Some(at) =
                    Some(next.fetch_add(1, Ordering::Relaxed)).filter(|it| *it < BUYERS)
                {
                    buyer(at).buy(&sale, &woo).into_iter().for_each(|(_, id)| woo.books().pay(id));
                }
            });
        }
        until("a third have paid", || (woo.books().to_ship().count() > UNITS / 3).then_some(()));
        cluster.kill(&[leader]);
        for id in &late {
            woo.books().pay(*id);
        }
    });

    woo.books().faults.clear();
    until("all are paid here", || (count("orders?status=paid").len() == UNITS).then_some(()));
    until("the late ones are flagged", || {
        late.iter().all(|id| woo.books().orders[id - 1]["status"] == "on-hold").then_some(())
    });
    assert_eq!(count("payments?attention=review").len(), LATE);
    let books = woo.books();
    assert_eq!((books.to_ship().count(), books.most_payable), (UNITS, 1));
}
