//! The keys of payment providers are checked at start, and never shown.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::support::process::{code, firstcome, stderr, stdout};

/// The part of each test key after its prefix.
const TAIL: &str = "4eC39HqLyjWDarjtT1zdp7dc";

/// A node with keys that have these prefixes. Its provider is a closed port on this machine.
fn serve(here: &Path, provider: &str, secret: &str, client: &str) -> Command {
    let file = here.join("provider.key");
    std::fs::write(&file, format!("{secret}{TAIL}\n")).expect("the file");
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).expect("its mode");
    let mut command = firstcome(here, &["serve", "--listen=127.0.0.1:0"]);
    let client_key = format!("client_key={client}{TAIL}");
    for setting in ["secret_file=provider.key", &client_key, "url=http://127.0.0.1:1"] {
        command.arg(format!("--set=payments.{provider}.{setting}"));
    }
    command
}

/// Story: a secret key that was put in `client_key` by mistake was served to every buyer.
#[test]
fn a_wrong_provider_key_fails_startup_and_is_not_printed() {
    for (provider, secret, client, setting) in [
        ("stripe", "sk_test_", "sk_test_", "client_key"),
        ("stripe", "sk_live_", "rk_live_", "client_key"),
        ("stripe", "sk_test_", "whsec_", "client_key"),
        ("stripe", "pk_test_", "pk_test_", "secret_file"),
        ("stripe", "sk_live_", "pk_test_", "client_key"),
        ("toss", "test_sk_", "test_sk_", "client_key"),
        ("toss", "test_ck_", "test_ck_", "secret_file"),
        ("toss", "test_sk_", "test_gck_", "client_key"),
        ("toss", "test_gsk_", "test_ck_", "secret_file"),
        ("toss", "test_sk_", "live_ck_", "client_key"),
    ] {
        let here = tempfile::tempdir().expect("a directory");
        let mut command = serve(here.path(), provider, secret, client);
        let mut node =
            command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("a node");
        let deadline = Instant::now() + Duration::from_secs(20);
        while node.try_wait().expect("its status").is_none() && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(10));
        }
        node.kill().expect("it ends");
        let output = node.wait_with_output().expect("its output");
        let text = stderr(&output) + &stdout(&output);
        assert_eq!(code(&output), 78, "{secret} with {client}: {text}");
        assert!(text.contains(&format!("payments.{provider}.{setting}")), "{text}");
        assert!(!text.contains(TAIL), "{text}");
    }
}

#[test]
fn print_config_does_not_reveal_a_secret_key_mistakenly_set_as_the_client_key() {
    let here = tempfile::tempdir().expect("a directory");
    let mut command = serve(here.path(), "stripe", "sk_test_", "sk_test_");
    let output = command.arg("--print-config").output().expect("the program starts");
    let text = stderr(&output) + &stdout(&output);
    assert_eq!(code(&output), 78, "{text}");
    assert!(!text.contains(TAIL), "{text}");
}

#[test]
fn a_node_starts_with_valid_provider_keys_and_offers_the_payment_method() {
    for (provider, secret, client) in
        [("stripe", "rk_test_", "pk_test_"), ("toss", "test_sk_", "test_ck_")]
    {
        let here = tempfile::tempdir().expect("a directory");
        let (_node, address, _log) =
            crate::support::serve::serving(serve(here.path(), provider, secret, client));
        let methods = crate::support::http::Request::get("/v1/payment-methods").send(&address);
        let methods = methods.expect("a response").body;
        let mut methods = methods["data"].as_array().expect("a list").iter();
        assert!(methods.any(|it| it["provider"] == provider && it["available"] == true));
    }
}
