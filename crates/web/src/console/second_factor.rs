//! Setting up and removing one's own second factor, and resetting that of someone else.

use std::fmt::Write as _;

use firstcome_api_types::op;
use firstcome_api_types::second_factor::{
    RecoveryCodesBody, SecondFactorChangeRequest, SecondFactorConfirmRequest,
    SecondFactorResetRequest, SecondFactorSetupRequest,
};
use firstcome_api_types::user::StaffUserBody;
use firstcome_api_types::words::Role;
use firstcome_i18n::text;
use maud::{Html, html};
use qrcodegen::{QrCode, QrCodeEcc};

use super::parts::dialog;
use super::require_staff;
use crate::auth::{form_page, password};
use crate::error::PageError;
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::word;
use crate::{form, retry_form, url};

const PAGE: &str = "/console/second-factor";

/// The light margin that scanners need around a QR code, in modules.
const QUIET_ZONE: i32 = 4;

/// Routes a request below `/console/second-factor`.
pub(super) async fn page(v: &Visit, parts: &[&str], is_form: bool) -> Result<Page, PageError> {
    let done = match (is_form, parts) {
        (false, []) => return overview(v, None).await,
        // If a login interrupts a form submission, the browser afterwards requests the form's URL with
        // GET. There is no page at that URL, so redirect to the overview.
        (false, _) => return Ok(Page::Redirect(PAGE.to_owned())),
        (true, ["reset"]) => return reset(v).await,
        (true, []) => begin(v).await,
        (true, ["confirmation"]) => confirm(v).await,
        (true, ["recovery-codes"]) => v
            .send(op::renew_recovery_codes(&both_factors(v)))
            .await
            .map(|codes| codes_page(v, &codes)),
        (true, ["removal"]) => {
            let removed = v.send(op::remove_second_factor(&both_factors(v))).await;
            removed.map(|()| Page::Redirect(PAGE.to_owned()))
        }
        (true, _) => Err(PageError::NotFound),
    };
    let error = match done {
        Ok(page) => return Ok(page),
        Err(error) => error,
    };
    if let Some(page) = retry_form::page(v, &error, v.path(), &[]) {
        return Ok(page);
    }
    match error {
        PageError::Refused(problem) => {
            v.mark(&problem);
            overview(v, Some(&problem)).await
        }
        error => Err(error),
    }
}

/// Renders whether a user's second factor is on or off. A customer without one gets a dash.
pub(super) fn state(v: &Visit, user: &StaffUserBody) -> Html {
    html! {
        @if user.second_factor { (text!(v, "second-factor-on")) }
        @else if user.role == Role::Customer { "–" }
        @else { (text!(v, "second-factor-off")) }
    }
}

/// Renders the button that resets a user's second factor, if they have one. For the visitor's own
/// account, renders a link to their second-factor page instead.
pub(super) async fn reset_button(v: &Visit, user: &StaffUserBody) -> Result<Html, PageError> {
    if !user.second_factor {
        return Ok(html! {});
    }
    if v.send(op::get_me()).await?.id == user.id {
        return Ok(html! { a.button.quiet href=(PAGE) { (word(v, "second-factor")) } });
    }
    let label = text!(v, "second-factor-reset");
    let form = html! {
        form method="post" action={ (PAGE) "/reset" } {
            (form::key()) (form::hidden("user_id", &user.id)) (form::hidden("next", v.path()))
            p.hint { (text!(v, "second-factor-reset-note")) }
            button { (label) }
        }
    };
    Ok(dialog(v, "reset", &label, &form))
}

async fn reset(v: &Visit) -> Result<Page, PageError> {
    let body = SecondFactorResetRequest { user_id: v.optional_form_value("user_id"), email: None };
    let user = v.send(v.keyed(op::reset_second_factor(&body))).await?;
    Ok(Page::Redirect(format!("/console/users/{}", url::encode(&user.id))))
}

async fn overview(v: &Visit, problem: Option<&Problem>) -> Result<Page, PageError> {
    let factor = v.send(op::get_second_factor().linearizable()).await?;
    // Skip the staff check for a user who has or needs a second factor, so that former staff can still
    // remove theirs.
    if !factor.enabled && !factor.required {
        require_staff(v).await?;
    }
    let password = || {
        let label = text!(v, "auth-password");
        form::field(v, &label, "current_password", "password", "", "current-password")
    };
    let change = |action: &str, label: String, note: String| {
        let form = html! {
            form method="post" action={ (PAGE) "/" (action) } {
                (form::hidden("next", PAGE))
                p.hint { (note) }
                (password())
                (form::field(v, &text!(v, "second-factor-any-code"), "code", "text", "", "one-time-code"))
                button { (label) }
            }
        };
        // One form renews the recovery codes, and another removes the second factor. If either was just
        // submitted and refused, show it directly instead of in a dialog, and hide the other.
        match v.path().strip_prefix(PAGE).map(|rest| rest.trim_matches('/')) {
            Some(sent) if sent == action => form,
            Some("recovery-codes" | "removal") => html! {},
            _ => dialog(v, action, &label, &form),
        }
    };
    let body = html! {
        @if factor.enabled {
            p { strong { (text!(v, "second-factor-is-on")) } " "
                (text!(v, "second-factor-codes-left", count = factor.recovery_codes_left)) }
            div.steps {
                (change("recovery-codes", text!(v, "second-factor-renew"), text!(v, "second-factor-renew-note")))
                (change("removal", text!(v, "second-factor-remove"), text!(v, "second-factor-remove-note")))
            }
        } @else {
            @if factor.required { p { strong { (text!(v, "second-factor-required")) } } }
            p { (text!(v, "second-factor-intro")) }
            form method="post" action=(PAGE) {
                (form::hidden("next", PAGE))
                (password())
                button.big { (text!(v, "second-factor-set-up")) }
            }
        }
    };
    Ok(form_page(v, &word(v, "second-factor"), problem, &body))
}

async fn begin(v: &Visit) -> Result<Page, PageError> {
    let body = SecondFactorSetupRequest { current_password: password(v, "current_password") };
    let setup = v.send(op::begin_second_factor(&body)).await?;
    Ok(setup_page(v, &setup.secret, &setup.uri, None))
}

async fn confirm(v: &Visit) -> Result<Page, PageError> {
    let body = SecondFactorConfirmRequest { code: v.form_value("code").to_owned() };
    let is_over = |problem: &Problem| matches!(problem.status, 404 | 409);
    match v.send(op::confirm_second_factor(&body)).await {
        Err(PageError::Refused(problem)) if !is_over(&problem) => {
            v.mark(&problem);
            Ok(setup_page(v, v.form_value("secret"), v.form_value("uri"), Some(&problem)))
        }
        answer => Ok(codes_page(v, &answer?)),
    }
}

fn both_factors(v: &Visit) -> SecondFactorChangeRequest {
    let code = v.form_value("code").to_owned();
    SecondFactorChangeRequest { current_password: password(v, "current_password"), code }
}

/// Builds the second-factor setup page, with the QR code, the secret and a form for the first code.
/// The API shows the secret once, so the form keeps it for another try.
fn setup_page(v: &Visit, secret: &str, uri: &str, problem: Option<&Problem>) -> Page {
    let letters: Vec<char> = secret.chars().collect();
    let groups: Vec<String> = letters.chunks(4).map(|group| group.iter().collect()).collect();
    let body = html! {
        p { (text!(v, "second-factor-scan")) }
        p { (qr_code(uri, &text!(v, "second-factor-qr"))) }
        p { (text!(v, "second-factor-key")) }
        p.secret { code { (groups.join(" ")) } }
        form method="post" action={ (PAGE) "/confirmation" } {
            (form::hidden("next", PAGE)) (form::hidden("secret", secret)) (form::hidden("uri", uri))
            (form::field(v, &text!(v, "second-factor-first-code"), "code", "numeric", v.form_value("code"), "one-time-code"))
            button.big { (text!(v, "second-factor-turn-on")) }
        }
    };
    form_page(v, &word(v, "second-factor"), problem, &body)
}

fn codes_page(v: &Visit, codes: &RecoveryCodesBody) -> Page {
    let body = html! {
        p { (text!(v, "second-factor-codes-intro")) }
        p.secret { @for code in &codes.recovery_codes { code { (code) } br; } }
        p { a.button href="/console" { (text!(v, "second-factor-codes-saved")) } }
    };
    form_page(v, &text!(v, "second-factor-codes-title"), None, &body)
}

/// Renders `text` as an SVG QR code, or nothing if it is too long. It is always black on white,
/// because not every app reads an inverted code.
fn qr_code(text: &str, label: &str) -> Html {
    let Ok(qr) = QrCode::encode_text(text, QrCodeEcc::Medium) else { return html! {} };
    let mut dark = String::new();
    for (x, y) in (0..qr.size()).flat_map(|y| (0..qr.size()).map(move |x| (x, y))) {
        if qr.get_module(x, y) {
            let x = x + QUIET_ZONE;
            let y = y + QUIET_ZONE;
            write!(dark, "M{x} {y}h1v1h-1z").expect("a string takes any text");
        }
    }
    let side = qr.size() + 2 * QUIET_ZONE;
    html! {
        svg role="img" aria-label=(label) width="240" height="240" viewBox={ "0 0 " (side) " " (side) } shape-rendering="crispEdges" {
            rect width=(side) height=(side) fill="#fff" {}
            path d=(dark) fill="#000" {}
        }
    }
}
