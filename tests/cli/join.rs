//! Tests `init --address` and `join` without systemd, with one loopback address per host.
//! `tests/browser/hosts.js` tests these commands on real hosts, with a certificate.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use crate::support::cluster::{free_ports, until};
use crate::support::http::Request;
use crate::support::new_shop::Started;
use crate::support::process::{code, firstcome, ok, stderr, stdout};
use crate::support::transcript::own_host;

/// Starts a TCP server that accepts every SMTP command. Returns its port and its connection
/// counter.
fn server() -> (u16, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let calls = Arc::new(AtomicUsize::new(0));
    let port = listener.local_addr().expect("an address").port();
    let counted = Arc::clone(&calls);
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            counted.fetch_add(1, Ordering::SeqCst);
            std::thread::spawn(move || {
                drop((&stream).write_all(b"220 yes\r\n"));
                for _ in BufReader::new(&stream).lines().map_while(Result::ok) {
                    drop((&stream).write_all(b"250 yes\r\n"));
                }
            });
        }
    });
    (port, calls)
}

/// Runs a command with this standard input, and returns its exit code and all that it printed.
fn typed(here: &Path, line: &str, input: &str) -> (i32, String) {
    fs::write(here.join("input"), input).expect("a file");
    let mut command = firstcome(here, &line.split(' ').collect::<Vec<_>>());
    let output = command
        .stdin(fs::File::open(here.join("input")).expect("the file"))
        .output()
        .expect("it starts");
    (code(&output), stdout(&output) + &stderr(&output))
}

/// The first host, in the folder `a`.
struct Shop {
    node: Option<Started>,
    init: String,
    start: String,
    /// The flags that direct a CLI command to this host.
    remote: String,
    api: String,
    acme_calls: Arc<AtomicUsize>,
    here: tempfile::TempDir,
}

impl Shop {
    fn start() -> Self {
        let here = tempfile::tempdir().expect("a directory");
        let host = own_host();
        let (acme, acme_calls) = server();
        let [https, http] = free_ports(2)[..] else { unreachable!() };
        // Production mode is off, so that tests can advance the clock.
        let init = format!(
            "init --json --dir a --address {host} --url localhost:{https} --accept-acme-terms \
             --set node.listen.http={host}:{http} --set tls.acme.url=https://127.0.0.1:{acme}/dir \
             --set node.production=false --set beacon.relays= --set autopilot.promote_after=0s \
             --set raft.election_min=1500ms --set raft.election_max=2500ms --provider stripe \
             --provider-secret-file stripe.key --provider-client-key pk_test_1 \
             --set payments.stripe.url=http://127.0.0.1:1"
        );
        fs::write(here.path().join("stripe.key"), "sk_test_1").expect("a file");
        let written: Value = serde_json::from_str(&ok(here.path(), &init)).expect("JSON");
        let start =
            format!("{} --test-clock", written["start_command"].as_str().expect("a command"));
        let api = format!("{host}:7400");
        let remote = format!("--url http://{host}:7400 --key-file a/master.key");
        let mut shop = Self { node: None, init, start, remote, api, acme_calls, here };
        shop.run();
        shop
    }

    /// Starts the first host's node, and waits until it is ready.
    fn run(&mut self) {
        self.node = Some(Started::run(self.here.path(), &self.start, "a.log"));
        until("it is ready", || {
            Request::get("/readyz").send(&self.api).ok().filter(|it| it.status == 200)
        });
    }

    /// Runs a CLI command against the first host, asserts that it succeeds, and returns its output.
    fn ok(&self, line: &str) -> String {
        ok(self.here.path(), &format!("{line} {}", self.remote))
    }

    /// Runs `join` for the folder `b`. Asserts that it fails with `words` in its output, does not
    /// print the token, and creates no files.
    #[track_caller]
    fn refuses(&self, arguments: &str, token: &str, words: &str) {
        let (code, printed) =
            typed(self.here.path(), &format!("join --dir b --address {arguments}"), token);
        assert!(
            code != 0 && printed.contains(words) && !printed.contains(token),
            "{code} {printed}"
        );
        assert!(!self.here.path().join("b").exists());
    }
}

#[test]
fn an_invitation_token_admits_only_one_host_and_each_join_error_explains_its_fix() {
    let shop = Shop::start();
    let here = shop.here.path();
    let host = own_host();
    let finished: Value = serde_json::from_str(&ok(here, &shop.init)).expect("JSON");
    let [token, late] = [0, 1].map(|at| finished["tokens"][at].as_str().expect("a token"));
    assert!(finished["setup_url"].as_str().expect("a link").contains("/setup?token="));

    shop.refuses(&format!("{host} {token}"), token, "other users can see arguments");
    shop.refuses(&host, &token.replacen('_', "_A", 1), "was altered");
    let other_shop = Shop::start();
    let stranger = other_shop.ok("cluster invite");
    let theirs = other_shop.api.replace(":7400", ":7410");
    drop(other_shop);
    shop.refuses(&host, stranger.trim(), &format!("{theirs}: "));
    let listener = TcpListener::bind((host.as_str(), 7410)).expect("the port");
    shop.refuses(&host, token, "port 7410");
    drop(listener);

    // Repeats the join, as if the response had been lost or the command interrupted.
    let join =
        format!("join --json --dir c --address {host} --set payments.stripe.client_key=pk_test_2");
    fs::create_dir(here.join("c")).expect("a folder");
    for _ in 0..2 {
        drop(fs::remove_file(here.join("c/cluster.toml")));
        fs::write(here.join("c/join.secret"), "known to this host").expect("a file");
        let (code, printed) = typed(here, &join, token);
        assert!(code == 0 && printed.contains("\"node\":\"n2\""), "{printed}");
    }
    let written: Value = serde_json::from_str(&ok(here, &join)).expect("JSON");
    let second = Started::run(here, written["start_command"].as_str().expect("a command"), "c.log");
    until("it votes", || ok(here, &join).contains("\"voters\":[\"n1\",\"n2\"]").then_some(()));
    for file in ["master.key", "payments.stripe.secret"] {
        let [own, copy] = ["a", "c"].map(|dir| fs::read(here.join(dir).join(file)).expect(file));
        assert_eq!(own, copy);
    }
    let (_, advice) = typed(here, &format!("doctor {}", shop.remote), "");
    assert!(advice.contains("(pk_test_1) on n1; cluster.toml (pk_test_2) on n2"), "{advice}");
    assert!(shop.ok("audit list --json").contains(&format!("n2 at {host}:7410")));
    assert!(!(second.log() + &shop.node.as_ref().expect("a node").log()).contains(token));

    shop.refuses(&own_host(), token, "another host has used this token");
    shop.ok("clock advance 1h");
    shop.refuses(&own_host(), late, "has expired");
    let (code, printed) = typed(here, &shop.init.replace("localhost", "shop.localhost"), "");
    assert!(
        code == 1 && printed.contains("run `sudo firstcome name use shop.localhost`"),
        "{printed}"
    );
    let (code, printed) = typed(here, "join --dir a", late);
    assert!(code == 1 && printed.contains("has founded a shop"), "{printed}");
}

#[test]
fn a_revoked_token_is_refused_and_an_uninstalled_host_can_join_again() {
    let shop = Shop::start();
    let here = shop.here.path();
    let host = own_host();
    let invite = || serde_json::from_str::<Value>(&shop.ok("cluster invite --json")).expect("JSON");
    let [revoked, first, second] = [(); 3].map(|()| invite());
    let [id, token] = ["id", "token"].map(|field| revoked[field].as_str().expect(field));
    shop.ok(&format!("invitation revoke {id}"));
    shop.refuses(&host, token, "was revoked");
    let (code, printed) = typed(here, &format!("invitation revoke {id} {}", shop.remote), "");
    assert!(code == 1 && printed.contains("no such invitation"), "{printed}");

    let line = format!("join --json --dir c --address {host}");
    let join = |invitation: &Value, voters: &str| {
        let (code, printed) = typed(here, &line, invitation["token"].as_str().expect("a token"));
        assert_eq!(code, 0, "{printed}");
        let written: Value = serde_json::from_str(&ok(here, &line)).expect("JSON");
        let node =
            Started::run(here, written["start_command"].as_str().expect("a command"), "c.log");
        until("it votes", || ok(here, &line).contains(voters).then_some(()));
        node
    };
    let _removed = join(&first, "\"voters\":[\"n1\",\"n2\"]");
    let listed = shop.ok("invitation list");
    assert!(listed.contains(" n2\n") && !listed.contains(id), "{listed}");

    for answer in ["", "no\n"] {
        let (code, printed) = typed(here, "uninstall --dir c --purge", answer);
        assert!(
            code == 1 && printed.contains("n2 leaves the shop") && printed.contains("--yes"),
            "{printed}"
        );
    }
    assert_eq!(typed(here, "uninstall --dir c", "y\n").0, 0);
    assert!(!shop.ok("cluster members").contains("n2"));
    let files = ["cluster.toml", "payments.stripe.secret", "master.key", "data/n2"];
    let existing = || files.map(|file| here.join("c").join(file).exists());
    assert_eq!(existing(), [false, false, true, true]);

    let _again = join(&second, "\"voters\":[\"n1\",\"n3\"]");
    fs::write(here.join("c/notes.txt"), "not ours").expect("a file");
    ok(here, "uninstall --dir c --purge --yes");
    assert_eq!((existing(), here.join("c/notes.txt").exists()), ([false; 4], true));
    let (code, printed) = typed(here, "uninstall --dir c --purge --yes", "");
    assert!(code == 1 && printed.contains("nothing to uninstall"), "{printed}");
}

#[test]
fn doctor_reports_an_acme_domain_setting_that_differs_from_the_domain_of_the_shop() {
    let mut shop = Shop::start();
    let here = shop.here.path().to_owned();
    let run = |shop: &Shop, line: &str| typed(&here, &format!("{line} {}", shop.remote), "");
    until("the list exists", || {
        run(&shop, "name remove localhost").1.contains("is the shop's address").then_some(())
    });
    for (line, words) in [
        ("name add 203.0.113.1", "not an IP address"),
        ("name use *.localhost", "wildcards"),
        ("name add shop.localhost/de", "one DNS name"),
        ("name use typo.localhost", "does not lead to this shop"),
        ("name remove other.localhost", "Its names are localhost"),
    ] {
        let (code, printed) = run(&shop, line);
        assert!(code == 1 && printed.contains(words), "{line}: {code} {printed}");
    }
    // The ACME server is unusable, so the name stays listed without a certificate and does not
    // become the shop's address.
    let (code, printed) = run(&shop, "name use new.localhost --force");
    assert!(code == 1 && printed.contains("new.localhost has no certificate"), "{printed}");

    shop.node = None;
    shop.start += " --set tls.acme.name=edited.localhost";
    shop.run();
    let names = || {
        let list: Value = serde_json::from_str(&shop.ok("name list --json")).expect("JSON");
        list["data"]
            .as_array()
            .expect("a list")
            .iter()
            .map(|it| it["name"].to_string())
            .collect::<String>()
    };
    assert!(
        names().starts_with("\"localhost\"") && names().ends_with("\"new.localhost\""),
        "{}",
        names()
    );
    let (_, advice) = run(&shop, "doctor");
    assert!(
        advice.contains("address is localhost, but tls.acme.name has edited.localhost on n1"),
        "{advice}"
    );
    shop.ok("name remove NEW.localhost.");
    assert!(
        !names().contains("new.localhost")
            && shop.ok("audit list --json").contains("remove new.localhost")
    );
}

#[test]
fn init_with_a_taken_port_or_a_wrong_setting_writes_nothing() {
    let here = tempfile::tempdir().expect("a directory");
    let host = own_host();
    let _taken = TcpListener::bind((host.as_str(), 7410)).expect("the port");
    let init = format!("init --dir a --address {host} --accept-acme-terms --url");
    for (rest, exit, words) in [
        ("localhost:8443", 75, "port 7410"),
        ("203.0.113.1", 64, "needs the shop's name"),
        ("localhost --set tls.acme.url=http://127.0.0.1:1", 78, "https URL"),
        ("localhost --set tls.acme.ca_file=missing.pem", 78, "cannot read missing.pem"),
        ("localhost --set tls.api.cert=a.pem", 78, "excludes tls.api.cert"),
        ("localhost --set node.listen.http=", 78, "needs node.listen.https and node.listen.http"),
        ("localhost --nodes 3", 64, "cannot be used with"),
    ] {
        let (code, printed) = typed(here.path(), &format!("{init} {rest}"), "");
        assert!(code == exit && printed.contains(words), "{rest}: {code} {printed}");
        assert!(!here.path().join("a").exists());
    }
}

#[test]
fn a_restored_shop_contacts_external_services_only_if_the_restore_was_told_to_keep_connections() {
    let mut shop = Shop::start();
    let (relay, relay_calls) = server();
    let here = shop.here.path().to_owned();
    shop.ok(&format!(
        "connection set smtp --host 127.0.0.1 --port {relay} --tls none --from a@shop.example"
    ));
    until("the authority is called", || (shop.acme_calls.load(Ordering::SeqCst) > 0).then_some(()));
    until("that has failed", || {
        typed(&here, &format!("certs status {}", shop.remote), "")
            .1
            .contains("next order")
            .then_some(())
    });
    let token = shop.ok("cluster invite");
    shop.ok("backup save shop.backup");

    let restore = "backup restore shop.backup --config a/cluster.toml --key-file a/master.key";
    for (choice, is_kept) in [("drop", false), ("keep", true)] {
        shop.node = None;
        fs::remove_dir_all(here.join("a/data/n1")).expect("the data");
        let (code, printed) = typed(&here, restore, "");
        assert!(code == 64 && printed.contains("holds connections (smtp)"), "{printed}");
        ok(&here, &format!("{restore} --connections {choice}"));
        let counters = [Arc::clone(&relay_calls), Arc::clone(&shop.acme_calls)];
        let calls = || counters.each_ref().map(|it| it.load(Ordering::SeqCst));
        let before = calls();
        shop.run();
        shop.refuses(&own_host(), token.trim(), "has expired");
        shop.ok("clock advance 1h");
        let (_, status) = typed(&here, &format!("certs status {}", shop.remote), "");
        assert_eq!(status.contains("not renewed before"), !is_kept, "{status}");
        assert_eq!(
            typed(&here, &format!("connection test smtp {}", shop.remote), "").0,
            i32::from(!is_kept)
        );
        until("each is called, or none", || {
            calls().iter().zip(before).all(|(now, then)| (*now > then) == is_kept).then_some(())
        });
    }
}
