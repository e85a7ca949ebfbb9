//! Tests that a failing bucket neither stops sales nor closes a healthy shop.

use std::time::Duration;

use firstcome_testing::s3::{Fault, Operation};

use super::{shop, until_uploaded};
use crate::support::bucket_shop::World;
use crate::support::cluster::until;

#[test]
fn the_shop_keeps_selling_while_its_bucket_fails_and_uploads_the_backlog_afterwards() {
    let faults: [fn(Operation) -> Option<Fault>; 4] = [
        |_| Some(Fault::Dropped),
        |_| Some(Fault::Late(Duration::from_secs(4))),
        |it| it.writes().then_some(Fault::Error(507, "XMinioStorageFull")),
        |_| Some(Fault::Error(403, "InvalidAccessKeyId")),
    ];
    let (world, bucket, mut host) = shop();
    let sale = host.sale(9, "");
    let buyers = world.buyers(faults.len());
    let mut orders = Vec::new();
    for (fault, buyer) in faults.into_iter().zip(&buyers) {
        bucket.state().lasting_fault = fault;
        if orders.len() == 1 {
            host.start();
        }
        orders.push(buyer.buy(&host, &sale));
    }
    host.until_prints("alarm list", "InvalidAccessKeyId");

    bucket.state().lasting_fault = |_| None;
    until("the alarm ends", || {
        (!host.attempt("alarm list").1.contains("bucket_failing")).then_some(())
    });
    until_uploaded(&bucket, &host);
    host.kill();
    let restored = world.restore();
    for (buyer, order) in buyers.iter().zip(&orders) {
        buyer.until_order_is(&restored, order, "paid");
    }
}

#[test]
fn a_gap_in_the_uploaded_log_triggers_a_new_backup_even_without_permission_to_read_the_bucket() {
    let (world, bucket, mut host) = shop();
    bucket.state().lasting_fault =
        |it| (it == Operation::Get).then_some(Fault::Error(403, "AccessDenied"));
    let sale = host.sale(9, "");
    for buyer in world.buyers(3) {
        buyer.buy(&host, &sale);
    }
    host.until_prints("doctor", "s3:GetObject");
    until_uploaded(&bucket, &host);
    host.kill();
    let [log, backups] = [".log", ".backup"].map(|suffix| bucket.state().keys(suffix));
    bucket.state().objects.remove(&log[log.len() - 2]);

    host.start();
    until("there is a new backup", || (bucket.state().keys(".backup") != backups).then_some(()));
    let buyer = world.buyers(1).remove(0);
    let order = buyer.buy(&host, &sale);
    host.kill();
    bucket.state().lasting_fault = |_| None;
    let restored = world.restore();
    restored.ok("reopen --yes");
    buyer.until_order_is(&restored, &order, "paid");
}

#[test]
fn with_log_upload_disabled_the_bucket_gets_an_ownership_marker_but_no_log_files() {
    let bucket = firstcome_testing::s3::S3::start().expect("a port");
    let world = World::new(&bucket.url);
    let host = world.found(" --set backup.upload_log=false");
    world.connect_bucket(&host);
    until("the bucket is claimed", || bucket.state().keys(".claim").pop());
    world.buyers(1)[0].buy(&host, &host.sale(1, ""));
    assert!(bucket.state().keys(".log").is_empty());
}

#[test]
fn a_bucket_that_is_emptied_gets_a_new_backup() {
    let (world, bucket, mut host) = shop();
    let sale = host.sale(9, "");
    let buyers = world.buyers(2);
    buyers[0].buy(&host, &sale);
    bucket.state().objects.clear();
    let order = buyers[1].buy(&host, &sale);
    until("the bucket is claimed again", || bucket.state().keys(".claim").pop());
    host.kill();
    buyers[1].until_order_is(&world.restore(), &order, "paid");
}
