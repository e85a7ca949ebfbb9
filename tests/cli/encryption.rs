//! TLS between a node and its clients, including the CLI, and certificates from a cluster's own CA.
//! The test of docs/runbook/certificates.md covers their rotation.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use rcgen::{CertificateParams, KeyPair};

use crate::support::certs::{certified, certify_nodes, peer_settings, pem};
use crate::support::cluster::{Cluster, until};
use crate::support::http::Request;
use crate::support::process::{OWN, code, firstcome, ok, run, stderr, stdout};
use crate::support::serve::{SERVE, serving};

const TLS: [&str; 4] = ["--set", "tls.api.cert=node.pem", "--set", "tls.api.key=node.key"];

/// Writes a certificate for `localhost` and its key.
fn certify(directory: &Path, chain: &str, key: &str) {
    certify_for(36_500, directory, chain, key);
}

fn certify_for(days: u64, directory: &Path, chain: &str, key: &str) {
    let mut wanted = CertificateParams::new(["localhost".to_owned()]).expect("a name");
    wanted.not_after = time::OffsetDateTime::now_utc() + std::time::Duration::from_hours(days * 24);
    let signing_key = KeyPair::generate().expect("a key");
    let cert = wanted.self_signed(&signing_key).expect("a certificate");
    std::fs::write(directory.join(key), pem("PRIVATE KEY", &signing_key.serialize_der()))
        .expect("its key");
    let only_owner = std::fs::Permissions::from_mode(0o600);
    std::fs::set_permissions(directory.join(key), only_owner).expect("its mode");
    std::fs::write(directory.join(chain), pem("CERTIFICATE", cert.der())).expect("the certificate");
}

#[test]
fn a_node_with_a_certificate_serves_only_tls_and_reloads_it_when_its_files_change() {
    let here = tempfile::tempdir().expect("a directory");
    certify_for(13, here.path(), "node.pem", "node.key");
    std::fs::copy(here.path().join("node.pem"), here.path().join("first.pem")).expect("a copy");
    let (_node, address, _log) = serving(firstcome(here.path(), &[SERVE, &TLS].concat()));
    let port = address.rsplit_once(':').expect("a port").1;
    let url = format!("https://localhost:{port}");
    let lamp = ["product", "create", "--name", "Lamp", "--price", "15000KRW", "--stock", "5"];
    let create = |more: &[&str]| run(here.path(), &[&lamp[..], &["--url", &url], more].concat());

    let created = create(&["--ca", "first.pem"]);
    assert_eq!(code(&created), 0, "{}", stderr(&created));
    let distrusted = create(&[]);
    assert_eq!(code(&distrusted), 69, "{}", stdout(&distrusted));
    assert!(stderr(&distrusted).contains("--ca FILE"), "{}", stderr(&distrusted));
    assert!(Request::get("/livez").send(&address).is_err(), "it answered without TLS");
    let doctor = || run(here.path(), &["doctor", "--url", &url, "--ca", "node.pem"]);
    let warned = doctor();
    assert!(code(&warned) == 1 && stdout(&warned).contains("cert_expiring"), "{}", stdout(&warned));

    certify(here.path(), "node.pem", "node.key");
    until("the new certificate is used", || {
        (code(&create(&["--ca", "node.pem"])) == 0).then_some(())
    });
    assert_eq!(code(&create(&["--ca", "first.pem"])), 69, "the old one is gone");
    assert_eq!(code(&doctor()), 0, "the alarm has ended");
}

#[test]
fn a_certificate_that_cannot_be_used_is_refused_with_the_reason() {
    let here = tempfile::tempdir().expect("a directory");
    certify(here.path(), "node.pem", "node.key");
    certify(here.path(), "other.pem", "other.key");
    std::fs::write(here.path().join("empty.pem"), "").expect("a file");
    for (chain, key, why) in [
        ("missing.pem", "node.key", "missing.pem"),
        ("empty.pem", "node.key", "no certificate can be read from empty.pem"),
        ("node.pem", "", "cannot read"),
        ("node.pem", "other.key", "not that of the certificate"),
    ] {
        let cert = format!("tls.api.cert={chain}");
        let key = format!("tls.api.key={key}");
        let refused = run(here.path(), &[SERVE, &["--set", &cert, "--set", &key]].concat());
        assert_eq!(code(&refused), 78, "{chain} {key}: {}", stderr(&refused));
        assert!(stderr(&refused).contains(why), "{chain} {key}: {}", stderr(&refused));
    }
}

#[track_caller]
fn refused(directory: &Path, line: &str, exit: i32, why: &str) {
    let output = run(directory, &line.split(' ').collect::<Vec<_>>());
    assert!(code(&output) == exit && stderr(&output).contains(why), "{line}: {output:?}");
}

#[test]
fn a_node_does_not_start_with_a_certificate_that_its_peers_would_refuse() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    for line in ["init", "init --dir other", "issue --node 2", "issue --client ann"] {
        ok(here, &format!("certs {line}"));
    }
    for (name, from_hours, to_hours) in [("expired", -2, -1), ("early", 1, 2)] {
        let at = |hours| time::OffsetDateTime::now_utc() + time::Duration::hours(hours);
        let mut wanted = CertificateParams::default();
        (wanted.not_before, wanted.not_after) = (at(from_hours), at(to_hours));
        let made = wanted.self_signed(&KeyPair::generate().expect("a key")).expect("a certificate");
        std::fs::write(here.join(format!("{name}.pem")), made.pem()).expect("a file");
    }
    for (settings, why) in [
        (peer_settings("certs/ca", "certs/node-2"), "is for node 2, not for node 1"),
        (peer_settings("certs/ca", "certs/client-ann"), "it has no node id"),
        (peer_settings("other/ca", "certs/node-2"), "it belongs to another cluster"),
        (peer_settings("expired", "certs/node-2"), "tls.ca: the certificate expired at"),
        (peer_settings("early", "certs/node-2"), "check the clock"),
        ("--set=tls.ca=certs/ca.pem".to_owned(), "set all of tls.ca, tls.cert and tls.key"),
    ] {
        refused(here, &format!("{} {settings}", SERVE.join(" ")), 78, why);
    }
    refused(here, "certs init", 1, "not overwritten");
    refused(here, "certs issue --node 1 --dir nowhere", 78, "firstcome certs init");
    refused(here, "certs issue --client ../ann", 64, "letters");
    refused(here, "certs issue --node 1 --host 2.node.firstcome.internal", 64, "reserved");
}

#[test]
fn doctor_reports_an_expiring_certificate_clock_skew_and_a_node_of_another_cluster() {
    let mut cluster = Cluster::stopped([OWN; 3], &[]);
    let here = cluster.directory().to_owned();
    certify_nodes(&mut cluster, 13);
    cluster.nodes[2].extra.push("--clock-offset-ms=-3600000".to_owned());
    cluster.restart(&[0, 1, 2]);
    let url = format!("http://{}", cluster.api(0));
    let doctor_says = |text: &str| {
        let doctor = || run(&here, &["doctor", "--url", &url, "--key-file", "master.key"]);
        until(text, || stdout(&doctor()).contains(text).then_some(()));
    };
    doctor_says("clock_skew on n3");
    doctor_says("cert_expiring on n2: tls.cert expires at");

    cluster.kill(&[2]);
    ok(&here, "certs init --dir other");
    cluster.nodes[2].extra = certified(&here, "other", 3);
    cluster.spawn(2);
    doctor_says("it belongs to another cluster");
}

#[test]
fn only_clients_with_a_certificate_are_served() {
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    ok(here, "certs init --dir .");
    ok(here, "certs issue --dir . --node 1 --host 127.0.0.1");
    ok(here, "certs issue --dir . --client ann");
    certify(here, "eve.pem", "eve.key");
    let tls = [
        "--set=tls.api.cert=node-1.pem",
        "--set=tls.api.key=node-1.key",
        "--set=tls.api.client_ca=ca.pem",
    ];
    let (_node, address, _log) = serving(firstcome(here, &[SERVE, &tls].concat()));
    let status = format!("certs status --url https://{address} --ca ca.pem");
    let shown = ok(here, &format!("{status} --cert client-ann.pem --cert-key client-ann.key"));
    assert!(shown.contains("client_ca"), "{shown}");
    refused(here, &status, 69, "wants a valid client certificate");
    refused(here, &format!("{status} --cert eve.pem --cert-key eve.key"), 69, "UnknownCA");
}

#[test]
fn bench_with_the_tls_flag_places_orders_successfully() {
    let here = tempfile::tempdir().expect("a directory");
    let line = "bench --tls --nodes 1 --connections 2 --rate 50 --seconds 1 --warmup 0";
    let report = ok(here.path(), line);
    assert!(report.contains(" x 201"), "{report}");
}
