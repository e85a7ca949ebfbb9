//! What release 0.6.0 was the first to store, apart from its open orders.

use serde_json::Value;

use super::open_orders::{finds, old_mails_about, send_old_mails};
use super::shop::Shop;
use crate::support::cluster::until;

test_levels! {
    [level_6 = 6, level_7 = 7]:
    searches_still_work_and_queued_mails_keep_their_old_facts,
}

fn searches_still_work_and_queued_mails_keep_their_old_facts(level: u64) {
    let mut shop = Shop::upgraded(level);
    assert!(finds(&shop, "B001PM", "lost"));
    // A search must not find an erased buyer's data. "Gone" was in their bank transfer's reference.
    assert!(!finds(&shop, "Gone", "erased"));

    let checklist = shop.get("/v1/admin/checklist");
    let items = checklist["items"].as_array().expect("a list");
    let key_copy = items.iter().find(|it| it["name"] == "master_key").expect("the item");
    assert_eq!(key_copy["done"], true);

    let relay = send_old_mails(&shop);
    for (name, words) in [
        ("cancellation_rejected", "The courier has it."),
        ("pick_up", "Ring at the back door."),
        // The terms and the date have changed since these mails were queued.
        ("packed", "Be kind."),
        ("pre_order_of_round", "2091"),
    ] {
        let mails = old_mails_about(&shop, &relay, &shop.facts["orders"][name]);
        assert!(mails.contains(words), "{name}: {words} is not in {mails}");
    }
    let news = old_mails_about(&shop, &relay, &Value::Null);
    assert!(news.contains(shop.sale("postponed")), "{news}");

    // Entrants who were not drawn are notified two hours after the draw.
    shop.advance_hours(2);
    until("both entrants have their place", || (relay.with("not drawn").len() == 2).then_some(()));

    shop.advance_hours(45);
    let reminder = until("the reminder is sent", || relay.with("Shirts").pop());
    assert!(reminder.contains("To: kim@example.com"), "{reminder}");
    shop.stops_with_valid_data();
}
