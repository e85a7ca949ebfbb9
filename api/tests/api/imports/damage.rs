//! Tests imports of files that are easy to misread: unquoted commas, currency symbols, and SKUs
//! that have lost their leading zeros.

use super::{catalogue, counts, imported, shop_in};
use crate::files::{errors, export, import};

#[tokio::test]
async fn a_csv_cell_that_contains_a_comma_is_refused_if_unquoted_and_accepted_if_quoted() {
    let site = shop_in("EUR").await;
    let cut = "name,price,stock,description,sku\nMug,12,5,Blue, large,\n";
    assert_eq!(errors(&import(&site, "products", cut).await)[0].0, "/lines/2");
    let quoted = "name,price,stock,description\nBoot,150,5,\"Leather\nSizes: 38, 40, 42\"\n";
    assert_eq!(counts(&imported(&site, "products", quoted).await), [1, 0, 0]);
}

#[tokio::test]
async fn the_currency_of_a_price_is_read_from_its_symbol_or_its_column_header() {
    let site = shop_in("EUR").await;
    imported(&site, "products", "Type,Name,Regular price,Stock\nsimple,Sofa,1.500 €,2\n").await;
    imported(&site, "products", "Name,Price (CAD),Stock\nCap,12.50,1\n").await;
    assert_eq!(catalogue(&site, "name,price").await, ["Cap|12.50CAD", "Sofa|1500.00EUR"]);
}

#[tokio::test]
async fn reimporting_an_export_whose_skus_lost_their_leading_zeros_changes_nothing() {
    let site = shop_in("EUR").await;
    imported(&site, "products", "name,price,stock,sku\nMug,12,5,00123\n").await;
    let file = export(&site, "products", &site.operator()).await.join("\n");
    let saved = file.replace(",00123,", ",123,");
    assert_ne!(saved, file);
    assert_eq!(counts(&imported(&site, "products", &saved).await), [0, 1, 0]);
}
