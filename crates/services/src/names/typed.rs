//! Parses a DNS name that an operator has typed or pasted.

use std::net::IpAddr;

use tokio_rustls::rustls::pki_types::DnsName;

const EXPECTED: &str = "must be one DNS name, such as shop.example";

/// Validates a DNS name that a user has typed, and returns it in lower-case ASCII.
///
/// The URL of a home page is accepted too, unless it has a port other than `own_port`. IP addresses
/// and wildcards are refused.
pub fn parse_name(text: &str, own_port: u16) -> Result<String, &'static str> {
    let text = text.trim().to_lowercase();
    let host =
        ["https://", "http://"].into_iter().find_map(|it| text.strip_prefix(it)).unwrap_or(&text);
    let host = host.trim_end_matches('/');
    let host = host.strip_suffix(&format!(":{own_port}")).unwrap_or(host);
    if host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok() {
        return Err("must be a DNS name, not an IP address");
    }
    if host.starts_with("*.") {
        return Err("must be one name: add each of them, because wildcards are not supported");
    }
    let name =
        idna::domain_to_ascii(host.strip_suffix('.').unwrap_or(host)).map_err(|_| EXPECTED)?;
    let is_valid = DnsName::try_from(name.as_str()).is_ok() && !name.ends_with('.');
    if is_valid { Ok(name) } else { Err(EXPECTED) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dns_names_are_normalized_and_other_input_is_rejected() {
        for typed in
            ["shop.example", " Shop.Example. ", "https://shop.example/", "HTTP://shop.example:443"]
        {
            assert_eq!(parse_name(typed, 443).as_deref(), Ok("shop.example"), "{typed}");
        }
        assert_eq!(parse_name("Bücher.example", 443).as_deref(), Ok("xn--bcher-kva.example"));
        let long = format!("{}.example", "a".repeat(64));
        for typed in [
            "",
            ".",
            "a..example",
            "shop.example..",
            "*.example",
            "203.0.113.1",
            "[::1]",
            "a b.example",
            "a.example,b.example",
            "shop.example/de",
            "shop.example:8443",
            "ann@shop.example",
            &long,
        ] {
            assert!(parse_name(typed, 443).is_err(), "{typed}");
        }
    }
}
