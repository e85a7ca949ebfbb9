//! Backups of a host, `init --from` and clones, without systemd: each host has a folder and a loopback
//! address of its own. `tests/browser/unattended.js` restores a shop on real hosts.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::bucket_shop::attempt;
use crate::support::cluster::{free_ports, until};
use crate::support::http::Request;
use crate::support::new_shop::{PASSWORD, Started};
use crate::support::process::{Running, code, firstcome, ok, stderr};
use crate::support::relay::Relay;
use crate::support::transcript::own_host;

const ANN: &str = "--email ann@example.com --password-file password";

/// Runs a CLI command that must succeed, and parses its output as JSON.
fn json(here: &Path, line: &str) -> Value {
    serde_json::from_str(&ok(here, line)).expect("JSON")
}

fn backups(dir: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(dir).into_iter().flatten().map(|it| it.expect("an entry").path());
    files.filter(|it| it.extension().is_some_and(|it| it == "backup")).collect()
}

/// A running host.
struct Host {
    node: Started,
    address: String,
}

impl Host {
    /// Starts the node that `init` has described, and waits until it is ready.
    fn start(here: &Path, written: &Value, address: &str) -> Self {
        let command = written["start_command"].as_str().expect("a command");
        let node = Started::run(here, command, &format!("{address}.log"));
        let host = Self { node, address: address.to_owned() };
        until("it is ready", || (host.readiness() == Some(200)).then_some(()));
        host
    }

    /// Returns the HTTP status of `/readyz`, or `None` if the node does not respond.
    fn readiness(&self) -> Option<u16> {
        Request::get("/readyz").send(&format!("{}:7400", self.address)).ok().map(|it| it.status)
    }

    /// Returns `command` with this host's URL appended, and with the master key's file if `has_key`
    /// is true.
    fn line(&self, command: &str, has_key: bool) -> String {
        let key = if has_key { " --key-file saved.key" } else { "" };
        format!("{command} --url http://{}:7400{key}", self.address)
    }
}

/// A production shop on one host, in the folder `a`, with an admin and a product. Its mail relay is
/// configured in `cluster.toml`. The owner has saved the master key as `saved.key` and a backup as
/// `shop.backup`.
struct Shop {
    host: Option<Host>,
    init: String,
    relay: Relay,
    product: String,
    here: tempfile::TempDir,
}

impl Shop {
    fn start() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let address = own_host();
        let relay = Relay::start();
        let here = dir.path();
        let [https, http, no_authority] = free_ports(3)[..] else { unreachable!() };
        let init = format!(
            "init --json --dir a --address {address} --url localhost:{https} --accept-acme-terms \
             --set node.listen.http={address}:{http} --set beacon.relays= --set disk.slow=1h \
             --set tls.acme.url=https://127.0.0.1:{no_authority}/dir --smtp-host 127.0.0.1 \
             --set webhooks.private_networks=127.0.0.0/8 --smtp-port {} --smtp-tls none --mail-from shop@shop.example",
            relay.port
        );
        let host = Host::start(here, &json(here, &init), &address);
        fs::copy(here.join("a/master.key"), here.join("saved.key")).expect("a copy");
        fs::write(here.join("password"), PASSWORD).expect("a file");
        ok(here, &host.line(&format!("admin create {ANN} --name Ann --phone 01012345678"), true));
        ok(here, &host.line(&format!("login {ANN}"), false));
        ok(here, &host.line("shop set --tax 0", false));
        let create = "product create --quiet --name Lamp --price 25EUR --stock 5 --no-shipping";
        let product = ok(here, &host.line(create, false)).trim().to_owned();
        ok(here, &host.line("backup save shop.backup", false));
        Self { host: Some(host), init, relay, product, here: dir }
    }

    fn host(&self) -> &Host {
        self.host.as_ref().expect("a host")
    }
}

/// Returns the `init --from` command that restores `shop.backup` into `dir`. `connections` is
/// `keep` or `drop`.
fn init_from(dir: &str, address: &str, connections: &str) -> String {
    format!(
        "init --json --dir {dir} --address {address} --from shop.backup --key-file saved.key \
         --connections {connections}"
    )
}

#[test]
fn running_init_again_refuses_flags_that_it_would_otherwise_ignore() {
    let shop = Shop::start();
    let here = shop.here.path();
    until("there is a backup", || backups(&here.join("a/backups")).pop());
    let (exit, found) = attempt(here, &shop.host().line("doctor", true));
    assert!(exit <= 1 && found.contains("connection set backup"), "no login is needed: {found}");
    until("the closed port is mailed", || shop.relay.with("https_closed").pop());

    ok(here, &shop.init);
    let settings = fs::read_to_string(here.join("a/cluster.toml")).expect("the settings");
    for (flag, key) in [
        ("--backup-dir elsewhere", "backup.dir"),
        ("--set backup.every=2h", "backup.every"),
        ("--name Other", "mail.shop_name"),
        ("--peer-port 7411", "node.listen.peer"),
    ] {
        let (exit, printed) = attempt(here, &format!("{} {flag}", shop.init));
        assert!(exit == 1 && printed.contains(&format!("another value of {key}")), "{printed}");
    }
    for flag in ["--connections keep", "--key-file saved.key", "--archive logs", "--force"] {
        assert_eq!(attempt(here, &format!("{} {flag}", shop.init)).0, 64, "{flag}");
    }
    assert_eq!(fs::read_to_string(here.join("a/cluster.toml")).expect("the settings"), settings);
}

#[test]
fn a_lost_shop_is_restored_from_only_its_backup_and_master_key() {
    let mut shop = Shop::start();
    let here = &shop.here.path().to_owned();
    let address = own_host();
    let restore = init_from("b", &address, "keep");
    let refused = |line: &str, wanted: i32, words: &str| {
        let (exit, printed) = attempt(here, line);
        assert!(exit == wanted && printed.contains(words), "{line}: {exit} {printed}");
        assert!(!here.join("b").exists(), "{line}");
    };
    refused(&restore, 1, &format!("still answers: {}:7410", shop.host().address));
    refused(&init_from("a", &address, "drop"), 76, "already has the data of node n1");
    shop.host = None;
    fs::remove_dir_all(here.join("a")).expect("the old host");

    ok(here, "keys init other.key");
    refused(&restore.replace("saved.key", "other.key"), 78, "has another key as version 1");
    let mut bytes = fs::read(here.join("shop.backup")).expect("the backup");
    assert!(!String::from_utf8_lossy(&bytes).contains("shop@shop.example"), "settings are sealed");
    let late = bytes.len() - 200;
    bytes[late] ^= 1;
    fs::write(here.join("damaged.backup"), bytes).expect("a file");
    refused(&restore.replace("shop.backup", "damaged.backup"), 65, "damaged.backup");
    let taken = TcpListener::bind((address.as_str(), 7410)).expect("the port");
    refused(&restore, 75, "port 7410");
    drop(taken);

    let host = Host::start(here, &json(here, &restore), &address);
    let tokens = json(here, &restore)["tokens"].as_array().expect("tokens").clone();
    assert_eq!(tokens.len(), 2);
    until("the admin hears of the restore", || shop.relay.with("(restored)").pop());
    until("there is a new backup", || backups(&here.join("b/backups")).pop());
    assert!(!attempt(here, &host.line("certs status", true)).1.contains("not renewed before"));

    fs::write(here.join("token"), tokens[0].as_str().expect("a token")).expect("a file");
    let mut join = firstcome(here, &["join", "--json", "--dir", "c", "--address", &own_host()]);
    let joined = join.stdin(fs::File::open(here.join("token")).expect("it")).output().expect("it");
    assert_eq!(code(&joined), 0, "{}", stderr(&joined));
    let settings = fs::read_to_string(here.join("c/cluster.toml")).expect("the settings");
    assert!(
        settings.contains("/c/backups\"") && settings.contains("backup.retention"),
        "{settings}"
    );

    ok(here, &host.line(&format!("login {ANN}"), false));
    ok(here, &host.line("reopen --yes", false));
    ok(
        here,
        &host.line(&format!("order create --product {} --for-subject bob", shop.product), false),
    );
    assert_eq!(attempt(here, &restore).0, 76, "the shop has moved on since that backup");
}

#[test]
fn a_rehearsal_restore_runs_beside_the_shop_with_all_outbound_connections_disabled() {
    let shop = Shop::start();
    let here = shop.here.path();
    let address = own_host();
    let webhook = "webhook create --to http://127.0.0.1:1/events --event order.paid";
    ok(here, &shop.host().line(webhook, false));
    ok(here, &shop.host().line("backup save shop.backup", false));
    let restore = init_from("b", &address, "drop");
    for flag in ["--force", "--smtp-host 127.0.0.1"] {
        assert_eq!(attempt(here, &format!("{restore} {flag}")).0, 64, "{flag}");
    }
    let copy = Host::start(here, &json(here, &restore), &address);
    ok(here, &copy.line(&format!("login {ANN}"), false));
    ok(here, &copy.line("reopen --yes", false));

    let connections = json(here, &copy.line("connection list --json", true));
    assert!(
        connections["data"].as_array().expect("a list").iter().all(|it| it["state"] == "unset")
    );
    assert_eq!(json(here, &copy.line("webhook list --json", false))["data"][0]["enabled"], false);
    assert!(attempt(here, &copy.line("certs status", true)).1.contains("not renewed before"));
    let settings = fs::read_to_string(here.join("b/cluster.toml")).expect("the settings");
    assert!(!settings.contains("backup.") && !settings.contains("smtp"), "{settings}");
    assert_eq!(shop.host().readiness(), Some(200));
}

#[test]
fn a_restore_that_is_killed_at_any_point_can_be_run_again() {
    const ROUNDS: u32 = 12;
    let mut shop = Shop::start();
    shop.host = None;
    let here = shop.here.path();
    let address = own_host();
    let began = Instant::now();
    json(here, &init_from("whole", &address, "keep"));
    let whole: Duration = began.elapsed();
    let mut written = Value::Null;
    for round in 1..=ROUNDS {
        let restore = init_from(&format!("b{round}"), &address, "keep");
        let mut command = firstcome(here, &restore.split(' ').collect::<Vec<_>>());
        let killed =
            Running(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("it"));
        // The sleep kills the restore at a different point in each round. The test must pass
        // wherever the kill lands.
        std::thread::sleep(whole * round / ROUNDS);
        drop(killed);
        written = json(here, &restore);
        ok(here, &format!("inspect check --data-dir b{round}/data/n2"));
    }

    // The restore's last step renames the data into place. A timed kill rarely lands just before
    // it, so set up that state directly.
    let last = format!("b{ROUNDS}");
    fs::create_dir_all(here.join(&last).join("data/.restoring")).expect("a folder");
    fs::rename(here.join(&last).join("data/n2"), here.join(&last).join("data/.restoring/data"))
        .expect("it");
    json(here, &init_from(&last, &address, "keep"));
    assert!(!here.join(&last).join("cluster.toml.old1").exists());
    Host::start(here, &written, &address);
}

/// Story: a master key saved before a rotation overwrote the host's newer key file, and `keys add`
/// then created a second, different version 2.
#[test]
fn a_restore_in_place_keeps_a_copy_of_the_old_config_file_and_any_newer_master_key_versions() {
    let mut shop = Shop::start();
    let here = &shop.here.path().to_owned();
    let address = shop.host().address.clone();
    shop.host = None;
    ok(here, "keys add a/master.key");
    let read = |file: &str| fs::read_to_string(here.join(file)).expect(file);
    let key = read("a/master.key");
    let settings = read("a/cluster.toml");
    fs::rename(here.join("a/data/n1"), here.join("evidence")).expect("the data");

    let written = json(here, &init_from("a", &address, "keep"));
    assert_eq!((read("a/master.key"), read("a/cluster.toml.old1")), (key, settings));
    Host::start(here, &written, &address);
}

/// Story: a host and its clone both had a valid certificate, and each sold the last unit.
#[test]
fn a_cloned_host_stops_serving_while_the_original_is_reachable() {
    let mut shop = Shop::start();
    let here = &shop.here.path().to_owned();
    let address = own_host();
    let original = shop.host().address.clone();
    let written = json(here, &shop.init);
    shop.host = None;
    assert!(
        Command::new("cp").args(["-a", "a", "b"]).current_dir(here).status().expect("cp").success()
    );
    // A cloned machine has the same settings, but listens at its own address.
    let settings = fs::read_to_string(here.join("b/cluster.toml")).expect("the settings");
    let moved = |line: &str| {
        let line = line.replace("/a/", "/b/");
        if line.starts_with("node.listen") { line.replace(&original, &address) } else { line }
    };
    fs::write(
        here.join("b/cluster.toml"),
        settings.lines().map(moved).collect::<Vec<_>>().join("\n"),
    )
    .expect("it");
    let copied = serde_json::json!({ "start_command": "firstcome serve --config b/cluster.toml" });

    // The clone serves while the original is down, and stops once the original is back.
    let clone = Host::start(here, &copied, &address);
    let host = Host::start(here, &written, &original);
    until("the clone stops serving", || (clone.readiness() == Some(503)).then_some(()));
    until("the admin is told", || shop.relay.with("cloned, n1").pop());
    // Wait until the clone has recorded that it sent the alarm mail. If it were killed earlier, it
    // would correctly send the mail again after its restart.
    until("the clone has recorded its mail", || {
        fs::read(here.join("b/data/n1/outage-mailed")).ok().filter(|time| !time.is_empty())
    });
    drop(clone);

    // Once detected, the clone never becomes leader again, even if its settings are changed to
    // advertise its own address.
    let settings = fs::read_to_string(here.join("b/cluster.toml")).expect("the settings");
    fs::write(here.join("b/cluster.toml"), settings.replace(&original, &address)).expect("it");
    let node = Started::run(here, "firstcome serve --config b/cluster.toml", "clone.log");
    let clone = Host { node, address };
    let found = until("doctor says so", || {
        Some(attempt(here, &clone.line("doctor", true)).1)
            .filter(|it| it.contains("alarm cloned on n1"))
    });
    assert!(
        found.contains("firstcome join") && clone.node.log().contains("firstcome join"),
        "{found}"
    );
    let buy = format!("order create --product {} --for-subject bob", shop.product);
    assert_eq!(clone.readiness(), Some(503));
    ok(here, &host.line(&buy, false));
    assert_eq!(shop.relay.with("cloned, n1").len(), 1, "a restart repeats no mail");
}
