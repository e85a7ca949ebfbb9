//! Restoring a shop when only a backup is left.

use std::path::Path;

use serde_json::json;

use crate::accounts::{logged_in, me, text};
use crate::support::cluster::{Cluster, one_unit, until};
use crate::support::http::Request;
use crate::support::process::{code, ok, run, stderr, stdout};

const FILE: &str = "shop.backup";

/// Runs a `backup` subcommand, and returns its exit code and output.
pub(crate) fn backup(directory: &Path, arguments: &[&str]) -> (i32, String) {
    let output = run(directory, &[&["backup"], arguments].concat());
    (code(&output), stdout(&output) + &stderr(&output))
}

/// Adds a node that waits with an empty directory, and makes it a voter.
fn join(cluster: &Cluster, at: usize) {
    let url = format!("http://{}", cluster.api(0));
    let remote = ["--url", &url, "--key-file", "master.key"];
    let ask = |verb: &[&str]| {
        let output = run(cluster.directory(), &[&["cluster"], verb, &remote].concat());
        (code(&output) == 0).then_some(())
    };
    let name = cluster.name(at);
    let api = cluster.api(at);
    let peer = &cluster.nodes[at].peer;
    until("the node is added", || ask(&["add", "--name", name, "--api", api, "--peer", peer]));
    until("the node votes", || ask(&["promote", name]));
}

#[test]
fn a_cluster_that_lost_all_its_disks_is_restored_from_a_backup() {
    let mut cluster = Cluster::start(&[]);
    let sale = cluster.sale(10, "2026-01-01T00:00:00Z");
    let session = logged_in(&cluster, "kim@example.com");
    let buyers = cluster.customers(5);
    let body = one_unit(&sale);
    let order = |cluster: &Cluster, buyer: usize| {
        let ask = Request::post("/v1/orders", &body).by(&buyers[buyer]).key("once");
        ask.send(cluster.api(0)).expect("an answer")
    };
    for buyer in 0..4 {
        assert_eq!(order(&cluster, buyer).status, 201);
    }
    let cup = json!({
        "name": "Cup", "no_shipping": true, "stock": 5,
        "price": {"amount": 9000, "currency": "KRW"},
    });
    let cup = cluster.create("/v1/admin/products", "cup", &cup);
    let directory = cluster.directory().to_owned();
    // A backup has what its node has applied, and a linearizable read waits for that.
    until("the node has caught up", || (cluster.stock(1, &sale).status == 200).then_some(()));
    let url = format!("http://{}", cluster.api(1));
    let (exit, shown) =
        backup(&directory, &["save", FILE, "--url", &url, "--key-file", "master.key"]);
    assert_eq!(exit, 0, "{shown}");
    assert_eq!(order(&cluster, 4).status, 201, "this one is in no backup");

    cluster.kill(&[0, 1, 2]);
    std::fs::remove_dir_all(directory.join("data")).expect("all data");
    let restore = ["restore", FILE, "--config=cluster.toml", "--node=n1", "--key-file=master.key"];
    let (exit, shown) = backup(&directory, &restore);
    assert_eq!(exit, 0, "{shown}");
    let (exit, shown) = backup(&directory, &restore);
    assert_eq!(exit, 76, "it must not replace what is there: {shown}");
    cluster.restart(&[0]);
    for at in [1, 2] {
        cluster.nodes[at].forms_cluster = false;
        cluster.spawn(at);
        join(&cluster, at);
    }
    let hashes = cluster.hashes();
    assert!(hashes.iter().all(|hash| *hash == hashes[0]), "{hashes:?}");

    assert_eq!(me(&cluster, 0, text(&session, "access_token")).status, 401, "logged out");
    assert_eq!(order(&cluster, 0).status, 201, "a repeat gets the order from the backup");
    let one_cup = json!({"lines": [{"product_id": cup["id"], "quantity": 1}]}).to_string();
    let ask = Request::post("/v1/orders", &one_cup).by(&buyers[4]).key("cup");
    let withdrawn = ask.send(cluster.api(0)).expect("an answer");
    assert_eq!(withdrawn.text("code"), "product_discontinued", "{withdrawn:?}");
    let paused = order(&cluster, 4);
    assert_eq!(paused.text("code"), "sale_paused", "{paused:?}");
    let path = format!("/v1/admin/sales/{sale}/resumptions");
    let resumed = Request::post(&path, "{}");
    assert_eq!(resumed.by(&cluster.admin).send(cluster.api(2)).expect("an answer").status, 201);
    // Use a new idempotency key, because the old one would replay the earlier refusal.
    let ask = Request::post("/v1/orders", &body).by(&buyers[4]).key("resumed");
    assert_eq!(ask.send(cluster.api(1)).expect("an answer").text("code"), "shop_closed");
    ok(&directory, &format!("reopen --yes --url {url} --key-file master.key"));
    let ask = Request::post("/v1/orders", &body).by(&buyers[4]).key("again");
    assert_eq!(ask.send(cluster.api(1)).expect("an answer").status, 201);
    assert_eq!(cluster.stock(0, &sale).body["held"], 5);
}

#[test]
fn a_damaged_backup_is_refused_and_leaves_nothing_behind() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, address) = crate::support::serve::development_node(here.path());
    let url = format!("http://{address}");
    let (exit, shown) = backup(here.path(), &["save", FILE, "--url", &url]);
    assert_eq!(exit, 0, "{shown}");
    drop(node);
    let (exit, shown) = backup(here.path(), &["verify", FILE]);
    assert_eq!((exit, shown.contains("no problems found")), (0, true), "{shown}");

    let (exit, shown) = backup(here.path(), &["restore", FILE, "--data-dir", "cut"]);
    assert_eq!(exit, 0, "{shown}");
    // Simulate a power loss before the restore finished.
    let node_json = here.path().join("cut/node.json");
    let whole = std::fs::read_to_string(&node_json).expect("its identity");
    std::fs::write(&node_json, whole.replace("active", "restoring")).expect("its identity");
    let refused = run(here.path(), &["serve", "--listen=127.0.0.1:0", "--data-dir=cut"]);
    assert_eq!(code(&refused), 76, "{}", stderr(&refused));
    assert!(stderr(&refused).contains("restore again"), "{}", stderr(&refused));

    let whole = std::fs::read(here.path().join(FILE)).expect("the backup");
    let flipped = |at: usize| {
        let mut bytes = whole.clone();
        bytes[at] ^= 1;
        bytes
    };
    let middle = whole.len() - 100;
    let uuid = whole.windows(4).position(|word| word == b"uuid").expect("its head") + 10;
    let cuts = [0, uuid, middle, whole.len() - 1].map(|at| whole[..at].to_vec());
    for bytes in cuts.into_iter().chain([0, uuid, middle].map(flipped)) {
        std::fs::write(here.path().join("bad"), &bytes).expect("a file");
        let (exit, shown) = backup(here.path(), &["restore", "bad", "--data-dir", "new"]);
        assert_eq!(exit, 65, "{shown}");
        assert!(shown.starts_with("error: bad is damaged: "), "{shown}");
        assert!(shown.contains("use another copy"), "{shown}");
        assert!(!here.path().join("new").exists(), "{shown}");
    }
}

#[test]
fn followers_make_scheduled_backups_and_delete_those_beyond_the_retention_count() {
    let set = ["--set=backup.dir=saved", "--set=backup.every=1s", "--set=backup.keep=2"];
    let cluster = Cluster::start(&[0, 1, 2].map(|at| (at, &set[..])));
    cluster.sale(10, "2026-01-01T00:00:00Z");
    let dir = cluster.directory().join("saved");
    let names = || {
        let entries =
            std::fs::read_dir(&dir).into_iter().flatten().map(|entry| entry.expect("one"));
        let mut names: Vec<_> =
            entries.map(|entry| entry.file_name().into_string().expect("a name")).collect();
        names.retain(|name| name.ends_with(".backup"));
        names.sort();
        names
    };
    let of = |name: &str| names().iter().filter(|file| file.starts_with(name)).count();
    let mut seen = Vec::new();
    until("an old backup was removed", || {
        let now = names();
        let is_one_gone = seen.iter().any(|name| !now.contains(name));
        seen.extend(now);
        is_one_gone.then_some(())
    });
    for at in 0..3 {
        assert!(of(cluster.name(at)) <= 3, "two, and one that is new: {:?}", names());
    }
    // Retry, because the newest backup may be deleted before it is verified.
    until("a backup is sound", || {
        let newest = names().pop()?;
        (backup(&dir, &["verify", &newest]).0 == 0).then_some(())
    });
}
