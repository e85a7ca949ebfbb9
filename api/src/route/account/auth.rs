//! Routes for sign-up, login, session renewal, logout, and one-time codes that are sent by mail.
//!
//! Everything that is slow or secret happens here, before a command is proposed: passwords are hashed
//! and compared, codes and tokens are generated, and personal data is encrypted. The Raft log holds no
//! secret and no personal data in plain text.

use std::sync::Arc;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::auth::{
    CodeRequest, EmailRequest, RefreshRequest, ResetRequest, SignUpRequest,
};
use firstcome_api_types::auth::{ResetKeyBody, ResetPreviewBody, ResetToken};
use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use firstcome_api_types::session::VerificationBody;
use firstcome_domain::api_key::keys_of;
use firstcome_domain::command::{
    AddressAdd, EmailCodeConfirm, EmailCodeRequest, PasswordReset, PasswordResetExtra,
    SessionClose, SessionRotate, UserSignUp,
};
use firstcome_domain::email_code::{CodePurpose, EmailCode, TypedCode};
use firstcome_domain::kernel::feature::Feature;
use firstcome_domain::throttle::Device;
use firstcome_domain::user::User;
use firstcome_domain::value::EmailIndex;
use firstcome_domain::{Action, Actor, AddressId, SessionId, UserId, View as _};
use firstcome_raft::Reply;
use firstcome_secrets::account::{self, UnlockedAccount};
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::seal::DataKey;
use firstcome_secrets::token::access::{Bearer, SessionClaim};
use firstcome_secrets::token::one_time::{OneTimeCode, draw_secret, hash_of};
use firstcome_secrets::token::refresh::RefreshToken;
use firstcome_services::mail::Template;
use uuid::Uuid;

use crate::openapi::spec::KeyRule;
use crate::pipeline;
use crate::pipeline::call::{Call, Read};
use crate::pipeline::seeded;
use crate::problem::{Code, Problem};
use crate::request::address::{clean_address, seal_address};
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::response::user::user_body;
use crate::route::account::TAG;
use crate::route::account::code::{CodeScope, queued, sealed_letter};
use crate::route::account::credentials::{
    NewAccount, email_index, limited, mailbox, new_password_hash, read_email, seal_password,
};
use crate::route::account::login::log_in;
use crate::route::account::tokens::{decided_session, tokens_of};
use crate::route::table::routes;

routes! {
    with { tag: TAG, permission: AuthPublic, budget: Auth }

    /// Mails a verification code to an e-mail address. The response is the same whether or not the
    /// address has an account.
    request_email_verification {
        key: KeyRule::Lenient, status: 202, codes: &[EmailCodeTooSoon, EmailCodeTooMany],
    } => verify;

    /// Exchanges the mailed code for a token with which the verified e-mail address can sign up.
    confirm_email_verification {
        key: KeyRule::Stored, status: 200, codes: &[EmailCodeInvalid],
    } => confirm;

    /// Creates an account with a verified e-mail address.
    sign_up { codes: &[EmailUnverified, EmailTaken, IdInUse, AuthBusy] } => sign_up;

    with { tag: TAG, permission: AuthPublic, budget: Auth, key: KeyRule::Unused }

    /// Logs in and opens a session. A user has at most 10 sessions; a further login ends the oldest. An
    /// account with a second factor must also send `code`; such a login can be retried for 5 minutes if
    /// it has an `Idempotency-Key`.
    log_in {
        status: 200,
        codes: &[
            LoginRefused, SecondFactorRequired, SecondFactorInvalid, LoginThrottled, IdInUse,
            IdempotencyKeyInvalid, IdempotencyKeyReused, AuthBusy,
        ],
    } => log_in;

    /// Renews a session and returns a new refresh token. Retrying with the old token returns the same
    /// new one for 5 minutes, as long as the new one is unused. After that, sending the old token ends
    /// the session.
    refresh_session { budget: Session, status: 200, codes: &[TokenInvalid, TokenRevoked, SessionReuse] } => refresh;

    /// Ends the access token's session on every node. Logging out twice is not an error.
    log_out {
        budget: Session, key: KeyRule::Lenient,
        status: 204, body_optional: true, codes: &[TokenMissing, TokenInvalid, TokenExpired],
    } => log_out;

    /// Mails a password reset link if the e-mail address has an account. The response is the same
    /// either way.
    request_password_reset { key: KeyRule::Lenient, status: 202 } => reset;

    /// Lists the API keys that a password reset would revoke. The token stays valid.
    preview_password_reset { key: KeyRule::Unused, status: 200, codes: &[EmailCodeInvalid] } => keys_of_reset;

    /// Sets a new password with the token from the mail. Ends all sessions, and revokes the account's API
    /// keys, except those in `keep_api_keys`.
    confirm_password_reset { key: KeyRule::Stored, status: 204, codes: &[EmailCodeInvalid, AuthBusy] } => confirm_reset;
}

async fn verify(call: Call) -> Result<ApiResponse, Problem> {
    let EmailRequest { email } = call.json()?;
    let (email, index) = read_email(&call, &email).await?;
    let work = async {
        let (code, mac) = CodeScope::sign_up(index).draw(&call)?;
        let template = Template::SignUpCode { code: code.as_str().to_owned() };
        let reply = request(&call, CodePurpose::SignUp, (&email, index), mac, template).await;
        let reply = reply.inspect_err(|problem| call.refund_unsent_mail(problem))?;
        call.wrote(&queued(&call), &reply)
    };
    limited(&call, (index, Device::Unknown), work).await
}

/// Proposes the command that stores a one-time code's MAC and queues the mail with the code. Fails
/// if the client has requested too many mails.
async fn request(
    call: &Call,
    purpose: CodePurpose,
    (address, email): (&EmailAddress, EmailIndex),
    mac: [u8; 32],
    template: Template,
) -> Result<Reply, Problem> {
    call.limit_mail()?;
    let (effect, letter) = sealed_letter(call, address, call.language(), template)?;
    let ask = EmailCodeRequest { purpose, email, mac, effect, letter };
    call.propose_as(Actor::Anyone, &email.0, Action::EmailCodeRequest(ask)).await
}

async fn confirm(call: Call) -> Result<ApiResponse, Problem> {
    let CodeRequest { email, code } = call.json()?;
    let (_, email) = read_email(&call, &email).await?;
    let work = async {
        // A code that is not six digits cannot be correct, so reject it here without proposing a command
        // to the cluster.
        let code = if seeded::is_used_up_here(email) { None } else { OneTimeCode::parse(&code, 6) };
        let code = code.ok_or_else(|| Problem::new(Code::EmailCodeInvalid))?;
        let mac = CodeScope::sign_up(email).typed_mac(&call, &code).await?;
        let token = draw_secret().map_err(|_| Problem::new(Code::Internal))?;
        let ask = EmailCodeConfirm { email, mac, proof: hash_of(&token) };
        let reply = call.propose_as(Actor::Anyone, &email.0, Action::EmailCodeConfirm(ask)).await?;
        call.wrote(&VerificationBody::new(&token), &reply)
    };
    limited(&call, (email, Device::Unknown), work).await
}

async fn sign_up(call: Call) -> Result<ApiResponse, Problem> {
    let body: SignUpRequest = call.json()?;
    let mut fields = Fields::default();
    let SignUpRequest { email, password, name, phone, verification_token, address, terms_version } =
        body;
    let new =
        NewAccount { email: &email, password: &password, name: &name, phone: phone.as_deref() };
    let (email, profile) = new.check(&call, &mut fields);
    let clean = |address: DeliveryAddress| {
        call.check_phone(&address, "/address", &mut fields);
        clean_address(address, "/address", call.default_country(), &mut fields)
    };
    let address = address.map(clean);
    fields.finish()?;
    let email = email.ok_or_else(|| Problem::new(Code::Internal))?;
    let index = email_index(&call, &email).await?;
    let work = async {
        let proof = hash_of(&verification_token);
        // Check the single-use e-mail verification token before hashing the password or proposing the
        // sign-up. Accept a used token if a result is stored for the request's idempotency key, because
        // the request is then a retry of the sign-up that used it.
        let code = EmailCode::key_of((CodePurpose::SignUp, index));
        let Read { value: code, revision } =
            call.read_current(|rows| rows.get::<EmailCode>(code)).await?;
        let is_proven = code.is_some_and(|code| code.proves(&proof, call.now()));
        if !is_proven && !call.is_repeat(&index.0)? {
            return Err(Problem::new(Code::EmailUnverified).at(revision));
        }
        let hash = call.app.passwords.hash(password).await?;
        let id = UserId::new(Uuid::now_v7().as_u128());
        let keys = &call.app.keys;
        let key = DataKey::draw(keys, id)?;
        let account = account::seal(keys, &key, (&email, index), &profile, &hash, call.language())?;
        let address = address.map(|address| {
            let body = seal_address(&key, &address, "/address")?;
            Ok::<_, Problem>(AddressAdd {
                id: AddressId::new(Uuid::now_v7().as_u128()),
                body,
                country: address.country_code(),
            })
        });
        let address = address.transpose()?;
        let mailbox = Some(mailbox(&call, &email)?);
        let data_key = key.wrapped;
        let ask = UserSignUp { id, data_key, account, proof, address, terms_version, mailbox };
        let reply = call.propose_as(Actor::Anyone, &index.0, Action::UserSignUp(ask)).await?;
        let user = call.decided_user(&reply).await?;
        let answer = call.wrote(&user_body(keys, &user)?, &reply)?;
        Ok(answer.located("/v1/me".to_owned()).tagged(user.row.version))
    };
    limited(&call, (index, Device::Unknown), work).await
}

async fn refresh(call: Call) -> Result<ApiResponse, Problem> {
    let RefreshRequest { refresh_token } = call.json()?;
    let ring = call.ring()?;
    let invalid = || {
        call.limit_invalid_token(
            Problem::new(Code::TokenInvalid).detail("This is not a refresh token."),
        )
    };
    let is_ours =
        |token: &RefreshToken<'_>| ring.own.refresh.all().any(|(_, mac)| token.verify(mac.clone()));
    let token = RefreshToken::parse(&refresh_token).filter(is_ours);
    let token = token.ok_or_else(invalid)?;
    let id: SessionId = token.session().parse().map_err(|_| invalid())?;
    let rotate = SessionRotate { id, generation: token.generation };
    let principal = id.to_string();
    let action = Action::SessionRotate(rotate);
    let reply = call
        .limit_session(id, false, call.propose_as(Actor::Anyone, principal.as_bytes(), action))
        .await?;
    call.wrote(&tokens_of(&call, decided_session(&reply)?)?, &reply)
}

/// Closes the session of the request's token. Verifies the token but not that its session is open,
/// so that logging out twice succeeds.
async fn log_out(call: Call) -> Result<ApiResponse, Problem> {
    let bearer = pipeline::bearer(&call.app, &call.headers)
        .and_then(|bearer| bearer.ok_or_else(|| Problem::new(Code::TokenMissing)))
        .map_err(|problem| call.limit_invalid_token(problem))?;
    let EmptyBody {} = call.json()?;
    let Bearer::Session(SessionClaim { user, session: id, life, .. }) = bearer else {
        let detail = "Only the token of a session can log out.";
        return Err(Problem::new(Code::TokenInvalid).detail(detail));
    };
    life.check(call.now())?;
    let close = Action::SessionClose(SessionClose { id: seeded::closed(id), user });
    let principal = user.to_string();
    let reply = call
        .limit_session(id, true, call.propose_as(Actor::Anyone, principal.as_bytes(), close))
        .await?;
    call.wrote(&(), &reply)
}

/// The prefix of a password reset token.
const RESET_PREFIX: &str = "rst_";

async fn reset(call: Call) -> Result<ApiResponse, Problem> {
    let EmailRequest { email } = call.json()?;
    let (email, index) = read_email(&call, &email).await?;
    let work = async {
        let keys = call.ring()?;
        let user = call.read_current(|rows| account::find(rows, &keys.own, &email)).await?.value;
        // If the address has no account, no mail is sent, but the request must otherwise behave the
        // same.
        let index = user
            .as_ref()
            .and_then(|user| Some(user.account.as_ref()?.email_index))
            .unwrap_or(index);
        let user = user.map_or_else(|| UserId::new(Uuid::now_v7().as_u128()), |user| user.id);
        let secret = draw_secret().map_err(|_| Problem::new(Code::Internal))?;
        let user = user.to_string();
        let user = user.strip_prefix(UserId::PREFIX).unwrap_or_default();
        let token = format!("{RESET_PREFIX}{user}.{}", *secret);
        let mac = hash_of(&secret);
        let template = Template::PasswordReset { token };
        let asked =
            request(&call, CodePurpose::PasswordReset, (&email, index), mac, template).await;
        match asked {
            Ok(reply) => call.wrote(&EmptyBody {}, &reply),
            // Report success even though too many password resets were requested, because any other
            // response would reveal that the account exists.
            Err(problem)
                if matches!(problem.code(), Code::EmailCodeTooSoon | Code::EmailCodeTooMany) =>
            {
                ApiResponse::json(call.route, &EmptyBody {})
            }
            Err(problem) => Err(problem),
        }
    };
    limited(&call, (index, Device::Unknown), work).await
}

/// Splits a password reset token into its user id and secret, without verifying it. Returns `None`
/// if it is malformed.
fn reset_parts(token: &str) -> Option<(UserId, &str)> {
    let (user, secret) = token.strip_prefix(RESET_PREFIX)?.split_once('.')?;
    Some((format!("{}{user}", UserId::PREFIX).parse().ok()?, secret))
}

/// Returns the user of a valid password reset token, and the hash of its secret.
async fn user_of_reset(call: &Call, token: &str) -> Result<(Arc<User>, [u8; 32]), Problem> {
    let invalid = || Problem::new(Code::EmailCodeInvalid);
    let (id, secret) = reset_parts(token).ok_or_else(invalid)?;
    let secret = hash_of(secret);
    let read = call.read_current(|rows| {
        let user = rows.get::<User>(id)?;
        let email = user.account.as_ref()?.email_index;
        let link = TypedCode::of(CodePurpose::PasswordReset, email, secret);
        if link.is_right(rows, call.now()) { Some(user) } else { None }
    });
    Ok((read.await?.value.ok_or_else(invalid)?, secret))
}

async fn keys_of_reset(call: Call) -> Result<ApiResponse, Problem> {
    let ResetToken { reset_token } = call.json()?;
    let (user, _) = user_of_reset(&call, &reset_token).await?;
    let keys = call.read_applied(|rows| keys_of(rows, user.id, call.now()))?.value;
    let api_keys = keys.iter().map(|key| ResetKeyBody {
        id: key.id.to_string(),
        name: key.name.clone(),
        created_at: rfc3339::format(key.row.created.now),
    });
    let body = ResetPreviewBody { object: "password_reset".into(), api_keys: api_keys.collect() };
    ApiResponse::json(call.route, &body)
}

async fn confirm_reset(call: Call) -> Result<ApiResponse, Problem> {
    let ResetRequest { reset_token, new_password, keep_api_keys } = call.json()?;
    let invalid = || Problem::new(Code::EmailCodeInvalid);
    let kept_keys: Result<Vec<_>, _> = keep_api_keys.iter().map(|id| id.parse()).collect();
    let mut kept_keys = kept_keys
        .map_err(|_| Problem::field("/keep_api_keys", "invalid", "must be ids of API keys"))?;
    let (user, secret) = user_of_reset(&call, &reset_token).await?;
    let id = user.id;
    // Below this level, all keys stay.
    kept_keys.retain(|_| call.app.node.level().has(Feature::EndedLogins));
    let opened = UnlockedAccount::of(&call.app.keys, &user)?.ok_or_else(invalid)?;
    let hash = new_password_hash(&call, new_password, "/new_password", &opened).await?;
    let password = seal_password(&opened.key, &hash)?;
    let ask = PasswordReset { user: id, secret, password, extra: PasswordResetExtra { kept_keys } };
    let principal = id.to_string();
    let action = Action::PasswordReset(ask);
    let reply = call.propose_as(Actor::Anyone, principal.as_bytes(), action).await?;
    call.wrote(&(), &reply)
}
