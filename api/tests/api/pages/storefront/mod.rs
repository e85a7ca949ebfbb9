//! The storefront of a shop with sizes, shipping fees, tax and a profile.

mod binding;
mod cart;
mod click;
mod code;
mod detours;
mod draw;
mod links;
mod look;
mod next_step;
mod profile;
mod reminders;
mod shipping;
mod sizes;
mod stale;

use serde_json::{Value, json};

use super::orders::{edit, shop, staff};
use crate::site::Site;

const BERLIN: [(&str, &str); 6] = [
    ("recipient", "Ann"),
    ("phone", "030-1234567"),
    ("line1", "Torstr. 1"),
    ("postcode", "10119"),
    ("city", "Berlin"),
    ("country", "DE"),
];

const VIENNA: [(&str, &str); 6] = [
    ("recipient", "Ann"),
    ("phone", "030-1234567"),
    ("line1", "Ring 1"),
    ("postcode", "1010"),
    ("city", "Wien"),
    ("country", "AT"),
];

fn eur(amount: i64) -> Value {
    json!({ "amount": amount, "currency": "EUR" })
}

fn id(object: &Value) -> &str {
    object["id"].as_str().unwrap()
}

async fn set_profile(site: &Site, change: Value) {
    edit(site, "/v1/admin/shop", change).await;
}

/// A shop in Berlin that ships to Germany and Austria.
async fn nordkick() -> Site {
    let site = shop().await;
    let profile = json!({
        "name": "Nord & <Kick>", "url": "https://shop.example", "time_zone": "Europe/Berlin",
        "country": "DE", "tax_basis_points": 1900,
        "seller": { "legal_name": "Nordkick GmbH", "address": "Lagerweg 2\n20095 Hamburg" },
        "shipping": [
            { "countries": ["DE"], "fee": eur(490), "free_from": eur(20_000) },
            { "countries": ["AT"], "fee": eur(990) },
        ],
    });
    set_profile(&site, profile).await;
    site
}

/// A product for 100 euros that needs a parcel.
async fn runner(site: &Site, stock: u64, mut more: Value) -> Value {
    (more["price"], more["no_shipping"]) = (eur(10_000), false.into());
    site.product_of("Runner", stock, &more).await
}

/// A product with one pair each of sizes 41 and 42, and two of 43, which costs 120 euros.
async fn runner_in_sizes(site: &Site, more: Value) -> (Value, Vec<Value>) {
    let parent = runner(site, 0, more).await;
    let mut sizes = Vec::new();
    for (label, stock, price) in [("41", 1, 10_000), ("42", 1, 10_000), ("43", 2, 12_000)] {
        let variant = json!({
            "parent_id": parent["id"], "options": { "Size": label }, "stock": stock, "price": eur(price),
        });
        sizes.push(staff(site, "/products", variant).await);
    }
    (parent, sizes)
}

async fn save_address(site: &Site, user: u128, country: &str) {
    let address = json!({ "recipient": "Ann", "phone": "030-1234567", "line1": "Ring 1", "country": country });
    site.post("/v1/me/addresses").token(&site.customer(user)).json(&address).send().await.is(201);
}
