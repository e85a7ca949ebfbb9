//! Forms with a password that the node was too busy for. Nobody has to type it again.
//!
//! The response is a page with the [sealed form](sealed_form). The script sends it by itself; without
//! script, there is a button.

use http::StatusCode;
use maud::html;

use crate::visit::{PageError, Visit};
use crate::{Page, Shown, look, sealed_form};

/// The page that sends the form of this visit again, to `action` and with `changes`. `None` if the
/// form has no password, or waiting would not help.
pub(super) fn page(
    v: &Visit,
    trouble: &PageError,
    action: &str,
    changes: &[(&str, &str)],
) -> Option<Page> {
    let (status, seconds) = wait_for(trouble).filter(|_| has_password(v))?;
    let mut form = v.form().clone();
    form.extend(changes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    let sealed = sealed_form::seal(&v.keys, action, &form, sealed_form::now())?;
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
                (look::hidden(sealed_form::FIELD, &sealed))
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
fn wait_for(trouble: &PageError) -> Option<(StatusCode, u32)> {
    const PASSING: [&str; 6] =
        ["auth_busy", "overloaded", "no_quorum", "not_ready", "outcome_unknown", "rate_limited"];
    match trouble {
        PageError::Late => Some((StatusCode::SERVICE_UNAVAILABLE, 1)),
        PageError::Refused(problem) if PASSING.contains(&problem.code.as_str()) => {
            Some((StatusCode::from_u16(problem.status).ok()?, problem.retry_after.unwrap_or(1)))
        }
        _ => None,
    }
}

/// The page for a form that [`sealed_form::open`] does not take. Its password was not tried.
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
