//! The sender address and name that the shop's mails come from.

use std::fmt;
use std::str::FromStr;

use lettre::message::Mailbox;

use super::invalid::{InvalidText, invalid};

/// The default of `mail.from`.
const DEFAULT_SENDER: &str = "firstcome <no-reply@localhost>";

/// Who mail is from: an address, with or without a name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sender {
    text: String,
    pub(super) mailbox: Mailbox,
}

impl Sender {
    /// Returns the mailbox for the `From` header, with the shop's name unless the settings give a
    /// name.
    pub(super) fn mailbox_of(&self, shop_name: Option<&str>) -> Mailbox {
        let is_named = self.mailbox.name.is_some() && self.text != DEFAULT_SENDER;
        // Skip a shop name with control characters. The mail library, lettre, parses the `From` header
        // again, so a name that it cannot parse would make every mail fail.
        let name = shop_name.filter(|name| !is_named && !name.contains(char::is_control));
        let named =
            name.map(|name| Mailbox::new(Some(name.to_owned()), self.mailbox.email.clone()));
        let named = named.filter(|mailbox| mailbox.to_string().parse::<Mailbox>().is_ok());
        named.unwrap_or_else(|| self.mailbox.clone())
    }
}

impl FromStr for Sender {
    type Err = InvalidText;

    fn from_str(text: &str) -> Result<Self, InvalidText> {
        let mailbox = text.parse::<Mailbox>().ok();
        // Accept only an ASCII sender address. A server may refuse any other, and then every mail would
        // fail.
        let mailbox = mailbox.filter(|found| {
            let user = found.email.user();
            let domain = found.email.domain();
            user.is_ascii() && domain.is_ascii() && !text.contains(char::is_control)
        });
        let expected = "use for example Shop <no-reply@shop.example>, with an address in ASCII";
        let mailbox = mailbox.ok_or_else(|| invalid(text, expected))?;
        Ok(Self { text: text.to_owned(), mailbox })
    }
}

impl fmt::Display for Sender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Default for Sender {
    fn default() -> Self {
        DEFAULT_SENDER.parse().expect("a constant, and a test reads it")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sender_parses_only_if_it_is_one_valid_address_with_an_optional_display_name() {
        for text in [
            "firstcome <no-reply@localhost>",
            "no-reply@shop.example",
            "\"Shop, Inc.\" <a@b.example>",
            "\u{c0c1}\u{c810} <a@xn--3e0b707e.example>",
        ] {
            let sender: Sender = text.parse().expect(text);
            assert_eq!(sender.to_string(), text);
        }
        assert_eq!(Sender::default().mailbox.email.to_string(), "no-reply@localhost");
        for text in [
            "",
            "shop",
            "a@",
            "@b",
            "Shop <a@b.example",
            "a@b.example, c@d.example",
            "Shop <a@\u{d55c}\u{ad6d}.example>",
            "Shop\r\nBcc: x@y.example <a@b.example>",
        ] {
            assert!(text.parse::<Sender>().is_err(), "{text:?}");
        }
    }
}
