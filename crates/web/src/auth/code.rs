//! Sign-in by code: an e-mail address, then the code mailed to it. The first sign-in creates the
//! account.

use firstcome_api_types::auth::{CodeLoginRequest, EmailRequest};
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::{Markup, html};

use super::{form_page, legal_notes, login_page, redisplay};
use crate::error::PageError;
use crate::form::{field, hidden};
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::{form, intent, url};

/// The first step.
pub(super) fn address_form(v: &Visit) -> Markup {
    html! {
        form method="post" action="/login/code" {
            (hidden("next", &v.next())) (intent::marker(v))
            (field(v, &text!(v, "auth-e-mail"), "email", "email", v.form_value("email"), "email"))
            button.big { (text!(v, "auth-send-me-code")) }
            p.hint { (text!(v, "auth-code-intro")) }
        }
    }
}

/// Requests a code by mail, and returns the message to show. A code sent within the last minute
/// still works.
pub(crate) async fn mail(v: &Visit, email: &str) -> Result<String, PageError> {
    let body = EmailRequest { email: email.to_owned() };
    match v.send_public(op::request_sign_in_code(&body)).await {
        Ok(_) => Ok(text!(v, "auth-code-sent", email = email)),
        Err(error) if error.code() == Some(Code::EmailCodeTooSoon) => {
            Ok(text!(v, "auth-code-just-sent", email = email))
        }
        Err(error) => Err(error),
    }
}

/// Shows the second step, even if the mailbox has reached its limit of codes: the last one may
/// still work.
pub(crate) async fn request(v: &Visit) -> Result<Page, PageError> {
    match mail(v, v.form_value("email")).await {
        Ok(sent) => Ok(code_page(v, Some(&sent), None)),
        Err(error) => redisplay(v, error, |problem| match problem.code {
            Code::EmailCodeTooMany => code_page(v, None, Some(problem)),
            _ => login_page(v, Some(problem)),
        }),
    }
}

fn code_page(v: &Visit, sent: Option<&str>, problem: Option<&Problem>) -> Page {
    let (next, email) = (v.next(), v.form_value("email"));
    let kept = html! { (hidden("next", &next)) (hidden("email", email)) (intent::marker(v)) };
    let form = html! {
        form method="post" action="/login/code-session" {
            (kept) (form::key())
            p { (sent.unwrap_or(email)) }
            (field(v, &text!(v, "auth-code-from-mail"), "code", "numeric", "", "one-time-code"))
            button.big { (text!(v, "checkout-continue")) }
            div.hint { (legal_notes(v)) }
        }
        form method="post" action="/login/code" { (kept) button.big.quiet { (text!(v, "auth-send-another-code")) } }
        p { a href=(url::login(&next)) { (text!(v, "auth-other-address")) } }
    };
    form_page(v, &text!(v, "auth-check-mail"), problem, &intent::around(v, &form))
}

pub(crate) async fn log_in(v: &Visit) -> Result<Page, PageError> {
    let body = CodeLoginRequest {
        email: v.form_value("email").to_owned(),
        code: v.form_value("code").to_owned(),
        terms_version: form::hidden_number(v, "terms_version")?,
    };
    match v.send_public(v.keyed(op::log_in_with_code(&body))).await {
        Ok(login) => {
            v.log_in(&login);
            Ok(Page::Redirect(v.next()))
        }
        Err(error) => redisplay(v, error, |problem| code_page(v, None, Some(problem))),
    }
}
