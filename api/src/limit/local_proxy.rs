//! Detects bare proxies: proxies on this machine that do not forward their clients' addresses, such
//! as nginx with a bare `proxy_pass`.
//!
//! Programs on this machine are trusted, and such a proxy makes every remote client look like a local
//! program. The proxy is recognised by signs that its clients cannot change:
//!
//! | proxy | sign |
//! |---|---|
//! | nginx before 1.29.7, by default | HTTP/1.0 |
//! | one that sends only other forwarding headers | `X-Real-IP` and the like |
//! | any other | a browser's headers name a site that is not this machine |
//!
//! Only browser requests show the last sign. To catch scripts too, the node remembers the `Connection`
//! header that such a proxy sends, and treats every local request with that header as possibly proxied.
//! Such a proxy cannot be detected until the first browser request arrives.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use firstcome_http::BareProxy;
use http::header::{CONNECTION, HOST, ORIGIN, REFERER};
use http::{HeaderMap, HeaderName, Request, Uri, Version};
use ipnet::IpNet;
use tokio::time::Instant;

pub(crate) const X_FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// The request headers that only proxies send.
const PROXY_HEADERS: [&str; 5] =
    ["forwarded", "via", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];
/// The paths that load balancers probe, using HTTP/1.0 and no forwarding headers.
const HEALTH_CHECKS: [&str; 3] = ["/livez", "/readyz", "/alarmz"];
/// How long evidence of a local proxy is remembered. It expires so that a single `curl --http1.0` is not
/// mistaken for a proxy forever.
const MEMORY: Duration = Duration::from_hours(1);
/// The number of values that [`style`] can return.
const STYLES: usize = 6;

const BARE: &str = "A proxy on this node's machine sends no X-Forwarded-For, so all its clients \
                    share one limit for logins and one for mails. Configure it like \
                    deploy/nginx.conf";

/// Tracks the requests that a node has received through proxies running on the same machine.
#[derive(Debug)]
pub struct LocalProxies {
    born: Instant,
    /// When a bare proxy (one that hides client addresses) last sent a request whose `Host` was this
    /// machine, indexed by [`style`].
    bare_local: [LastSeen; STYLES],
    /// When a bare proxy (one that hides client addresses) last sent a request whose `Host` was not this
    /// machine.
    bare_named: [LastSeen; STYLES],
    /// Whether a local proxy that adds no headers of its own has been detected, with one flag per
    /// [`style`] (HTTP version and `Connection` header). Only a browser's request reveals such a proxy.
    /// The flags never expire, because a whole night may pass without a browser request.
    silent: [AtomicBool; STYLES],
    /// When a local proxy last sent a request with `X-Forwarded-For`.
    forwarding: LastSeen,
}

/// The time at which evidence of a local proxy expires, in seconds since proxy tracking began
/// (`LocalProxies::born`).
#[derive(Default, Debug)]
struct LastSeen(AtomicU64);

impl LastSeen {
    fn is_recent(&self, now: u64) -> bool {
        now < self.0.load(Ordering::Relaxed)
    }

    fn note(&self, now: u64) {
        let until = now + MEMORY.as_secs();
        // Store the expiry time only if it is later, which avoids a contended write on every request.
        if self.0.load(Ordering::Relaxed) < until {
            self.0.store(until, Ordering::Relaxed);
        }
    }
}

impl Default for LocalProxies {
    fn default() -> Self {
        Self {
            born: Instant::now(),
            bare_local: Default::default(),
            bare_named: Default::default(),
            silent: Default::default(),
            forwarding: LastSeen::default(),
        }
    }
}

impl LocalProxies {
    /// Decides whether a request came through a bare proxy: one on this machine that does not
    /// report the client's address. Remembers the evidence for later requests.
    pub(crate) fn observe<B>(&self, peer: IpAddr, request: &Request<B>) -> BareProxy {
        if !peer.to_canonical().is_loopback() || HEALTH_CHECKS.contains(&request.uri().path()) {
            return BareProxy::No;
        }
        let headers = request.headers();
        let style = style(request);
        let now = self.born.elapsed().as_secs();
        if headers.contains_key(X_FORWARDED_FOR) {
            // `X-Forwarded-For` does not prove that the proxy reports client addresses. A proxy that
            // never sets the header still passes on whatever its client sent in it.
            let is_known =
                self.bare_local[style].is_recent(now) || self.silent[style].load(Ordering::Relaxed);
            if self.bare_named[style].is_recent(now)
                || (is_known && !names_other_host(headers, &HOST))
            {
                return BareProxy::Yes;
            }
            self.forwarding.note(now);
            return BareProxy::No;
        }
        let is_evident = request.version() < Version::HTTP_11
            || PROXY_HEADERS.iter().any(|name| headers.contains_key(*name));
        if !is_evident && !is_browser_on_other_site(headers) {
            let is_suspect = self.silent[style].load(Ordering::Relaxed);
            return if is_suspect { BareProxy::Maybe } else { BareProxy::No };
        }
        if !self.has_bare(now) {
            tracing::warn!("{BARE}.");
        }
        let is_named = names_other_host(headers, &HOST);
        (if is_named { &self.bare_named } else { &self.bare_local })[style].note(now);
        if !is_evident {
            self.silent[style].store(true, Ordering::Relaxed);
        }
        BareProxy::Yes
    }

    fn has_bare(&self, now: u64) -> bool {
        self.bare_local.iter().chain(&self.bare_named).any(|seen| seen.is_recent(now))
    }

    /// Returns a warning for `doctor` if requests have come through a proxy on this machine that
    /// hides client addresses or is not in `trusted`. Otherwise returns `None`.
    pub(crate) fn advice(&self, trusted: &[IpNet]) -> Option<String> {
        let now = self.born.elapsed().as_secs();
        let this_machine = [IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()];
        let is_trusted = trusted.iter().any(|net| this_machine.iter().any(|it| net.contains(it)));
        if self.silent.iter().any(|seen| seen.load(Ordering::Relaxed)) {
            Some(format!(
                "{BARE}, then restart the node. Until then, local programs that look like it share \
                 those limits, and are refused /metrics."
            ))
        } else if self.has_bare(now) {
            Some(format!("{BARE}. A local program that speaks HTTP/1.0 counts as such a proxy."))
        } else {
            (self.forwarding.is_recent(now) && !is_trusted).then(|| {
                "A proxy on this node's machine is not in limits.trusted_proxies, so all its \
                 clients share the limits of one address. Add 127.0.0.1 there."
                    .to_owned()
            })
        }
    }
}

/// Returns an index from 0 to 5 for the request's combination of HTTP version and `Connection`
/// header. This helps to recognise a proxy, which sets both regardless of what its client sent.
fn style<B>(request: &Request<B>) -> usize {
    match (request.version(), request.headers().get(CONNECTION)) {
        (version, _) if version < Version::HTTP_11 => 0,
        (version, _) if version > Version::HTTP_11 => 1,
        (_, None) => 2,
        (_, Some(value)) if value.as_bytes().eq_ignore_ascii_case(b"close") => 3,
        (_, Some(value)) if value.as_bytes().eq_ignore_ascii_case(b"keep-alive") => 4,
        (_, Some(_)) => 5,
    }
}

/// Returns whether a browser's headers show that it is visiting a site other than this machine.
fn is_browser_on_other_site(headers: &HeaderMap) -> bool {
    let Some(site) = headers.get("sec-fetch-site") else { return false };
    // Ignore `Origin` and `Referer` on a `cross-site` request, because a page of any site may link to
    // this machine.
    let is_from_that_site = site == "same-origin" || site == "same-site";
    names_other_host(headers, &HOST)
        || (is_from_that_site && [ORIGIN, REFERER].iter().any(|it| names_other_host(headers, it)))
}

/// Returns whether a header names a host, alone or in a URL, other than this machine's loopback.
fn names_other_host(headers: &HeaderMap, name: &HeaderName) -> bool {
    let value = headers.get(name).filter(|value| *value != "null");
    let url = value.and_then(|value| Uri::try_from(value.as_bytes()).ok());
    url.as_ref().and_then(Uri::host).is_some_and(|host| {
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        let is_local = address.is_ok_and(|it| it.is_loopback() || it.is_unspecified());
        !is_local && host.rsplit('.').next() != Some("localhost")
    })
}

#[cfg(test)]
mod tests {
    use super::BareProxy::{Maybe, No, Yes};
    use super::*;

    const HERE: &str = "host: 127.0.0.1:8081";
    const FORGED: &str = "x-forwarded-for: 203.0.113.7";
    const SAME_ORIGIN: &str = "sec-fetch-site: same-origin";

    fn see_at(proxies: &LocalProxies, path: &str, version: Version, lines: &[&str]) -> BareProxy {
        let mut request = Request::get(path).version(version);
        for (name, value) in lines.iter().map(|line| line.split_once(": ").unwrap()) {
            request = request.header(name, value);
        }
        proxies.observe(Ipv4Addr::LOCALHOST.into(), &request.body(()).unwrap())
    }

    fn see(proxies: &LocalProxies, lines: &[&str]) -> BareProxy {
        see_at(proxies, "/", Version::HTTP_11, lines)
    }

    #[test]
    fn local_programs_browsers_and_health_checks_are_not_mistaken_for_proxies() {
        let proxies = LocalProxies::default();
        for lines in [
            &[HERE][..],
            &[HERE, "connection: close"],
            &["host: shop.example", "sec-fetch-mode: cors"],
            &[HERE, "origin: https://shop.example"],
            &[HERE, "sec-fetch-site: none"],
            &[HERE, SAME_ORIGIN, "origin: null", "referer: http://127.0.0.1:8081/login"],
            &[HERE, "sec-fetch-site: cross-site", "referer: https://docs.example/"],
            &["host: [::1]:8081", SAME_ORIGIN, "origin: http://[::1]:8081"],
            &["host: shop.localhost", "sec-fetch-site: same-site", "origin: http://localhost:3000"],
        ] {
            assert_eq!(see(&proxies, lines), No, "{lines:?}");
        }
        assert_eq!(see_at(&proxies, "/readyz", Version::HTTP_10, &[]), No);
        let remote = Request::get("/").version(Version::HTTP_10).body(()).unwrap();
        assert_eq!(proxies.observe(IpAddr::from([192, 0, 2, 1]), &remote), No);
        assert_eq!(proxies.advice(&[]), None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_detected_proxy_is_reported_for_an_hour_and_other_local_clients_are_unaffected() {
        for (version, sign) in [(Version::HTTP_10, "a: b"), (Version::HTTP_11, "x-real-ip: ::2")] {
            let proxies = LocalProxies::default();
            assert_eq!(see_at(&proxies, "/", version, &[HERE, sign]), Yes);
            assert_eq!(see(&proxies, &[HERE]), No);
            assert_eq!(see_at(&proxies, "/", version, &[HERE, sign, FORGED]), Yes);
            assert!(proxies.advice(&[]).unwrap().contains("sends no X-Forwarded-For"));
            tokio::time::sleep(MEMORY).await;
            assert_eq!(proxies.advice(&[]), None);
        }
    }

    #[test]
    fn a_local_proxy_is_no_longer_flagged_once_it_sends_x_forwarded_for() {
        let proxies = LocalProxies::default();
        assert_eq!(see_at(&proxies, "/", Version::HTTP_10, &[HERE]), Yes);
        assert_eq!(see_at(&proxies, "/", Version::HTTP_10, &["host: shop.example", FORGED]), No);
    }

    #[tokio::test(start_paused = true)]
    async fn a_proxy_detected_from_browser_headers_is_remembered_until_restart() {
        for browser in [
            [HERE, SAME_ORIGIN, "referer: https://shop.example/sales?q=1"],
            [HERE, "sec-fetch-site: same-site", "origin: https://www.shop.example"],
            ["host: shop.example", "sec-fetch-site: none", "a: b"],
        ] {
            let proxies = LocalProxies::default();
            assert_eq!(see(&proxies, &[&browser[..], &["connection: close"]].concat()), Yes);
            tokio::time::sleep(2 * MEMORY).await;
            assert_eq!(see(&proxies, &[HERE, "connection: close"]), Maybe);
            assert_eq!(see(&proxies, &[HERE]), No);
            assert!(proxies.advice(&[]).unwrap().contains("then restart the node"));
        }
    }

    #[test]
    fn doctor_advises_trusting_a_local_proxy_that_sends_x_forwarded_for() {
        let proxies = LocalProxies::default();
        assert_eq!(see(&proxies, &["host: shop.example", SAME_ORIGIN, FORGED]), No);
        assert!(proxies.advice(&[]).unwrap().contains("limits.trusted_proxies"));
        assert_eq!(proxies.advice(&["127.0.0.0/8".parse().unwrap()]), None);
    }
}
