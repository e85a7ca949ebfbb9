//! Tests of cloning a single-host shop, by accident or as a staging copy. `jepsen bucket` tests
//! clones that race with the original.

use std::collections::BTreeMap;
use std::fs;

use firstcome_testing::s3::Fault;

use super::{shop, until_uploaded, writes};
use crate::support::bucket_shop::{BUCKET_KEY, World};
use crate::support::cluster::until;
use crate::support::serve::terminate;

#[test]
fn if_a_node_and_its_clone_share_a_bucket_the_second_to_upload_stops_before_charging_a_buyer() {
    let (world, bucket, mut original) = shop();
    let sale = original.sale(1, "");
    let buyers = world.buyers(2);
    until_uploaded(&bucket, &original);
    assert_eq!(terminate(original.node.take().expect("a node").process), 0);
    let before = writes(&bucket);
    let mut clone = world.start_clone(&original, "");
    // Wait until the clone has replaced the original's address with its own. From then on, it can
    // only learn of the original through the bucket.
    clone.until_prints("cluster status --json", &format!("{}:7410", clone.name));
    original.start();
    assert_eq!(terminate(original.node.take().expect("a node").process), 0);
    original.start();
    assert_eq!(writes(&bucket), before, "not even the last upload before a stop has written");

    let paid = buyers[0].buy(&original, &sale);
    let order = buyers[1].order(&clone.api, &sale);
    let payment = order.and_then(|it| buyers[1].enter_card(&clone.api, &it));
    payment.and_then(|it| buyers[1].confirm(&clone.api, &it));
    clone.until_prints("doctor", "alarm cloned");
    assert_eq!(world.stripe.kept_payments().len(), 1);
    clone.launch();
    clone.until_prints("doctor", "a clone uses the same bucket");

    original.sale(1, "");
    until_uploaded(&bucket, &original);
    assert_eq!(original.status_of("/alarmz"), Some(200));
    original.kill();
    clone.kill();
    buyers[0].until_order_is(&world.restore(), &paid, "paid");
}

#[test]
fn viewing_customers_or_saving_a_backup_on_a_clone_does_not_close_the_original_shop() {
    let (world, bucket, mut original) = shop();
    let sale = original.sale(2, "");
    let buyers = world.buyers(2);
    let order = buyers[0].buy(&original, &sale);
    until_uploaded(&bucket, &original);
    assert_eq!(terminate(original.node.take().expect("a node").process), 0);
    let before = writes(&bucket);

    let mut clone = world.start_clone(&original, "");
    clone.ok(&format!("order customers {order}"));
    clone.ok(&format!("order reveal {order} --reason Check"));
    clone.ok("backup save clone.backup");
    // A node uploads its last changes when it stops.
    assert_eq!(terminate(clone.node.take().expect("a node").process), 0);
    assert_eq!(writes(&bucket), before);

    original.start();
    buyers[1].buy(&original, &sale);
}

/// Story: along with the order, the clone uploaded the log entries that it had written itself at
/// startup, so the original's log no longer matched the bucket.
#[test]
fn a_clone_that_uploads_an_order_from_before_the_copy_does_not_close_the_original_shop() {
    let (world, bucket, mut original) = shop();
    let sale = original.sale(2, "");
    let buyers = world.buyers(2);
    until_uploaded(&bucket, &original);
    bucket.state().lasting_fault = |it| it.writes().then_some(Fault::Error(403, "AccessDenied"));
    let order = buyers[0].order(&original.api, &sale).expect("an order");
    original.kill();
    let files = bucket.state().keys(".log").len();

    let mut clone = world.start_clone(&original, "");
    clone.until_prints("cluster status --json", &format!("{}:7410", clone.name));
    // Restart the clone. The log that it starts with now also has the entries from its first start.
    // It must not mistake those for the original's entries and upload them.
    clone.start();
    bucket.state().lasting_fault = |_| None;
    until("the order is uploaded", || (bucket.state().keys(".log").len() > files).then_some(()));
    assert_eq!(terminate(clone.node.take().expect("a node").process), 0);
    buyers[0].until_order_is(&world.restore(), &order, "payment_pending");

    original.start();
    buyers[1].buy(&original, &sale);
    until_uploaded(&bucket, &original);
}

/// Story: the old machine started again just after a move. Both machines then refused to sell.
#[test]
fn a_moved_shop_sells_even_if_its_outdated_old_machine_answers_at_the_recorded_address() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(2, "");
    let buyers = world.buyers(2);
    until_uploaded(&bucket, &old);
    old.kill();
    let mut moved = world.start_clone(&old, "");
    moved.kill();
    old.start();
    buyers[0].buy(&old, &sale);
    old.kill();
    // After this swap, `moved` has the newest data, which still names the address of `old`.
    let data = |host: &str| world.here().join(host).join("data");
    let spare = world.here().join("spare");
    fs::rename(data(&moved.name), &spare).expect("the older data");
    fs::rename(data(&old.name), data(&moved.name)).expect("the newest data");
    fs::rename(&spare, data(&old.name)).expect("the older data");

    old.start();
    old.until_prints("alarm list", "alarm stale_data");
    moved.start();
    buyers[1].buy(&moved, &sale);
}

#[test]
fn a_shop_moved_to_another_machine_keeps_selling_and_uploading_to_its_bucket() {
    let (world, bucket, mut old) = shop();
    let sale = old.sale(2, "");
    let buyers = world.buyers(2);
    buyers[0].buy(&old, &sale);
    old.kill();
    let mut moved = world.start_clone(&old, "");
    let order = buyers[1].buy(&moved, &sale);
    until_uploaded(&bucket, &moved);
    moved.kill();
    buyers[1].until_order_is(&world.restore(), &order, "paid");
}

#[test]
fn a_clone_detects_the_original_node_through_the_shop_url_without_using_the_peer_port() {
    let world = World::new("none");
    let mut original = world.found("");
    original.kill();
    // This start records the clone's own address, so that it never calls the original's peer port.
    let public = format!(" --set setup.url=http://{}", original.api);
    let mut clone = world.start_clone(&original, &public);
    clone.until_prints("cluster status --json", &format!("{}:7410", clone.name));
    clone.kill();
    original.start();
    clone.launch();
    clone.until_prints("doctor", &format!("already runs at {}", original.name));
    assert_eq!((clone.status_of("/readyz"), original.status_of("/readyz")), (Some(503), Some(200)));

    original.kill();
    clone.start();
}

/// Story: with release 0.6.0, two clones uploaded one history, and `init --from` then exited with
/// 65.
#[test]
fn a_restore_does_not_mix_the_log_files_of_a_node_and_its_clone_even_if_they_lack_writer_ids() {
    let (world, bucket, mut original) = shop();
    let sale = original.sale(9, "");
    let buyers = world.buyers(4);
    until_uploaded(&bucket, &original);
    original.kill();
    let common = bucket.state().objects.clone();

    let mut clone = world.start_clone(&original, "");
    buyers[0].buy(&clone, &sale);
    clone.kill();
    let of_clone = std::mem::replace(&mut bucket.state().objects, common);
    original.start();
    let orders: Vec<_> = buyers[1..].iter().map(|buyer| buyer.buy(&original, &sale)).collect();
    until_uploaded(&bucket, &original);
    original.kill();

    let without_writer = |(key, bytes): (String, Vec<u8>)| match key.split_once(".log/") {
        Some((folder, name)) => {
            (format!("{folder}.log/{}.log", name.split('.').next().unwrap_or_default()), bytes)
        }
        None => (key, bytes),
    };
    let both = of_clone.into_iter().chain(bucket.state().objects.clone());
    let both: BTreeMap<_, _> = both.map(without_writer).collect();
    bucket.state().objects = both;
    let restored = world.restore();
    for (buyer, order) in buyers[1..].iter().zip(&orders) {
        buyer.until_order_is(&restored, order, "paid");
    }
    restored.refuses("reopen --yes", "no order");
}

#[test]
fn a_staging_copy_can_share_the_bucket_and_is_restored_only_if_its_cluster_id_is_given() {
    let (world, bucket, mut real) = shop();
    let sale = real.sale(5, "");
    until_uploaded(&bucket, &real);
    let mut copy =
        world.restore_with(|line| line.replace("--connections keep", "--connections drop"));
    copy.ok("reopen --yes");
    world.connect_bucket(&copy);
    let claim = until("the copy has a claim of its own", || {
        bucket.state().keys(".claim").into_iter().find(|it| it.starts_with("copy-"))
    });
    copy.ok("connection set backup --key-id other --secret-file s3.secret");
    let staged = copy.sale(1, "");
    let buyer = world.buyers(1).remove(0);
    let order = buyer.buy(&real, &sale);
    assert_eq!(terminate(copy.node.take().expect("a node").process), 0);
    until_uploaded(&bucket, &real);
    real.kill();

    let mut restored = world.restore();
    buyer.until_order_is(&restored, &order, "paid");
    assert_eq!(restored.attempt(&format!("sale show {staged}")).0, 1);
    restored.kill();
    let id = claim.split('.').next().expect("an id");
    world.restore_with(|line| format!("{line} --cluster {id}")).ok(&format!("sale show {staged}"));
}

#[test]
fn a_shop_cannot_switch_to_a_bucket_that_its_copy_owns_but_can_return_to_its_own_former_bucket() {
    let (world, bucket, real) = shop();
    let sale = real.sale(5, "");
    until_uploaded(&bucket, &real);
    let trial = world.restore_with(|line| line + " --force");
    trial.ok("connection remove backup");
    trial.ok("reopen --yes");
    let move_to = |folder: &str| {
        format!("connection set backup --bucket-url {}/{folder} {BUCKET_KEY}", bucket.url)
    };
    trial.ok(&move_to("trial"));
    until("the trial has claimed it", || {
        bucket.state().keys(".claim").into_iter().find(|it| it.starts_with("trial/"))
    });
    real.refuses(&move_to("trial"), "would close this shop");
    for (folder, buyer) in ["next", ""].into_iter().zip(world.buyers(2)) {
        real.ok(&move_to(folder));
        buyer.buy(&real, &sale);
    }
    assert!(!real.attempt("alarm list").1.contains("stale_data"));
}
