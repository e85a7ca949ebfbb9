//! A host that was presumed lost returns, or a host is rolled back to a snapshot.

use std::fs;
use std::process::Command;

use firstcome_testing::s3::{Fault, Operation};

use super::{shop, until_uploaded, writes};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::ok;

#[test]
fn a_restored_shop_refuses_to_reopen_if_the_old_host_took_an_order_after_the_restore() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    let buyers = world.buyers(2);
    until_uploaded(&bucket, &old);
    old.kill();
    let new = world.restore();
    old.start();
    let order = buyers[0].order(&old.api, &sale).expect("an order");
    until_uploaded(&bucket, &old);
    new.refuses("reopen --yes", "a change of orders or money");
    buyers[0].pay(&old, &order);

    // The operator discards the old host's changes.
    new.ok("reopen --yes --force --refund-unknown");
    let payment =
        buyers[1].order(&old.api, &sale).and_then(|it| buyers[1].enter_card(&old.api, &it));
    payment.and_then(|it| buyers[1].confirm(&old.api, &it));
    old.until_prints("alarm list", "alarm stale_data");
    assert!(world.stripe.kept_payments().is_empty());
}

#[test]
fn a_restored_shop_aborts_its_reopening_if_the_old_host_takes_a_payment_during_it() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    let buyer = world.buyers(1).remove(0);
    let order = buyer.order(&old.api, &sale).expect("an order");
    let payment = until("Stripe's form opens", || buyer.enter_card(&old.api, &order));
    until_uploaded(&bucket, &old);
    let mut new = world.restore_with(|line| line + " --force");

    // Stall `reopen` in its backup upload, after its checks have found no problem. The old host
    // takes a payment in the meantime.
    bucket.state().faults.push_back((Operation::Complete, Fault::Held));
    std::thread::scope(|scope| {
        scope.spawn(|| new.refuses("reopen --yes", "of orders or money"));
        until("the backup is under way", || bucket.state().is_holding.then_some(()));
        buyer.confirm(&old.api, &payment).expect("the old host takes the money");
        buyer.until_order_is(&old, &order, "paid");
        bucket.state().is_holding = false;
    });

    old.kill();
    new.kill();
    let again = world.restore();
    again.ok("reopen --yes");
    buyer.until_order_is(&again, &order, "paid");
}

/// Story: the lost host booted again two days later, and refunded an order that had been shipped.
#[test]
fn a_replaced_host_that_restarts_issues_no_refunds_even_if_the_backup_bucket_is_unreachable() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    let buyers = world.buyers(2);
    let order = buyers[0].order(&old.api, &sale).expect("an order");
    let payment = until("Stripe's form opens", || buyers[0].enter_card(&old.api, &order));
    until_uploaded(&bucket, &old);
    old.kill();
    let mut new = world.restore();
    new.ok("reopen --yes");
    buyers[0].confirm(&new.api, &payment).expect("the new host takes the money");
    buyers[0].until_order_is(&new, &order, "paid");
    new.kill();

    bucket.state().lasting_fault = |_| Some(Fault::Dropped);
    old.start();
    // The old host cancels the order, so it treats the payment as late and wants to refund it.
    old.ok(&format!("order cancel {order} --staff"));
    old.until_prints("alarm list", "alarm refunds_waiting");
    let before = bucket.state().objects.clone();
    bucket.state().lasting_fault = |_| None;
    old.until_prints("alarm list", "restored and reopened on another host");
    old.start();
    old.until_prints("alarm list", "alarm stale_data");
    assert_eq!(buyers[1].order(&old.api, &sale), None);
    old.refuses("reopen --yes --force", "out of date");
    assert_eq!(world.stripe.kept_payments(), [payment]);
    assert!(bucket.state().objects == before, "the old host has written to the bucket");
}

#[test]
fn a_host_whose_data_is_older_than_its_bucket_refuses_orders_until_the_loss_is_accepted() {
    let (world, bucket, mut host) = shop();
    let here = world.here();
    let sale = host.sale(1, "");
    let buyers = world.buyers(2);
    until_uploaded(&bucket, &host);
    host.kill();
    let data = here.join(&host.name).join("data");
    assert!(
        Command::new("cp")
            .arg("-a")
            .arg(&data)
            .arg(here.join("snapshot"))
            .status()
            .expect("cp")
            .success()
    );
    host.start();
    buyers[0].buy(&host, &sale);
    assert_eq!(host.status_of("/alarmz"), Some(200));
    host.kill();
    fs::remove_dir_all(&data).expect("the data");
    fs::rename(here.join("snapshot"), &data).expect("the snapshot");

    let before = writes(&bucket);
    host.start();
    host.until_prints("alarm list", "alarm stale_data");
    assert!(host.attempt("alarm list").1.contains("paid orders that a restore leaves out"));
    until("a monitor hears of it", || (host.status_of("/alarmz") == Some(503)).then_some(()));
    assert_eq!(buyers[1].order(&host.api, &sale), None);
    let page = Request::get(&format!("/sales/{sale}")).text_from(&host.api).expect("a page");
    assert!(page.contains("The shop is closed for now") && !page.contains("left"), "{page}");
    assert_eq!(writes(&bucket), before);

    host.kill();
    ok(here, &format!("recover apply --config {}/cluster.toml --yes", host.name));
    host.start();
    host.refuses("reopen --yes --refund-unknown", "of orders or money");
    host.ok("reopen --yes --refund-unknown --force");
    buyers[1].buy(&host, &sale);
    assert_eq!(world.stripe.kept_payments().len(), 1);
}

#[test]
fn a_shop_restored_from_an_outdated_bucket_refuses_to_reopen_and_names_the_current_bucket() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    let next = format!("{}/next", bucket.url);
    old.ok(&format!("connection set backup --bucket-url {next}"));
    until("the next one is claimed", || {
        bucket.state().keys(".claim").into_iter().find(|it| it.starts_with("next/"))
    });
    world.buyers(1)[0].buy(&old, &sale);
    old.kill();
    world.restore().refuses("reopen --yes", &format!("the bucket {next}/ goes on"));
}

#[test]
fn the_old_host_marks_its_data_stale_even_if_the_restored_shop_switched_to_another_bucket() {
    let (world, bucket, mut old) = shop();
    until_uploaded(&bucket, &old);
    old.kill();
    let [new, second] = [(); 2].map(|()| world.restore_with(|line| line + " --force"));
    new.ok(&format!("connection set backup --bucket-url {}/next", bucket.url));
    new.ok("reopen --yes");
    until("the next one is claimed", || {
        bucket.state().keys(".claim").into_iter().find(|it| it.starts_with("next/"))
    });
    old.start();
    old.until_prints("alarm list", "alarm stale_data");
    second.refuses("reopen --yes", "was reopened on another host");
}

#[test]
fn if_two_restored_copies_reopen_concurrently_only_the_first_to_finish_succeeds() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    until_uploaded(&bucket, &old);
    old.kill();
    let [slow, quick] = [(); 2].map(|()| world.restore());
    bucket.state().faults.push_back((Operation::Complete, Fault::Held));
    std::thread::scope(|scope| {
        scope.spawn(|| slow.refuses("reopen --yes", "was reopened on another host"));
        until("the backup is under way", || bucket.state().is_holding.then_some(()));
        quick.ok("reopen --yes");
        bucket.state().is_holding = false;
    });
    assert_eq!(bucket.state().keys(".claim").len(), 2);
    world.buyers(1)[0].buy(&quick, &sale);
}
