//! Reads the bearer token from a request, and verifies that this cluster or a configured external issuer
//! issued it.

use firstcome_secrets::keys::Keys;
use firstcome_secrets::token::access::{Bearer, TokenError, now, verify_at};
use firstcome_secrets::token::api_key;
use firstcome_services::issuer::{Issuers, Refusal};
use http::{HeaderMap, header};

/// Returns the bearer token in the `Authorization` header, or `None` without that header. Fails if
/// the header is malformed or repeated.
pub(crate) fn sent(headers: &HeaderMap) -> Result<Option<&str>, TokenError> {
    let mut sent = headers.get_all(header::AUTHORIZATION).iter();
    let Some(value) = sent.next() else { return Ok(None) };
    let parts = value.to_str().ok().and_then(|text| text.split_once(' '));
    match parts {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("bearer") && sent.next().is_none() => {
            Ok(Some(token.trim()))
        }
        _ => Err(TokenError::Invalid),
    }
}

/// Verifies the signature of a token from the cluster or an external issuer, and returns its
/// claims. An API key is only parsed. Checks that need stored state or the cluster's clock, such as
/// revocation, are left to `identity`.
pub(crate) fn verify(keys: &Keys, issuers: &Issuers, token: &str) -> Result<Bearer, TokenError> {
    if token.starts_with(api_key::PREFIX) {
        return api_key::parse(token).map(Bearer::ApiKey).ok_or(TokenError::Invalid);
    }
    let now = now();
    match verify_at(keys, token, now) {
        Err(TokenError::Invalid) if !issuers.is_empty() => {
            let verified = issuers.verify(token, now).map_err(|refused| match refused {
                Refusal::Expired => TokenError::Expired,
                Refusal::Invalid(reason) => TokenError::Refused(reason),
            });
            verified.map(Bearer::External)
        }
        own => own,
    }
}
