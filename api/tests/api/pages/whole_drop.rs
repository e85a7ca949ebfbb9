//! A drop in several colours, without script: its form, its preview, and the pictures that buyers see.

use firstcome_domain::Role;
use serde_json::{Value, json};

use super::console::{read, staff};
use super::{Browser, shop};
use crate::back_office::{step, text};
use crate::images::png;
use crate::site::{Site, path};

const DROPS: &str = "/console/drops";
const SALES: &str = "/console/sales";

/// Green and black in S and M, but no black one in S.
const GRID: [(&str, &str); 7] = [
    ("size0", "S"),
    ("size1", "M"),
    ("colour0", "Green"),
    ("colour1", "Black <b>"),
    ("units0", "1"),
    ("units1", "2"),
    ("units1-1", "30"),
];

/// Uploads a picture generated from `seed`, and returns its id.
async fn upload(site: &Site, seed: u8) -> String {
    let ask = site.post("/v1/admin/images").token(&site.admin());
    text(&ask.raw("image/png", png(seed, 100)).send().await.json(), "id").to_owned()
}

/// Posts an already encoded form to the path `action`.
async fn send(browser: &mut Browser<'_>, action: &str, form: &str) {
    action.clone_into(&mut browser.path);
    browser.request(Some(form.to_owned())).await;
}

/// Returns the number of items in the list at `/v1/{what}`.
async fn count(site: &Site, what: &str) -> usize {
    read(site, &format!("/v1/{what}")).await["data"].as_array().unwrap().len()
}

/// Reads the sale whose console page the browser is showing.
async fn sale_of(browser: &Browser<'_>) -> Value {
    assert!(browser.path.starts_with("/console/sales/sal_"), "{}", browser.page);
    read(browser.site, &browser.path.replace("/console", "/v1")).await
}

async fn product_of(site: &Site, sale: &Value) -> Value {
    read(site, &format!("/v1/products/{}", text(sale, "product_id"))).await
}

/// Returns the options, the stocked units and the first picture of each variant of a sale or
/// product.
fn cells(object: &Value) -> Value {
    let cell = |it: &Value| json!([it["options"], it["stock"]["stocked"], it["images"][0]["id"]]);
    object["variants"].as_array().unwrap().iter().map(cell).collect()
}

/// Creates a hoodie drop by submitting the console's form twice, like a double click. Returns the
/// sale and the ids of the green and black pictures.
async fn hoodie(admin: &mut Browser<'_>, more: &[(&str, &str)]) -> (Value, [String; 2]) {
    let pictures = [upload(admin.site, 1).await, upload(admin.site, 2).await];
    let product = [
        ("name", "Hoodie"),
        ("price", "89EUR"),
        ("no_shipping", "true"),
        ("images0.0.id", pictures[0].as_str()),
        ("images1.0.id", pictures[1].as_str()),
    ];
    admin.open("/console/drops/new").await;
    let form = admin.form(DROPS, &[&product[..], &GRID, more].concat());
    send(admin, DROPS, &form).await;
    send(admin, DROPS, &form).await;
    (sale_of(admin).await, pictures)
}

/// Returns the HTML of the current page's gallery, without the templates that follow it.
fn gallery<'b>(browser: &'b Browser<'_>) -> &'b str {
    let rest = browser.page.split_once("class=\"gallery\"").unwrap().1;
    rest.split("<template").next().unwrap().split("class=\"offer\"").next().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_sale_page_cart_order_page_and_mail_show_the_picture_of_the_chosen_colour() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    admin.open("/console/shop").await;
    admin.submit("/console/shop", &[("url", "https://shop.example")]).await;
    // "Fit" sorts before "Tone", but the buyer still chooses the tone first, because it determines
    // the picture.
    let (sale, [green, black]) =
        hoodie(&mut admin, &[("option", "Fit"), ("colour_option", "Tone")]).await;
    let expected = json!([
        [{ "Tone": "Green", "Fit": "S" }, 1, green],
        [{ "Tone": "Green", "Fit": "M" }, 2, green],
        [{ "Tone": "Black <b>", "Fit": "M" }, 30, black],
    ]);
    assert_eq!(cells(&sale), expected);
    assert_eq!((count(&site, "products").await, count(&site, "sales").await), (1, 1));
    assert_eq!(product_of(&site, &sale).await["images"][0]["id"], green);

    let mut buyer = Browser::new(&site);
    let page = path(&sale, "/sales", "");
    buyer.sign_up("kim@example.com").await;
    buyer.open(&page).await;
    buyer.shows("<legend>Tone</legend>");
    buyer.lacks("<b>");
    assert!(gallery(&buyer).contains(&green) && !gallery(&buyer).contains(&black));
    let link = buyer.after("<noscript><a href=\"");
    let target = text(&sale["variants"][2], "sale_id");
    let product = format!("/products/{}", text(&sale["variants"][2], "product_id"));
    for (url, is_size_chosen) in
        [(link, false), (product, true), (format!("{page}?variant={target}"), true)]
    {
        buyer.open(&url).await;
        assert!(gallery(&buyer).contains(&black) && !gallery(&buyer).contains(&green), "{url}");
        buyer.shows(&format!("name=\"among\" value=\"{target}\" checked"));
        assert_eq!(buyer.page.contains("required checked"), is_size_chosen, "{url}");
    }

    let shows_black = |buyer: &Browser<'_>| {
        buyer.shows(&black);
        buyer.lacks(&green);
    };
    let form = buyer.form("/orders", &[("target", target)]);
    send(&mut buyer, "/wishlist", &format!("{form}&add=true")).await;
    buyer.open("/wishlist").await;
    shows_black(&buyer);
    send(&mut buyer, "/orders", &form).await;
    shows_black(&buyer);
    let order = buyer.path.clone();
    step(&site, &read(&site, &format!("/v1/admin{order}")).await, "settlements", json!({})).await;
    buyer.open(&order).await;
    shows_black(&buyer);
    let unfolded =
        |mail: &str| Some(mail.replace("=\r\n", "")).filter(|it| it.contains("/v1/images/"));
    let mail = site.mailed(unfolded).await;
    assert!(mail.contains(&black) && !mail.contains(&green), "{mail}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_waiting_room_of_a_draw_shows_the_picture_of_the_colour_that_the_entrant_chose() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    let opens_at = site.instant(3_600_000);
    let (sale, [green, black]) =
        hoodie(&mut admin, &[("opening.mode", "local"), ("opens_at", &opens_at)]).await;
    let mut buyer = Browser::of_customer(&site, 1);
    buyer.open(&path(&sale, "/sales", "")).await;
    buyer.submit("/places", &[("target", text(&sale["variants"][2], "sale_id"))]).await;
    assert!(buyer.path.starts_with("/places/"), "{}", buyer.page);
    buyer.shows(&black);
    buyer.lacks(&green);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_invalid_variant_grid_creates_nothing_and_the_form_keeps_its_values_and_pictures() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let picture = upload(&site, 1).await;
    let product = [("name", "Hoodie"), ("price", "89EUR"), ("images1.0.id", picture.as_str())];
    let long = "x".repeat(201);
    for (field, typed, wrong, why) in [
        ("colour1", "Green", "colour1", "already in the grid"),
        ("colour1", "", "colour1", "Fill this in"),
        ("colour2", "Red", "colour2", "Enter units for this colour"),
        ("size2", "L", "units2", "from 0 to"),
        ("size1", "", "size1", "Fill this in"),
        ("units0-1", "two", "units0-1", "from 0 to"),
        ("colour_option", "Size", "colour_option", "different names"),
        ("images1.0.alt", &long, "images1", "at most 200"),
        ("disclosure", "some", "disclosure", "Choose one"),
    ] {
        admin.open("/console/drops/new").await;
        admin.submit(DROPS, &[&product[..], &GRID, &[(field, typed)]].concat()).await;
        assert_eq!(admin.status, 422, "{field}");
        let error = admin.after(&format!("data-field=\"{wrong}\">"));
        assert!(error.contains(why), "{field}: {error}");
        admin.shows("name=\"units1-1\" value=\"30\"");
        admin.shows(&format!("name=\"images1.0.id\" value=\"{picture}\""));
    }
    let cells: Vec<_> = (0..51)
        .flat_map(|row| [format!("size{row}"), format!("units{row}"), format!("units{row}-1")])
        .collect();
    let cells: Vec<_> = cells
        .iter()
        .map(|name| (name.as_str(), name.strip_prefix("size").unwrap_or("1")))
        .collect();
    admin.submit(DROPS, &[&product[..], &GRID, &cells].concat()).await;
    admin.shows("at most 100 variants");
    admin.shows("name=\"size50\" value=\"50\"");
    assert_eq!(count(&site, "products").await, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_staff_can_preview_a_draft_sale_and_the_preview_looks_like_the_public_page() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    let draft = [("draft", "true"), ("disclosure", "bucketed"), ("admit_per_second", "5")];
    let (sale, [_, black]) = hoodie(&mut admin, &draft).await;
    let page = path(&sale, "/sales", "");
    let preview = path(&sale, "/sales", "/preview");
    let product = format!("/products/{}", text(&sale, "product_id"));
    admin.shows(&format!("href=\"{preview}\""));

    let cookie = format!("__Host-fc_at={}", site.admin());
    let reply = site.get(&preview).header("cookie", &cookie).send().await;
    let headers = ["cache-control", "x-robots-tag"].map(|name| reply.header(name));
    assert_eq!((reply.status, headers), (200, [Some("no-store"), Some("noindex")]));
    let mut stranger = Browser::new(&site);
    let mut customer = Browser::of_customer(&site, 1);
    for url in
        ["/", &page, &preview, &format!("{page}/embed"), &product, &format!("{product}/preview")]
    {
        for browser in [&mut stranger, &mut customer] {
            browser.open(url).await;
            browser.lacks("Hoodie");
            assert!(
                url == "/" || browser.status == 404 || browser.path.starts_with("/login"),
                "{url}"
            );
        }
    }

    admin.open(&format!("{product}/preview")).await;
    assert_eq!(admin.path, preview);
    let link = admin.after("<noscript><a href=\"");
    admin.open(&link).await;
    assert!(link.starts_with(&preview) && gallery(&admin).contains(&black), "{link}");
    admin.lacks("30 left");
    admin.lacks("og:title");
    let stock = |page: &str| -> Vec<String> {
        let shown = page.split("<small data-stock=").skip(1);
        shown.map(|rest| rest.split('<').next().unwrap().to_owned()).collect()
    };
    let previewed = stock(&admin.page);
    admin.submit(&format!("/console{product}/edit"), &[]).await;
    assert_eq!(admin.path, format!("/console{page}"));
    stranger.open(&page).await;
    assert!(!previewed.is_empty() && stock(&stranger.page) == previewed, "{previewed:?}");
    admin.open(&preview).await;
    assert_eq!(admin.path, page);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drop_for_an_existing_product_uses_the_same_form_and_defaults_as_for_a_new_product() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let opens_at = site.instant(3_600_000);
    let hoodie = site.product("Hoodie", 0).await;
    let form = format!("/console/sales/new?product_id={}", text(&hoodie, "id"));
    admin.open(&path(&hoodie, "/console/products", "")).await;
    admin.shows(&format!("href=\"{form}\""));
    admin.open(&form).await;
    admin.shows("name=\"sale_only\" value=\"true\" checked");
    let draw = [
        ("sale_only", "true"),
        ("opening.mode", "local"),
        ("opens_at", &opens_at),
        ("draft", "true"),
    ];
    let sent = admin.form(SALES, &[&GRID[..], &draw].concat());
    send(&mut admin, SALES, &sent).await;
    send(&mut admin, SALES, &sent).await;
    let sale = sale_of(&admin).await;
    let product = product_of(&site, &sale).await;
    let facts = json!([sale["title"], sale["pay_within_seconds"], sale["draft"], product["draft"]]);
    assert_eq!(facts, json!(["Hoodie", null, true, false]));
    assert_eq!((count(&site, "sales").await, cells(&sale).as_array().unwrap().len()), (1, 3));
    site.get(&path(&sale, "/v1/sales", "")).send().await.is_problem(404, "not_found");

    admin.shows("This sale is a draft");
    admin.open(&path(&sale, "/sales", "/preview")).await;
    admin.shows("preview of a draft");
    admin.open(&path(&sale, SALES, "")).await;
    admin.submit(&path(&sale, SALES, "/publication"), &[("sale_only", "true")]).await;
    site.get(&path(&sale, "/v1/sales", "")).send().await.is(200);
    assert_eq!(product_of(&site, &sale).await["sale_only"], true);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_new_drop_form_is_prefilled_with_the_terms_of_the_products_previous_drop() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let opens_at = site.instant(3_600_000);
    let terms = [
        ("per_customer_limit", "2"),
        ("waitlist", "true"),
        ("pay_within", "3"),
        ("pay_unit", "days"),
        ("access", "code"),
        ("disclosure", "bucketed"),
        ("admit_per_second", "5"),
        ("opening.mode", "local"),
        ("opens_at", &opens_at),
        ("ships_from", "2099-03-01"),
        ("sale_only", "true"),
    ];
    let (first, _) = hoodie(&mut admin, &terms).await;
    let form = format!("/console/sales/new?product_id={}", text(&first, "product_id"));
    admin.open(&form).await;
    for copied in [
        "name=\"per_customer_limit\" value=\"2\"",
        "name=\"waitlist\" value=\"true\" checked",
        "name=\"pay_within\" value=\"3\"",
        "value=\"days\" selected",
        "value=\"code\" selected",
        "value=\"bucketed\" selected",
        "value=\"local\" selected",
        "name=\"admit_per_second\" value=\"5\"",
        "name=\"opens_at\" value=\"\"",
        "name=\"ships_from\" value=\"\"",
        "name=\"units0\" value=\"\"",
        "This sale still holds units (33)",
    ] {
        admin.shows(copied);
    }
    let sent = admin.form(
        SALES,
        &[("units0", "7"), ("units2", "4"), ("ships_from", "2099-06-01"), ("draft", "true")],
    );
    send(&mut admin, SALES, &sent).await;
    send(&mut admin, SALES, &sent).await;
    let second = sale_of(&admin).await;
    // The same form from another tab has another key, and makes no second draft.
    let other = sent.replacen("key=", "key=another-", 1);
    send(&mut admin, SALES, &other).await;
    admin.shows("already has a draft");
    admin.open(&path(&second, SALES, "")).await;
    let units: Vec<_> = cells(&second).as_array().unwrap().iter().map(|it| it[1].clone()).collect();
    assert_eq!(
        json!([units, second["ships_from"], first["ships_from"]]),
        json!([[7, 4], "2099-06-01", "2099-03-01"])
    );
    let mut buyer = Browser::new(&site);
    buyer.open(&path(&first, "/sales", "")).await;
    buyer.shows("Mar 1, 2099");
    buyer.open(&path(&second, "/sales", "")).await;
    assert_eq!(buyer.status, 404);
    admin.submit(&path(&second, SALES, "/publication"), &[]).await;
    admin.open(&form).await;
    admin.shows("Without a date of its own, this one ships at once.");
    admin.submit(SALES, &[("units1", "1")]).await;
    assert!(sale_of(&admin).await["ships_from"].is_null());
    let link = "Also in another drop: <a href=\"/sales/";
    buyer.open_until(&format!("/products/{}", text(&first, "product_id")), link).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn submitting_the_new_drop_form_twice_adds_its_new_colour_only_once() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let (first, _) = hoodie(&mut admin, &[]).await;
    admin.open(&format!("/console/sales/new?product_id={}", text(&first, "product_id"))).await;
    admin.submit(SALES, &[("units0", "1"), ("new_colour", "Green"), ("new_units0-999", "5")]).await;
    admin.shows("already in the grid");
    let sent =
        admin.form(SALES, &[("units0", "1"), ("new_colour", "Red"), ("new_units1-999", "5")]);
    send(&mut admin, SALES, &sent).await;
    send(&mut admin, SALES, &sent).await;
    let second = sale_of(&admin).await;
    assert_eq!(cells(&second)[1], json!([{ "Colour": "Red", "Size": "M" }, 5, null]));
    assert_eq!(product_of(&site, &second).await["variants"].as_array().unwrap().len(), 4);
    admin.open(&format!("/console/products/{}", text(&first, "product_id"))).await;
    admin.shows("<dt>Available</dt><dd>39</dd>");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn creating_a_sale_from_a_form_without_product_fields_leaves_the_product_a_draft() {
    let site = shop().await;
    let lamp = site.product_of("Lamp", 5, &json!({ "draft": true })).await;
    let mut admin = staff(&site, Role::Operator);
    let form = format!(
        "key=k&product_id={}&title=Few&units=2&price=9000&opens_at={}&closes_at=&per_customer_limit=&\
         pay_within_seconds=30m&waitlist=false&disclosure=hidden",
        text(&lamp, "id"),
        site.instant(-3_600_000),
    );
    send(&mut admin, SALES, &form).await;
    let sale = sale_of(&admin).await;
    let facts = json!([
        sale["title"],
        sale["price"]["amount"],
        sale["pay_within_seconds"],
        sale["disclosure"]
    ]);
    assert_eq!(facts, json!(["Few", 9000, 1800, "hidden"]));
    assert_eq!(product_of(&site, &sale).await["draft"], true);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_field_changes_the_pictures_of_all_sizes_of_a_colour() {
    let site = shop().await;
    let mut admin = staff(&site, Role::Admin);
    let (sale, [_, black]) = hoodie(&mut admin, &[]).await;
    let product = product_of(&site, &sale).await;
    let olive = upload(&site, 3).await;
    let page = path(&product, "/console/products", "/pictures");
    let field = format!("images-{}.0.id", text(&product["variants"][0], "id"));
    admin.open(&page).await;
    admin.shows("Pictures: Black &lt;b&gt;");
    admin.submit(&page, &[(&field, &olive)]).await;
    let now = cells(&product_of(&site, &sale).await);
    assert_eq!(json!([now[0][2], now[1][2], now[2][2]]), json!([olive, olive, black]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_preview_of_a_draft_sale_shows_its_planned_units_as_available() {
    let site = shop().await;
    let sale =
        site.sale_of(&site.product("Lamp", 9).await, json!({ "units": 7, "draft": true })).await;
    let mut admin = staff(&site, Role::Operator);
    admin.open(&path(&sale, "/sales", "/preview")).await;
    admin.shows(">7 left<");
    admin.shows("data-buy");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_new_sale_form_prefills_the_price_only_if_the_previous_sale_overrode_the_product_price()
{
    let site = shop().await;
    let mut admin = staff(&site, Role::Operator);
    let lamp = site.product("Lamp", 9).await;
    let form = format!("/console/sales/new?product_id={}", text(&lamp, "id"));
    site.sale_of(&lamp, json!({})).await;
    admin.open(&form).await;
    admin.shows("name=\"price\" value=\"\"");
    site.sale_of(&lamp, json!({ "price": { "amount": 9000, "currency": "KRW" } })).await;
    admin.open(&form).await;
    admin.shows("name=\"price\" value=\"9000");
}
