//! A shop that is still at level 6, and whose bucket answers.
//!
//! A shop below the floor cannot be given another bucket, so the bucket must be at the address that the
//! fixture has stored. These tests take turns at that address.

use std::fs;
use std::io;
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use firstcome_testing::s3::{Operation, S3};
use serde_json::json;

use super::shop::{ANY_PORT, FLOOR, Shop};
use crate::accounts::PASSWORD;
use crate::support::cluster::until;
use crate::support::http::Request;

/// Also in `tests/fixtures/level-6/unfinalized.py`.
const BUCKET_ADDRESS: &str = "127.4.0.6:9006";
/// The pause between two checks for a new connection.
const ACCEPT_PAUSE: Duration = Duration::from_millis(5);

#[test]
fn the_raise_reaches_the_bucket_only_with_the_next_change() {
    let bucket = StoredBucket::start();
    let mut shop = bucket.unpack();
    shop.start();
    assert_eq!(shop.level(), FLOOR);
    until("the leader has compared its data with the bucket", || {
        (bucket.s3.state().count(Operation::List) > 0).then_some(())
    });
    // A node uploads its last changes when it stops.
    shop.stop();
    assert_eq!(bucket.writes(), 0);

    shop.start();
    shop.sells();
    let state = shop.get("/v1/cluster/hash");
    shop.stop();
    assert!(!bucket.s3.state().keys(".writer").is_empty(), "from level 7 on, writers are fenced");

    // The bucket's only backup is at level 6, and its log now leads across the raise.
    let objects = bucket.s3.state().objects.clone();
    for (key, bytes) in &objects {
        fs::write(shop.path("bucket").join(key), bytes).expect("a file");
    }
    let backup = objects.keys().find(|key| key.contains(".backups/")).expect("a backup");
    let revision = &state["revision"];
    let restored =
        shop.restore(&format!("bucket/{backup} --archive=bucket --to-revision={revision}"));
    assert_eq!(restored["hash"], state["nodes"][0]["hash"]);
}

#[test]
fn a_directory_that_is_behind_its_bucket_sells_nothing_but_gives_status_a_login_and_a_backup() {
    let bucket = StoredBucket::start();
    let mut shop = bucket.unpack();
    shop.launch(&[ANY_PORT, "--data-dir=outdated"]);
    shop.until_alarm("stale_data");
    shop.until_ready();
    shop.does_not_sell();

    shop.run("cluster status");
    let login = json!({"email": "owner@example.com", "password": PASSWORD}).to_string();
    shop.send(Request::post("/v1/auth/login", &login));
    shop.run("backup save stale.backup");
    shop.run("backup verify stale.backup");
    assert_eq!(shop.level(), FLOOR - 1, "a raise would run the timers of outdated data");
    shop.stop();
    assert_eq!(bucket.writes(), 0);
}

#[test]
fn a_directory_that_was_restored_at_level_6_and_is_still_on_hold_can_be_reopened() {
    let bucket = StoredBucket::start();
    let mut shop = bucket.unpack();
    shop.launch(&[ANY_PORT, "--data-dir=held"]);
    shop.until_ready();
    assert_eq!(shop.level(), FLOOR);
    shop.does_not_sell();
    assert_eq!(bucket.writes(), 0);

    shop.reopen();
    assert_eq!(bucket.s3.state().keys(".claim").len(), 2);
    assert_eq!(shop.get(&format!("/v1/sales/{}", shop.sale("drop")))["state"], "open");
    shop.reaches("late", "paid", "paid");
    shop.sells();
}

/// A bucket that is reachable at [`BUCKET_ADDRESS`] for as long as this value lives.
struct StoredBucket {
    s3: S3,
    _listener: Arc<TcpListener>,
}

impl StoredBucket {
    /// Waits until no other test has the address, and passes its connections on to a new bucket.
    fn start() -> Self {
        let s3 = S3::start().expect("a port");
        let target = s3.url.trim_start_matches("http://").trim_end_matches("/shop").to_owned();
        let listener =
            until("the bucket's address is free", || TcpListener::bind(BUCKET_ADDRESS).ok());
        listener.set_nonblocking(true).expect("a listener");
        let listener = Arc::new(listener);
        let shared = Arc::downgrade(&listener);
        std::thread::spawn(move || {
            while let Some(accepted) = shared.upgrade().map(|listener| listener.accept()) {
                let Ok((client, _)) = accepted else {
                    std::thread::sleep(ACCEPT_PAUSE);
                    continue;
                };
                client.set_nonblocking(false).expect("a connection");
                let server = TcpStream::connect(&target).expect("the bucket");
                forward(&client, &server);
                forward(&server, &client);
            }
        });
        Self { s3, _listener: listener }
    }

    /// Unpacks the fixture, and puts its objects into this bucket.
    fn unpack(&self) -> Shop {
        let shop = Shop::unpack_file("level-6/unfinalized.tar.gz");
        self.s3.state().objects = shop.bucket_objects();
        shop
    }

    /// Returns how many requests have tried to change the bucket.
    fn writes(&self) -> usize {
        self.s3.state().requests.iter().filter(|request| request.writes()).count()
    }
}

/// Copies bytes in the background, until either connection ends.
fn forward(from: &TcpStream, to: &TcpStream) {
    let mut from = from.try_clone().expect("a connection");
    let mut to = to.try_clone().expect("a connection");
    std::thread::spawn(move || {
        // An error only means that the other side has closed its connection.
        drop(io::copy(&mut from, &mut to));
        drop(to.shutdown(Shutdown::Write));
    });
}
