//! What is particular to the data of release 0.5.0.

use serde_json::Value;

use super::open_orders::{old_mails_about, send_old_mails};
use super::shop::{Shop, text};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{code, stderr, stdout};

#[test]
fn a_stored_response_is_replayed_and_queued_mails_and_reminders_are_sent() {
    let mut shop = Shop::upgraded(5);
    // Retries a connection test with its old idempotency key. The bucket no longer exists, so a
    // successful result can only be a replay of the response that the old release stored.
    let stored = &shop.facts["stored_response"];
    let operator = shop.token(&format!("--role=admin --subject={}", text(&stored["by"])));
    let retry = Request::post(text(&stored["path"]), "{}").by(&operator).key("before-the-upgrade");
    assert_eq!(shop.send(retry).body, stored["body"]);

    let relay = send_old_mails(&shop);
    let others = old_mails_about(&shop, &relay, &Value::Null);
    for words in ["mail_held", "shop.localhost", shop.sale("soon")] {
        assert!(others.contains(words), "{words} is not in {others}");
    }

    // Two buyers booked this reminder, and one has canceled it.
    shop.advance_hours(47);
    let reminder = until("the reminder is sent", || relay.with("Shirts").pop());
    assert!(reminder.contains("To: kim@example.com") && reminder.contains("Gray"), "{reminder}");
    shop.stops_with_valid_data();
}

#[test]
fn a_backup_with_an_order_that_violates_an_invariant_still_verifies_and_restores() {
    let shop = Shop::unpack(5);
    let backup = include_bytes!("../../fixtures/level-5/inconsistent.backup");
    std::fs::write(shop.path("new.backup"), backup).expect("a file");

    let verified = shop.output("backup verify new.backup");
    let printed = stdout(&verified) + &stderr(&verified);
    assert_eq!(code(&verified), 0, "{printed}");
    assert!(printed.contains("S13") && printed.contains("intact and can be restored"), "{printed}");
    shop.run("backup restore new.backup --connections=drop --data-dir=new");
}
