//! Three nodes of release 0.3.0 that stopped at different revisions.
//!
//! The members keep their stored addresses, where nothing listens. Each test gives them free ports
//! through `network.dial`.

use std::collections::BTreeMap;
use std::fs;

use serde_json::Value;

use super::responses::Source;
use super::shop::{ANY_PORT, FLOOR, Shop, rows, text};
use crate::support::cluster::{free_ports, until};
use crate::support::http::Request;

/// The feature level of release 0.3.0.
const OLD_LEVEL: u64 = 3;
/// It stopped last, and cleanly. Its log ends with a write that no other node has.
const LEADER: &str = "n1";
/// It has every confirmed write, and was killed long after its last checkpoint.
const KILLED: &str = "n2";
/// It stopped cleanly, before the shop had a product.
const BEHIND: &str = "n3";

#[test]
fn all_three_catch_up_raise_the_level_and_sell() {
    let mut cluster = OldCluster::unpack(&[LEADER, KILLED, BEHIND]);
    for name in [LEADER, KILLED, BEHIND] {
        cluster.launch(name);
    }
    cluster.has_the_shop_and_sells();
    cluster.shop.has_its_files();
    cluster.shop.finalize();
    cluster.has_equal_hashes();
    cluster.stops_with_valid_data();
}

#[test]
fn without_the_old_leader_one_node_waits_at_its_level_and_two_sell() {
    let mut cluster = OldCluster::unpack(&[KILLED, BEHIND]);
    cluster.launch(BEHIND);
    let shop = &cluster.shop;
    shop.until_alarm("no_quorum");
    shop.until_alarm("version_skew");
    let alarms = shop.get("/v1/cluster/alarms").to_string();
    assert!(alarms.contains("it waits for n1 and n2 to answer"), "{alarms}");
    shop.does_not_sell();
    assert!(!shop.is_ready());
    assert_eq!(shop.level(), OLD_LEVEL);

    // Requests still go to the node that is behind.
    let behind = shop.address.clone();
    cluster.launch(KILLED);
    cluster.shop.address = behind;
    cluster.has_the_shop_and_sells();
    assert!(!cluster.has_the_unconfirmed_write());
    cluster.has_equal_hashes();
    cluster.stops_with_valid_data();
}

#[test]
fn without_the_killed_node_the_old_leader_commits_its_last_write_and_sells() {
    let mut cluster = OldCluster::unpack(&[LEADER, BEHIND]);
    for name in [LEADER, BEHIND] {
        cluster.launch(name);
    }
    cluster.has_the_shop_and_sells();
    assert!(cluster.has_the_unconfirmed_write());
    cluster.has_equal_hashes();
    cluster.stops_with_valid_data();
}

#[test]
fn a_recovery_from_the_killed_node_alone_raises_the_level_and_sells() {
    let mut cluster = OldCluster::unpack(&[KILLED]);
    cluster.shop.run(&format!("recover apply --yes --config=cluster.toml --node={KILLED}"));
    cluster.launch(KILLED);
    let shop = &cluster.shop;
    shop.until_ready();
    assert_eq!(shop.level(), FLOOR);
    shop.reopen();
    shop.shows_what_it_did(Source::WholeLog);
    shop.has_its_files();
    shop.sells();
}

struct OldCluster {
    /// Its requests go to the node that was started last.
    shop: Shop,
    /// The peer port of each member that is not gone for good.
    ports: BTreeMap<&'static str, u16>,
}

impl OldCluster {
    fn unpack(survivors: &[&'static str]) -> Self {
        let shop = Shop::unpack_file("level-3/three-nodes.tar.gz");
        let ports: BTreeMap<_, _> =
            survivors.iter().copied().zip(free_ports(survivors.len())).collect();
        let dial: Vec<String> =
            ports.iter().map(|(name, port)| format!(r#"{name} = "127.0.0.1:{port}""#)).collect();
        let file = shop.path("cluster.toml");
        let members = fs::read_to_string(&file).expect("the settings");
        let settings = format!("{members}network.dial = {{ {} }}\n", dial.join(", "));
        fs::write(file, settings).expect("the settings");
        Self { shop, ports }
    }

    fn launch(&mut self, name: &str) {
        let node = format!("--node={name}");
        let peer = format!("--set=node.listen.peer=127.0.0.1:{}", self.ports[name]);
        self.shop.launch(&["--config=cluster.toml", &node, ANY_PORT, &peer]);
    }

    fn has_the_shop_and_sells(&self) {
        let shop = &self.shop;
        shop.until_ready();
        assert_eq!(shop.level(), FLOOR);
        assert_eq!(shop.raises(), FLOOR - OLD_LEVEL);
        // The node that was behind fetches the order archive from the others.
        for file in rows(&shop.get("/v1/admin/archive/files")) {
            let path = format!("/v1/admin/archive/files/{}", file["number"]);
            until(&format!("the node has {path}"), || {
                let response = Request::get(&path).by(&shop.admin).send(&shop.address).ok()?;
                (response.status == 200).then_some(())
            });
        }
        shop.shows_what_it_did(Source::Directory);
        shop.sells();
    }

    /// Returns whether the wishlist has the item that only the old leader has logged.
    fn has_the_unconfirmed_write(&self) -> bool {
        let write = &self.shop.facts["unconfirmed_wishlist"];
        let user = self.shop.customer_token(text(&write["user"]));
        let wishlist = self.shop.send(Request::get("/v1/me/wishlist").by(&user)).body;
        rows(&wishlist).iter().any(|item| item["target_id"] == write["product"])
    }

    fn has_equal_hashes(&self) {
        let hashes = until("every running node reports its hash", || {
            let report = self.shop.get("/v1/cluster/hash");
            let hashes = report["nodes"].as_array()?.iter().map(|node| node["hash"].clone());
            let hashes: Vec<Value> = hashes.filter(Value::is_string).collect();
            (hashes.len() == self.ports.len()).then_some(hashes)
        });
        assert!(hashes.iter().all(|hash| *hash == hashes[0]), "{hashes:?}");
    }

    /// Stops all nodes, and checks the data of the one that has caught up.
    fn stops_with_valid_data(&mut self) {
        self.shop.stop();
        self.shop.run(&format!("inspect check --data-dir=data/{BEHIND}"));
    }
}
