//! Full disks and wrong clocks: the warnings that a node gives, and what still works.

use std::path::Path;

use serde_json::Value;

use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{Running, code, firstcome, run, stderr, stdout};
use crate::support::serve::{SERVE, serving, terminate};

const SUBJECT: [&str; 2] = ["--subject", "usr_00000000000000000000000001"];

/// Starts a development node with extra arguments. Returns its process and URL.
fn node(directory: &Path, more: &[&str]) -> (Running, String) {
    let (running, address, _log) = serving(firstcome(directory, &[SERVE, more].concat()));
    (running, format!("http://{address}"))
}

fn shown(directory: &Path, url: &str, arguments: &[&str]) -> Value {
    let output = run(directory, &[&["--json"], arguments, &["--url", url]].concat());
    assert_eq!(code(&output), 0, "{arguments:?}: {}{}", stdout(&output), stderr(&output));
    serde_json::from_str(&stdout(&output)).expect("JSON")
}

fn create_lamp(directory: &Path, url: &str) -> String {
    let lamp = ["product", "create", "--name", "Lamp", "--price", "15000KRW", "--stock", "5"];
    let product = shown(directory, url, &[&lamp[..], &["--no-shipping"]].concat());
    product["id"].as_str().expect("an id").to_owned()
}

/// Waits until `/readyz` has a warning with these words.
fn warned(url: &str, words: &str) {
    let address = url.trim_start_matches("http://");
    until(words, || {
        let ready = Request::get("/readyz").send(address).ok()?;
        ready.body["warnings"].to_string().contains(words).then_some(())
    });
}

#[test]
fn a_full_disk_refuses_new_orders_but_accepts_payments_and_cancellations() {
    let here = tempfile::tempdir().expect("a directory");
    let (running, url) = node(here.path(), &[]);
    let lamp = create_lamp(here.path(), &url);
    let order = |key: &'static str, url: &str| {
        let arguments = ["--json", "order", "create", "--product", &lamp, "--key", key];
        run(here.path(), &[&arguments[..], &SUBJECT, &["--url", url]].concat())
    };
    let first = order("first", &url);
    assert_eq!(code(&first), 0, "{}", stderr(&first));
    let placed = stdout(&first);
    let second = order("second", &url);
    drop(running);

    let (running, url) = node(here.path(), &["--set", "disk.low=1000000GiB"]);
    warned(&url, "nothing new is taken");
    let refused = order("third", &url);
    assert_eq!(code(&refused), 1, "{}", stdout(&refused));
    assert!(stdout(&refused).contains("\"disk_low\""), "{}", stdout(&refused));
    assert_eq!(stdout(&order("first", &url)), placed, "a repeat is answered");
    let id = |order: &str| {
        let order: Value = serde_json::from_str(order).expect("JSON");
        order["id"].as_str().expect("an id").to_owned()
    };
    let ask = |verb: &[&str]| shown(here.path(), &url, &[verb, &SUBJECT].concat());
    assert_eq!(ask(&["order", "pay", &id(&placed)])["status"], "paid");
    assert_eq!(ask(&["order", "cancel", &id(&stdout(&second))])["status"], "canceled");
    drop(running);

    let (_running, url) = node(here.path(), &[]);
    let third = order("third", &url);
    assert_eq!(code(&third), 0, "the key of a refused order can be used: {}", stderr(&third));
}

#[test]
fn a_node_warns_if_the_time_in_its_log_is_ahead_of_the_system_clock() {
    let here = tempfile::tempdir().expect("a directory");
    let (running, url) = node(here.path(), &["--clock-offset-ms=3600000"]);
    create_lamp(here.path(), &url);
    drop(running);
    let (_running, url) = node(here.path(), &[]);
    warned(&url, "ahead of the clocks");
    let status = run(here.path(), &["cluster", "status", "--url", &url]);
    assert!(stdout(&status).contains("warning: log time is 3"), "{}", stdout(&status));
}

#[test]
fn a_node_restarted_with_an_advanced_test_clock_does_not_warn_that_log_time_is_ahead() {
    let here = tempfile::tempdir().expect("a directory");
    let (running, url) = node(here.path(), &["--test-clock"]);
    until("it is ready", || {
        (code(&run(here.path(), &["health", "--url", &url])) == 0).then_some(())
    });
    shown(here.path(), &url, &["clock", "advance", "24h"]);
    create_lamp(here.path(), &url);
    assert_eq!(terminate(running), 0);

    let (_running, url) = node(here.path(), &["--test-clock"]);
    let address = url.trim_start_matches("http://");
    // A node leads only after it has checked its clock.
    let ready = until("it is ready", || {
        Request::get("/readyz").send(address).ok().filter(|ready| ready.status == 200)
    });
    assert!(!ready.body.to_string().contains("ahead of the clocks"), "{}", ready.body);
}

#[test]
fn a_new_node_does_not_start_with_a_clock_that_was_never_set() {
    let here = tempfile::tempdir().expect("a directory");
    let ten_years_back = "--clock-offset-ms=-315360000000";
    let refused = run(here.path(), &[SERVE, &[ten_years_back]].concat());
    assert_eq!(code(&refused), 75, "{}", stderr(&refused));
    assert!(stderr(&refused).contains("the clock of this machine says"), "{}", stderr(&refused));
    assert!(!here.path().join("data").exists(), "a refused start must leave no files");
}
