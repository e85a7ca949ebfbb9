//! Pages stay accurate after Back, a reload or a second tab, and show the terms before the
//! purchase.

use serde_json::{Value, json};

use super::{edit, nordkick, runner, runner_in_sizes, save_address, shop, staff};
use crate::pages::Browser;
use crate::site::{Site, path};

/// A sale of all sizes: its page, and the sale of each size.
async fn sale_in_sizes(site: &Site, mut more: Value) -> (String, Vec<String>) {
    let (parent, sizes) = runner_in_sizes(site, json!({})).await;
    let units = |it: &Value| json!({ "product_id": it["id"], "units": it["stock"]["available"] });
    (more["product_id"], more["title"]) = (parent["id"].clone(), "Drop".into());
    more["variants"] = sizes.iter().map(units).collect();
    let sale = staff(site, "/sales", more).await;
    let sizes = sale["variants"].as_array().unwrap().iter();
    (path(&sale, "/sales", ""), sizes.map(|it| it["sale_id"].as_str().unwrap().into()).collect())
}

impl Browser<'_> {
    /// Sends a form of a page that is no longer the current one.
    async fn send(&mut self, action: &str, form: &str) {
        action.clone_into(&mut self.path);
        self.request(Some(form.to_owned())).await;
    }
}

/// Story: Back after a change of size said "You gave up your place".
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_of_a_replaced_draw_entry_shows_the_size_that_the_buyer_changed_to() {
    let site = nordkick().await;
    let draw = json!({ "opens_at": site.instant(3_600_000), "opening": { "mode": "draw" } });
    let (page, sizes) = sale_in_sizes(&site, draw).await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&page).await;
    ann.submit("/places", &[("target", &sizes[0])]).await;
    let first = ann.path.clone();
    let change = format!("{}/change", ann.path);
    let forms = [2, 1, 0].map(|at| ann.form(&change, &[("target", &sizes[at])]));
    for (form, size) in forms.iter().zip(["43", "42", "41"]) {
        ann.send(&change, form).await;
        ann.open(&first).await;
        ann.shows("<h1>You are in the draw</h1>");
        ann.shows(&format!("Drop (Size: {size})"));
    }
    ann.send(&change, &forms[0]).await;
    ann.send(&format!("{first}/removal"), &format!("next={first}")).await;
    ann.shows("You gave up your place");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_waiting_room_contacts_the_leader_only_if_the_node_is_behind_the_buyers_revision() {
    let site = nordkick().await;
    let draw = json!({ "opens_at": site.instant(3_600_000), "opening": { "mode": "draw" } });
    let (page, sizes) = sale_in_sizes(&site, draw).await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&page).await;
    ann.submit("/places", &[("target", &sizes[0])]).await;
    let room = ann.path.clone();
    let seen = "__Host-fc_sn";
    let asks = async |ann: &mut Browser<'_>, page: &str| {
        let before = std::time::Instant::now();
        ann.open(page).await;
        assert_eq!(ann.status, 200);
        site.node.is_current_since(before)
    };
    assert!(!asks(&mut ann, &room).await);
    assert!(asks(&mut ann, &format!("{room}?revision=999999999")).await);
    ann.cookies.insert(seen.to_owned(), "999999999".to_owned());
    assert!(asks(&mut ann, &room).await);
    assert!(!asks(&mut ann, &room).await, "a revision that the cluster never had is forgotten");

    let before: u64 = ann.cookies[seen].parse().unwrap();
    ann.send(&format!("{room}/removal"), "next=/legal/none").await;
    assert!(ann.cookies[seen].parse::<u64>().unwrap() > before, "the redirect names the write");
}

/// Story: the button of a second tab led to an error page, for an order that was paid.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn buttons_on_a_stale_order_page_lead_to_the_current_order_instead_of_an_error() {
    let site = shop().await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&path(&site.sale(3, 1).await, "/sales", "")).await;
    ann.submit("/orders", &[]).await;
    let order = ann.path.clone();
    let [pay, confirm, cancel] =
        ["payments", "confirmations", "cancellations"].map(|step| format!("{order}/{step}"));
    let other_tab = ann.form(&pay, &[]).replace("key=", "key=0");
    ann.submit(&pay, &[]).await;
    for action in [&pay, &confirm] {
        ann.send(action, &other_tab).await;
        assert_eq!((ann.status, &ann.path), (200, &order), "{}", ann.page);
        ann.shows("<h1>Paid</h1>");
    }
    for key in ["a", "b"] {
        ann.send(&cancel, &format!("key={key}&confirmed=true")).await;
        assert_eq!(ann.status, 200, "{}", ann.page);
        ann.shows("<h1>Canceled</h1>");
    }
    ann.send(&pay, &other_tab.replace("key=", "key=1")).await;
    ann.shows("<h1>Canceled</h1>");
    ann.send(&format!("{order}/returns"), "key=c&confirmed=true").await;
    ann.shows("<h1>Canceled</h1>");
    ann.shows("Nothing was changed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_buy_form_comes_back_as_it_was_filled_in() {
    let site = nordkick().await;
    let open = json!({ "opens_at": site.instant(-1000), "per_customer_limit": 2 });
    let (page, sizes) = sale_in_sizes(&site, open).await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&page).await;
    ann.submit("/orders", &[("quantity", "2")]).await;
    ann.shows("Choose a size or version first.");
    ann.submit("/orders", &[("target", &sizes[0]), ("quantity", "2")]).await;
    assert_eq!(ann.status, 409);
    ann.shows("not enough of this size is left");
    ann.shows(&format!("value=\"{}\" required checked", sizes[0]));
    ann.shows("<option value=\"2\" selected>");
    ann.submit("/orders", &[("target", &sizes[2]), ("quantity", "2")]).await;
    ann.shows("Reserved for you");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_korean_page_of_an_unpaid_order_does_not_say_that_the_purchase_is_complete() {
    let site = shop().await;
    let mut kim = Browser::of_customer(&site, 1);
    kim.language = "ko";
    kim.open(&path(&site.sale(3, 1).await, "/sales", "")).await;
    kim.submit("/orders", &[]).await;
    kim.shows("아직 주문한 것은 아닙니다");
    for finished in ["성공", "완료", "구매했"] {
        kim.lacks(finished);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_time_to_pay_and_the_shipping_countries_are_shown_before_ordering() {
    let site = nordkick().await;
    let product = runner(&site, 9, json!({})).await;
    edit(&site, "/v1/admin/settings", json!({ "pay_within_seconds": 600 })).await;
    let draw = json!({
        "opens_at": site.instant(3_600_000), "opening": { "mode": "draw" }, "pay_within_seconds": 7200,
    });
    let draw = path(&site.sale_of(&product, draw).await, "/sales", "");
    let sale = path(&site.sale_of(&product, json!({})).await, "/sales", "");
    let mut ann = Browser::of_customer(&site, 1);
    for (page, time) in [
        (&draw, "2 hours"),
        (&sale, "10 minutes"),
        (&path(&product, "/products", ""), "10 minutes"),
    ] {
        ann.open(page).await;
        ann.shows(&format!("{time} to order and pay"));
        ann.shows("Ships only to: Germany, Austria");
    }
    save_address(&site, 1, "JP").await;
    ann.open(&format!("{draw}/ready")).await;
    ann.shows("does not deliver to this country: Japan");
}
