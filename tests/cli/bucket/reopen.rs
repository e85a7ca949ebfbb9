//! `firstcome reopen` after a restore that has lost orders.

use std::fs;

use firstcome_testing::s3::Fault;
use time::OffsetDateTime;

use super::{restore_backup, shop, until_uploaded};
use crate::support::bucket_shop::{Host, World, attempt};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::ok;
use crate::support::transcript::own_host;

/// Story: when the operator skipped the stock correction that the manual describes, 6 buyers paid
/// for 3 units.
#[test]
fn a_payment_without_an_order_keeps_the_shop_closed_until_it_is_refunded() {
    let world = World::new("none");
    let mut old = world.found("");
    let sale = old.sale(2, "");
    let paused = old.sale(1, "");
    let buyers = world.buyers(3);
    old.ok(&format!("sale pause {paused}"));
    let kept = buyers[0].order(&old.api, &sale).expect("an order");
    old.ok("backup save shop.backup");
    buyers[0].pay(&old, &kept);
    let before: Vec<_> = world.stripe.account().books().intents.keys().cloned().collect();
    buyers[1].buy(&old, &sale);
    old.kill();
    let mut account = world.stripe.account();
    let (reference, lost) =
        account.books().intents.iter_mut().find(|it| !before.contains(it.0)).expect("it");
    lost.params["receipt_email"] = "bob@example.com".into();
    let reference = reference.clone();
    drop(account);

    let host = restore_backup(&world);
    let shown = host.ok("reopen --dry-run");
    let line = shown.lines().find(|it| it.starts_with("stripe")).expect("the payment");
    assert!(line.contains(&reference) && line.contains("bob@example.com"), "{shown}");
    assert!(shown.contains(&format!("to resume: {sale}")) && !shown.contains(&paused), "{shown}");
    host.refuses("reopen --yes", "--refund-unknown");
    let login = Request::get("/login").text_from(&host.api).expect("a page");
    assert!(
        login.contains("The shop is closed for now") && !login.contains("/login/code"),
        "{login}"
    );

    assert!(
        host.ok("reopen --yes --refund-unknown")
            .contains("Sales resumed: 1. Products offered: 0. Payments refunded: 1.")
    );
    assert!(host.ok("reopen --yes --refund-unknown").contains("nothing to do"));
    until("the buyer is told", || {
        world.relay.with("bob@example.com").pop().filter(|it| it.contains("25.00"))
    });
    assert!(world.relay.with("bob@example.com")[0].contains("You placed that order on"));
    buyers[0].until_order_is(&host, &kept, "paid");
    buyers[2].buy(&host, &sale);
    assert_eq!(buyers[1].order(&host.api, &sale), None);
    assert_eq!(world.stripe.kept_payments().len(), 2);
    assert!(host.ok(&format!("sale show {paused}")).contains("paused"));
}

/// Story: a draw was drawn a second time, with other winners.
#[test]
fn a_draw_whose_result_was_lost_in_a_restore_is_not_rerun_until_the_operator_asks_for_it() {
    let world = World::new("none");
    let mut old = world.found("");
    let buyer = world.buyers(1).remove(0);
    let draws = [(); 2].map(|()| old.sale(1, " --opening draw --opens-at +15s"));
    for draw in &draws {
        buyer.join(&old.api, draw).expect("an entry");
    }
    let state = |host: &Host, draw: &str| {
        buyer.get(&host.api, &format!("/v1/sales/{draw}/draw")).expect("the draw")["state"].clone()
    };
    old.ok("backup save shop.backup");
    until("they are drawn", || draws.iter().all(|it| state(&old, it) == "drawn").then_some(()));
    old.kill();

    let host = restore_backup(&world);
    let printed = host.ok(&format!("reopen --yes --draw {}", draws[0]));
    assert_eq!(printed.matches("it could have other winners now").count(), 2, "{printed}");
    assert!(printed.contains(&format!("firstcome sale resume {}", draws[1])), "{printed}");
    until("the chosen one is drawn", || (state(&host, &draws[0]) == "drawn").then_some(()));
    assert_ne!(state(&host, &draws[1]), "drawn");
    host.ok(&format!("sale resume {}", draws[1]));
    until("the other is drawn", || (state(&host, &draws[1]) == "drawn").then_some(()));
}

#[test]
fn a_restored_shop_cannot_reopen_if_it_lacks_orders_from_its_bucket_that_were_not_skipped_on_purpose()
 {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    let revision = old.json("backup save shop.backup")["revision"].clone();
    world.buyers(1)[0].order(&old.api, &sale).expect("an order");
    until_uploaded(&bucket, &old);
    old.kill();
    restore_backup(&world).refuses("reopen --yes", "restore from that bucket");
    let host = world.restore_with(|line| format!("{line} --to-revision {revision}"));
    assert!(host.ok("reopen --yes").contains("left out on purpose: 1."));
    assert_eq!(host.json(&format!("sale show {sale}"))["stock"]["available"], 5);
}

#[test]
fn doctor_asks_for_a_copy_of_the_master_key_until_keys_check_has_verified_one() {
    let world = World::new("none");
    let host = world.found("");
    let here = world.here();
    let is_asked = || {
        host.attempt("doctor")
            .1
            .lines()
            .any(|it| it.starts_with("checklist") && it.contains("master_key"))
    };
    ok(here, "keys init other.key");
    host.refuses("keys check other.key", "lacks version 1");
    host.refuses(&format!("keys check {}/master.key", host.name), "a host's own key file");
    assert!(is_asked());
    fs::rename(here.join("saved.key"), here.join("copy.key")).expect("the copy");
    host.ok("keys check copy.key");
    assert!(!is_asked());
}

#[test]
fn a_second_restore_does_not_refund_unknown_payments_that_the_operator_kept_after_the_first() {
    let world = World::new("none");
    let mut old = world.found("");
    let sale = old.sale(2, "");
    let buyers = world.buyers(2);
    let refunded = buyers[0].buy(&old, &sale);
    old.ok("backup save shop.backup");
    buyers[1].buy(&old, &sale);
    old.ok(&format!("order refund {refunded} --amount 5 --reason dent"));
    until("Stripe has refunded", || world.stripe.account().books().refunds.first().map(|_| ()));
    old.kill();
    let mut host = restore_backup(&world);
    assert!(host.ok("reopen --yes --force").contains(&format!("before you ship: {refunded}")));
    host.ok("backup save shop.backup");
    host.kill();

    let printed = restore_backup(&world).ok("reopen --yes --refund-unknown");
    assert!(printed.contains("accepted at an earlier reopening"), "{printed}");
    assert_eq!(world.stripe.account().books().refunds.len(), 1);
}

#[test]
fn a_shop_restored_during_a_bucket_outage_detects_lost_orders_once_the_bucket_is_back() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    old.ok("backup save shop.backup");
    world.buyers(1)[0].order(&old.api, &sale).expect("an order");
    until_uploaded(&bucket, &old);
    old.kill();
    bucket.state().lasting_fault = |_| Some(Fault::Dropped);
    let mut host = restore_backup(&world);
    assert!(host.ok("reopen --yes").contains("warning: the bucket"));
    host.start();
    bucket.state().lasting_fault = |_| None;
    host.until_prints("alarm list", "alarm orders_lost");
    old.start();
    old.until_prints("alarm list", "alarm stale_data");
    world.buyers(1)[0].buy(&host, &sale);
}

/// Gives every payment at Stripe an e-mail address, and returns their references.
fn name_buyers(world: &World) -> Vec<String> {
    let mut account = world.stripe.account();
    let mut references = Vec::new();
    for (reference, intent) in &mut account.books().intents {
        intent.params["receipt_email"] = "bob@example.com".into();
        references.push(reference.clone());
    }
    references
}

#[test]
fn an_uncaptured_payment_does_not_stop_a_restored_shop_from_reopening_and_is_canceled_on_request() {
    let world = World::new("none");
    let mut old = world.found("");
    let sale = old.sale(2, "");
    let buyer = world.buyers(1).remove(0);
    old.ok("backup save shop.backup");
    let order = buyer.order(&old.api, &sale).expect("an order");
    until("Stripe's form opens", || buyer.enter_card(&old.api, &order));
    old.kill();
    name_buyers(&world);

    let host = restore_backup(&world);
    let plan = host.json("reopen --dry-run");
    assert_eq!(plan["authorized_payments"][0]["email"], "bob@example.com", "{plan}");
    assert_eq!(plan["obstacles"], serde_json::json!([]));
    assert!(host.ok("reopen --yes --refund-unknown").contains("Authorisations canceled: 1."));
    until("the buyer is told", || world.relay.with("has canceled your payment").pop());
    assert!(world.stripe.account().books().refunds.is_empty());
    let again = restore_backup_beside(&world).json("reopen --dry-run");
    assert_eq!(again["authorized_payments"], serde_json::json!([]));
}

/// Restores `shop.backup` while another host of the shop is running.
fn restore_backup_beside(world: &World) -> Host {
    let bucket = format!("{} {}", world.bucket_url, crate::support::bucket_shop::BUCKET_KEY);
    world.restore_with(|line| line.replace(&bucket, "shop.backup") + " --force")
}

#[test]
fn concurrent_reopen_commands_refund_each_unknown_payment_once_and_mail_its_buyer_once() {
    let world = World::new("none");
    let mut old = world.found("");
    let sale = old.sale(2, "");
    old.ok("backup save shop.backup");
    for buyer in world.buyers(2) {
        buyer.buy(&old, &sale);
    }
    old.kill();
    name_buyers(&world);

    let host = restore_backup(&world);
    let shown = host.json("reopen --dry-run")["unknown_payments"][0]["provider_ref"].clone();
    let admin = ok(world.here(), "token --role admin --key-file saved.key");
    let body = serde_json::json!({ "refund_unknown": true, "provider_refs": [shown] }).to_string();
    let request = Request::post("/v1/cluster/reopenings", &body).by(admin.trim()).key("one");
    assert_eq!(request.send(&host.api).expect("a response").status, 409);
    assert!(world.stripe.account().books().refunds.is_empty());

    std::thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| host.ok("reopen --yes --refund-unknown"));
        }
    });
    until("both buyers are told", || {
        (world.relay.with("bob@example.com").len() == 2).then_some(())
    });
    assert_eq!(world.stripe.account().books().refunds.len(), 2);
    assert_eq!(host.ok("audit list --json").matches("UnknownPaymentRefund").count(), 2);
}

/// Story: a staging copy with the real Stripe key refunded the orders that the real shop had sold
/// since.
#[test]
fn a_staging_copy_refuses_to_refund_the_payments_of_the_production_shop() {
    let (world, bucket, real) = shop();
    let sale = real.sale(2, "");
    until_uploaded(&bucket, &real);
    let copy = world.restore_with(|line| line.replace("--connections keep", "--connections drop"));
    world.buyers(1)[0].buy(&real, &sale);
    assert!(world.connect_stripe(&copy).contains("this is a copy for a rehearsal"));
    world.connect_bucket(&copy);
    assert!(copy.ok("reopen --dry-run").contains("not compared with the real shop's files"));
    copy.refuses("reopen --yes --refund-unknown", "probably belong to the real shop");
    assert!(copy.ok("reopen --dry-run --force").contains("overridden by --force: this is a copy"));
    assert!(world.stripe.account().books().refunds.is_empty());
}

/// Story: the error message advised waiting for a host that no longer existed.
#[test]
fn a_restore_to_a_target_time_within_a_past_outage_fails_and_suggests_a_revision_instead() {
    let (world, bucket, mut old) = shop();
    old.sale(2, "");
    until_uploaded(&bucket, &old);
    old.kill();
    let now = OffsetDateTime::now_utc();
    let (hour, minute, second, milli) = now.time().as_hms_milli();
    let between = format!("{}T{hour:02}:{minute:02}:{second:02}.{milli:03}Z", now.date());
    let mut second = world.restore();
    second.ok("reopen --yes");
    until_uploaded(&bucket, &second);
    second.kill();

    let line = format!("{} --force --to-time {between}", world.init_from(&own_host()));
    let (exit, printed) = attempt(world.here(), &line);
    assert!(exit == 1 && printed.contains("was then restored"), "{printed}");
    assert!(!printed.contains("wait"), "{printed}");
    let revision = printed.split("--to-revision ").nth(1).and_then(|it| it.split(' ').next());
    let revision = revision.expect("a way out");
    world.restore_with(|line| format!("{line} --force --to-revision {revision}"));
}
