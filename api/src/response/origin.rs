//! Parses one entry of the `cors.origins` setting, and matches request origins against it.

use std::str::FromStr;

/// Standard URL schemes that cannot be the origin of a cross-origin request. Any other scheme is
/// accepted in an allowed origin, because it may be an app's custom scheme.
const NOT_OF_APPS: [&str; 14] = [
    "about",
    "blob",
    "data",
    "file",
    "ftp",
    "ftps",
    "gopher",
    "javascript",
    "mailto",
    "sftp",
    "ssh",
    "tcp",
    "ws",
    "wss",
];

/// An origin such as `https://shop.example` or `capacitor://localhost`. One label of its name may be `*`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct OriginPattern(String);

/// The error for a text that is not a valid web origin.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{text:?} is not an origin: {why}")]
pub struct InvalidOrigin {
    text: String,
    why: &'static str,
}

const WRONG_FORM: &str = "use https://, http:// or an app's own scheme, and a host in lower case, \
    with a port if needed and nothing behind it, such as https://shop.example";

impl FromStr for OriginPattern {
    type Err = InvalidOrigin;

    fn from_str(text: &str) -> Result<Self, InvalidOrigin> {
        let invalid = || InvalidOrigin { text: text.to_owned(), why: WRONG_FORM };
        let uri: http::Uri = text.parse().map_err(|_| invalid())?;
        let scheme = uri.scheme_str().ok_or_else(invalid)?;
        let authority = uri.authority().ok_or_else(invalid)?;
        // Browsers send `Origin` in lower case, without a user name or a path, so refuse a pattern in
        // any other form.
        let is_bare = text.ends_with(authority.as_str()) && !authority.as_str().contains('@');
        if !is_bare || text.to_ascii_lowercase() != text {
            return Err(invalid());
        }
        if !scheme.starts_with(|first: char| first.is_ascii_lowercase())
            || NOT_OF_APPS.contains(&scheme)
        {
            return Err(invalid());
        }
        if let Some(why) = find_defect(text, scheme, authority.host()) {
            return Err(InvalidOrigin { text: text.to_owned(), why });
        }
        Ok(Self(text.to_owned()))
    }
}

/// Returns the reason why no browser's `Origin` header can ever match the pattern `text`, or `None` if
/// one can. `scheme` and `host` are those of `text`.
fn find_defect(text: &str, scheme: &str, host: &str) -> Option<&'static str> {
    let after_host = text.strip_prefix(&format!("{scheme}://{host}")).unwrap_or(text);
    if !after_host.is_empty() {
        let port = after_host.strip_prefix(':').and_then(|digits| digits.parse::<u16>().ok());
        let Some(port) = port.filter(|port| format!(":{port}") == after_host) else {
            return Some("only a port may follow the host, as a number");
        };
        if matches!((scheme, port), ("https", 443) | ("http", 80)) {
            return Some("browsers leave the default port out");
        }
    }
    if host.starts_with('[') {
        let address = host.trim_matches(['[', ']']).parse::<std::net::Ipv6Addr>();
        let is_shortest = address.is_ok_and(|address| format!("[{address}]") == host);
        return if is_shortest {
            None
        } else {
            Some("browsers send an IPv6 address in its shortest form")
        };
    }
    let labels: Vec<&str> = host.trim_end_matches('.').split('.').collect();
    let Some(wildcard) = labels.iter().position(|label| *label == "*") else {
        return if labels.iter().all(|label| is_label(label)) { None } else { Some(NO_NAME) };
    };
    let before = &labels[..wildcard];
    let after = &labels[wildcard + 1..];
    if !before.iter().chain(after).all(|label| is_label(label)) {
        return Some(NO_NAME);
    }
    let is_domain =
        after.len() >= 2 && after.last().is_some_and(|last| last.parse::<u8>().is_err());
    if !is_domain && after != ["localhost"] {
        return Some("a * must come before your own domain, as in https://*.shop.example");
    }
    None
}

const NO_NAME: &str = "its host is not a name, in which at most one whole label is *";

fn is_label(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

impl OriginPattern {
    pub(super) fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns whether the value of an `Origin` header matches this pattern.
    pub(super) fn matches(&self, origin: &str) -> bool {
        if origin == self.0 {
            return true;
        }
        let Some((before, after)) = self.0.split_once('*') else {
            return false;
        };
        origin.strip_prefix(before).and_then(|rest| rest.strip_suffix(after)).is_some_and(is_label)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pattern(text: &str) -> OriginPattern {
        text.parse().unwrap()
    }

    #[test]
    fn origin_patterns_accept_custom_app_schemes_such_as_capacitor() {
        for origin in
            ["capacitor://localhost", "tauri://localhost", "ionic://app.shop.example:8100"]
        {
            assert!(pattern(origin).matches(origin), "{origin}");
        }
        for wrong in [
            "null",
            "file://",
            "file://host",
            "ws://shop.example",
            "capacitor://localhost/",
            "app://*",
            "App://localhost",
            "://localhost",
        ] {
            assert!(wrong.parse::<OriginPattern>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_wildcard_in_an_origin_pattern_matches_exactly_one_dns_label() {
        let previews = pattern("https://*.shop.example");
        assert!(previews.matches("https://pr-12.shop.example"));
        for other in [
            "https://shop.example",
            "https://.shop.example",
            "https://a.b.shop.example",
            "https://evilshop.example",
            "https://a.shop.example.evil.example",
            "https://a.shop.example:8443",
            "https://evil.example/.shop.example",
            "http://a.shop.example",
        ] {
            assert!(!previews.matches(other), "{other}");
        }
        assert!(pattern("http://*.localhost:3000").matches("http://app.localhost:3000"));
        assert!(pattern("https://app.*.shop.example").matches("https://app.eu.shop.example"));
    }

    #[test]
    fn a_pattern_that_no_origin_can_match_is_refused() {
        for entry in [
            "https://*",
            "https://*.com",
            "https://shop.*",
            "https://*shop.example",
            "https://*.*.shop.example",
            "http://*.0.0.1",
            "https://shop.example:443",
            "http://shop.example:80",
            "http://localhost:*",
            "http://localhost:",
            "http://localhost:03000",
            "http://[0:0::1]",
            "https://shop.example/shop.example",
        ] {
            assert!(entry.parse::<OriginPattern>().is_err(), "{entry}");
        }
        for entry in ["http://[::1]:3000", "http://127.0.0.1:8000", "https://shop.example."] {
            assert!(pattern(entry).matches(entry), "{entry}");
        }
    }
}
