//! The second factor on the command line, after a restore, and on stale data.

use std::fs;
use std::path::Path;
use std::process::Command;

use firstcome_secrets::second_factor::AppSecret;
use firstcome_secrets::token::access::now;
use serde_json::{Value, json};

use crate::accounts::{PASSWORD, text};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{Running, code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::{SERVE, serving, terminate};

const LOGIN: &str = "login --email ann@example.com --password-file password";

/// Returns the command for a node that archives its log when it stops.
fn serve(here: &Path) -> Command {
    let mut serve = firstcome(here, SERVE);
    serve.env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
    serve.args(["--set=backup.archive_dir=archive", "--set=backup.archive_every=1h"]);
    serve
}

/// Starts a node with `serve`, waits until it is ready, and returns it with its URL.
fn start(here: &Path) -> (Running, String) {
    let (node, address, _log) = serving(serve(here));
    until("it is ready", || {
        Request::get("/readyz").send(&address).ok().filter(|answer| answer.status == 200)
    });
    (node, format!("http://{address}"))
}

/// Runs a command, asserts that it exits with `exit`, and returns its output.
#[track_caller]
fn types(here: &Path, exit: i32, line: &str) -> String {
    let output = run(here, &line.split(' ').collect::<Vec<_>>());
    let printed = stdout(&output) + &stderr(&output);
    assert_eq!(code(&output), exit, "{line}: {printed}");
    printed
}

#[track_caller]
fn json_of(here: &Path, line: &str) -> Value {
    serde_json::from_str(&ok(here, &format!("{line} --json"))).expect("JSON")
}

#[test]
fn an_enrolled_second_factor_is_still_required_at_login_after_restoring_an_older_backup() {
    let dir = tempfile::tempdir().expect("a directory");
    let here = dir.path();
    fs::write(here.join("password"), PASSWORD).expect("a file");
    ok(here, "keys init master.key");
    let (node, url) = start(here);
    let ask = |exit, line: &str| types(here, exit, &format!("{line} --url {url}"));
    let ann = "--email ann@example.com --name Ann --phone 01012345678 --password-file password";
    let ann = json_of(here, &format!("admin create {ann} --key-file master.key --url {url}"));
    ask(0, "settings set require_second_factor=true --key-file master.key");
    let saved =
        json_of(here, &format!("backup save before.backup --key-file master.key --url {url}"));
    ask(0, LOGIN);
    assert!(ask(1, "customer list").contains("second_factor_missing"));

    let setup = json_of(here, &format!("second-factor add --password-file password --url {url}"));
    let app = AppSecret::from_base32(text(&setup, "secret")).expect("a key");
    assert!(ask(64, "second-factor confirm").contains("pass --code"));
    let codes = ask(0, &format!("second-factor confirm --code {}", app.code_at(now())));
    let codes: Vec<&str> = codes.lines().filter_map(|line| line.strip_prefix("  ")).collect();
    assert!(ask(1, LOGIN).contains("pass it as --code"));
    ask(0, &format!("{LOGIN} --code {}", app.code_at(now() + 30)));
    assert!(ask(0, "customer list").contains("yes"));
    let renew = format!("second-factor renew-codes --password-file password --code {}", codes[0]);
    let new = json_of(here, &format!("{renew} --url {url}"));
    let new = |at: usize| new["recovery_codes"][at].as_str().expect("a code");
    ask(0, &format!("{LOGIN} --code {}", new(0)));

    // The backup was saved before the second factor was set up.
    assert_eq!(terminate(node), 0);
    fs::remove_dir_all(here.join("data")).expect("the data");
    let restore = "backup restore before.backup --archive archive --key-file master.key";
    let restored = json_of(here, &format!("{restore} --to-revision {}", saved["revision"]));
    assert_eq!(restored["reapplied"]["second_factors"], json!([ann["id"]]));
    let (_node, url) = start(here);
    let ask = |exit, line: &str| types(here, exit, &format!("{line} --url {url}"));
    assert!(ask(1, LOGIN).contains("second_factor_required"));
    for gone in [codes[1], new(0)] {
        assert!(ask(1, &format!("{LOGIN} --code {gone}")).contains("second_factor_invalid"));
    }
    ask(0, &format!("{LOGIN} --code {}", new(1)));
    assert_eq!(json_of(here, &format!("second-factor show --url {url}"))["recovery_codes_left"], 8);

    ask(0, "second-factor reset --email ann@example.com --key-file master.key");
    ask(0, LOGIN);
    let remove = format!("second-factor remove --password-file password --code {}", new(2));
    assert!(ask(1, &remove).contains("not_found"));
}

#[test]
fn staff_with_a_second_factor_can_log_in_while_the_data_is_stale() {
    let dir = tempfile::tempdir().expect("a directory");
    let here = dir.path();
    fs::write(here.join("password"), PASSWORD).expect("a file");
    ok(here, "keys init master.key");
    let (node, url) = start(here);
    let ann = "--email ann@example.com --name Ann --phone 01012345678 --password-file password";
    ok(here, &format!("admin create {ann} --key-file master.key --url {url}"));
    ok(here, &format!("{LOGIN} --url {url}"));
    let setup = json_of(here, &format!("second-factor add --password-file password --url {url}"));
    let app = AppSecret::from_base32(text(&setup, "secret")).expect("a key");
    ok(here, &format!("second-factor confirm --code {} --url {url}", app.code_at(now())));
    assert_eq!(terminate(node), 0);

    // Makes the data stale: copy it, make a write that reaches the log archive, and put the copy
    // back.
    let copied = Command::new("cp").args(["-a", "data", "copy"]).current_dir(here).status();
    assert!(copied.expect("cp runs").success());
    let (node, url) = start(here);
    let product = "product create --name Lamp --price 5EUR --stock 1";
    ok(here, &format!("{product} --key-file master.key --url {url}"));
    assert_eq!(terminate(node), 0);
    fs::remove_dir_all(here.join("data")).expect("the data");
    fs::rename(here.join("copy"), here.join("data")).expect("the copy");

    let (_node, address, _log) = serving(serve(here));
    let url = format!("http://{address}");
    until("the data is known to be stale", || {
        let alarms = run(here, &["alarm", "list", "--key-file=master.key", "--url", &url]);
        stdout(&alarms).contains("stale_data").then_some(())
    });
    let wrong = types(here, 1, &format!("{LOGIN} --code {} --url {url}", app.code_at(0)));
    assert!(wrong.contains("second_factor_invalid"), "{wrong}");
    ok(here, &format!("{LOGIN} --code {} --url {url}", app.code_at(now() + 30)));
}
