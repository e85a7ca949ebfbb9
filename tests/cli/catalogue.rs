//! Setting up a shop on the command line: its profile, and a drop with sizes and pictures.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use crate::orders::Shop;

// PNG files of one pixel.
const BLACK: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg==";
const WHITE: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg==";
const BERLIN: &str =
    r#"{"recipient":"Ann","phone":"+49301234567","line1":"Torstr.1","country":"DE"}"#;

fn with_pictures() -> Shop {
    let shop = Shop::start();
    for (name, png) in [("black.png", BLACK), ("white.png", WHITE)] {
        shop.write(name, &STANDARD.decode(png).expect("base64"));
    }
    shop
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

/// Checks that a line of the output has these words, whatever the spaces between them.
#[track_caller]
fn shows(printed: &str, words: &str) {
    let squeezed = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(printed.lines().any(|line| squeezed(line).contains(words)), "no {words} in\n{printed}");
}

#[test]
fn an_order_from_a_sale_with_size_variants_shows_the_right_shipping_cost_and_tax() {
    let shop = Shop::start();
    let create = "product create --name Runner --price 129.90 --sale-only --draft";
    shows(&shop.exits(64, create), "firstcome shop set currency=EUR");
    shop.exits(0, "shop set currency=EUR time_zone=Europe/Berlin --tax 19 --shipping DE=4.90");
    let runner = shop.field(create, "id");
    let size = format!("product create --parent {runner} --stock 10 --option");
    shop.exits(0, &format!("{size} Size=42 --sku RUN-42"));
    let large = shop.field(&format!("{size} Size=47 --price 139"), "id");
    shop.exits(64, &format!("{size} Size=43 --option Size=44"));
    shop.exits(64, &format!("{size} Size=43 --tax 7"));
    shows(
        &shop.exits(0, "product list"),
        "Runner 129.90EUR to 139.00EUR available (draft) (sale only) - 2",
    );
    let published = shop.exits(0, &format!("product update {runner} --draft false"));
    shows(&published, "Size: 42 RUN-42 129.90EUR available 10");
    shows(&published, &format!("{large} Size: 47 - 139.00EUR"));

    let create = format!("sale create --product {runner} --title Drop --variant");
    shows(&shop.exits(1, &format!("{create} RUN-41=1")), "has no variant RUN-41");
    let sale = shop.json(&format!("{create} RUN-42=6 --variant {large}=4"));
    let [small, large] = [0, 1].map(|at| text(&sale["variants"][at]["sale_id"]));
    let order = format!("order create --subject usr_{:026} --address {BERLIN} --sale", 1);
    let placed = shop.exits(0, &format!("{order} {small}"));
    shows(&placed, "total 134.80EUR");
    shows(&placed, "subtotal 129.90EUR, shipping 4.90EUR, included tax 21.52EUR");
    shop.exits(1, &format!("{order} {large}"));
    let orders = shop.exits(0, "order list --staff");
    shows(&orders, "129.90EUR 4.90EUR 21.52EUR Runner (Size: 42) x 1");
    let shown = shop.exits(0, &format!("sale show {}", text(&sale["id"])));
    shows(&shown, &format!("{small} Size: 42 RUN-42 129.90EUR open 5 1 0"));
    shows(&shown, &format!("{large} Size: 47 - 139.00EUR open 4 0 0"));
}

#[test]
fn a_sale_takes_the_currency_of_its_product_and_the_time_zone_of_the_shop() {
    let shop = Shop::start();
    let lamp = shop.field("product create --name Lamp --price 15000KRW --stock 5", "id");
    let create = format!("sale create --product {lamp} --title Drop --units 1 --allow-past");
    let local = format!("{create} --price 12000 --opens-at 2090-07-01T10:00");
    shows(&shop.exits(1, &local), "/opens_at");
    shop.exits(0, "shop set currency=EUR time_zone=Europe/Berlin");
    let sale = shop.json(&local);
    assert_eq!(sale["opens_at"], "2090-07-01T08:00:00.000Z");
    assert_eq!(sale["price"], json!({"amount": 12_000, "currency": "KRW"}));
    let update = format!("sale update {}", text(&sale["id"]));
    shows(&shop.exits(0, &format!("{update} --price 9000")), "price 9000KRW");
    shows(&shop.exits(64, &format!("{update} --price 90.50")), "KRW has no decimals");
    shows(
        &shop.exits(0, &format!("product update {lamp} --price 500 --price-applies-to product")),
        "price 500KRW",
    );
    for (time, what) in [("2026-03-29T02:30", "skips"), ("2026-10-25T02:30", "repeats")] {
        let asked = shop.exits(64, &format!("{create} --opens-at {time}"));
        for part in [what, &format!("{time}:00+01:00"), &format!("{time}:00+02:00")] {
            shows(&asked, part);
        }
    }
}

#[test]
fn product_pictures_keep_their_order_and_can_be_reused_by_id() {
    let shop = with_pictures();
    let create = "product create --name Lamp --price 1EUR --image black.png --alt Off --image";
    shop.exits(64, &format!("{create} white.png"));
    shop.write("notes.png", b"not a picture");
    shows(&shop.exits(1, &format!("{create} notes.png --alt On")), "notes.png");
    assert_eq!(shop.json("product list")["data"], json!([]));

    let lamp = shop.json(&format!("{create} white.png --alt On --tax 5.5 --sku L-1"));
    let off = &lamp["images"][0];
    let on = &lamp["images"][1];
    assert_eq!(json!([off["alt"], on["alt"], lamp["tax_basis_points"]]), json!(["Off", "On", 550]));
    let update = format!("product update {}", text(&lamp["id"]));
    assert_eq!(shop.json(&format!("{update} --name Light"))["images"], lamp["images"]);
    let swapped = shop.json(&format!("{update} --image {} --image black.png", text(&on["id"])));
    assert_eq!(swapped["images"], json!([on, off]));
    let bare = shop.json(&format!("{update} --no-images --tax= --sku="));
    let left = json!([bare["images"], bare["tax_basis_points"], bare["sku"]]);
    assert_eq!(left, json!([[], null, null]));
}

#[test]
fn shop_set_reads_the_logo_and_terms_from_files_and_keeps_every_version_of_the_terms() {
    let shop = with_pictures();
    shop.write("terms.md", "\u{feff}# Terms\r\n\r\nOne pair each.\r\n".as_bytes());
    let set = "shop set seller.email=hi@shop.example --logo black.png --terms terms.md";
    let shown = shop.exits(0, &format!("{set} --shipping de,AT=4.90EUR:200 --shipping *=19EUR"));
    for words in ["logo img_", "DE,AT 4.90EUR 200.00EUR", "* 19.00EUR -", "terms_version 1"] {
        shows(&shown, words);
    }
    let first = shop.exits(0, "shop get pages.terms");
    assert_eq!(first, "# Terms\n\nOne pair each.\n");
    shop.write("terms.md", b"Two pairs each.");
    shop.exits(0, "shop set --terms terms.md seller.phone=030-1234 shipping=null");
    assert_eq!(shop.exits(0, "shop terms 1"), first);
    assert_eq!(shop.exits(0, "shop terms 2"), "Two pairs each.\n");
    assert_eq!(shop.json("shop get seller.email"), "hi@shop.example");
    assert_eq!(shop.json("shop get shipping"), json!([]));

    let before = shop.json("shop get");
    for (exit, line) in [
        (64, "shop set"),
        (64, "shop get colour"),
        (64, "shop set seller=null seller.phone=1"),
        (64, "shop set pages.terms=null --terms terms.md"),
        (64, "shop set --shipping DE=4.90"),
        (74, "shop set name=Nordkick --privacy none.md"),
        (1, "shop set name=Nordkick seller.fax=1"),
        (1, "shop terms 3"),
    ] {
        shop.exits(exit, line);
    }
    assert_eq!(shop.json("shop get"), before);
}
