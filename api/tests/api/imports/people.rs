//! Tests imports of files saved by hand or by point-of-sale systems: quantities with decimals,
//! padded cells, prices that may exclude tax, and columns that the import ignores.

use serde_json::{Value, json};

use super::{counts, imported, notes, offers, shop_in};
use crate::back_office::{place, sale_at, step, text};
use crate::files::{errors, import};
use crate::site::Site;

const TILL: &str = "products?column=Price%20%5BShop%5D=price&column=In%20stock%20%5BShop%5D=stock";

/// Returns the column and the values of each note with this code.
fn noted(report: &Value, code: &str) -> Value {
    let notes = report["notes"].as_array().unwrap().iter().filter(|it| it["code"] == code);
    notes.map(|it| json!([it["column"], it["values"]])).collect()
}

fn till(stocks: [&str; 3], prices: [&str; 3]) -> String {
    let lines = [("Tee", "N"), ("Cap", "Y"), ("Bag", "Y")].into_iter().zip(prices).zip(stocks);
    let lines =
        lines.map(|(((name, flag), price), stock)| format!("{name};{flag};{price};{stock}\n"));
    format!(
        "Name;Available for sale [Shop];Price [Shop];In stock [Shop]\n{}",
        lines.collect::<String>()
    )
}

#[tokio::test]
async fn stock_with_three_decimals_is_imported_only_if_the_number_format_is_unambiguous() {
    let site = shop_in("EUR").await;
    let check = async |file: &str| import(&site, &format!("{TILL}&dry_run=true"), file).await;
    let points = ["10.00", "12.50", "9.50"];
    let commas = ["10,00", "12,50", "9,50"];
    let whole = ["10", "12", "9"];
    for (stocks, prices, units) in [
        (["5.000", "12.000", "0.000"], points, [5, 12, 0]),
        (["5,000", "12,000", "0,000"], commas, [5, 12, 0]),
        (["5.000", "12.000", "0.000"], whole, [5, 12, 0]),
        (["5.000", "1.200.000", "0"], whole, [5_000, 1_200_000, 0]),
        (["5", "12", "0"], points, [5, 12, 0]),
    ] {
        let report = check(&till(stocks, prices)).await.is(200);
        let read: Vec<_> =
            report["lines"].as_array().unwrap().iter().map(|it| &it["stock"]).collect();
        assert_eq!(json!(read), json!(units), "{stocks:?}");
        assert!(offers(&report)[0].ends_with("draft"), "{report}");
    }
    // A `Handle` column makes the import treat the file as a Shopify export.
    let file = "Handle,Name,Available for sale [Shop],Price [Shop],In stock [Shop]\ntee,Tee,N,10.00,5.000\ncap,Cap,Y,12.50,0.000\n";
    assert_eq!(offers(&check(file).await.is(200)), ["Tee 1000 5 draft", "Cap 1250 0 listed"]);
    for (stocks, prices) in [
        (["5.000", "12", "3"], whole),
        (["2.5", "12", "3"], points),
        (["5 or 6", "1", "3"], points),
    ] {
        let wrong = errors(&check(&till(stocks, prices)).await);
        assert!(wrong[0].0 == "/lines/2/stock" && wrong[0].1.contains(stocks[0]), "{wrong:?}");
    }
}

#[tokio::test]
async fn column_headers_padded_with_spaces_are_recognized() {
    let site = shop_in("EUR").await;
    let file = format!("name ,{:300},price,stock\nLamp ,{:300},49.00,3\n", "description", "Brass");
    let report = imported(&site, "products", &file).await;
    assert_eq!((&report["lines"][0]["stock"], &report["notes"]), (&json!(3), &json!([])));
}

#[tokio::test]
async fn an_import_warns_if_the_file_does_not_say_whether_prices_include_tax() {
    let site = shop_in("EUR").await;
    let woo = |price: &str| {
        format!(
            "ID,Type,SKU,Name,Published,Stock,Sale price,Regular price\n11,simple,MUG,Mug,1,5,,{price}\n"
        )
    };
    for (route, file, count) in [
        ("products", woo("20"), 1),
        (TILL, till(["1", "2", "3"], ["10", "12", "9"]), 1),
        ("products", "name,price,stock\nLamp,49.00,3\n".to_owned(), 0),
        // Our own export calls the stock `available`.
        ("products", "product_id,name,price,available\n,Vase,49.00,3\n".to_owned(), 0),
    ] {
        assert_eq!(
            noted(&imported(&site, route, &file).await, "tax_included").as_array().unwrap().len(),
            count,
            "{file}"
        );
    }
    let wrong = errors(&import(&site, "products", &woo("42.0168")).await);
    assert!(wrong[0].1.contains("tax"), "{wrong:?}");
}

#[tokio::test]
async fn a_dry_run_lists_the_distinct_values_of_an_ignored_column_unless_it_is_free_text() {
    let site = shop_in("EUR").await;
    let lines =
        (0..8).map(|at| format!("Item {at},10,1,{},Note {at}\n", ["Shelf", "Rental"][at % 2]));
    let file =
        format!("Name,Price [Shop],In stock [Shop],Kind,Remark\n{}", lines.collect::<String>());
    let report = import(&site, &format!("{TILL}&dry_run=true"), &file).await.is(200);
    assert_eq!(noted(&report, "unread_values"), json!([["Kind", ["Shelf", "Rental"]]]));
    assert_eq!(noted(&imported(&site, TILL, &file).await, "unread_values"), json!([]));
}

#[tokio::test]
async fn a_shipment_import_reports_unmapped_columns_whose_values_differ_between_rows() {
    let site = Site::start().await;
    let sale = sale_at(&site, "Lamp", 1000).await;
    let mut numbers = Vec::new();
    for user in 1..=3 {
        let order = place(&site, &site.customer(user), &[(&sale, 1)]).await;
        numbers
            .push(text(&step(&site, &order, "settlements", json!({})).await, "number").to_owned());
    }
    let file = format!(
        "Reference,Tracking number,Service,Direction,Depot\n{},00340000000000000011,Ground,Outbound,Nord\n\
         {},00340000000000000022,Ground,Inbound,Nord\n{},00340000000000000033,Return label,Outbound,Nord\n\
         SO1042,00340000000000000044,Ground,Outbound,Nord\n#EU1001,00340000000000000055,Ground,Outbound,Nord\n",
        numbers[0], numbers[1], numbers[2],
    );
    let checked = import(&site, "shipments?dry_run=true", &file).await.is(200);
    assert_eq!(noted(&checked, "unread_values")[2], json!(["Depot", ["Nord"]]));
    let done = imported(&site, "shipments", &file).await;
    let differing =
        json!([["Service", ["Ground", "Return label"]], ["Direction", ["Outbound", "Inbound"]]]);
    assert_eq!(noted(&done, "unread_values"), differing);
    assert_eq!((counts(&done), notes(&done).len()), ([2, 0, 3], 2), "{done}");
}
