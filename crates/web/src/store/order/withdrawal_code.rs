//! Withdrawal from an order for a buyer who cannot log in. They enter their e-mail address, and then
//! submit the withdrawal with the code that is mailed to it.

use firstcome_api_types::auth::EmailRequest;
use firstcome_api_types::code::Code;
use firstcome_api_types::op;
use firstcome_api_types::withdrawal_channel::WithdrawalWithCode;
use firstcome_api_types::words::WithdrawalEffect;
use firstcome_i18n::text;
use maud::html;

use crate::auth::{form_page, redisplay};
use crate::error::PageError;
use crate::form::{self, field, hidden};
use crate::format::exact_time;
use crate::page::Page;
use crate::problem::Problem;
use crate::visit::Visit;
use crate::words::{SLOT, fill};

/// Shows the first step of withdrawing from a purchase without logging in: the form that asks for the
/// e-mail address.
pub(in crate::store) fn ask(v: &Visit) -> Page {
    address_page(v, None)
}

/// Renders the form in which a buyer enters their e-mail address, to get a code for withdrawing from a
/// purchase.
fn address_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let form = html! {
        form method="post" action="/withdrawal/code" {
            p { (text!(v, "withdrawal-code-intro")) }
            (field(v, &text!(v, "auth-e-mail"), "email", "email", v.form_value("email"), "email"))
            button.big { (text!(v, "auth-send-me-code")) }
        }
    };
    form_page(v, &text!(v, "withdrawal-title"), problem, &form)
}

/// Mails the buyer a code for withdrawing from an order, and shows the form for entering it. If it is
/// too soon to send another code, shows the form anyway, because the last code still works.
pub(in crate::store) async fn request(v: &Visit) -> Result<Page, PageError> {
    let body = EmailRequest { email: v.form_value("email").to_owned() };
    match v.send_public(op::request_withdrawal_code(&body)).await {
        Err(error) if error.code() != Some(Code::EmailCodeTooSoon) => {
            redisplay(v, error, |it| address_page(v, Some(it)))
        }
        _ => Ok(statement_page(v, None)),
    }
}

/// Renders the withdrawal form that asks for the mailed code, the order number and the buyer's
/// name.
fn statement_page(v: &Visit, problem: Option<&Problem>) -> Page {
    let email = v.form_value("email");
    let form = html! {
        form method="post" action="/withdrawal/statement" {
            (form::key()) (hidden("email", email))
            p { (text!(v, "auth-code-sent", email = email)) }
            (field(v, &text!(v, "auth-code-from-mail"), "code", "numeric", v.form_value("code"), "one-time-code"))
            (field(v, &text!(v, "receipt-number"), "order", "text", v.form_value("order"), "off"))
            (field(v, &text!(v, "account-your-name"), "name", "text", v.form_value("name"), "name"))
            p.hint { (text!(v, "withdrawal-code-whole")) " " (text!(v, "withdrawal-mail-to", email = email)) }
            button.big { (text!(v, "withdrawal-confirm")) }
        }
    };
    form_page(v, &text!(v, "withdrawal-title"), problem, &form)
}

/// Submits a buyer's withdrawal from a purchase, authenticated by a mailed code, and shows the result.
pub(in crate::store) async fn submit(v: &Visit) -> Result<Page, PageError> {
    let [email, code, order, name] =
        ["email", "code", "order", "name"].map(|it| v.form_value(it).to_owned());
    let request =
        op::withdraw_with_code(&WithdrawalWithCode { email, code, order, name, lines: None });
    let statement = match v.send_public(v.keyed(request)).await {
        Ok(statement) => statement,
        Err(error) => {
            let unknown = || form::invalid(v, "order", text!(v, "withdrawal-code-unknown-order"));
            let error = if error.is_missing() { unknown() } else { error };
            return redisplay(v, error, |problem| statement_page(v, Some(problem)));
        }
    };
    let content = html! {
        div.waiting role="status" data-effect=(statement.effect) {
            p { strong { (fill(&text!(v, "withdrawal-received", time = SLOT), &exact_time(v, &statement.received_at))) } }
            @if statement.effect == WithdrawalEffect::WithStaff { p { (text!(v, "withdrawal-with-staff")) } }
            p { (text!(v, "withdrawal-mail-to", email = v.form_value("email"))) }
        }
    };
    Ok(form_page(v, &text!(v, "withdrawal-title"), None, &content))
}
