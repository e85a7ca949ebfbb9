//! Opens the data written by the last release at feature level 6 (`tests/fixtures/level-6`).
//!
//! All servers in the fixture are on loopback port 1, where nothing listens, so mail stays queued.

use std::collections::BTreeMap;
use std::fs;

use firstcome_testing::s3::S3;
use serde_json::{Value, json};

use crate::level_1_data::{NEWEST, Shop, contains, text};
use crate::level_5_data::{
    TOTAL, completes_payments, completes_reservations, completes_returns, restores_its_backup,
    restores_its_host_settings, send_old_mails, upgraded, upgraded_with_the_same_data,
};
use crate::orders::HOME;
use crate::support::bucket_shop::{BUCKET_KEY, World};
use crate::support::cluster::{free_ports, until};
use crate::support::process::{ok, stderr};
use crate::support::transcript::own_host;

/// Returns the objects of the fixture's bucket by their keys.
fn stored_objects(shop: &Shop) -> BTreeMap<String, Vec<u8>> {
    let root = shop.here.path().join("bucket");
    let mut objects = BTreeMap::new();
    for folder in fs::read_dir(&root).expect("the bucket") {
        for file in fs::read_dir(folder.expect("a folder").path()).expect("its files") {
            let path = file.expect("a file").path();
            let key = path.strip_prefix(&root).expect("a key").to_string_lossy().into_owned();
            objects.insert(key, fs::read(path).expect("an object"));
        }
    }
    objects
}

#[test]
fn replaying_the_level_6_fixture_log_reproduces_its_recorded_state_hash() {
    Shop::unpack(6).replays_its_log();
}

#[test]
fn restoring_the_level_6_backup_and_replaying_the_log_reproduces_the_recorded_state_hash() {
    restores_its_backup(6);
}

#[test]
fn restoring_from_a_copy_of_the_level_6_bucket_reproduces_the_recorded_state_hash() {
    let shop = Shop::unpack(6);
    let newest = stored_objects(&shop).into_keys().rfind(|it| it.contains(".backups/"));
    let newest = newest.expect("a backup");
    let uploaded = &shop.facts["bucket"];
    let restored = shop.run(&format!(
        "backup restore bucket/{newest} --archive=bucket --to-revision={} --connections=keep \
         --data-dir=new --json",
        uploaded["revision"]
    ));
    let restored: Value = serde_json::from_str(&restored).expect("JSON");
    assert_eq!(restored["hash"], uploaded["hash"]);
}

#[test]
fn a_shop_restored_from_the_level_6_bucket_reopens_and_takes_ownership_of_the_bucket() {
    let old = Shop::unpack(6);
    let bucket = S3::start().expect("a port");
    bucket.state().objects = stored_objects(&old);
    let world = World::new(&bucket.url);
    fs::copy(old.here.path().join("master.key"), world.here().join("saved.key")).expect("the key");

    let name = own_host();
    let [http, https] = free_ports(2)[..] else { unreachable!() };
    // Without `--force`, the command would look for the old shop on port 80 of this machine.
    let init = format!(
        "init --json --dir {name} --address {name} --from {} {BUCKET_KEY} --key-file saved.key \
         --connections keep --force --set node.production=false --set beacon.relays= \
         --set node.listen.http={name}:{http} --set node.listen.https={name}:{https}",
        bucket.url
    );
    let written = ok(world.here(), &init);
    let mut written: Value = serde_json::from_str(&written).expect("JSON");
    // Sets the clock back to when the fixture was made, so that nothing in it has expired.
    let serve = text(&written["start_command"]);
    written["start_command"] =
        json!(format!("{serve} --test-clock --clock-offset-ms={}", old.clock_offset_ms));
    let host = world.start(&name, &written.to_string());
    assert_eq!(host.json("upgrade status")["feature_level"], NEWEST);
    assert_eq!(bucket.state().objects, stored_objects(&old), "a restore only reads");

    // These orders are in the bucket's log, and in none of its backups.
    for name in ["asked_to_cancel", "held", "after_the_backup"] {
        let id = old.id(name);
        let seen = &old.facts["staff_saw"][format!("/v1/admin/orders/{id}")];
        let restored = host.json(&format!("order show {id} --staff"));
        for field in ["number", "status", "payment", "cancellation_request"] {
            contains(&restored[field], &seen[field], name);
        }
    }

    // The restored settings still have the URL that the bucket had when the fixture was made, so
    // point them at this test's bucket.
    let old_claims = bucket.state().keys(".claim");
    host.ok(&format!("connection set backup --bucket-url {} {BUCKET_KEY}", bucket.url));
    let printed = host.ok("reopen --yes");
    assert!(printed.contains("The shop is open"), "{printed}");
    let claims = until("the bucket is claimed", || {
        Some(bucket.state().keys(".claim")).filter(|it| it.len() > old_claims.len())
    });
    assert!(claims.starts_with(&old_claims), "the new claim comes last: {claims:?}");
    host.ok(&format!("order ship {}", old.id("packed")));
}

#[test]
fn init_from_a_level_6_backup_restores_the_hosts_config_settings() {
    restores_its_host_settings(6);
}

#[test]
fn the_tls_certificate_stored_at_level_6_is_served_without_requesting_a_new_one() {
    Shop::unpack(6).serves_its_certificate();
}

#[test]
fn level_6_data_reads_the_same_before_and_after_the_upgrade() {
    let (shop, node) = upgraded_with_the_same_data(6);
    assert!(shop.run("order search B001PM --json").contains(shop.id("lost")));
    // A search must not find an erased buyer's data. "Gone" was in their bank transfer's reference.
    assert!(!shop.run("order search Gone --json").contains(shop.id("erased")));

    let checklist = shop.get("/v1/admin/checklist");
    let items = checklist["items"].as_array().expect("a list");
    let key_copy = items.iter().find(|it| it["name"] == "master_key").expect("the item");
    assert_eq!(key_copy["done"], true);
    shop.stops_with_valid_data(node);
}

#[test]
fn reservations_made_at_level_6_can_be_confirmed_and_paid_after_the_upgrade() {
    completes_reservations(6);
}

#[test]
fn payments_left_open_at_level_6_can_still_be_settled_after_the_upgrade() {
    completes_payments(6);
}

#[test]
fn returns_withdrawals_and_deliveries_begun_at_level_6_can_be_completed_after_the_upgrade() {
    completes_returns(6);
}

#[test]
fn level_6_reservations_keep_their_early_deadline_after_the_upgrade_unless_confirmed() {
    let (shop, node) = upgraded(6);
    let full_pay_by = shop.order("held")["full_pay_by"].clone();
    assert_eq!(shop.act(&shop.customer, "held", "commitments", &json!({}))["pay_by"], full_pay_by);
    shop.act(&shop.admin, "blocks_the_short_hold", "cancellations", &json!({}));
    assert!(shop.order_of_entry("short_hold_entry")["full_pay_by"].is_string());

    // A short hold lasts one hour in this shop.
    shop.run("clock advance 2h");
    shop.reaches("held_wishlist", "expired", "canceled");
    for name in ["held", "held_and_committed"] {
        shop.is_paid_by(name, TOTAL);
    }
    shop.stops_with_valid_data(node);
}

#[test]
fn orders_being_packed_at_level_6_can_be_shipped_canceled_or_picked_up_after_the_upgrade() {
    let (shop, node) = upgraded(6);
    shop.run(&format!("order cancel {} --staff", shop.id("asked_to_cancel")));
    shop.refunds("asked_to_cancel", TOTAL);
    assert_eq!(shop.order("asked_to_cancel")["cancellation_request"]["decision"]["accepted"], true);

    for name in ["packed", "unpacked", "cancellation_rejected", "readdressed", "lost"] {
        assert_eq!(shop.act(&shop.admin, name, "shipments", &json!({}))["status"], "shipping");
    }
    for name in ["redirected", "pick_up"] {
        let order = shop.act(&shop.admin, name, "deliveries", &json!({}));
        assert!(order["delivered_at"].is_string(), "{order}");
    }
    shop.pays_back("settled_with_surplus", 1_000);
    shop.run("clock advance 420h");
    shop.reaches("dated_back", "confirmed", "paid");
    shop.stops_with_valid_data(node);
}

#[test]
fn after_the_upgrade_a_level_6_draft_sale_can_be_published_and_a_pre_order_can_be_postponed() {
    let (shop, node) = upgraded(6);
    let draft = shop.sale("draft");
    let buy = format!("order create --sale {draft} --address {HOME}");
    assert!(stderr(&shop.output(&buy)).contains("not_found"));
    shop.run(&format!("sale update {draft} --draft false"));
    shop.run(&buy);

    shop.run(&format!("sale update {} --ships-from 2093-04-05", shop.sale("round")));
    until("the order has the new date", || {
        (shop.order("pre_order_of_round")["ships_from"] == "2093-04-05").then_some(())
    });

    // The old release extended this order's six-day payment period by one day.
    shop.run("clock advance 156h");
    shop.reaches("reserved", "expired", "canceled");
    shop.is_paid_by("extended", TOTAL);
    shop.stops_with_valid_data(node);
}

#[test]
fn mails_and_reminders_queued_at_level_6_are_sent_after_the_upgrade() {
    let (shop, node) = upgraded(6);
    let relay = send_old_mails(&shop);
    for (name, words) in [
        ("cancellation_rejected", "The courier has it."),
        ("pick_up", "Ring at the back door."),
        // The terms and the date have changed since these mails were queued.
        ("packed", "Be kind."),
        ("pre_order_of_round", "2091"),
    ] {
        let mails = shop.old_mails_about(&relay, &shop.facts["orders"][name]);
        assert!(mails.contains(words), "{name}: {words} is not in {mails}");
    }
    let news = shop.old_mails_about(&relay, &Value::Null);
    assert!(news.contains(shop.sale("postponed")), "{news}");

    // Entrants who were not drawn are notified two hours after the draw.
    shop.run("clock advance 2h");
    until("both entrants have their place", || (relay.with("not drawn").len() == 2).then_some(()));

    shop.run("clock advance 45h");
    let reminder = until("the reminder is sent", || relay.with("Shirts").pop());
    assert!(reminder.contains("To: kim@example.com"), "{reminder}");
    shop.stops_with_valid_data(node);
}
