//! A test mail, with which staff check the settings and see how the shop's mails look.

use firstcome_domain::shop::Profile;
use firstcome_i18n::{Locale, text};

use super::block::Block;
use super::storefront::Page;
use super::{Email, Mailer, Storefront};

/// The most characters of the mail server's reply that a test report includes.
const REPLY_CHARS_MAX: usize = 500;

/// The result of sending a test mail. It does not implement `Debug`, because the server's reply may
/// contain the recipient's e-mail address.
pub struct TestReport {
    /// The error code that says why the test mail was not sent, or `None` if the mail was accepted.
    pub code: Option<&'static str>,
    /// The mail server's reply, or the error that prevented this node from contacting the server.
    pub reply: Option<String>,
}

impl Mailer {
    /// Sends a test mail to `to` over a new connection, and reports the result. It is sent even
    /// while the circuit breaker holds other mail back, and does not affect that breaker.
    pub async fn send_test(&self, to: &str, locale: Locale, profile: &Profile) -> TestReport {
        let shop = Storefront::new(self.configured(), profile);
        let name = shop.name.as_str();
        let mut body = vec![Block::Text(text!(locale, "mail-test-body", shop = name))];
        body.extend(shop.button(text!(locale, "mail-link-home", shop = name), Page::Home));
        let subject = text!(locale, "mail-test-subject", shop = name);
        self.report_on(&Email::new(to.to_owned(), locale, &shop, subject, body)).await
    }

    /// Sends a test copy of a message that staff wrote for buyers to the address `to`, and reports the
    /// result.
    pub async fn test_message(
        &self,
        to: &str,
        locale: Locale,
        profile: &Profile,
        (subject, text): (String, String),
    ) -> TestReport {
        let shop = Storefront::new(self.configured(), profile);
        let subject = text!(locale, "mailing-test-subject", subject = subject);
        self.report_on(&Email::new(to.to_owned(), locale, &shop, subject, vec![Block::Lines(text)]))
            .await
    }

    async fn report_on(&self, email: &Email) -> TestReport {
        let (code, reply) = match self.route().send_at_once(email).await {
            Ok(reply) => (None, reply),
            Err(error) => (Some(error.code), error.explanation()),
        };
        let printable = |c: char| if c.is_control() { ' ' } else { c };
        let reply = reply.map(|text| text.chars().take(REPLY_CHARS_MAX).map(printable).collect());
        TestReport { code, reply }
    }
}
