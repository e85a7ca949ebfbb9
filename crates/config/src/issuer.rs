//! An entry of `auth.issuers`: parsed, checked, and shown as it was written.

use std::path::PathBuf;

use firstcome_services::issuer::{Audience, IssuerAlgorithm, IssuerOptions, JwksUrl, KeySource};
use toml::de::{DeTable, DeValue};

use super::keys;
use super::value::{one_of, quote};

/// The keys that an entry of `auth.issuers` may have.
const KEYS: [&str; 11] = [
    "issuer",
    "audience",
    "cognito_clients",
    "clerk_origins",
    "algorithms",
    "jwks_file",
    "jwks_url",
    "secret_file",
    "subject_claim",
    "identity_claim",
    "jwks_private",
];
/// The maximum number of entries in `auth.issuers`. It is low because the list is searched for every
/// token from an external issuer.
const ISSUERS_MAX: usize = 16;
/// The maximum length of a string in an entry of `auth.issuers`. A longer one is surely a mistake.
const TEXT_BYTES_MAX: usize = 255;
/// Issuer names that `auth.issuers` may not use. `firstcome` is the issuer of this cluster's own tokens,
/// and `self` is the name used when no issuer is configured.
const OWN_ISSUERS: [&str; 2] = ["firstcome", "self"];
/// The registered JWT claims that cannot be used to identify a user.
const CLAIMS: [&str; 6] = ["iss", "aud", "exp", "nbf", "iat", "jti"];

/// An error in an entry of `auth.issuers`, with its position.
pub(super) struct IssuerError {
    /// Byte offset in the file; `None` for the entry as a whole.
    pub(super) at: Option<usize>,
    pub(super) what: String,
}

impl IssuerError {
    fn entry(what: impl Into<String>) -> Self {
        Self { at: None, what: what.into() }
    }
}

/// An entry of `auth.issuers` as it is written in the file, before validation.
#[derive(Default)]
struct Entry {
    issuer: Option<String>,
    /// The audience checks of the entry: one for each of the keys `audience`, `cognito_clients` and
    /// `clerk_origins` that it has.
    audiences: Vec<Audience>,
    algorithms: Option<Vec<IssuerAlgorithm>>,
    jwks_file: Option<String>,
    jwks_url: Option<JwksUrl>,
    secret_file: Option<String>,
    subject_claim: Option<String>,
    identity_claim: Option<String>,
    jwks_private: Option<bool>,
}

/// Parses and validates one entry of `auth.issuers`.
pub(super) fn parse(fields: &DeTable<'_>) -> Result<IssuerOptions, IssuerError> {
    let mut entry = Entry::default();
    let mut fields: Vec<_> = fields.iter().collect();
    fields.sort_by_key(|(key, _)| key.span().start);
    for (key, value) in fields {
        let name = key.get_ref().as_ref();
        entry.put(&name.to_ascii_lowercase(), value.get_ref()).map_err(|what| IssuerError {
            at: Some(key.span().start),
            what: format!("auth.issuers: {name}: {what}"),
        })?;
    }
    entry.finish().map_err(|what| IssuerError::entry(format!("auth.issuers: {what}")))
}

/// Returns why `new` cannot be added to `others`: a duplicate issuer, or too many entries. Returns
/// `None` if it can.
pub(super) fn conflict(others: &[IssuerOptions], new: &IssuerOptions) -> Option<String> {
    if others.iter().any(|other| other.issuer == new.issuer) {
        return Some(format!("auth.issuers: two entries have the issuer {:?}", new.issuer));
    }
    (others.len() >= ISSUERS_MAX).then(|| format!("auth.issuers: at most {ISSUERS_MAX} entries"))
}

impl Entry {
    /// Parses `value`, and stores it in the issuer's field `name`.
    fn put(&mut self, name: &str, value: &DeValue<'_>) -> Result<(), String> {
        match name {
            "issuer" => self.issuer = Some(name_of_issuer(text(value)?)?),
            "audience" => self.audiences.push(Audience::Named(text(value)?.to_owned())),
            "cognito_clients" => self.audiences.push(Audience::CognitoClients(texts(value)?)),
            "clerk_origins" => self.audiences.push(Audience::ClerkOrigins(origins(value)?)),
            "algorithms" => self.algorithms = Some(algorithms(value)?),
            "jwks_file" => self.jwks_file = Some(text(value)?.to_owned()),
            "jwks_url" => self.jwks_url = Some(url(text(value)?)?),
            "secret_file" => self.secret_file = Some(text(value)?.to_owned()),
            "subject_claim" => self.subject_claim = Some(claim(text(value)?)?),
            "identity_claim" => self.identity_claim = Some(claim(text(value)?)?),
            "jwks_private" => {
                let DeValue::Boolean(flag) = value else {
                    return Err("expected true or false without quotes".to_owned());
                };
                self.jwks_private = Some(*flag);
            }
            _ => return Err(format!("unknown key{}", keys::nearest(name, KEYS.into_iter()))),
        }
        Ok(())
    }

    fn finish(self) -> Result<IssuerOptions, String> {
        let missing = |key: &str, example: &str| format!("{key} is missing, for example {example}");
        let issuer =
            self.issuer.ok_or_else(|| missing("issuer", "issuer = \"https://shop.example\""))?;
        let audience = match self.audiences.as_slice() {
            [] => return Err(missing("audience", "audience = \"firstcome\"")),
            [one] => one.clone(),
            _ => return Err("use only one of audience, cognito_clients and clerk_origins".into()),
        };
        let algorithms =
            self.algorithms.ok_or_else(|| missing("algorithms", "algorithms = [\"RS256\"]"))?;
        let keys = match (self.jwks_file, self.jwks_url, self.secret_file) {
            (Some(file), None, None) => KeySource::JwksFile(PathBuf::from(file)),
            (None, Some(url), None) => {
                let private = self.jwks_private == Some(true);
                if url.is_private_address() && !private {
                    return Err(format!(
                        "jwks_url: {url} is in a private network; if that is meant, set \
                         jwks_private = true"
                    ));
                }
                KeySource::JwksUrl { url, private }
            }
            (None, None, Some(file)) => KeySource::SecretFile(PathBuf::from(file)),
            _ => return Err("use exactly one of jwks_file, jwks_url and secret_file".to_owned()),
        };
        if self.jwks_private.is_some() && !matches!(keys, KeySource::JwksUrl { .. }) {
            return Err("jwks_private has no effect without jwks_url; remove it".to_owned());
        }
        let is_secret = matches!(keys, KeySource::SecretFile(_));
        if algorithms.contains(&IssuerAlgorithm::Hs256) != is_secret
            || (is_secret && algorithms.len() > 1)
        {
            return Err(
                "algorithms: HS256 goes with secret_file alone, and RS256, ES256 and EdDSA \
                        with jwks_file or jwks_url"
                    .to_owned(),
            );
        }
        let subject_claim = self.subject_claim.unwrap_or_else(|| "sub".to_owned());
        let identity_claim = self.identity_claim;
        if identity_claim.as_ref() == Some(&subject_claim) {
            return Err(format!(
                "identity_claim: {subject_claim:?} names the account, which always counts; use a \
                 claim that all accounts of one person share"
            ));
        }
        Ok(IssuerOptions { issuer, audience, algorithms, keys, subject_claim, identity_claim })
    }
}

fn text<'v>(value: &'v DeValue<'_>) -> Result<&'v str, String> {
    let text = value.as_str().ok_or("expected a string in quotes")?;
    if (1..=TEXT_BYTES_MAX).contains(&text.len()) {
        Ok(text)
    } else {
        Err(format!("use 1 to {TEXT_BYTES_MAX} bytes"))
    }
}

fn texts(value: &DeValue<'_>) -> Result<Vec<String>, String> {
    match value {
        DeValue::Array(values) if !values.is_empty() => {
            values.iter().map(|value| text(value.get_ref()).map(str::to_owned)).collect()
        }
        _ => Err("expected a list of one or more strings".to_owned()),
    }
}

/// Parses a list of web origins. Rejects values that a browser never sends as its `Origin`, because they
/// would never match.
fn origins(value: &DeValue<'_>) -> Result<Vec<String>, String> {
    let origins = texts(value)?;
    let is_origin = |text: &str| {
        text.split_once("://").is_some_and(|(_, host)| {
            !host.is_empty() && !host.contains(|c: char| "/?#* ".contains(c) || c.is_uppercase())
        })
    };
    match origins.iter().find(|text| !is_origin(text)) {
        Some(wrong) => Err(format!(
            "invalid origin {wrong:?}: use lower case and no path, as in \"https://shop.example\""
        )),
        None => Ok(origins),
    }
}

fn name_of_issuer(text: &str) -> Result<String, String> {
    if OWN_ISSUERS.contains(&text) {
        return Err(format!("{text:?} stands for this cluster itself; use another name"));
    }
    Ok(text.to_owned())
}

fn claim(text: &str) -> Result<String, String> {
    if CLAIMS.contains(&text) {
        return Err(format!("{text:?} has a meaning of its own; use the claim with the user's id"));
    }
    Ok(text.to_owned())
}

fn url(text: &str) -> Result<JwksUrl, String> {
    JwksUrl::parse(text)
        .ok_or_else(|| format!("invalid URL {text:?}: use https://HOST/PATH, without a password"))
}

fn algorithms(value: &DeValue<'_>) -> Result<Vec<IssuerAlgorithm>, String> {
    let words = IssuerAlgorithm::ALL.map(IssuerAlgorithm::as_str);
    let expected = || format!("expected a list of {}", one_of(&words));
    let DeValue::Array(values) = value else { return Err(expected()) };
    let mut found = Vec::new();
    for value in values {
        let word = value.get_ref().as_str().ok_or_else(expected)?;
        let algorithm = IssuerAlgorithm::ALL
            .into_iter()
            .find(|algorithm| algorithm.as_str().eq_ignore_ascii_case(word.trim()))
            .ok_or_else(|| format!("unknown algorithm {word:?}: use {}", one_of(&words)))?;
        if found.contains(&algorithm) {
            return Err(format!("{word} appears twice"));
        }
        found.push(algorithm);
    }
    if found.is_empty() { Err(expected()) } else { Ok(found) }
}

/// Formats an entry of `auth.issuers` as a TOML inline table.
pub(super) fn show(issuer: &IssuerOptions) -> String {
    let algorithms: Vec<_> =
        issuer.algorithms.iter().map(|algorithm| quote(algorithm.as_str())).collect();
    let keys = match &issuer.keys {
        KeySource::JwksFile(file) => format!("jwks_file = {}", quote(&file.to_string_lossy())),
        KeySource::JwksUrl { url, private } => {
            format!("jwks_url = {}, jwks_private = {private}", quote(&url.to_string()))
        }
        KeySource::SecretFile(file) => format!("secret_file = {}", quote(&file.to_string_lossy())),
    };
    let list = |texts: &[String]| texts.iter().map(|it| quote(it)).collect::<Vec<_>>().join(", ");
    let audience = match &issuer.audience {
        Audience::Named(name) => format!("audience = {}", quote(name)),
        Audience::CognitoClients(clients) => format!("cognito_clients = [{}]", list(clients)),
        Audience::ClerkOrigins(origins) => format!("clerk_origins = [{}]", list(origins)),
    };
    let identity = issuer.identity_claim.as_deref().map(quote);
    let identity = identity.map_or_default(|name| format!(", identity_claim = {name}"));
    format!(
        "{{ issuer = {}, {audience}, algorithms = [{}], {keys}, subject_claim = {}{identity} }}",
        quote(&issuer.issuer),
        algorithms.join(", "),
        quote(&issuer.subject_claim)
    )
}
