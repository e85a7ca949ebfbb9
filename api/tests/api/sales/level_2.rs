//! Tests that a shop at feature level 2 refuses the sale features of level 3.

use crate::scenario::*;

#[tokio::test]
async fn sale_features_of_level_3_are_refused_at_feature_level_2() {
    let shop = Shop::at(Level::SECOND).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let sale = shop.draw(&lamp, 1).await;
    let entry = ann.join(&sale, 2).await;
    let order = ann.buy(&[line_of(&lamp, 2)]).await;
    let message = json!({ "to": "all", "subject": "Late", "text": "Sorry." });
    let exchange = json!({ "from": lamp["id"], "to": lamp["id"], "quantity": 1 });
    let lower = json!({ "quantity": 1 });
    for reply in [
        shop.act(SALES, &sale, "/messages", message.clone()).await,
        shop.act(PRODUCTS, &lamp, "/messages", message).await,
        shop.act(SALES, &sale, "/cancellations", json!({ "reason": "No stock." })).await,
        shop.act(SALES, &sale, "/access-code-revocations", json!({ "codes": ["A"] })).await,
        shop.act(SALES, &sale, "/variants", json!({ "product_id": lamp["id"], "units": 1 })).await,
        shop.act(ORDERS, &order, "/exchanges", exchange).await,
        shop.act(ORDERS, &order, "/cancellations", json!({ "restock": false })).await,
        ann.act(&order, "/returns", json!({ "lines": [line_of(&lamp, 1)] })).await,
        ann.send("PATCH", &path(&entry, "/v1/waitlist-entries", ""), lower).await,
        shop.patch(PRODUCTS, &lamp, json!({ "cancel_until": shop.site.instant(0) })).await,
        shop.set(json!({ "line_mails": true })).await,
        shop.act("/v1/admin/waitlist-entries", &entry, "/removals", json!({ "reason": "A bot." }))
            .await,
        shop.site.get(&path(&sale, "/v1/sales", "/draw/outcome")).send().await,
        shop.site
            .get(&path(&sale, SALES, "/waitlist-entries"))
            .token(&shop.site.admin())
            .send()
            .await,
        shop.site.get("/v1/admin/messages/msg_1").token(&shop.site.admin()).send().await,
    ] {
        assert_eq!(reply.is_problem(409, "feature_unavailable")["level"], 3);
    }
    let later = json!({ "opens_at": shop.site.instant(2 * HOUR_MS) });
    shop.patch(SALES, &sale, later.clone()).await.is_problem(409, "sale_open");
    ann.mails().await;
    let slip = json!({ "price": won(1), "ships_from": "2099-06-01" });
    shop.patch(PRODUCTS, &lamp, slip).await.is(200);

    shop.send("POST", "/v1/cluster/upgrade/finalizations", &shop.site.admin(), &json!({})).await;
    shop.patch(PRODUCTS, &lamp, json!({ "price": won(2) })).await.is(200);
    has(&shop.sale(&sale).await, &json!({ "follows_product": false, "price": won(15_000) }));
    let settings = json!({ "line_mails": false, "limit_by": ["account"] });
    has(&shop.get("/v1/admin/settings").await, &settings);
    assert!(shop.get("/v1/admin/checklist").await.to_string().contains("ann+1@"));
    ann.has_no_mail().await;
    shop.patch(SALES, &sale, later).await.is(200);
    ann.mail().await.says(&["Drop is postponed to"]);
}
