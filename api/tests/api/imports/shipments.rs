//! Tests importing shipments from a courier's spreadsheet.

use serde_json::json;

use super::{counts, imported, notes};
use crate::back_office::{place, sale_at, step, text};
use crate::files::{errors, export, import};
use crate::site::Site;

#[tokio::test]
async fn importing_a_couriers_file_marks_only_orders_with_a_tracking_number_as_shipped() {
    let site = Site::start().await;
    let sale = sale_at(&site, "Lamp", 1000).await;
    let mut orders = Vec::new();
    for user in 1..=3 {
        let order = place(&site, &site.customer(user), &[(&sale, 1)]).await;
        step(&site, &order, "settlements", json!({})).await;
        orders.push(order);
    }
    let first = text(&orders[0], "number");
    let third = text(&orders[2], "number");
    let second = text(&orders[1], "id").to_lowercase();
    let sheet = |number: &str| {
        format!(
            "오늘 발송분\n주문번호,받는 분,택배사,운송장 번호\n{first},김,한진택배,{number}\n\
             {second},이,우체국,\"=\"\"0550123\"\"\"\n{third},박,한진택배,\n합계,3,,-\n"
        )
    };
    for (number, cause) in [("5.3901E+11", "as text"), ("미정", "not a tracking number")] {
        let wrong = errors(&import(&site, "shipments", &sheet(number)).await);
        assert!(wrong[0].0 == "/lines/3/tracking_no" && wrong[0].1.contains(cause), "{wrong:?}");
    }
    let done = imported(&site, "shipments", &sheet("539012345678.0")).await;
    assert_eq!((counts(&done), notes(&done)), ([2, 0, 2], vec!["no_tracking_no [5,6]".to_owned()]));
    assert_eq!(done["ignored_columns"], json!(["받는 분"]));
    let exported = export(&site, "orders", &site.operator()).await;
    assert!(exported[1].contains(",539012345678,") && exported[1].contains(",한진택배,"));
    assert!(exported[2].contains(",0550123,") && exported[3].contains(",paid,"), "{exported:?}");
    assert_eq!(counts(&imported(&site, "shipments", &exported.join("\r\n")).await), [0, 2, 1]);

    let done = imported(&site, "shipments", &sheet("539012345679")).await;
    let line = &done["lines"][0];
    assert_eq!((&line["action"], &line["changed"]), (&json!("correct"), &json!(["tracking_no"])));
}

/// Returns the numbers of 40 paid orders.
async fn forty_orders(site: &Site) -> Vec<String> {
    let cap = site.product_of("Cap", 40, &json!({ "no_shipping": false })).await;
    let sale = site.sale_of(&cap, json!({ "units": 40 })).await;
    let mut numbers = Vec::new();
    for user in 1..=40 {
        let order = place(site, &site.customer(user), &[(&sale, 1)]).await;
        step(site, &order, "settlements", json!({})).await;
        numbers.push(text(&order, "number").to_owned());
    }
    numbers
}

#[tokio::test]
async fn an_unknown_order_number_is_skipped_unless_it_looks_like_a_typo_of_an_existing_one() {
    let site = Site::start().await;
    let ours = forty_orders(&site).await;
    let file = |references: &[String]| {
        let lines = references.iter().enumerate().map(|(at, it)| format!("{it},JJD0{at:05}"));
        format!("order_number,tracking_number\n{}", lines.collect::<Vec<_>>().join("\n"))
    };
    let mut references =
        vec![ours[0].clone(), format!("{}-1", ours[1]), format!("Order #{}", ours[2])];
    for prefix in ["1", "#1", "A"] {
        references.extend((1..100).map(|n| format!("{prefix}{n:05}")));
    }
    references.push(format!("WEB{}X", ours[3]));
    assert_eq!(counts(&imported(&site, "shipments", &file(&references)).await), [3, 0, 298]);

    let mistyped = [ours[4].clone(), format!("H{}", &ours[5][1..])];
    let wrong = errors(&import(&site, "shipments", &file(&mistyped)).await);
    assert!(wrong[0].0 == "/lines/3/order_id" && wrong[0].1.ends_with("meant?"), "{wrong:?}");
}

#[tokio::test]
async fn the_import_report_lists_every_distinct_value_of_a_status_column() {
    let site = Site::start().await;
    let ours = forty_orders(&site).await;
    let lines = ours.iter().enumerate().map(|(at, it)| format!("{it},JJD0{at:05},Stage {at}"));
    let file =
        format!("order_number,tracking_number,status\n{}", lines.collect::<Vec<_>>().join("\n"));
    let done = imported(&site, "shipments", &file).await;
    assert_eq!(done["notes"][0]["values"].as_array().unwrap().len(), 40, "{done}");
}
