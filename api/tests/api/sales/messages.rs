//! Messages of staff, and calling a sale off.

use firstcome_domain::Role;

use crate::scenario::*;

#[tokio::test]
async fn a_staff_message_is_mailed_once_to_each_recipient_with_its_html_escaped() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let bo = shop.person("bo").await;
    let cy = shop.person("cy").await;
    let lamp = shop.lamp(json!({})).await;
    let sale = shop.site.sale_of(&lamp, json!({ "sale_only": false, "waitlist": true })).await;
    ann.order(&[line_of(&sale, 1)]).await;
    ann.order(&[line_of(&lamp, 1)]).await;
    bo.join(&sale, 1).await;
    cy.act(&cy.order(&[line_of(&lamp, 1)]).await, "/cancellations", json!({})).await.is(201);
    cy.mails().await;
    let people = json!({ "buyers": 1, "unshipped_orders": 2, "line": 1 });
    has(&shop.get(&path(&lamp, PRODUCTS, "/audience")).await, &people);

    let text = "<b>Late</b> & { $name }\n.\nBcc: eve@example.com";
    let body = json!({ "to": "all", "subject": "June <i>", "text": text });
    let send = async || {
        let ask = shop.site.post(&path(&lamp, PRODUCTS, "/messages")).key("once").json(&body);
        ask.token(&shop.site.operator()).send().await.is(201)
    };
    let message = send().await;
    assert_eq!(send().await["id"], message["id"]);
    ann.mail().await.says(&["Subject: June <i>", text]);
    bo.mail().await.says(&[text]);
    cy.has_no_mail().await;
    let file = shop.site.mails().pop().unwrap().replace("=\r\n", "");
    let (head, html) = file.split_once("Content-Type: text/html").unwrap();
    assert!(html.contains("&lt;b&gt;Late") && !html.contains("<b>Late"), "{html}");
    assert!(!head.split("\r\n\r\n").next().unwrap().contains("Bcc"));
    let done = json!({ "id": message["id"], "status": "sent", "queued": 2 });
    has(&shop.get(&path(&message, "/v1/admin/messages", "")).await, &done);
    assert!(
        shop.get("/v1/admin/audit-log").await.to_string().contains(message["id"].as_str().unwrap())
    );

    let body = json!({ "to": "line", "subject": "Soon", "text": "More next week." });
    shop.act(SALES, &sale, "/messages", body).await.is(201);
    bo.mail().await.says(&["More next week."]);
    ann.has_no_mail().await;
}

#[tokio::test]
async fn a_sent_staff_message_is_listed_with_its_text_and_can_no_longer_be_stopped() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    ann.order(&[line_of(&lamp, 1)]).await;
    let body = json!({ "to": "buyers", "subject": "Late", "text": "Sorry." });
    let sent = shop.act(PRODUCTS, &lamp, "/messages", body.clone()).await.is(201);
    ann.mail().await;
    let list = "/v1/admin/messages";
    has(&shop.get(list).await["data"], &json!([body]));
    shop.act(list, &sent, "/stops", json!({})).await.is_problem(409, "message_sent");
    shop.act(list, &lamp, "/stops", json!({})).await.is_problem(404, "not_found");
}

#[tokio::test]
async fn a_staff_message_with_an_invalid_field_is_refused_and_no_mail_is_sent() {
    let shop = Shop::start().await;
    let ann = shop.person("ann").await;
    let lamp = shop.lamp(json!({})).await;
    ann.order(&[line_of(&lamp, 1)]).await;
    let message =
        |subject: &str, text: &str| json!({ "to": "all", "subject": subject, "text": text });
    for (body, pointer) in [
        (message(" ", "Text"), "/subject"),
        (message("A\r\nBcc: eve@example.com", "Text"), "/subject"),
        (message(&"a".repeat(151), "Text"), "/subject"),
        (message("Late", "\n"), "/text"),
        (message("Late", &"a".repeat(10_001)), "/text"),
        (json!({ "to": "everybody", "subject": "Late", "text": "Text" }), "/to"),
    ] {
        let reply = shop.act(PRODUCTS, &lamp, "/messages", body).await;
        assert_eq!(reply.json()["errors"][0]["pointer"], pointer, "{}", reply.json());
    }
    let to = path(&lamp, PRODUCTS, "/messages");
    let body = message("Late", "Text");
    let support = shop.site.token(9, Role::Support);
    shop.send("POST", &to, &support, &body).await.is_problem(403, "permission_denied");
    shop.act(SALES, &lamp, "/messages", body).await.is_problem(404, "not_found");
    ann.has_no_mail().await;

    // The limit counts characters, not bytes.
    let longest = message("Late", &"\u{c724}".repeat(10_000));
    shop.act(PRODUCTS, &lamp, "/messages", longest).await.is(201);
    ann.mail().await;
}

#[tokio::test]
async fn canceling_a_sale_cancels_unshipped_units_and_mails_the_reason_to_everyone_affected() {
    let shop = Shop::start().await;
    let mut people = Vec::new();
    for name in ["paid", "mixed", "unpaid", "shipped", "waiting"] {
        people.push(shop.person(name).await);
    }
    let [paid, mixed, unpaid, shipped, waiting] = &people[..] else { panic!("five") };
    shop.set_profile(json!({ "shipping": [{ "countries": ["KR"], "fee": won(3_000) }] })).await;
    let lamp = shop.lamp(json!({})).await;
    let ticket = shop.site.product("Ticket", 5).await;
    let sale = shop.site.sale_of(&lamp, json!({ "units": 4, "waitlist": true })).await;
    let one = [line_of(&sale, 1)];
    let orders = [
        paid.buy(&one).await,
        mixed.buy(&[line_of(&sale, 1), line_of(&ticket, 1)]).await,
        unpaid.order(&one).await,
        shipped.buy(&one).await,
    ];
    shop.act(ORDERS, &orders[3], "/shipments", json!({})).await.is(201);
    let entry = waiting.join(&sale, 1).await;
    shop.forget_mails().await;

    let to = path(&sale, SALES, "/cancellations");
    let reason = "The factory <burnt> down.";
    let body = json!({ "reason": reason });
    shop.send("POST", &to, &shop.site.operator(), &body).await.is_problem(403, "permission_denied");
    let blank = shop.act(SALES, &sale, "/cancellations", json!({ "reason": " " })).await;
    assert_eq!(blank.is_problem(422, "validation_failed")["errors"][0]["pointer"], "/reason");
    let off = shop.act(SALES, &sale, "/cancellations", body.clone()).await.is(201);
    assert!(off["state"] == "closed" && off["called_off_at"].is_string(), "{off}");
    shop.act(SALES, &sale, "/cancellations", body).await.is_problem(409, "sale_closed");

    paid.mail().await.says(&["Drop is called off", reason, "is canceled", "18,000"]);
    mixed.mail().await.says(&[reason, "18,000", "The rest of the order stays"]);
    unpaid.mail().await.says(&[reason, "nothing to pay"]);
    waiting.mail().await.says(&[reason, "Your place in line has ended"]);
    shipped.mail().await.says(&[reason, "have been shipped"]);
    for (order, status) in orders.iter().zip(["canceled", "paid", "canceled", "shipping"]) {
        assert_eq!(shop.get(&path(order, ORDERS, "")).await["status"], status);
    }
    assert_eq!(waiting.get("/v1/waitlist-entries", &entry).await["status"], "closed");
    has(&shop.stock(&lamp).await, &json!({ "available": 9 }));
    let left = json!({
        "orders_left": 0, "orders_shipped": 1, "entries_left": 0,
        "message": { "status": "sent", "queued": 5 },
    });
    has(&shop.get(&path(&sale, SALES, "/totals")).await["call_off"], &left);
    assert!(shop.get("/v1/admin/events?limit=100").await.to_string().contains("sale.called_off"));
}
