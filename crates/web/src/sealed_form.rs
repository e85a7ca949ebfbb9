//! Encrypts a whole form into one hidden field, so that no page contains a password in clear text. It is
//! encrypted with the cluster's master key, so any node can decrypt it. An encrypted form is valid for
//! one URL path and for ten minutes.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use firstcome_http::Host;
use zeroize::Zeroizing;

/// The name of the hidden field that holds the sealed form.
pub(super) const FIELD: &str = "pending";
const LIFE_SECONDS: i64 = 10 * 60;

/// The fields of a form, by name.
pub(super) type Form = BTreeMap<String, String>;

/// Returns Unix time in seconds by this machine's clock. The replicated log's time is not used,
/// because it stands still without a leader.
pub(super) fn now() -> i64 {
    time::OffsetDateTime::now_utc().unix_timestamp()
}

/// Encrypts a form for a hidden field. It is valid only for the path `action`, and for
/// `LIFE_SECONDS` from `now`. Returns `None` if encryption fails.
pub(super) fn seal(host: &dyn Host, action: &str, form: &Form, now: i64) -> Option<String> {
    seal_until(host, action, form, now + LIFE_SECONDS)
}

/// Encrypts a form for `action`, so that it can be opened until `end`, in Unix seconds.
pub(super) fn seal_until(host: &dyn Host, action: &str, form: &Form, end: i64) -> Option<String> {
    let plain = Zeroizing::new(serde_json::to_vec(&(end, form)).ok()?);
    Some(URL_SAFE_NO_PAD.encode(host.seal_form(action, &plain)?))
}

/// Decrypts the form in a hidden field. Returns `None` if it is expired, damaged or not for the
/// path `action`.
pub(super) fn open(host: &dyn Host, action: &str, field: &str, now: i64) -> Option<Form> {
    let sealed = URL_SAFE_NO_PAD.decode(field).ok()?;
    unexpired(&Zeroizing::new(host.open_form(action, sealed)?), now)
}

/// Parses a decrypted form, unless it has expired.
fn unexpired(plain: &[u8], now: i64) -> Option<Form> {
    let (expires_at, form): (i64, Form) = serde_json::from_slice(plain).ok()?;
    (now < expires_at).then_some(form)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encrypted_form_data_expires_after_ten_minutes() {
        let form = Form::from([("password".to_owned(), " \"비밀\" & more ".to_owned())]);
        let plain = serde_json::to_vec(&(1000 + LIFE_SECONDS, &form)).unwrap();
        assert_eq!(unexpired(&plain, 1599), Some(form));
        assert_eq!(unexpired(&plain, 1600), None);
    }
}
