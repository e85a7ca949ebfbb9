//! `firstcome rehearse`: small drops against both mock providers, a failing verdict, and the
//! command's safety checks.

use std::io::{BufRead as _, BufReader, ErrorKind};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use serde_json::{Value, json};

use crate::support::process::{Running, code, firstcome, signal, stderr, stdout};

/// The command with these flags. Its temporary files are in `here/tmp`.
fn rehearse(here: &Path, flags: &str) -> Command {
    let arguments: Vec<_> = ["rehearse"].into_iter().chain(flags.split_whitespace()).collect();
    std::fs::create_dir_all(here.join("tmp")).expect("a directory");
    let mut command = firstcome(here, &arguments);
    command.env("TMPDIR", here.join("tmp"));
    command
}

fn left_behind(here: &Path) -> Vec<std::path::PathBuf> {
    let entries = std::fs::read_dir(here.join("tmp")).expect("a directory");
    entries.map(|entry| entry.expect("an entry").path()).collect()
}

#[track_caller]
fn report(output: &Output, exit: i32) -> Value {
    assert_eq!(code(output), exit, "{}{}", stdout(output), stderr(output));
    serde_json::from_str(&stdout(output)).expect("JSON")
}

/// Lists each stage of the report with the number of buyers who completed it.
fn done(report: &Value) -> String {
    let stages = report["stages"].as_array().expect("stages").iter();
    let stages =
        stages.map(|it| format!("{} {}", it["stage"].as_str().expect("a name"), it["done"]));
    stages.collect::<Vec<_>>().join(", ")
}

#[test]
fn a_stripe_rehearsal_completes_every_stage_and_ignores_environment_overrides() {
    let here = tempfile::tempdir().expect("a directory");
    let decoy = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = decoy.local_addr().expect("an address");
    let flags = "--buyers 6 --units 4 --nodes 1 --provider-delay 20ms --mail-delay 20ms \
                 --patience 1m --crowd 640000 --chart drop.html --json";
    let output = rehearse(here.path(), flags)
        .env("FIRSTCOME_PAYMENTS__STRIPE__URL", format!("http://{address}"))
        .env("FIRSTCOME_MAIL__SMTP__PORT", address.port().to_string())
        .env("FIRSTCOME_MAIL__SMTP__PASSWORD_FILE", "no-such-file")
        .env("http_proxy", format!("http://{address}"))
        .output();
    let report = report(&output.expect("it starts"), 0);
    let stages = "code 6, sign_up 6, login 6, order 6, checkout 4, payment 4, mail 4";
    assert_eq!(done(&report), stages);
    let money =
        json!({"currency": "USD", "in_paid_orders": 19600, "at_provider": 19600, "charges": 4});
    assert_eq!(report["money"], money);
    assert_eq!(report["mail"]["calls"], 10);
    // The estimated wait for a sign-in code with `--crowd` buyers, given 64 mail connections and 20
    // ms per mail.
    assert_eq!(report["codes"]["crowd_wait_seconds"], 200.0);
    assert!(report["codes"]["advice"].to_string().contains("mail.connections=256"), "{report}");
    // Each payment causes three webhooks: created, authorized and captured.
    assert!(report["provider"]["webhooks"]["accepted"].as_u64() >= Some(12), "{report}");

    decoy.set_nonblocking(true).expect("a socket");
    assert_eq!(decoy.accept().expect_err("nobody called").kind(), ErrorKind::WouldBlock);
    assert_eq!(left_behind(here.path()), [] as [&Path; 0]);
    let chart = std::fs::read_to_string(here.path().join("drop.html")).expect("the chart");
    assert_eq!(chart.matches("<polygon").count(), 2 * 7);
    for foreign in ["<script", "src=", "href=", "url(", "NaN"] {
        assert!(!chart.contains(foreign), "the chart has {foreign}");
    }
}

#[test]
fn a_toss_rehearsal_reports_the_setting_that_causes_the_bottleneck() {
    let here = tempfile::tempdir().expect("a directory");
    let flags = "--provider toss --buyers 7 --units 6 --nodes 3 --skip-accounts --together \
                 --patience 1m --set payments.toss.concurrency=1 --json";
    let report = report(&rehearse(here.path(), flags).output().expect("it starts"), 0);
    assert_eq!(done(&report), "order 7, checkout 6, payment 6");
    assert_eq!(
        (&report["money"]["charges"], &report["money"]["at_provider"]),
        (&json!(6), &json!(90_000))
    );
    assert_eq!(report["provider"]["in_flight_max"], 1);
    // Six sequential calls of one second each.
    assert!(report["payments"]["seconds"].as_f64() >= Some(6.0), "{report}");
    // On a loaded machine, another stage may be slower still.
    let others = report["also_slow"].as_array().expect("a list").iter();
    let payment = others.chain([&report["bottleneck"]]).find(|it| it["stage"] == "payment");
    assert_eq!(payment.expect("a finding")["setting"], "payments.toss.concurrency", "{report}");
}

#[test]
fn a_draw_rehearsal_compares_the_share_won_by_bots_with_a_first_come_sale() {
    let here = tempfile::tempdir().expect("a directory");
    // Four of the five buyers are bots and there are four units, so at least three bots win in any
    // order.
    let flags = "--opening draw --scripts 80% --buyers 5 --units 4 --nodes 1 --skip-accounts \
                 --provider-delay 20ms --patience 1m --chart drop.html --json";
    let report = report(&rehearse(here.path(), flags).output().expect("it starts"), 0);
    assert_eq!(done(&report), "entry 5, order 5, checkout 4, payment 4");
    assert_eq!(done(&report["first_come"]), "order 5, checkout 4, payment 4");
    assert_eq!(report["scripts"]["buyers"], 4);
    for (at, opening) in ["first_come", "draw"].into_iter().enumerate() {
        let won = &report["scripts"]["won"][at];
        let shares = [(3, 1, 0.75), (4, 0, 1.0)].map(|(scripts, people, share)| {
            json!({
                "opening": opening, "script_units": scripts, "people_units": people,
                "script_share": share,
            })
        });
        assert!(shares.contains(won), "{won}");
    }
    let chart = std::fs::read_to_string(here.path().join("drop.html")).expect("the chart");
    assert!(chart.contains("Who won, with 4 scripts among 5 buyers (80.0 %)"));
    assert_eq!(left_behind(here.path()), [] as [&Path; 0]);
}

#[test]
fn a_sale_rehearsal_through_the_web_pages_completes_every_stage() {
    let here = tempfile::tempdir().expect("a directory");
    let flags = "--pages --watchers 5 --buyers 6 --units 4 --provider-delay 20ms --mail-delay 20ms \
                 --patience 1m --set raft.election_min=1500ms --set raft.election_max=2500ms --json";
    let report = report(&rehearse(here.path(), flags).output().expect("it starts"), 0);
    assert_eq!(done(&report), "code 6, sign_up 6, page 6, order 6, checkout 4, payment 4, mail 4");
    assert_eq!(report["money"]["at_provider"], 19600);
    let pages = &report["pages"];
    // For each winner: the order, the checkout, the return from the provider, and the order again.
    assert!(pages["winner_pages"].as_u64() >= Some(16), "{pages}");
    assert!(pages["winner_seconds"]["p99"].as_f64() > Some(0.0), "{pages}");
    assert!(pages["streams"].as_u64() >= Some(11), "{pages}");
}

#[test]
fn a_rehearsal_signs_buyers_in_with_mailed_codes_through_both_the_api_and_the_web_pages() {
    let here = tempfile::tempdir().expect("a directory");
    for (way, page) in [("", ""), ("--pages", "page 4, ")] {
        let flags = format!(
            "--sign-in code {way} --buyers 4 --units 3 --nodes 1 --provider-delay 20ms \
             --mail-delay 20ms --patience 1m --json"
        );
        let report = report(&rehearse(here.path(), &flags).output().expect("it starts"), 0);
        let stages = format!("code 4, sign_in 4, {page}order 4, checkout 3, payment 3, mail 3");
        assert_eq!(done(&report), stages);
        assert_eq!((&report["sign_in"], &report["mail"]["calls"]), (&json!("code"), &json!(7)));
    }
    let both = rehearse(here.path(), "--sign-in code --skip-accounts").output();
    assert_eq!(code(&both.expect("it starts")), 64);
}

#[test]
fn a_draw_rehearsal_through_the_web_pages_completes_and_includes_a_first_come_run_for_comparison() {
    let here = tempfile::tempdir().expect("a directory");
    // The provider is slow enough that buyers without a unit click again before payments finish.
    let flags = "--pages --opening draw --provider toss --provider-delay 4s --buyers 5 --units 3 \
                 --nodes 1 --skip-accounts --together --patience 1m --json";
    let report = report(&rehearse(here.path(), flags).output().expect("it starts"), 0);
    assert_eq!(done(&report), "page 5, entry 5, order 5, checkout 3, payment 3");
    assert!(report["first_come"]["pages"]["repeated_clicks"].as_u64() >= Some(2), "{report}");
}

#[test]
fn a_rehearsal_fails_and_keeps_its_logs_if_buyers_time_out_waiting_for_the_payment_provider() {
    let here = tempfile::tempdir().expect("a directory");
    let flags = "--provider toss --provider-delay 10m --buyers 2 --units 2 --nodes 1 \
                 --skip-accounts --patience 4s";
    let output = rehearse(here.path(), flags).output().expect("it starts");
    let text = stdout(&output);
    assert_eq!(code(&output), 1, "{text}{}", stderr(&output));
    for part in [
        "FAILED  every buyer got through every stage",
        "gave up after 4s",
        "ok      each paid order was charged once",
        "Bottleneck: ",
    ] {
        assert!(text.contains(part), "{part}:\n{text}");
    }
    let kept = left_behind(here.path());
    assert!(kept.len() == 1 && kept[0].join("n1.log").exists(), "{kept:?}");
    assert!(stderr(&output).contains(kept[0].to_str().expect("text")), "{}", stderr(&output));
}

#[test]
fn ctrl_c_stops_the_nodes_and_leaves_nothing_behind() {
    let here = tempfile::tempdir().expect("a directory");
    let flags = "--buyers 2 --nodes 1 --mail-delay 10m --patience 1m --chart drop.html";
    let child = rehearse(here.path(), flags).stderr(Stdio::piped()).spawn();
    let mut running = Running(child.expect("it starts"));
    let mut progress = BufReader::new(running.0.stderr.take().expect("its output")).lines();
    let is_under_way = progress.by_ref().map_while(Result::ok).any(|line| line.contains("code 0"));
    assert!(is_under_way, "no progress was shown");
    let mut ids = left_behind(here.path()).into_iter().map(|folder| folder.join("n1.pid"));
    let node = ids.find_map(|file| std::fs::read_to_string(file).ok()).expect("a node");
    assert!(signal("0", std::slice::from_ref(&node)));
    running.signal("INT");
    assert_eq!(progress.map_while(Result::ok).last().as_deref(), Some("error: interrupted"));
    assert_eq!(running.0.wait().expect("it ends").code(), Some(1));
    assert!(!signal("0", &[node]), "the node is still running");
    assert_eq!(left_behind(here.path()), [] as [&Path; 0]);
    assert!(!here.path().join("drop.html").exists());
}

#[test]
fn bad_flags_are_refused_before_anything_starts() {
    let here = tempfile::tempdir().expect("a directory");
    let mock = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = mock.local_addr().expect("an address");
    let url = format!("--set payments.toss.url=http://{address}");
    let port = format!("--set mail.smtp.port={}", address.port());
    for (flags, exit, message) in [
        ("--buyers 0", 64, "from 1 to 100000"),
        ("--watchers 5", 64, "--pages"),
        ("--pages --watchers many", 64, "from 0 to 100000"),
        ("--pages --set faces.store=false", 64, "needs the storefront"),
        ("--opening lottery", 64, "first-come, draw"),
        ("--scripts 101", 64, "from 0 to 100"),
        ("--hold 30s", 64, "from 1m to 1d"),
        ("--provider paypal", 64, "stripe, toss"),
        ("--provider-delay 1.5", 64, "for example 100ms"),
        ("--mail-rate fast", 64, "0 for no limit"),
        ("--skip-accounts --mail-rate 5", 64, "cannot be used with"),
        ("--chart missing/drop.html", 64, "cannot write it"),
        ("--chart tmp", 64, "cannot write it"),
        ("--set raft.heartbeat", 64, "section.key=value"),
        ("--set payments.toss.rat=4", 78, "did you mean \"payments.toss.rate\""),
        ("--set raft.heartbeat=10s", 78, "raft.election_min"),
        (&url, 64, "only to its own stand-ins"),
        (&port, 64, "only to its own stand-ins"),
        ("--set payments.stripe.secret_file=live.key", 64, "only to its own stand-ins"),
        ("--set backup.dir=backups", 64, "throwaway cluster"),
    ] {
        let output = rehearse(here.path(), flags).output().expect("it starts");
        assert_eq!(code(&output), exit, "{flags}: {}", stderr(&output));
        assert!(stderr(&output).contains(message), "{flags}: {}", stderr(&output));
        assert!(!stderr(&output).contains("starting"), "{flags}: {}", stderr(&output));
    }
}
