//! The cookies of the web pages. They hold the session's tokens, a form to resume after login, and the
//! buyer's language, unpaid orders and cart state. One also holds the log index at which the buyer last
//! saw their waitlist entries, which prevents stale reads. Scripts can read only the cart's count and
//! the ids of the unpaid orders.

use std::collections::BTreeMap;
use std::net::IpAddr;

use cookie::Cookie;
use firstcome_api_types::session::TokensBody;
use firstcome_domain::OrderId;
use firstcome_http::BrowserTokens;
use http::{HeaderMap, HeaderValue, header};

/// The name of the cookie with the refresh token, which is exchanged for a new access token when the old
/// one expires. An access token may expire before its own cookie does.
const REFRESH: &str = "fc_rt";
const ACCESS: &str = "fc_at";
/// The cookie with the device token, which is kept when the customer logs out.
const DEVICE: &str = "fc_dt";
/// The cookie with an [`intent`](crate::intent): a form that was submitted before logging in, and runs
/// after the login.
const INTENT: &str = "fc_in";
/// The cookie that prevents stale reads. It holds the log index (revision) at which the browser was last
/// shown a waitlist entry or an order, so that a lagging node does not show older data.
const SEEN: &str = "fc_sn";
const SEEN_SECONDS: u64 = 24 * 60 * 60;
/// The name of the cookie with the language that the buyer chose.
const LANGUAGE: &str = "fc_lg";
/// The cookie with the number of units in the cart. On a cached page, a script displays it.
const COUNT: &str = "fc_ct";
/// The cookie with the id of the order that was placed from the cart. It is kept until that order is
/// paid.
const CHECKOUT: &str = "fc_co";
/// The name prefix of the cookie for an [unfinished](crate::store::unfinished) (unpaid) order; the
/// order's id follows. Each order has its own cookie, which the browser drops when the time to pay ends,
/// even if its clock is wrong.
const UNFINISHED: &str = "fc_un_";
/// The most unfinished orders that a browser remembers.
pub(super) const UNFINISHED_MAX: usize = 5;
/// A test cookie. If the second step of a login receives it, the browser accepts cookies.
const PROBE: &str = "fc_ok";
const PROBE_SECONDS: u64 = 60 * 60;
const NAMES: [&str; 8] = [ACCESS, REFRESH, DEVICE, INTENT, SEEN, LANGUAGE, COUNT, CHECKOUT];
/// The name prefix of secure cookies. No other site can set a cookie with this prefix, not even one on a
/// subdomain of the same domain.
const PREFIX: &str = "__Host-";
/// The lifetime of the refresh token's cookie, and so the longest that a session can last without a
/// visit.
const REFRESH_SECONDS: u64 = 400 * 24 * 60 * 60;

/// The cookies of one page request.
#[derive(Default)]
pub(super) struct Cookies {
    /// Whether cookies get the `Secure` attribute and the `__Host-` name prefix, which browsers accept
    /// only over TLS. False only if the host is `localhost` or an IP address, and nothing in the request
    /// indicates TLS.
    is_secure: bool,
    pub(super) access: Option<String>,
    pub(super) refresh: Option<String>,
    pub(super) device: Option<String>,
    pub(super) intent: Option<String>,
    pub(super) language: Option<String>,
    pub(super) checkout: Option<String>,
    pub(super) count: u32,
    /// The ids of the browser's unpaid orders, each with a hash of the idempotency key that placed it.
    pub(super) unfinished: BTreeMap<String, String>,
    /// Whether the browser sent any cookie of this shop.
    pub(super) were_sent: bool,
    /// The log index at which the browser was last shown a waitlist entry or an order, read from the
    /// `SEEN` cookie.
    pub(super) seen: u64,
    /// The log index at which this request read a waitlist entry or an order. The response stores it in
    /// the `SEEN` cookie.
    pub(super) reached: Option<u64>,
    /// Whether this request has logged the browser in.
    pub(super) is_new_login: bool,
    set: Vec<HeaderValue>,
}

/// Reads the access and refresh tokens from a request's cookies.
pub fn browser_tokens(headers: &HeaderMap) -> BrowserTokens {
    let Cookies { access, refresh, .. } = Cookies::sent(headers, false);
    BrowserTokens { access, refresh }
}

impl Cookies {
    /// Parses the request's cookies, and decides whether to use `Secure` cookies. They are used unless
    /// the host is `localhost` or an IP address and no header indicates TLS. Set `may_hide_tls` if a
    /// proxy may have stripped such headers; non-secure cookies then also require an `Origin` header
    /// that starts with `http://`.
    pub(super) fn sent(headers: &HeaderMap, may_hide_tls: bool) -> Self {
        let is_secure = !headers.get(header::HOST).is_some_and(is_local_host)
            || uses_tls(headers)
            || (may_hide_tls && !starts_with(headers, "origin", "http://"));
        let mut cookies = Self { is_secure, ..Self::default() };
        let [access, refresh, device, intent, seen, language, count, checkout] =
            NAMES.map(|name| cookies.name(name));
        let own = cookies.name("fc_");
        let unfinished = cookies.name(UNFINISHED);
        for cookie in pairs(headers) {
            let (name, value) = cookie.name_value();
            let kept = Some(value.to_owned()).filter(|value| !value.is_empty());
            cookies.were_sent |= name.starts_with(&own);
            match name {
                name if name == access => cookies.access = kept,
                name if name == refresh => cookies.refresh = kept,
                name if name == device => cookies.device = kept,
                name if name == intent => cookies.intent = kept,
                name if name == language => cookies.language = kept,
                name if name == checkout => cookies.checkout = kept,
                name if name == count => cookies.count = value.parse().unwrap_or(0),
                name if name == seen => cookies.seen = value.parse().unwrap_or(0),
                name if cookies.unfinished.len() < UNFINISHED_MAX => {
                    let id =
                        name.strip_prefix(&unfinished).filter(|id| id.parse::<OrderId>().is_ok());
                    cookies.unfinished.extend(id.map(str::to_owned).zip(kept));
                }
                _ => {}
            }
        }
        cookies
    }

    fn name(&self, name: &str) -> String {
        if self.is_secure { format!("{PREFIX}{name}") } else { name.to_owned() }
    }

    /// Stores a session's access and refresh tokens in cookies, and uses them for the rest of this
    /// request.
    pub(super) fn keep(&mut self, tokens: &TokensBody) {
        self.set(ACCESS, &tokens.access_token, tokens.expires_in_seconds);
        self.set(REFRESH, &tokens.refresh_token, REFRESH_SECONDS);
        self.access = Some(tokens.access_token.clone());
        self.refresh = Some(tokens.refresh_token.clone());
    }

    /// Stores the device token, which the next login on this device presents.
    pub(super) fn keep_device(&mut self, token: &str) {
        self.set(DEVICE, token, REFRESH_SECONDS);
    }

    /// Stores the encrypted form that a visitor submitted before logging in, in a cookie that lasts
    /// `seconds`.
    pub(super) fn keep_intent(&mut self, sealed: &str, seconds: u64) {
        self.set(INTENT, sealed, seconds);
    }

    /// Deletes the cookie with the form saved before a login, if there is one.
    pub(super) fn clear_intent(&mut self) {
        if self.intent.take().is_some() {
            self.set(INTENT, "", 0);
        }
    }

    /// Stores the chosen language in a cookie that expires after `REFRESH_SECONDS`.
    pub(super) fn keep_language(&mut self, tag: &str) {
        self.set(LANGUAGE, tag, REFRESH_SECONDS);
    }

    /// Stores the number of units in the cart in a cookie, if it has changed. The cookie expires
    /// `REFRESH_SECONDS` after that change.
    pub(super) fn keep_count(&mut self, count: u32) {
        if std::mem::replace(&mut self.count, count) != count {
            self.set(COUNT, &count.to_string(), REFRESH_SECONDS);
        }
    }

    /// Stores the id of the order placed from the cart in a cookie that expires after
    /// `REFRESH_SECONDS`. `None` deletes the cookie.
    pub(super) fn keep_checkout(&mut self, order: Option<&str>) {
        self.set(CHECKOUT, order.unwrap_or_default(), order.map_or(0, |_| REFRESH_SECONDS));
        self.checkout = order.map(str::to_owned);
    }

    /// Sets a cookie that remembers an unpaid order for `seconds`, dropping the oldest if there are
    /// too many. `click` is the hash of the order's idempotency key; `None` keeps the stored hash.
    pub(super) fn keep_unfinished(&mut self, order: &str, click: Option<String>, seconds: u64) {
        let known = self.unfinished.remove(order);
        if self.unfinished.len() >= UNFINISHED_MAX
            && let Some(oldest) = self.unfinished.keys().next().cloned()
        {
            self.forget_unfinished(&oldest);
        }
        let click = click.or(known).unwrap_or_else(|| "0".to_owned());
        self.set(&format!("{UNFINISHED}{order}"), &click, seconds);
        self.unfinished.insert(order.to_owned(), click);
    }

    /// Deletes the cookie that remembers this unpaid order.
    pub(super) fn forget_unfinished(&mut self, order: &str) {
        if self.unfinished.remove(order).is_some() {
            self.set(&format!("{UNFINISHED}{order}"), "", 0);
        }
    }

    /// Sets a test cookie to detect blocked cookies, unless the browser has already sent one of
    /// ours.
    pub(super) fn probe(&mut self) {
        if !self.were_sent {
            self.set(PROBE, "1", PROBE_SECONDS);
        }
    }

    /// Clears the cookies of a session: its tokens, the cart count and the unfinished orders.
    pub(super) fn clear(&mut self) {
        self.set(ACCESS, "", 0);
        self.set(REFRESH, "", 0);
        (self.access, self.refresh) = (None, None);
        self.keep_count(0);
        for order in self.unfinished.clone().keys() {
            self.forget_unfinished(order);
        }
    }

    fn set(&mut self, name: &str, value: &str, seconds: u64) {
        let hidden = if name == COUNT || name.starts_with(UNFINISHED) { "" } else { " HttpOnly;" };
        let name = self.name(name);
        let secure = if self.is_secure { "; Secure" } else { "" };
        let text =
            format!("{name}={value}; Path=/; Max-Age={seconds};{hidden} SameSite=Lax{secure}");
        self.set.extend(HeaderValue::try_from(text).ok());
    }

    /// Returns the response's `Set-Cookie` headers. They include an update of the `SEEN` cookie, which
    /// prevents stale reads, if this request read a waitlist entry or order at a different log index
    /// than that cookie holds.
    pub(super) fn changes(&mut self) -> impl Iterator<Item = &HeaderValue> {
        if let Some(revision) = self.reached.take().filter(|it| *it != self.seen) {
            self.set(SEEN, &revision.to_string(), SEEN_SECONDS);
        }
        self.set.iter()
    }
}

/// Parses a request's cookies. Other sites of the domain may have set some with any bytes.
fn pairs(headers: &HeaderMap) -> impl Iterator<Item = Cookie<'_>> {
    let lines = headers.get_all(header::COOKIE).iter();
    lines.flat_map(|line| Cookie::split_parse(String::from_utf8_lossy(line.as_bytes()))).flatten()
}

/// Infers whether the browser uses TLS, even if a proxy has rewritten `Host`. The signs are HTTPS
/// in `Origin` (which a login form sends), `X-Forwarded-Proto` or a same-origin `Referer`, or one
/// of our cookies with the secure name prefix.
fn uses_tls(headers: &HeaderMap) -> bool {
    let is_own = |name: &str| NAMES.contains(&name);
    let is_from_here = starts_with(headers, "sec-fetch-site", "same-origin");
    starts_with(headers, "origin", "https://")
        || starts_with(headers, "x-forwarded-proto", "https")
        || (is_from_here && starts_with(headers, "referer", "https://"))
        || pairs(headers).any(|it| it.name().strip_prefix(PREFIX).is_some_and(is_own))
}

fn starts_with(headers: &HeaderMap, name: &str, start: &str) -> bool {
    headers.get(name).is_some_and(|value| value.as_bytes().starts_with(start.as_bytes()))
}

fn is_local_host(host: &HeaderValue) -> bool {
    let authority = host.to_str().ok().and_then(|text| text.parse::<http::uri::Authority>().ok());
    authority.is_some_and(|authority| {
        let host = authority.host().trim_matches(['[', ']']);
        host == "localhost" || host.parse::<IpAddr>().is_ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent(host: &'static str, cookie: &'static str) -> Cookies {
        let mut headers = HeaderMap::new();
        headers.insert(header::HOST, HeaderValue::from_static(host));
        headers.insert(header::COOKIE, HeaderValue::from_static(cookie));
        Cookies::sent(&headers, false)
    }

    /// Story: nginx put the node's address into `Host`, and cookies lost `Secure`.
    #[test]
    fn cookies_are_secure_wherever_the_browser_uses_tls() {
        let link = ("referer", "https://shop.example/");
        let here = ("sec-fetch-site", "same-origin");
        for (lines, may_hide_tls, is_secure) in [
            (&[("origin", "https://shop.example")][..], false, true),
            (&[("x-forwarded-proto", "https")], false, true),
            (&[("cookie", "fc_at=planted; __Host-fc_rt=r")], false, true),
            (&[link, here], false, true),
            (&[("origin", "null")], true, true),
            (&[("origin", "http://localhost")], true, false),
            (&[link, ("sec-fetch-site", "cross-site")], false, false),
            (&[("cookie", "__Host-other=1")], false, false),
        ] {
            let all = lines.iter().chain(&[("host", "127.0.0.1:8081")]).map(|(name, value)| {
                (http::HeaderName::from_static(name), HeaderValue::from_static(value))
            });
            assert_eq!(
                Cookies::sent(&all.collect(), may_hide_tls).is_secure,
                is_secure,
                "{lines:?}"
            );
        }
    }

    /// Story: a sibling site can set a cookie for the whole domain, but not a `__Host-` cookie.
    #[test]
    fn a_site_on_a_domain_name_accepts_only_host_prefixed_cookies() {
        let both = "fc_at=planted; __Host-fc_at=own; __Host-fc_rt=r";
        assert_eq!(sent("shop.example", both).access.as_deref(), Some("own"));
        assert_eq!(sent("shop.example", "fc_at=planted").access, None);
        for host in ["localhost:7400", "127.0.0.1:7400", "[::1]:7400", "192.0.2.1"] {
            assert_eq!(sent(host, "fc_at=a; fc_rt=r").access.as_deref(), Some("a"), "{host}");
        }
    }

    #[test]
    fn the_cookies_of_other_sites_hide_none_of_ours() {
        for other in [&b"town=K\xc3\xb6ln"[..], b"town=K\xf6ln", b"bare", b"=", b"a=\"b"] {
            let line = [other, b"; __Host-fc_at=own; ", other].concat();
            let line = HeaderValue::from_bytes(&line).unwrap();
            let headers = HeaderMap::from_iter([(header::COOKIE, line)]);
            assert_eq!(Cookies::sent(&headers, false).access.as_deref(), Some("own"), "{other:?}");
        }
    }

    #[test]
    fn token_cookies_are_http_only_same_site_and_secure() {
        let mut cookies = sent("shop.example", "x=y");
        let tokens = TokensBody {
            token_type: "Bearer".into(),
            refresh_expires_at: String::new(),
            session_id: String::new(),
            user_id: String::new(),
            access_token: "a".to_owned(),
            refresh_token: "r".to_owned(),
            expires_in_seconds: 900,
        };
        cookies.keep(&tokens);
        let set: Vec<_> = cookies.changes().map(|value| value.to_str().unwrap()).collect();
        let rest = "Path=/; Max-Age=900; HttpOnly; SameSite=Lax; Secure";
        assert_eq!(set[0], format!("__Host-fc_at=a; {rest}"));
        assert!(set[1].starts_with("__Host-fc_rt=r; "), "{set:?}");
    }
}
