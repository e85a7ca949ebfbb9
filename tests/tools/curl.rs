//! Tests a node with curl as the client.

use std::path::Path;
use std::process::Command;

use crate::install::require;
use crate::support::cluster::Cluster;
use crate::support::process::{OWN, code, firstcome, ok, program, stderr, stdout};
use crate::support::serve::{SERVE, serving};

#[test]
fn https_responses_have_http2_and_the_security_headers() {
    require("curl --http2 --version", "curl with HTTP/2");
    let here = tempfile::tempdir().expect("a directory");
    let here = here.path();
    ok(here, "certs init --dir .");
    ok(here, "certs issue --dir . --node 1 --host 127.0.0.1");
    ok(here, "certs issue --dir . --client ann");
    let tls = [
        "--set=tls.api.cert=node-1.pem",
        "--set=tls.api.key=node-1.key",
        "--set=tls.api.client_ca=ca.pem",
    ];
    let (_node, address, _log) = serving(firstcome(here, &[SERVE, &tls].concat()));
    std::fs::write(here.join("large"), vec![0; 3 << 20]).expect("a file");
    for (version, status, path, part) in [
        ("2", 200, "metrics", "firstcome_certificate_expiry_timestamp_seconds{usage=\"api\""),
        ("2", 413, "v1/auth/login --data-binary @large", "body_too_large"),
        ("2", 200, "login", "type=\"password\""),
        ("1.1", 200, "login", "base-uri 'none'"),
    ] {
        let line = format!(
            "-sSi --noproxy * --cacert ca.pem --cert client-ann.pem --key client-ann.key \
             --http{version} https://{address}/{path}"
        );
        let output =
            program("curl", here, &line.split(' ').collect::<Vec<_>>()).output().expect("curl");
        for part in [
            &format!("HTTP/{version} {status}"),
            "strict-transport-security: max-age=31536000",
            "frame-ancestors 'none'",
            "referrer-policy: ",
            part,
        ] {
            assert!(stdout(&output).contains(part), "{part}: {output:?}");
        }
    }
    // The node must not offer TLS session resumption: a resumed session could outlive the client's
    // certificate.
    for version in ["-tls1_2", "-tls1_3"] {
        let line = format!(
            "printf 'GET /livez HTTP/1.0\\r\\n\\r\\n' | openssl s_client -quiet {version} -connect {address} \
             -cert client-ann.pem -key client-ann.key -sess_out session"
        );
        let output = program("sh", here, &["-c", &line]).output().expect("openssl");
        assert!(stdout(&output).contains(" 200 ") && !here.join("session").exists(), "{output:?}");
    }
}

#[test]
fn the_documented_sign_up_to_purchase_script_succeeds_against_a_cluster() {
    require("curl --version", "curl");
    let cluster = Cluster::start(&[]);
    let script =
        concat!(env!("CARGO_MANIFEST_DIR"), "/docs/integrate/scenarios/sign-up-to-purchase.sh");
    let nodes: Vec<_> = (0..3).map(|at| format!("http://{}", cluster.api(at))).collect();
    let bin = Path::new(OWN).parent().expect("a directory").display().to_string();
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = Command::new("bash");
    command.arg(script).current_dir(cluster.directory());
    command.env("NODES", nodes.join(" ")).env("PATH", format!("{bin}:{path}"));
    command.env("FIRSTCOME_MASTER_KEY_FILE", "master.key");
    let ran = command.output().expect("bash");
    assert_eq!(code(&ran), 0, "{}\n{}", stdout(&ran), stderr(&ran));
    assert!(stdout(&ran).contains("payment_pending"), "{}", stdout(&ran));
    assert!(stdout(&ran).contains("token_revoked\ndone: ord_"), "{}", stdout(&ran));
}
