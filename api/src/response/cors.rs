//! Which other sites may use the API from a browser.

use std::fmt;
use std::str::FromStr;

use axum::body::Body;
use axum::response::Response;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};

use super::origin::{InvalidOrigin, OriginPattern};

/// How long a browser may cache a preflight response.
const PREFLIGHT_SECONDS: &str = "600";
/// The request headers that the API uses. An allowed origin may also send any other header, as tracing
/// libraries do.
const REQUEST_HEADERS: &str = "authorization, content-type, idempotency-key, if-match, \
                               if-none-match, last-event-id, min-revision, request-id, traceparent, \
                               x-draw-interventions";
/// The response headers that a script from an allowed origin may read, besides the CORS-safelisted ones.
const RESPONSE_HEADERS: &str = "etag, idempotency-replayed, location, ratelimit, \
                                ratelimit-policy, request-id, retry-after, x-poll-interval, \
                                x-revision";

/// Other sites and apps whose scripts may use the API.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Origins(Vec<OriginPattern>);

impl FromStr for Origins {
    type Err = InvalidOrigin;

    fn from_str(text: &str) -> Result<Self, InvalidOrigin> {
        let words = text.split(',').map(str::trim).filter(|word| !word.is_empty());
        words.map(str::parse).collect::<Result<_, _>>().map(Self)
    }
}

impl fmt::Display for Origins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<&str> = self.0.iter().map(OriginPattern::as_str).collect();
        f.write_str(&words.join(", "))
    }
}

impl Origins {
    fn contains(&self, origin: &HeaderValue) -> bool {
        origin.to_str().is_ok_and(|origin| self.0.iter().any(|pattern| pattern.matches(origin)))
    }

    /// Adds the CORS headers that let `origin` read the response, if it is an allowed origin. Adds
    /// `Vary: origin` whenever any origins are configured. Tokens are sent in a header, never in
    /// cookies, so credentials are not allowed.
    pub(crate) fn allow(&self, origin: Option<&HeaderValue>, response: &mut Response) {
        if self.0.is_empty() {
            return;
        }
        let headers = response.headers_mut();
        firstcome_http::vary_by(headers, "origin");
        if let Some(origin) = origin.filter(|origin| self.contains(origin)) {
            headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
            let shown = HeaderValue::from_static(RESPONSE_HEADERS);
            headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, shown);
        }
    }

    /// Returns the response to a CORS preflight request from a listed site. Returns `None` for any
    /// other request.
    pub(crate) fn preflight(&self, method: &Method, headers: &HeaderMap) -> Option<Response> {
        let origin = headers.get(header::ORIGIN)?;
        let asks = headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
        if *method != Method::OPTIONS || !asks || !self.contains(origin) {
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
        if let Some(asked) = headers.get(header::ACCESS_CONTROL_REQUEST_HEADERS) {
            let both = [REQUEST_HEADERS.as_bytes(), b", ", asked.as_bytes()].concat();
            allowed.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::try_from(both).ok()?);
        }
        allowed.insert(header::VARY, HeaderValue::from_static("access-control-request-headers"));
        self.allow(Some(origin), &mut response);
        Some(response)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_origin_list_rejects_entries_that_are_not_plain_origins() {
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
}
