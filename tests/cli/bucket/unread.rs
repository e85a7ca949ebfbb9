//! Tests that a failed bucket request is never treated as a valid result, such as an empty bucket.

use std::sync::Arc;

use firstcome_testing::s3::{Fault, Operation, S3};

use super::{restore_backup, shop, until_uploaded};
use crate::support::bucket_shop::{Host, World, attempt};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{run, stderr, stdout};
use crate::support::transcript::own_host;

/// Saves `shop.backup`, has a buyer pay, and loses the host.
fn lose_after_a_backup() -> (World, S3) {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(5, "");
    old.ok("backup save shop.backup");
    world.buyers(1)[0].buy(&old, &sale);
    old.kill();
    (world, bucket)
}

/// Makes the bucket refuse to send one object, as if a lifecycle rule had archived it.
fn archive(bucket: &S3, key: &str) {
    let archived = key.to_owned();
    bucket.state().chooser = Some(Arc::new(move |operation, key: &str| {
        (operation == Operation::Get && key == archived)
            .then_some(Fault::Error(403, "InvalidObjectState"))
    }));
}

fn refunds_nothing(world: &World, host: &Host, words: &str) {
    host.refuses("reopen --yes --refund-unknown", words);
    assert!(world.stripe.account().books().refunds.is_empty());
}

#[test]
fn replacing_or_removing_an_unreadable_bucket_does_not_let_a_restored_shop_refund_unknown_payments()
{
    let (world, bucket) = lose_after_a_backup();
    let next = S3::start().expect("a port");
    bucket.state().lasting_fault = |_| Some(Fault::Dropped);
    let host = restore_backup(&world);
    refunds_nothing(&world, &host, "the bucket could not be read");
    host.ok(&format!("connection set backup --bucket-url {}", next.url));
    refunds_nothing(&world, &host, "the bucket could not be read");
    host.ok("connection remove backup");
    refunds_nothing(&world, &host, "disconnected after the restore");
    assert!(host.ok("reopen --yes --refund-unknown --force").contains("Payments refunded: 1."));
}

#[test]
fn an_unreadable_log_file_in_the_bucket_fails_a_restore_and_is_flagged_by_a_reopen_dry_run() {
    let (world, bucket) = lose_after_a_backup();
    let last = bucket.state().keys(".log").pop().expect("a file");
    archive(&bucket, &last);
    let plan = restore_backup(&world).json("reopen --dry-run");
    assert_eq!(plan["later_changes"]["has_unknown"], true, "{plan}");

    let (exit, printed) = attempt(world.here(), &(world.init_from(&own_host()) + " --force"));
    assert!(exit == 1 && printed.contains(&last) && !printed.contains("--key-id"), "{printed}");
    let revision = printed.split("--to-revision ").nth(1).and_then(|it| it.split(' ').next());
    let revision = revision.expect("a way out");
    world.restore_with(|line| format!("{line} --force --to-revision {revision}"));
}

/// Story: when a single backup was archived and unreadable, the restore blamed the key.
#[test]
fn a_restore_warns_about_an_unreadable_backup_in_the_bucket_and_uses_another_one() {
    let bucket = S3::start().expect("a port");
    let world = World::new(&bucket.url);
    let mut host = world.found(" --set backup.every=1s");
    world.connect_bucket(&host);
    until("the bucket is claimed", || bucket.state().keys(".claim").pop());
    let buyer = world.buyers(1).remove(0);
    let order = buyer.buy(&host, &host.sale(1, ""));
    until("there are several backups", || (bucket.state().keys(".backup").len() > 2).then_some(()));
    until_uploaded(&bucket, &host);
    host.kill();

    let old = "n1.2020-01-01T00-00-00.000Z.backup".to_owned();
    bucket.state().objects.insert(old.clone(), Vec::new());
    let newest = bucket.state().keys(".backup").into_iter().rfind(|it| it.contains('/'));
    for key in [old, newest.expect("a backup")] {
        archive(&bucket, &key);
        let name = own_host();
        let line = world.init_from(&name) + " --force";
        let output = run(world.here(), &line.split(' ').collect::<Vec<_>>());
        assert!(stderr(&output).contains(&format!("{key} cannot be read")), "{output:?}");
        buyer.until_order_is(&world.start(&name, &stdout(&output)), &order, "paid");
    }
}

#[test]
fn old_log_files_are_deleted_even_if_every_bucket_listing_starts_with_an_empty_page() {
    let bucket = S3::start().expect("a port");
    let lists = std::sync::atomic::AtomicUsize::new(0);
    bucket.state().chooser = Some(Arc::new(move |operation, _: &str| {
        let is_first =
            || lists.fetch_add(1, std::sync::atomic::Ordering::Relaxed).is_multiple_of(2);
        (operation == Operation::List && is_first()).then_some(Fault::EmptyPage)
    }));
    let world = World::new(&bucket.url);
    let host = world.found(" --set backup.archive_keep=1s");
    world.connect_bucket(&host);
    until("the bucket is claimed", || bucket.state().keys(".claim").pop());
    host.sale(1, "");
    let file = until("there is a log", || bucket.state().keys(".log").pop());
    until("it has expired", || (!bucket.state().objects.contains_key(&file)).then_some(()));
}

#[test]
fn a_payment_taken_while_the_bucket_is_unreachable_is_reported_in_metrics_and_by_doctor() {
    let (world, bucket, host) = shop();
    let sale = host.sale(2, "");
    let buyers = world.buyers(2);
    let is_counted = || {
        let metrics = Request::get("/metrics").text_from(&host.api).expect("the metrics");
        !metrics.contains("firstcome_bucket_bypassed_calls_total 0\n")
    };
    buyers[0].buy(&host, &sale);
    assert!(!is_counted() && !host.attempt("doctor").1.contains("without the bucket"));
    bucket.state().lasting_fault = |_| Some(Fault::Dropped);
    buyers[1].buy(&host, &sale);
    bucket.state().lasting_fault = |_| None;
    assert!(is_counted());
    host.until_prints("doctor", "last went ahead without the bucket at 20");
}
