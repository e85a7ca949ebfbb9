//! The scenarios of docs/integrate/scenarios that need third-party programs, as their readers run them.

use std::path::Path;
use std::process::Command;

use crate::install::{from_npm, from_pypi};
use crate::support::process::{OWN, code, run, stderr, stdout};
use crate::support::serve::development_node;

/// The path of a scenario.
fn scenario(name: &str) -> String {
    format!("{}/docs/integrate/scenarios/{name}", env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn the_postman_collection_goes_from_sign_up_to_a_return() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    from_npm(here, &["newman@6"]);
    let (_node, address) = development_node(here);
    let bin = Path::new(OWN).parent().expect("a directory").display().to_string();
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = Command::new("bash");
    command.arg(scenario("postman.sh")).current_dir(here).env("PATH", format!("{bin}:{path}"));
    command.env("URL", format!("http://{address}"));
    command.env("NEWMAN", "node_modules/.bin/newman");
    let ran = command.output().expect("bash");
    assert_eq!(code(&ran), 0, "{}\n{}", stdout(&ran), stderr(&ran));
    assert!(stdout(&ran).contains("Try the old token"), "{}", stdout(&ran));
}

#[test]
fn the_locust_load_test_sells_exactly_the_available_stock() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    from_pypi(here, &["locust==2.49.0"]);
    let (_node, address) = development_node(here);
    let token = stdout(&run(here, &["token", "--role", "admin"])).trim().to_owned();
    let mut command = Command::new(here.join("venv/bin/locust"));
    command.args(["-f", &scenario("sale_opening.py"), "--headless", "--host"]);
    command.args([&format!("http://{address}"), "-u", "20", "-r", "20", "-t", "8s"]);
    command.env("STAFF_TOKEN", token).env("UNITS", "5").env("OPENS_IN", "2").current_dir(here);
    let ran = command.output().expect("locust");
    assert_eq!(code(&ran), 0, "{}\n{}", stdout(&ran), stderr(&ran));
    let all_sold = "{'stocked': 5, 'sold': 5, 'held': 0, 'available': 0}";
    assert!(stdout(&ran).contains(all_sold), "{}\n{}", stdout(&ran), stderr(&ran));
}
