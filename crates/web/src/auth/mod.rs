//! Sign-up, login, logout and password reset.

pub(crate) mod code;
pub(crate) mod cookie_check;
mod second_factor;

use firstcome_api_types::auth::{
    CodeRequest, EmailRequest, LoginRequest, ResetRequest, SignUpRequest,
};
use firstcome_api_types::auth::{ResetKeyBody, ResetToken};
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::password::Password;
use firstcome_i18n::text;
use http::StatusCode;
use maud::{Html, html};

use crate::error::PageError;
use crate::form::{field, problem_alert};
use crate::format::time;
use crate::page::{HtmlPage, Page};
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::{SLOT, fill};
use crate::{form, intent, retry_form, url};

/// Handles the error of a submitted form. For a 4xx refusal, marks the invalid inputs and renders
/// `form` again. A form with a password gets a retry page if the error is transient. Any other
/// error is returned.
pub(super) fn redisplay(
    v: &Visit,
    error: PageError,
    form: impl FnOnce(&Problem) -> Page,
) -> Result<Page, PageError> {
    if let Some(page) = retry_form::page(v, &error, v.path(), &[]) {
        return Ok(page);
    }
    match error {
        PageError::Refused(problem) if problem.status < 500 => {
            v.mark(&problem);
            Ok(form(&problem))
        }
        error => Err(error),
    }
}

/// Builds a narrow page with a title and a form. A `problem` is shown above the form and sets the
/// HTTP status.
pub(super) fn form_page(v: &Visit, title: &str, problem: Option<&Problem>, form: &Html) -> Page {
    let body = html! { div.narrow { h1 { (title) } (problem_alert(v, problem)) (form) } };
    let status = problem.map_or(StatusCode::OK, Problem::status_code);
    Page::Html(HtmlPage { status, ..HtmlPage::new(title, body) })
}

/// Renders the login page, with the `problem` of a refused attempt if there is one. If the login
/// leads to an order, a payment or a saved purchase, the page says so.
pub(super) fn login_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let next = v.next();
    let (title, forms) = login_forms(v, &next);
    let content = html! {
        (cookie_check::warning(v))
        @if next.starts_with("/orders/") {
            @if next.contains("/confirmations/") { p.intent { (text!(v, "login-for-payment")) } }
            @else { p { (text!(v, "login-for-order")) } }
        }
        (intent::around(v, &forms))
    };
    form_page(v, &title, problem, &content)
}

/// Returns the title and the forms of the login page. The form for signing in with a mailed code comes
/// first, but is only a link if the visitor has just submitted a password. It is left out if the shop
/// has turned that method off, or if `next`, the page to open after the login, is in the staff console.
pub(super) fn login_forms(v: &Visit, next: &str) -> (String, Html) {
    let form = html! {
        form method="post" action="/login" {
            input type="hidden" name="next" value=(next);
            (intent::marker(v))
            (field(v, &text!(v, "auth-e-mail"), "email", "email", v.form_value("email"), "username"))
            (field(v, &text!(v, "auth-password"), "password", "password", "", "current-password"))
            button.big { (text!(v, "auth-log-in")) }
        }
        p { a href={ "/sign-up?next=" (url::encode(next)) } {
            (text!(v, "auth-no-account"))
        } }
        p { a href="/password" { (text!(v, "auth-forgot-password")) } }
    };
    let wants_password = next.starts_with("/console") || retry_form::has_password(v);
    match (v.shop.details.code_login && !v.shop.is_closed, wants_password) {
        (true, false) => {
            let folded = html! { details {
                summary { (text!(v, "auth-other-ways")) }
                (form)
                p { a href={ "/login/code?next=" (url::encode(next)) } { (text!(v, "auth-have-code")) } }
            } };
            (text!(v, "ready-log-in"), html! { (code::address_form(v, next)) (folded) })
        }
        (true, true) if !next.starts_with("/console") => {
            let link = html! { p { a href=(url::login(next)) { (text!(v, "auth-with-code")) } } };
            (text!(v, "auth-log-in"), html! { (form) (link) })
        }
        _ => (text!(v, "auth-log-in"), form),
    }
}

pub(super) async fn log_in(v: &Visit) -> Result<Page, PageError> {
    if second_factor::is_sent(v) {
        return second_factor::log_in(v).await;
    }
    let body = LoginRequest {
        email: v.form_value("email").to_owned(),
        password: password(v, "password"),
        device_token: v.device_token(),
        code: None,
    };
    match v.send_public(op::log_in(&body)).await {
        Ok(login) => {
            v.log_in(&login);
            Ok(Page::Redirect(v.next()))
        }
        Err(PageError::Refused(problem)) if problem.code == Code::SecondFactorRequired => {
            second_factor::ask(v, &body)
        }
        // Point the retry form at `/login` even if this login follows a sign-up, because the account
        // exists by now.
        Err(error) => match retry_form::page(v, &error, "/login", &[]) {
            Some(page) => Ok(page),
            None => redisplay(v, error, |problem| login_page(v, Some(problem))),
        },
    }
}

/// Returns the password in the form's `field` without trimming it, or an empty one if the field is
/// missing.
pub(super) fn password(v: &Visit, field: &str) -> Password {
    v.form().get(field).cloned().unwrap_or_default().into()
}

/// Renews the login session and redirects to `next`. Pages call this before a sale opens, so that no
/// buyer has to renew their session at the moment of the opening.
pub(super) async fn renew(v: &Visit) -> Result<Page, PageError> {
    v.refresh_session().await?;
    Ok(Page::Redirect(v.next()))
}

pub(super) async fn log_out(v: &Visit) -> Result<Page, PageError> {
    if v.log_out().await.is_ok() {
        return Ok(Page::Redirect(v.next()));
    }
    let title = text!(v, "logout-failed");
    let body = html! {
        section.notice {
            h1 { (title) }
            p role="alert" { (text!(v, "logout-failed-detail")) }
            form method="post" action="/logout" {
                input type="hidden" name="next" value=(v.next());
                button.big { (text!(v, "common-log-out")) }
            }
        }
    };
    Ok(Page::Html(HtmlPage {
        status: StatusCode::SERVICE_UNAVAILABLE,
        ..HtmlPage::new(title, body)
    }))
}

/// Builds the first sign-up page, which asks for the e-mail address to send a code to.
pub(super) fn email_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let form = html! {
        (cookie_check::warning(v))
        form method="post" action="/sign-up" {
            input type="hidden" name="next" value=(v.next());
            (intent::marker(v))
            (field(v, &text!(v, "auth-e-mail"), "email", "email", v.form_value("email"), "email"))
            button.big { (text!(v, "auth-send-me-code")) }
        }
    };
    form_page(v, &text!(v, "auth-sign-up"), problem, &intent::around(v, &form))
}

/// Renders the second sign-up step, which asks for the account's details. It also asks for the
/// mailed code, unless `proof` shows that the code was already confirmed.
fn details_page(v: &Visit, proof: Option<&str>, problem: Option<&Problem>) -> Page {
    cookie_check::probe(v);
    let form = html! {
        form method="post" action="/sign-up" {
            input type="hidden" name="next" value=(v.next());
            input type="hidden" name="email" value=(v.form_value("email"));
            (form::key()) (intent::marker(v))
            @if let Some(proof) = proof { input type="hidden" name="proof" value=(proof); }
            @else {
                p { (code::code_sent_message(v, v.form_value("email"))) }
                (field(v, &text!(v, "auth-code-from-mail"), "code", "numeric", v.form_value("code"), "one-time-code"))
            }
            (field(v, &text!(v, "auth-name"), "name", "text", v.form_value("name"), "name"))
            (form::phone(v, v.form_value("phone"), false))
            (field(v, &text!(v, "auth-password"), "password", "password", "", "new-password"))
            (legal_notes(v))
            button.big { (text!(v, "auth-create-my-account")) }
        }
        p { a href={ "/sign-up?next=" (url::encode(&v.next())) } {
            (text!(v, "auth-send-another-code"))
        } }
    };
    form_page(v, &text!(v, "auth-sign-up"), problem, &intent::around(v, &form))
}

/// Renders links to the shop's terms and privacy notice, each if it exists, and a hidden input with
/// the version of the terms that submitting the form accepts.
fn legal_notes(v: &Visit) -> Html {
    let shop = &v.shop.details;
    // Open the link in a new tab, so that what was typed into the form is kept.
    let link = |page: &str, label: String| {
        html! { a href={ "/legal/" (page) } target="_blank" { (label) } }
    };
    html! {
        @if let Some(version) = shop.terms_version {
            (form::hidden("terms_version", &version.to_string()))
            p { (fill(&text!(v, "sign-up-accept-terms", link = SLOT), &link("terms", text!(v, "sign-up-terms")))) }
        }
        @if shop.pages.privacy.is_some() {
            p.hint { (fill(&text!(v, "sign-up-privacy-intro", link = SLOT), &link("privacy", text!(v, "sign-up-privacy")))) }
        }
    }
}

pub(super) async fn sign_up(v: &Visit) -> Result<Page, PageError> {
    let email = v.form_value("email");
    let name = v.form_value("name");
    if ["name", "phone", "code", "proof"].iter().all(|field| v.form_value(field).is_empty()) {
        let body = EmailRequest { email: email.to_owned() };
        return match v.send_public(op::request_email_verification(&body)).await {
            Ok(_) => Ok(details_page(v, None, None)),
            Err(error) => redisplay(v, error, |problem| match problem.code {
                // No new code was sent, but an earlier one still works, so show the form that asks for
                // it.
                Code::EmailCodeTooSoon | Code::EmailCodeTooMany => {
                    details_page(v, None, Some(problem))
                }
                _ => email_page(v, Some(problem)),
            }),
        };
    }
    let terms_version = form::hidden_number(v, "terms_version")?;
    let proof = match v.form_value("proof") {
        "" => {
            let body =
                CodeRequest { email: email.to_owned(), code: v.form_value("code").to_owned() };
            match v.send_public(op::confirm_email_verification(&body)).await {
                Ok(proof) => proof.verification_token,
                Err(error) => {
                    return redisplay(v, error, |problem| details_page(v, None, Some(problem)));
                }
            }
        }
        proof => proof.to_owned().into(),
    };
    let body = SignUpRequest {
        email: email.to_owned(),
        password: password(v, "password"),
        name: name.to_owned(),
        phone: v.optional_form_value("phone"),
        verification_token: proof.to_string(),
        address: None,
        terms_version,
    };
    let Err(error) = v.send_public(v.keyed(op::sign_up(&body))).await else {
        return log_in(v).await;
    };
    // The mailed code has been used up, so the retry form carries the token that it was exchanged for
    // (`proof`).
    if let Some(page) = retry_form::page(v, &error, "/sign-up", &[("proof", &proof)]) {
        return Ok(page);
    }
    match error {
        // The token that proves the e-mail address (`proof`) has expired, so a new code is needed.
        PageError::Refused(problem) if problem.code == Code::EmailUnverified => {
            Ok(email_page(v, Some(&problem)))
        }
        PageError::Refused(problem) => {
            v.mark(&problem);
            Ok(details_page(v, Some(&proof), Some(&problem)))
        }
        error => Err(error),
    }
}

pub(super) fn forgot_password_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action="/password" {
            (field(v, &text!(v, "auth-e-mail"), "email", "email", v.form_value("email"), "email"))
            button.big { (text!(v, "auth-send-me-link")) }
        }
    };
    form_page(v, &text!(v, "auth-forgotten-password"), problem, &form)
}

pub(super) async fn request_reset(v: &Visit) -> Result<Page, PageError> {
    let body = EmailRequest { email: v.form_value("email").to_owned() };
    match v.send_public(op::request_password_reset(&body)).await {
        Ok(_) => Ok(form_page(
            v,
            &text!(v, "auth-check-mail"),
            None,
            &html! { p { (code::with_wait(v, text!(v, "auth-reset-link-sent"))) } },
        )),
        Err(error) => redisplay(v, error, |problem| forgot_password_page(v, Some(problem))),
    }
}

pub(super) async fn reset_page(v: &Visit, token: &str) -> Result<Page, PageError> {
    Ok(reset_form(v, token, &keys_of_reset(v, token).await?, None))
}

/// Returns the API keys that the reset would revoke. An invalid token is reported when the form is sent.
async fn keys_of_reset(v: &Visit, token: &str) -> Result<Vec<ResetKeyBody>, PageError> {
    let body = ResetToken { reset_token: token.to_owned() };
    match v.send_public(op::preview_password_reset(&body)).await {
        Err(error) if error.code() == Some(Code::EmailCodeInvalid) => Ok(Vec::new()),
        preview => Ok(preview?.api_keys),
    }
}

fn reset_form(v: &Visit, token: &str, keys: &[ResetKeyBody], problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action={ "/password/" (token) } {
            (form::hidden("next", "/login"))
            (field(v, &text!(v, "auth-new-password"), "password", "password", "", "new-password"))
            @if !keys.is_empty() { fieldset {
                legend { (text!(v, "auth-keep-keys")) }
                p.hint { (text!(v, "auth-keep-keys-hint")) }
                @for key in keys { label.check {
                    input type="checkbox" name=(key.id) value="true" checked[v.form_value(&key.id) == "true"];
                    span { (key.name) " (" (time(v, &key.created_at)) ")" }
                } }
            } }
            button.big { (text!(v, "auth-change-my-password")) }
        }
    };
    form_page(v, &text!(v, "auth-new-password"), problem, &form)
}

pub(super) async fn reset(v: &Visit, token: &str) -> Result<Page, PageError> {
    let keys = keys_of_reset(v, token).await?;
    let kept = keys.iter().map(|key| key.id.clone()).filter(|id| v.form_value(id) == "true");
    let body = ResetRequest {
        reset_token: token.to_owned(),
        new_password: password(v, "password"),
        keep_api_keys: kept.collect(),
    };
    match v.send_public(op::confirm_password_reset(&body)).await {
        Ok(()) => Ok(Page::Redirect("/login".to_owned())),
        Err(error) => redisplay(v, error, |problem| reset_form(v, token, &keys, Some(problem))),
    }
}
