//! Login: the password, and the code of a second factor where the account has one.

use super::device;
use firstcome_api_types::auth::LoginRequest;
use firstcome_api_types::session::LoginBody;
use firstcome_domain::command::{SessionOpen, SessionOpenWithCode};
use firstcome_domain::throttle::Device;
use firstcome_domain::value::EmailIndex;
use firstcome_domain::{Action, Actor, SessionId};
use firstcome_secrets::account::{self, UnlockedAccount};
use firstcome_secrets::email::EmailAddress;
use uuid::Uuid;

use super::credentials::{lookup_email, refund, verify_password};
use super::second_factor::checked;
use super::tokens::{decided_session, tokens_of};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::pipeline::idempotency;
use crate::problem::{Code, Problem};
use crate::response::success::ApiResponse;

/// How long a login with a second-factor code can be retried under its idempotency key. A session
/// refresh can be retried for the same time.
const REPEAT_MS: i64 = 5 * 60 * 1000;

pub(super) async fn log_in(mut call: Call) -> Result<ApiResponse, Problem> {
    let body: LoginRequest = call.json()?;
    let (address, email) = lookup_email(&call, &body.email).await?;
    let from = (email, device::read(&call, (&address, email), body.device_token.as_deref())?);
    call.limit_email(from.0, from.1)?;
    let opened = open(&mut call, &address, from, body).await;
    opened.inspect_err(|problem| refund(&call, from, problem))
}

async fn open(
    call: &mut Call,
    address: &EmailAddress,
    (email, device): (EmailIndex, Device),
    LoginRequest { password, code, .. }: LoginRequest,
) -> Result<ApiResponse, Problem> {
    let keys = call.ring()?;
    // Validate the `Idempotency-Key` header before the password. Otherwise an error about the header
    // would reveal that the password was correct.
    let key = code.as_ref().map(|_| idempotency::header(&call.headers, KeyRule::Accepted));
    let key = key.transpose()?.flatten();
    let user = call.read_current(|rows| account::find(rows, &keys.own, address)).await?.value;
    // A blocked user gets the same response as somebody without an account.
    let user = user.filter(|user| user.is_active());
    let opened = user.as_ref().map(|user| UnlockedAccount::of(&call.app.keys, user));
    let opened = opened.transpose()?.flatten();
    let rehashed = verify_password(call, (email, device), opened.as_ref(), password).await?;
    let (Some(user), Some(opened)) = (&user, &opened) else {
        return Err(Problem::new(Code::LoginRefused));
    };
    let open = SessionOpen {
        id: SessionId::new(Uuid::now_v7().as_u128()),
        user: user.id,
        password_version: opened.account.password_version,
        refresh_key: call.ring()?.own.refresh.active.0,
        rehashed,
        device,
    };
    // Propose the login even if a required second-factor code is missing, and let the state machine
    // refuse it. Only the state machine knows for certain whether password attempts are being throttled.
    // Refusing here would reveal a correct password even while they are.
    let action = match (code, user.second_factor()) {
        (Some(typed), factor @ Some(_)) => {
            // A second-factor code works only once, so a retry after a lost response needs the
            // idempotency key to get the first result. Start using that key only here, after the
            // password has been verified. Otherwise the command that counts a wrong password could be
            // treated as a retry and skipped.
            call.key = key;
            let code = checked(&opened.key, factor, &typed)?;
            Action::SessionOpenWithCode(SessionOpenWithCode { open, code })
        }
        _ => Action::SessionOpen(open),
    };
    let reply = call.propose_as(Actor::Anyone, &email.0, action).await?;
    if reply.replayed && call.now() > reply.decided.now.plus(REPEAT_MS) {
        return Err(Problem::new(Code::SecondFactorInvalid));
    }
    let tokens = tokens_of(call, decided_session(&reply)?)?;
    call.wrote(&LoginBody { tokens, device_token: device::token(call, (address, email))? }, &reply)
}
