//! Tests sending mail to files, and to real SMTP servers on loopback, most of which misbehave.

mod addresses;
mod profile;
mod server;

use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use firstcome_domain::shop::Profile;
use rcgen::{CertifiedKey, generate_simple_self_signed};

use self::server::{AfterData, Greeting, Script, Server, pem};
use super::*;
use firstcome_domain::value::Language;

const EFFECT: &str = "eff_0651DA7N9WHKH8KRPKGSAMDZ35";
const CODE: &str = "012345";
/// A timeout that a test is not meant to reach.
const LONG: Duration = Duration::from_secs(30);
/// A timeout for a server that never answers.
const SHORT: Duration = Duration::from_millis(300);

fn letter() -> Email {
    code_to("ann@example.org", CODE)
}

fn code_to(recipient: &str, code: &str) -> Email {
    let template = Template::SignUpCode { code: code.to_owned() };
    let letter = Letter { recipient: recipient.to_owned(), language: Language::English, template };
    letter.render(&Storefront::new(&MailOptions::default(), &Profile::default()))
}

/// Returns the options for sending to `server` without encryption.
fn plain(server: &Server) -> MailOptions {
    MailOptions {
        transport: MailTransport::Smtp,
        from: "Shop <no-reply@shop.example>".parse().unwrap(),
        smtp: SmtpOptions {
            host: "127.0.0.1".to_owned(),
            port: server.port.into(),
            tls: SmtpTls::None,
            timeout: LONG,
            ..SmtpOptions::default()
        },
        ..MailOptions::default()
    }
}

/// Returns the options for sending to `server` over TLS, trusting its certificate for `localhost`.
fn encrypted(server: &Server, tls: SmtpTls, dir: &Path) -> MailOptions {
    let ca_file = dir.join("ca.pem");
    std::fs::write(&ca_file, &server.certificate).unwrap();
    let mut options = plain(server);
    options.smtp.host = "localhost".to_owned();
    options.smtp.tls = tls;
    options.smtp.ca_file = ca_file.to_str().unwrap().to_owned();
    options
}

fn log_in(options: &mut MailOptions, dir: &Path, password: &str) {
    let file = dir.join("password");
    std::fs::write(&file, format!("{password}\n")).unwrap();
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
    options.smtp.user = "shop@shop.example".to_owned();
    options.smtp.password_file = file.to_str().unwrap().to_owned();
}

fn mailer(options: &MailOptions) -> Mailer {
    Mailer::new(options, Path::new("")).unwrap()
}

/// Returns the error of one attempt to send, and checks that it reveals nothing of the mail.
async fn error_of(options: &MailOptions) -> MailError {
    let mailer = mailer(options);
    let letter = letter();
    let sent = tokio::time::timeout(LONG, mailer.send(EFFECT, &letter)).await;
    let error = sent.expect("an end").unwrap_err();
    for printed in [error.to_string(), format!("{error:?}")] {
        assert!(!printed.contains("ann") && !printed.contains(CODE), "{printed}");
    }
    error
}

/// Returns an error's code, whether it is permanent, and its cause.
fn facts(error: &MailError) -> (&'static str, bool, Cause) {
    (error.code, error.permanent, error.cause)
}

#[tokio::test]
async fn a_mail_is_sent_with_the_expected_smtp_commands_and_auto_generated_headers() {
    let server = Server::start(Script::default()).await;
    mailer(&plain(&server)).send(EFFECT, &letter()).await.unwrap();
    let commands = server.seen.lock().commands.clone();
    let wanted = [
        "EHLO shop.example",
        "MAIL FROM:<no-reply@shop.example>",
        "RCPT TO:<ann@example.org>",
        "DATA",
    ];
    assert_eq!(commands, wanted);
    assert_eq!(server.headers("From"), ["Shop <no-reply@shop.example>"]);
    assert_eq!(server.headers("To"), ["ann@example.org"]);
    assert_eq!(server.headers("Auto-Submitted"), ["auto-generated"]);
    assert_eq!(server.headers("Message-ID"), [format!("<{EFFECT}@shop.example>")]);
    assert_eq!(server.headers("Date").len(), 1);
    let content_type = server.headers("Content-Type").concat();
    assert!(content_type.starts_with("multipart/alternative"), "{content_type}");
    let mail = server.seen.lock().mails.concat();
    assert!(mail.contains(CODE) && mail.contains("text/html") && mail.is_ascii(), "{mail}");
}

#[tokio::test]
async fn a_line_with_one_dot_does_not_end_the_mail() {
    let server = Server::start(Script::default()).await;
    let letter = code_to("ann@example.org", ".");
    mailer(&plain(&server)).send(EFFECT, &letter).await.unwrap();
    let mail = server.seen.lock().mails.concat();
    assert!(mail.contains("\r\n..\r\n") && mail.contains("text/html"), "{mail}");
}

#[tokio::test]
async fn one_smtp_connection_is_reused_for_several_mails() {
    let server = Server::start(Script::default()).await;
    let mailer = mailer(&plain(&server));
    for _ in 0..3 {
        mailer.send(EFFECT, &letter()).await.unwrap();
    }
    assert_eq!(server.seen.lock().connections, 1);
    assert_eq!(server.seen.lock().mails.len(), 3);
}

/// A pool that reused a connection after a timeout would read the late reply to one mail as the
/// reply to the next.
#[tokio::test]
async fn a_connection_that_timed_out_is_not_used_again() {
    let script = Script { after_data: AfterData::Hangs, ..Script::default() };
    let server = Server::start(script).await;
    let mut options = plain(&server);
    options.smtp.data_timeout = SHORT;
    let mailer = mailer(&options);
    let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
    assert_eq!(facts(&error), ("smtp_unconfirmed", false, Cause::Server));
    server.follow(Script::default());
    let deadline = Instant::now() + LONG;
    // Retry, because on a loaded machine even a healthy send can exceed the short timeout.
    while mailer.send(EFFECT, &letter()).await.is_err() {
        assert!(Instant::now() < deadline, "no new connection is made");
    }
    assert!(server.seen.lock().connections >= 2);
}

#[tokio::test]
async fn sending_times_out_if_the_smtp_server_never_sends_a_greeting() {
    let server = Server::start(Script { greeting: Greeting::Silence, ..Script::default() }).await;
    let mut options = plain(&server);
    options.smtp.timeout = SHORT;
    assert_eq!(facts(&error_of(&options).await), ("smtp_timeout", false, Cause::Server));
}

#[tokio::test]
async fn a_connection_that_reaches_the_servers_mail_limit_is_replaced_at_once() {
    let server = Server::start(Script { mails_max: Some(1), ..Script::default() }).await;
    let mailer = mailer(&plain(&server));
    for _ in 0..3 {
        mailer.send(EFFECT, &letter()).await.unwrap();
    }
    assert_eq!(server.seen.lock().connections, 3);
    assert_eq!(mailer.capacity(), Capacity::Connections(64));
}

#[tokio::test(start_paused = true)]
async fn after_repeated_send_failures_the_circuit_breaker_still_allows_a_retry_within_30_seconds() {
    let here = tempfile::tempdir().unwrap();
    std::fs::write(here.path().join("mail"), "not a folder").unwrap();
    let mailer = Mailer::new(&MailOptions::default(), here.path()).unwrap();
    for _ in 0..20 {
        assert_eq!(mailer.send(EFFECT, &letter()).await.unwrap_err().code, "disk");
        let pause = mailer.breaker().retry_in.unwrap_or_default();
        assert!(pause + SmtpOptions::default().timeout < Duration::from_secs(30), "{pause:?}");
        tokio::time::advance(pause).await;
    }
    assert_eq!(mailer.capacity(), Capacity::Probe);
}

#[tokio::test]
async fn a_5xx_reply_to_a_recipient_is_a_permanent_error_and_a_4xx_reply_is_temporary() {
    for (reply, expected) in [
        ("550 5.1.1 <ann@example.org>: unknown", ("smtp_refused", true, Cause::Mail)),
        ("450 4.2.1 <ann@example.org>: later", ("smtp_temporary", false, Cause::Mail)),
        ("421 4.7.0 ann@example.org", ("smtp_busy", false, Cause::Server)),
    ] {
        let replies: &'static _ = Box::leak(Box::new([("RCPT", reply)]));
        let server = Server::start(Script { replies, ..Script::default() }).await;
        let error = error_of(&plain(&server)).await;
        assert_eq!(facts(&error), expected, "{reply}");
        assert!(error.to_string().ends_with(&reply[..3]), "{error}");
        assert!(server.seen.lock().mails.is_empty());
    }
}

#[tokio::test]
async fn refused_recipients_do_not_open_the_breaker() {
    let replies = &[("RCPT", "550 unknown")];
    let server = Server::start(Script { replies, ..Script::default() }).await;
    let mailer = mailer(&plain(&server));
    for _ in 0..10 {
        let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
        assert_eq!(error.code, "smtp_refused");
    }
    assert_eq!(mailer.breaker().state, BreakerState::Closed);
    assert_eq!(mailer.breaker().failures, 0);
}

/// Gmail replies with 550 when the daily sending quota is exhausted.
#[tokio::test]
async fn a_550_reply_about_the_daily_sending_limit_is_a_temporary_quota_error() {
    let replies =
        &[("RCPT", "550-5.4.5 Daily user sending limit exceeded.\r\n550 5.4.5 See help.")];
    let server = Server::start(Script { replies, ..Script::default() }).await;
    let error = error_of(&plain(&server)).await;
    assert_eq!(facts(&error), ("smtp_quota", false, Cause::Setup));
}

#[tokio::test]
async fn a_retried_mail_keeps_its_message_id() {
    let script = Script { after_data: AfterData::Drops, ..Script::default() };
    let server = Server::start(script).await;
    let mailer = mailer(&plain(&server));
    let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
    assert_eq!(facts(&error), ("smtp_unconfirmed", false, Cause::Server));
    server.follow(Script::default());
    mailer.send(EFFECT, &letter()).await.unwrap();
    mailer.send("eff_2", &letter()).await.unwrap();
    let id = |effect: &str| format!("<{effect}@shop.example>");
    assert_eq!(server.headers("Message-ID"), [id(EFFECT), id(EFFECT), id("eff_2")]);
}

#[tokio::test]
async fn the_circuit_breaker_opens_while_the_smtp_server_is_down_and_closes_when_it_recovers() {
    let away = Script { greeting: Greeting::Away, ..Script::default() };
    let server = Server::start(away).await;
    let mut mailer = mailer(&plain(&server));
    mailer.breaker = Mutex::new(Breaker::pausing(Duration::from_millis(20)));
    let mut errors = 0;
    let open = loop {
        let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
        if error.code == "breaker_open" {
            break error;
        }
        errors += 1;
    };
    assert!(errors >= 3, "after {errors} errors");
    assert!(open.retry_in.is_some() && !open.permanent && open.cause == Cause::Server);
    assert_eq!(mailer.breaker().state, BreakerState::Open);
    assert!(mailer.breaker().retry_in.is_some());

    server.follow(Script::default());
    let deadline = Instant::now() + LONG;
    while mailer.send(EFFECT, &letter()).await.is_err() {
        assert!(Instant::now() < deadline, "it stays open");
        tokio::task::yield_now().await;
    }
    let closed = BreakerView { state: BreakerState::Closed, failures: 0, retry_in: None };
    assert_eq!(mailer.breaker(), closed);
}

#[tokio::test]
async fn sending_fails_without_connecting_to_the_smtp_server_while_the_circuit_breaker_is_open() {
    let server = Server::start(Script { greeting: Greeting::Busy, ..Script::default() }).await;
    let mailer = mailer(&plain(&server));
    for _ in 0..3 {
        let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
        assert_eq!(facts(&error), ("smtp_busy", false, Cause::Server));
    }
    let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
    assert_eq!(error.code, "breaker_open");
    assert!(error.retry_in.is_some_and(|retry_in| !retry_in.is_zero()), "{error:?}");
    assert_eq!(server.seen.lock().connections, 3);
}

#[tokio::test]
async fn a_canceled_probe_does_not_leave_the_breaker_half_open() {
    let away = Script { greeting: Greeting::Away, ..Script::default() };
    let server = Server::start(away).await;
    let mut mailer = mailer(&plain(&server));
    mailer.breaker = Mutex::new(Breaker::pausing(Duration::ZERO));
    for _ in 0..3 {
        assert!(mailer.send(EFFECT, &letter()).await.is_err());
    }
    server.follow(Script { greeting: Greeting::Silence, ..Script::default() });
    let letter = letter();
    let mut probe = Box::pin(mailer.send(EFFECT, &letter));
    assert!(futures_util::poll!(&mut probe).is_pending());
    assert_eq!(mailer.breaker().state, BreakerState::HalfOpen);
    drop(probe);
    assert_eq!(mailer.breaker().state, BreakerState::Open);
}

#[tokio::test]
async fn a_refused_connection_is_reported_as_a_temporary_smtp_unreachable_error() {
    let server = Server::start(Script::default()).await;
    let mut options = plain(&server);
    // Nothing listens on port 1.
    options.smtp.port = 1;
    let error = error_of(&options).await;
    assert_eq!(facts(&error), ("smtp_unreachable", false, Cause::Server));
    assert!(error.to_string().contains("refused"), "{error}");
}

#[tokio::test]
async fn in_starttls_mode_no_password_or_mail_is_sent_to_a_server_that_does_not_offer_starttls() {
    let here = tempfile::tempdir().unwrap();
    let server = Server::start(Script { extensions: &["AUTH PLAIN"], ..Script::default() }).await;
    let mut options = encrypted(&server, SmtpTls::StartTls, here.path());
    log_in(&mut options, here.path(), "secret word");
    let error = error_of(&options).await;
    assert_eq!(facts(&error), ("smtp_no_starttls", false, Cause::Setup));
    // Neither the password nor the mail went over the wire.
    assert_eq!(server.seen.lock().commands, ["EHLO shop.example", "QUIT"]);
}

#[tokio::test]
async fn smtp_login_and_sending_succeed_over_both_starttls_and_implicit_tls() {
    let here = tempfile::tempdir().unwrap();
    for (tls, before) in [(SmtpTls::StartTls, 2), (SmtpTls::Implicit, 0)] {
        let script = Script { extensions: &["STARTTLS", "AUTH PLAIN"], ..Script::default() };
        let server = match tls {
            SmtpTls::Implicit => Server::start_implicit(script).await,
            _ => Server::start(script).await,
        };
        let mut options = encrypted(&server, tls, here.path());
        log_in(&mut options, here.path(), "secret word");
        mailer(&options).send(EFFECT, &letter()).await.unwrap();
        let commands = server.seen.lock().commands.split_off(before);
        let verbs: Vec<_> = commands.iter().filter_map(|line| line.split(' ').next()).collect();
        assert_eq!(verbs, ["EHLO", "AUTH", "MAIL", "RCPT", "DATA"], "{tls}");
    }
}

#[tokio::test]
async fn an_smtp_server_certificate_that_is_untrusted_or_for_another_hostname_is_refused() {
    let here = tempfile::tempdir().unwrap();
    for tls in [SmtpTls::StartTls, SmtpTls::Implicit] {
        let script = Script { extensions: &["STARTTLS"], ..Script::default() };
        let start = || async {
            match tls {
                SmtpTls::Implicit => Server::start_implicit(script).await,
                _ => Server::start(script).await,
            }
        };
        let server = start().await;
        let other = start().await;
        let mut untrusted = encrypted(&other, tls, here.path());
        untrusted.smtp.port = server.port.into();
        let error = error_of(&untrusted).await;
        assert_eq!(facts(&error), ("smtp_tls", false, Cause::Setup), "{tls}: {error}");

        let mut misnamed = encrypted(&server, tls, here.path());
        misnamed.smtp.host = "127.0.0.1".to_owned();
        let error = error_of(&misnamed).await;
        assert_eq!(facts(&error), ("smtp_tls", false, Cause::Setup), "{tls}: {error}");
        assert!(!server.seen.lock().commands.iter().any(|line| line.starts_with("MAIL")));
    }
}

#[tokio::test]
async fn a_wrong_password_opens_the_breaker_at_once() {
    let here = tempfile::tempdir().unwrap();
    let script = Script {
        extensions: &["AUTH PLAIN"],
        replies: &[("AUTH", "535 5.7.8 shop@shop.example: wrong")],
        ..Script::default()
    };
    let server = Server::start(script).await;
    let mut options = plain(&server);
    log_in(&mut options, here.path(), "wrong");
    let mailer = mailer(&options);
    let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
    assert_eq!(facts(&error), ("smtp_login", false, Cause::Setup));
    assert_eq!(mailer.send(EFFECT, &letter()).await.unwrap_err().code, "breaker_open");
    server.follow(Script::default());
    // The server now offers no authentication at all.
    assert_eq!(facts(&error_of(&options).await), ("smtp_login", false, Cause::Setup));
}

#[tokio::test]
async fn a_non_ascii_domain_is_sent_as_punycode_and_a_non_ascii_local_part_requires_smtputf8() {
    let server = Server::start(Script::default()).await;
    let strict = mailer(&plain(&server));
    let to = |recipient: &str| code_to(recipient, CODE);
    strict.send(EFFECT, &to("ann@\u{d55c}\u{ad6d}.example")).await.unwrap();
    assert!(server.seen.lock().commands.contains(&"RCPT TO:<ann@xn--3e0b707e.example>".to_owned()));
    let error = strict.send(EFFECT, &to("\u{c564}@example.org")).await.unwrap_err();
    assert_eq!(facts(&error), ("smtp_ascii_only", true, Cause::Mail));

    let script = Script { extensions: &["SMTPUTF8", "8BITMIME"], ..Script::default() };
    let modern = Server::start(script).await;
    mailer(&plain(&modern)).send(EFFECT, &to("\u{c564}@example.org")).await.unwrap();
    let commands = modern.seen.lock().commands.join("\n");
    assert!(commands.contains("SMTPUTF8") && commands.contains("RCPT TO:<\u{c564}@example.org>"));
}

#[tokio::test]
async fn a_recipient_address_that_would_inject_smtp_commands_or_headers_is_rejected() {
    let server = Server::start(Script::default()).await;
    let mailer = mailer(&plain(&server));
    for recipient in [
        "",
        "ann",
        "a b@example.org",
        "ann@example.org\r\nRCPT TO:<eve@example.org>",
        "ann@example.org>\r\nDATA",
        "ann@example.org, eve@example.org",
        "\"a\r\nBcc: eve@example.org\"@example.org",
        "ann@exa mple.org",
        "ann@example.org\0",
    ] {
        let letter = code_to(recipient, CODE);
        let error = mailer.send(EFFECT, &letter).await.unwrap_err();
        assert_eq!(facts(&error), ("recipient_invalid", true, Cause::Mail), "{recipient:?}");
    }
    for effect in ["", "..", "../x", "a b", "a>\r\nBcc: x"] {
        let error = mailer.send(effect, &letter()).await.unwrap_err();
        assert_eq!(error.code, "effect_invalid", "{effect:?}");
    }
    assert_eq!(server.seen.lock().connections, 0);
}

#[tokio::test]
async fn each_mail_is_written_to_its_own_file_and_a_resend_overwrites_it() {
    let here = tempfile::tempdir().unwrap();
    let mailer = Mailer::new(&MailOptions::default(), here.path()).unwrap();
    mailer.send(EFFECT, &letter()).await.unwrap();
    mailer.send(EFFECT, &letter()).await.unwrap();
    mailer.send("eff_2", &letter()).await.unwrap();

    let folder = here.path().join("mail");
    let mode = |path: &Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
    let mut names: Vec<_> = std::fs::read_dir(&folder)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    let wanted = [format!("{EFFECT}.eml"), "eff_2.eml".to_owned()];
    assert_eq!(names, wanted);
    let file = folder.join(format!("{EFFECT}.eml"));
    assert_eq!((mode(&folder), mode(&file)), (0o700, 0o600));
    let mail = std::fs::read_to_string(file).unwrap();
    assert!(mail.contains(&format!("\r\nMessage-ID: <{EFFECT}@localhost>\r\n")), "{mail}");
    assert!(mail.contains("\r\nTo: ann@example.org\r\n") && mail.contains(CODE), "{mail}");
}

#[tokio::test]
async fn a_failure_to_write_the_mail_file_is_a_temporary_disk_error() {
    let here = tempfile::tempdir().unwrap();
    std::fs::write(here.path().join("mail"), "not a folder").unwrap();
    let mailer = Mailer::new(&MailOptions::default(), here.path()).unwrap();
    let error = mailer.send(EFFECT, &letter()).await.unwrap_err();
    assert_eq!(facts(&error), ("disk", false, Cause::Server));
    assert_eq!(mailer.breaker().failures, 1);
}

#[test]
fn an_unusable_ca_or_password_file_is_reported_at_startup() {
    let here = tempfile::tempdir().unwrap();
    let mut options = MailOptions {
        transport: MailTransport::Smtp,
        smtp: SmtpOptions { host: "mail.example".to_owned(), ..SmtpOptions::default() },
        ..MailOptions::default()
    };
    let message =
        |options: &MailOptions| Mailer::new(options, Path::new("")).unwrap_err().to_string();
    let missing = here.path().join("missing").to_str().unwrap().to_owned();
    options.smtp.ca_file.clone_from(&missing);
    assert!(message(&options).contains("mail.smtp.ca_file: cannot read"), "{}", message(&options));
    let empty = here.path().join("empty");
    std::fs::write(&empty, "").unwrap();
    options.smtp.ca_file = empty.to_str().unwrap().to_owned();
    assert!(message(&options).contains("no certificates"), "{}", message(&options));

    let CertifiedKey { cert, .. } = generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    std::fs::write(&empty, pem("CERTIFICATE", cert.der())).unwrap();
    mailer(&options);
    log_in(&mut options, here.path(), "");
    assert!(message(&options).contains("must hold the password"), "{}", message(&options));
    let file = here.path().join("password");
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o644)).unwrap();
    assert!(message(&options).contains("mail.smtp.password_file"), "{}", message(&options));
    options.smtp.password_file = missing;
    assert!(message(&options).contains("mail.smtp.password_file"), "{}", message(&options));
}

#[tokio::test]
async fn an_smtp_reply_with_a_code_but_no_text_is_accepted() {
    let replies = &[("MAIL", "250"), ("RCPT", "250")];
    let server =
        Server::start(Script { replies, after_data: AfterData::Says("250"), ..Script::default() })
            .await;
    mailer(&plain(&server)).send(EFFECT, &letter()).await.unwrap();
}

#[tokio::test]
async fn all_sending_pauses_if_the_senders_mailbox_is_full_or_the_smtp_status_is_unexpected() {
    let full = "554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException.MapiExceptionShutoffQuotaExceeded";
    for reply in [full, "354 go on"] {
        let server =
            Server::start(Script { after_data: AfterData::Says(reply), ..Script::default() }).await;
        assert!(error_of(&plain(&server)).await.is_hold(), "{reply}");
    }
}

#[test]
fn an_smtp_reply_about_too_many_logins_is_classified_as_overload() {
    assert!(reply::classify(reply::Step::Login, 454, "4.7.0 Too many login attempts").is_overload);
}
