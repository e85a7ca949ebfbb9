//! `init --from` with the URL of a bucket.

use std::fs;

use firstcome_testing::s3::{Fault, Operation, S3};

use super::{shop, until_uploaded, writes};
use crate::old_data::{FLOOR, Shop};
use crate::support::bucket_shop::{BUCKET_KEY, World, attempt};
use crate::support::cluster::{free_ports, until};
use crate::support::lost_drop::lose_and_restore;
use crate::support::process::ok;
use crate::support::serve::terminate;
use crate::support::transcript::own_host;

#[test]
fn every_paid_order_is_restored_after_losing_a_single_host_and_then_a_three_host_cluster() {
    let (world, _bucket, host) = shop();
    let host = lose_and_restore(&world, vec![host], 1);
    lose_and_restore(&world, world.grow(host), 2);
}

#[test]
fn a_restore_with_missing_or_damaged_files_says_why_and_changes_nothing() {
    let (world, bucket, mut host) = shop();
    let here = world.here();
    let sale = host.sale(5, "");
    for buyer in world.buyers(3) {
        buyer.buy(&host, &sale);
    }
    host.kill();
    let name = own_host();
    let before = writes(&bucket);
    let restore = world.init_from(&name);
    let refused = |line: &str, wanted: i32, words: &str| {
        let (exit, printed) = attempt(here, line);
        assert!(exit == wanted && printed.contains(words), "{line}: {exit} {printed}");
        assert!(!here.join(&name).exists() && !printed.contains("X-Amz"), "{line}");
    };
    ok(here, "keys init other.key");
    refused(
        &restore.replace("saved.key", "other.key"),
        78,
        "the master key is not that of a shop in",
    );
    refused(&restore.replace("/shop ", "/shop/empty "), 1, "has no backups: check the URL");
    refused(&restore.replace("/shop ", "/other "), 1, "NoSuchBucket");
    refused(&format!("{restore} --cluster 1"), 1, "no backup of the cluster 1");
    refused(
        &restore.replace(&format!(" {BUCKET_KEY}"), ""),
        64,
        "needs --key-id and --secret-file",
    );
    bucket.state().lasting_fault =
        |it| (it == Operation::Get).then_some(Fault::Error(403, "AccessDenied"));
    refused(&restore, 78, "s3:GetObject");
    bucket.state().lasting_fault = |_| Some(Fault::Dropped);
    refused(&restore, 69, "cannot read from");
    bucket.state().lasting_fault = |_| None;

    let whole = bucket.state().objects.clone();
    let log = bucket.state().keys(".log");
    bucket.state().objects.remove(&log[log.len() - 2]);
    refused(&restore, 1, "--to-revision");
    bucket.state().objects = whole;
    for (_, backup) in bucket.state().objects.iter_mut().filter(|it| it.0.ends_with(".backup")) {
        let late = backup.len() - 100;
        backup[late] ^= 1;
    }
    refused(&restore, 65, "are damaged");
    assert_eq!(writes(&bucket), before);
}

#[test]
fn an_order_placed_just_before_a_clean_shutdown_is_restored_without_reading_old_log_files() {
    let (world, bucket, mut first) = shop();
    until_uploaded(&bucket, &first);
    first.kill();
    // Restore once first. That raises the revision enough for many older log files to fit below it.
    let mut host = world.restore();
    host.ok("reopen --yes");
    until_uploaded(&bucket, &host);
    let sale = host.sale(5, "");
    let buyer = world.buyers(1).remove(0);
    let order = buyer.order(&host.api, &sale).expect("an order");
    assert_eq!(terminate(host.node.take().expect("a node").process), 0);

    let newest = bucket.state().keys(".log").pop().expect("a file");
    let folder = newest.split('/').next().expect("it");
    let time = newest.rsplit('-').next().expect("it");
    let old = (1..=100_000).map(|it| (format!("{folder}/{it:020}-{it:020}-{time}"), Vec::new()));
    bucket.state().objects.extend(old);
    bucket.state().requests.clear();
    let restored = world.restore();
    buyer.until_order_is(&restored, &order, "payment_pending");
    let requests = bucket.state().requests.clone();
    assert!(requests.len() < 40, "{requests:?}");
}

#[test]
fn a_trial_restore_never_writes_to_the_bucket_or_closes_the_real_shop() {
    let (world, bucket, host) = shop();
    let sale = host.sale(5, "");
    until_uploaded(&bucket, &host);
    let before = bucket.state().objects.clone();
    let copy = world.restore_with(|line| line.replace("--connections keep", "--connections drop"));
    copy.ok("reopen --yes");
    let kept = world.restore_with(|line| line + " --force");
    assert!(kept.ok("reopen --dry-run").contains(&format!("to resume: {sale}")));

    world.buyers(1)[0].buy(&host, &sale);
    let new = bucket.state().keys("").into_iter().filter(|it| !before.contains_key(it));
    let new: Vec<_> = new.filter(|it| !it.contains(".0.log/")).collect();
    assert!(new.is_empty(), "{new:?}");
}

/// Story: a fresh `init` accepted the lost shop's bucket, and deleted its backups on schedule.
#[test]
fn a_new_shop_warns_that_its_bucket_holds_another_shops_backups_and_never_deletes_them() {
    let (lost, bucket, mut host) = shop();
    let sale = host.sale(5, "");
    until_uploaded(&bucket, &host);
    host.kill();
    bucket.state().objects.insert("n1.2020-01-01T00-00-00.000Z.backup".to_owned(), Vec::new());
    let before = bucket.state().objects.clone();

    let world = World::new(&bucket.url);
    let new =
        world.found(" --set backup.every=1s --set backup.keep=1 --set backup.archive_keep=1s");
    assert!(world.connect_bucket(&new).contains("already holds backups of another shop"));
    let deletions = bucket.state().count(Operation::Delete);
    until("it deletes its own files", || {
        (bucket.state().count(Operation::Delete) > deletions + 2).then_some(())
    });
    let now = bucket.state().objects.clone();
    assert!(before.iter().all(|(key, bytes)| now.get(key) == Some(bytes)));
    lost.restore().ok(&format!("sale show {sale}"));
}

#[test]
fn a_restore_from_the_bucket_has_the_orders_from_before_and_after_an_upgrade() {
    let old = Shop::unpack(6);
    let bucket = S3::start().expect("a port");
    let world = World::new(&bucket.url);
    for (from, to) in [("master.key", "saved.key"), ("empty.backup", "level-6.backup")] {
        fs::copy(old.path(from), world.here().join(to)).expect("a file");
    }
    let source = format!("{} {BUCKET_KEY}", bucket.url);
    // The fixture's certificate authority is on a closed loopback port.
    let restore_from = |file: &str| {
        let [http, https] = free_ports(2)[..] else { unreachable!() };
        world.restore_with(|line| {
            let ports = format!("http=127.0.0.1:{http} --set node.listen.https=127.0.0.1:{https}");
            line.replace(&source, file)
                .replace(" --set tls.acme.name=", "")
                .replace("https= --set node.listen.http=", &ports)
                + " --force"
        })
    };
    let mut host = restore_from("level-6.backup");
    host.ok("reopen --yes --force");
    world.connect_bucket(&host);
    let sale = host.sale(2, "");
    let buyers = world.buyers(2);
    let before = buyers[0].order(&host.api, &sale).expect("an order");
    until_uploaded(&bucket, &host);
    assert_eq!(host.json("upgrade status")["feature_level"], FLOOR);

    host.ok("upgrade finalize --yes");
    let after = buyers[1].order(&host.api, &sale).expect("an order");
    until_uploaded(&bucket, &host);
    host.kill();

    let restored = restore_from(&source);
    buyers[0].until_order_is(&restored, &before, "payment_pending");
    buyers[1].until_order_is(&restored, &after, "payment_pending");
    assert!(restored.ok("reopen --yes").contains("The shop is open"));
}

/// Operators use this sequence to move a shop from its bucket into containers.
#[test]
fn a_backup_of_a_restored_shop_that_has_not_yet_reopened_can_itself_be_restored_and_reopened() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(2, "");
    let buyer = world.buyers(1).remove(0);
    let order = buyer.buy(&old, &sale);
    until_uploaded(&bucket, &old);
    old.kill();
    let mut between = world.restore();
    between.ok("backup save shop.backup");
    between.kill();

    let host = super::restore_backup(&world);
    assert!(host.ok("reopen --yes").contains("Sales resumed: 1."));
    buyer.until_order_is(&host, &order, "paid");
}
