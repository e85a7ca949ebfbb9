//! The data of every release opens at the floor, equals its recorded responses, and sells.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;

use firstcome_testing::s3::S3;
use serde_json::{Value, json};

use super::responses::{Source, contains};
use super::shop::{ANY_PORT, FLOOR, NEWEST, Shop, rows};
use crate::support::bucket_shop::BUCKET_KEY;
use crate::support::cluster::{free_ports, until};
use crate::support::http::Request;
use crate::support::process::{run, stdout};
use crate::support::serve::development_node;
use crate::support::transcript::own_host;

test_levels! {
    [level_1 = 1, level_2 = 2, level_3 = 3, level_4 = 4, level_5 = 5, level_6 = 6, level_7 = 7]:
    a_directory_after_a_crash_opens_and_sells,
    a_backup_opens_and_sells,
    a_log_archive_opens_and_sells,
    a_bucket_opens_and_sells,
}

/// The fixtures' certificate authority. Nothing listens there, so a node can get no new certificate.
const ACME_URL: &str = "https://127.0.0.3:1/dir";
/// The first level at which the shop stores its certificate.
const STORES_CERTIFICATE: u64 = 4;
/// The first level whose backups hold their host's settings.
const SAVES_SETTINGS: u64 = 5;
/// The first level whose bucket holds the log. Earlier releases uploaded only backups.
const UPLOADS_LOG: u64 = 6;

fn a_directory_after_a_crash_opens_and_sells(level: u64) {
    let mut shop = Shop::unpack(level);
    if level >= STORES_CERTIFICATE {
        shop.launch(&[
            ANY_PORT,
            "--set=tls.acme.name=localhost",
            &format!("--set=tls.acme.url={ACME_URL}"),
            "--set=node.listen.http=127.0.0.1:0",
            "--set=node.listen.https=127.0.0.1:0",
        ]);
        shop.until_ready();
        serves_its_certificate(&shop);
    } else {
        shop.start();
    }
    assert_eq!(shop.level(), FLOOR);
    assert_eq!(shop.raises(), FLOOR - level);
    shop.shows_what_it_did(Source::Directory);
    shop.has_its_files();

    shop.finalize();
    shop.shows_what_it_did(Source::Directory);
    shop.sells();
    fulfils_its_orders(&shop);
    shop.stops_with_valid_data();
}

fn a_backup_opens_and_sells(level: u64) {
    let mut shop = Shop::unpack(level);
    let restored = shop.restore(&format!("shop.backup {}", whole_log(&shop)));
    assert_eq!(restored["hash"], shop.facts["hash"], "the log continues the backup");

    let report = shop.restore("shop.backup");
    shop.start();
    shop.has_its_files();
    reopens_and_sells(&shop, Source::backup(&report));
    shop.stops_with_valid_data();
}

fn a_log_archive_opens_and_sells(level: u64) {
    let mut shop = Shop::unpack(level);
    let from_the_start = format!("empty.backup {}", whole_log(&shop));
    let checked = shop.run(&format!("backup verify {from_the_start}"));
    assert!(checked.contains("no problems found"), "{checked}");

    let files = order_archive_files(&shop);
    let restored = shop.restore(&from_the_start);
    assert_eq!(restored["revision"], shop.facts["revision"]);
    assert_eq!(restored["hash"], shop.facts["hash"]);
    assert_eq!(order_archive_files(&shop), files, "the names are checksums");

    shop.start();
    shop.has_its_files();
    reopens_and_sells(&shop, Source::WholeLog);
    shop.stops_with_valid_data();
}

fn a_bucket_opens_and_sells(level: u64) {
    let mut shop = Shop::unpack(level);
    let has_log = level >= UPLOADS_LOG;
    let objects = if has_log { shop.bucket_objects() } else { uploaded_backups(&shop) };
    if has_log {
        replays_a_copy_of_its_bucket(&shop, &objects);
    }
    let bucket = S3::start().expect("a port");
    bucket.state().objects.clone_from(&objects);
    fs::write(shop.path("s3.secret"), "secret").expect("a file");

    let host = own_host();
    let [http, https] = free_ports(2)[..] else { unreachable!() };
    // Without `--force`, the command would look for the old shop on port 80 of this machine.
    let mut init = format!(
        "init --dir host --address {host} --from {} {BUCKET_KEY} --key-file master.key \
         --connections keep --force --url https://localhost:{https} \
         --set node.production=false --set payments.sandbox=true \
         --set node.listen.http=127.0.0.1:{http} --set node.listen.https=127.0.0.1:{https}",
        bucket.url
    );
    if level < STORES_CERTIFICATE {
        init = format!("{init} --accept-acme-terms --set tls.acme.url={ACME_URL}");
    }
    let report = shop.json(&init);
    let settings = fs::read_to_string(shop.path("host/cluster.toml")).expect("the settings");
    assert!(settings.contains(ACME_URL), "{settings}");
    if level >= SAVES_SETTINGS {
        assert!(settings.contains("backup.keep = 7"), "{settings}");
        let authority = fs::read_to_string(shop.path("host/tls.acme.ca")).expect("a file");
        assert!(authority.contains("BEGIN CERTIFICATE"));
    }

    shop.launch(&["--config=host/cluster.toml"]);
    shop.until_ready();
    shop.has_its_files();
    assert_eq!(bucket.state().objects, objects, "a restore only reads");

    // A stored connection has the address that the bucket had when the fixture was made.
    let old_claims = bucket.state().keys(".claim");
    shop.run(&format!("connection set backup --bucket-url {} {BUCKET_KEY}", bucket.url));
    reopens_and_sells(&shop, if has_log { Source::WholeLog } else { Source::backup(&report) });
    let claims = until("the bucket is claimed", || {
        Some(bucket.state().keys(".claim")).filter(|it| it.len() > old_claims.len())
    });
    assert!(claims.starts_with(&old_claims), "the new claim comes last: {claims:?}");
}

#[test]
fn a_new_shop_starts_at_the_newest_level() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, address) = development_node(here.path());
    until("the node is ready", || {
        Request::get("/readyz").send(&address).is_ok_and(|ready| ready.status == 200).then_some(())
    });
    let status = run(here.path(), &["upgrade", "status", &format!("--url=http://{address}")]);
    let expected = format!("feature level {NEWEST}\nnothing left");
    assert!(stdout(&status).starts_with(&expected), "{status:?}");
}

fn reopens_and_sells(shop: &Shop, source: Source) {
    assert_eq!(shop.level(), FLOOR);
    shop.reopen();
    shop.shows_what_it_did(source);
    shop.sells();
    assert_eq!(shop.level(), FLOOR);
}

/// Returns the flags with which a restore replays the log archive up to the recorded state hash.
fn whole_log(shop: &Shop) -> String {
    format!("--archive=logs --to-revision={}", shop.facts["revision"])
}

fn order_archive_files(shop: &Shop) -> BTreeSet<OsString> {
    let files = fs::read_dir(shop.path("data/order-archive")).expect("a folder");
    files.map(|file| file.expect("a file").file_name()).collect()
}

/// Returns the fixture's two backups under the names with which releases before level 6 uploaded them.
fn uploaded_backups(shop: &Shop) -> BTreeMap<String, Vec<u8>> {
    // A restored shop's names have its incarnation: the second at which its revisions begin.
    let incarnation = shop.facts["revision"].as_u64().expect("a revision") / 1_000_000_000;
    let suffix = if incarnation == 0 { String::new() } else { format!(".{incarnation}") };
    let backups = [("empty.backup", 1), ("shop.backup", 2)].map(|(file, day)| {
        let key = format!("dev.2027-01-0{day}T00-00-00.000Z{suffix}.backup");
        (key, fs::read(shop.path(file)).expect("a backup"))
    });
    BTreeMap::from(backups)
}

/// Asserts that the bucket's newest backup and its log lead to the recorded state hash.
fn replays_a_copy_of_its_bucket(shop: &Shop, objects: &BTreeMap<String, Vec<u8>>) {
    let newest = objects.keys().rfind(|key| key.contains(".backups/")).expect("a backup");
    let uploaded = &shop.facts["bucket"];
    let revision = &uploaded["revision"];
    let restored =
        shop.restore(&format!("bucket/{newest} --archive=bucket --to-revision={revision}"));
    assert_eq!(restored["hash"], uploaded["hash"]);
}

/// Asserts that the node serves the certificate that the old release got.
fn serves_its_certificate(shop: &Shop) {
    let now = || shop.get("/v1/cluster/certs");
    let old = &shop.facts["certificates"];
    let served = |all: &Value| all["members"][0]["certificates"][0]["fingerprint"].clone();
    let fingerprint = until("it is served", || Some(served(&now())).filter(Value::is_string));
    assert_eq!(fingerprint, served(old));
    contains(&now()["acme"], &old["acme"], "acme");
}

/// Takes each old order through the steps that its `actions` offer, and sends all mail about them.
fn fulfils_its_orders(shop: &Shop) {
    let _relay = shop.connect_relay();
    let names = shop.facts["orders"].as_object().expect("orders by name");
    let offers = |name: &str, action: &str| {
        shop.order(name)["actions"].as_array().expect("a list").contains(&json!(action))
    };
    let take = |action: &str, verb: &str| {
        let mut count = 0_usize;
        for name in names.keys().filter(|name| offers(name, action)) {
            shop.act(&shop.admin, name, verb, &json!({}));
            assert!(!offers(name, action), "{name}: {action} can be repeated");
            count += 1;
        }
        count
    };

    take("settle", "settlements");
    let to_pack = names.keys().filter(|name| offers(name, "pack"));
    let to_pack: Vec<&str> = to_pack.map(|name| shop.id(name)).collect();
    shop.run(&format!("order pack {}", to_pack.join(" ")));
    assert!(take("ship", "shipments") > 0);
    assert!(take("deliver", "deliveries") > 0);

    until("the mails about orders have left", || {
        let outbox = shop.get("/v1/admin/effects?kind=mail&limit=100");
        rows(&outbox).iter().all(|mail| mail["order_id"].is_null()).then_some(())
    });
}
