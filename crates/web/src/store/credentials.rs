//! Account changes for which being logged in is not enough, because the session may be stolen. The owner
//! confirms them with the password, or with a sign-in code if the account has no password.

use firstcome_api_types::me::PasswordRequest;
use firstcome_api_types::op;
use firstcome_api_types::operation::Request;
use firstcome_api_types::password::Password;
use firstcome_i18n::text;
use http::Method;
use maud::{Html, html};
use serde::de::DeserializeOwned;

use crate::auth::{code, form_page, password, redisplay};
use crate::error::PageError;
use crate::form::{field, hidden};
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;

/// Shows or submits the form for an account change that needs the password or a sign-in code.
/// Returns the page to show, or `None` on success. `request` builds the API request from
/// `current_password` and `sign_in_code`.
pub(super) async fn change<T: DeserializeOwned>(
    v: &Visit,
    (title, button): (&str, &str),
    input: impl Fn() -> Html,
    request: impl FnOnce(Option<Password>, Option<String>) -> Request<T>,
) -> Result<Option<Page>, PageError> {
    let user = v.send(op::get_me()).await?;
    let email = user.email.as_deref().unwrap_or_default();
    let is_form = v.method() == Method::POST;
    let page = |note: Option<String>, problem: Option<&Problem>| {
        let form = html! {
            @if let Some(note) = note { p { (note) } }
            @if user.has_password || is_form {
                form method="post" action=(v.path()) {
                    (hidden("next", v.path())) (input())
                    @if user.has_password { (field(v, &text!(v, "auth-current-password"), "current_password", "password", "", "current-password")) }
                    @else { (field(v, &text!(v, "auth-code-from-mail"), "sign_in_code", "numeric", v.form_value("sign_in_code"), "one-time-code")) }
                    button.big { (button) }
                }
            }
            @if !user.has_password {
                form method="post" action=(v.path()) {
                    (hidden("next", v.path())) (hidden("step", "code"))
                    button.big.quiet[is_form] {
                        @if is_form { (text!(v, "auth-send-another-code")) } @else { (text!(v, "auth-send-me-code")) }
                    }
                }
            }
            p { a href="/account" { (text!(v, "error-back")) } }
        };
        form_page(v, title, problem, &form)
    };
    let outcome = if !user.has_password && !v.shop.details.code_login {
        // The account has no password and sign-in by code is off, so only a password reset link can
        // prove the user's identity.
        Ok(Some(Page::Redirect("/password".to_owned())))
    } else if !is_form {
        let note = (!user.has_password).then(|| text!(v, "auth-code-first", email = email));
        Ok(Some(page(note, None)))
    } else if v.form_value("step") == "code" {
        code::mail(v, email).await.map(|sent| Some(page(Some(sent), None)))
    } else {
        let code = v.optional_form_value("sign_in_code");
        let current = code.is_none().then(|| password(v, "current_password"));
        v.send(request(current, code)).await.map(|_| None)
    };
    outcome.or_else(|error| redisplay(v, error, |problem| page(None, Some(problem))).map(Some))
}

/// Shows the form that sets or changes the account's password, or submits it on POST. It needs the
/// current password or a mailed sign-in code.
pub(super) async fn set_password(v: &Visit) -> Result<Page, PageError> {
    let label = text!(v, "auth-new-password");
    let input = || field(v, &label, "password", "password", "", "new-password");
    let request = |current_password, sign_in_code| {
        let new_password = password(v, "password");
        op::change_password(&PasswordRequest { current_password, sign_in_code, new_password })
    };
    let page = change(v, (&label, &text!(v, "account-save-password")), input, request).await?;
    Ok(page.unwrap_or_else(|| Page::Redirect("/account?notice=password".to_owned())))
}
