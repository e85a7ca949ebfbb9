//! Access codes: creating and redeeming them, and the rate limit on guesses.

use std::collections::BTreeSet;
use std::time::Duration;

use firstcome_api::{ApiOptions, Rate, RateLimits};
use firstcome_domain::UserId;
use futures_util::future::join_all;
use serde_json::{Value, json};

use crate::buying::settle;
use crate::clock::advance;
use crate::one_chance::{cancel, fresh_key, leave};
use crate::site::{Ask, Reply, Site, path, written};
use crate::support::shop::eventually;

const WRONG: &str = "AAAA-BBBB-CCCC-DDDD";

async fn start() -> Site {
    Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await
}

async fn presale(site: &Site, mut more: Value) -> Value {
    (more["units"], more["access"]) = (json!(20), json!("code"));
    site.sale_of(&site.product("Ticket", 20).await, more).await
}

fn make<'s>(site: &'s Site, sale: &Value, count: u32, uses: u32) -> Ask<'s> {
    let ask = site.post(&path(sale, "/v1/admin/sales", "/access-codes"));
    ask.token(&site.operator()).json(&json!({ "count": count, "uses": uses }))
}

async fn code_for(site: &Site, sale: &Value, uses: u32) -> String {
    make(site, sale, 1, uses).send().await.is(201)["codes"][0].as_str().unwrap().to_owned()
}

fn order<'s>(site: &'s Site, user: u128, sale: &Value, code: &str) -> Ask<'s> {
    let body = json!({ "lines": [{ "sale_id": sale["id"], "quantity": 1 }], "access_code": code });
    site.post("/v1/orders").token(&site.customer(user)).key(&fresh_key()).json(&body)
}

fn order_for<'s>(site: &'s Site, user: u128, sale: &Value, code: &str) -> Ask<'s> {
    let body = json!({
        "customer_id": UserId::new(user).to_string(), "access_code": code,
        "lines": [{ "sale_id": sale["id"], "quantity": 1 }],
    });
    site.post("/v1/admin/orders").token(&site.admin()).key(&fresh_key()).json(&body)
}

fn enter<'s>(site: &'s Site, user: u128, sale: &Value, code: &str) -> Ask<'s> {
    let ask = site.post(&path(sale, "/v1/sales", "/waitlist-entries"));
    ask.token(&site.customer(user)).json(&json!({ "quantity": 1, "access_code": code }))
}

/// Waits until a user's order or entry has a status.
async fn becomes(site: &Site, user: u128, path: &str, status: &str) -> Value {
    eventually(async || {
        let shown = site.get(path).token(&site.customer(user)).send().await.is(200);
        if shown["status"] == status { Ok(shown) } else { Err(shown.to_string()) }
    })
    .await
}

#[track_caller]
fn assert_invalid(reply: &Reply) {
    reply.is_problem(403, "access_code_invalid");
}

#[tokio::test]
async fn new_access_codes_are_returned_to_staff_but_never_stored_in_plain_text() {
    let site = start().await;
    let sale = presale(&site, json!({})).await;
    let first = make(&site, &sale, 10_000, 2).key("k").send().await;
    let made = first.is(201);
    assert_eq!(first.header("cache-control"), Some("no-store"));
    assert_eq!((&made["sale_id"], &made["uses"]), (&sale["id"], &json!(2)));
    let codes = made["codes"].as_array().unwrap().iter().map(|code| code.as_str().unwrap());
    let codes: BTreeSet<&str> = codes.collect();
    assert_eq!(codes.len(), 10_000);
    let letters: BTreeSet<char> = codes.iter().flat_map(|code| code.chars()).collect();
    assert_eq!(String::from_iter(letters), "-0123456789ABCDEFGHJKMNPQRSTVWXYZ");
    assert!(codes.iter().all(|code| code.split('-').map(str::len).eq([4; 4])));
    assert_eq!(make(&site, &sale, 10_000, 2).key("k").send().await.is(201), made);
    make(&site, &sale, 9, 2).key("k").send().await.is_problem(422, "idempotency_key_reused");
    assert!(!codes.contains(code_for(&site, &sale, 1).await.as_str()));

    let code = made["codes"][9_999].as_str().unwrap();
    order(&site, 1, &sale, code).send().await.is(201);
    let dir = site.stop().await;
    let bare = code.replace('-', "").to_lowercase();
    for (name, bytes) in written(&dir.path().join("n1")) {
        let text = String::from_utf8_lossy(&bytes);
        assert!(!text.contains(code) && !text.contains(&bare), "{name}");
    }
}

#[tokio::test]
async fn invalid_or_unauthorized_requests_to_create_access_codes_are_refused() {
    let site = start().await;
    let sale = presale(&site, json!({})).await;
    for (count, uses, pointer) in
        [(0, 1, "/count"), (u32::MAX, 1, "/count"), (1, 0, "/uses"), (1, 1_000_001, "/uses")]
    {
        let refused = make(&site, &sale, count, uses).send().await;
        assert_eq!(refused.is_problem(422, "validation_failed")["errors"][0]["pointer"], pointer);
    }
    let unknown = json!({ "id": "sal_01JD9XK3VQZ6T8M2N4P5R7S9WA" });
    make(&site, &unknown, 1, 1).send().await.is_problem(404, "not_found");
    let ask = site.post(&path(&sale, "/v1/admin/sales", "/access-codes")).token(&site.customer(1));
    ask.json(&json!({ "count": 1 })).send().await.is_problem(403, "permission_denied");
}

#[tokio::test]
async fn every_ordering_route_requires_an_access_code_that_belongs_to_the_sale() {
    let site = start().await;
    let sale = presale(&site, json!({})).await;
    let other = presale(&site, json!({})).await;
    let code = code_for(&site, &sale, 3).await;
    let foreign = code_for(&site, &other, 9).await;
    let wish = site.ask("PUT", &path(&sale, "/v1/me/wishlist", "")).token(&site.customer(3));
    wish.json(&json!({ "quantity": 1 })).send().await.is(200);
    let wished = |code: &str| {
        let ask = site.post("/v1/me/wishlist/orders").token(&site.customer(3)).key(&fresh_key());
        ask.json(&json!({ "access_code": code }))
    };
    assert_invalid(&site.order(1, "k", &sale, 1).send().await);
    for wrong in [" ", WRONG, &foreign] {
        for ask in [order(&site, 1, &sale, wrong), order_for(&site, 2, &sale, wrong), wished(wrong)]
        {
            assert_invalid(&ask.send().await);
        }
    }
    let typed = format!(" {}\n", code.to_lowercase().replace('-', " "));
    order(&site, 1, &sale, &typed).send().await.is(201);
    order_for(&site, 2, &sale, &code.replace('-', "")).send().await.is(201);
    wished(&code).send().await.is(201);
    assert_invalid(&order(&site, 4, &sale, &code).send().await);
}

#[tokio::test]
async fn an_access_code_can_be_used_again_after_its_order_expires_or_is_canceled() {
    let site = start().await;
    let sale = presale(&site, json!({})).await;
    let code = code_for(&site, &sale, 1).await;
    let first = order(&site, 1, &sale, &code).send().await.is(201);
    assert_invalid(&order(&site, 2, &sale, &code).send().await);
    cancel(&site, &site.customer(1), &first).await;
    let second = order(&site, 2, &sale, &code).send().await.is(201);
    advance(&site, 86_400).await;
    becomes(&site, 2, &path(&second, "/v1/orders", ""), "expired").await;
    let third = order(&site, 3, &sale, &code).send().await.is(201);
    settle(&site, &third).await;
    assert_invalid(&order(&site, 4, &sale, &code).send().await);
    cancel(&site, &site.customer(3), &third).await;
    order(&site, 4, &sale, &code).send().await.is(201);
}

#[tokio::test]
async fn an_access_code_stays_bound_to_its_buyer_after_they_leave_a_draw() {
    let site = start().await;
    let draw = json!({ "opening": { "mode": "draw" }, "opens_at": site.instant(3_600_000) });
    let sale = presale(&site, draw).await;
    let code = code_for(&site, &sale, 1).await;
    assert_invalid(&enter(&site, 1, &sale, "").send().await);
    let first = enter(&site, 1, &sale, &code).send().await.is(201);
    assert_invalid(&enter(&site, 2, &sale, &code).send().await);
    leave(&site, &site.customer(1), &first).await;
    assert_invalid(&enter(&site, 2, &sale, &code).send().await);
    let second = enter(&site, 1, &sale, &code).send().await.is(201);
    advance(&site, 3_600).await;
    let won = becomes(&site, 1, &path(&second, "/v1/waitlist-entries", ""), "promoted").await;
    assert_invalid(&order(&site, 3, &sale, &code).send().await);
    cancel(&site, &site.customer(1), &json!({ "id": won["order_id"] })).await;
    order(&site, 3, &sale, &code).send().await.is(201);
}

/// Starts a site that allows three wrong codes per account and five per IP address, and trusts
/// loopback as a proxy.
async fn guarded() -> Site {
    let rate = |requests| Some(Rate::new(requests, Duration::from_hours(24)));
    let limits = RateLimits {
        access_code_account: rate(3),
        access_code_ip: rate(5),
        purchase_account: None,
        purchase_ip: None,
        trusted_proxies: vec!["127.0.0.1/32".parse().unwrap()],
        ..RateLimits::default()
    };
    Site::start_with(ApiOptions { limits, ..ApiOptions::default() }).await
}

#[tokio::test]
async fn wrong_access_codes_are_rate_limited_per_account_across_all_ordering_routes() {
    let site = guarded().await;
    let sale = presale(&site, json!({ "waitlist": true })).await;
    let code = code_for(&site, &sale, 9).await;
    let replies = join_all((0..12).map(|_| order(&site, 1, &sale, WRONG).send())).await;
    let count = |status| replies.iter().filter(|reply| reply.status == status).count();
    assert_eq!((count(403), count(429)), (3, 9));
    // The right code is refused too, or the response would reveal which code is right.
    for way in [order, order_for, enter] {
        let refused = way(&site, 1, &sale, &code).send().await;
        refused.is_problem(429, "rate_limited");
        assert!(refused.header("retry-after").unwrap().parse::<u32>().unwrap() > 1);
    }
    site.order(1, "k", &site.sale(1, 1).await, 1).send().await.is(201);
    // Correct codes do not count towards the limit, and one customer's guesses do not block staff.
    for _ in 0..4 {
        let held = order_for(&site, 2, &sale, &code).send().await.is(201);
        cancel(&site, &site.customer(2), &held).await;
    }
}

#[tokio::test]
async fn each_user_still_gets_one_access_code_attempt_after_their_shared_ip_is_rate_limited() {
    let site = guarded().await;
    let sale = presale(&site, json!({})).await;
    let code = code_for(&site, &sale, 99).await;
    let status = async |from: &str, user, code: &str| {
        order(&site, user, &sale, code).header("x-forwarded-for", from).send().await.status
    };
    let campus = "203.0.113.7";
    let home = "203.0.113.8";
    for user in 1..=4 {
        assert_eq!(status(campus, user, WRONG).await, 403);
        assert_eq!(status(campus, user, &code).await, 201, "and it does not count");
    }
    assert_eq!(status(campus, 5, WRONG).await, 403);
    assert_eq!(status(campus, 6, WRONG).await, 429);
    for user in [5, 6, 6, 6] {
        assert_eq!(status(campus, user, &code).await, 429);
    }
    assert_eq!(status(campus, 7, &code).await, 201);
    assert_eq!(status(home, 6, &code).await, 201);
}
