//! `firstcome login`, and the session that other commands use. The tests run against a mock node,
//! so that they control when tokens expire.

use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Output, Stdio};
use std::sync::Barrier;
use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::{Value, json};

use crate::stand_in::{Asked, StandIn, problem};
use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::process::{code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::development_node;

fn tokens(generation: u32, access: &str) -> Value {
    json!({
        "access_token": access, "token_type": "Bearer", "expires_in_seconds": 600,
        "refresh_token": format!("r{generation}"),
        "refresh_expires_at": "2027-01-01T00:00:00.000Z",
        "session_id": "ses_1", "user_id": "usr_1",
    })
}

/// Returns a mock node's handler. It knows one password, issues the access token `a0` at login, and
/// accepts the tokens in `accepted`.
fn node(accepted: &'static [&'static str]) -> impl Fn(&Asked) -> (u16, Value) {
    move |asked| {
        let is_known = asked.token.as_deref().is_some_and(|token| accepted.contains(&token));
        match asked.line.as_str() {
            "POST /v1/auth/login" if asked.body["password"] == "vXq9-kfz " => {
                (200, tokens(0, "a0"))
            }
            "POST /v1/auth/login" => problem(401, "login_refused"),
            "POST /v1/auth/refresh" if asked.body["refresh_token"] == "r0" => {
                (200, tokens(1, "a1"))
            }
            "POST /v1/auth/refresh" => problem(401, "session_reuse"),
            _ if !is_known => problem(401, "token_expired"),
            "POST /v1/auth/logout" => (204, Value::Null),
            "GET /v1/me" => (200, json!({"object": "user", "id": "usr_1", "name": "Ann"})),
            line if line.starts_with("GET /v1/admin") => problem(403, "permission_denied"),
            _ => (200, json!({"object": "list", "data": [], "next_cursor": null})),
        }
    }
}

fn ask(here: &Path, node: &StandIn, arguments: &[&str]) -> Output {
    run(here, &[arguments, &["--url", &node.url]].concat())
}

fn log_in(here: &Path, node: &StandIn) {
    std::fs::write(here.join("password.txt"), "vXq9-kfz \n").expect("a file");
    let output = ask(
        here,
        node,
        &["login", "--email", "ann@example.com", "--password-file", "password.txt"],
    );
    assert_eq!(code(&output), 0, "{}", stderr(&output));
    assert_eq!(stdout(&output), format!("logged in as ann@example.com at {}\n", node.url));
    assert_eq!(node.asked(), [("POST /v1/auth/login".to_owned(), None)]);
}

fn orders_by(token: &str) -> (String, Option<String>) {
    ("GET /v1/orders?limit=20".to_owned(), Some(token.to_owned()))
}

fn refresh() -> (String, Option<String>) {
    ("POST /v1/auth/refresh".to_owned(), None)
}

fn session_file(here: &Path) -> Value {
    let text = std::fs::read(here.join("session.json")).expect("the file");
    serde_json::from_slice(&text).expect("JSON")
}

#[test]
fn login_keeps_trying_while_the_node_is_busy() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    std::fs::write(here.join("password.txt"), "vXq9-kfz \n").expect("a file");
    let tries = AtomicU32::new(0);
    let usual = node(&["a0"]);
    let node = StandIn::start(move |asked| match tries.fetch_add(1, Ordering::Relaxed) {
        0 | 1 => problem(503, "auth_busy"),
        _ => usual(asked),
    });
    let login = ["login", "--email", "ann@example.com", "--password-file", "password.txt"];
    let impatient = ask(here, &node, &[&login[..], &["--wait", "0"]].concat());
    assert_ne!(code(&impatient), 0);
    assert!(stderr(&impatient).contains("auth_busy"), "{}", stderr(&impatient));
    assert_eq!(node.asked().len(), 1);
    let patient = ask(here, &node, &login);
    assert_eq!(code(&patient), 0, "{}", stderr(&patient));
    assert!(stderr(&patient).contains("the node is busy; trying again"), "{}", stderr(&patient));
    assert_eq!(node.asked().len(), 2);
}

#[test]
fn commands_use_the_session_until_it_is_logged_out() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&["a0"]));
    let lost = ask(here, &node, &["whoami"]);
    assert_eq!(code(&lost), 1);
    assert!(stderr(&lost).contains("not logged in at http://127.0.0.1:"), "{}", stderr(&lost));
    log_in(here, &node);
    let mode = std::fs::metadata(here.join("session.json")).expect("the file").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    let shown = ask(here, &node, &["whoami"]);
    assert_eq!((code(&shown), stdout(&shown).as_str()), (0, "id    usr_1\nname  Ann\n"));
    assert_eq!(code(&ask(here, &node, &["order", "list"])), 0);
    assert_eq!(node.asked()[1..], [orders_by("a0")]);
    assert_eq!(code(&ask(here, &node, &["order", "list", "--token", "mine"])), 1);
    assert_eq!(node.asked(), [orders_by("mine")], "a token that was given is not refreshed");

    let other = StandIn::start(self::node(&["a0"]));
    assert_eq!(code(&ask(here, &other, &["order", "list"])), 1);
    assert_eq!(other.asked(), [("GET /v1/orders?limit=20".to_owned(), None)], "of another node");

    let out = ask(here, &node, &["logout", "--json"]);
    assert_eq!(code(&out), 0, "{}", stderr(&out));
    assert_eq!(stdout(&out), "{\"object\":\"logout\",\"was_logged_in\":true}\n");
    assert_eq!(node.asked(), [("POST /v1/auth/logout".to_owned(), Some("a0".to_owned()))]);
    assert_eq!(session_file(here), json!({"sessions": {}}));
    let again = ask(here, &node, &["logout"]);
    assert_eq!((code(&again), stdout(&again)), (0, format!("not logged in at {}\n", node.url)));
    assert_eq!(node.asked(), []);
}

#[test]
fn the_cli_sends_no_token_to_a_server_that_cannot_prove_it_is_a_cluster_member() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let (member, address) = development_node(here);
    let url = format!("http://{address}");
    std::fs::write(here.join("password.txt"), "vXq9-kfz-lamp").expect("a file");
    let ann = "--email ann@example.com --password-file password.txt";
    until("it is ready", || (code(&run(here, &["health", "--url", &url])) == 0).then_some(()));
    ok(here, &format!("admin create {ann} --name Ann --phone 01012345678 --url {url}"));
    ok(here, &format!("login {ann} --url {url}"));
    let kept = session_file(here)["sessions"][&url].clone();

    // This server relays identity challenges to the real node. The proofs that it returns are
    // genuine, but name the node's address instead of its own, so the CLI must not trust it.
    let proxy = StandIn::start(move |asked| {
        let body = asked.body.to_string();
        let answer = Request::post("/v1/auth/node-proofs", &body).send(&address);
        answer.map_or_else(|_| problem(502, "gone"), |answer| (answer.status, answer.body))
    });
    let refused = ask(here, &proxy, &["whoami"]);
    assert!(stderr(&refused).contains("not logged in at"), "{}", stderr(&refused));
    drop(member);
    let failover = run(here, &["whoami", "--url", &format!("{url},{}", proxy.url)]);
    assert_eq!(code(&failover), 69, "{}", stderr(&failover));
    assert!(stderr(&failover).contains("did not prove"), "{}", stderr(&failover));

    let asked = proxy.requests();
    assert!(asked.iter().all(|it| it.line == "POST /v1/auth/node-proofs"), "{asked:?}");
    assert_eq!(asked.len(), 2);
    for token in ["access_token", "refresh_token"] {
        let secret = kept[token].as_str().and_then(|it| it.rsplit('.').next()).expect("a token");
        assert!(!format!("{asked:?}").contains(secret), "{asked:?}");
    }
}

#[test]
fn a_session_is_valid_for_every_url_given_at_login() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let first = StandIn::start(node(&["a1"]));
    let second = StandIn::start(node(&["a1"]));
    std::fs::write(here.join("password.txt"), "vXq9-kfz \n").expect("a file");
    let ann = "--email ann@example.com --password-file password.txt";
    ok(here, &format!("login {ann} --url {},{}", first.url, second.url));
    for _ in 0..2 {
        assert_eq!(code(&ask(here, &second, &["order", "list"])), 0);
    }
    assert_eq!(second.asked(), [orders_by("a0"), refresh(), orders_by("a1"), orders_by("a1")]);
}

#[test]
fn a_command_without_a_url_uses_and_prints_the_url_of_the_last_login() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&["a0"]));
    log_in(here, &node);
    for arguments in [&["order", "list"][..], &["order", "list", "--json"]] {
        let output = run(here, arguments);
        assert_eq!(stderr(&output), format!("using {}, from the last login\n", node.url));
        assert_eq!((code(&output), node.asked()), (0, vec![orders_by("a0")]));
    }
    // The command fails when it reads the order. With `--json`, standard error must then hold only
    // the JSON error, without the "using ..." note, so that scripts can parse it.
    let failed = run(here, &["order", "transfer", "V0000F", "--amount", "1", "--json"]);
    let error: Value = serde_json::from_str(&stderr(&failed)).expect("only JSON");
    assert_eq!((code(&failed), &error["object"]), (1, &json!("error")));
}

#[test]
fn a_master_key_token_is_used_without_a_login_or_when_a_flag_asks_for_it() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&["a0"]));
    let made = run(here, &["keys", "init", "master.key"]);
    assert_eq!(code(&made), 0, "{}", stderr(&made));
    std::fs::create_dir(here.join("data")).expect("a directory");
    std::fs::copy(here.join("master.key"), here.join("data/master.key")).expect("a key");
    let is_generated = |arguments: &[&str]| {
        drop(ask(here, &node, arguments));
        let asked = node.asked();
        assert_eq!(asked.len(), 1, "{asked:?}");
        asked[0].1.as_deref().is_some_and(|token| token.starts_with("ey"))
    };
    assert!(is_generated(&["order", "list"]), "nobody is logged in");
    log_in(here, &node);
    assert!(!is_generated(&["order", "list"]));
    assert!(is_generated(&["order", "list", "--as", "customer"]));
    assert!(is_generated(&["order", "list", "--key-file", "master.key"]));
    assert!(is_generated(&["order", "list", "--subject", "usr_01JDZ3M5QK7V8XABCDEFGHJKMN"]));

    let refused = ask(here, &node, &["customer", "list"]);
    assert_eq!(code(&refused), 1);
    assert!(
        stderr(&refused).contains("--as admin asks with the master key"),
        "{}",
        stderr(&refused)
    );
}

#[test]
fn an_expired_access_token_is_refreshed_once_and_the_new_token_is_saved_for_later_commands() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&["a1"]));
    log_in(here, &node);
    assert_eq!(code(&ask(here, &node, &["order", "list"])), 0);
    assert_eq!(node.asked(), [orders_by("a0"), refresh(), orders_by("a1")]);
    assert_eq!(code(&ask(here, &node, &["order", "list"])), 0);
    assert_eq!(node.asked(), [orders_by("a1")]);
    let kept = &session_file(here)["sessions"][&node.url];
    assert_eq!((&kept["refresh_token"], &kept["email"]), (&json!("r1"), &json!("ann@example.com")));
}

/// Story: a command renewed the session but could not save the new refresh token. Reusing the old
/// token then ended the session.
#[test]
fn a_command_does_not_refresh_its_token_if_the_session_file_cannot_be_written() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&["a1"]));
    log_in(here, &node);
    let mut command = std::process::Command::new("bash");
    // No file may grow, as on a full disk: a write fails instead of ending the process.
    command.args([
        "-c",
        "trap '' XFSZ; ulimit -f 0; exec \"$@\"",
        "bash",
        crate::support::process::OWN,
    ]);
    command.args(["order", "list", "--url", &node.url]).current_dir(here);
    command.env("FIRSTCOME_SESSION_FILE", here.join("session.json"));
    let full = command.output().expect("bash");
    assert_eq!(code(&full), 74, "{}", stderr(&full));
    assert!(stderr(&full).contains("session.json"), "{}", stderr(&full));
    assert_eq!(node.asked(), [orders_by("a0")], "no refresh");
    assert_eq!(code(&ask(here, &node, &["order", "list"])), 0, "once there is room");
}

#[test]
fn two_processes_that_refresh_at_once_both_succeed() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let both = Barrier::new(2);
    let inner = node(&["a1"]);
    // The mock node responds to neither refresh until both have arrived.
    let node = StandIn::start(move |asked| {
        if asked.line == "POST /v1/auth/refresh" {
            both.wait();
        }
        inner(asked)
    });
    log_in(here, &node);
    let start = || {
        let mut command = firstcome(here, &["order", "list", "--url", &node.url]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program starts")
    };
    for process in [start(), start()] {
        let output = process.wait_with_output().expect("it ends");
        assert_eq!(code(&output), 0, "{}", stderr(&output));
    }
    assert_eq!(node.asked().iter().filter(|asked| **asked == refresh()).count(), 2);
    assert_eq!(session_file(here)["sessions"][&node.url]["refresh_token"], "r1");
}

#[test]
fn a_command_picks_up_tokens_that_another_process_has_just_refreshed() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path().to_owned();
    let inner = node(&["a1"]);
    let file = here.join("session.json");
    // While the first request is on its way, another process refreshes.
    let node = StandIn::start(move |asked| {
        if asked.token.as_deref() == Some("a0") {
            let text = std::fs::read_to_string(&file).expect("the file");
            let text = text.replace("\"a0\"", "\"a1\"").replace("\"r0\"", "\"r1\"");
            std::fs::write(&file, text).expect("the file");
        }
        inner(asked)
    });
    log_in(&here, &node);
    assert_eq!(code(&ask(&here, &node, &["order", "list"])), 0);
    assert_eq!(node.asked(), [orders_by("a0"), orders_by("a1")]);
}

#[test]
fn commands_report_an_ended_session_until_the_user_logs_out() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&[]));
    log_in(here, &node);
    // The first refresh succeeds, but the node rejects the new access token.
    for _ in 0..2 {
        let ended = ask(here, &node, &["order", "list"]);
        assert_eq!(code(&ended), 1);
        let text = stderr(&ended);
        let wanted = format!(
            "the session of ann@example.com at {0} has ended; log in again: firstcome login --url {0}",
            node.url
        );
        assert!(text.contains(&wanted) && text.contains("session_reuse"), "{text}");
    }
    let out = ask(here, &node, &["logout"]);
    assert_eq!((code(&out), stdout(&out)), (0, format!("logged out at {}\n", node.url)));
    assert_eq!(session_file(here), json!({"sessions": {}}));
}

#[test]
fn a_failed_logout_keeps_the_saved_session_but_logout_with_the_local_flag_deletes_it() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(|asked| match asked.line.as_str() {
        "POST /v1/auth/login" => (200, tokens(0, "a0")),
        _ => problem(503, "no_quorum"),
    });
    log_in(here, &node);
    let failed = ask(here, &node, &["logout"]);
    assert_eq!(code(&failed), 1);
    assert!(stderr(&failed).contains("--local forgets it"), "{}", stderr(&failed));
    assert_eq!(session_file(here)["sessions"][&node.url]["id"], "ses_1");
    assert_eq!(code(&ask(here, &node, &["logout", "--local"])), 0);
    assert_eq!(session_file(here), json!({"sessions": {}}));
}

#[test]
fn passwords_come_from_a_file_or_standard_input() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&["a0"]));
    let with_input = |more: &[&str], input: &str| {
        let arguments = [&["login", "--url", &node.url, "--json"], more].concat();
        let mut command = firstcome(here, &arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the program starts");
        // The child may have exited without reading its input.
        drop(child.stdin.take().expect("its input").write_all(input.as_bytes()));
        child.wait_with_output().expect("it ends")
    };
    let ann = ["--email", "ann@example.com"];
    for more in [&ann[..], &[&ann[..], &["--password-file", "-"]].concat()] {
        let output = with_input(more, "vXq9-kfz \r\n");
        assert_eq!(code(&output), 0, "{}", stderr(&output));
        let shown: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
        assert_eq!((&shown["id"], &shown["email"]), (&json!("ses_1"), &json!("ann@example.com")));
        assert!(!stdout(&output).contains("a0") && !stdout(&output).contains("r0"));
    }
    let wrong = with_input(&ann, "vXq9-kfz\n");
    assert_eq!(code(&wrong), 1);
    assert!(stderr(&wrong).contains("login_refused"), "{}", stderr(&wrong));
    for (more, input, wanted) in [
        (&ann[..], "", "the password is empty"),
        (&ann[..], "\n", "the password is empty"),
        (&[], "vXq9-kfz \n", "no e-mail address: pass --email"),
    ] {
        let output = with_input(more, input);
        assert_eq!(code(&output), 64, "{}", stderr(&output));
        assert!(stderr(&output).contains(wanted), "{}", stderr(&output));
    }
    let missing = with_input(&[&ann[..], &["--password-file", "none"]].concat(), "");
    assert_eq!(code(&missing), 74);
    assert!(stderr(&missing).contains("cannot read none"), "{}", stderr(&missing));
}

#[test]
fn admin_create_needs_the_master_key_and_suggests_promoting_a_user_if_an_admin_exists() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(node(&["a0"]));
    log_in(here, &node);
    let create = [
        "admin",
        "create",
        "--email",
        "ann@example.com",
        "--name",
        "Ann",
        "--phone",
        "01012345678",
        "--password-file",
        "password.txt",
    ];
    let no_key = ask(here, &node, &create);
    assert_eq!(code(&no_key), 78);
    assert!(stderr(&no_key).contains("no master key"), "{}", stderr(&no_key));
    assert_eq!(node.asked(), [], "a session does not help");

    let made = run(here, &["keys", "init", "master.key"]);
    assert_eq!(code(&made), 0, "{}", stderr(&made));
    let node = StandIn::start(|_| problem(409, "admin_exists"));
    let create = [&create[..], &["--key-file", "master.key"]].concat();
    let refused = ask(here, &node, &create);
    assert_eq!(code(&refused), 1);
    let text = stderr(&refused);
    assert!(text.starts_with("refused: there is an admin already"), "{text}");
    assert!(text.contains("firstcome customer role usr_... admin"), "{text}");
    let sent = node.requests().remove(0);
    assert_eq!(sent.line, "POST /v1/admin/bootstrap");
    assert!(sent.token.is_some_and(|token| token.starts_with("ey")));
    assert_eq!(
        sent.body,
        json!({
            "email": "ann@example.com", "password": "vXq9-kfz ", "name": "Ann", "phone": "01012345678",
        })
    );
    let json = ask(here, &node, &[&create[..], &["--json"]].concat());
    let shown: Value = serde_json::from_str(&stdout(&json)).expect("JSON");
    assert_eq!((code(&json), &shown["code"]), (1, &json!("admin_exists")));
}

#[test]
fn user_management_commands_send_the_expected_api_requests() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let user = || {
        json!({"object": "user", "id": "usr_2", "role": "admin", "status": "active",
        "email": "a***@e***.com", "created_at": "2026-11-22T01:00:00.000Z",
        "second_factor": false, "version": 7, "revision": 9})
    };
    let node = StandIn::start(move |asked| match asked.line.as_str() {
        line if line.starts_with("GET /v1/admin/users?") => {
            (200, json!({"object": "list", "data": [user()], "next_cursor": "c"}))
        }
        _ => (200, user()),
    });
    let listed =
        ask(here, &node, &["customer", "list", "--email", "ann+1@example.com", "--role", "admin"]);
    let text = stdout(&listed);
    assert!(text.contains("usr_2  admin  active  a***@e***.com"), "{text}");
    assert!(text.contains("next page: --cursor c"), "{text}");
    let path = "GET /v1/admin/users?limit=20&role=admin&email=ann%2B1%40example.com";
    assert_eq!(node.asked()[0].0, path);
    for (arguments, body, said) in [
        (&["block", "usr_2"][..], json!({"blocked": true}), "usr_2 is blocked\n"),
        (&["unblock", "usr_2"], json!({"blocked": false}), "usr_2 is no longer blocked\n"),
        (&["role", "usr_2", "admin"], json!({"role": "admin"}), "usr_2 has the role admin\n"),
    ] {
        let output = ask(here, &node, &[&["customer"], arguments].concat());
        assert_eq!((code(&output), stdout(&output).as_str()), (0, said), "{}", stderr(&output));
        let asked = node.requests();
        assert_eq!(asked[1].line, "PATCH /v1/admin/users/usr_2");
        assert_eq!((&asked[1].body, asked[1].if_match.as_deref()), (&body, Some("\"7\"")));
    }
}

#[test]
fn staff_commands_send_the_expected_api_requests() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let node = StandIn::start(|asked| match asked.line.as_str() {
        "POST /v1/auth/login" => (200, tokens(0, "a0")),
        "POST /v1/admin/api-keys" => {
            let until = "2027-01-01T00:00:00.000Z";
            let key = json!({
                "object": "api_key", "id": "key_1", "name": "shop", "owner_id": "usr_1",
                "scopes": [], "networks": [], "created_at": until, "expires_at": until,
                "revision": 9, "key": "fcapi_key_1_x_y",
            });
            (201, key)
        }
        "POST /v1/admin/orders" => (201, json!({"object": "order", "id": "ord_1"})),
        line if line.starts_with("DELETE ") => (204, Value::Null),
        _ => (200, json!({"object": "list", "data": [], "next_cursor": null})),
    });
    log_in(here, &node);
    let create =
        ["apikey", "create", "--name", "shop", "--scope", "orders:read", "--scope", "orders:act"];
    let more = ["--network", "10.0.0.0/8", "--days", "2", "--password-file", "password.txt"];
    let created = ask(here, &node, &[create.as_slice(), &more].concat());
    assert_eq!(code(&created), 0, "{}", stderr(&created));
    assert!(stdout(&created).ends_with("\nfcapi_key_1_x_y\n"), "{}", stdout(&created));
    assert_eq!(
        node.requests()[0].body,
        json!({
            "name": "shop", "scopes": ["orders:read", "orders:act"], "networks": ["10.0.0.0/8"],
            "ttl_seconds": 172_800, "current_password": "vXq9-kfz ",
        })
    );
    let quiet = ask(here, &node, &[create.as_slice(), &more, &["--quiet"]].concat());
    assert!(stderr(&quiet).contains("--quiet does not print the key"), "{}", stderr(&quiet));
    node.requests();
    let order = ["order", "create", "--sale", "sal_1", "--key", "k"];
    for (who, member, value) in [
        (["--for", "usr_7"], "customer_id", "usr_7"),
        (["--for-subject", "alice"], "external_subject", "alice"),
    ] {
        // The mock node's order has too few fields for text output, but enough for JSON output.
        let text = ask(here, &node, &[order.as_slice(), &who].concat());
        assert_eq!(code(&text), 2);
        assert!(stderr(&text).contains("unexpected response (missing field"), "{}", stderr(&text));
        node.requests();
        let json = ask(here, &node, &[order.as_slice(), &who, &["--json"]].concat());
        assert_eq!(code(&json), 0, "{}", stderr(&json));
        assert_eq!(stdout(&json), "{\"id\":\"ord_1\",\"object\":\"order\"}\n");
        let asked = node.requests().remove(0);
        assert_eq!(
            (asked.line.as_str(), &asked.body[member]),
            ("POST /v1/admin/orders", &json!(value))
        );
    }
    for (arguments, line) in [
        (vec!["apikey", "list"], "GET /v1/admin/api-keys?limit=20"),
        (vec!["apikey", "revoke", "key_1"], "DELETE /v1/admin/api-keys/key_1"),
        (vec!["customer", "sessions", "usr_7"], "GET /v1/admin/users/usr_7/sessions?limit=20"),
        (
            vec!["customer", "end-session", "usr_7", "ses_1"],
            "DELETE /v1/admin/users/usr_7/sessions/ses_1",
        ),
        (
            vec!["order", "list", "--staff", "--external-subject", "alice"],
            "GET /v1/admin/orders?limit=20&external_subject=alice",
        ),
    ] {
        assert_eq!(code(&ask(here, &node, &arguments)), 0, "{arguments:?}");
        assert_eq!(node.asked(), [(line.to_owned(), Some("a0".to_owned()))]);
    }
    let usage = ask(here, &node, &["apikey", "create", "--name", "shop"]);
    assert_eq!(code(&usage), 64, "a key without a scope: {}", stderr(&usage));
}

#[test]
fn alarm_list_falls_back_to_the_master_key_if_the_node_refuses_the_logged_in_user() {
    for (status, refusal) in [(403, "permission_denied"), (503, "revision_not_reached")] {
        let here = tempfile::tempdir().expect("a directory");
        let here = here.path();
        let accepting = node(&["a0"]);
        let node = StandIn::start(move |asked| match asked.token.as_deref() {
            Some("a0") => problem(status, refusal),
            Some(_) => (200, json!({"object": "list", "data": [], "next_cursor": null})),
            None => accepting(asked),
        });
        std::fs::create_dir(here.join("data")).expect("a directory");
        ok(here, "keys init data/master.key");
        log_in(here, &node);

        let listed = ask(here, &node, &["alarm", "list"]);
        assert_eq!(code(&listed), 0, "{}", stderr(&listed));
        assert!(stderr(&listed).contains("using the master key"), "{}", stderr(&listed));
        assert_ne!(code(&ask(here, &node, &["order", "list", "--timeout", "1s"])), 0);
    }
}
