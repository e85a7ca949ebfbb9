//! `firstcome init`: its files start a production shop without edits, and invalid input creates no
//! files.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use serde_json::{Value, json};

use crate::support::cluster::until;
use crate::support::http::Request;
use crate::support::new_shop::{Started, create_admin, ports};
use crate::support::process::{code, ok, run, stderr, stdout};
use crate::support::serve::terminate;
use crate::support::transcript::Shell;

const ANN: &str = "--email ann@example.com --password-file password";

/// Repeats a command until it succeeds, and returns what it printed.
fn eventually(here: &Path, line: &str) -> String {
    let words: Vec<_> = line.split(' ').collect();
    stdout(&until(line, || Some(run(here, &words)).filter(|output| code(output) == 0)))
}

fn names(dir: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(dir).expect("a directory").flatten();
    let mut names: Vec<_> = entries.map(|it| it.file_name().to_string_lossy().into()).collect();
    names.sort();
    names
}

fn mode(path: &Path) -> u32 {
    std::fs::metadata(path).expect("a file").permissions().mode() & 0o777
}

/// Extracts the first command from the steps that `init` printed.
fn start_command(printed: &str) -> &str {
    printed.lines().find_map(|line| line.strip_prefix("  ")).expect("a command")
}

#[test]
fn a_node_set_up_by_init_logs_a_setup_link_at_every_start_until_it_has_an_admin() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let (port, ports) = ports();
    let address = format!("127.0.0.1:{port}");
    let url = format!("--url http://127.0.0.1:{port}");
    let printed = ok(here, &format!("init {ports}"));
    let files = ["Caddyfile", "cluster.toml", "data", "firstcome@.service", "master.key"];
    assert_eq!(names(here), files);
    assert_eq!(mode(&here.join("master.key")), 0o600);

    let mut node = Started::run(here, start_command(&printed), "first.log");
    let (base, first) = node.link();
    assert_eq!(base, format!("http://{address}"));
    assert_eq!(terminate(node.process), 0);
    let debug = format!("{} --set log.level=debug", start_command(&printed));
    let mut node = Started::run(here, &debug, "second.log");
    let (_, second) = node.link();
    let link = format!("/setup?token={second}");
    until("the page is there", || {
        Request::get(&link).send(&address).ok().filter(|it| it.status == 200)
    });
    create_admin(here, &address, &first);
    eventually(here, &format!("login {ANN} {url}"));

    let dump = eventually(here, &format!("debug dump {url}"));
    assert!(dump.contains("node.production = true") && !dump.contains(&second), "{dump}");
    let doctor = stdout(&run(here, &["doctor", "--url", &base]));
    assert!(doctor.contains("to do: payments, mail, backups, shop, seller,"), "{doctor}");
    let test = run(here, &["mail", "test", "--to", "ann@example.com", "--url", &base]);
    assert!(code(&test) == 1 && stdout(&test).starts_with("not sent: "), "{test:?}");

    assert_eq!(terminate(node.process), 0);
    let log = std::fs::read_to_string(here.join("second.log")).expect("the log");
    assert_eq!((log.matches(&first).count(), log.matches(&second).count()), (0, 1));
    assert!(log.lines().all(|line| serde_json::from_str::<Value>(line).is_ok()), "{log}");

    let node = Started::run(here, start_command(&printed), "third.log");
    eventually(here, &format!("whoami {url}"));
    assert!(!node.log().contains("token="));
}

/// Story: a shop created by `init` rejected the sandbox provider, and nothing explained how else to
/// try a purchase.
#[test]
fn a_buyer_in_the_trial_shop_signs_in_with_a_code_from_a_mail_file_and_pays() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let printed = ok(here, &format!("init --url https://shop.example {}", ports().1));
    let trial = printed.lines().skip_while(|line| !line.contains("trial shop"));
    let mut trial = trial.filter_map(|line| line.strip_prefix("  "));
    let [serve, show_code] = [(); 2].map(|()| trial.next().expect("a command"));
    for command in [serve, show_code] {
        let arguments = command.split_once(' ').expect("arguments").1;
        assert!(include_str!("../../docs/operate/going-live.md").contains(arguments), "{command}");
    }

    let mut node = Started::run(here, serve, "log");
    let (base, token) = node.link();
    let address = base.strip_prefix("http://").expect("a local link");
    create_admin(here, address, &token);
    eventually(here, &format!("login {ANN} --url {base}"));
    let lamp = "product create --name Lamp --price 15000KRW --stock 1 --no-shipping --quiet";
    let lamp = ok(here, &format!("{lamp} --url {base}"));

    let post = |path: &str, token: Option<&str>, body: Value| {
        let body = body.to_string();
        let key = path.replace('/', "-");
        let request = Request::post(path, &body).key(&key);
        let request = token.map_or(request, |token| request.by(token));
        let reply = until(path, || request.send(address).ok().filter(|it| it.status < 500));
        assert!(reply.status < 300, "{path}: {reply:?}");
        reply
    };
    let email = "bob@example.com";
    post("/v1/auth/sign-in-codes", None, json!({ "email": email }));
    let mut shell = Shell::open(here);
    let code = until("the code is in a file", || {
        Some(shell.run(show_code).trim().to_owned()).filter(|shown| shown.len() == 8)
    });
    let login = post("/v1/auth/code-logins", None, json!({ "email": email, "code": code }));
    let bob = Some(login.text("access_token"));
    let lines = json!({ "lines": [{ "product_id": lamp.trim(), "quantity": 1 }] });
    let order = format!("/v1/orders/{}", post("/v1/orders", bob, lines).text("id"));
    let payment = post(&format!("{order}/payments"), bob, json!({ "provider": "sandbox" }));
    let confirm = format!("/v1/payments/{}/confirmations", payment.text("id"));
    post(&confirm, bob, json!({ "amount": 15000 }));
    until("the mail about the payment is in a file", || {
        shell.run("cat trial/mail/*.eml").contains("Subject: [Test]").then_some(())
    });
    let korean = json!({ "email": "kim@example.com" }).to_string();
    let asked = Request::post("/v1/auth/sign-in-codes", &korean).language("ko").send(address);
    assert!(asked.expect("a response").status < 300);
    until("the code of a Korean mail is found too", || {
        (shell.run(show_code).split_whitespace().count() == 2).then_some(())
    });
    assert_eq!(names(&here.join("data")), ["n1.new"], "the real shop has nothing of it");
}

#[test]
fn three_nodes_start_with_one_command_from_any_directory_and_accept_the_setup_link() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    let (port, ports) = ports();
    let line = format!("init --nodes 3 --url Shop.Example {ports} --set node.stop_grace=0s --dir");
    let arguments: Vec<_> = line.split(' ').chain(["new/my shop"]).collect();
    let printed = stdout(&run(here, &arguments));
    let mut cluster = Started::run(here, start_command(&printed), "log");
    let (base, token) = cluster.link();
    assert_eq!(base, "https://shop.example");
    let body = format!(r#"{{"token":"{token}"}}"#);
    let addresses = [0, 1, 2].map(|at| port + at);
    let addresses = addresses.map(|port| format!("127.0.0.1:{port}"));
    for address in &addresses {
        let check = || Request::post("/v1/auth/setup/checks", &body).send(address).ok();
        until("the node takes the link", || check().filter(|reply| reply.status == 204));
    }
    create_admin(here, &addresses[2], &token);
    let read = || Request::get("/v1/shop").send(&addresses[0]).ok();
    let shop = until("the profile is read", || read().filter(|reply| reply.status == 200));
    assert_eq!(shop.text("url"), base);
    assert_eq!(names(&here.join("new/my shop/data")), ["n1", "n2", "n3"]);

    // A second `cluster start` fails, because the running cluster holds the ports.
    let again = run(here, &["cluster", "start", "--config", "new/my shop/cluster.toml"]);
    assert_eq!(code(&again), 75, "{again:?}");
    assert_eq!(terminate(cluster.process), 0);
    assert!(addresses.iter().all(|address| Request::get("/livez").send(address).is_err()));
}

#[test]
fn init_copies_secrets_to_owner_only_files_and_never_prints_them() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    std::fs::write(here.join("sk"), "\u{feff}sk_live_4711\n").expect("a file");
    std::fs::write(here.join("pw"), "relay-4711").expect("a file");
    let printed = ok(
        here,
        "init --json --dir shop --name \"Nord\\kick\" --url shop.example --backup-dir backups \
         --smtp-host 127.0.0.1 --smtp-tls none --smtp-user ann --smtp-password-file pw \
         --provider stripe --provider-secret-file sk --provider-client-key pk_live_1 \
         --set payments.stripe.url=http://127.0.0.1:1",
    );
    let shown = ok(here, "serve --config shop/cluster.toml --print-config");
    for value in ["shop/stripe.key", "no-reply@shop.example", r#""\"Nord\\kick\"""#, "/backups"] {
        assert!(shown.contains(value), "{value}: {shown}");
    }
    assert!(!shown.contains("_4711") && !printed.contains("_4711"));
    for secret in ["stripe.key", "smtp.password"] {
        assert_eq!(mode(&here.join("shop").join(secret)), 0o600);
    }
}

#[test]
fn init_overwrites_no_file_and_leaves_nothing_behind_when_it_fails() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    std::fs::write(here.join("Caddyfile"), "pk_live_1").expect("a file");
    let stripe = "--provider stripe --provider-client-key pk_live_1 --provider-secret-file";
    for (arguments, exit, why) in [
        ("", 1, "already has Caddyfile"),
        ("--dir Caddyfile", 64, "not a directory"),
        ("--dir a/b --url http://shop.example", 64, "use https"),
        ("--dir a/b --nodes 2", 64, "1, 3"),
        ("--dir a/b --nodes 3 --peer-port 7402", 64, "overlap"),
        ("--dir a/b --url shop.example --hosts 127.0.0.1,127.0.0.2", 64, "three different"),
        ("--dir a/b --url shop.example --hosts a.test,b.test,c.test", 64, "--proxy-address"),
        ("--dir a/b --smtp-host 127.0.0.1", 64, "--mail-from"),
        ("--dir a/100%", 64, "choose a path without"),
        ("--dir a/b --set tls.insecure=true", 78, "not fit for production"),
        ("--dir a/b --set mail.form=x", 78, "did you mean"),
        (&format!("--dir a/b {stripe} missing"), 64, "cannot read missing"),
        (&format!("--dir a/b {stripe} Caddyfile"), 78, "secret key alone"),
    ] {
        let line: Vec<_> = ["init"].into_iter().chain(arguments.split_whitespace()).collect();
        let refused = run(here, &line);
        assert!(code(&refused) == exit && stderr(&refused).contains(why), "{line:?}: {refused:?}");
        assert_eq!(names(here), ["Caddyfile"], "{line:?}");
    }
    assert_eq!(std::fs::read(here.join("Caddyfile")).expect("the file"), b"pk_live_1");

    ok(here, "init --proxy nginx");
    let key = std::fs::read(here.join("master.key")).expect("the key");
    assert_eq!(code(&run(here, &["init", "--proxy", "haproxy"])), 1);
    assert_eq!(std::fs::read(here.join("master.key")).expect("the key"), key);
}
