//! Tests that the shop's own exports can be imported again, whatever text they contain.

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::{catalogue, counts, imported, notes, patch};
use crate::back_office::step;
use crate::files::{errors, export, import};
use crate::site::Site;

/// All columns of the product export except `created_at`.
const COLUMNS: &str = "product_id,name,price,status,available,no_shipping,waitlist,description,\
    image_url,returnable,ships_from,sku,parent_id,options,draft,sale_only,tax_basis_points";
/// Text fragments with a special meaning in spreadsheets, in CSV or in the `options` column.
const PIECES: [&str; 22] = [
    "a", "컵", "é", "0", "000", "1.5", " ", ",", ";", ": ", "\"", "'", "=", "-", "+", "@", "\\",
    "|", "=\"7\"", "<b>", "&amp;", "#N/A",
];

fn text(rng: &mut StdRng) -> String {
    let pieces = (0..rng.random_range(1..6)).map(|_| PIECES[rng.random_range(0..PIECES.len())]);
    let text = pieces.collect::<String>().trim().to_owned();
    if text.is_empty() { "a".to_owned() } else { text }
}

fn maybe(rng: &mut StdRng, make: impl FnOnce(&mut StdRng) -> Value) -> Value {
    if rng.random() { make(rng) } else { Value::Null }
}

/// Creates a product or a variant, and discontinues some.
async fn create(site: &Site, rng: &mut StdRng, mut body: Value) -> Value {
    body.as_object_mut().unwrap().retain(|_, value| !value.is_null());
    let ask = site.post("/v1/admin/products").token(&site.operator());
    let made = ask.key(&rng.random::<u64>().to_string()).json(&body).send().await.is(201);
    if rng.random_ratio(1, 5) {
        let path = format!("products/{}", made["id"].as_str().unwrap());
        patch(site, &path, json!({ "status": "discontinued" })).await;
    }
    made
}

async fn add_product(site: &Site, rng: &mut StdRng, number: usize) {
    let currency = ["KRW", "EUR", "KWD"][number % 3];
    let price = |rng: &mut StdRng| json!({ "amount": rng.random_range(0..2_000_000), "currency": currency });
    let variants = rng.random_range(0..3);
    let body = json!({
        "name": text(rng),
        "price": price(rng),
        "stock": if variants == 0 { rng.random_range(0..2000) } else { 0 },
        "description": maybe(rng, |rng| json!([text(rng), text(rng), text(rng)].join("\n"))),
        "image_url": maybe(rng, |_| json!("https://shop.example/a,b.jpg?c=d;e")),
        "sku": maybe(rng, |rng| json!(format!("{}{number:03}", text(rng)))),
        "ships_from": maybe(rng, |_| json!("2031-02-03")),
        "tax_basis_points": maybe(rng, |rng| json!(rng.random_range(0..3000))),
        "no_shipping": rng.random::<bool>(),
        "waitlist": rng.random::<bool>(),
        "returnable": rng.random::<bool>(),
        "draft": rng.random::<bool>(),
        "sale_only": rng.random::<bool>(),
    });
    let parent = create(site, rng, body).await;
    for variant in 0..variants {
        let body = json!({
            "parent_id": parent["id"],
            "options": { text(rng): text(rng), "Size": variant.to_string() },
            "price": maybe(rng, price),
            "stock": rng.random_range(0..2000),
            "sku": maybe(rng, |_| json!(format!("0{number}v{variant}"))),
        });
        create(site, rng, body).await;
    }
}

#[tokio::test]
async fn a_product_export_round_trips_into_the_same_shop_and_into_an_empty_one() {
    let site = Site::start().await;
    let elsewhere = Site::start().await;
    let mut rng = StdRng::seed_from_u64(34);
    for number in 0..60 {
        add_product(&site, &mut rng, number).await;
    }
    let products = catalogue(&site, COLUMNS).await;
    let count = u64::try_from(products.len()).unwrap();
    let file = export(&site, "products", &site.operator()).await.join("\r\n");

    let here = imported(&site, "products", &file).await;
    assert_eq!((counts(&here), notes(&here)), ([0, count, 0], Vec::new()), "{here}");
    assert_eq!(counts(&imported(&elsewhere, "products", &file).await), [count, 0, 0]);
    assert_eq!(catalogue(&elsewhere, COLUMNS).await, products);
    assert_eq!(counts(&imported(&elsewhere, "products", &file).await), [0, count, 0]);
}

#[tokio::test]
async fn a_product_export_in_the_format_of_the_first_release_can_still_be_imported() {
    let site = Site::start().await;
    let id = "prd_01JD9XK3VQZ6T8M2N4P5R7S9WA";
    let file = format!(
        "product_id,name,price,status,available,held,sold,scrapped,no_shipping,waitlist,description,\
         image_url,created_at\r\n{id},'=Pen,2.50EUR,discontinued,3,1,9,0,true,false,,,2026-01-02T03:04:05.000Z\r\n"
    );
    let done = imported(&site, "products", &file).await;
    assert_eq!(done["ignored_columns"], json!(["held", "sold", "scrapped", "created_at"]));
    let products = catalogue(&site, "product_id,name,status,available,sold").await;
    assert_eq!(products, [format!("{id}|'=Pen|discontinued|3|0")]);
}

/// Story: the line for a "Void Hoodie" was skipped as a voided label, and its order could ship twice.
#[tokio::test]
async fn every_exported_parcel_can_be_imported_as_shipped_whatever_its_text_fields_contain() {
    const ORDERS: u64 = 40;
    let site = Site::start().await;
    let mut rng = StdRng::seed_from_u64(82);
    let mut words = || {
        let word = ["Void", "Return", "canceled", "Storno", "반품", "Total", "yes"]
            [rng.random_range(0..7)];
        [word.to_owned(), format!("{word} {}", text(&mut rng)), text(&mut rng)]
            [rng.random_range(0..3)]
        .clone()
    };
    for user in 1..=ORDERS {
        let product = site.product_of(&words(), 1, &json!({ "no_shipping": false })).await;
        let address = json!({ "recipient": words(), "phone": "010-1234-5678", "line1": words(), "line2": words(), "city": words() });
        let body = json!({ "lines": [{ "product_id": product["id"], "quantity": 1 }], "address": address });
        let order = site
            .post("/v1/orders")
            .token(&site.customer(user.into()))
            .key("k")
            .json(&body)
            .send()
            .await
            .is(201);
        step(&site, &order, "settlements", json!({})).await;
    }
    for (what, counted) in [
        ("parcels?reason=courier", [ORDERS, 0, 0]),
        ("orders?addresses=true&reason=packing", [0, ORDERS, 0]),
    ] {
        let file = export(&site, what, &site.admin()).await.join("\r\n");
        let mut reader = csv::Reader::from_reader(file.as_bytes());
        let titles = reader.headers().unwrap().clone();
        let mut filled = csv::Writer::from_writer(Vec::new());
        assert!(titles.iter().any(|it| it.ends_with("email")));
        filled.write_record(&titles).unwrap();
        for (line, record) in reader.records().enumerate() {
            let number = format!("9400{line:08}");
            let record = record.unwrap();
            let cells = titles
                .iter()
                .zip(&record)
                .map(|(title, cell)| if title == "tracking_no" { &number } else { cell });
            filled.write_record(cells).unwrap();
        }
        let file = String::from_utf8(filled.into_inner().unwrap()).unwrap();
        assert_eq!(counts(&imported(&site, "shipments", &file).await), counted, "{file}");
        let first = file.lines().nth(1).unwrap().split(',').next().unwrap();
        let mistyped = file.replacen(first, &first.replacen('0', "7", 1), 1);
        assert!(errors(&import(&site, "shipments", &mistyped).await)[0].0.starts_with("/lines/2/"));
    }
}
