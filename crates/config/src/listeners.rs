//! Validates the network addresses in the settings: their format, and whether the REST API is exposed
//! without TLS.

use super::address::{has_port, invalid, is_loopback};
use super::settings::Settings;

/// Validates the network addresses, and returns the first wrong setting with the reason. For
/// example, an address must be `host:port`, and exposing REST without TLS needs `tls.insecure`.
pub(super) fn contradiction(settings: &Settings) -> Option<(&'static str, String)> {
    let nodes = settings.nodes.iter().flat_map(|node| [&node.api, &node.peer]);
    let mut addresses = nodes
        .map(|address| ("cluster.nodes", address.as_str()))
        .chain(settings.dial.values().map(|address| ("network.dial", address.as_str())))
        .chain([("node.listen.api", settings.api_listen())])
        .chain(settings.https_listen().map(|address| ("node.listen.https", address)))
        .chain(settings.http_listen().map(|address| ("node.listen.http", address)))
        .filter(|(_, address)| !address.is_empty());
    if let Some((key, address)) = addresses.find(|(_, address)| !has_port(address)) {
        return Some((key, invalid(address)));
    }
    if let Some((key, wrong)) = for_browsers(settings) {
        return Some((key, wrong.to_owned()));
    }
    if let Some(wrong) = for_proxies(settings) {
        return Some(("tls.behind_proxy", wrong.to_owned()));
    }
    let (key, address) = open_listener(settings).filter(|_| !settings.is_insecure())?;
    let wrong = format!(
        "{address} can be reached from other machines, and REST is not encrypted; set \
         tls.api.cert and tls.api.key, use a loopback address or tls.behind_proxy behind a proxy that \
         speaks TLS, or set tls.insecure = true on a trusted network"
    );
    Some((key, wrong))
}

/// Returns an error message if `tls.behind_proxy` is set and `limits.trusted_proxies` is empty or covers
/// every address. Otherwise returns `None`.
fn for_proxies(settings: &Settings) -> Option<&'static str> {
    let proxies = &settings.limits().trusted_proxies;
    if !settings.is_behind_proxy() {
        None
    } else if proxies.is_empty() {
        Some("it needs the networks of your proxies in limits.trusted_proxies")
    } else if proxies.iter().any(|network| network.prefix_len() == 0) {
        Some("limits.trusted_proxies has every address: list only the networks of your proxies")
    } else {
        None
    }
}

/// Checks the ports for browsers: ACME needs both the HTTP and the HTTPS port, the HTTPS port needs a
/// certificate, and the HTTP port needs an `https` shop URL to redirect to. Returns the key of the first
/// offending setting and the reason, or `None` if there is none.
fn for_browsers(settings: &Settings) -> Option<(&'static str, &'static str)> {
    let https = settings.https_listen().is_some();
    let http = settings.http_listen().is_some();
    let has_acme = !settings.acme().name.is_empty();
    if has_acme && !(https && http) {
        Some(("tls.acme.name", "it needs node.listen.https and node.listen.http"))
    } else if https && !has_acme && settings.certificate().is_none() {
        Some(("node.listen.https", "it needs a certificate: set tls.acme.name, or tls.api.cert"))
    } else if http && !settings.shop_url().is_some_and(|url| url.is_encrypted) {
        Some(("node.listen.http", "it redirects to the shop: set setup.url to its https address"))
    } else {
        None
    }
}

/// Returns the setting key and the address of the REST listener if it is exposed without TLS. Returns
/// `None` if the listener has a certificate or a loopback address, or if `tls.behind_proxy` restricts it
/// to trusted proxies.
pub fn open_listener(settings: &Settings) -> Option<(&'static str, &str)> {
    let address = settings.api_listen();
    if settings.certificate().is_some() || settings.is_behind_proxy() {
        return None;
    }
    (!is_loopback(address)).then_some(("node.listen.api", address))
}
