//! Tests which tokens from an external issuer are accepted or refused, and how its keys are
//! refreshed.

use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::fetch::FetchError;
use super::fixture::{SECRET, ed25519_jwk, es256_jwk, rs256_jwk, sign, sign_with_secret, unsigned};
use super::refresh::{KeyCache, KeyFile, keep_fetched};
use super::*;

const NOW: u64 = 1_800_000_000;
const SHOP: &str = "https://shop.example";
const TILL: &str = "till";
const PUBLIC: [IssuerAlgorithm; 3] =
    [IssuerAlgorithm::Rs256, IssuerAlgorithm::Es256, IssuerAlgorithm::EdDsa];

fn options(issuer: &str, algorithms: &[IssuerAlgorithm], keys: KeySource) -> IssuerOptions {
    IssuerOptions {
        issuer: issuer.to_owned(),
        audience: Audience::Named("firstcome".to_owned()),
        algorithms: algorithms.to_vec(),
        keys,
        subject_claim: "sub".to_owned(),
        identity_claim: None,
    }
}

fn all_keys() -> Value {
    json!({ "keys": [rs256_jwk("r"), es256_jwk("e"), ed25519_jwk("d")] })
}

fn of_shop(set: &Value) -> Issuer {
    let ring = IssuerKeys::parse_jwks(set.to_string().as_bytes(), &PUBLIC).unwrap();
    Issuer::new(options(SHOP, &PUBLIC, KeySource::JwksFile(PathBuf::new())), ring)
}

/// Returns two issuers: the shop, with public keys, and a till, with a shared secret.
fn issuers() -> Issuers {
    let till = options(TILL, &[IssuerAlgorithm::Hs256], KeySource::SecretFile(PathBuf::new()));
    let till = Issuer::new(till, IssuerKeys::parse_secret(SECRET).unwrap());
    Issuers { issuers: vec![Arc::new(of_shop(&all_keys())), Arc::new(till)], client: None }
}

fn claims() -> Value {
    json!({ "iss": SHOP, "aud": "firstcome", "sub": "alice", "exp": NOW + 600 })
}

fn of_till() -> Value {
    with(claims(), "iss", json!(TILL))
}

fn with(mut claims: Value, name: &str, value: Value) -> Value {
    claims[name] = value;
    claims
}

fn without(mut claims: Value, name: &str) -> Value {
    claims.as_object_mut().unwrap().remove(name);
    claims
}

fn header(algorithm: IssuerAlgorithm) -> Value {
    let kid = match algorithm {
        IssuerAlgorithm::Rs256 => "r",
        IssuerAlgorithm::Es256 => "e",
        IssuerAlgorithm::EdDsa => "d",
        IssuerAlgorithm::Hs256 => "any",
    };
    json!({ "alg": algorithm.as_str(), "kid": kid })
}

/// Signs `claims` with the shop's key, and verifies the token.
fn judge(claims: &Value) -> Result<External, Refusal> {
    let algorithm = IssuerAlgorithm::EdDsa;
    issuers().verify(&sign(algorithm, &header(algorithm), claims), NOW)
}

#[track_caller]
fn refused(verified: Result<External, Refusal>, part: &str) {
    match verified {
        Err(Refusal::Invalid(reason)) if reason.contains(part) => {}
        other => panic!("expected a refusal with {part:?}: {other:?}"),
    }
}

#[test]
fn a_token_of_every_supported_algorithm_authenticates_a_customer() {
    for algorithm in IssuerAlgorithm::ALL {
        let claims = if algorithm == IssuerAlgorithm::Hs256 { of_till() } else { claims() };
        let token = sign(algorithm, &header(algorithm), &claims);
        let caller = issuers().verify(&token, NOW).unwrap();
        let id = user_id(claims["iss"].as_str().unwrap(), "alice");
        assert_eq!(caller.id, id, "{algorithm:?}");
    }
}

#[test]
fn a_cached_token_is_refused_once_it_expires_or_its_key_is_replaced() {
    let issuers = issuers();
    let algorithm = IssuerAlgorithm::Hs256;
    let token = sign(algorithm, &header(algorithm), &of_till());
    issuers.verify(&token, NOW).unwrap();
    assert_eq!(issuers.verify(&token, NOW + 3600), Err(Refusal::Expired));
    let forged = sign_with_secret(&[7; 32], &header(algorithm), &of_till());
    refused(issuers.verify(&forged, NOW), "signature");
    issuers.named(TILL).unwrap().replace(IssuerKeys::parse_secret(&"A".repeat(44)).unwrap());
    refused(issuers.verify(&token, NOW), "signature");
}

/// The expected ids were computed by another program from the documented formula.
#[test]
fn the_user_id_is_the_documented_hash_of_the_tokens_issuer_and_subject() {
    assert_eq!(user_id(SHOP, "alice").to_string(), "usr_0651DA7N9WHKH8KRPKGSAMDZ35");
    assert_eq!(
        user_id(SHOP, "\u{ae40}\u{bbfc}\u{c218}").to_string(),
        "usr_5SJJW1RFF9GN4R57G3RTY7X7MA"
    );
    assert_ne!(user_id("ab", "c"), user_id("a", "bc"));
}

#[test]
fn no_claim_can_grant_a_staff_role_or_choose_the_user_id() {
    for (name, value) in [
        ("role", json!("admin")),
        ("roles", json!(["admin"])),
        ("scope", json!("cluster:admin")),
        ("typ", json!("at+jwt")),
    ] {
        judge(&with(claims(), name, value)).unwrap();
    }
    let own = user_id(SHOP, "alice").to_string();
    assert_ne!(judge(&with(claims(), "sub", json!(own))).unwrap().id.to_string(), own);
}

#[test]
fn a_token_with_alg_none_or_an_algorithm_that_does_not_match_its_key_is_rejected() {
    let issuers = issuers();
    for alg in ["none", "None", "NONE", "", "HS256", "HS384", "RS384", "PS256", "ES384", "ES256K"] {
        let head = json!({ "alg": alg, "kid": "d" });
        let message = unsigned(&head, &claims());
        refused(issuers.verify(&format!("{message}."), NOW), "alg");
        refused(issuers.verify(&sign(IssuerAlgorithm::EdDsa, &head, &claims()), NOW), "alg");
    }
    // Uses each public key as an HMAC secret, in every form that a careless verifier might store
    // it.
    let set = all_keys();
    for key in set["keys"].as_array().unwrap() {
        let numbers = ["n", "x", "y"].into_iter().filter_map(|name| key[name].as_str());
        let mut forms: Vec<Vec<u8>> = vec![key.to_string().into_bytes()];
        for number in numbers {
            use base64::Engine as _;
            forms.push(number.as_bytes().to_vec());
            forms.push(base64::engine::general_purpose::URL_SAFE_NO_PAD.decode(number).unwrap());
        }
        for form in forms {
            for claims in [claims(), of_till()] {
                let head = json!({ "alg": "HS256", "kid": key["kid"] });
                let token = sign_with_secret(&form, &head, &claims);
                assert!(issuers.verify(&token, NOW).is_err(), "{head}");
            }
        }
    }
    // Uses one issuer's algorithm with the other's claims, and one key's algorithm with another
    // key.
    let shop = sign(IssuerAlgorithm::Hs256, &header(IssuerAlgorithm::Hs256), &claims());
    refused(issuers.verify(&shop, NOW), "alg");
    let till = sign(IssuerAlgorithm::EdDsa, &header(IssuerAlgorithm::EdDsa), &of_till());
    refused(issuers.verify(&till, NOW), "alg");
    for algorithm in PUBLIC {
        for other in PUBLIC.into_iter().filter(|other| *other != algorithm) {
            let token = sign(algorithm, &header(other), &claims());
            refused(issuers.verify(&token, NOW), "signature");
            let mixed = json!({ "alg": algorithm.as_str(), "kid": header(other)["kid"] });
            refused(issuers.verify(&sign(algorithm, &mixed, &claims()), NOW), "not known");
        }
    }
}

#[test]
fn a_token_whose_header_embeds_or_links_to_its_own_key_is_rejected() {
    let algorithm = IssuerAlgorithm::EdDsa;
    for field in ["jku", "jwk", "x5u", "x5c", "crit"] {
        for value in
            [json!("https://evil.example"), json!(ed25519_jwk("d")), json!([]), json!(null)]
        {
            let head = with(header(algorithm), field, value);
            refused(issuers().verify(&sign(algorithm, &head, &claims()), NOW), field);
        }
    }
    for typ in ["logout+jwt", "dpop+jwt", "JWE", ""] {
        let head = with(header(algorithm), "typ", json!(typ));
        refused(issuers().verify(&sign(algorithm, &head, &claims()), NOW), "typ");
    }
    for (field, value) in [("typ", "JWT"), ("typ", "AT+jwt"), ("x5t", "abc"), ("nonce", "1")] {
        let head = with(header(algorithm), field, json!(value));
        assert!(issuers().verify(&sign(algorithm, &head, &claims()), NOW).is_ok(), "{field}");
    }
}

#[test]
fn a_token_whose_nbf_iat_or_exp_claim_is_not_a_valid_number_is_rejected() {
    for name in ["nbf", "iat", "exp"] {
        for value in [
            json!(NOW.to_string()),
            json!("soon"),
            json!(null),
            json!(true),
            json!([NOW]),
            json!({ "at": NOW }),
            json!(-1),
            json!(1e300),
        ] {
            refused(judge(&with(claims(), name, value)), "numbers");
        }
    }
}

#[test]
fn the_exp_nbf_and_iat_claims_are_checked_with_a_leeway_of_5_seconds() {
    let until = |exp: u64| judge(&with(claims(), "exp", json!(exp)));
    assert!(until(NOW - 4).is_ok());
    assert_eq!(until(NOW - 5), Err(Refusal::Expired));
    assert_eq!(until(0), Err(Refusal::Expired));
    assert!(until(NOW + 24 * 3600 + 5).is_ok());
    refused(until(NOW + 24 * 3600 + 6), "24 hours");
    refused(until(u64::MAX), "24 hours");
    refused(judge(&without(claims(), "exp")), "needs an exp");
    for name in ["nbf", "iat"] {
        assert!(judge(&with(claims(), name, json!(NOW + 5))).is_ok());
        refused(judge(&with(claims(), name, json!(NOW + 6))), "future");
        refused(judge(&with(claims(), name, json!(u64::MAX))), "future");
        assert!(judge(&with(claims(), name, json!(0))).is_ok());
    }
    let fractions = with(with(claims(), "exp", json!(1_800_000_600.5)), "iat", json!(1.7e9));
    assert!(judge(&fractions).is_ok());
}

#[test]
fn an_expired_token_with_a_bad_signature_gets_a_signature_error_not_an_expiry_error() {
    let head = header(IssuerAlgorithm::EdDsa);
    let token = sign(IssuerAlgorithm::Es256, &head, &with(claims(), "exp", json!(1)));
    refused(issuers().verify(&token, NOW), "signature");
}

#[test]
fn issuer_and_audience_must_be_the_configured_ones() {
    for other in [
        json!("https://other.example"),
        json!("https://shop.example/"),
        json!(""),
        json!("HTTPS://SHOP.EXAMPLE"),
        json!("firstcome"),
        json!(null),
        json!(1),
        json!([SHOP]),
    ] {
        refused(judge(&with(claims(), "iss", other)), "iss");
    }
    refused(judge(&without(claims(), "iss")), "iss");
    for other in [
        json!("firstcome-api"),
        json!(""),
        json!(null),
        json!(1),
        json!([]),
        json!(["other"]),
        json!(["firstcome", 1]),
        json!({ "firstcome": true }),
    ] {
        refused(judge(&with(claims(), "aud", other)), "aud");
    }
    refused(judge(&without(claims(), "aud")), "aud");
    assert!(judge(&with(claims(), "aud", json!(["other", "firstcome"]))).is_ok());
}

/// Signs `claims` with the shop's key, and verifies the token with the issuer's audience check set
/// to `audience`.
fn judge_for(audience: Audience, claims: &Value) -> Result<External, Refusal> {
    let mut issuer = of_shop(&all_keys());
    issuer.options.audience = audience;
    let issuers = Issuers { issuers: vec![Arc::new(issuer)], client: None };
    let algorithm = IssuerAlgorithm::Rs256;
    issuers.verify(&sign(algorithm, &header(algorithm), claims), NOW)
}

#[test]
fn cognito_access_tokens_of_the_listed_clients_are_accepted() {
    let clients = || Audience::CognitoClients(vec!["web".to_owned(), "app".to_owned()]);
    let verify = |claims: Value| judge_for(clients(), &claims);
    let access = || {
        json!({
            "iss": SHOP, "sub": "alice", "client_id": "app", "token_use": "access", "version": 2,
            "scope": "openid", "username": "alice", "auth_time": NOW, "iat": NOW, "exp": NOW + 3600,
        })
    };
    assert_eq!(verify(access()).unwrap().id, user_id(SHOP, "alice"));
    for other in [json!("other"), json!(""), json!(["app"]), json!(null)] {
        refused(verify(with(access(), "client_id", other)), "client_id");
    }
    refused(verify(with(without(access(), "client_id"), "azp", json!("app"))), "client_id");
    refused(verify(with(access(), "token_use", json!("id"))), "token_use");
    refused(verify(without(access(), "token_use")), "token_use");
    refused(verify(with(access(), "aud", json!("https://other-api.example"))), "aud");
    assert_eq!(verify(with(access(), "exp", json!(NOW - 60))), Err(Refusal::Expired));
    refused(judge_for(Audience::Named("app".to_owned()), &access()), "aud");
}

#[test]
fn clerk_session_tokens_of_the_listed_origins_are_accepted() {
    let origin = "https://www.shop.example";
    let verify = |claims: Value| judge_for(Audience::ClerkOrigins(vec![origin.into()]), &claims);
    let session = || {
        json!({
            "iss": SHOP, "sub": "user_1", "azp": origin, "sid": "sess_1", "sts": "active", "v": 2,
            "fva": [7, -1], "iat": NOW, "nbf": NOW - 10, "exp": NOW + 60,
        })
    };
    assert_eq!(verify(session()).unwrap().id, user_id(SHOP, "user_1"));
    assert!(verify(without(session(), "sts")).is_ok(), "older tokens have no status");
    for other in [json!("https://blog.shop.example"), json!(""), json!([origin]), json!(null)] {
        refused(verify(with(session(), "azp", other)), "azp");
    }
    refused(verify(without(session(), "azp")), "azp");
    refused(verify(without(session(), "sid")), "session token");
    refused(verify(with(session(), "sts", json!("pending"))), "pending");
    refused(verify(with(session(), "aud", json!("other-api"))), "aud");
    refused(judge_for(Audience::Named(origin.to_owned()), &session()), "aud");
}

#[test]
fn an_rsa_key_whose_modulus_or_exponent_has_a_leading_zero_still_verifies_tokens() {
    use base64::Engine as _;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;

    let algorithm = IssuerAlgorithm::Rs256;
    for name in ["n", "e"] {
        let key = rs256_jwk("r");
        let mut number = URL_SAFE_NO_PAD.decode(key[name].as_str().unwrap()).unwrap();
        number.insert(0, 0);
        let key = with(key, name, json!(URL_SAFE_NO_PAD.encode(number)));
        let issuers = vec![Arc::new(of_shop(&json!({ "keys": [key] })))];
        let token = sign(algorithm, &header(algorithm), &claims());
        let verified = Issuers { issuers, client: None }.verify(&token, NOW);
        assert_eq!(verified.map(|user| user.id), Ok(user_id(SHOP, "alice")), "{name}");
    }
}

#[test]
fn a_token_is_rejected_unless_its_sub_claim_is_a_string_of_1_to_255_bytes() {
    for (sub, fits) in [
        (json!("a"), true),
        (json!("x".repeat(255)), true),
        (json!("\u{ae40}".repeat(85)), true),
        (json!(""), false),
        (json!("x".repeat(256)), false),
        (json!("\u{ae40}".repeat(86)), false),
        (json!("x".repeat(4000)), false),
    ] {
        assert_eq!(judge(&with(claims(), "sub", sub.clone())).is_ok(), fits, "{sub}");
    }
    for wrong in [json!(null), json!(42), json!(["alice"]), json!({ "id": "alice" })] {
        refused(judge(&with(claims(), "sub", wrong)), "as text");
    }
    refused(judge(&without(claims(), "sub")), "as text");
}

#[test]
fn a_configured_claim_can_replace_sub_as_the_user_identifier() {
    let mut issuer = of_shop(&all_keys());
    issuer.options.subject_claim = "https://shop.example/user".to_owned();
    let issuers = Issuers { issuers: vec![Arc::new(issuer)], client: None };
    let head = header(IssuerAlgorithm::EdDsa);
    let named = with(without(claims(), "sub"), "https://shop.example/user", json!("bob"));
    let token = sign(IssuerAlgorithm::EdDsa, &head, &named);
    assert_eq!(issuers.verify(&token, NOW).unwrap().id, user_id(SHOP, "bob"));
    let only_sub = sign(IssuerAlgorithm::EdDsa, &head, &claims());
    refused(issuers.verify(&only_sub, NOW), "names the user");
}

#[test]
fn the_optional_identity_claim_is_scoped_to_the_issuer_of_its_token() {
    let algorithm = IssuerAlgorithm::EdDsa;
    let token = sign(algorithm, &header(algorithm), &with(claims(), "ci", json!("x")));
    assert_eq!(issuers().verify(&token, NOW).unwrap().claim, None);
    let mut issuer = of_shop(&all_keys());
    issuer.options.identity_claim = Some("ci".to_owned());
    let issuers = Issuers { issuers: vec![Arc::new(issuer)], client: None };
    let of = |issuer| Some(firstcome_secrets::external::IdentityClaim::new(issuer, "x"));
    assert_ne!(of(SHOP), of(TILL));
    // The second verification finds the signature in the cache.
    for _ in 0..2 {
        assert_eq!(issuers.verify(&token, NOW).unwrap().claim, of(SHOP));
    }
}

#[test]
fn truncated_and_changed_tokens_are_refused() {
    let issuers = issuers();
    let algorithm = IssuerAlgorithm::EdDsa;
    let token = sign(algorithm, &header(algorithm), &claims());
    for length in 0..token.len() {
        assert!(issuers.verify(&token[..length], NOW).is_err(), "{length} bytes");
    }
    let parts: Vec<&str> = token.split('.').collect();
    let other = unsigned(&header(algorithm), &with(claims(), "sub", json!("bob")));
    refused(issuers.verify(&format!("{other}.{}", parts[2]), NOW), "signature");
    for shape in [
        "",
        ".",
        "..",
        "...",
        "a.b.c",
        &format!("{token}.{token}"),
        &format!("{}.{}.{}.{}", parts[0], parts[1], parts[1], parts[2]),
        &format!("{}==.{}.{}", parts[0], parts[1], parts[2]),
        "\u{ae40}.\u{ae40}.\u{ae40}",
    ] {
        refused(issuers.verify(shape, NOW), "not a JSON Web Token");
    }
    for head in [
        json!([]),
        json!("x"),
        json!({}),
        json!({ "alg": 1 }),
        json!({ "alg": "EdDSA", "kid": 1 }),
        json!(["EdDSA", "d", "JWT"]),
    ] {
        refused(issuers.verify(&sign(algorithm, &head, &claims()), NOW), "not a JSON Web Token");
    }
    let huge = sign(algorithm, &header(algorithm), &with(claims(), "x", json!("x".repeat(8192))));
    refused(issuers.verify(&huge, NOW), "8192 bytes");
}

#[test]
fn an_issuer_without_keys_rejects_every_token() {
    let issuer = of_shop(&all_keys());
    issuer.replace(IssuerKeys::default());
    let issuers = Issuers { issuers: vec![Arc::new(issuer)], client: None };
    for algorithm in PUBLIC {
        let token = sign(algorithm, &header(algorithm), &claims());
        refused(issuers.verify(&token, NOW), "not known");
    }
    let head = json!({ "alg": "EdDSA" });
    let token = sign(IssuerAlgorithm::EdDsa, &head, &claims());
    refused(issuers.verify(&token, NOW), "not known");
}

/// RFC 9864 introduces `Ed25519` as the new name for this use of `EdDSA`, in both tokens and key
/// sets.
#[test]
fn ed25519_is_accepted_as_an_alias_of_eddsa_in_the_alg_field_of_tokens_and_keys() {
    let algorithm = IssuerAlgorithm::EdDsa;
    let mut keys = all_keys();
    for key in keys["keys"].as_array_mut().unwrap().iter_mut().filter(|it| it["kty"] == "OKP") {
        key["alg"] = json!("Ed25519");
    }
    let issuers = Issuers { issuers: vec![Arc::new(of_shop(&keys))], client: None };
    for name in ["Ed25519", "EdDSA"] {
        let mut head = header(algorithm);
        head["alg"] = json!(name);
        assert!(issuers.verify(&sign(algorithm, &head, &claims()), NOW).is_ok(), "{name}");
    }
}

fn write_secret(path: &Path, text: &str) {
    std::fs::write(path, text).unwrap();
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o600)).unwrap();
}

#[test]
fn a_missing_or_invalid_key_file_fails_startup_with_the_reason() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("keys");
    let load = |algorithms: &[IssuerAlgorithm], keys: KeySource| {
        Issuers::load(&[options(SHOP, algorithms, keys)]).map(|_| ()).map_err(|e| e.to_string())
    };
    let jwks = || load(&PUBLIC, KeySource::JwksFile(path.clone()));
    let secret = || load(&[IssuerAlgorithm::Hs256], KeySource::SecretFile(path.clone()));
    assert!(jwks().unwrap_err().contains("cannot read"));
    assert!(secret().unwrap_err().contains("cannot read"));
    std::fs::write(&path, "{\"keys\": []}").unwrap();
    assert!(jwks().unwrap_err().contains("none of its 0 keys can verify RS256"));
    std::fs::write(&path, vec![b' '; JWKS_BYTES_MAX + 1]).unwrap();
    assert!(jwks().unwrap_err().contains("larger than 256 KiB"));
    std::fs::write(&path, all_keys().to_string()).unwrap();
    assert_eq!(jwks(), Ok(()));
    assert!(secret().unwrap_err().contains("chmod 600"));
    write_secret(&path, "c2hvcnQ=");
    assert!(secret().unwrap_err().contains("at least 32"));
    write_secret(&path, &format!("'{SECRET}'"));
    assert!(secret().unwrap_err().contains("in quotes"));
    write_secret(&path, &format!("\u{feff}{SECRET}\r\n"));
    assert_eq!(secret(), Ok(()));
    assert!(jwks().unwrap_err().contains("not a JSON Web Key Set"));
    let saved = format!("\u{feff}{}", all_keys());
    let utf16: Vec<u8> = saved.encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(&path, utf16).unwrap();
    assert_eq!(jwks(), Ok(()));
}

#[test]
fn a_changed_key_file_is_reloaded_and_an_invalid_one_leaves_the_old_keys_in_use() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("jwks.json");
    let issuer = of_shop(&json!({ "keys": [ed25519_jwk("d")] }));
    let knows = |kid| issuer.ring().find(IssuerAlgorithm::EdDsa, Some(kid)).is_ok();
    let mut file = KeyFile::new(path.clone());
    let mut write = |text: &str| {
        std::fs::write(&path, text).unwrap();
        file.look(&issuer);
    };
    write(&json!({ "keys": [ed25519_jwk("d")] }).to_string());
    assert!(knows("d"));
    write(&json!({ "keys": [ed25519_jwk("new")] }).to_string());
    assert!(knows("new") && !knows("d"));
    for bad in ["", "{\"keys\": []}", "{\"keys\": [{\"kty\": "] {
        write(bad);
        assert!(knows("new"), "{bad}");
    }
    write(&json!({ "keys": [ed25519_jwk("later")] }).to_string());
    assert!(knows("later"));
    std::fs::remove_file(&path).unwrap();
    file.look(&issuer);
    assert!(knows("later"));
}

/// A fake key set URL, with scripted responses and the time of each fetch.
#[derive(Clone, Default)]
struct Url(Arc<Asked>);

#[derive(Default)]
struct Asked {
    answers: std::sync::Mutex<std::collections::VecDeque<Option<Value>>>,
    times: std::sync::Mutex<Vec<Instant>>,
    count: AtomicUsize,
}

impl Url {
    fn answering(answers: impl IntoIterator<Item = Option<Value>>) -> Self {
        let url = Self::default();
        url.0.answers.lock().unwrap().extend(answers);
        url
    }

    fn fetch(&self) -> Result<Bytes, FetchError> {
        self.0.count.fetch_add(1, Ordering::SeqCst);
        self.0.times.lock().unwrap().push(Instant::now());
        let mut answers = self.0.answers.lock().unwrap();
        // The last answer is repeated.
        let answer = if answers.len() > 1 { answers.pop_front() } else { answers.front().cloned() };
        let set = answer.flatten().ok_or(FetchError::Timeout)?;
        Ok(Bytes::from(set.to_string()))
    }

    fn start(&self, issuer: &Arc<Issuer>, file: &Path) {
        let url = self.clone();
        let kept = KeyCache { file: file.to_owned() };
        tokio::spawn(keep_fetched(Arc::clone(issuer), kept, move || {
            std::future::ready(url.fetch())
        }));
    }

    /// Lets virtual time pass until there were `count` fetches; returns the seconds between them.
    async fn asked(&self, count: usize) -> Vec<u64> {
        while self.0.count.load(Ordering::SeqCst) < count {
            tokio::time::advance(Duration::from_secs(1)).await;
            tokio::task::yield_now().await;
        }
        let times = self.0.times.lock().unwrap();
        times.windows(2).map(|pair| (pair[1] - pair[0]).as_secs()).collect()
    }
}

fn shop_without_keys() -> Arc<Issuer> {
    let issuer = of_shop(&all_keys());
    issuer.replace(IssuerKeys::default());
    Arc::new(issuer)
}

fn names_key(issuer: &Arc<Issuer>, kid: &str) -> bool {
    let issuers = Issuers { issuers: vec![Arc::clone(issuer)], client: None };
    let head = json!({ "alg": "EdDSA", "kid": kid });
    issuers.verify(&sign(IssuerAlgorithm::EdDsa, &head, &claims()), NOW).is_ok()
}

#[tokio::test(start_paused = true)]
async fn fetched_keys_are_refreshed_hourly_and_stay_in_use_if_a_refresh_fails() {
    let dir = tempfile::tempdir().unwrap();
    let issuer = shop_without_keys();
    let first = json!({ "keys": [ed25519_jwk("first")] });
    let empty = json!({ "keys": [] });
    let next = json!({ "keys": [ed25519_jwk("next")] });
    let url = Url::answering([Some(first), None, Some(empty), Some(next)]);
    url.start(&issuer, &dir.path().join("kept"));
    url.asked(1).await;
    tokio::task::yield_now().await;
    assert!(names_key(&issuer, "first"));
    // After the refresh failed, it is repeated every minute.
    assert_eq!(url.asked(3).await, [3600, 60]);
    tokio::task::yield_now().await;
    assert!(names_key(&issuer, "first"));
    assert_eq!(url.asked(4).await, [3600, 60, 60]);
    tokio::task::yield_now().await;
    assert!(names_key(&issuer, "next") && !names_key(&issuer, "first"));
}

#[tokio::test(start_paused = true)]
async fn tokens_with_unknown_key_ids_trigger_at_most_one_key_set_fetch_a_minute() {
    let dir = tempfile::tempdir().unwrap();
    let issuer = shop_without_keys();
    let url = Url::answering([Some(json!({ "keys": [ed25519_jwk("d")] }))]);
    url.start(&issuer, &dir.path().join("kept"));
    url.asked(1).await;
    for _ in 0..180 {
        for attempt in 0..50 {
            assert!(!names_key(&issuer, &format!("made-up-{attempt}")));
        }
        tokio::time::advance(Duration::from_secs(1)).await;
        tokio::task::yield_now().await;
    }
    let between = url.asked(3).await;
    assert!(between.iter().all(|seconds| (60..=62).contains(seconds)), "{between:?}");
    assert!((3..=4).contains(&(between.len() + 1)), "{between:?}");
}

#[tokio::test(start_paused = true)]
async fn after_a_restart_keys_cached_on_disk_are_used_while_the_jwks_url_is_unreachable() {
    let dir = tempfile::tempdir().unwrap();
    let kept = dir.path().join("kept");
    let url = Url::answering([Some(json!({ "keys": [ed25519_jwk("d")] }))]);
    url.start(&shop_without_keys(), &kept);
    url.asked(1).await;
    tokio::task::yield_now().await;

    let issuer = shop_without_keys();
    let unreachable = Url::answering([None]);
    unreachable.start(&issuer, &kept);
    unreachable.asked(2).await;
    assert!(names_key(&issuer, "d"));

    std::fs::write(&kept, "{\"keys\": [").unwrap();
    let issuer = shop_without_keys();
    unreachable.start(&issuer, &kept);
    unreachable.asked(4).await;
    assert!(!names_key(&issuer, "d"), "a damaged file is not used");
}
