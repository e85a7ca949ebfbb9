//! The context that a route handler receives. It holds the validated request, gives access to the node,
//! and builds the response.

mod customer;
mod features;
mod history;
mod limits;
mod order_version;
mod pass;
mod propose;
mod read;
mod respond;
mod setup;
mod texts;

use std::str::FromStr;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use firstcome_domain::command::NewCustomer;
use firstcome_domain::receipt::ReceiptKey;
use firstcome_domain::value::Language;
use firstcome_domain::{Millis, View as _, find_receipt};
use firstcome_secrets::keys::{Mac, feed};
use hmac::Mac as _;
use http::HeaderMap;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;

pub(crate) use self::customer::Customer;
pub(crate) use self::propose::unexpected;
pub(crate) use self::read::Read;
pub(crate) use self::respond::PageRequest;
use crate::app::App;
use crate::caller::Caller;
use crate::limit::client::ClientAddress;
use crate::openapi::spec::{IfMatch, Spec};
use crate::pipeline::idempotency;
use crate::problem::{Code, Problem};
use crate::request::json::Json;
use crate::request::query::Query;
use crate::request::{body, language};
use crate::response::stream;
use firstcome_i18n::Locale;

/// A request that passed all checks of the pipeline.
pub(crate) struct Call {
    pub(crate) app: Arc<App>,
    pub(crate) route: &'static Spec,
    pub(crate) caller: Option<Caller>,
    /// The client's address, if rate limits apply to it.
    pub(crate) address: Option<ClientAddress>,
    /// The id in the path; empty if the route has none.
    pub(crate) path_id: String,
    /// The second id in the path, which names a sub-resource of the first.
    pub(crate) inner_id: String,
    pub(crate) headers: HeaderMap,
    pub(crate) query: Query,
    pub(crate) body: Bytes,
    pub(crate) key: Option<String>,
    /// Whether the caller is one of this node's own web pages, which can take the response as a Rust
    /// value instead of JSON.
    pub(crate) accepts_typed: bool,
    /// Whether the method is `HEAD`, so that the response will have no body.
    pub(crate) is_head: bool,
    /// A new customer's encryption key and their id at an external identity provider. Both are stored
    /// with the next command that this request proposes.
    pub(crate) newcomer: Mutex<Option<Box<NewCustomer>>>,
    /// The hash of the request, which shows whether a retry with the same `Idempotency-Key` is the same
    /// request. Set when the body is parsed, if the request has such a key.
    pub(crate) fingerprint: OnceLock<[u8; 32]>,
    /// Whether a command of this request has taken effect. The pipeline reads it if the handler fails.
    pub(super) took_effect: Arc<AtomicBool>,
}

impl Call {
    /// Returns the authenticated caller, or fails with `token_missing`, which can happen only on a
    /// public route.
    pub(crate) fn caller(&self) -> Result<Caller, Problem> {
        self.caller.ok_or_else(|| Problem::new(Code::TokenMissing))
    }

    /// Parses the `{id}` in the request's path. A malformed id fails with 404, like an unknown one.
    pub(crate) fn id<T: FromStr>(&self) -> Result<T, Problem> {
        self.path_id.parse().map_err(|_| Problem::new(Code::NotFound))
    }

    /// Parses the second id in the request's path, or fails with 404 if it is malformed.
    pub(crate) fn inner_id<T: FromStr>(&self) -> Result<T, Problem> {
        self.inner_id.parse().map_err(|_| Problem::new(Code::NotFound))
    }

    /// Deserializes the JSON body. If the request has an idempotency key, also computes and caches
    /// the request's fingerprint.
    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        let mac = self.key.as_ref().map(|_| self.fingerprint_key()).transpose()?;
        body::parse(&self.headers, &self.body, self.route.body_optional, |tree| {
            if let Some(mac) = mac {
                self.fingerprint.get_or_init(|| self.fingerprint_with(mac, tree));
            }
        })
    }

    /// Derives a secret for `subject` from a cluster key and the client's idempotency `key`, so
    /// that a retry gets the same secret without it being stored. Fails with `not_ready` if that
    /// cluster key is not loaded.
    pub(crate) fn secret_of(&self, key: &str, subject: &[u8]) -> Result<[u8; 32], Problem> {
        let mut mac = self.fingerprint_key()?;
        // Domain separation: request fingerprints use the same MAC key, but their input starts with a
        // route name. This fixed prefix thus keeps a secret from ever equalling a fingerprint.
        for part in [b"secret of a retry", key.as_bytes(), subject] {
            feed(&mut mac, part);
        }
        Ok(mac.finalize().into_bytes().into())
    }

    pub(super) fn fingerprint_key(&self) -> Result<Mac, Problem> {
        // The fingerprint key should be available, because the request pipeline loads the keyring before
        // it runs the handler of a write.
        self.app.keys.fingerprint().ok_or_else(|| Problem::new(Code::NotReady))
    }

    /// Computes the request's idempotency fingerprint from its route, path ids and body.
    pub(super) fn fingerprint_with(&self, mac: Mac, body: &Json<'_>) -> [u8; 32] {
        if !self.inner_id.is_empty() {
            return idempotency::fingerprint(
                mac,
                self.route,
                &format!("{}/{}", self.path_id, self.inner_id),
                body,
            );
        }
        idempotency::fingerprint(mac, self.route, &self.path_id, body)
    }

    /// Returns the key under which this request's result is stored for retries, or `None` without an
    /// `Idempotency-Key`. It consists of a scope, which hashes that header with the route and the caller
    /// (`principal`), and a fingerprint of the request's content.
    fn receipt_key(&self, principal: &[u8]) -> Result<Option<ReceiptKey>, Problem> {
        let Some(key) = self.key.as_deref() else { return Ok(None) };
        let mac = self.fingerprint_key()?;
        let fingerprint = self.fingerprint.get_or_init(|| {
            // The handler did not parse the body, so parse it here: the fingerprint must still cover it.
            let tree = serde_json::from_slice(&self.body).unwrap_or(Json::Null);
            self.fingerprint_with(mac, &tree)
        });
        let scope = idempotency::scope(principal, self.route, key.as_bytes());
        Ok(Some(ReceiptKey { scope, fingerprint: *fingerprint }))
    }

    /// Returns whether a result is already stored under the request's idempotency key, so that a retry
    /// would replay it. This node's state must be up to date before the call.
    pub(crate) fn is_repeat(&self, principal: &[u8]) -> Result<bool, Problem> {
        let Some(key) = self.receipt_key(principal)? else { return Ok(false) };
        let now = self.now();
        let receipt = self.app.node.read(|rows| find_receipt(rows, key.scope))?;
        Ok(receipt.is_some_and(|(receipt, _)| now < receipt.expires_at))
    }

    /// Returns the version in the `If-Match` header. Fails with `precondition_required` if the
    /// header is missing.
    pub(crate) fn if_match(&self) -> Result<u64, Problem> {
        self.if_match_sent()?.ok_or_else(|| Problem::new(Code::PreconditionRequired))
    }

    /// Returns the version in `If-Match`, if the header is sent. Weak tags are accepted, since only
    /// versions are compared. A tag in an unknown format matches no version.
    pub(crate) fn if_match_sent(&self) -> Result<Option<u64>, Problem> {
        let mut sent = self.headers.get_all(http::header::IF_MATCH).iter();
        let Some(tag) = sent.next() else { return Ok(None) };
        let tag = tag.to_str().map_or_default(str::trim);
        if tag.is_empty() || tag == "*" || tag.contains(',') || sent.next().is_some() {
            let detail = "send exactly one ETag, that of the object you read, such as \"3\"";
            return Err(Problem::field("/header/If-Match", "invalid", detail));
        }
        let tag = tag.strip_prefix("W/").unwrap_or(tag);
        let tag = tag.strip_prefix('"').and_then(|tag| tag.strip_suffix('"')).unwrap_or(tag);
        let digits = tag.split_once('-').map_or(tag, |(version, _)| version);
        Ok(Some(digits.parse().unwrap_or(u64::MAX)))
    }

    /// Returns whether the route declares `If-Match` in `Spec::if_match`, and the request has one
    /// that can match no version: an empty value, `*`, several tags, or a tag in an unknown format.
    pub(super) fn has_malformed_if_match(&self) -> bool {
        self.route.if_match != IfMatch::Unused
            && matches!(self.if_match_sent(), Err(_) | Ok(Some(u64::MAX)))
    }

    /// Returns the `id` of the last event that a client received before it reconnected.
    pub(crate) fn last_event_id(&self) -> Option<&str> {
        self.headers.get("last-event-id")?.to_str().ok()
    }

    /// Whether the client wants server-sent events.
    pub(crate) fn wants_stream(&self) -> bool {
        let accept = self.headers.get(http::header::ACCEPT).and_then(|value| value.to_str().ok());
        accept.is_some_and(|text| text.contains(stream::MEDIA))
    }

    /// Returns the languages that the shop offers, or English and Korean if it has configured none.
    /// Returns an empty list if this node's state cannot be read.
    pub(crate) fn languages(&self) -> Vec<Locale> {
        self.app
            .node
            .read(|rows| Locale::offered(&rows.shop().profile.languages))
            .unwrap_or_default()
    }

    /// Returns the client's preferred language, which is stored for mails to this client.
    pub(crate) fn language(&self) -> Language {
        let preferred = Locale::among(&self.languages(), language::sent(&self.headers));
        Language::from_tag(preferred.tag()).unwrap_or(Language::English)
    }

    /// Returns the current time on the cluster's clock, as this node sees it.
    pub(crate) fn now(&self) -> Millis {
        self.app.node.log_time()
    }
}
