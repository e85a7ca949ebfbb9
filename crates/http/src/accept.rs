//! Content negotiation: compression and conditional requests.

use axum::response::Response;
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};

use crate::content::{Content, Encoding};

/// The smallest body that is compressed, in bytes. Compressing shorter ones is not worth the work.
const COMPRESSED_FROM: usize = 1024;

/// A read request's content negotiation headers.
#[derive(Debug, Default)]
pub struct Accept {
    takes_zstd: bool,
    takes_gzip: bool,
    /// The `If-None-Match` header: the tags of the client's cached copies.
    known: Option<HeaderValue>,
}

impl Encoding {
    /// Returns whether the request's `Accept-Encoding` header accepts this encoding.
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
    /// Parses `Accept-Encoding` and `If-None-Match`. Ignores them for methods other than GET and HEAD,
    /// because a retried write must get the same response.
    pub fn of(method: &Method, headers: &HeaderMap) -> Self {
        if *method != Method::GET && *method != Method::HEAD {
            return Self::default();
        }
        let known = headers.get(header::IF_NONE_MATCH).cloned();
        let takes_zstd = Encoding::Zstd.is_taken(headers);
        Self { takes_zstd, takes_gzip: Encoding::Gzip.is_taken(headers), known }
    }

    /// Returns the best encoding that the client accepts.
    fn encoding(&self) -> Option<Encoding> {
        let gzip = self.takes_gzip.then_some(Encoding::Gzip);
        self.takes_zstd.then_some(Encoding::Zstd).or(gzip)
    }

    /// Returns whether the client's `If-None-Match` matches the response's `ETag`. If so, also
    /// turns the response into a 304 without `Content-Type`.
    pub fn is_unmodified(&self, response: &mut Response) -> bool {
        let tag = response.headers().get(header::ETAG);
        let is_known = self.known.as_ref().zip(tag).is_some_and(|(known, tag)| names(known, tag));
        if is_known {
            response.headers_mut().remove(header::CONTENT_TYPE);
            *response.status_mut() = StatusCode::NOT_MODIFIED;
        }
        is_known
    }

    /// Applies content negotiation to the response to a GET or HEAD request, and returns the body to
    /// send: empty if the client's cached copy is current, and compressed if it is long. Sets the status
    /// 304 or the encoding headers on `response` to match.
    pub fn grant(&self, response: &mut Response, body: Content) -> Bytes {
        let is_long = body.plain().len() >= COMPRESSED_FROM;
        // Set `Vary` on a 304 too, because caches update their stored headers from it.
        if is_long {
            crate::vary::vary_by(response.headers_mut(), "accept-encoding");
        }
        if self.is_unmodified(response) {
            return Bytes::new();
        }
        if !is_long {
            return body.into_plain();
        }
        let headers = response.headers_mut();
        let compressed =
            self.encoding().and_then(|encoding| Some((encoding, body.compressed(encoding)?)));
        let Some((encoding, compressed)) = compressed else { return body.into_plain() };
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static(encoding.word()));
        compressed
    }
}

/// Returns whether the `If-None-Match` value `known` is `*` or lists the entity tag `tag`. Weak
/// tags count too (RFC 9110, 13.1.2).
fn names(known: &HeaderValue, tag: &HeaderValue) -> bool {
    let strong = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
    let (Ok(known), Ok(tag)) = (known.to_str(), tag.to_str()) else { return false };
    known.trim() == "*" || known.split(',').any(|one| strong(one) == strong(tag))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zstd_is_preferred_over_gzip_among_the_encodings_that_the_client_accepts() {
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
