//! The console without script.

use firstcome_domain::Role;
use firstcome_domain::permission::Needs;
use firstcome_i18n::Locale;
use firstcome_testing::samples;
use serde_json::{Value, json};

use super::{Browser, shop};
use crate::buying::path;
use crate::mail;
use crate::site::Site;

/// A browser in which somebody with this role is logged in.
pub(super) fn staff(site: &Site, role: Role) -> Browser<'_> {
    let mut browser = Browser::new(site);
    browser.cookies.insert("__Host-fc_at".to_owned(), site.token(1 << 72, role));
    browser
}

/// Reads `path` from the API as an admin.
pub(super) async fn read(site: &Site, path: &str) -> Value {
    site.get(path).token(&site.admin()).send().await.is(200)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn admins_see_a_raised_alarm_on_every_page_and_nobody_else_does() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    let mut operator = staff(&site, Role::Operator);
    let detail = "port 443 cannot be opened: <b>taken</b>";
    site.node.set_condition(firstcome_services::alarm::HTTPS_CLOSED, Some(detail.to_owned()));
    for path in ["/console", "/console/orders", "/console/settings", "/console/no-such-page"] {
        admin.open(path).await;
        admin.shows("Browsers cannot connect");
        admin.shows("&lt;b&gt;taken&lt;/b&gt;");
        admin.shows("href=\"/manual/runbook/https\"");
    }
    operator.open("/console/orders").await;
    operator.shows("href=\"/manual/sell/orders\"");
    admin.open("/").await;
    assert!(!operator.page.contains("https_closed") && !admin.page.contains("https_closed"));

    site.node.set_condition(firstcome_services::alarm::HTTPS_CLOSED, None);
    admin.open("/console").await;
    assert!(!admin.page.contains("https_closed"), "{}", admin.page);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_create_a_product_and_a_sale_and_fulfill_an_order_in_the_console() {
    let site = shop().await;
    let mut browser = staff(&site, Role::Admin);
    browser.open("/console/products").await;
    let lamp = [("name", "Lamp"), ("price", "12.5EUR"), ("stock", "10"), ("no_shipping", "true")];
    browser.submit("/console/products", &lamp).await;
    browser.shows("€12.50");
    browser.submit("/console/products", &[("name", "Mug"), ("price", "12"), ("stock", "1")]).await;
    browser.shows("for example 12.50EUR");
    browser.shows("value=\"Mug\"");

    browser.open("/console/drops/new").await;
    let product = browser.page.split_once("<option value=\"").unwrap().1;
    let product = product.split('"').next().unwrap().to_owned();
    browser.open(&format!("/console/sales/new?product_id={product}")).await;
    let sale =
        [("product_id", &*product), ("title", "Drop"), ("units", "4"), ("per_customer_limit", "2")];
    browser.submit("/console/sales", &sale).await;
    let page = browser.path.clone();
    let id = page.rsplit('/').next().unwrap();
    site.order(7, "k", &json!({ "id": id }), 2).send().await.is(201);
    browser.open(&page).await;
    browser.shows("0 paid, 2 held, 2 left");
    browser.submit(&format!("{page}/pauses"), &[]).await;
    assert_eq!(browser.path, page);
    browser.shows("Paused");
    site.order(8, "k", &json!({ "id": id }), 1).send().await.is_problem(409, "sale_paused");

    browser.open(&page).await;
    for counted in ["orders", "refusals"] {
        browser.shows(&format!("&quot;{counted}&quot;:1"));
    }

    let order = browser.page.split_once("/console/orders/").unwrap().1.split('"').next().unwrap();
    let order = format!("/console/orders/{order}");
    browser.open(&order).await;
    browser.submit(&format!("{order}/settlements"), &[]).await;
    // The product is not shipped, so the page has no shipment form.
    browser.lacks(&format!("{order}/shipments"));
    browser.submit(&format!("{order}/deliveries/handover"), &[]).await;
    browser.lacks("Mark as handed over");
    browser.open("/console/cluster").await;
    browser.shows("<dd>n1</dd>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn console_pages_return_403_to_customers_and_redirect_anonymous_visitors_to_the_login() {
    let site = shop().await;
    site.sale(4, 1).await;
    let sections = "sales drops/new products orders files outbox webhooks users api-keys audit shop settings cluster connections";
    let paths = sections.split(' ').map(|section| format!("/console/{section}"));
    for path in &paths.chain(["/console".to_owned()]).collect::<Vec<_>>() {
        let mut browser = staff(&site, Role::Customer);
        browser.open(path).await;
        assert_eq!(browser.status, 403, "{path}: {}", browser.page);
        let mut browser = Browser::new(&site);
        browser.open(path).await;
        assert!(browser.path.starts_with("/login"), "{path}: {}", browser.path);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edit_is_previewed_and_a_conflicting_edit_is_refused() {
    let site = shop().await;
    let sale = site.sale(4, 1).await;
    let edit = path(&sale, "/console/sales", "/edit");
    let [mut first, mut second] = [(); 2].map(|()| staff(&site, Role::Operator));
    first.open(&edit).await;
    second.open(&edit).await;
    first.submit(&edit, &[("title", "Autumn"), ("per_customer_limit", "1")]).await;
    first.shows("<ins>Autumn</ins>");
    assert_eq!(first.page.matches("<ins>").count(), 1, "the limit stays");
    let shown = site.get(&path(&sale, "/v1/sales", "")).send().await.is(200);
    assert_eq!(shown["title"], sale["title"]);
    // An order placed between the preview and the save does not cause an edit conflict.
    site.order(7, "k", &sale, 1).send().await.is(201);
    first.submit(&edit, &[]).await;
    first.shows("<h1>Autumn</h1>");

    second.submit(&edit, &[("title", "Winter")]).await;
    second.submit(&edit, &[]).await;
    second.shows("changed while you were editing");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_setting_has_a_form_field_on_exactly_one_of_the_two_settings_pages() {
    let site = shop().await;
    let mut browser = staff(&site, Role::Admin);
    browser.open("/console/settings").await;
    let for_sellers = browser.page.clone();
    browser.open("/console/system-settings").await;
    let all =
        site.get("/v1/admin/settings").token(&site.token(1, Role::Admin)).send().await.is(200);
    for name in all
        .as_object()
        .unwrap()
        .keys()
        .filter(|it| !["object", "revision", "version"].contains(&it.as_str()))
    {
        let field = format!("name=\"{name}\"");
        assert_ne!(for_sellers.contains(&field), browser.page.contains(&field), "{name}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_edit_order_timers_and_a_products_return_and_shipping_terms() {
    let site = shop().await;
    let mut browser = staff(&site, Role::Admin);
    browser.open("/console/settings").await;
    let timers = [("deliver_after_seconds", ""), ("ship_after_seconds", "3600")];
    browser.submit("/console/settings", &timers).await;
    browser.shows("<ins>Off</ins>");
    browser.shows("even if nobody shipped them");
    browser.submit("/console/settings", &[]).await;
    let settings = read(&site, "/v1/admin/settings").await;
    assert_eq!(timers.map(|(name, _)| settings[name].as_i64()), [None, Some(3600)]);

    browser.open("/console/products").await;
    browser.shows(
        "name=\"returnable\"><option value=\"false\">No</option><option value=\"true\" selected",
    );
    let terms = [("price", "0EUR"), ("returnable", "false"), ("ships_from", "2027-03-01")];
    browser
        .submit("/console/products", &[&terms[..], &[("name", "Pin"), ("stock", "1")]].concat())
        .await;
    let page = format!("/console/products/{}", browser.after("href=\"/console/products/"));
    browser.open(&page).await;
    for fact in ["€0.00", "Cannot be returned", "Ships from Mar 1, 2027"] {
        browser.shows(fact);
    }
    let edit = format!("{page}/edit");
    browser.open(&edit).await;
    browser.submit(&edit, &[("returnable", "true"), ("ships_from", "")]).await;
    browser.submit(&edit, &[]).await;
    let product = read(&site, &page.replace("/console", "/v1")).await;
    assert_eq!((&product["returnable"], &product["ships_from"]), (&json!(true), &json!(null)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn later_pages_of_the_stock_ledger_and_audit_log_continue_the_running_balance_and_hash_chain()
{
    let site = shop().await;
    let product = site.product("Lamp", 5).await;
    let restock = path(&product, "/v1/admin/products", "/stock-adjustments");
    let admin = site.token(1, Role::Admin);
    for n in 0..101 {
        let ask = site.post(&restock).token(&admin).key(&n.to_string());
        ask.json(&json!({ "delta": 2, "reason": "found" })).send().await.is(201);
    }
    let next = "rel=\"next\" href=\"";
    let mut browser = staff(&site, Role::Admin);
    browser.open(&path(&product, "/console/products", "/ledger")).await;
    for _ in 0..2 {
        browser.open(&browser.after(next)).await;
    }
    browser.shows(">207 <small>(+2)<");

    browser.open("/console/audit").await;
    let older = browser.after(next);
    browser.open(&older).await;
    browser.shows("Chain verified: entries 1–");
    browser.shows("Created a product<br><small><code>ProductCreate</code>");
    browser.open(&older.replace("hash=", "hash=0")).await;
    browser.shows("The chain is broken");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_order_history_shows_only_events_of_that_order() {
    let site = shop().await;
    let sale = site.sale(4, 1).await;
    let order = site.order(7, "k", &sale, 1).send().await.is(201);
    site.order(8, "k", &sale, 1).send().await.is(201);
    let page = path(&order, "/console/orders", "");
    let mut support = staff(&site, Role::Support);
    support.open(&page).await;
    support.submit(&format!("{page}/cancellations"), &[]).await;
    support.shows("Canceled");
    assert!(!support.page.contains("History"), "support may not read events");
    let mut operator = staff(&site, Role::Operator);
    operator.open(&page).await;
    operator.shows("Order canceled");
    assert_eq!(operator.page.matches("Order placed").count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_console_offers_no_button_to_remove_a_cluster_member_that_cannot_be_removed() {
    let site = shop().await;
    let mut browser = staff(&site, Role::Admin);
    browser.open("/console/cluster/members/1/remove").await;
    assert_eq!(browser.status, 409, "{}", browser.page);
    assert!(!browser.page.contains("action=\"/console"));
}

#[tokio::test]
async fn a_failed_mail_is_resent_from_the_outbox() {
    let (site, relay) = mail::start_with(|_| ()).await;
    relay.refuse(|step, _| (step == "RCPT").then_some("550 5.1.1 unknown"));
    mail::ask_for_code(&site, "ann").await;
    mail::none_waits(&site).await;
    relay.accept_all();

    let mut browser = staff(&site, Role::Support);
    browser.open("/console/outbox").await;
    browser.shows("smtp_refused");
    let action = format!("/console/effects/{}", browser.after("action=\"/console/effects/"));
    browser.submit(&action, &[]).await;
    assert_eq!((browser.path.as_str(), browser.status), ("/console/outbox", 200));
    mail::none_waits(&site).await;
    assert_eq!(*relay.accepted.lock(), ["ann@example.com"]);
}

#[test]
fn every_audited_staff_command_has_an_english_description() {
    for action in samples::all_actions() {
        // An image upload gets one audit entry, for its last command, so chunks are not audited.
        let is_audited = matches!(action.needs(), Needs::Staff(_) | Needs::OwnerOr(_))
            && action.name() != "ImageChunkPut";
        let text = Locale::ENGLISH.lookup(&format!("word-done-{}", action.name()), None);
        assert!(text.is_some() || !is_audited, "audit.ftl lacks {}", action.name());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_console_link_shown_to_support_or_operator_staff_leads_to_a_403() {
    let site = shop().await;
    let sale = site.sale_of(&site.product("Lamp", 5).await, json!({ "waitlist": true })).await;
    site.order(7, "k", &sale, 1).send().await.is(201);
    for role in [Role::Support, Role::Operator] {
        let mut browser = staff(&site, role);
        let mut paths = vec!["/console".to_owned()];
        let mut next = 0;
        while let Some(path) = paths.get(next).cloned() {
            browser.open(&path).await;
            assert_ne!(browser.status, 403, "{role:?} is offered {path}");
            let links = browser.page.split("href=\"").filter_map(|it| it.split(['"', '#']).next());
            for link in
                links.filter(|it| it.starts_with("/console")).map(|it| it.replace("&amp;", "&"))
            {
                if !paths.contains(&link) {
                    paths.push(link);
                }
            }
            next += 1;
        }
        assert!(paths.len() > 10, "{paths:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_settings_page_accepts_and_shows_durations_with_units_such_as_1h_30m() {
    let site = shop().await;
    let mut browser = staff(&site, Role::Admin);
    browser.open("/console/settings").await;
    browser.shows("value=\"15 minutes\"");
    browser.submit("/console/settings", &[("pay_within_seconds", "soon")]).await;
    browser.shows("Enter a time such as");
    browser.submit("/console/settings", &[("pay_within_seconds", "1h 30m")]).await;
    browser.shows("<ins>90 minutes</ins>");
    browser.submit("/console/settings", &[]).await;
    assert_eq!(read(&site, "/v1/admin/settings").await["pay_within_seconds"], 5_400);
}
