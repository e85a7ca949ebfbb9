//! The shop's profile in the console, and times in its zone, without script.

use firstcome_domain::Role;
use serde_json::json;
use time::{Date, Month, Weekday};

use super::console::{read, staff};
use super::{Browser, shop};
use crate::site::{Site, path};

const SHOP: &str = "/console/shop";

/// An admin who has set up a shop in Berlin: euros, 19 % tax, and 4.90 for any parcel.
pub(super) async fn in_berlin(site: &Site) -> Browser<'_> {
    let mut browser = staff(site, Role::Admin);
    browser.open(SHOP).await;
    let region = [("time_zone", "Europe/Berlin"), ("currency", "EUR"), ("tax_percent", "19")];
    browser.submit(SHOP, &[&region[..], &[("countries0", "*"), ("fee0", "4,90")]].concat()).await;
    browser.shows("Saved.");
    browser
}

/// The last Sunday of March or October next year, when the clocks in Berlin change.
pub(super) fn clock_changes(site: &Site, month: u8) -> Date {
    let year = site.instant(0)[..4].parse::<i32>().unwrap() + 1;
    let after = Date::from_calendar_date(year, Month::try_from(month).unwrap().next(), 1).unwrap();
    after.prev_occurrence(Weekday::Sunday)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_invalid_shop_profile_form_saves_nothing_and_is_shown_again_as_typed() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    let mut other = staff(&site, Role::Admin);
    other.open(SHOP).await;
    let look = [("name", "Nordkick"), ("url", "https://shop.example")];
    let legal =
        [("seller.legal_name", "Nordkick GmbH"), ("pages.terms", "# Terms\r\n\r\n</textarea>")];
    let delivery = [
        ("countries0", "germany, at"),
        ("fee0", "4.90"),
        ("free_from0", "200"),
        ("countries3", "EU"),
        ("fee3", "9,90"),
    ];
    for (part, others, field, typed, why) in [
        (
            "delivery",
            &delivery[..],
            "countries3",
            "Atlantis",
            "<strong>Countries 2</strong>: “Atlantis” is not a country",
        ),
        ("delivery", &delivery, "countries3", "DE", "Germany is named twice"),
        ("payment", &[], "tax_percent", "1900", "from 0 to 100"),
        ("legal", &legal, "seller.email", "nobody", "<strong>E-mail</strong>"),
    ] {
        let page = format!("{SHOP}/{part}");
        browser.open(&page).await;
        browser.submit(&page, &[others, &[(field, typed)]].concat()).await;
        assert_eq!(browser.status, 422, "{typed}");
        browser.shows(why);
        browser.shows(&format!("value=\"{typed}\""));
    }
    browser.shows("&lt;/textarea&gt;");
    for (part, fields) in [("", &look[..]), ("/delivery", &delivery), ("/legal", &legal)] {
        let page = format!("{SHOP}{part}");
        browser.open(&page).await;
        browser.submit(&page, fields).await;
    }
    let saved = read(&site, "/v1/shop").await;
    assert_eq!(saved["pages"]["terms"], "# Terms\n\n</textarea>");
    assert_eq!(
        (&saved["url"], &saved["tax_basis_points"]),
        (&json!("https://shop.example"), &json!(1900))
    );
    let home = &saved["shipping"][0];
    let eu = &saved["shipping"][1];
    assert_eq!(
        (&home["countries"], &home["free_from"]["amount"]),
        (&json!(["DE", "AT"]), &json!(20_000))
    );
    assert_eq!(
        (eu["countries"].as_array().unwrap().len(), &eu["fee"]["amount"]),
        (25, &json!(990))
    );

    other.submit(SHOP, &[("name", "Südkick")]).await;
    other.shows("and yours to: Name.");
    assert_eq!(read(&site, "/v1/shop").await, saved);
    other.submit(SHOP, &[("name", "Südkick")]).await;
    assert_eq!(read(&site, "/v1/shop").await["name"], "Südkick");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn console_times_are_entered_and_shown_in_the_shops_time_zone() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    let product = site.product("Lamp", 1).await;
    let day = clock_changes(&site, 10);
    browser
        .open(&format!("/console/sales/new?product_id={}", product["id"].as_str().unwrap()))
        .await;
    browser.shows("Opens at (Europe/Berlin)");
    let ten = format!("{day}T10:00");
    let twice = format!("{day}T02:30");
    let fields = [
        ("product_id", product["id"].as_str().unwrap()),
        ("title", "Drop"),
        ("units", "1"),
        ("opens_at", &ten),
    ];
    browser.submit("/console/sales", &fields).await;
    browser.shows("10:00 AM CET");
    let sale = json!({ "id": browser.path.rsplit('/').next() });
    let opening = async || read(&site, &path(&sale, "/v1/sales", "")).await["opens_at"].clone();
    assert_eq!(opening().await, format!("{day}T09:00:00.000Z"));

    let edit = path(&sale, "/console/sales", "/edit");
    browser.open(&edit).await;
    browser.submit(&edit, &[("opens_at", &twice)]).await;
    for shown in ["this time comes twice", "2:30 AM CEST", "2:30 AM CET"] {
        browser.shows(shown);
    }
    let later = format!("{day}T01:30:00.000Z");
    browser.submit(&edit, &[("opens_at", &twice), ("opens_at_instant", &later)]).await;
    browser.submit(&edit, &[]).await;
    assert_eq!(opening().await, later);
    browser.open(&edit).await;
    browser.shows(&format!("value=\"{later}\" checked"));

    browser.submit(&edit, &[("opens_at", &format!("{day}T18:00:00+09:00"))]).await;
    browser.submit(&edit, &[]).await;
    assert_eq!(opening().await, format!("{day}T09:00:00.000Z"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shops_languages_are_kept_when_another_profile_form_is_saved() {
    let site = shop().await;
    let mut browser = in_berlin(&site).await;
    browser.submit(SHOP, &[("main_language", "de"), ("language_en", "true")]).await;
    browser.open("/console/shop/legal").await;
    browser.submit("/console/shop/legal", &[("seller.legal_name", "Nordkick GmbH")]).await;
    assert_eq!(read(&site, "/v1/shop").await["languages"], json!(["de", "en"]));
}
