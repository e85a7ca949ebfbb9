//! Making and changing sales with a draw or a pace.

use serde_json::{Value, json};

use super::{HOUR_MS, draw_sale, enter, has, public, start};
use crate::clock::advance;
use crate::site::{Reply, Site, path};

pub(super) async fn patch(site: &Site, read: &str, write: &str, body: &Value) -> Reply {
    let seen = site.get(read).token(&site.admin()).send().await;
    let ask = site.ask("PATCH", write).header("if-match", seen.header("etag").unwrap());
    ask.token(&site.admin()).json(body).send().await
}

async fn change(site: &Site, sale: &Value, body: Value) -> Reply {
    patch(site, &path(sale, "/v1/sales", ""), &path(sale, "/v1/admin/sales", ""), &body).await
}

async fn create(site: &Site, product: &Value, mut body: Value) -> Reply {
    body["product_id"] = product["id"].clone();
    body["opens_at"] = site.instant(HOUR_MS).into();
    (body["title"], body["units"]) = ("Drop".into(), 1.into());
    site.post("/v1/admin/sales").token(&site.operator()).json(&body).send().await
}

#[track_caller]
pub(super) fn names(reply: &Reply, pointers: &[&str]) {
    let errors: Vec<_> = pointers.iter().map(|pointer| json!({ "pointer": pointer })).collect();
    has(&reply.is_problem(422, "validation_failed"), &json!({ "errors": errors }));
}

#[tokio::test]
async fn a_draw_cannot_be_reconfigured_or_moved_earlier_once_a_buyer_has_entered_it() {
    let site = start().await;
    let sale = draw_sale(&site, 1, json!({ "opening": { "mode": "first_come" } })).await;
    has(&sale, &json!({ "waitlist": false, "limit_by": null, "access": "open" }));
    let local = change(&site, &sale, json!({ "opening": { "mode": "draw" } })).await.is(200);
    assert!(local["waitlist"] == true && local["opening"]["commitment"].is_string(), "{local}");
    change(&site, &sale, json!({ "opening": { "mode": "first_come" } })).await.is(200);
    public(&site, &sale, "/draw").send().await.is_problem(404, "not_found");

    let from = site.instant(HOUR_MS / 2);
    let opening = json!({ "mode": "draw", "randomness": "beacon", "entries_open_at": from });
    let named = change(&site, &sale, json!({ "opening": opening })).await.is(200);
    has(&named["opening"], &opening);
    let later =
        change(&site, &sale, json!({ "opens_at": site.instant(2 * HOUR_MS) })).await.is(200);
    assert!(later["opening"]["round"].as_u64() > named["opening"]["round"].as_u64());
    let sooner = change(&site, &sale, json!({ "opens_at": site.instant(HOUR_MS / 4) })).await;
    names(&sooner, &["/opening/entries_open_at"]);
    names(&change(&site, &sale, json!({ "waitlist": false })).await, &["/waitlist"]);
    assert_eq!(
        enter(&site, 1, &sale).send().await.is_problem(409, "sale_not_open")["opens_at"],
        from
    );

    advance(&site, 1_800).await;
    enter(&site, 1, &sale).send().await.is(201);
    for body in [
        json!({ "opens_at": site.instant(HOUR_MS) }),
        json!({ "opening": { "mode": "first_come" } }),
        json!({ "opening": { "mode": "draw", "entries_open_at": from } }),
    ] {
        let problem = change(&site, &sale, body).await.is_problem(409, "sale_open");
        assert!(problem["detail"].as_str().unwrap().contains("entered the draw"), "{problem}");
    }
    let rest = json!({ "admit_per_second": 5, "limit_by": ["mailbox"], "access": "code" });
    let changed = json!({
        "admit_per_second": 5, "limit_by": ["account", "mailbox"], "access": "code",
        "opening": later["opening"],
    });
    has(&change(&site, &sale, rest).await.is(200), &changed);
}

#[tokio::test]
async fn invalid_draw_fields_are_reported_by_pointer_and_no_sale_is_created() {
    let site = start().await;
    let product = site.product("Sneaker", 1).await;
    let late = site.instant(2 * HOUR_MS);
    let from = "/opening/entries_open_at";
    for (body, pointers) in [
        (
            json!({
                "per_customer_limit": 0, "admit_per_second": 0,
                "opening": { "mode": "draw", "entries_open_at": late },
            }),
            &["/per_customer_limit", from, "/admit_per_second"][..],
        ),
        (
            json!({ "opening": { "mode": "first_come", "randomness": "local", "entries_open_at": late } }),
            &["/opening/randomness", from],
        ),
        (json!({ "opening": { "mode": "draw", "entries_open_at": "soon" } }), &[from]),
        (json!({ "opening": { "mode": "lottery" } }), &["/opening/mode"]),
        (json!({ "opening": {} }), &["/opening/mode"]),
        (json!({ "opening": { "mode": "draw", "randomness": "dice" } }), &["/opening/randomness"]),
        (json!({ "opening": { "mode": "draw", "round": 1 } }), &["/opening/round"]),
        (json!({ "admit_per_second": 100_001 }), &["/admit_per_second"]),
        (json!({ "limit_by": ["account", "card"] }), &["/limit_by/1"]),
        (json!({ "access": "invited" }), &["/access"]),
    ] {
        names(&create(&site, &product, body).await, pointers);
    }
    assert_eq!(site.get("/v1/sales").send().await.is(200)["data"], json!([]));

    let settings =
        async |body| patch(&site, "/v1/admin/settings", "/v1/admin/settings", &body).await;
    names(&settings(json!({ "waitlist_cap": 5_000_001 })).await, &["/waitlist_cap"]);
    let most = json!({ "waitlist_cap": 5_000_000, "limit_by": ["account", "mailbox", "claim"] });
    has(&settings(most.clone()).await.is(200), &most);
}
