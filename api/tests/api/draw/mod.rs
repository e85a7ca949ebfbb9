//! Draws: entering, freezing the entries, the drawn order, and the public routes.

mod by_hand;
mod crowd;
mod outcome;
mod staff;

use firstcome_api::ApiOptions;
use firstcome_api_types::rfc3339;
use futures_util::{StreamExt as _, stream};
use serde_json::{Value, json};

use self::by_hand::{ascii, bytes, number, sha};
use crate::clock::advance;
use crate::site::{Ask, Site, path};
use crate::support::shop::{contains, eventually};

const HOUR_MS: i64 = 3_600_000;
const FOR_A_SECOND: Option<&str> = Some("public, max-age=1");
const FOR_GOOD: Option<&str> = Some("public, max-age=31536000, immutable");

async fn start() -> Site {
    Site::start_with(ApiOptions { test_clock: true, ..ApiOptions::default() }).await
}

/// A sale that opens in an hour, with a local draw unless `more` says otherwise.
async fn draw_sale(site: &Site, units: u64, more: Value) -> Value {
    let opens_at = site.instant(HOUR_MS);
    let mut body = json!({ "units": units, "opens_at": opens_at, "opening": { "mode": "draw" } });
    body.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap());
    site.sale_of(&site.product("Sneaker", units).await, body).await
}

fn public<'s>(site: &'s Site, sale: &Value, rest: &str) -> Ask<'s> {
    site.get(&path(sale, "/v1/sales", rest))
}

fn enter<'s>(site: &'s Site, user: u128, sale: &Value) -> Ask<'s> {
    let ask = site.post(&path(sale, "/v1/sales", "/waitlist-entries"));
    ask.token(&site.customer(user)).json(&json!({ "quantity": 1 }))
}

fn own<'s>(site: &'s Site, method: &'static str, user: u128, entry: &Value) -> Ask<'s> {
    site.ask(method, &path(entry, "/v1/waitlist-entries", "")).token(&site.customer(user))
}

#[track_caller]
fn has(actual: &Value, pattern: &Value) {
    assert!(contains(actual, pattern), "{actual}, not {pattern}");
}

/// Waits until a public route of a sale has these fields.
async fn becomes(site: &Site, sale: &Value, rest: &str, pattern: &Value) -> Value {
    eventually(async || {
        let shown = public(site, sale, rest).send().await.is(200);
        if contains(&shown, pattern) { Ok(shown) } else { Err(shown.to_string()) }
    })
    .await
}

/// Advances the clock to the opening, waits for the draw to reach `state`, and returns the draw.
async fn open(site: &Site, sale: &Value, state: &str) -> Value {
    advance(site, 3_600).await;
    becomes(site, sale, "/draw", &json!({ "state": state })).await
}

/// Returns the Merkle leaves from all pages of the list, and asserts that `leaves.txt` matches.
async fn leaves(site: &Site, sale: &Value, limit: u32) -> Vec<Vec<u8>> {
    let mut all = Vec::new();
    let mut cursor = Some(String::new());
    while let Some(from) = cursor {
        let rest = format!("/draw/leaves?limit={limit}{from}");
        let page = public(site, sale, &rest).send().await.is(200);
        for row in page["data"].as_array().unwrap() {
            assert_eq!(row["index"], all.len());
            all.push(bytes(&row["leaf"]));
        }
        cursor = page["next_cursor"].as_str().map(|next| format!("&cursor={next}"));
    }
    let file = public(site, sale, "/draw/leaves.txt").send().await;
    let lines: String = all.iter().map(|leaf| hex::encode(leaf) + "\n").collect();
    assert_eq!((file.status, String::from_utf8(file.body).unwrap()), (200, lines));
    all
}

#[tokio::test]
async fn anyone_can_recompute_the_result_of_a_draw_from_its_public_data() {
    let site = start().await;
    let sale = draw_sale(&site, 3, json!({})).await;
    has(&sale, &json!({ "waitlist": true, "opening": { "randomness": "local", "round": null } }));
    let mut entries = Vec::new();
    for user in 1..=11 {
        let reply = enter(&site, user, &sale).key("enter").send().await;
        let draw = json!({ "index": entries.len(), "place": null, "path": null });
        has(&reply.is(201), &json!({ "position": null, "draw": draw }));
        entries.push((user, reply));
    }
    let collecting = public(&site, &sale, "/draw").send().await;
    assert_eq!(collecting.header("cache-control"), FOR_A_SECOND);
    let unknown = json!({
        "state": "collecting", "entries": 11, "commitment": sale["opening"]["commitment"],
        "root": null, "signature": null, "randomness": null, "beacon": null,
    });
    has(&collecting.is(200), &unknown);
    site.order(20, "early", &sale, 1).send().await.is_problem(409, "sale_not_open");

    let draw = open(&site, &sale, "drawn").await;
    let leaves = leaves(&site, &sale, 4).await;
    assert_eq!(bytes(&draw["root"]), by_hand::root(&leaves));
    assert_eq!(sha(&[&bytes(&draw["randomness"])]), bytes(&sale["opening"]["commitment"]));
    assert!(by_hand::signs_root(&draw));
    let line = json!({ "draw": "drawn", "entries": 11, "cursor": 3, "waiting": 8 });
    becomes(&site, &sale, "/line", &json!({ "state": "sold_out", "lines": [line] })).await;
    for (index, (user, first)) in entries.iter().enumerate() {
        let entry = own(&site, "GET", *user, &first.json()).send().await.is(200);
        let receipt = &entry["draw"];
        assert_eq!(sha(&[ascii(&entry["id"]), &bytes(&receipt["salt"])]), leaves[index]);
        assert_eq!(bytes(&receipt["leaf"]), leaves[index]);
        assert!(by_hand::signs_entry(&draw, receipt));
        let proof: Vec<_> = receipt["path"].as_array().unwrap().iter().map(bytes).collect();
        assert_eq!(proof, by_hand::path(index, &leaves));
        let place = by_hand::place(&draw, number(&receipt["index"]));
        let status = if place < 3 { "promoted" } else { "waiting" };
        let position = place.checked_sub(3);
        has(&entry, &json!({ "status": status, "position": position, "draw": { "place": place } }));
        assert_eq!(enter(&site, *user, &sale).key("enter").send().await.body, first.body);
    }
    site.order(20, "late", &sale, 1).send().await.is_problem(409, "sold_out");
    for rest in ["/draw", "/draw/leaves.txt"] {
        let reply = public(&site, &sale, rest).send().await;
        assert_eq!(reply.header("cache-control"), FOR_GOOD, "{rest}");
        let again =
            public(&site, &sale, rest).header("if-none-match", reply.header("etag").unwrap());
        assert_eq!(again.send().await.status, 304, "{rest}");
    }
}

#[tokio::test]
async fn a_buyer_who_reenters_a_draw_keeps_their_entry_hash_only_before_the_sale_opens() {
    let site = start().await;
    let opening = json!({ "opening": { "mode": "draw", "randomness": "beacon" } });
    let sale = draw_sale(&site, 5, opening).await;
    let first = enter(&site, 1, &sale).send().await.is(201);
    enter(&site, 1, &sale).send().await.is_problem(409, "already_waiting");
    let file = public(&site, &sale, "/draw/leaves.txt").send().await;
    assert_eq!(file.header("cache-control"), FOR_A_SECOND);
    enter(&site, 2, &sale).send().await.is(201);
    let grown = public(&site, &sale, "/draw/leaves.txt");
    let grown = grown.header("if-none-match", file.header("etag").unwrap()).send().await;
    assert_eq!((grown.status, grown.body.len()), (200, 130));
    assert_eq!(own(&site, "DELETE", 1, &first).send().await.status, 204);
    has(&enter(&site, 1, &sale).send().await.is(201), &json!({ "draw": first["draw"] }));

    // No beacon relay is configured, so the beacon round never arrives.
    let frozen = open(&site, &sale, "frozen").await;
    has(&frozen, &json!({ "entries": 2, "randomness": null, "round": sale["opening"]["round"] }));
    assert!(by_hand::signs_root(&frozen));
    let [genesis, period, round] =
        [&frozen["beacon"]["genesis_time"], &frozen["beacon"]["period"], &frozen["round"]]
            .map(|number| number.as_i64().unwrap());
    let opens_at = rfc3339::parse(sale["opens_at"].as_str().unwrap()).unwrap().get();
    assert!((6_000..9_000).contains(&((genesis + (round - 1) * period) * 1_000 - opens_at)));
    assert_eq!(public(&site, &sale, "/draw").send().await.header("cache-control"), FOR_A_SECOND);
    site.order(3, "direct", &sale, 1).send().await.is_problem(409, "sold_out");
    has(&own(&site, "GET", 1, &first).send().await.is(200), &json!({ "position": null }));

    assert_eq!(own(&site, "DELETE", 1, &first).send().await.status, 204);
    let late = enter(&site, 1, &sale).send().await.is(201);
    assert_eq!((late.get("draw"), &late["position"]), (None, &json!(1)));
    assert_eq!(public(&site, &sale, "/draw").send().await.is(200), frozen);
}

#[tokio::test]
async fn a_draw_with_over_a_thousand_entries_lists_every_entry_hash_and_gives_exact_positions() {
    let site = start().await;
    let sale = draw_sale(&site, 1, json!({})).await;
    let entries = stream::iter(1..=1_003).map(|user| enter(&site, user, &sale).send());
    entries.buffer_unordered(32).for_each(async |reply| drop(reply.is(201))).await;
    let draw = open(&site, &sale, "drawn").await;
    let leaves = leaves(&site, &sale, 1_000).await;
    assert_eq!((leaves.len(), by_hand::root(&leaves)), (1_003, bytes(&draw["root"])));
    becomes(&site, &sale, "/line", &json!({ "lines": [{ "waiting": 1_002 }] })).await;
    let late = enter(&site, 2_000, &sale).send().await.is(201);
    let last = json!({ "position": 1_002, "position_exact": true });
    has(&late, &last);
    has(&own(&site, "GET", 2_000, &late).send().await.is(200), &last);
}

#[tokio::test]
async fn each_variant_has_its_own_draw_and_a_buyer_can_enter_only_one() {
    let site = start().await;
    let parent = site.product("Runner", 0).await;
    let mut variants = Vec::new();
    for variant in ["41", "42"] {
        let body = json!({ "parent_id": parent["id"], "options": { "Size": variant }, "stock": 1 });
        let made = site.post("/v1/admin/products").token(&site.operator()).json(&body).send().await;
        variants.push(json!({ "product_id": made.is(201)["id"], "units": 1 }));
    }
    let body = json!({
        "product_id": parent["id"], "title": "Drop", "variants": variants, "disclosure": "hidden",
        "opens_at": site.instant(HOUR_MS), "opening": { "mode": "draw" },
    });
    let sale =
        site.post("/v1/admin/sales").token(&site.operator()).json(&body).send().await.is(201);
    let [small, large] = [0, 1].map(|at| json!({ "id": sale["variants"][at]["sale_id"] }));
    for rest in ["/draw", "/draw/leaves", "/draw/leaves.txt"] {
        public(&site, &sale, rest).send().await.is_problem(409, "variant_required");
    }
    for (user, variant) in [(1, &small), (2, &small), (3, &large)] {
        enter(&site, user, variant).send().await.is(201);
    }
    enter(&site, 1, &large).send().await.is_problem(409, "already_waiting");
    advance(&site, 3_600).await;
    for variant in [&small, &large] {
        let draw = becomes(&site, variant, "/draw", &json!({ "state": "drawn" })).await;
        assert_eq!(bytes(&draw["root"]), by_hand::root(&leaves(&site, variant, 10).await));
        assert_eq!(sha(&[&bytes(&draw["randomness"])]), bytes(&sale["opening"]["commitment"]));
        assert!(draw["sale_id"] == variant["id"] && by_hand::signs_root(&draw));
    }
    let lines = json!([
        { "sale_id": small["id"], "entries": 2, "waiting": 1 },
        { "sale_id": large["id"], "entries": 1, "waiting": 0 },
    ]);
    let line =
        becomes(&site, &sale, "/line", &json!({ "sale_id": sale["id"], "lines": lines })).await;
    assert_eq!(line["lines"][0]["stock"].get("available"), None);
    assert_eq!(public(&site, &large, "/line").send().await.is(200), line);
}

#[tokio::test]
async fn a_rate_limited_waitlist_is_served_in_draw_order_and_no_faster_than_its_rate() {
    let site = start().await;
    let sale = draw_sale(&site, 3, json!({ "admit_per_second": 1 })).await;
    let mut entries = Vec::new();
    for user in 1..=3 {
        entries.push((user, enter(&site, user, &sale).send().await.is(201)));
    }
    open(&site, &sale, "drawn").await;
    site.order(9, "direct", &sale, 1).send().await.is_problem(409, "sold_out");
    let served = json!({ "admit_per_second": 1, "lines": [{ "waiting": 0 }] });
    becomes(&site, &sale, "/line", &served).await;
    let mut turns = [0; 3];
    for (user, entry) in &entries {
        let entry = own(&site, "GET", *user, entry).send().await.is(200);
        assert_eq!(entry["status"], "promoted");
        let at = rfc3339::parse(entry["updated_at"].as_str().unwrap()).unwrap();
        turns[number(&entry["draw"]["place"]) as usize] = at.get();
    }
    assert!(turns[1] - turns[0] >= 1_000 && turns[2] - turns[1] >= 1_000, "{turns:?}");
}

#[tokio::test]
async fn an_erased_users_entry_hash_stays_in_the_draw_and_counts_against_the_waitlist_cap() {
    let site = start().await;
    let cap = json!({ "waitlist_cap": 2 });
    staff::patch(&site, "/v1/admin/settings", "/v1/admin/settings", &cap).await.is(200);
    let sale = draw_sale(&site, 2, json!({})).await;
    let home = json!({ "recipient": "Ann", "phone": "01012345678", "line1": "1 Main St" });
    site.post("/v1/me/addresses").token(&site.customer(1)).json(&home).send().await.is(201);
    let erased = enter(&site, 1, &sale).send().await.is(201);
    let kept = enter(&site, 2, &sale).send().await.is(201);
    let export = site.get("/v1/me/export").token(&site.customer(1)).send().await.is(200);
    assert_eq!(export["waitlist_entries"][0]["draw"], erased["draw"]);
    assert_eq!(site.ask("DELETE", "/v1/me").token(&site.customer(1)).send().await.status, 204);
    assert_eq!(enter(&site, 3, &sale).send().await.is_problem(409, "waitlist_full")["limit"], 2);

    open(&site, &sale, "drawn").await;
    let all = [&erased, &kept].map(|entry| bytes(&entry["draw"]["leaf"]));
    assert_eq!(leaves(&site, &sale, 10).await, all);
    let line = json!({ "lines": [{ "waiting": 0, "stock": { "available": 1 } }] });
    becomes(&site, &sale, "/line", &line).await;
    assert_eq!(own(&site, "GET", 2, &kept).send().await.is(200)["status"], "promoted");
}

#[tokio::test]
async fn public_draw_routes_refuse_invalid_paging_and_sales_that_have_no_public_draw() {
    let site = start().await;
    let plain = site.sale(1, 1).await;
    let sale = draw_sale(&site, 1, json!({})).await;
    let other = draw_sale(&site, 1, json!({})).await;
    for user in [1, 2] {
        enter(&site, user, &sale).send().await.is(201);
    }
    let line = json!({ "lines": [{ "draw": null, "entries": 0, "stock": { "available": 1 } }] });
    has(&public(&site, &plain, "/line").send().await.is(200), &line);
    let page = public(&site, &sale, "/draw/leaves?limit=1").send().await.is(200);
    let next = format!("/draw/leaves?cursor={}", page["next_cursor"].as_str().unwrap());
    let pasted = json!({ "id": sale["id"].as_str().unwrap().to_lowercase() });
    has(&public(&site, &pasted, &next).send().await.is(200), &json!({ "data": [{ "index": 1 }] }));
    public(&site, &other, &next).send().await.is_problem(400, "cursor_invalid");
    for limit in ["0", "1001", "-1", "many"] {
        let reply = public(&site, &sale, &format!("/draw/leaves?limit={limit}")).send().await;
        staff::names(&reply, &["/query/limit"]);
    }
    let product = json!({ "id": sale["product_id"] });
    let read = path(&product, "/v1/products", "");
    let write = path(&product, "/v1/admin/products", "");
    staff::patch(&site, &read, &write, &json!({ "draft": true })).await.is(200);
    for rest in ["/draw", "/draw/leaves", "/draw/leaves.txt", "/line"] {
        public(&site, &sale, rest).send().await.is_problem(404, "not_found");
        assert_eq!(public(&site, &sale, rest).token(&site.operator()).send().await.status, 200);
    }
    public(&site, &plain, "/draw").send().await.is_problem(404, "not_found");
}
