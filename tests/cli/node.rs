//! Real nodes: start, stop, failures, and a small demo.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::support::cluster::{Cluster, free_ports, until};
use crate::support::http::Request;
use crate::support::process::{Running, code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, development_node, serving, terminate};

#[test]
fn a_development_node_keeps_its_orders_across_a_restart() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, address) = development_node(here.path());
    let url = format!("http://{address}");
    let ask = |arguments: &[&str]| -> Value {
        let mut all = vec!["--json"];
        all.extend(arguments);
        all.extend(["--url", &url]);
        let output = run(here.path(), &all);
        assert_eq!(code(&output), 0, "{arguments:?}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_str(&stdout(&output)).expect("JSON")
    };
    let product = ask(&[
        "product",
        "create",
        "--name",
        "Lamp",
        "--price",
        "15000KRW",
        "--stock",
        "5",
        "--no-shipping",
    ]);
    let product_id = product["id"].as_str().expect("an id");
    let sale =
        ask(&["sale", "create", "--product", product_id, "--title", "Spring", "--units", "1"]);
    let sale_id = sale["id"].as_str().expect("an id");
    let order = ask(&["order", "create", "--sale", sale_id]);
    assert_eq!(order["status"], "payment_pending");

    let late = run(here.path(), &["order", "create", "--sale", sale_id, "--url", &url]);
    assert_eq!(code(&late), 1, "{}", stdout(&late));
    assert!(stderr(&late).contains("(sold_out)"), "{}", stderr(&late));

    assert_eq!(terminate(node), 0);
    let (node, address) = development_node(here.path());
    let order_id = order["id"].as_str().expect("an id");
    let url = format!("http://{address}");
    let found = run(here.path(), &["order", "show", order_id, "--staff", "--url", &url]);
    assert_eq!(code(&found), 0, "{}", stderr(&found));
    let busy = run(here.path(), &["inspect", "check"]);
    assert_eq!(code(&busy), 75, "a running node must not be inspected: {}", stderr(&busy));
    assert_eq!(terminate(node), 0);
    for verb in ["hash", "log", "tables", "check"] {
        let looked = run(here.path(), &["inspect", verb, "--json"]);
        assert_eq!(code(&looked), 0, "{verb}: {}{}", stdout(&looked), stderr(&looked));
        for line in stdout(&looked).lines() {
            serde_json::from_str::<Value>(line).expect("JSON lines");
        }
    }
}

#[test]
fn a_wishlist_is_filled_shown_and_ordered() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, address) = development_node(here.path());
    let url = format!("http://{address}");
    let ask = |arguments: &[&str]| -> Value {
        let output = run(here.path(), &[&["--json"], arguments, &["--url", &url]].concat());
        assert_eq!(code(&output), 0, "{arguments:?}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_str(&stdout(&output)).expect("JSON")
    };
    let lamp =
        ["--name", "Lamp", "--price", "15000KRW", "--stock", "5", "--no-shipping"].as_slice();
    let product = ask(&[&["product", "create"], lamp].concat());
    let id = product["id"].as_str().expect("an id");
    let subject = ["--subject", "usr_00000000000000000000000001"];
    let wishlist = |arguments: &[&str]| ask(&[&["wishlist"], arguments, &subject].concat());

    assert_eq!(wishlist(&["set", id, "--quantity", "2"])["quantity"], 2);
    assert_eq!(wishlist(&["list"])["data"][0]["target_id"], id);
    wishlist(&["remove", id]);
    wishlist(&["set", id]);
    wishlist(&["clear"]);
    let empty = [&["wishlist", "order", "--url", &url], subject.as_slice()].concat();
    let empty = run(here.path(), &empty);
    assert_eq!(code(&empty), 1, "{}", stdout(&empty));
    assert!(stderr(&empty).contains("(wishlist_empty)"), "{}", stderr(&empty));
    wishlist(&["set", id, "--quantity", "3"]);
    let order = wishlist(&["order", "--key", "k"]);
    assert_eq!((&order["source"], &order["lines"][0]["quantity"]), (&"wishlist".into(), &3.into()));
    assert_eq!(wishlist(&["order", "--key", "k"]), order);
    assert_eq!(wishlist(&["list"])["data"], serde_json::json!([]));
    assert_eq!(terminate(node), 0);
}

#[test]
fn a_customer_joins_views_and_leaves_a_waitlist() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, address) = development_node(here.path());
    let url = format!("http://{address}");
    let ask = |arguments: &[&str]| -> Value {
        let output = run(here.path(), &[&["--json"], arguments, &["--url", &url]].concat());
        assert_eq!(code(&output), 0, "{arguments:?}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_str(&stdout(&output)).expect("JSON")
    };
    let lamp = ["--name", "Lamp", "--price", "15000KRW", "--no-shipping", "--waitlist"].as_slice();
    let product = ask(&[&["product", "create"], lamp].concat());
    let id = product["id"].as_str().expect("an id");
    let subject = ["--subject", "usr_00000000000000000000000001"];
    let waitlist = |arguments: &[&str]| ask(&[&["waitlist"], arguments, &subject].concat());

    let entry = waitlist(&["join", "--product", id, "--quantity", "2"]);
    let place = entry["id"].as_str().expect("an id");
    assert_eq!((&entry["position"], &entry["quantity"]), (&0.into(), &2.into()));
    assert_eq!(waitlist(&["list"])["data"][0]["id"], place);
    let shown = [&["waitlist", "list", "--url", &url], subject.as_slice()].concat();
    assert!(stdout(&run(here.path(), &shown)).contains("waiting"));
    let leave = [&["waitlist", "leave", place, "--url", &url], subject.as_slice()].concat();
    assert_eq!(code(&run(here.path(), &leave)), 0);
    assert_eq!(waitlist(&["show", place])["status"], "left");
    assert_eq!(terminate(node), 0);
}

/// This test waits in real time, because the length of the outage matters: a node that is down for
/// longer than `outage_grace_min_seconds` extends the deadlines of unpaid orders by that time.
#[test]
fn an_outage_extends_the_payment_deadline_of_unpaid_orders() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, address) = development_node(here.path());
    let ask = |address: &str, arguments: &[&str]| -> Value {
        let url = format!("http://{address}");
        let output = run(here.path(), &[&["--json"], arguments, &["--url", &url]].concat());
        assert_eq!(code(&output), 0, "{arguments:?}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_str(&stdout(&output)).expect("JSON")
    };
    ask(&address, &["settings", "set", "outage_grace_min_seconds=1"]);
    let lamp =
        ["--name", "Lamp", "--price", "15000KRW", "--stock", "5", "--no-shipping"].as_slice();
    let product = ask(&address, &[&["product", "create"], lamp].concat());
    let id = product["id"].as_str().expect("an id");
    let order = ask(&address, &["order", "create", "--product", id]);
    let id = order["id"].as_str().expect("an id");
    let longer = ask(&address, &["order", "extend", id, "--add", "1m"]);
    assert!(longer["pay_by"].as_str() > order["pay_by"].as_str(), "{longer}");
    drop(node);
    let down = Instant::now();
    while down.elapsed() < Duration::from_secs(4) {
        assert_eq!(code(&run(here.path(), &["--version"])), 0);
    }
    let (node, address) = development_node(here.path());
    let deadline = Instant::now() + Duration::from_secs(20);
    loop {
        let shown = ask(&address, &["order", "show", id, "--staff"]);
        if shown["pay_by"].as_str() > longer["pay_by"].as_str() {
            break;
        }
        assert!(Instant::now() < deadline, "{shown}");
    }
    assert_eq!(terminate(node), 0);
}

#[test]
fn an_address_can_be_saved_changed_and_used_for_an_order() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, address) = development_node(here.path());
    let url = format!("http://{address}");
    let ask = |arguments: &[&str]| -> Value {
        let output = run(here.path(), &[&["--json"], arguments, &["--url", &url]].concat());
        assert_eq!(code(&output), 0, "{arguments:?}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_str(&stdout(&output)).expect("JSON")
    };
    let lamp = ["--name", "Lamp", "--price", "15000KRW", "--stock", "5"].as_slice();
    let product = ask(&[&["product", "create"], lamp].concat());
    let subject = ["--subject", "usr_00000000000000000000000001"];
    let own = |arguments: &[&str]| ask(&[arguments, &subject].concat());

    let kim = ["address", "add", "--recipient", "Kim", "--phone", "010-1234-5678"].as_slice();
    let home = own(&[kim, &["--line1", "Sejong-daero 110", "--label", "home"]].concat());
    assert_eq!((&home["is_default"], &home["country"]), (&true.into(), &"KR".into()));
    let abroad = [kim, &["--line1", "1 rue X", "--country", "FR", "--key", "k"]].concat();
    let office = own(&abroad);
    assert_eq!(own(&abroad), office, "a retry saves nothing");
    let [home, office] = [&home, &office].map(|address| address["id"].as_str().expect("an id"));
    let changed = own(&["address", "set", home, "--label", "", "--line2", "B1"]);
    assert_eq!((&changed["line2"], changed.get("label")), (&"B1".into(), None));
    own(&["address", "default", office]);
    let shown = own(&["address", "list"]);
    let row = |at: usize| (&shown["data"][at]["id"], &shown["data"][at]["is_default"]);
    assert_eq!(row(0), (&office.into(), &true.into()));
    assert_eq!(row(1), (&home.into(), &false.into()));

    let id = product["id"].as_str().expect("an id");
    let order = own(&["order", "create", "--product", id, "--address-id", home]);
    own(&["address", "remove", office]);
    assert_eq!(own(&["address", "show", home])["is_default"], true);
    let order = own(&["order", "show", order["id"].as_str().expect("an id")]);
    assert_eq!(order["address"]["line2"], "B1");
    own(&["wishlist", "set", id]);
    own(&["wishlist", "order", "--address-id", home]);
    let list = [&["address", "list", "--url", &url], subject.as_slice()].concat();
    let text = stdout(&run(here.path(), &list));
    assert!(text.contains("RECIPIENT") && text.contains("Kim"), "{text}");
    assert_eq!(terminate(node), 0);
}

#[test]
fn settings_set_applies_valid_changes_and_rejects_invalid_ones() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, address) = development_node(here.path());
    let url = format!("http://{address}");
    let ask = |arguments: &[&str]| {
        let output =
            run(here.path(), &[&["--json", "settings", "--url", &url], arguments].concat());
        let settings = serde_json::from_str(&stdout(&output)).unwrap_or(Value::Null);
        (code(&output), settings, format!("{}{}", stdout(&output), stderr(&output)))
    };
    let (ended, before, message) = ask(&["show"]);
    assert_eq!((ended, &before["pay_within_seconds"]), (0, &900.into()), "{message}");
    let (_, timed, message) = ask(&["set", "ship_after_seconds=60", "return_after_seconds=60"]);
    assert_eq!(
        [&timed["ship_after_seconds"], &timed["return_after_seconds"]],
        [60, 60],
        "{message}"
    );
    let off = ["ship_after_seconds=null", "return_after_seconds=null"];
    let (ended, after, message) = ask(&[&["set", "pay_within_seconds=600"][..], &off].concat());
    assert_eq!((ended, &after["pay_within_seconds"]), (0, &600.into()), "{message}");
    assert_eq!(after["ship_after_seconds"], Value::Null);
    assert_eq!(after["return_after_seconds"], Value::Null);
    assert_eq!(after["max_pending_orders"], before["max_pending_orders"]);
    for (change, why) in [
        ("pay_within_seconds=1", "out_of_range"),
        ("colour=1", "colour"),
        ("return_window_seconds=null", "/return_window_seconds"),
    ] {
        let (ended, _, message) = ask(&["set", change]);
        assert_eq!(ended, 1, "{message}");
        assert!(message.contains(why), "{message}");
    }
    assert_eq!(ask(&["show"]).1, after);
    assert_eq!(terminate(node), 0);
}

/// Story: when the log could not be written, the node exited with 70, which means a bug, and so
/// pointed the operator to the wrong cause.
#[test]
fn a_node_that_cannot_write_its_raft_log_exits_with_74() {
    let here = tempfile::tempdir().expect("a directory");
    // Ignores SIGXFSZ, so that a write past the file size limit (set below) fails instead of
    // killing the node. Only the Raft log is written, because the next checkpoint is an hour away.
    let mut command = Command::new("sh");
    command.args(["-c", "trap '' XFSZ; exec \"$0\" \"$@\""]);
    let node = firstcome(here.path(), SERVE);
    command.arg(node.get_program()).args(node.get_args()).current_dir(here.path());
    command.args(["--set", "storage.checkpoint_interval=1h"]).stdin(Stdio::null());
    for (name, value) in node.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    let (mut node, address, log) = serving(command);
    let id = node.0.id().to_string();
    let limited = Command::new("prlimit").args(["--pid", &id, "--fsize=1"]).status();
    assert!(limited.expect("prlimit runs").success());
    let url = format!("http://{address}");
    let product =
        ["product", "create", "--name", "Lamp", "--price", "1KRW", "--stock", "5", "--url", &url];
    let refused = run(here.path(), &product);
    assert_ne!(code(&refused), 0, "acknowledged without a log entry: {}", stdout(&refused));
    let ended = node.0.wait().expect("the node ends").code();
    let log = log.join().expect("its log").join("\n");
    assert_eq!(ended, Some(74), "{log}");
    assert!(log.contains("node failed: ") && log.contains("/log.0"), "{log}");
}

#[test]
fn a_port_in_use_exits_with_75_and_leaves_no_files() {
    let here = tempfile::tempdir().expect("a directory");
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = taken.local_addr().expect("its address");
    let output = run(here.path(), &["serve", "--listen", &address.to_string()]);
    assert_eq!(code(&output), 75, "{}", stderr(&output));
    assert!(stderr(&output).contains(&format!("port {}", address.port())), "{}", stderr(&output));
    assert!(!here.path().join("data").exists());
}

#[test]
fn a_corrupt_directory_exits_with_65() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, _) = development_node(here.path());
    assert_eq!(terminate(node), 0);
    std::fs::write(here.path().join("data/state.redb"), b"").expect("the file");
    let output = run(here.path(), &["serve", "--listen", "127.0.0.1:0"]);
    assert_eq!(code(&output), 65, "{}", stderr(&output));
    assert!(stderr(&output).contains("keep the data directory as evidence"), "{}", stderr(&output));
}

#[test]
fn a_node_exits_with_76_if_its_data_files_do_not_match_the_cluster_id_in_node_json() {
    let here = tempfile::tempdir().expect("a directory");
    let (node, _) = development_node(here.path());
    assert_eq!(terminate(node), 0);
    let file = here.path().join("data/node.json");
    let text = std::fs::read_to_string(&file).expect("node.json");
    let mut identity: Value = serde_json::from_str(&text).expect("JSON");
    identity["cluster_uuid"] = "00000000-0000-4000-8000-000000000000".into();
    std::fs::write(&file, identity.to_string()).expect("node.json");
    let output = run(here.path(), &["serve", "--listen", "127.0.0.1:0"]);
    assert_eq!(code(&output), 76, "{}", stderr(&output));
}

#[test]
fn a_directory_in_use_exits_with_75() {
    let here = tempfile::tempdir().expect("a directory");
    let (_node, _) = development_node(here.path());
    let output = run(here.path(), &["serve", "--listen", "127.0.0.1:0"]);
    assert_eq!(code(&output), 75, "{}", stderr(&output));
}

#[test]
fn the_demo_command_kills_the_leader_under_load_and_reports_no_invariant_violations() {
    let here = tempfile::tempdir().expect("a directory");
    let output = run(here.path(), &["demo", "--buyers", "60", "--units", "20", "--json"]);
    assert_eq!(code(&output), 0, "{}{}", stdout(&output), stderr(&output));
    let verdict: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    assert_eq!(verdict["violations"], serde_json::json!([]));
    assert_eq!((&verdict["orders"], &verdict["hashes_equal"]), (&20.into(), &true.into()));
    let money = serde_json::json!({"amount": 20 * 15_000, "currency": "KRW"});
    assert_eq!((&verdict["money_paid_by_buyers"], &verdict["money_captured"]), (&money, &money));
    assert!(verdict["leader_killed"].is_string(), "the leader was never killed: {verdict}");
}

/// Runs `cluster start`, and returns the process and its URL once it serves requests.
fn start_cluster(directory: &Path) -> (Running, String) {
    let mut command = firstcome(directory, &["cluster", "start", "--nodes", "1", "--dir", "here"]);
    let mut child = command.stdout(Stdio::piped()).spawn().expect("the program starts");
    let mut shown = BufReader::new(child.stdout.take().expect("its output")).lines();
    let running = Running(child);
    let url = shown.by_ref().map_while(Result::ok).find_map(|line| {
        let (_, url) = line.strip_prefix("  n")?.split_once("  ")?;
        Some(url.to_owned())
    });
    // Keeps reading, so that the program can go on writing.
    std::thread::spawn(move || shown.for_each(drop));
    (running, url.expect("it serves"))
}

#[test]
fn cluster_start_stops_on_ctrl_c_and_resumes_the_same_cluster_when_run_again() {
    let here = tempfile::tempdir().expect("a directory");
    let mut clusters = Vec::new();
    for _ in 0..2 {
        let (mut running, url) = start_cluster(here.path());
        let status = ["--json", "cluster", "status", "--url", &url];
        let key = ["--key-file", "here/master.key"];
        let output = run(here.path(), &[&status[..], &key].concat());
        assert_eq!(code(&output), 0, "{}", stderr(&output));
        let cluster: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
        clusters.push(cluster["id"].clone());
        running.signal("INT");
        assert_eq!(running.0.wait().expect("it ends").code(), Some(0));
        assert!(!here.path().join("here/n1.pid").exists(), "that id may soon be another program's");
    }
    assert_eq!(clusters[0], clusters[1]);
    let other = run(here.path(), &["cluster", "start", "--nodes", "3", "--dir", "here"]);
    assert_eq!(code(&other), 64, "{}", stderr(&other));
    assert!(stderr(&other).contains("started with --nodes 1"), "{}", stderr(&other));
    // This needs the same ports, so it cannot be a test of its own.
    grows_shrinks_and_starts_again(here.path());
}

/// Regression test: a removed node was restarted every ten seconds, and then kept the cluster from starting.
fn grows_shrinks_and_starts_again(here: &Path) {
    let grow = || run(here, &["cluster", "grow", "--dir", "here"]);
    let ask = |url: &str, words: &[&str]| {
        run(here, &[&["cluster"], words, &["--url", url, "--key-file", "here/master.key"]].concat())
    };
    assert_eq!(code(&grow()), 64, "no cluster runs");
    let (mut running, url) = start_cluster(here);
    let invited = stderr(&ask(&url, &["invite"]));
    assert!(invited.contains("cluster grow") && !invited.contains("sudo"), "{invited}");
    let grown = grow();
    assert!(stdout(&grown).starts_with("n2 has joined"), "{}", stderr(&grown));
    let removed = ask("http://127.0.0.1:8082", &["remove", "n1", "--yes"]);
    assert_eq!(code(&removed), 0, "{}", stderr(&removed));
    until("n1 has stopped", || (!here.join("here/n1.pid").exists()).then_some(()));
    running.signal("INT");
    assert_eq!(running.0.wait().expect("it ends").code(), Some(0));
    assert!(!here.join("here/n2/starts").exists(), "Ctrl-C must not count as a crash");

    let (mut running, url) = start_cluster(here);
    assert_eq!(url, "http://127.0.0.1:8082", "n1 is not listed");
    let members = stdout(&ask(&url, &["members"]));
    assert!(members.contains("n2") && !members.contains("n1"), "{members}");

    // The cluster is stopped while a node is being added, which then joins at the next start.
    let mut growing = firstcome(here, &["cluster", "grow", "--dir", "here"]);
    let mut growing = Running(growing.stderr(Stdio::null()).spawn().expect("the program starts"));
    until("n3 has started", || here.join("here/n3.pid").exists().then_some(()));
    running.signal("INT");
    assert_eq!(running.0.wait().expect("it ends").code(), Some(0));
    growing.0.wait().expect("it ends");
    let (_running, url) = start_cluster(here);
    let is_voter = |line: &str| line.contains("n3") && line.contains("voter");
    until("n3 votes", || stdout(&ask(&url, &["members"])).lines().any(is_voter).then_some(()));
}

/// Story: a container whose host name did not resolve yet at startup exited with a configuration
/// error, and was not restarted.
#[test]
fn a_node_keeps_retrying_if_its_listen_host_name_does_not_resolve_yet() {
    let here = tempfile::tempdir().expect("a directory");
    let nowhere = ["serve", "--listen=shop.invalid:7400", "--set=tls.insecure=true"];
    let mut command = firstcome(here.path(), &nowhere);
    let mut child = command.stderr(Stdio::piped()).spawn().expect("the program starts");
    let log = BufReader::new(child.stderr.take().expect("its log"));
    let node = Running(child);
    let mut lines = log.lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains("does not resolve yet")));
    assert_eq!(terminate(node), 0, "it can be stopped meanwhile");
    assert!(!here.path().join("data").exists());
}

/// Story: on every restart, a node with a large database was unavailable until it had read all its
/// files.
#[test]
fn a_node_checks_all_database_pages_at_startup_only_if_the_verify_flag_is_given() {
    let here = tempfile::tempdir().expect("a directory");
    let checked_first = |arguments: &[&str]| {
        let mut command = firstcome(here.path(), SERVE);
        let mut child =
            command.args(arguments).stderr(Stdio::piped()).spawn().expect("the program starts");
        let log = BufReader::new(child.stderr.take().expect("its log"));
        let mut lines = log.lines().map_while(Result::ok);
        let first = lines.find(|line| {
            line.contains("checking every page") || line.contains("\"msg\":\"serving\"")
        });
        let is_check = first.expect("it starts").contains("checking every page");
        if is_check {
            assert!(lines.any(|line| line.contains("\"msg\":\"serving\"")));
        }
        let rest = std::thread::spawn(move || lines.count());
        (Running(child), is_check, rest)
    };
    let (node, is_check, _log) = checked_first(&[]);
    assert!(!is_check, "there is nothing to check");
    assert_eq!(terminate(node), 0);
    let (node, is_check, _log) = checked_first(&[]);
    assert!(!is_check, "it was stopped in order");
    assert_eq!(terminate(node), 0);
    let (node, is_check, _log) = checked_first(&["--verify"]);
    assert!(is_check, "it was told to");
    // SIGKILL.
    drop(node);
    let (node, is_check, _log) = checked_first(&[]);
    assert!(!is_check, "it was killed");
    assert_eq!(terminate(node), 0);
}

#[test]
fn a_node_restarted_at_a_new_peer_address_becomes_ready_after_cluster_set_address() {
    let mut cluster = Cluster::start(&[]);
    let away = (cluster.leader() + 1) % 3;
    cluster.kill(&[away]);
    let file = cluster.directory().join("cluster.toml");
    let settings = std::fs::read_to_string(&file).expect("the settings");
    let old = cluster.nodes[away].peer.clone();
    let port = free_ports(1)[0];
    let peer = format!("127.0.0.1:{port}");
    std::fs::write(&file, settings.replace(&old, &peer)).expect("the settings");
    cluster.spawn(away);
    let name = cluster.name(away).to_owned();
    let url = format!("http://{}", cluster.api((away + 1) % 3));
    let ask = |peer: &str| {
        let set = ["cluster", "set-address", &name, "--api", cluster.api(away), "--peer", peer];
        run(cluster.directory(), &[&set[..], &["--url", &url, "--key-file=master.key"]].concat())
    };
    let of_another = ask(&cluster.nodes[(away + 1) % 3].peer);
    assert_eq!(code(&of_another), 1, "{}", stdout(&of_another));
    assert!(stderr(&of_another).contains("is not member"), "{}", stderr(&of_another));
    until("it answers at its new address", || (code(&ask(&peer)) == 0).then_some(()));
    // Both the command and the node report the same new address to the cluster.
    until("it is ready", || {
        let ready = Request::get("/readyz").send(cluster.api(away)).ok()?;
        (ready.status == 200).then_some(())
    });
    assert_eq!(cluster.hashes().len(), 3);
}

/// Requests must not delay Raft, so the two have their own threads.
#[test]
fn raft_and_the_api_run_on_threads_of_their_own() {
    let here = tempfile::tempdir().expect("a directory");
    let mut command = firstcome(here.path(), SERVE);
    command.args(["--set", "runtime.raft_workers=5", "--set", "runtime.api_workers=3"]);
    let (node, _address, _log) = serving(command);
    let tasks = std::fs::read_dir(format!("/proc/{}/task", node.0.id())).expect("its threads");
    let names: Vec<String> = tasks
        .flatten()
        .map(|task| std::fs::read_to_string(task.path().join("comm")).unwrap_or_default())
        .collect();
    let count = |name: &str| names.iter().filter(|comm| comm.trim() == name).count();
    // A runtime gives its blocking threads the same name as its workers, so these are lower bounds.
    assert!(count("raft") >= 5, "{names:?}");
    assert!(count("api") >= 3, "{names:?}");
    assert_eq!(terminate(node), 0);
}
