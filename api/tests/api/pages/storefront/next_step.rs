//! What a buyer is shown next: a question about their address, the bank details, and their place in line.

use firstcome_domain::Role;
use serde_json::json;

use super::{BERLIN, eur, nordkick, runner, runner_in_sizes, save_address, set_profile, staff};
use crate::back_office::text;
use crate::pages::{Browser, console};
use crate::site::path;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_implausible_address_gets_a_warning_and_is_accepted_when_resubmitted() {
    let site = nordkick().await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&path(&runner(&site, 5, json!({})).await, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    let order = ann.path.clone();
    let odd =
        |line1| [&BERLIN[..2], &[("line1", line1), ("postcode", "1011")], &BERLIN[4..]].concat();
    for (page, action) in [
        (order.as_str(), format!("{order}/address")),
        ("/account", "/account/addresses".to_owned()),
    ] {
        if page == "/account" {
            ann.sign_up("ann@example.com").await;
        }
        ann.open(page).await;
        ann.submit(&action, &odd("Hauptstraße")).await;
        assert_eq!(ann.status, 422);
        ann.shows("data-field=\"line1\">Is the house number missing?");
        ann.shows("data-field=\"postcode\">");
        // The corrected address still looks wrong, so the buyer is asked to confirm again.
        ann.submit(&action, &odd("Hauptstraße 1")).await;
        ann.shows("press the button again");
        ann.lacks("house number missing");
        ann.submit(&action, &odd("Hauptstraße 1")).await;
        assert_eq!((ann.status, ann.path.as_str()), (200, page));
        ann.shows("1011 Berlin");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_choosing_bank_transfer_the_order_page_shows_the_bank_details_first_with_copy_buttons()
 {
    let site = nordkick().await;
    let instructions = "Nordkick <GmbH>\nIBAN DE89 3704 0044 0532 0130 00";
    set_profile(&site, json!({ "payment_instructions": instructions, "languages": ["de"] })).await;
    save_address(&site, 1, "DE").await;
    let mut ann = Browser::of_customer(&site, 1);
    let piano = site.product_of("Piano", 1, &json!({ "price": eur(123_450) })).await;
    ann.open(&path(&piano, "/products", "")).await;
    ann.submit("/orders", &[]).await;
    let order = ann.path.clone();
    ann.lacks("DE89");
    ann.open(&format!("{order}/transfer")).await;
    ann.submit(&format!("{order}/commitments"), &[]).await;
    let number = console::read(&site, &format!("/v1/admin{order}")).await["number"].take();
    let copied: Vec<_> = ann
        .page
        .split("data-copy-text=\"")
        .skip(1)
        .map(|it| it.split('"').next().unwrap())
        .collect();
    assert_eq!(
        json!(copied),
        json!(["Nordkick &lt;GmbH&gt;", "DE89370400440532013000", "1234,50", number])
    );
    assert!(ann.page.find("DE89") < ann.page.find("class=\"lines\""));
    ann.shows("Nordkick &lt;GmbH&gt;");
    ann.lacks("class=\"big\"");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draw_page_omits_sizes_without_stock() {
    let site = nordkick().await;
    let (parent, sizes) = runner_in_sizes(&site, json!({})).await;
    let variants = [(0, 1), (1, 0)]
        .map(|(at, units)| json!({ "product_id": sizes[at]["id"], "units": units }));
    let draw = json!({
        "product_id": parent["id"], "title": "Draw", "variants": variants, "opens_at": site.instant(3_600_000),
        "opening": { "mode": "draw" },
    });
    let draw = staff(&site, "/sales", draw).await;
    let mut ann = Browser::of_customer(&site, 1);
    ann.open(&path(&draw, "/sales", "")).await;
    ann.shows(text(&draw["variants"][0], "sale_id"));
    ann.lacks(text(&draw["variants"][1], "sale_id"));

    let sale = site.sale_of(&site.product("Cap", 1).await, json!({ "waitlist": true })).await;
    site.order(2, "k", &sale, 1).send().await.is(201);
    ann.open_until(&path(&sale, "/sales", ""), "action=\"/places\"").await;
    ann.submit("/places", &[]).await;
    ann.shows("<h1>You are on the waitlist</h1>");
    ann.shows("You are next");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_order_page_shows_pickup_instructions_only_for_an_order_that_needs_no_shipping() {
    let site = nordkick().await;
    set_profile(
        &site,
        json!({ "pickup_instructions": "Lagerweg 2, <b>Saturdays", "languages": ["en", "de"] }),
    )
    .await;
    let mut ann = Browser::new(&site);
    ann.sign_up("ann@example.com").await;
    let token = ann.cookies["__Host-fc_at"].clone();
    site.ask("PATCH", "/v1/me")
        .token(&token)
        .json(&json!({ "language": "de" }))
        .send()
        .await
        .is(200);
    for product in [runner(&site, 1, json!({})).await, site.product("Bread", 1).await] {
        ann.open(&path(&product, "/products", "")).await;
        ann.submit("/orders", &[]).await;
        let order = ann.path.clone();
        if product["no_shipping"] == false {
            ann.submit(&format!("{order}/address"), &BERLIN).await;
        }
        ann.submit(&format!("{order}/payments"), &[]).await;
        assert_eq!(
            ann.page.contains("Lagerweg 2, &lt;b&gt;Saturdays"),
            product["no_shipping"] == true
        );
    }
    let mut admin = console::staff(&site, Role::Admin);
    admin.open("/console").await;
    admin.shows("Orders to hand over");
    admin.submit("/console/batches", &[]).await;
    admin.shows("class=\"slip\" lang=\"de\"><p class=\"brand\">Nord &amp; &lt;Kick&gt;");
    admin.shows("Absender");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calling_a_sale_off_says_that_nobody_can_buy_its_units() {
    let site = nordkick().await;
    let mut admin = console::staff(&site, Role::Admin);
    let product = runner(&site, 5, json!({})).await;
    let page = path(&site.sale_of(&product, json!({})).await, "/console/sales", "/cancellations");
    admin.open(&page).await;
    admin.shows("Nobody can buy them until");
}
