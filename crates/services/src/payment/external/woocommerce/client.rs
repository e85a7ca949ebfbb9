//! A client for WooCommerce's REST API that copes with the caches, redirects and plugins in front of
//! that API.
//!
//! Only `GET` and `POST` are sent, because many web hosts block the other methods.

use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderValue, StatusCode};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::outbound::WebUrl;
use crate::payment::explanation;
use crate::payment::external::driver::{ENDPOINT, KEY_REFUSED};
use crate::payment::gateway::{CallError, Failure};
use crate::payment::http::{Content, HttpClient, Outgoing, Reply};
use crate::payment::incidents::{KEY, REFUSAL, REPLY, WRITE};
use crate::payment::limiter::Permit;

pub(super) const REDIRECTED: &str = "redirected";
pub(super) const READ_ONLY: &str = "key_read_only";
/// The error code for a write that was refused by something in front of the API, such as a firewall.
pub(super) const BLOCKED: &str = "request_blocked";
/// The error code for a write during which WooCommerce's PHP code failed with status 500.
pub(super) const CRASHED: &str = "server_error_500";
pub(super) const UNREADABLE: CallError =
    CallError { code: "reply_unreadable", kind: Failure::Unknown };
/// When a response body begins with a PHP warning, the parser tries its opening brackets one by one as
/// the start of the JSON. It gives up after this many.
const BRACKETS_MAX: usize = 64;

pub(in crate::payment) struct Client {
    pub(in crate::payment) http: HttpClient,
    /// The path of the WordPress site, without a final slash.
    root: String,
    /// Whether WordPress uses its "plain" permalink style. It then has no `/wp-json` path, and the API
    /// route goes into the `rest_route` query parameter.
    has_plain_permalinks: AtomicBool,
    /// The target URL of the last redirect.
    redirect: Mutex<Option<String>>,
}

/// A response whose body is JSON.
pub(super) struct Response {
    pub(super) status: StatusCode,
    pub(super) body: Value,
}

impl Response {
    /// Returns the code of a WordPress error, or an empty string if the body has none.
    pub(super) fn code(&self) -> &str {
        self.body["code"].as_str().unwrap_or_default()
    }
}

/// Builds the Basic `Authorization` header from `USER:PASSWORD`; `None` if `secret` has another
/// form. The password may contain spaces.
pub(in crate::payment) fn login(secret: &str) -> Option<HeaderMap> {
    let secret = Some(secret.trim()).filter(|it| !it.contains(char::is_control))?;
    secret.split_once(':').filter(|(user, password)| !user.is_empty() && !password.is_empty())?;
    let value = HeaderValue::try_from(format!("Basic {}", STANDARD.encode(secret))).ok()?;
    Some([(AUTHORIZATION, value)].into_iter().collect())
}

impl Client {
    pub(super) fn new(http: HttpClient, path: &str) -> Self {
        let root =
            path.trim_end_matches('/').trim_end_matches("/wc/v3").trim_end_matches("/wp-json");
        let (has_plain_permalinks, redirect) = Default::default();
        Self { http, root: root.to_owned(), has_plain_permalinks, redirect }
    }

    /// Sends a `GET` to an API route, and deserializes the response. Any status but a success is an
    /// error.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        route: &str,
        query: &[(&str, &str)],
    ) -> Result<T, CallError> {
        self.success(permit, self.read(permit, route, query).await?)
    }

    /// Sends a `GET` to an API route, and returns its JSON body, or `null` on any failure.
    pub(super) async fn get_optional(
        &self,
        permit: &Permit<'_>,
        route: &str,
        query: &[(&str, &str)],
    ) -> Value {
        let response = self.read(permit, route, query).await.ok();
        response.filter(|it| it.status.is_success()).map_or_default(|it| it.body)
    }

    /// Sends a `GET` to an API route. If the reply is a redirect, or a 200 or 404 without JSON,
    /// retries with the other URL style (`/wp-json` or `?rest_route=`), and remembers the style
    /// that works. A 4xx response with a JSON body is returned for the caller to inspect.
    pub(super) async fn read(
        &self,
        permit: &Permit<'_>,
        route: &str,
        query: &[(&str, &str)],
    ) -> Result<Response, CallError> {
        let send = async |is_plain| {
            // Add a unique query parameter, because a page cache may ignore `no-store`. The cache can
            // then neither return an old response nor give this one to a stranger.
            let unique = format!("{:032x}", rand::random::<u128>());
            let query = [query, &[("firstcome", &unique)]].concat();
            let target = self.target(route, &query, is_plain);
            self.http.send(permit, Outgoing::get(ENDPOINT, &target)).await
        };
        let is_plain = self.has_plain_permalinks.load(Ordering::Relaxed);
        let reply = send(is_plain).await?;
        let first = self.response(permit, &reply);
        let is_page = matches!(reply.status.as_u16(), 200 | 300..=399 | 404);
        if first.is_ok() || !is_page {
            return first;
        }
        let second = send(!is_plain).await?;
        let Some(body) = json_in(&second.body) else {
            return first;
        };
        if second.status.is_redirection() {
            return first;
        }
        // Check that the response really comes from WooCommerce's API. A server that ignores the
        // `rest_route` parameter may answer with its own JSON error.
        let is_api = second.status.is_success()
            || body["code"].as_str().is_some_and(|it| it.starts_with("woocommerce_"));
        if !is_api {
            return first;
        }
        self.has_plain_permalinks.store(!is_plain, Ordering::Relaxed);
        self.response(permit, &second)
    }

    /// Posts to an API route, and deserializes the response. Any status but a success is an error.
    pub(super) async fn post<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        route: &str,
        body: Value,
    ) -> Result<T, CallError> {
        self.success(permit, self.try_post(permit, route, &[], body).await?)
    }

    /// Deletes the object at an API route for good.
    pub(super) async fn delete(&self, permit: &Permit<'_>, route: &str) -> Result<(), CallError> {
        let query = [("_method", "DELETE"), ("force", "true")];
        let response = self.try_post(permit, route, &query, serde_json::json!({})).await?;
        self.success::<Value>(permit, response).map(drop)
    }

    /// Posts to an API route. A 401, a 403 and a firewall's page are errors, but other 4xx responses of
    /// the API are returned for the caller to inspect. Also records or clears the incident about a key
    /// that cannot write.
    pub(super) async fn try_post(
        &self,
        permit: &Permit<'_>,
        route: &str,
        query: &[(&str, &str)],
        body: Value,
    ) -> Result<Response, CallError> {
        let target = self.target(route, query, self.has_plain_permalinks.load(Ordering::Relaxed));
        let request = Outgoing::post(ENDPOINT, &target, Content::Json(body));
        let reply = self.http.send(permit, request).await?;
        let notes = &self.http.notes;
        let is_api = json_in(&reply.body).is_some_and(|it| it["code"].is_string());
        let (code, kind) = match reply.status.as_u16() {
            // A refusal that is not an API error comes from something like a firewall, which may block
            // only the requests that contain one particular buyer's address. So do not classify it as a
            // misconfiguration, because that would stop the calls for all buyers at once.
            403 | 405 | 406 if !is_api => (BLOCKED, Failure::NotSent),
            401 | 403 => (READ_ONLY, Failure::Misconfigured),
            500 => return Err(CallError { code: CRASHED, kind: Failure::Unknown }),
            _ => {
                if reply.status.is_success() {
                    notes.worked(WRITE);
                }
                return self.response(permit, &reply);
            }
        };
        // Record a refused write as a separate kind of incident, so that a later successful read does
        // not clear it.
        notes.refused(WRITE, code, permit);
        Err(CallError { code, kind })
    }

    /// Deserializes the body of a successful response. Otherwise records an incident, and fails.
    pub(super) fn success<T: DeserializeOwned>(
        &self,
        permit: &Permit<'_>,
        response: Response,
    ) -> Result<T, CallError> {
        if matches!(response.status.as_u16(), 401 | 403) {
            return Err(self.key_refused(permit));
        }
        if !response.status.is_success() {
            self.http.notes.refused(REFUSAL, response.code(), permit);
            return Err(CallError::refused("refused"));
        }
        serde_json::from_value(response.body).map_err(|_| {
            self.http.notes.failed(REPLY, "unexpected_json");
            UNREADABLE
        })
    }

    /// Returns the base URL of the site that the last redirect pointed to. Returns `None` if there was
    /// no redirect, or it stayed within the configured site.
    pub(super) fn redirected_site(&self) -> Option<String> {
        let location = self.redirect.lock().clone()?;
        let target = WebUrl::parse(&location)?;
        let site = location.split('?').next()?.split("/wp-json").next()?.trim_end_matches('/');
        let is_same = target.has_server_of(self.http.url())
            && WebUrl::parse(site)?.path().trim_end_matches('/') == self.root;
        if is_same {
            return None;
        }
        Some(site.chars().take(200).collect())
    }

    /// Records an incident about a rejected key, and returns the matching error.
    fn key_refused(&self, permit: &Permit<'_>) -> CallError {
        self.http.notes.refused(KEY, KEY_REFUSED, permit);
        CallError { code: KEY_REFUSED, kind: Failure::Misconfigured }
    }

    /// Builds the path and query for an API route. `is_plain` selects `?rest_route=` over
    /// `/wp-json`.
    fn target(&self, route: &str, query: &[(&str, &str)], is_plain: bool) -> String {
        let root = &self.root;
        let route = format!("/wc/v3{route}");
        let mut pairs = form_urlencoded::Serializer::new(String::new());
        if is_plain {
            format!(
                "{root}/?{}",
                pairs.append_pair("rest_route", &route).extend_pairs(query).finish()
            )
        } else if query.is_empty() {
            format!("{root}/wp-json{route}")
        } else {
            format!("{root}/wp-json{route}?{}", pairs.extend_pairs(query).finish())
        }
    }

    /// Parses an HTTP reply as an API response. A 5xx, a redirect and a body without JSON are errors. A
    /// redirect's target is remembered.
    ///
    /// A body without JSON is also recorded as an incident for the alarms. With status 401 or 403, it
    /// counts as a rejected API key. Otherwise it counts as an unreadable reply, and the next readable
    /// reply clears that incident.
    fn response(&self, permit: &Permit<'_>, reply: &Reply) -> Result<Response, CallError> {
        let status = reply.status;
        let notes = &self.http.notes;
        if status.is_server_error() {
            return Err(reply.failure());
        }
        if status.is_redirection() {
            self.redirect.lock().clone_from(&reply.location);
            return Err(CallError { code: REDIRECTED, kind: Failure::NotSent });
        }
        let Some(body) = json_in(&reply.body) else {
            if matches!(status.as_u16(), 401 | 403) {
                return Err(self.key_refused(permit));
            }
            notes.failed(REPLY, &format!("http_{}", status.as_u16()));
            return Err(UNREADABLE);
        };
        if !status.is_success() {
            // Extract the error message again from the parsed JSON. The HTTP client may have missed it
            // if the body also contains a PHP warning.
            permit.set_explanation(explanation::of(&body));
        }
        notes.worked(REPLY);
        Ok(Response { status, body })
    }
}

/// Parses the JSON in a response body, skipping a byte order mark or PHP warnings that a plugin has
/// added. Returns `None` if there is no JSON, or it is cut short. JSON that follows other text must
/// end the body, because a warning can contain brackets too.
fn json_in(body: &[u8]) -> Option<Value> {
    let text = String::from_utf8_lossy(body);
    let text = text.trim_start_matches(|c: char| c == '\u{feff}' || c.is_whitespace());
    for (at, _) in text.match_indices(['{', '[']).take(BRACKETS_MAX) {
        let rest = text.get(at..)?;
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<Value>();
        match values.next()? {
            Ok(value) if at == 0 || rest.get(values.byte_offset()..)?.trim().is_empty() => {
                return Some(value);
            }
            Err(error) if error.is_eof() => return None,
            Ok(_) | Err(_) => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn json_is_extracted_from_a_response_with_a_byte_order_mark_or_php_warnings() {
        for body in [
            "\u{feff}\u{feff}\n[{\"id\":1}]",
            "<b>Warning</b>: Undefined key [] in {closure} on line <b>[7]</b><br />\n[{\"id\":1}]\n",
            "[31-Dec-2026 10:00:00 UTC] PHP Notice: {}\n[{\"id\":1}]",
            "[{\"id\":1}]<br />\n<b>Warning</b>: at shutdown",
        ] {
            assert_eq!(json_in(body.as_bytes()), Some(json!([{ "id": 1 }])), "{body}");
        }
    }

    #[test]
    fn no_json_is_extracted_from_an_html_response_or_a_truncated_json_response() {
        for body in
            ["", "<script>var all = [];</script>", "[{\"id\":1,\"meta_data\":[]", "Oh [{\"a\":{}"]
        {
            assert_eq!(json_in(body.as_bytes()), None, "{body}");
        }
    }
}
