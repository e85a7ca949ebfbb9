//! An import never puts a product on sale or ships an order based on a guess.

use serde_json::json;

use super::{notes, offers, shop_in};
use crate::back_office::{place, sale_at, step, text};
use crate::files::{errors, import};

#[tokio::test]
async fn unambiguous_columns_are_imported_and_total_rows_are_skipped() {
    let site = shop_in("EUR").await;
    let both = ["Vase 900 3 listed", "Jug 400 7 listed"];
    for (file, expected) in [
        ("name,price,stock\nVase,9,3\nJug,4,7\nGrand total:,13,10", &both[..]),
        ("name,price,stock\n합계,,10\nVase,9,3\nJug,4,7", &both),
        ("name,price,stock\nVase,9,3\nSubtotal,9,3\nJug,4,7\nSubtotal,4,7\nSumme,55,10", &both),
        ("name,price,stock\nVase,9,3\nTotal Recall,4,3", &[both[0], "Total Recall 400 3 listed"]),
        ("Item,Unit price,Selling price,Qty\nVase,2,9,3", &both[..1]),
        ("Name,Cost price,Price,Retail price,Stock\nVase,2,9,11,3", &both[..1]),
        ("Name,Price,Sale price,Stock\nVase,9,,3\nJug,4,4.00,7", &both),
        ("name,price,stock,Published,Publisher\nVase,9,3,2019,Ink", &both[..1]),
        ("name,price,stock,Publisher\nVase,9,3,Ink", &both[..1]),
        (
            "name,price,stock,Active,Visibility\nVase,9,3,yes,public\nJug,4,7,yes,hidden",
            &[both[0], "Jug 400 7 draft"],
        ),
        ("name,price,stock,Archived\nJug,4,7,Y", &["Jug 400 7 draft"]),
        (
            "name,price,stock,options,published\nJug,4,7,Size: S,yes\nJug,5,1,Size: L,no",
            &["Jug (Size: S) 400 7 listed", "Jug (Size: L) 500 1 discontinued"],
        ),
        (
            "Name,Type,Regular price,Qty,Categories,Draft\nVase,Bundle,9,3,Home,no\nJug,Glass,4,7,Home,yes",
            &[both[0], "Jug 400 7 draft"],
        ),
        (
            "Type,Name,Published,Visibility in catalog,Stock,Regular price\nsimple,Jug,1,search,7,4",
            &["Jug 400 7 draft"],
        ),
    ] {
        assert_eq!(
            offers(&import(&site, "products?dry_run=true", file).await.is(200)),
            expected,
            "{file}"
        );
    }
    let file = "name,price,stock,option name,option value\nJug,4,7,Kind,\"Red, white\"\nJug,4,7,Kind,\"1,5 l\"";
    assert_eq!(notes(&import(&site, "products", file).await.is(200)), ["option_list [2]"]);
}

#[tokio::test]
async fn ambiguous_cells_are_refused_with_their_line_and_cause() {
    let site = shop_in("EUR").await;
    for (file, at, cause) in [
        ("name,price,stock\nVase,9,3\nJug,4,7\nTotal,55,2", "4/name", "row of sums"),
        ("name,price,stock\nVase,9,3\nJug,4,7\nCup,1,1\nYhteensä,14,11", "5/name", "row of sums"),
        (
            "Name,Price,Sale price,Stock\nVase,9,,3\nJug,4,3,7",
            "3/price",
            "\"Price\" and \"Sale price\"",
        ),
        ("Name,Unit price,Retail price,Stock\nVase,2,9,3", "2/price", "--column"),
        ("Name,Price,Quantity,Available\nVase,9,5,3", "2/stock", "\"Quantity\" and \"Available\""),
        ("name,price,stock,published\nVase,9,3,soon", "2/published", "true or false"),
        (
            "name,price,stock,option name,option value\nJug,4,7,Size,\"S, M, XL\"",
            "2/option1_value",
            "is a list",
        ),
        ("name,price,stock,options\nJug,4,7,\"Size: 41,42,43\"", "2/options", "a value for each"),
    ] {
        let wrong = errors(&import(&site, "products", file).await);
        assert!(
            wrong[0].0 == format!("/lines/{at}") && wrong[0].1.contains(cause),
            "{file}: {wrong:?}"
        );
    }
}

#[tokio::test]
async fn a_date_in_the_tracking_number_column_is_refused() {
    let site = shop_in("EUR").await;
    let order = place(&site, &site.customer(1), &[(&sale_at(&site, "Lamp", 1000).await, 1)]).await;
    step(&site, &order, "settlements", json!({})).await;
    for date in [
        "2027-02-03",
        "03.02.2027",
        "2/3/27",
        "3-Feb",
        "3 Feb 2027",
        "20270203",
        "2027-02-03T09:30:00",
        "9:30",
        "2월 3일",
    ] {
        let file = format!("order_id,tracking_no\n{},{date}", text(&order, "id"));
        assert!(
            errors(&import(&site, "shipments", &file).await)[0].1.contains("is a date"),
            "{date}"
        );
    }
}
