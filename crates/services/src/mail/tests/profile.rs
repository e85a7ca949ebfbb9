//! Tests how the shop's profile appears in mail headers, and the sending of a test mail.

use firstcome_domain::shop::Seller;

use super::*;
use firstcome_i18n::Locale;

async fn send_test(mailer: &Mailer, profile: &Profile) -> (Option<&'static str>, Option<String>) {
    let report = mailer.send_test("ann@example.org", Locale::ENGLISH, profile).await;
    (report.code, report.reply)
}

#[tokio::test]
async fn the_shop_profile_supplies_the_reply_to_address_and_the_default_sender_name() {
    for (from, name, expected) in [
        ("a@shop.example", "Lux", "Lux <a@shop.example>"),
        ("Desk <a@shop.example>", "Lux", "Desk <a@shop.example>"),
        (
            "a@shop.example",
            "L <e@x.example>, \"M",
            "=?utf-8?b?TCA8ZUB4LmV4YW1wbGU+LCAiTQ==?= <a@shop.example>",
        ),
        ("a@shop.example", "L\r\nBcc: e@x.example", "a@shop.example"),
    ] {
        let server = Server::start(Script::default()).await;
        let mailer = mailer(&MailOptions { from: from.parse().unwrap(), ..plain(&server) });
        let seller = Seller { email: Some("hello@shop.example".into()), ..Seller::default() };
        let profile = Profile { name: Some(name.into()), seller, ..Profile::default() };
        assert_eq!(send_test(&mailer, &profile).await, (None, Some("250 queued".to_owned())));
        assert_eq!(server.headers("From"), [expected]);
        assert_eq!(server.headers("Reply-To"), ["hello@shop.example"]);
        let mail = server.seen.lock().mails.concat();
        let (head, _) = mail.split_once("\r\n\r\n").unwrap();
        assert!(!head.contains("\nBcc"), "{head}");
    }
}

#[tokio::test]
async fn a_test_mail_reports_the_smtp_reply_and_bypasses_the_circuit_breaker() {
    const REPLY: &str = "554 5.7.1 Access denied";
    let server = Server::start(Script { replies: &[("MAIL", REPLY)], ..Script::default() }).await;
    let mailer = mailer(&plain(&server));
    let profile = Profile::default();
    assert_eq!(send_test(&mailer, &profile).await, (Some("smtp_account"), Some(REPLY.to_owned())));
    assert_eq!(mailer.breaker().failures, 0);

    mailer.send(EFFECT, &letter()).await.unwrap_err();
    server.follow(Script::default());
    assert_eq!(send_test(&mailer, &profile).await.0, None);
    assert_ne!(mailer.breaker().state, BreakerState::Closed);
}

#[tokio::test]
async fn mail_is_held_while_no_transport_is_configured() {
    let options = MailOptions { transport: "none".parse().unwrap(), ..MailOptions::default() };
    let mailer = mailer(&options);
    assert_eq!(mailer.capacity(), Capacity::Held);
    assert_eq!(send_test(&mailer, &Profile::default()).await, (Some("not_configured"), None));
}
