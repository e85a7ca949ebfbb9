//! A node that speaks TLS with its clients, and the command line as its client.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use rcgen::{CertificateParams, KeyPair};

use crate::cluster::until;
use crate::http::Request;
use crate::node::{SERVE, serving};
use crate::process::{code, firstcome, run, stderr, stdout};
use crate::tools::pem;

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
fn a_node_with_a_certificate_speaks_tls_only_and_follows_its_files() {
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
