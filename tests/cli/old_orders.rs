//! Orders and queued mails stored by each earlier release are still processed after an upgrade.

use serde_json::{Value, json};

use crate::level_1_data::Shop;
use crate::level_4_data::LOOPBACK;
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{code, stderr, stdout};
use crate::support::relay::Relay;
use crate::support::serve::terminate;

/// Staff actions whose name in an order's `actions` is also their CLI subcommand.
const STEPS: [&str; 4] = ["settle", "pack", "ship", "deliver"];

/// Returns the mails about orders that are in the outbox.
fn order_mails(shop: &Shop) -> Vec<Value> {
    let outbox = shop.get("/v1/admin/effects?limit=100");
    let mails = outbox["data"].as_array().expect("a list").iter();
    mails.filter(|it| it["kind"] == "mail" && it["order_id"].is_string()).cloned().collect()
}

/// Takes an order through each of the [`STEPS`] that its `actions` list. Returns how many those were.
fn fulfil(shop: &Shop, name: &str) -> usize {
    let is_listed = |step: &&str| {
        shop.order(name)["actions"].as_array().expect("a list").contains(&json!(step))
    };
    let take = |step| {
        shop.run(&format!("order {step} {}", shop.id(name)));
        assert!(!is_listed(&step), "{name}: {step} can be repeated");
    };
    STEPS.into_iter().filter(is_listed).map(take).count()
}

fn goes_on(level: u64) {
    let mut shop = Shop::unpack(level);
    let names: Vec<_> = shop.facts["orders"].as_object().expect("orders").keys().cloned().collect();
    let node = shop.start_with(&[LOOPBACK, "--set=mail.transport=none"]);
    // Not every fixture has a queued mail, so ship an order to queue one before finalizing, while
    // the old feature level still applies. Orders are tried in turn, because buyers without an
    // account get no mail. Level 1 is exempt: release 0.1.0 sent no mails about orders.
    let queues_a_mail = |name: &String| {
        let path = format!("/v1/admin/orders/{}/shipments", shop.id(name));
        let request = Request::post(&path, r#"{"tracking_no": "OLD-LEVEL-1"}"#).by(&shop.admin);
        request.send(&shop.address).expect("a response").status < 300
            && order_mails(&shop).iter().any(|it| it["order_id"] == shop.id(name))
    };
    assert!(level == 1 || names.iter().any(queues_a_mail));
    shop.run("upgrade finalize");
    // The relay is connected before the restart. Otherwise the node could write a mail to a file first.
    let relay = Relay::start();
    shop.run(&format!(
        "connection set smtp --host 127.0.0.1 --port {} --tls none --from shop@example.com",
        relay.port
    ));
    assert_eq!(terminate(node), 0);

    let node = shop.start_with(&[LOOPBACK]);
    // Skips the backoff of the mails that have already been tried.
    shop.run("clock advance 10m");
    until("the old mails have left", || order_mails(&shop).is_empty().then_some(()));
    assert_eq!(relay.with("OLD-LEVEL-1").len(), usize::from(level > 1));

    let steps: usize = names.iter().map(|name| fulfil(&shop, name)).sum();
    assert!(steps > 1, "{steps}");
    until("the new mails have left", || order_mails(&shop).is_empty().then_some(()));
    assert_eq!(terminate(node), 0);
    shop.run("inspect check");
}

#[test]
fn orders_and_mails_from_feature_level_1_still_work_in_this_release() {
    goes_on(1);
}

#[test]
fn orders_and_mails_from_feature_level_2_still_work_in_this_release() {
    goes_on(2);
}

#[test]
fn orders_and_mails_from_feature_level_3_still_work_in_this_release() {
    goes_on(3);
}

#[test]
fn orders_and_mails_from_feature_level_4_still_work_in_this_release() {
    goes_on(4);
}

#[test]
fn orders_and_mails_from_feature_level_5_still_work_in_this_release() {
    goes_on(5);
}

#[test]
fn orders_and_mails_from_feature_level_6_still_work_in_this_release() {
    goes_on(6);
}

#[test]
fn a_backup_with_an_order_that_violates_an_invariant_still_verifies_and_restores() {
    let shop = Shop::unpack(5);
    let backup = include_bytes!("../fixtures/level-5/inconsistent.backup");
    std::fs::write(shop.here.path().join("new.backup"), backup).unwrap();

    let verified = shop.output("backup verify new.backup");
    let printed = stdout(&verified) + &stderr(&verified);
    assert_eq!(code(&verified), 0, "{printed}");
    assert!(printed.contains("S13") && printed.contains("intact and can be restored"), "{printed}");
    shop.run("backup restore new.backup --connections=drop --data-dir=new");
}
