//! Changing the account's e-mail address: the password first, then a code that the new address gets.

use firstcome_api_types::auth::CodeRequest;
use firstcome_api_types::me::EmailChangeRequest;
use firstcome_api_types::op;
use firstcome_i18n::text;
use maud::html;

use crate::auth::{form_page, password, redisplay};
use crate::error::PageError;
use crate::form::{field, hidden};
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;

const PATH: &str = "/account/email";

/// Shows the first form, to those who are logged in.
pub(super) async fn show(v: &Visit) -> Result<Page, PageError> {
    v.send(op::get_me()).await?;
    Ok(address_page(v, None))
}

fn address_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action=(PATH) {
            (hidden("next", PATH))
            (field(v, &text!(v, "email-new-address"), "email", "email", v.form_value("email"), "email"))
            (field(v, &text!(v, "auth-password"), "current_password", "password", "", "current-password"))
            button.big { (text!(v, "auth-send-me-code")) }
        }
        p { a href="/account" { (text!(v, "error-back")) } }
    };
    form_page(v, &text!(v, "email-change"), problem, &form)
}

/// Has a code mailed to the new address.
pub(super) async fn request(v: &Visit) -> Result<Page, PageError> {
    let body = EmailChangeRequest {
        email: v.form_value("email").to_owned(),
        current_password: Some(password(v, "current_password")),
        sign_in_code: None,
    };
    match v.send(op::request_email_change(&body)).await {
        Ok(_) => Ok(code_page(v, None)),
        Err(error) => redisplay(v, error, |problem| address_page(v, Some(problem))),
    }
}

fn code_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action={ (PATH) "/confirmation" } {
            (hidden("next", PATH)) (hidden("email", v.form_value("email")))
            p { (text!(v, "auth-code-sent", email = v.form_value("email"))) }
            p.hint { (text!(v, "email-code-hint")) }
            (field(v, &text!(v, "auth-code-from-mail"), "code", "numeric", v.form_value("code"), "one-time-code"))
            button.big { (text!(v, "email-change")) }
        }
        p { a href=(PATH) { (text!(v, "auth-send-another-code")) } }
    };
    form_page(v, &text!(v, "email-change"), problem, &form)
}

/// Changes the address, if the code is right.
pub(super) async fn confirm(v: &Visit) -> Result<Page, PageError> {
    let (email, code) = (v.form_value("email").to_owned(), v.form_value("code").to_owned());

    match v.send(op::confirm_email_change(&CodeRequest { email, code })).await {
        Ok(_) => Ok(Page::Redirect("/account".to_owned())),
        Err(error) => redisplay(v, error, |problem| code_page(v, Some(problem))),
    }
}
