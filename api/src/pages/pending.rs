//! Forms with a password that the node was too busy for. Nobody has to type it again.
//!
//! The response is a page with the whole form in one hidden field, encrypted under the master key, so
//! that any node can read it and no page has a password in clear. It is valid for one path and for ten
//! minutes. The script sends it by itself; without script, there is a button.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use firstcome_domain::value::Sealed;
use http::StatusCode;
use maud::html;
use zeroize::Zeroizing;

use super::visit::{Form, Trouble, Visit};
use super::{Page, Shown, look};
use crate::keys::Keys;
use crate::seal::{open_form, seal_form};

/// The hidden field.
pub(super) const FIELD: &str = "pending";
const LIFE_SECONDS: i64 = 10 * 60;

/// The page that sends the form of this visit again, to `action` and with `changes`. `None` if the
/// form has no password, or waiting would not help.
pub(super) fn page(
    v: &Visit,
    trouble: &Trouble,
    action: &str,
    changes: &[(&str, &str)],
) -> Option<Page> {
    let (status, seconds) = wait_for(trouble).filter(|_| has_password(v))?;
    let mut form = v.form().clone();
    form.extend(changes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    let sealed = seal(&v.keys, action, &form, now())?;
    let title = v.say("We are very busy right now", "지금 접속자가 많습니다");
    let body = html! {
        div.narrow {
            h1 { (title) }
            p.waiting role="status" hidden { (v.say(
                "Many people are logging in. We keep trying for you: just leave this page open.",
                "로그인하는 분이 많아 자동으로 다시 시도하고 있습니다. 이 페이지를 닫지 말고 기다려 주세요.",
            )) }
            noscript { p { (v.say(
                "Wait a few seconds, then press the button. You do not need to type your password again.",
                "잠시 후 버튼을 눌러 주세요. 비밀번호는 다시 입력하지 않아도 됩니다.",
            )) } }
            form method="post" action=(action) data-pending=(seconds) {
                (look::hidden(FIELD, &sealed))
                (look::hidden("next", &v.next()))
                button.big { (v.say("Try again", "다시 시도")) }
            }
        }
    };
    Some(Page::Shown(Shown { status, retry_after: Some(seconds), ..Shown::new(title, body) }))
}

pub(super) fn has_password(v: &Visit) -> bool {
    v.form().keys().any(|name| name.ends_with("password"))
}

/// The status, and the seconds to wait, if the same form may succeed later.
fn wait_for(trouble: &Trouble) -> Option<(StatusCode, u32)> {
    const PASSING: [&str; 6] =
        ["auth_busy", "overloaded", "no_quorum", "not_ready", "outcome_unknown", "rate_limited"];
    match trouble {
        Trouble::Late => Some((StatusCode::SERVICE_UNAVAILABLE, 1)),
        Trouble::Refused(problem) if PASSING.contains(&problem.code.as_str()) => {
            Some((StatusCode::from_u16(problem.status).ok()?, problem.retry_after.unwrap_or(1)))
        }
        _ => None,
    }
}

/// The page for a form that [`open`] does not take. Its password was not tried.
pub(super) fn expired(v: &Visit) -> Page {
    let title = v.say("This form has expired", "입력한 내용이 만료되었습니다");
    let is_in_console = v.home() != "/";
    let next = v.next();
    let start =
        if is_in_console { next } else { format!("{}?next={}", v.path(), look::escaped(&next)) };
    let body = html! {
        section.notice {
            h1 { (title) }
            p { a.button href=(start) { (v.say("Start again", "다시 입력하기")) } }
        }
    };
    Page::Shown(Shown { status: StatusCode::BAD_REQUEST, ..Shown::new(title, body) })
}

/// Seconds since 1970 on this machine: log time stands still without a leader.
pub(super) fn now() -> i64 {
    time::OffsetDateTime::now_utc().unix_timestamp()
}

fn seal(keys: &Keys, action: &str, form: &Form, now: i64) -> Option<String> {
    let plain = Zeroizing::new(serde_json::to_vec(&(now + LIFE_SECONDS, form)).ok()?);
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
    use super::*;
    use crate::keys::MasterKey;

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
