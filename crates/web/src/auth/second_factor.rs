//! The second step of a login, which asks for the code of a second factor.
//!
//! The API needs the password and the code in one request. So the page that asks for the code carries
//! the e-mail address and password in an encrypted field (a [sealed form](sealed_form)), which is valid
//! for ten minutes.

use firstcome_api_types::auth::LoginRequest;
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::html;

use super::{form_page, login_page, redisplay};
use crate::error::PageError;
use crate::page::Page;
use crate::problem::Problem;
use crate::sealed_form::{self, Form};
use crate::visit::Visit;
use crate::{form, intent, retry_form, url};

/// The name of the hidden field that carries the encrypted e-mail address and password from the first
/// login step to the second. [`retry_form`] recognises password fields by their name, so it treats this
/// one as a password too.
const FIELD: &str = "sealed_password";
/// The label that the encrypted e-mail address and password are bound to. An ordinary encrypted form is
/// bound to its request path. This label is not a path, so the field cannot be decrypted as any other
/// form.
const PURPOSE: &str = "second factor";

/// Checks whether the submitted form is the second-factor step of a login.
pub(super) fn is_sent(v: &Visit) -> bool {
    v.form().contains_key(FIELD)
}

/// Builds the page that asks for the second-factor code after a correct password. The page carries
/// the e-mail address and password in encrypted form.
pub(super) fn ask(v: &Visit, login: &LoginRequest) -> Result<Page, PageError> {
    let fields = [("email", login.email.as_str()), ("password", login.password.as_ref())];
    let first = Form::from(fields.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let sealed = sealed_form::seal(&*v.host, PURPOSE, &first, sealed_form::now());
    Ok(page(v, &sealed.ok_or(PageError::Timeout)?, None))
}

pub(super) async fn log_in(v: &Visit) -> Result<Page, PageError> {
    let sealed = v.form_value(FIELD);
    let Some(mut first) = sealed_form::open(&*v.host, PURPOSE, sealed, sealed_form::now()) else {
        return Ok(retry_form::expired(v));
    };
    let body = LoginRequest {
        email: first.remove("email").unwrap_or_default(),
        password: first.remove("password").unwrap_or_default().into(),
        device_token: v.device_token(),
        code: Some(v.form_value("code").to_owned()),
    };
    match v.send_public(v.keyed(op::log_in(&body))).await {
        Ok(login) => {
            v.log_in(&login);
            Ok(Page::Redirect(v.next()))
        }
        Err(error) => redisplay(v, error, |problem| match problem.code {
            Code::LoginRefused => login_page(v, Some(problem)),
            _ => page(v, sealed, Some(problem)),
        }),
    }
}

fn page(v: &Visit, sealed: &str, problem: Option<&Problem>) -> Page {
    let next = v.next();
    let form = html! {
        form method="post" action="/login" {
            (form::hidden("next", &next)) (form::hidden(FIELD, sealed)) (form::key()) (intent::marker(v))
            p { (text!(v, "second-factor-login-intro")) }
            label { (text!(v, "second-factor-code"))
                input name="code" autocomplete="one-time-code" autocapitalize="none" spellcheck="false" autofocus
                    aria-invalid=[form::is_invalid(v, "code")] required;
                (form::error(v, "code"))
            }
            button.big { (text!(v, "auth-log-in")) }
        }
        p.hint { (text!(v, "second-factor-login-lost")) }
        p { a href=(url::login(&next)) { (text!(v, "second-factor-login-other")) } }
    };
    form_page(v, &text!(v, "second-factor-login-title"), problem, &form)
}
