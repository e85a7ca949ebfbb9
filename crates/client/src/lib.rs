//! The typed client of the REST API: `client.send(op::pause_sale(id))`.
//!
//! A transport implements [`Client::exchange`]. The command line uses a socket, and the web pages call
//! their own node's router directly. Both send the HTTP request that [`encode`] builds from a call.

use bytes::Bytes;
use firstcome_api_types::operation::INTERVENTIONS;
use firstcome_api_types::operation::{Call, Request};
use http::{HeaderMap, Response, header};
use serde::de::DeserializeOwned;

/// Sends typed requests.
pub trait Client: Sync {
    /// An error response from the API, or a failure of the transport.
    type Error;

    /// Sends an API request. Any response but a success is an error.
    fn exchange(
        &self,
        call: Call,
    ) -> impl Future<Output = Result<Response<Bytes>, Self::Error>> + Send;

    /// Builds the error for a successful response whose body cannot be decoded. `is_write` says
    /// whether the request used a method other than GET.
    fn unreadable(is_write: bool, error: serde_json::Error) -> Self::Error;

    /// Sends a request, and decodes the JSON body of its response. Any response but a success is an
    /// error.
    fn send<T: DeserializeOwned>(
        &self,
        request: Request<T>,
    ) -> impl Future<Output = Result<T, Self::Error>> + Send {
        let is_write = request.call.is_write();
        let response = self.exchange(request.call);
        async move { decode(response.await?.body()).map_err(|why| Self::unreadable(is_write, why)) }
    }

    /// Sends a request, and returns the decoded body and its `ETag` (empty if absent), for use in a
    /// later `If-Match`.
    fn send_tagged<T: DeserializeOwned>(
        &self,
        request: Request<T>,
    ) -> impl Future<Output = Result<(T, String), Self::Error>> + Send {
        let is_write = request.call.is_write();
        let response = self.exchange(request.call);
        async move {
            let response = response.await?;
            let body = decode(response.body()).map_err(|why| Self::unreadable(is_write, why))?;
            Ok((body, etag(response.headers()).unwrap_or_default().to_owned()))
        }
    }
}

/// Builds the HTTP request for an API call. `base` is a node's URL without a trailing slash, or empty
/// for an in-process call.
///
/// # Errors
///
/// If `base` is not a URL, or the token, idempotency key or version is not a valid header value.
pub fn encode(call: &Call, base: &str, token: Option<&str>) -> http::Result<http::Request<Bytes>> {
    let mut target = call.target();
    target.insert_str(0, base);
    let mut request = http::Request::builder().method(call.operation.verb.as_str()).uri(target);
    if let Some(token) = token {
        request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
    }
    if let Some(key) = &call.key {
        request = request.header("idempotency-key", key);
    }
    if let Some(version) = &call.version {
        request = request.header(header::IF_MATCH, version);
    }
    if call.refuses_interventions {
        request = request.header(INTERVENTIONS, "refuse");
    }
    if call.body.is_some() {
        request = request.header(header::CONTENT_TYPE, call.media());
    }
    request.body(call.body.clone().unwrap_or_default())
}

/// Decodes a JSON body. An empty body is read as `null`, which decodes to `()`.
///
/// # Errors
///
/// If the body is not valid JSON for `T`.
pub fn decode<T: DeserializeOwned>(body: &[u8]) -> serde_json::Result<T> {
    serde_json::from_slice(if body.is_empty() { b"null" } else { body })
}

/// Returns the `ETag` header, if present.
pub fn etag(headers: &HeaderMap) -> Option<&str> {
    headers.get(header::ETAG)?.to_str().ok()
}

#[cfg(test)]
mod tests {
    use firstcome_api_types::op;

    use super::*;

    #[test]
    fn an_api_call_is_encoded_as_an_http_request_with_its_method_url_headers_and_body() {
        let call = op::cancel_order("ord_1").key("k").if_match("\"2\"").call;
        let request = encode(&call, "http://127.0.0.1:1", Some("t")).unwrap();
        assert_eq!(request.method(), "POST");
        assert_eq!(request.uri(), "http://127.0.0.1:1/v1/orders/ord_1/cancellations");
        let values: Vec<_> = request.headers().values().collect();
        assert_eq!(values, ["Bearer t", "k", "\"2\"", "application/json"]);
        assert_eq!(request.body(), "{}");
    }

    #[test]
    fn an_idempotency_key_with_a_line_break_is_refused_to_prevent_header_injection() {
        assert!(encode(&op::cancel_order("ord_1").key("k\r\nx: y").call, "", None).is_err());
    }
}
