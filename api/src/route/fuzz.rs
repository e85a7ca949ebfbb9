//! Entry points for fuzz targets: the `Idempotency-Key` header, the hashes that identify a retry,
//! refresh tokens, API keys, and the tokens and key sets of external issuers. Not part of the API.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use firstcome_domain::receipt::ReceiptKey;
use firstcome_domain::{ApiKeyId, UserId};
use firstcome_secrets::keys;
use firstcome_secrets::token::refresh::RefreshToken;
use firstcome_secrets::token::{api_key, refresh};
use firstcome_services::issuer::{IssuerAlgorithm, IssuerKeys, Issuers};
use http::{HeaderMap, HeaderValue};
use jsonwebtoken::{Algorithm, EncodingKey, crypto};

use crate::openapi::spec::{KeyRule, Spec};
use crate::pipeline::idempotency;
use crate::request::json::Json;

const CREATE: Spec = Spec::of(firstcome_api_types::op::create_order::OPERATION);

/// Parses these `Idempotency-Key` header values as `POST /v1/orders` does, and returns the key or the
/// error code. Returns `None` if a value is not valid in an HTTP header.
pub fn idempotency_key(sent: &[&[u8]]) -> Option<Result<Option<String>, &'static str>> {
    let mut headers = HeaderMap::new();
    for value in sent {
        headers.append("idempotency-key", HeaderValue::from_bytes(value).ok()?);
    }
    Some(
        idempotency::header(&headers, KeyRule::Required).map_err(|problem| problem.code().as_str()),
    )
}

/// Computes the two hashes that identify a retry of `POST /v1/orders`: one of the caller and the
/// `Idempotency-Key`, and one of the request's content. Uses a fixed test key.
pub fn receipt_key(caller: u128, key: &str, body: &[u8]) -> ReceiptKey {
    let body = serde_json::from_slice(body).unwrap_or(Json::Null);
    ReceiptKey {
        scope: idempotency::scope(
            UserId::new(caller).to_string().as_bytes(),
            &CREATE,
            key.as_bytes(),
        ),
        fingerprint: idempotency::fingerprint(keys::mac(&[7; 32]), &CREATE, "", &body),
    }
}

/// Returns a refresh token under a fixed test key.
pub fn refresh_token(session: &str, generation: u32) -> String {
    refresh::refresh_token(keys::mac(&[7; 32]), session, generation)
}

/// Verifies a token made by [`refresh_token`], and returns its session id and generation, or `None`
/// if it is invalid.
pub fn read_refresh_token(text: &str) -> Option<(String, u32)> {
    let token = RefreshToken::parse(text)?;
    if !token.verify(keys::mac(&[7; 32])) {
        return None;
    }
    Some((token.session(), token.generation))
}

/// Formats an API key as clients send it, from its id and secret.
pub fn api_key(id: ApiKeyId, secret: &str) -> String {
    api_key::text_of(id, secret).to_string()
}

/// Parses an API key into its id and the hash of its secret.
pub fn read_api_key(text: &str) -> Option<(ApiKeyId, [u8; 32])> {
    api_key::parse(text).map(|claim| (claim.id, claim.secret))
}

/// Verifies an external issuer's token and returns its customer, or `None` if it is invalid. `now`
/// is in seconds since 1970.
pub fn issuer_token(issuers: &Issuers, token: &str, now: u64) -> Option<UserId> {
    Some(issuers.verify(token, now).ok()?.id)
}

/// Builds a JWT from an arbitrary header and claims, signed with HS256.
pub fn signed(secret: &[u8], header: &[u8], claims: &[u8]) -> String {
    let message = format!("{}.{}", URL_SAFE_NO_PAD.encode(header), URL_SAFE_NO_PAD.encode(claims));
    let signature = EncodingKey::from_secret(secret)
        .and_then(|key| crypto::sign(message.as_bytes(), &key, Algorithm::HS256))
        .unwrap_or_default();
    format!("{message}.{signature}")
}

/// Parses a JSON Web Key Set and returns its number of usable keys, or `None` if it is invalid.
pub fn jwks(bytes: &[u8]) -> Option<usize> {
    let public = [IssuerAlgorithm::Rs256, IssuerAlgorithm::Es256, IssuerAlgorithm::EdDsa];
    IssuerKeys::parse_jwks(bytes, &public).ok().map(|ring| ring.key_count())
}
