//! Changing the caller's e-mail address.

use firstcome_api_types::auth::CodeRequest;
use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::me;
use firstcome_api_types::op;
use firstcome_domain::Action;
use firstcome_domain::command::EmailChangeExtra;
use firstcome_domain::command::{EmailChangeConfirm, EmailChangeRequest};
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::value::EmailIndex;
use firstcome_secrets::account::{mailbox, seal_email};
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::token::one_time::OneTimeCode;
use firstcome_services::mail::Template;

use super::code::{CodeScope, sealed_letter};
use super::credentials::read_email;
use super::me::{current, unlock, verify_either};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::response::user::user_body;
use crate::route::table::routes;

routes! {
    with { tag: "accounts and sessions", budget: Auth, key: KeyRule::Stored }

    /// Mails a code to the caller's new e-mail address. The response is the same whether or not
    /// that address has an account.
    request_email_change {
        status: 202,
        codes: &[
            LoginRefused, LoginThrottled, EmailCodeInvalid, EmailCodeTooSoon, EmailCodeTooMany,
            NotFound, AuthBusy,
        ],
    } => request;

    /// Changes the caller's e-mail address with the code from the mail. The old address gets a
    /// notice, and its reset links stop working.
    confirm_email_change {
        status: 200, codes: &[EmailCodeInvalid, EmailTaken, NotFound, VersionMismatch],
    } => confirm;
}

async fn request(call: Call) -> Result<ApiResponse, Problem> {
    let me::EmailChangeRequest { email, current_password, sign_in_code } = call.json()?;
    let (address, email) = read_email(&call, &email).await?;
    let user = current(&call).await?;
    let opened = unlock(&call, &user)?;
    if opened.email()?.as_str() == address.as_str() {
        return Err(Problem::field("/email", "unchanged", "the account has this address already"));
    }
    verify_either(&call, (current_password, sign_in_code), &opened).await?;
    call.limit_mail()?;
    let (code, mac) = CodeScope::email_change(email, user.id, &opened)?.draw(&call)?;
    let template = Template::EmailChangeCode { code: code.as_str().to_owned() };
    let (effect, letter) = sealed_letter(&call, &address, opened.account.language, template)?;
    let password_version = opened.account.password_version;
    let ask = EmailChangeRequest { password_version, email, mac, effect, letter };
    let reply = call.propose(Action::EmailChangeRequest(ask)).await?;
    call.wrote(&EmptyBody {}, &reply)
}

async fn confirm(call: Call) -> Result<ApiResponse, Problem> {
    let CodeRequest { email, code } = call.json()?;
    let (address, email) = read_email(&call, &email).await?;
    // A code that is not six digits cannot be correct, so reject it here without proposing a command to
    // the cluster.
    let code = OneTimeCode::parse(&code, 6).ok_or_else(|| Problem::new(Code::EmailCodeInvalid))?;
    let reply = call.propose_change(None, || change(&call, (&address, email), &code)).await?;
    let user = call.decided_user(&reply).await?;
    Ok(call.wrote(&user_body(&call.app.keys, &user)?, &reply)?.tagged(user.row.version))
}

/// Builds the command that moves the current account to a new e-mail address.
async fn change(
    call: &Call,
    (address, email_index): (&EmailAddress, EmailIndex),
    code: &OneTimeCode,
) -> Result<Action, Problem> {
    let user = current(call).await?;
    let opened = unlock(call, &user)?;
    let scope = CodeScope::email_change(email_index, user.id, &opened)?;
    let mac = scope.typed_mac(call, code).await?;
    let (email_key, email) = seal_email(&call.app.keys, &opened.key, (address, email_index))?;
    let (effect, letter) =
        sealed_letter(call, &opened.email()?, opened.account.language, Template::EmailChanged)?;
    let if_version = user.row.version;
    let mailbox = mailbox(&call.ring()?.own, address);
    let session =
        call.caller()?.session.filter(|_| call.app.node.level().has(Feature::EndedLogins));
    let ask = EmailChangeConfirm {
        if_version,
        mac,
        email_index,
        email_key,
        email,
        mailbox,
        effect,
        letter,
        extra: EmailChangeExtra { session },
    };
    Ok(Action::EmailChangeConfirm(ask))
}
