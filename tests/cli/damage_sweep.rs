//! A seeded sweep of damage over every kind of file, on leaders and followers, running and stopped.
//!
//! Each case is fully determined by its number. `DAMAGE_CASES=0..320` runs a range of cases.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use crate::images::DOT;
use crate::support::cluster::{Cluster, PATIENCE, until};
use crate::support::http::Request;

/// The files whose damage may need a repair. `log.` stands for any file of the log.
const NEEDED: [&str; 4] = ["state.redb", "log.", "blobs.redb", "node.json"];
/// The files that a node can rebuild, fetch again, or do without.
const SPARE: [&str; 7] =
    ["order-archive/", "peers.json", "live-indexes", "quorum", "starts", "reserve", "LOCK"];
const DAMAGES: [&str; 4] = ["flip", "zero", "cut", "delete"];
/// How many cases one cluster takes. Clusters run side by side, because they mostly wait.
const CASES_PER_CLUSTER: usize = 40;

struct Shop {
    cluster: Cluster,
    sale: String,
    /// The orders that were confirmed while a node was damaged.
    sold: Vec<Value>,
    /// Paths, and the bodies that every node must answer them with.
    pages: Vec<(String, Vec<u8>)>,
}

impl Shop {
    /// Starts a shop with a picture, archived orders and current ones.
    fn start() -> Self {
        let mut cluster = Cluster::repairing();
        cluster.restart(&[0, 1, 2]);
        let sale = cluster.sale(1_000, "2026-01-01T00:00:00Z");
        cluster.sell(0, &sale, 2);
        cluster.insist("settings set order_retention_seconds=86400 ledger_retention_seconds=86400");
        for _ in 0..2 {
            cluster.insist("clock advance 200h");
            until("the orders have expired", || {
                (cluster.stock(0, &sale).body["held"] == 0).then_some(())
            });
        }
        until("orders are archived", || {
            (0..3).all(|at| find(&cluster.data(at), SPARE[0], 0).is_some()).then_some(())
        });
        let orders = cluster.sell(0, &sale, 4);
        fs::write(cluster.directory().join("dot.png"), STANDARD.decode(DOT).unwrap()).unwrap();
        let picture: Value =
            serde_json::from_str(&cluster.insist("image upload dot.png --json")).unwrap();
        // Unpaid orders would change when they expire, or when an outage extends them.
        for order in &orders {
            cluster.insist(&format!("order cancel {} --staff", order["id"].as_str().unwrap()));
        }
        let paths =
            orders.iter().map(|it| format!("/v1/admin/orders/{}", it["id"].as_str().unwrap()));
        let paths = paths.chain([format!("/v1/images/{}", picture["id"].as_str().unwrap())]);
        let pages =
            paths.map(|path| (path.clone(), until(&path, || fetch(&cluster, 0, &path)))).collect();
        Self { cluster, sale, sold: Vec::new(), pages }
    }

    /// Asserts that no node has exited, and that node `at` serves no page with the wrong body.
    /// Returns whether it served every page.
    fn check(&mut self, at: usize) -> bool {
        for node in 0..3 {
            assert_eq!(self.cluster.exit_code(node), None, "{}", self.cluster.log(node));
        }
        let answers = self
            .pages
            .iter()
            .filter_map(|(path, body)| Some((fetch(&self.cluster, at, path)?, body)));
        let checked = answers
            .inspect(|(found, body)| assert!(found == *body, "{}", String::from_utf8_lossy(found)));
        checked.count() == self.pages.len()
    }

    /// Waits until the node is a voter that has read all its files since this call began.
    fn settle(&mut self, at: usize) {
        let mut scrubs = Vec::new();
        until("the node is healthy", || {
            std::thread::sleep(std::time::Duration::from_millis(300));
            let answers = self.check(at);
            let cluster = &self.cluster;
            let found = Request::get("/v1/cluster/diagnosis")
                .by(&cluster.admin)
                .send(cluster.api(at))
                .ok()?
                .body;
            let own =
                found["disks"].as_array()?.iter().find(|it| it["node"] == cluster.name(at))?;
            scrubs.push(own["scrubbed_at"].clone());
            scrubs.dedup();
            let is_whole = found["quorum"]["available"] == 3
                && !found["alarms"].to_string().contains("order_archive");
            cluster.healthy_member(at).filter(|_| answers && is_whole && scrubs.len() >= 3)
        });
    }

    fn ids(&self) -> [u64; 3] {
        [0, 1, 2].map(|at| until("it is healthy", || self.cluster.healthy_member(at)).0)
    }

    fn run(&mut self, case: usize) {
        let draw = (case + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 20;
        let name = NEEDED.get(case % 5).copied().unwrap_or(SPARE[case / 5 % SPARE.len()]);
        let how = DAMAGES[case % 4];
        let is_stopped = (case + case / 20) % 2 == 1;
        let is_leader = (case / 2 + case / 40).is_multiple_of(2);
        let at = (self.cluster.leader() + usize::from(!is_leader)) % 3;
        let before = self.ids();
        self.cluster.allow_repair(at);
        let file = until(name, || find(&self.cluster.data(at), name, draw));
        let title = format!(
            "case {case}: {how} {name} on n{}, leader: {is_leader}, stopped: {is_stopped}",
            at + 1
        );
        println!("{title}");
        if is_stopped {
            self.cluster.kill(&[at]);
        }
        damage(&file, how, draw);
        if is_stopped {
            self.cluster.spawn(at);
        }
        self.sold.extend(self.cluster.sell((at + 1) % 3, &self.sale, 1));
        self.settle(at);

        let after = self.ids();
        let may_change = |node: usize| node == at && NEEDED.contains(&name);
        assert!(
            (0..3).all(|node| may_change(node) || before[node] == after[node]),
            "{title}: a needless repair"
        );
        assert!(self.cluster.hashes().windows(2).all(|it| it[0] == it[1]), "{title}");
        println!("case {case}: {}", if before == after { "needed no repair" } else { "repaired" });
    }
}

/// Returns a file in `dir` with this name. A name that ends with `.` or `/` stands for any that
/// begins so.
fn find(dir: &Path, name: &str, draw: usize) -> Option<PathBuf> {
    if !name.ends_with(['.', '/']) {
        return Some(dir.join(name)).filter(|it| it.exists());
    }
    let (folder, start) = name.split_once('/').unwrap_or(("", name));
    let all = fs::read_dir(dir.join(folder)).ok()?.flatten();
    let mut all: Vec<_> = all
        .filter(|it| it.file_name().to_string_lossy().starts_with(start))
        .map(|it| it.path())
        .collect();
    all.sort();
    all.get(draw.checked_rem(all.len())?).cloned()
}

/// Damages a file in place, at one of the bytes that are not zero.
fn damage(path: &Path, how: &str, draw: usize) {
    // The node may just have purged a file of its log.
    let Ok(file) = File::options().read(true).write(true).open(path) else { return };
    let mut bytes = Vec::new();
    (&file).take(4 << 20).read_to_end(&mut bytes).unwrap();
    let used: Vec<usize> = (0..bytes.len()).filter(|at| bytes[*at] != 0).collect();
    let at = draw.checked_rem(used.len()).map_or(0, |it| used[it]);
    let block = at / 4096 * 4096;
    match how {
        "flip" => file.write_all_at(&[bytes.get(at).unwrap_or(&0) ^ (1 << (draw % 8))], at as u64),
        "zero" => file.write_all_at(&vec![0; (bytes.len() - block).min(4096)], block as u64),
        "cut" => file.set_len(at as u64),
        _ => fs::remove_file(path),
    }
    .unwrap();
}

/// Returns the body of a response, or `None` if the node is unavailable.
fn fetch(cluster: &Cluster, at: usize, path: &str) -> Option<Vec<u8>> {
    let mut stream = TcpStream::connect(cluster.api(at)).ok()?;
    let mut bytes = Vec::new();
    stream.set_read_timeout(Some(PATIENCE)).ok()?;
    let request = format!(
        "GET {path} HTTP/1.1\r\nhost: shop\r\nconnection: close\r\nauthorization: Bearer {}\r\n\r\n",
        cluster.admin
    );
    stream.write_all(request.as_bytes()).and_then(|()| stream.read_to_end(&mut bytes)).ok()?;
    let body = bytes.split_off(bytes.windows(4).position(|it| it == b"\r\n\r\n")? + 4);
    (!bytes.starts_with(b"HTTP/1.1 503") && !body.is_empty()).then(|| {
        assert!(bytes.starts_with(b"HTTP/1.1 200"), "{path}: {}", String::from_utf8_lossy(&body));
        body
    })
}

#[test]
fn a_damaged_node_serves_no_wrong_response_keeps_running_and_repairs_itself() {
    let range = std::env::var("DAMAGE_CASES").unwrap_or_else(|_| "0..8".to_owned());
    let (first, end) = range.split_once("..").expect("DAMAGE_CASES is FIRST..END");
    let cases: Vec<usize> = (first.parse().unwrap()..end.parse().unwrap()).collect();
    std::thread::scope(|scope| {
        for cases in cases.chunks(CASES_PER_CLUSTER) {
            scope.spawn(move || {
                let mut shop = Shop::start();
                for case in cases {
                    shop.run(*case);
                }
                for order in &shop.sold {
                    let path = format!("/v1/admin/orders/{}", order["id"].as_str().unwrap());
                    until(&path, || fetch(&shop.cluster, 0, &path));
                }
            });
        }
    });
}
