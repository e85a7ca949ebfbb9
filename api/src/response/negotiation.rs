//! Content negotiation: compression, conditional requests, and CORS.

use std::fmt;
use std::io::Write as _;
use std::str::FromStr;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use flate2::write::GzDecoder;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};

use crate::response::content::{Content, Encoding};

/// Only files of this site, no script inside a page, and no page inside that of another site.
/// Pictures of products may be anywhere on the web.
pub const HTML_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
                      img-src 'self' data: https: http:; connect-src 'self'; form-action 'self'; \
                      base-uri 'none'; frame-ancestors 'none'";

/// Shorter bodies are not worth the work.
const COMPRESSED_FROM: usize = 1024;
/// How long a browser may remember what another site may do.
const PREFLIGHT_SECONDS: &str = "600";
/// What a script of another site may send.
const REQUEST_HEADERS: &str = "authorization, content-type, idempotency-key, if-match, \
                               if-none-match, last-event-id, min-revision, request-id, traceparent";
/// What it may read, besides what every script may.
const RESPONSE_HEADERS: &str = "etag, idempotency-replayed, location, ratelimit, \
                                ratelimit-policy, request-id, retry-after, x-poll-interval, \
                                x-revision";

/// What a read says about the form of its response.
#[derive(Debug, Default)]
pub struct Accept {
    takes_zstd: bool,
    takes_gzip: bool,
    /// Tags of what the client has.
    known: Option<HeaderValue>,
}

impl Encoding {
    /// Whether the client takes it.
    fn is_taken(self, headers: &HeaderMap) -> bool {
        let sent = headers.get_all(header::ACCEPT_ENCODING).iter();
        let mut words =
            sent.filter_map(|value| value.to_str().ok()).flat_map(|text| text.split(','));
        words.any(|word| {
            let (name, weight) = word.split_once(';').unwrap_or((word, ""));
            let refused =
                weight.trim().strip_prefix("q=").is_some_and(|q| q.parse() == Ok(0.0_f32));
            !refused && name.trim().eq_ignore_ascii_case(self.word())
        })
    }
}

impl Accept {
    /// Only reads have any: the response to a write is what a retry must get again.
    pub fn of(method: &Method, headers: &HeaderMap) -> Self {
        if *method != Method::GET && *method != Method::HEAD {
            return Self::default();
        }
        let known = headers.get(header::IF_NONE_MATCH).cloned();
        let takes_zstd = Encoding::Zstd.is_taken(headers);
        Self { takes_zstd, takes_gzip: Encoding::Gzip.is_taken(headers), known }
    }

    /// The best encoding that the client takes.
    fn encoding(&self) -> Option<Encoding> {
        let gzip = self.takes_gzip.then_some(Encoding::Gzip);
        self.takes_zstd.then_some(Encoding::Zstd).or(gzip)
    }

    /// Whether the client has the body already. If so, the response becomes a 304.
    pub(crate) fn is_unmodified(&self, response: &mut Response) -> bool {
        let tag = response.headers().get(header::ETAG);
        let is_known = self.known.as_ref().zip(tag).is_some_and(|(known, tag)| names(known, tag));
        if is_known {
            response.headers_mut().remove(header::CONTENT_TYPE);
            *response.status_mut() = StatusCode::NOT_MODIFIED;
        }
        is_known
    }

    /// Turns the response to a read into what the client wants, and returns the body to send: none if
    /// the client has it, a compressed one if it is long. A body with a `Content-Encoding` is gzip already.
    pub fn grant(&self, response: &mut Response, body: Content) -> Bytes {
        if self.is_unmodified(response) {
            return Bytes::new();
        }
        let headers = response.headers_mut();
        if body.plain().len() < COMPRESSED_FROM {
            return body.into_plain();
        }
        headers.append(header::VARY, HeaderValue::from_static("accept-encoding"));
        if headers.contains_key(header::CONTENT_ENCODING) {
            if self.takes_gzip {
                return body.into_plain();
            }
            headers.remove(header::CONTENT_ENCODING);
            return unpacked(body.plain());
        }
        let compressed =
            self.encoding().and_then(|encoding| Some((encoding, body.compressed(encoding)?)));
        let Some((encoding, compressed)) = compressed else { return body.into_plain() };
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static(encoding.word()));
        compressed
    }
}

/// What gzip has compressed.
fn unpacked(body: &[u8]) -> Bytes {
    let mut decoder = GzDecoder::new(Vec::new());
    let written = decoder.write_all(body).and_then(|()| decoder.finish());
    written.map(Bytes::from).unwrap_or_default()
}

/// Whether `If-None-Match` names a tag; weak ones count too (RFC 9110, 13.1.2).
fn names(known: &HeaderValue, tag: &HeaderValue) -> bool {
    let strong = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
    let (Ok(known), Ok(tag)) = (known.to_str(), tag.to_str()) else { return false };
    known.trim() == "*" || known.split(',').any(|one| strong(one) == strong(tag))
}

/// Other sites whose scripts may use the API: exact origins, such as `https://shop.example`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Origins(Vec<HeaderValue>);

/// Text that is not a list of origins.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error(
    "{0:?} is not an origin: use https:// (or http://) and a host, with a port if needed, and \
     nothing behind it, such as https://shop.example"
)]
pub struct InvalidOrigin(String);

impl FromStr for Origins {
    type Err = InvalidOrigin;

    fn from_str(text: &str) -> Result<Self, InvalidOrigin> {
        let words = text.split(',').map(str::trim).filter(|word| !word.is_empty());
        let origins = words.map(|word| {
            let wrong = || InvalidOrigin(word.to_owned());
            let uri: http::Uri = word.parse().map_err(|_| wrong())?;
            let is_web = matches!(uri.scheme_str(), Some("https" | "http"));
            let host = uri.authority().map_or("", http::uri::Authority::as_str);
            // Browsers send it in lower case, without a path.
            let is_bare = word.ends_with(host) && !host.contains('@') && !host.is_empty();
            let is_exact = is_web && is_bare && word.to_ascii_lowercase() == word;
            if is_exact { HeaderValue::from_str(word).map_err(|_| wrong()) } else { Err(wrong()) }
        });
        origins.collect::<Result<_, _>>().map(Self)
    }
}

impl fmt::Display for Origins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<&str> = self.0.iter().filter_map(|origin| origin.to_str().ok()).collect();
        f.write_str(&words.join(", "))
    }
}

impl Origins {
    /// Tells the browser that a listed site may read the response. Tokens are sent in a header, never
    /// in cookies, so no credentials are allowed.
    pub(crate) fn allow(&self, origin: Option<&HeaderValue>, response: &mut Response) {
        if self.0.is_empty() {
            return;
        }
        let headers = response.headers_mut();
        headers.append(header::VARY, HeaderValue::from_static("origin"));
        if let Some(origin) = origin.filter(|origin| self.0.contains(origin)) {
            headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
            let shown = HeaderValue::from_static(RESPONSE_HEADERS);
            headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, shown);
        }
    }

    /// The response to a browser that asks whether a script of a listed site may send a request.
    pub(crate) fn preflight(&self, method: &Method, headers: &HeaderMap) -> Option<Response> {
        let origin = headers.get(header::ORIGIN)?;
        let asks = headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
        if *method != Method::OPTIONS || !asks || !self.0.contains(origin) {
            return None;
        }
        let mut response = Response::new(Body::empty());
        *response.status_mut() = StatusCode::NO_CONTENT;
        let allowed = response.headers_mut();
        for (name, value) in [
            (header::ACCESS_CONTROL_ALLOW_METHODS, "GET, POST, PUT, PATCH, DELETE"),
            (header::ACCESS_CONTROL_ALLOW_HEADERS, REQUEST_HEADERS),
            (header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_SECONDS),
        ] {
            allowed.insert(name, HeaderValue::from_static(value));
        }
        self.allow(Some(origin), &mut response);
        Some(response)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_exact_origins_are_taken() {
        let two = "https://shop.example, http://localhost:3000";
        assert_eq!(two.parse::<Origins>().unwrap().to_string(), two);
        assert_eq!("".parse::<Origins>(), Ok(Origins::default()));
        for wrong in [
            "*",
            "shop.example",
            "https://shop.example/",
            "https://shop.example/a",
            "https://Shop.example",
            "ftp://shop.example",
            "https://",
            "https://a@shop.example",
        ] {
            assert!(wrong.parse::<Origins>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_best_encoding_that_the_client_takes_is_used() {
        let wanted = |text: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static(text));
            Accept::of(&Method::GET, &headers).encoding()
        };
        assert_eq!(wanted("gzip, deflate, br, zstd"), Some(Encoding::Zstd));
        assert_eq!(wanted("zstd;q=0, GZIP;q=0.5"), Some(Encoding::Gzip));
        assert_eq!(wanted("identity, br"), None);
    }
}
