//! The address at which browsers reach the shop.

use std::fmt;
use std::str::FromStr;

use firstcome_domain::shop::row::URL_CHARS_MAX;
use http::Uri;

use super::address::{is_loopback, parse_host};

const EXPECTED: &str = "use an address such as https://shop.example, in ASCII";

/// The shop's URL: `https://HOST[:PORT]`, or `http://` for a host on this machine. A host without a
/// scheme means HTTPS.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShopUrl {
    /// Whether the URL's scheme is `https`.
    pub is_encrypted: bool,
    /// The host, in lower case. An IPv6 address keeps its brackets.
    pub host: String,
    /// The port in the URL, or else the scheme's default port.
    pub port: u16,
}

const fn usual_port(is_encrypted: bool) -> u16 {
    if is_encrypted { 443 } else { 80 }
}

impl FromStr for ShopUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.to_ascii_lowercase();
        let (is_encrypted, rest) = match text.split_once("://") {
            Some(("http", rest)) => (false, rest),
            Some(("https", rest)) => (true, rest),
            Some(_) => return Err(EXPECTED),
            None => (true, text.as_str()),
        };
        let authority = rest.trim_end_matches('/');
        if authority.contains(['/', '?', '#']) {
            return Err("the shop must be at the root of its host: leave out the path");
        }
        let uri: Uri = format!("https://{authority}").parse().map_err(|_| EXPECTED)?;
        let host = uri.host().ok_or(EXPECTED)?;
        parse_host(host.trim_matches(['[', ']'])).map_err(|_| EXPECTED)?;
        let port = match authority.strip_prefix(host).ok_or(EXPECTED)? {
            "" => Some(usual_port(is_encrypted)),
            rest => rest.strip_prefix(':').and_then(|port| port.parse().ok()),
        };
        let port = port.filter(|port| *port > 0).ok_or(EXPECTED)?;
        if !is_encrypted && !is_loopback(&format!("{host}:{port}")) {
            return Err("use https: logins need it everywhere but on this machine");
        }
        let url = Self { is_encrypted, host: host.to_owned(), port };
        if url.to_string().len() > URL_CHARS_MAX { Err("it is too long") } else { Ok(url) }
    }
}

impl fmt::Display for ShopUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", if self.is_encrypted { "https" } else { "http" }, self.host)?;
        if self.port == usual_port(self.is_encrypted) {
            Ok(())
        } else {
            write!(f, ":{}", self.port)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shop_url_must_have_no_path_and_use_https_unless_it_is_local() {
        for (typed, url) in [
            ("Shop.Example", "https://shop.example"),
            ("https://shop.example:443/", "https://shop.example"),
            ("https://shop.example:8443", "https://shop.example:8443"),
            ("http://localhost:7400", "http://localhost:7400"),
            ("http://[::1]", "http://[::1]"),
        ] {
            assert_eq!(typed.parse::<ShopUrl>().expect(typed).to_string(), url);
        }
        for typed in [
            "",
            "http://shop.example",
            "ftp://shop.example",
            "https://shop.example/shop",
            "https://ann@shop.example",
            "https://shop.example:0",
            "https://shop.example:70000",
            "https://shop.example;x",
            "https://shop.example {",
        ] {
            assert!(typed.parse::<ShopUrl>().is_err(), "{typed}");
        }
    }
}
