//! Fuzz targets for the JWTs and key sets (JWKS) of an external token issuer that a shop trusts.

use std::sync::OnceLock;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use firstcome_api::fuzz;
use firstcome_services::issuer::{Audience, IssuerAlgorithm, IssuerOptions, Issuers, KeySource};
use serde_json::{Value, json};

use crate::Reached;

/// The Unix time at which tokens are validated.
const NOW: u64 = 1_800_000_000;
const ISSUER: &str = "shop";
const AUDIENCE: &str = "firstcome";
/// Two more issuers. Their tokens have no `aud` claim, and carry `CLIENT` in `client_id` (Cognito)
/// or `azp` (Clerk) instead.
const COGNITO: &str = "cognito";
const CLERK: &str = "clerk";
const CLIENT: &str = "web";
const SECRET: &[u8] = b"thirty-two bytes that we all know";
const LEEWAY_SECONDS: u64 = 5;
const DAY_SECONDS: u64 = 86_400;
const TOKEN_BYTES_MAX: usize = 8192;

/// Checks that a token is accepted if and only if it follows `docs/reference/issuers.md`. The input
/// is either a token, or a header, a zero byte and claims, which are signed here so that the fuzzer
/// gets past the signature check.
pub fn issuer_token(data: &[u8]) -> Reached {
    let mut parts = data.splitn(2, |byte| *byte == 0);
    let (Some(header), Some(claims)) = (parts.next(), parts.next()) else {
        let Ok(token) = std::str::from_utf8(data) else { return Reached::Refused };
        let accepted = fuzz::issuer_token(issuers(), token, NOW).is_some();
        assert!(!accepted || written(token).is_some_and(|(head, body)| fits(&head, &body)));
        return reached(accepted);
    };
    let accepted = fuzz::issuer_token(issuers(), &fuzz::signed(SECRET, header, claims), NOW);
    let Ok(claims) = serde_json::from_slice::<Value>(claims) else {
        assert_eq!(accepted, None, "claims are JSON");
        return Reached::Refused;
    };
    // The server may accept a header that `serde_json` cannot parse into a `Value`: it skips
    // unknown fields, even those with out-of-range numbers. Such a token is not checked further.
    let Ok(header) = serde_json::from_slice::<Value>(header) else {
        return reached(accepted.is_some());
    };
    let fits = fits(&header, &claims);
    assert!(accepted.is_none() || fits, "{header} {claims}");
    // Tries the token again in normalized form, without duplicate members or whitespace.
    let token = fuzz::signed(SECRET, header.to_string().as_bytes(), claims.to_string().as_bytes());
    let again = fuzz::issuer_token(issuers(), &token, NOW);
    assert_eq!(again.is_some(), fits && token.len() <= TOKEN_BYTES_MAX, "{header} {claims}");
    if let (Some(user), Some(again)) = (accepted, again) {
        assert_eq!(user, again, "{claims}");
        let mut least = match claims["iss"].as_str() {
            Some(COGNITO) => json!({ "iss": COGNITO, "client_id": CLIENT, "token_use": "access" }),
            Some(CLERK) => json!({ "iss": CLERK, "azp": CLIENT, "sid": "s" }),
            _ => json!({ "iss": ISSUER, "aud": AUDIENCE }),
        };
        (least["sub"], least["exp"]) = (claims["sub"].clone(), json!(NOW));
        let least = fuzz::signed(SECRET, br#"{"alg":"HS256"}"#, least.to_string().as_bytes());
        let same = fuzz::issuer_token(issuers(), &least, NOW);
        assert_eq!(same, Some(user), "only issuer and subject make the user");
    }
    reached(accepted.is_some())
}

fn issuers() -> &'static Issuers {
    static ISSUERS: OnceLock<Issuers> = OnceLock::new();
    ISSUERS.get_or_init(|| {
        // `NamedTempFile` creates the file with owner-only permissions, which suits a secret.
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(file.path(), STANDARD.encode(SECRET)).expect("the secret");
        let options = |(issuer, audience): (&str, Audience)| IssuerOptions {
            issuer: issuer.to_owned(),
            audience,
            algorithms: vec![IssuerAlgorithm::Hs256],
            keys: KeySource::SecretFile(file.path().to_owned()),
            subject_claim: "sub".to_owned(),
            identity_claim: Some("person".to_owned()),
        };
        let all = [
            (ISSUER, Audience::Named(AUDIENCE.to_owned())),
            (COGNITO, Audience::CognitoClients(vec![CLIENT.to_owned()])),
            (CLERK, Audience::ClerkOrigins(vec![CLIENT.to_owned()])),
        ];
        Issuers::load(&all.map(options)).expect("issuers")
    })
}

const fn reached(accepted: bool) -> Reached {
    if accepted { Reached::Accepted } else { Reached::Refused }
}

/// Decodes the header and the claims of a token.
fn written(token: &str) -> Option<(Value, Value)> {
    let mut parts = token
        .split('.')
        .map(|part| serde_json::from_slice::<Value>(&URL_SAFE_NO_PAD.decode(part).ok()?).ok());
    Some((parts.next()??, parts.next()??))
}

/// Returns whether a correctly signed token follows the rules of `docs/reference/issuers.md`.
fn fits(header: &Value, claims: &Value) -> bool {
    let is_text_or_nothing = |name: &str| header[name].is_null() || header[name].is_string();
    let typ = header["typ"].as_str().unwrap_or("JWT").to_ascii_lowercase();
    let has_forbidden =
        ["jku", "jwk", "x5u", "x5c", "crit"].iter().any(|name| header.get(*name).is_some());
    let header_fits = header["alg"] == "HS256"
        && is_text_or_nothing("kid")
        && is_text_or_nothing("typ")
        && ["jwt", "at+jwt", "application/at+jwt"].contains(&typ.as_str())
        && !has_forbidden;
    let is_for_us = match (claims["iss"].as_str(), claims.get("aud")) {
        (Some(ISSUER), Some(Value::Array(many))) => {
            many.iter().all(Value::is_string) && many.contains(&json!(AUDIENCE))
        }
        (Some(ISSUER), Some(one)) => *one == AUDIENCE,
        (Some(COGNITO), None) => claims["client_id"] == CLIENT && claims["token_use"] == "access",
        (Some(CLERK), None) => {
            claims["azp"] == CLIENT && claims["sid"].is_string() && claims["sts"] != "pending"
        }
        _ => false,
    };
    let started = |name: &str| {
        claims.get(name).is_none_or(|at| seconds(at).is_some_and(|at| at <= NOW + LEEWAY_SECONDS))
    };
    let lives = seconds(&claims["exp"]).is_some_and(|exp| {
        exp.saturating_add(LEEWAY_SECONDS) > NOW && exp <= NOW + DAY_SECONDS + LEEWAY_SECONDS
    });
    let names = claims["sub"].as_str().is_some_and(|sub| (1..=255).contains(&sub.len()));
    header_fits && is_for_us && lives && started("nbf") && started("iat") && names
}

fn seconds(value: &Value) -> Option<u64> {
    let fraction = |value: f64| Duration::try_from_secs_f64(value).ok().map(|at| at.as_secs());
    value.as_u64().or_else(|| fraction(value.as_f64()?))
}

/// Fuzzes JWKS parsing: it never loads more keys than the set has supported public keys.
pub fn jwks(data: &[u8]) -> Reached {
    let Some(count) = fuzz::jwks(data) else { return Reached::Refused };
    let set: Value = serde_json::from_slice(data).expect("what is accepted is JSON");
    let keys = set["keys"].as_array().expect("and has keys");
    let is_public = |key: &&Value| {
        (key["kty"] == "RSA" && key["n"].is_string())
            || (key["kty"] == "EC" && key["crv"] == "P-256")
            || (key["kty"] == "OKP" && key["crv"] == "Ed25519")
    };
    assert!((1..=keys.iter().filter(is_public).count()).contains(&count), "{count} of {set}");
    let again = json!({ "keys": keys }).to_string();
    assert_eq!(fuzz::jwks(again.as_bytes()), Some(count), "{set}");
    Reached::Accepted
}
