//! The seller's side of the console: the start page, customers on orders, and the books.

use firstcome_domain::Role;
use serde_json::{Value, json};

use super::console::{read, staff};
use super::console_shop::in_berlin;
use super::shop;
use crate::accounts::{access, logged_in, signed_up};
use crate::back_office::{pay_in_sandbox, place, sale_at, step, text};
use crate::site::{Site, path};

async fn audit_entries(site: &Site) -> u64 {
    read(site, "/v1/admin/audit-log").await["data"][0]["seq"].as_u64().unwrap()
}

async fn show_customers(site: &Site, is_on: &str) {
    let mut admin = staff(site, Role::Admin);
    admin.open("/console/settings").await;
    admin.submit("/console/settings", &[("show_customers", is_on)]).await;
    admin.submit("/console/settings", &[]).await;
}

async fn paid(site: &Site, user: u128, sale: &Value) -> Value {
    let order = place(site, &site.customer(user), &[(sale, 1)]).await;
    step(site, &order, "settlements", json!({})).await;
    order
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_dashboard_shows_pending_work_upcoming_drops_and_revenue() {
    let site = shop().await;
    let sale = sale_at(&site, "Lamp <1>", 1250).await;
    let parcel = paid(&site, 1, &sale).await;
    let shipped = paid(&site, 2, &sale).await;
    step(&site, &shipped, "shipments", json!({})).await;
    let owed = paid(&site, 3, &sale).await;
    step(&site, &owed, "cancellations", json!({})).await;
    let unpaid = place(&site, &site.customer(4), &[(&sale, 1)]).await;
    let concert = site.product_of("Concert", 5, &json!({ "no_shipping": true })).await;
    let concert = site.sale_of(&concert, json!({ "units": 5 })).await;
    let ticket = site.order(5, "k", &concert, 1).send().await.is(201);
    step(&site, &ticket, "settlements", json!({})).await;
    let vase = site.product("Vase", 1).await;
    site.sale_of(&vase, json!({ "title": "Next week", "opens_at": site.instant(600_000_000) }))
        .await;
    let entries = audit_entries(&site).await;

    let mut browser = staff(&site, Role::Operator);
    browser.open("/console").await;
    for shown in
        ["Next week", "<dd>₩15,000</dd>", "data-head=\"Paid\"><span>€37.50<", "/console/drops/new"]
    {
        browser.shows(shown);
    }
    let today = browser.page.clone();
    assert_eq!(audit_entries(&site).await, entries);
    for (count, order) in [
        ("Awaiting payment", &unpaid),
        ("To pack", &parcel),
        ("Orders to hand over", &ticket),
        ("Refunds owed", &owed),
    ] {
        let (before, _) = today.split_once(&format!("\">{count}</a></dt><dd>1<")).expect(count);
        browser.open(&before.rsplit('"').next().unwrap().replace("&amp;", "&")).await;
        browser.shows(text(order, "id"));
        browser.lacks(text(&shipped, "id"));
    }
    browser.open("/console?days=junk").await;
    browser.shows("<strong>Last 30 days");

    let mut support = staff(&site, Role::Support);
    support.open("/console").await;
    support.shows("To pack");
    for forbidden in ["/console/exports", "/console/drops/new", "to-do"] {
        support.lacks(forbidden);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn showing_customer_data_on_a_page_of_orders_writes_one_audit_log_entry() {
    let site = shop().await;
    show_customers(&site, "true").await;
    let sale = sale_at(&site, "Lamp", 1250).await;
    signed_up(&site, "kim@example.com").await;
    let kim = logged_in(&site, "kim@example.com").await;
    let order = place(&site, access(&kim), &[(&sale, 1)]).await;
    place(&site, &site.customer(1), &[(&sale, 1)]).await;
    let page = path(&order, "/console/orders", "");
    let before = audit_entries(&site).await;

    let mut browser = staff(&site, Role::Support);
    browser.open("/console/orders").await;
    browser.shows("kim@example.com");
    browser.lacks("Ticket");
    browser.open(&page).await;
    for shown in ["kim@example.com", "value=\"Road 1\""] {
        browser.shows(shown);
    }
    browser.lacks("/reveals");
    assert_eq!(audit_entries(&site).await, before + 2);

    let mut admin = staff(&site, Role::Admin);
    admin.open("/console/audit").await;
    admin.shows(&format!("{page}\""));
    admin.shows("<summary>Orders (2)</summary>");

    // Prefetches, pages that reload by themselves and empty lists add no audit entry.
    let cookie = format!("__Host-fc_at={}", site.token(1 << 72, Role::Support));
    let prefetch = site.get(&page).header("cookie", &cookie).header("sec-purpose", "prefetch");
    assert_eq!(prefetch.send().await.status, 503);
    browser.open(&path(&sale, "/console/sales", "")).await;
    browser.lacks("kim@example.com");
    browser.open("/console/orders?status=returned").await;
    assert_eq!(audit_entries(&site).await, before + 2);

    show_customers(&site, "false").await;
    for page in ["/console/orders", &page] {
        browser.open(page).await;
        for hidden in ["kim@example.com", "Road 1", "cannot be shown"] {
            browser.lacks(hidden);
        }
    }
    browser.submit(&format!("{page}/reveals"), &[("reason", "to ship it")]).await;
    browser.shows("Road 1");
    assert_eq!(audit_entries(&site).await, before + 4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refunds_and_totals_show_their_tax() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    let sale = sale_at(&site, "Lamp", 11_900).await;
    let order = place(&site, &site.customer(1), &[(&sale, 1)]).await;
    pay_in_sandbox(&site, &site.customer(1), &order).await;
    step(&site, &order, "refunds", json!({ "amount": 1190 })).await;
    browser.open_until(&path(&order, "/console/orders", ""), "Tax in refunds</dt><dd>€1.90").await;
    browser.shows("data-head=\"Of which tax\"><span>€1.90");
    browser.open(&path(&sale, "/console/sales", "/totals")).await;
    browser.shows("Tax in payments</dt><dd>€19.");
    browser.open("/console").await;
    browser.shows("Revenue, 30 days</a></dt><dd>€112.00</dd>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn saving_one_shop_profile_form_keeps_the_texts_and_tax_rates_that_it_does_not_submit() {
    const SHOP: &str = "/console/shop/delivery";
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    browser.open(SHOP).await;
    let rate = async || read(&site, "/v1/shop").await["shipping"][0]["tax_basis_points"].clone();
    let rule = |fee, rate| [("countries0", "CH"), ("fee0", fee), ("tax_rate0", rate)];
    browser.submit(SHOP, &rule("9", "120")).await;
    browser.shows("<strong>Tax rate (%) 1</strong>: Enter a percentage");
    browser.submit(SHOP, &rule("9", "0")).await;
    browser.shows("name=\"tax_rate0\" value=\"0\"");
    browser.submit(SHOP, &rule("12", "")[..2]).await;
    assert_eq!(rate().await, 0);
    browser.submit(SHOP, &rule("12", "")).await;
    assert_eq!(rate().await, Value::Null);

    browser.open("/console/shop/payment").await;
    browser.submit("/console/shop/payment", &[("payment_instructions", "DE89")]).await;
    browser.open("/console/shop").await;
    browser.submit("/console/shop", &[("intro", "<b>Hi</b>\r\nyou")]).await;
    browser.shows("&lt;b&gt;Hi&lt;/b&gt;\nyou</textarea>");
    assert_eq!(read(&site, "/v1/shop").await["payment_instructions"], "DE89");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_reorder_the_variants_of_a_drop_that_needs_no_shipping() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    browser.open("/console/products").await;
    browser.shows("-sale_only\"><option value=\"false\">No</option><option value=\"true\">");
    browser.open("/console/drops/new").await;
    let drop = [("name", "Gig"), ("price", "20"), ("no_shipping", "true")];
    let sizes = [("size0", "M"), ("size1", "L"), ("size2", "S")];
    let units = [("units0", "1"), ("units1", "1"), ("units2", "1")];
    browser.submit("/console/drops", &[drop, sizes, units].concat()).await;
    let sale = browser.path.replace("/console", "/v1") + "?consistency=linearizable";
    let product = format!("/products/{}", text(&read(&site, &sale).await, "product_id"));
    assert_eq!(read(&site, &format!("/v1{product}")).await["no_shipping"], true);

    let action = format!("/console{product}/variant-order");
    let last_to = |to| [("position0", "1"), ("position1", "2"), ("position2", to)];
    browser.open(&format!("/console{product}")).await;
    browser.submit(&action, &last_to("first")).await;
    browser.shows("<strong>Position 3</strong>");
    let form = browser.form(&action, &last_to("1"));
    for _ in 0..2 {
        browser.path.clone_from(&action);
        browser.request(Some(form.clone())).await;
        assert_eq!(browser.status, 200, "{}", browser.page);
        let sale = read(&site, &sale).await;
        assert_eq!(
            [0, 1, 2].map(|at| text(&sale["variants"][at]["options"], "Size")),
            ["S", "M", "L"]
        );
    }
}
