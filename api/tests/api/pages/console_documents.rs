//! Receipts, packing slips, the search box and the summary of a month.

use super::catalogue::*;
use super::orders::edit;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_receipt_still_shows_the_amounts_originally_paid_after_a_refund() {
    let site = shop().await;
    edit(&site, "/v1/admin/shop", json!({ "shipping": [{ "countries": ["*"], "fee": eur(490) }] }))
        .await;
    let lamp = product(&site, "Lamp", 5, json!({ "tax_basis_points": 2_500 })).await;
    let order =
        place(&site, &site.customer(1), &[(&sale_of(&site, &lamp, json!({})).await, 2)]).await;
    step(&site, &order, "transfers", json!({ "amount": 3_000 })).await;
    step(&site, &order, "waivers", json!({})).await;
    let mut buyer = Browser::of_customer(&site, 1);
    for refund in [json!({ "amount": 100 }), json!({})] {
        step(&site, &order, "refunds", refund).await;
        buyer.open(&path(&order, "/orders", "/receipt")).await;
        // In order: items, shipping, total, the waived shortfall, the amount paid, and the tax it
        // includes.
        for amount in ["€25.80", "€4.90", "€30.70", "€0.70", "€30.00", "€6.00"] {
            buyer.shows(amount);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_receipt_does_not_list_an_overpayment_as_a_refund() {
    let site = shop().await;
    let sale = sale_of(&site, &product(&site, "Lamp", 5, json!({})).await, json!({})).await;
    let order = paid(&site, 1, &[(&sale, 1)]).await;
    step(&site, &order, "transfers", json!({ "amount": 777 })).await;
    let mut buyer = Browser::of_customer(&site, 1);
    buyer.open(&path(&order, "/orders", "")).await;
    buyer.shows("€7.77");
    buyer.open(&path(&order, "/orders", "/receipt")).await;
    buyer.lacks("€7.77");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_can_search_orders_print_packing_slips_and_see_monthly_totals() {
    let site = shop().await;
    let lamp = product(&site, "Lamp <b>", 5, json!({ "tax_basis_points": 2_500 })).await;
    let sale = sale_of(&site, &lamp, json!({})).await;
    let order = paid(&site, 1, &[(&sale, 2)]).await;
    let unpaid = place(&site, &site.customer(2), &[(&sale, 1)]).await;
    let mut admin = staff(&site, Role::Admin);
    admin.open(&format!("/console/orders?q=Order+{}+thanks", text(&order, "number"))).await;
    assert_eq!(admin.path, path(&order, "/console/orders", ""));
    admin.open("/console/orders?q=kim").await;
    admin.shows("2 orders were searched");

    admin.open("/console").await;
    admin.submit("/console/batches", &[]).await;
    for shown in [text(&order, "number"), "Road 1", "Lamp &lt;b&gt;"] {
        admin.shows(shown);
    }
    admin.lacks(text(&unpaid, "number"));
    admin.lacks("€");

    admin.open(&format!("/console/month?month={}", &text(&order, "paid_at")[..7])).await;
    for shown in ["25%", "€20.64", "€5.16", "€25.80"] {
        admin.shows(shown);
    }
}
