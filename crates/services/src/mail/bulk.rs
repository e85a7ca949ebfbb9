//! The settings of bulk mail: a separate sender, and extra headers.

use std::fmt;
use std::str::FromStr;

use super::invalid::{InvalidText, invalid};
use super::sender::Sender;

const HEADERS_MAX: usize = 10;
/// The maximum length of an extra header's line. RFC 5321 allows 998 characters.
const LINE_BYTES_MAX: usize = 900;
/// The headers that the shop writes itself, or that add recipients.
const RESERVED: [&str; 10] = [
    "from",
    "sender",
    "to",
    "cc",
    "bcc",
    "reply-to",
    "subject",
    "date",
    "message-id",
    "mime-version",
];

/// The sender of bulk mail; `None` to use the sender of all other mail.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BulkSender(pub(super) Option<Sender>);

impl FromStr for BulkSender {
    type Err = InvalidText;

    fn from_str(text: &str) -> Result<Self, InvalidText> {
        Ok(Self((!text.is_empty()).then(|| text.parse()).transpose()?))
    }
}

impl fmt::Display for BulkSender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.as_ref().map_or(Ok(()), |sender| sender.fmt(f))
    }
}

/// Extra headers of bulk mail, written as one `Name: value` on each line.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BulkHeaders(pub(super) Vec<(String, String)>);

impl FromStr for BulkHeaders {
    type Err = InvalidText;

    fn from_str(text: &str) -> Result<Self, InvalidText> {
        let mut headers: Vec<(String, String)> = Vec::new();
        for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let is_plain = line.len() <= LINE_BYTES_MAX
                && line.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
            let is_name = |name: &str| {
                (1..=70).contains(&name.len())
                    && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            };
            let header = line.split_once(':').map(|(name, value)| (name, value.trim()));
            let header =
                header.filter(|(name, value)| is_plain && is_name(name) && !value.is_empty());
            let expected = "use Name: value, in at most 900 ASCII characters";
            let (name, value) = header.ok_or_else(|| invalid(line, expected))?;
            let lower = name.to_ascii_lowercase();
            if RESERVED.contains(&&*lower) || lower.starts_with("content-") {
                return Err(invalid(line, "the shop writes this header itself"));
            }
            if headers.len() == HEADERS_MAX
                || headers.iter().any(|it| it.0.eq_ignore_ascii_case(name))
            {
                return Err(invalid(line, "use at most 10 headers, and each name once"));
            }
            headers.push((name.to_owned(), value.to_owned()));
        }
        Ok(Self(headers))
    }
}

impl fmt::Display for BulkHeaders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<_> = self.0.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        f.write_str(&lines.join("\n"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn custom_headers_must_be_well_formed_and_cannot_override_built_in_ones() {
        let text =
            "X-PM-Message-Stream: broadcast\nList-Unsubscribe: <https://a.example>, <mailto:a@b>";
        assert_eq!(format!("\r\n{text}\r\n").parse::<BulkHeaders>().unwrap().to_string(), text);
        let long = format!("A: {}", "b".repeat(900));
        for text in [
            "A",
            "A:",
            ": b",
            "A b: c",
            "A: b\rc",
            "A: \u{e9}",
            "BCC: a@b",
            "Content-Type: a",
            "A: b\na: c",
            &long,
        ] {
            assert!(text.parse::<BulkHeaders>().is_err(), "{text:?}");
        }
    }
}
