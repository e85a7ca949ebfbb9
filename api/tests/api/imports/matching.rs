//! How import lines are matched to existing products, and what they may change.

use serde_json::json;

use super::{catalogue, counts, imported, notes, patch, shop_in};
use crate::files::{errors, import};
use crate::site::Site;

/// Story: a file was imported again with a typo fixed, which doubled the stock.
#[tokio::test]
async fn changing_a_product_matched_only_by_name_requires_the_same_name_query_parameter() {
    let site = Site::start().await;
    let first = "name,price,stock,description\nVase,9EUR,4,bleu\nJug,5EUR,2,\n";
    let mended = first.replace("4,bleu", "6,blue");
    let id = imported(&site, "products", first).await["lines"][0]["id"].clone();
    assert_eq!(id, "prd_275H4V0MT4GHGRJE7DD4097AY9", "the id that release 0.1.0 gives this line");

    let wrong = errors(&import(&site, "products", &mended.replace("Vase", "VASE")).await);
    let [(pointer, detail)] = &wrong[..] else { panic!("{wrong:?}") };
    assert_eq!(pointer, "/lines/2/name");
    assert!(detail.contains(id.as_str().unwrap()) && detail.contains("description"), "{detail}");

    for (file, description) in [(&*mended, "blue"), (first, "bleu"), (&mended, "blue")] {
        let done = imported(&site, "products?same_name=update", file).await;
        let line = json!({
            "line": 2, "action": "update", "id": id, "name": "Vase", "changed": ["description"],
            "price": { "amount": 900, "currency": "EUR" }, "stock": 4, "visibility": "listed",
        });
        assert_eq!((counts(&done), &done["lines"]), ([1, 1, 0], &json!([line])));
        let products = catalogue(&site, "name,available,description").await;
        assert_eq!(products, ["Jug|2|".to_owned(), format!("Vase|4|{description}")]);
    }
    for (file, note) in [(&*mended, "stock_ignored [2]"), (first, "edited_since [2]")] {
        let again = imported(&site, "products", file).await;
        assert_eq!((counts(&again), notes(&again)), ([0, 2, 0], vec![note.to_owned()]));
    }
    let pasted = "name,price,stock\nTea\u{a0}pot,1EUR,1\n";
    imported(&site, "products", &pasted.replace('\u{a0}', " ")).await;
    assert_eq!(counts(&imported(&site, "products", pasted).await), [0, 1, 0]);
    let other = first.replace("5EUR", "7EUR");
    for expected in [[1, 1, 0], [0, 2, 0]] {
        assert_eq!(counts(&imported(&site, "products?same_name=create", &other).await), expected);
    }
    let third = import(&site, "products?same_name=update", &first.replace("5EUR", "8EUR")).await;
    assert!(errors(&third)[0].1.starts_with("2 products are called \"Jug\""));
}

#[tokio::test]
async fn a_row_with_a_known_sku_or_id_updates_that_product_from_its_non_empty_cells_only() {
    let site = shop_in("KRW").await;
    let file = "상품명,판매가(원),재고 수량,상품코드,상품 설명,반품 가능,비고,비고\n\
                찻잔,\"9,000\",\"1,200\",T-1,백자,X,a,b\n접시,4000,3,T-2,,O,,\n";
    let done = imported(&site, "products", file).await;
    assert_eq!(done["ignored_columns"], json!(["비고"]));
    let plate = done["lines"][1]["id"].as_str().unwrap();

    let done = imported(&site, "products", "SKU,Price,Stock,Description\nT-1,9500,7,\n").await;
    assert_eq!(done["lines"][0]["changed"], json!(["price"]));
    assert_eq!(notes(&done), ["stock_ignored [2]", "empty_cell [2]"]);
    let file = format!("product_id,name,status\n{},큰 접시,discontinued\n", plate.to_lowercase());
    let done = imported(&site, "products", &file).await;
    assert_eq!(done["lines"][0]["changed"], json!(["name", "status"]));
    assert_eq!(
        catalogue(&site, "name,price,available,description,returnable,status").await,
        ["찻잔|9500KRW|1200|백자|false|available", "큰 접시|4000KRW|3||true|discontinued"]
    );

    for (file, pointer, detail) in [
        ("sku,price\nT-1,9EUR", "/lines/2/price", "must be in KRW"),
        ("sku,price\nT-9,900", "/lines/2/name", "no product has this ID or SKU"),
        ("sku,price\nT-1,900\nT-1,800", "/lines/3", "same product as in line 2"),
        (&format!("product_id,sku\n{plate},T-1"), "/lines/2/sku", "SKU of another product"),
        ("sku,price\n8.80123E+12,900", "/lines/2/sku", "format the column as text"),
        ("sku,price,currency\nT-1,9USD,KRW", "/lines/2/price", "currency column says KRW"),
        ("name,Price ($),stock\nCup,9,1", "/lines/2/price", "currency"),
        ("sku,darft\nT-1,true", "/lines/1", "did you mean draft?"),
        ("name,price\nCup,900", "/lines/1/stock", "missing"),
        ("parent,options,stock,sku\nT-1,Size: S,1,", "/lines/2/options", "units of its own"),
        ("parent,options,stock,sku\nT-7,Size: S,1,", "/lines/2/parent_id", "no product"),
    ] {
        let wrong = errors(&import(&site, "products", file).await);
        assert!(wrong[0].0 == pointer && wrong[0].1.contains(detail), "{file}: {wrong:?}");
    }
}

#[tokio::test]
async fn concurrent_imports_of_the_same_file_create_each_variant_once() {
    let site = Site::start().await;
    let line = |size| format!("Boot,80,EUR,{size},Size: {size},B{size}\n");
    let sizes: String = (38..41).map(line).collect();
    let file = format!("name,price,currency,stock,options,sku\n{sizes}Lace,2,EUR,9,,\n");
    let other = site.post("/v1/admin/imports/products").token(&site.admin());
    let other = other.raw("text/csv", file.clone().into_bytes()).send();
    let both = tokio::join!(import(&site, "products", &file), other);
    for reply in <[_; 2]>::from(both) {
        assert_eq!(reply.is(200)["refused"], json!([]));
    }
    let columns = "name,options,price,available";
    let mut expected = vec![
        "Boot|Size: 38|80.00EUR|38",
        "Boot|Size: 39|80.00EUR|39",
        "Boot|Size: 40|80.00EUR|40",
        "Boot||80.00EUR|0",
        "Lace||2.00EUR|9",
    ];
    assert_eq!(catalogue(&site, columns).await, expected);

    // A variant follows its parent's price unless a line gives it one.
    let products = catalogue(&site, "parent_id").await;
    patch(&site, &format!("products/{}", products[4]), json!({ "sku": "B" })).await;
    let file = "sku,price,parent,options,stock\nB38,80EUR\nB41,,B,Size=41,5\nB,90EUR\n";
    assert_eq!(counts(&imported(&site, "products", file).await), [3, 0, 0]);
    assert_eq!(counts(&imported(&site, "products", file).await), [0, 3, 0]);
    expected.splice(
        1..4,
        [
            "Boot|Size: 39|90.00EUR|39",
            "Boot|Size: 40|90.00EUR|40",
            "Boot|Size: 41|90.00EUR|5",
            "Boot||90.00EUR|0",
        ],
    );
    assert_eq!(catalogue(&site, columns).await, expected);
}

#[tokio::test]
async fn an_unparsable_stock_cell_is_an_error_for_a_new_product_and_ignored_for_an_existing_one() {
    let site = shop_in("EUR").await;
    let export =
        "ID,Type,SKU,Name,Published,Stock,Sale price,Regular price\n1,simple,LIN,Linen,1,1.5,,14\n";
    for (file, price) in [(export, "14.00"), ("sku,name,price,stock\nLIN,Linen,15,lots\n", "15.00")]
    {
        let wrong = errors(
            &import(&site, "products", &file.replace("Linen", "Wool").replace("LIN", "WOO")).await,
        );
        assert_eq!(wrong[0].0, "/lines/2/stock", "{wrong:?}");
        imported(&site, "products", "sku,name,price,stock\nLIN,Linen,12,3\n").await;
        let done = imported(&site, "products", file).await;
        assert_eq!(notes(&done), ["stock_ignored [2]"]);
        assert_eq!(catalogue(&site, "price,available").await, [format!("{price}EUR|3")]);
    }
}
