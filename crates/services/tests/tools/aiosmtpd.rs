//! The mailer against an SMTP server that we did not write.

use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_domain::shop::Profile;
use firstcome_domain::value::Language;
use firstcome_services::mail::{
    Cause, Email, Letter, MailError, MailOptions, MailTransport, Mailer, SmtpOptions, Storefront,
    Template,
};
use firstcome_services::outbound::breaker::BreakerState;
use rcgen::{CertifiedKey, generate_simple_self_signed};

const EFFECT: &str = "eff_0651DA7N9WHKH8KRPKGSAMDZ35";
const CODE: &str = "012345";
/// A timeout that a test is not meant to reach.
const LONG: Duration = Duration::from_secs(30);

fn letter() -> Email {
    code_to("ann", Language::English)
}

fn code_to(user: &str, language: Language) -> Email {
    let template = Template::SignUpCode { code: CODE.to_owned() };
    let letter = Letter { recipient: format!("{user}@example.org"), language, template };
    letter.render(&Storefront::new(&MailOptions::default(), &Profile::default()))
}

fn log_in(options: &mut MailOptions, dir: &Path, password: &str) {
    let file = dir.join("password");
    std::fs::write(&file, format!("{password}\n")).unwrap();
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
    "shop@shop.example".clone_into(&mut options.smtp.user);
    file.to_str().unwrap().clone_into(&mut options.smtp.password_file);
}

fn mailer(options: &MailOptions) -> Mailer {
    Mailer::new(options, Path::new("")).unwrap()
}

/// Returns an error's code, whether it is permanent, and its cause.
fn facts(error: &MailError) -> (&'static str, bool, Cause) {
    (error.code, error.permanent, error.cause)
}

fn pem(label: &str, der: &[u8]) -> String {
    let text = STANDARD.encode(der);
    format!("-----BEGIN {label}-----\n{text}\n-----END {label}-----\n")
}

#[tokio::test]
async fn mail_is_delivered_to_aiosmtpd_over_starttls_and_its_error_replies_are_classified() {
    let here = tempfile::tempdir().unwrap();
    let succeeds = |program: &str, arguments: &[&str]| {
        let output = Command::new(program).args(arguments).current_dir(here.path()).output();
        output.is_ok_and(|output| output.status.success())
    };
    assert!(succeeds("python3", &["-m", "venv", "venv"]), "install python3 with venv");
    let python = here.path().join("venv/bin/python");
    let python = python.to_str().unwrap();
    let install = ["-m", "pip", "install", "--quiet", "--retries=0", "aiosmtpd>=1.4.6,<2"];
    assert!(succeeds(python, &install), "pip cannot install aiosmtpd");
    let CertifiedKey { cert, signing_key } =
        generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let ca_file = here.path().join("ca.pem");
    let key_file = here.path().join("key.pem");
    std::fs::write(&ca_file, pem("CERTIFICATE", cert.der())).unwrap();
    std::fs::write(&key_file, pem("PRIVATE KEY", &signing_key.serialize_der())).unwrap();
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tools/aiosmtpd_server.py");
    // The server exits when its standard input is closed, even if this test fails.
    let mut server = Command::new(python)
        .arg(script)
        .args([&ca_file, &key_file])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(server.stdout.take().unwrap()).lines().map_while(Result::ok);
    let port = lines.next().expect("its port").parse().unwrap();

    let mut options = MailOptions {
        transport: MailTransport::Smtp,
        from: "\u{c0c1}\u{c810} <no-reply@shop.example>".parse().unwrap(),
        smtp: SmtpOptions {
            host: "localhost".to_owned(),
            port,
            ca_file: ca_file.to_str().unwrap().to_owned(),
            timeout: LONG,
            ..SmtpOptions::default()
        },
        ..MailOptions::default()
    };
    log_in(&mut options, here.path(), "wrong");
    let error = mailer(&options).send(EFFECT, &letter()).await.unwrap_err();
    assert_eq!(facts(&error), ("smtp_login", false, Cause::Setup));
    log_in(&mut options, here.path(), "secret word");
    let korean = code_to("ann", Language::Korean);
    let sending = mailer(&options);
    for _ in 0..2 {
        sending.send(EFFECT, &korean).await.unwrap();
        let mail = lines.next().expect("a mail");
        let mail: serde_json::Value = serde_json::from_str(&mail).unwrap();
        assert_eq!(mail["from"], "no-reply@shop.example");
        assert_eq!(mail["to"], serde_json::json!(["ann@example.org"]));
        assert_eq!((&mail["user"], &mail["tls"]), (&"shop@shop.example".into(), &true.into()));
        let content = mail["content"].as_str().unwrap();
        assert!(content.contains(&format!("Message-ID: <{EFFECT}@shop.example>")), "{content}");
    }
    let to = |user: &str| code_to(user, Language::English);
    for (user, expected, is_held) in [
        ("unverified", ("smtp_account", false, Cause::Setup), true),
        ("denied", ("smtp_account", false, Cause::Setup), true),
        ("quota", ("smtp_quota", false, Cause::Setup), true),
        ("relay", ("smtp_quota", false, Cause::Setup), true),
        ("busy", ("smtp_busy", false, Cause::Server), false),
        ("unknown", ("smtp_refused", true, Cause::Mail), false),
        ("large", ("smtp_refused", true, Cause::Mail), false),
    ] {
        let sending = mailer(&options);
        let began = Instant::now();
        // These errors could concern a single mail, so the breaker opens only if they persist.
        let may_wait = matches!(user, "unverified" | "denied");
        loop {
            let error = sending.send(EFFECT, &to(user)).await.unwrap_err();
            assert_eq!(facts(&error), expected, "{user}");
            if (sending.breaker().state == BreakerState::Open) == is_held {
                break;
            }
            assert!(may_wait && began.elapsed() < LONG, "{user}");
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
    }
    // The reply to the content takes 3 s.
    options.smtp.timeout = Duration::from_secs(2);
    mailer(&options).send(EFFECT, &to("slow")).await.unwrap();
    drop(server.stdin.take());
    server.wait().unwrap();
    assert_eq!(lines.count(), 1, "only the slow mail has arrived, and only once");
}
