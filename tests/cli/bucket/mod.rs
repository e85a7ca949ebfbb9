//! Tests of a shop that uploads its backups and log to a bucket, using a mock S3 server.
//! `tests/tools/bucket.rs` tests many more host losses, against a real server.

mod clones;
mod old_host;
mod reentered;
mod reopen;
mod restore;
mod trouble;
mod unread;

use firstcome_testing::s3::S3;

use crate::support::bucket_shop::{BUCKET_KEY, Host, World};
use crate::support::cluster::until;

/// Starts a shop of one host, and waits until it has claimed its bucket.
fn shop() -> (World, S3, Host) {
    let bucket = S3::start().expect("a port");
    let world = World::new(&bucket.url);
    let host = world.found("");
    world.connect_bucket(&host);
    until("the bucket is claimed", || bucket.state().keys(".claim").pop());
    (world, bucket, host)
}

/// Restores the file `shop.backup` on a new host.
fn restore_backup(world: &World) -> Host {
    let bucket = format!("{} {BUCKET_KEY}", world.bucket_url);
    world.restore_with(|line| line.replace(&bucket, "shop.backup"))
}

/// Waits until the bucket has all that the host has decided so far.
fn until_uploaded(bucket: &S3, host: &Host) {
    let status = host.json("verify hash");
    let revision = status["revision"].as_u64().expect("a revision");
    let last_revision = |key: &String| {
        let name = key.split_once('/')?.1;
        let part =
            if key.contains(".log/") { name.split('-').nth(1) } else { name.split('.').next() };
        part?.parse::<u64>().ok()
    };
    until("the bucket has the revision", || {
        // A staging copy counts its own revisions, and may be ahead of the shop.
        let mut keys = bucket.state().keys("");
        keys.retain(|key| !key.starts_with("copy-"));
        keys.iter().filter_map(last_revision).find(|it| *it >= revision)
    });
}

/// Returns how many requests have tried to change the bucket.
fn writes(bucket: &S3) -> usize {
    bucket.state().requests.iter().filter(|it| it.writes()).count()
}
