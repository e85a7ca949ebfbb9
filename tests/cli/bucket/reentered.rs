//! Card payments that staff record as transfers, for orders that they enter again after a restore.

use super::restore_backup;
use crate::support::bucket_shop::{Host, World};

/// A restored shop that has lost two paid orders of 25.00.
struct Loss {
    host: Host,
    world: World,
    sale: String,
    payments: Vec<String>,
}

impl Loss {
    fn new() -> Self {
        let world = World::new("none");
        let mut old = world.found("");
        let sale = old.sale(4, "");
        old.ok("backup save shop.backup");
        for buyer in world.buyers(2) {
            buyer.buy(&old, &sale);
        }
        old.kill();
        let mut account = world.stripe.account();
        let paid = account.books().intents.iter().filter(|(_, intent)| intent.received > 0);
        let payments = paid.map(|(id, _)| id.clone()).collect();
        drop(account);
        let host = restore_backup(&world);
        Self { host, world, sale, payments }
    }

    /// Returns the number of the lost order of a payment.
    fn number_of(&self, payment: &str) -> String {
        let plan = self.host.json("reopen --dry-run");
        let mut listed = plan["unknown_payments"].as_array().expect("a list").iter();
        let found = listed.find(|it| it["provider_ref"] == payment).expect("the payment");
        found["order_number"].as_str().expect("a number").to_owned()
    }

    /// Enters an order of `buyer` with these flags, and returns its number.
    fn enter(&self, buyer: &str, flags: &str) -> String {
        let order = self.host.json(&format!(
            "order create --lost {flags} --sale {} --for-email {buyer}@example.com --quantity 1",
            self.sale
        ));
        order["number"].as_str().expect("a number").to_owned()
    }

    /// Enters an order under a new number with one transfer, and returns that number.
    fn enter_paid(&self, buyer: &str, amount: u32, reference: &str) -> String {
        let number = self.enter(buyer, &format!("--key {buyer}"));
        self.host.ok(&format!("order transfer {number} --amount {amount} --reference {reference}"));
        number
    }

    /// Returns the lines of `reopen --dry-run` that report an order that does not match its
    /// payment.
    fn mismatches(&self) -> String {
        let shown = self.host.ok("reopen --dry-run");
        shown
            .lines()
            .filter(|line| line.contains("correct the order"))
            .collect::<Vec<_>>()
            .join("\n")
    }

    fn reconcile(&self) -> String {
        let day = time::OffsetDateTime::now_utc().date();
        self.host.attempt(&format!("payment reconcile --day {day} --provider stripe")).1
    }

    fn refunds(&self) -> usize {
        self.world.stripe.account().books().refunds.len()
    }
}

/// Story: the payment was refunded, and the order that was entered for it stayed paid.
#[test]
fn a_restored_shop_does_not_refund_an_unknown_payment_whose_order_staff_have_reentered() {
    let loss = Loss::new();
    let honoured = &loss.payments[0];
    loss.enter_paid("bob", 25, honoured);
    let printed = loss.host.ok("reopen --yes --refund-unknown");
    assert!(printed.contains(&format!("are not refunded: {honoured}")), "{printed}");
    assert!(printed.contains("Payments refunded: 1."), "{printed}");
    assert_eq!(loss.refunds(), 1);
}

/// Story: with a forgotten transfer, the buyer got the refund and kept the order.
#[test]
fn refunding_an_unknown_payment_needs_force_if_staff_reentered_an_order_with_the_same_number() {
    let loss = Loss::new();
    let number = loss.number_of(&loss.payments[0]);
    loss.enter("bob", &format!("--number {number}"));
    loss.host.refuses("reopen --yes --refund-unknown", &format!("paid for the order {number}"));
    assert_eq!(loss.refunds(), 0);
    assert!(
        loss.host.ok("reopen --yes --refund-unknown --force").contains("Payments refunded: 1.")
    );
}

#[test]
fn a_restored_shop_cannot_reopen_if_a_reentered_order_has_a_duplicate_or_wrong_payment_reference() {
    let loss = Loss::new();
    let numbers = [
        loss.enter_paid("bob", 25, &loss.payments[0]),
        loss.enter_paid("cat", 25, &loss.payments[0]),
        loss.enter_paid("dan", 25, &format!("{}x", loss.payments[1])),
    ];
    let by_bank = loss.enter_paid("eve", 25, "statement-3");
    let mismatches = loss.mismatches();
    assert!(numbers.iter().all(|number| mismatches.contains(number)), "{mismatches}");
    assert!(!mismatches.contains(&by_bank), "{mismatches}");
    loss.host.refuses("reopen --yes --refund-unknown", "correct the order");
    assert_eq!(loss.refunds(), 0);
}

/// Story: a transfer of 8 instead of 80 hid the payment, and the shop kept the difference.
#[test]
fn a_reentered_order_is_reported_as_a_mismatch_if_its_amount_is_too_low_or_it_was_charged_back() {
    let loss = Loss::new();
    loss.world.stripe.account().books().dispute(&loss.payments[1], "lost");
    let short = loss.enter_paid("bob", 2, &loss.payments[0]);
    let disputed = loss.enter_paid("cat", 25, &loss.payments[1]);
    let mismatches = loss.mismatches();
    assert!(mismatches.contains(&short) && mismatches.contains(&disputed), "{mismatches}");
}

#[test]
fn a_refund_lost_in_a_restore_is_reported_as_a_payment_mismatch_until_staff_record_it_again() {
    let loss = Loss::new();
    loss.world.stripe.account().books().refund_in_dashboard(&loss.payments[0], 1000);
    let number = loss.enter_paid("bob", 25, &loss.payments[0]);
    assert!(loss.mismatches().contains(&number));
    loss.host.ok(&format!("order refund {number} --amount 10 --reason Repeated --key once"));
    loss.host.ok(&format!("payment resolve {number} --outcome refunded --reason Stripe"));
    assert_eq!(loss.mismatches(), "");
}

/// Story: the report advised refunding the payment of an order that staff had entered again.
#[test]
fn reconciliation_matches_a_payment_to_the_order_that_staff_reentered_after_a_restore() {
    let loss = Loss::new();
    loss.enter_paid("bob", 25, &loss.payments[0]);
    loss.host.ok("reopen --yes --force");
    let report = loss.reconcile();
    assert!(report.contains(&loss.payments[1]) && !report.contains(&loss.payments[0]), "{report}");

    loss.world.stripe.account().books().refund_in_dashboard(&loss.payments[0], 2500);
    let report = loss.reconcile();
    let line = report.lines().find(|line| line.contains(&loss.payments[0]));
    assert!(line.is_some_and(|line| line.contains("refunded_there")), "{report}");
}
