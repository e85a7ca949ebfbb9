//! Sign-in with a code that is sent by e-mail. No response reveals whether an address has an account,
//! and no password is hashed.

use super::device;
use firstcome_api_types::auth::{CodeLoginRequest, SignInCodeRequest};
use firstcome_api_types::op;
use firstcome_api_types::session::LoginBody;
use firstcome_domain::command::{SignIn, SignInCode, SignInConfirm, SignInExtra, SignInRequest};
use firstcome_domain::email_code::row::CODE_LIFE_MS;
use firstcome_domain::email_code::{CodePurpose, is_repeat};
use firstcome_domain::throttle::Device;
use firstcome_domain::value::EmailIndex;
use firstcome_domain::{Action, Actor, SessionId, UserId};
use firstcome_secrets::account::{self, Profile};
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::seal::DataKey;
use firstcome_secrets::token::one_time::OneTimeCode;
use firstcome_services::mail::Template;
use uuid::Uuid;

use super::TAG;
use super::code::{CodeScope, queued, sealed_letter};
use super::credentials::{email_index, read_email};
use super::tokens::{decided_session, tokens_of};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: TAG, permission: AuthPublic, budget: SignIn }

    /// Mails a sign-in code, whether or not the address has an account. Staff and accounts with a second
    /// factor get a mail that tells them to use their password instead. No further mail is queued while
    /// the previous code is unsent. All spellings of an address share one rate limit. An existing
    /// account still gets its code when that limit causes a 429, so prompt the user for the code anyway.
    request_sign_in_code {
        key: KeyRule::Unused,
        status: 202,
        codes: &[EmailCodeTooSoon, EmailCodeTooMany, CodeLoginOff],
    } => request;

    /// Signs in with a mailed code, and creates the account if there is none. The code works once.
    /// For 10 minutes, the same `Idempotency-Key` returns the same session.
    log_in_with_code { budget: CodeUse, status: 200, codes: &[EmailCodeInvalid, IdInUse] } => log_in;
}

async fn request(call: Call) -> Result<ApiResponse, Problem> {
    let SignInCodeRequest { email, device_token } = call.json()?;
    let (address, email) = read_email(&call, &email).await?;
    let device = device::read(&call, (&address, email), device_token.as_deref())?;
    call.limit_repeats(email, device)?;
    let mailbox = account::mailbox(&call.ring()?.own, &address);
    let (code, mac) = CodeScope::sign_in(mailbox, (&address, email)).draw(&call)?;
    let template = Template::SignInCode { code: code.as_str().to_owned() };
    let (effect, letter) = sealed_letter(&call, &address, call.language(), template)?;
    let extra = SignInExtra { is_known_device: device == Device::Known };
    let counted = if extra.is_known_device {
        (CodePurpose::SignInAgain, email)
    } else {
        (CodePurpose::SignIn, SignInCode::row_index(mailbox))
    };
    let sends_nothing =
        call.read_applied(|rows| is_repeat(rows, counted, email, call.now()))?.value;
    let ask = SignInRequest { email, code: SignInCode { mailbox, mac }, effect, letter, extra };
    let reply = call.propose_as(Actor::Anyone, &email.0, Action::SignInRequest(ask)).await?;
    if sends_nothing {
        call.refund_address();
    } else {
        call.count_unused_codes(1);
    }
    call.wrote(&queued(&call), &reply)
}

async fn log_in(call: Call) -> Result<ApiResponse, Problem> {
    let CodeLoginRequest { email, code, terms_version, device_token } = call.json()?;
    let (address, email) = read_email(&call, &email).await?;
    let device = device::read(&call, (&address, email), device_token.as_deref())?;
    call.limit_repeats(email, device)?;
    let code = typed(&call, (&address, email), &code).await?;
    let keys = &call.app.keys;
    let ring = call.ring()?;
    let user = UserId::new(Uuid::now_v7().as_u128());
    // Always include the data for a new account in the command. Whether the e-mail address already has
    // an account is only certain when the command is applied.
    let key = DataKey::draw(keys, user)?;
    let profile = Profile { name: String::new(), phone: String::new() };
    let ask = SignIn {
        code,
        session: SessionId::new(Uuid::now_v7().as_u128()),
        refresh_key: ring.own.refresh.active.0,
        user,
        account: account::seal(keys, &key, (&address, email), &profile, "", call.language())?,
        data_key: key.wrapped,
        terms_version,
        extra: SignInExtra { is_known_device: device == Device::Known },
    };
    let reply = call.propose_as(Actor::Anyone, &code.mailbox, Action::SignIn(ask)).await?;
    if reply.replayed && call.now() > reply.decided.now.plus(CODE_LIFE_MS) {
        return Err(Problem::new(Code::EmailCodeInvalid));
    }
    // The per-IP rate limit is meant for wrong codes, so do not count this successful sign-in against
    // it.
    call.refund_address();
    call.count_unused_codes(-1);
    let tokens = tokens_of(&call, decided_session(&reply)?)?;
    call.wrote(
        &LoginBody { tokens, device_token: device::token(&call, (&address, email))? },
        &reply,
    )
}

/// Verifies and consumes a sign-in code mailed to the caller, as proof of identity in place of a
/// password.
pub(super) async fn confirm(
    call: &Call,
    address: &EmailAddress,
    code: &str,
) -> Result<(), Problem> {
    let code = typed(call, (address, email_index(call, address).await?), code).await?;
    call.propose(Action::SignInConfirm(SignInConfirm { code })).await.map(drop)
}

/// Parses a sign-in code that the user entered and computes its MAC, which the state machine verifies
/// later. So a malformed code fails here with `email_code_invalid`, but a well-formed wrong one does
/// not.
///
/// Also fails if the keyring is not loaded, or if the MAC key is being rotated and this node cannot
/// catch up with the cluster.
async fn typed(
    call: &Call,
    address: (&EmailAddress, EmailIndex),
    code: &str,
) -> Result<SignInCode, Problem> {
    let mailbox = account::mailbox(&call.ring()?.own, address.0);
    let scope = CodeScope::sign_in(mailbox, address);
    let Some(code) = OneTimeCode::parse(code, scope.digits()) else {
        // A malformed code cannot be correct, so reject it without writing the attempt to the Raft log.
        return Err(Problem::new(Code::EmailCodeInvalid));
    };
    Ok(SignInCode { mailbox, mac: scope.typed_mac(call, &code).await? })
}
