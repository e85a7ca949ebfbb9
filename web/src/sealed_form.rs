//! A whole form in one hidden field, encrypted under the master key, so that any node can read it and
//! no page has a password in clear. It is valid for one path and for ten minutes.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use firstcome_domain::value::Sealed;
use firstcome_secrets::keys::Keys;
use firstcome_secrets::seal::{open_form, seal_form};
use zeroize::Zeroizing;

/// The hidden field.
pub(super) const FIELD: &str = "pending";
const LIFE_SECONDS: i64 = 10 * 60;

/// The fields of a form, by name.
pub(super) type Form = BTreeMap<String, String>;

/// Seconds since 1970 on this machine: log time stands still without a leader.
pub(super) fn now() -> i64 {
    time::OffsetDateTime::now_utc().unix_timestamp()
}

/// The value of the hidden field.
pub(super) fn seal(keys: &Keys, action: &str, form: &Form, now: i64) -> Option<String> {
    seal_until(keys, action, form, now + LIFE_SECONDS)
}

/// The same with another end.
pub(super) fn seal_until(keys: &Keys, action: &str, form: &Form, end: i64) -> Option<String> {
    let plain = Zeroizing::new(serde_json::to_vec(&(end, form)).ok()?);
    Some(URL_SAFE_NO_PAD.encode(seal_form(keys, action, &plain)?.0))
}

/// The form in the hidden field; `None` if it is too old, damaged, or for another path.
pub(super) fn open(keys: &Keys, action: &str, field: &str, now: i64) -> Option<Form> {
    let sealed = Sealed(URL_SAFE_NO_PAD.decode(field).ok()?);
    let plain = Zeroizing::new(open_form(keys, action, &sealed)?);
    let (expires_at, form): (i64, Form) = serde_json::from_slice(&plain).ok()?;
    (now < expires_at).then_some(form)
}

#[cfg(test)]
mod tests {
    use firstcome_secrets::keys::MasterKey;

    use super::*;

    #[test]
    fn a_form_opens_on_any_node_for_its_own_path_and_for_ten_minutes() {
        let master = MasterKey::generate().unwrap();
        let [here, there] = [(); 2].map(|()| Keys::new(&master).unwrap());
        let form = Form::from([("password".to_owned(), " \"비밀\" & more ".to_owned())]);
        let field = seal(&here, "/login", &form, 1000).unwrap();
        assert_eq!(open(&there, "/login", &field, 1599), Some(form));
        assert_eq!(open(&there, "/login", &field, 1600), None);
        assert_eq!(open(&there, "/sign-up", &field, 1000), None);
        let foreign = Keys::new(&MasterKey::generate().unwrap()).unwrap();
        assert_eq!(open(&foreign, "/login", &field, 1000), None);
    }
}
