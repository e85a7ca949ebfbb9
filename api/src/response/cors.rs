//! Which other sites may use the API from a browser.

use std::fmt;
use std::str::FromStr;

use axum::body::Body;
use axum::response::Response;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};

/// How long a browser may cache a preflight response.
const PREFLIGHT_SECONDS: &str = "600";
/// The headers that a script on another site may send.
const REQUEST_HEADERS: &str = "authorization, content-type, idempotency-key, if-match, \
                               if-none-match, last-event-id, min-revision, request-id, traceparent, \
                               x-draw-interventions";
/// The headers that such a script may read, besides the CORS-safelisted ones.
const RESPONSE_HEADERS: &str = "etag, idempotency-replayed, location, ratelimit, \
                                ratelimit-policy, request-id, retry-after, x-poll-interval, \
                                x-revision";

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
            // Browsers send `Origin` in lower case, without a path.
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
    /// Adds the CORS headers that let `origin` read the response, if it is an allowed origin. Adds
    /// `Vary: origin` whenever any origins are configured. Tokens are sent in a header, never in
    /// cookies, so credentials are not allowed.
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

    /// Returns the response to a CORS preflight request from a listed site. Returns `None` for any
    /// other request.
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
}
