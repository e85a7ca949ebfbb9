//! A request to a provider, and its response.

use http::{HeaderMap, Method};
use serde_json::Value;

/// An HTTP status and a JSON body.
pub type Response = (u16, Value);

/// An HTTP request whose body has been read.
#[derive(Clone, Debug)]
pub struct Request {
    /// The HTTP method.
    pub method: Method,
    /// The path, without the query.
    pub path: String,
    /// The query, still encoded; empty if there is none.
    pub query: String,
    /// All headers.
    pub headers: HeaderMap,
    /// A form for Stripe, and JSON for Toss.
    pub body: String,
}

impl Request {
    /// The value of a header, unless it is missing or not ASCII.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The parts of the path after `/v1/`.
    pub fn segments(&self) -> Vec<&str> {
        self.path.trim_start_matches("/v1/").split('/').collect()
    }

    /// Whether method and path match a pattern such as `GET /v1/refunds/{id}`.
    pub(crate) fn matches(&self, endpoint: &str) -> bool {
        let Some((method, path)) = endpoint.split_once(' ') else { return false };
        let mut parts = self.path.split('/');
        let is_next = |wanted| {
            parts.next().is_some_and(|part| part == wanted || wanted == "{id}" && !part.is_empty())
        };
        self.method == method && path.split('/').all(is_next) && parts.next().is_none()
    }
}
