//! Withdrawal from the contract, in each state that an order can be in.

use crate::order_life::mixed_lines::listed;
use crate::scenario::*;

/// Starts a shop that lets buyers withdraw from their orders.
async fn offering() -> Shop {
    let shop = Shop::start().await;
    shop.set_profile(json!({ "withdrawal": true, "url": "https://shop.example" })).await;
    shop
}

impl Person<'_> {
    /// Withdraws from all of an order, and returns the effect and the one mail that follows.
    async fn withdraw(&self, order: &Value) -> (Value, Mail) {
        self.mails().await;
        let mut statement =
            self.act(order, "/withdrawals", json!({ "name": "Ann <Lee>" })).await.is(201);
        assert!(statement["object"] == "withdrawal" && statement["received_at"].is_string());
        let mail =
            self.mail().await.says(&["I, Ann <Lee>, withdraw", "We received this statement on"]);
        (statement["effect"].take(), mail)
    }
}

/// Accepts or rejects the open withdrawal of `order` as staff, according to `body`.
async fn decide(shop: &Shop, order: &Value, body: Value) -> Reply {
    shop.act(ORDERS, order, "/withdrawal-decisions", body).await
}

#[tokio::test]
async fn a_withdrawal_takes_effect_immediately_if_it_needs_no_staff_decision() {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({ "cancel_until": shop.site.instant(-1) })).await;
    let two = [line_of(&lamp, 2)];
    let unpaid = ann.order(&two).await;
    let paid = ann.buy(&two).await;
    ann.mail().await.says(&["https://shop.example/withdrawal"]);
    let shipped = ann.buy(&two).await;
    for step in ["/shipments", "/deliveries"] {
        shop.act(ORDERS, &shipped, step, json!({})).await.is(201);
    }
    assert_eq!(ann.act(&shipped, "/receptions", json!({})).await.is(201)["status"], "delivered");

    for (order, effect, status, back) in [
        (&unpaid, "canceled", "canceled", 0),
        (&paid, "refunded", "canceled", 30_000),
        (&shipped, "return_requested", "return_requested", 0),
    ] {
        let (found, mail) = ann.withdraw(order).await;
        mail.says(&["2 x Lamp"]);
        assert_eq!((found, refunded(&shop, order).await), (json!(effect), back));
        let statements = json!([{ "effect": effect, "name": "Ann <Lee>" }]);
        has(
            &ann.get("/v1/orders", order).await,
            &json!({ "status": status, "withdrawals": statements }),
        );
    }
    has(&shop.stock(&lamp).await, &json!({ "available": 8 }));
    ann.act(&paid, "/withdrawals", json!({ "name": "Ann" }))
        .await
        .is_problem(409, "nothing_to_withdraw");
    let events = shop.get("/v1/admin/events?limit=100").await.to_string();
    assert_eq!((events.matches("order.withdrawn").count(), events.contains("Ann")), (3, false));
}

#[tokio::test]
async fn a_withdrawal_needs_a_staff_decision_if_it_is_late_or_the_order_is_packed_or_non_returnable()
 {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let custom = shop.lamp(json!({ "returnable": false })).await;
    let one = [line_of(&lamp, 1)];
    let old = ann.buy(&one).await;
    let labeled = ann.buy(&one).await;
    let gone = ann.buy(&one).await;
    for step in ["/shipments", "/deliveries"] {
        shop.act(ORDERS, &old, step, json!({})).await.is(201);
    }
    shop.table("parcels?reason=courier").await;
    advance(&shop.site, 18 * DAY).await;
    has_status(&shop, &old, "confirmed").await;
    let made = ann.buy(&[line_of(&custom, 1)]).await;
    decide(&shop, &made, json!({ "accept": true })).await.is_problem(409, "wrong_status");
    for order in [&old, &labeled, &gone, &made] {
        let (effect, mail) = ann.withdraw(order).await;
        mail.says(&["write to you about the next steps"]);
        assert_eq!(effect, "with_staff");
    }
    assert_eq!(listed(&shop, "attention=withdrawal").await.len(), 4);
    shop.act(ORDERS, &made, "/shipments", json!({})).await.is_problem(409, "withdrawal_open");
    assert_eq!(shop.table("parcels?reason=courier").await, json!([]));

    is_invalid(&decide(&shop, &made, json!({ "accept": false })).await, "/reason", "required");
    let rejection = json!({ "accept": false, "reason": "It is made to measure." });
    decide(&shop, &made, rejection).await.is(201);
    ann.mail().await.says(&["the right of withdrawal does not apply", "It is made to measure."]);
    shop.act(ORDERS, &made, "/shipments", json!({})).await.is(201);
    for (order, shipped, status) in [
        (&old, false, "return_requested"),
        (&labeled, false, "canceled"),
        (&gone, true, "return_requested"),
    ] {
        ann.mails().await;
        assert_eq!(
            decide(&shop, order, json!({ "accept": true, "shipped": shipped })).await.is(201)["status"],
            status
        );
        ann.mail().await;
    }
    shop.act(ORDERS, &old, "/return-receipts", json!({ "restock": true })).await.is(201);
    assert_eq!((refunded(&shop, &old).await, refunded(&shop, &labeled).await), (15_000, 15_000));
    assert!(listed(&shop, "attention=withdrawal").await.is_empty());
}

#[tokio::test]
async fn an_order_keeps_its_right_of_withdrawal_after_the_shop_turns_the_setting_off() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bo = shop.person("bo").await;
    let lamp = shop.lamp(json!({})).await;
    let before = ann.buy(&[line_of(&lamp, 1)]).await;
    shop.set_profile(json!({ "country": "DE" })).await;
    let order = ann.buy(&[line_of(&lamp, 2)]).await;
    shop.set_profile(json!({ "withdrawal": false })).await;
    let say = async |body: Value| ann.act(&order, "/withdrawals", body).await;
    ann.act(&before, "/withdrawals", json!({ "name": "Ann" }))
        .await
        .is_problem(409, "withdrawal_off");
    bo.act(&order, "/withdrawals", json!({ "name": "Bo" })).await.is_problem(404, "not_found");

    let other = shop.site.product("Ticket", 1).await;
    for (body, pointer) in [
        (json!({}), "/name"),
        (json!({ "name": " " }), "/name"),
        (json!({ "name": "A\r\nBcc: eve@example.com" }), "/name"),
        (json!({ "name": "a".repeat(101) }), "/name"),
        (json!({ "name": "Ann", "lines": [] }), "/lines"),
        (json!({ "name": "Ann", "lines": [line_of(&lamp, 3)] }), "/lines"),
        (json!({ "name": "Ann", "lines": [line_of(&other, 1)] }), "/lines/0"),
    ] {
        assert_eq!(
            say(body).await.is_problem(422, "validation_failed")["errors"][0]["pointer"],
            pointer
        );
    }
    let part = say(json!({ "name": "Ann", "lines": [line_of(&lamp, 1)] })).await.is(201);
    has(
        &part,
        &json!({ "effect": "refunded", "refund": won(15_000), "lines": [{ "quantity": 1 }] }),
    );
    has(
        &ann.get("/v1/orders", &order).await,
        &json!({ "status": "paid", "withdrawals": [{ "effect": "refunded" }] }),
    );
}

/// Story: a buyer who repeated a withdrawal 50 times got 50 mails.
#[tokio::test]
async fn a_buyer_who_keeps_resubmitting_a_withdrawal_gets_a_limited_number_of_mails() {
    let shop = offering().await;
    for wrong in [0, 1001] {
        shop.set(json!({ "buyer_mails_per_day": wrong }))
            .await
            .is_problem(422, "validation_failed");
    }
    assert_eq!(
        shop.set(json!({ "buyer_mails_per_day": 3 })).await.is(200)["buyer_mails_per_day"],
        3
    );
    let ann = shop.person("ann").await;
    let custom = shop.lamp(json!({ "returnable": false })).await;
    let first = ann.buy(&[line_of(&custom, 8)]).await;
    let second = ann.buy(&[line_of(&custom, 1)]).await;
    ann.mails().await;
    let say = async |units| {
        let body = json!({ "name": "Ann", "lines": [line_of(&custom, units)] });
        ann.act(&first, "/withdrawals", body).await.is(201)
    };
    for _ in 0..10 {
        say(1).await;
    }
    ann.mail().await;
    for units in 2..=8 {
        say(units).await;
    }
    assert_eq!(ann.mails().await.len(), 3);
    assert_eq!(ann.withdraw(&second).await.0, "with_staff");
}

#[tokio::test]
async fn the_withdrawal_period_ends_at_midnight_in_the_shops_time_zone_and_never_on_a_weekend() {
    let shop = offering().await;
    shop.set_profile(json!({ "time_zone": "Europe/Berlin" })).await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let local = |at: &Value| {
        at.as_str().unwrap().parse::<jiff::Timestamp>().unwrap().in_tz("Europe/Berlin").unwrap()
    };
    // Eight deliveries that are 50 days apart meet every day of the week, and both summer and winter time.
    for _ in 0..8 {
        let order = ann.buy(&[line_of(&lamp, 1)]).await;
        shop.act(ORDERS, &order, "/shipments", json!({})).await.is(201);
        let period =
            shop.act(ORDERS, &order, "/deliveries", json!({})).await.is(201)["withdrawal_period"]
                .take();
        let mut last_day = local(&period["arrived_at"]).date() + jiff::Span::new().days(14);
        while last_day.weekday().to_monday_one_offset() > 5 {
            last_day = last_day.tomorrow().unwrap();
        }
        assert_eq!(
            local(&period["ends_at"]).datetime(),
            last_day.tomorrow().unwrap().at(0, 0, 0, 0)
        );
        advance(&shop.site, 50 * DAY).await;
    }
}

#[tokio::test]
async fn a_blocked_buyer_can_withdraw_from_their_own_order_with_a_single_use_email_code() {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let bo = shop.person("bo").await;
    let lamp = shop.lamp(json!({})).await;
    let own = ann.buy(&[line_of(&lamp, 1)]).await;
    let foreign = bo.buy(&[line_of(&lamp, 1)]).await;
    let account = format!("/v1/admin/users/{}", ann.id);
    shop.patch_at(&account, &account, json!({ "blocked": true })).await.is(200);
    advance(&shop.site, 120).await;
    ann.mails().await;
    shop.site
        .post("/v1/auth/withdrawal-codes")
        .json(&json!({ "email": ann.email }))
        .send()
        .await
        .is(202);
    let mail = ann.mail().await;
    let code = mail
        .0
        .lines()
        .map(str::trim)
        .find(|it| it.len() == 8 && it.parse::<u32>().is_ok())
        .unwrap();
    let say = async |code: &str, order: &Value| {
        let body =
            json!({ "email": ann.email, "code": code, "order": order["number"], "name": "Ann" });
        shop.site
            .post("/v1/auth/withdrawals")
            .key(&rand::random::<u64>().to_string())
            .json(&body)
            .send()
            .await
    };
    say(if code == "12345678" { "87654321" } else { "12345678" }, &own)
        .await
        .is_problem(400, "code_invalid");
    say(code, &foreign).await.is_problem(404, "not_found");
    has(&say(code, &own).await.is(201), &json!({ "effect": "refunded", "refund": won(15_000) }));
    ann.mail().await.says(&["I, Ann, withdraw"]);
    say(code, &own).await.is_problem(400, "code_invalid");

    let letter = async |at: String| {
        shop.act(ORDERS, &foreign, "/withdrawals", json!({ "name": "Bo", "received_at": at })).await
    };
    is_invalid(&letter(shop.site.instant(-48 * HOUR_MS)).await, "/received_at", "before_the_order");
    has(&letter(shop.site.instant(0)).await.is(201), &json!({ "effect": "refunded" }));
}

#[tokio::test]
async fn a_buyer_who_withdraws_after_the_parcel_has_left_is_told_so_and_gets_the_tracking_number() {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 1)]).await;
    shop.pack(&order).await;
    assert_eq!(ann.withdraw(&order).await.0, "with_staff");
    decide(&shop, &order, json!({ "accept": true, "shipped": true })).await.is(201);
    ann.mail().await.says(&["You are returning", "has already left us"]);
    shop.act(ORDERS, &order, "/shipments", json!({ "tracking_no": "12345678" })).await.is(201);
    ann.mail().await.says(&["12345678"]);
}

#[tokio::test]
async fn a_buyer_who_withdraws_from_part_of_an_unpaid_order_is_told_that_all_of_it_ends() {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.order(&[line_of(&lamp, 2)]).await;
    let part = json!({ "name": "Ann", "lines": [line_of(&lamp, 1)] });
    ann.mails().await;
    ann.act(&order, "/withdrawals", part).await.is(201);
    ann.mail().await.says(&["2 x Lamp", "covers all of it"]);
}

#[tokio::test]
async fn a_shipment_import_warns_about_an_order_that_was_canceled_after_it_was_packed() {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 1)]).await;
    shop.pack(&order).await;
    shop.act(ORDERS, &order, "/cancellations", json!({})).await.is(201);
    let file = format!("order_id,tracking_no\n{},12345678\n", order["id"].as_str().unwrap());
    let report = crate::imports::imported(&shop.site, "shipments", &file).await;
    has(&report, &json!({ "notes": [{ "code": "was_canceled" }] }));
}

#[tokio::test]
async fn a_buyer_with_two_pending_withdrawals_is_told_that_the_higher_quantity_applies() {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 4)]).await;
    shop.pack(&order).await;
    for units in [1, 2] {
        ann.mails().await;
        let part = json!({ "name": "Ann", "lines": [line_of(&lamp, units)] });
        ann.act(&order, "/withdrawals", part).await.is(201);
    }
    ann.mail().await.says(&["2 x Lamp", "the highest number counts"]);
}

#[tokio::test]
async fn a_shipment_import_warns_about_an_order_whose_buyer_has_asked_to_cancel() {
    let shop = offering().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    let order = ann.buy(&[line_of(&lamp, 1)]).await;
    shop.pack(&order).await;
    ann.act(&order, "/cancellation-requests", json!({})).await.is(201);
    let file = format!("order_id,tracking_no\n{},12345678\n", order["id"].as_str().unwrap());
    let report = crate::imports::imported(&shop.site, "shipments", &file).await;
    has(&report, &json!({ "notes": [{ "code": "asked_to_cancel" }] }));
}
