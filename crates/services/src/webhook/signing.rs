//! Webhook signatures, as specified by <https://www.standardwebhooks.com>.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use firstcome_domain::Millis;
use firstcome_secrets::keys::{Mac, mac};
use firstcome_secrets::token::access;
use hmac::Mac as _;
use http::{HeaderMap, HeaderName, HeaderValue};

const ID: HeaderName = HeaderName::from_static("webhook-id");
const TIMESTAMP: HeaderName = HeaderName::from_static("webhook-timestamp");
const SIGNATURE: HeaderName = HeaderName::from_static("webhook-signature");
/// The prefix of every webhook secret.
pub(super) const SECRET_PREFIX: &str = "whsec_";
const SECRET_BYTES_MIN: usize = 24;
const AGE_MAX_SECONDS: u64 = 300;

/// Decodes a `whsec_` signing secret; `None` if it is malformed or shorter than 24 bytes.
pub(crate) fn secret(text: &str) -> Option<Vec<u8>> {
    STANDARD
        .decode(text.trim().strip_prefix(SECRET_PREFIX)?)
        .ok()
        .filter(|it| it.len() >= SECRET_BYTES_MIN)
}

/// Builds a message's id, timestamp and signature headers, with one signature for each secret.
pub(crate) fn headers<'s>(
    secrets: impl IntoIterator<Item = &'s [u8]>,
    id: String,
    body: &[u8],
) -> HeaderMap {
    let timestamp = access::now().to_string();
    let sign = |secret| signature(secret, &id, &timestamp, body);
    let signatures = secrets.into_iter().map(sign).collect::<Vec<_>>().join(" ");
    // No header is dropped here, because letters, digits and base64 are always valid in a header value.
    let headers = [(ID, id), (TIMESTAMP, timestamp), (SIGNATURE, signatures)].into_iter();
    headers.filter_map(|(name, value)| Some((name, HeaderValue::try_from(value).ok()?))).collect()
}

/// Verifies a message's signature, and that its timestamp is within five minutes of `now` or of the
/// system time.
pub(crate) fn is_valid(secret: &[u8], headers: &HeaderMap, body: &[u8], now: Millis) -> bool {
    let [id, timestamp, signatures] = [ID, TIMESTAMP, SIGNATURE]
        .map(|name| headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default());
    let clocks = [now.get() / 1_000, i64::try_from(access::now()).unwrap_or_default()];
    let is_recent = timestamp
        .parse::<i64>()
        .is_ok_and(|at| clocks.iter().any(|now| at.abs_diff(*now) <= AGE_MAX_SECONDS));
    let mut given =
        signatures.split(' ').filter_map(|it| STANDARD.decode(it.strip_prefix("v1,")?).ok());
    is_recent && given.any(|it| message_mac(secret, id, timestamp, body).verify_slice(&it).is_ok())
}

pub(super) fn signature(secret: &[u8], id: &str, timestamp: &str, body: &[u8]) -> String {
    format!(
        "v1,{}",
        STANDARD.encode(message_mac(secret, id, timestamp, body).finalize().into_bytes())
    )
}

/// Returns the unfinalized HMAC of `id.timestamp.body`.
fn message_mac(secret: &[u8], id: &str, timestamp: &str, body: &[u8]) -> Mac {
    let mut mac = mac(secret);
    for part in [id.as_bytes(), b".", timestamp.as_bytes(), b".", body] {
        mac.update(part);
    }
    mac
}
