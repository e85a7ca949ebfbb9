//! The requests of the workload `accounts`, and the part of each response that is recorded.
//!
//! Each request is recorded with the user, session or e-mail address that it concerns, for the
//! checkers. Tokens are recorded too. That exposes nothing new, because the run's master key is
//! stored next to its history.

use serde_json::{Value, json};

use super::http::Request;
use super::invocation::Invocation;

/// The credentials of a person, who may not have an account yet.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Person {
    /// The address.
    pub email: String,
    /// The number of their current password: 0 at first, and one higher after each reset.
    pub password: u64,
}

/// The credentials of a logged-in user: a session, or an access token that staff issued.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Login {
    /// `usr_...`
    pub user: String,
    /// `ses_...`, or a name that the harness made up for an issued token.
    pub session: String,
    /// The access token.
    pub access: String,
    /// The refresh token; empty for an access token that staff issued.
    pub refresh: String,
}

impl Login {
    /// How often the session had been renewed when the refresh token was made.
    pub fn generation(&self) -> Option<u64> {
        generation(&self.refresh)
    }
}

/// What staff change about a user.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Change {
    /// Another role.
    Role(&'static str),
    /// Blocks or unblocks the user.
    Blocked(bool),
}

/// The operations. Each is recorded under its name.
pub const OPERATIONS: &[&str] = &[
    "verify",
    "guess",
    "sign_up",
    "bootstrap",
    "login",
    "refresh",
    "logout",
    "me",
    "rename",
    "staff_read",
    "staff_write",
    "user",
    "manage",
    "issue",
    "reset",
    "set_password",
    "shop",
    "ask_code",
    "code_login",
];

/// Whether `f` is an account operation.
pub fn covers(f: &str) -> bool {
    OPERATIONS.contains(&f)
}

/// Returns the password with this number.
fn password(number: u64) -> String {
    format!("correct horse battery {number}")
}

fn public(f: &'static str, path: &str, value: Value, body: Value) -> Invocation {
    let request = Request {
        method: "POST",
        path: path.to_owned(),
        token: None,
        key: None,
        body: Some(body),
        headers: Vec::new(),
    };
    Invocation { f, pool: None, value, request }
}

/// Asks for a code by mail.
pub fn verify(email: &str) -> Invocation {
    let body = json!({"email": email});
    public("verify", "/v1/auth/email-verifications", body.clone(), body)
}

/// Tries a code.
pub fn guess(email: &str, code: &str, is_right: bool) -> Invocation {
    let value = json!({"email": email, "right": is_right});
    let body = json!({"email": email, "code": code});
    public("guess", "/v1/auth/email-verifications/confirm", value, body)
}

fn account(person: &Person) -> Value {
    json!({
        "email": person.email, "password": password(person.password), "name": "Jep Sen",
        "phone": "010-1234-5678",
    })
}

/// Signs up with the token that was returned for the correct verification code.
pub fn sign_up(person: &Person, token: &str) -> Invocation {
    let mut body = account(person);
    body["verification_token"] = json!(token);
    public("sign_up", "/v1/auth/sign-up", json!({"email": person.email}), body)
}

/// Creates the first admin.
pub fn bootstrap(staff: &str, person: &Person) -> Invocation {
    let value = json!({"email": person.email});
    let asked = public("bootstrap", "/v1/admin/bootstrap", value, account(person));
    with_token(asked, staff)
}

/// Logs in.
pub fn login(person: &Person) -> Invocation {
    let value = json!({"email": person.email, "password": person.password});
    let body = json!({"email": person.email, "password": password(person.password)});
    public("login", "/v1/auth/login", value, body)
}

/// Reads whether the shop has sign-in by code.
pub fn shop() -> Invocation {
    read("shop", "/v1/shop".to_owned(), json!({}), "")
}

/// Asks for a sign-in code by mail.
pub fn ask_code(email: &str) -> Invocation {
    let body = json!({"email": email});
    public("ask_code", "/v1/auth/sign-in-codes", body.clone(), body)
}

/// Logs in with the right sign-in code, under an idempotency key.
pub fn code_login(email: &str, code: &str, key: &str) -> Invocation {
    let value = json!({"email": email, "key": key});
    let body = json!({"email": email, "code": code});
    let mut login = public("code_login", "/v1/auth/code-logins", value, body);
    login.request.key = Some(key.to_owned());
    login
}

/// Renews a session.
pub fn refresh(login: &Login) -> Invocation {
    let mut value = about(login);
    value["generation"] = json!(login.generation());
    public("refresh", "/v1/auth/refresh", value, json!({"refresh_token": login.refresh}))
}

/// Ends a session.
pub fn logout(login: &Login) -> Invocation {
    with_token(public("logout", "/v1/auth/logout", about(login), json!({})), &login.access)
}

/// Reads the caller.
pub fn me(login: &Login) -> Invocation {
    read("me", "/v1/me".to_owned(), about(login), &login.access)
}

/// Changes the caller's name.
pub fn rename(login: &Login, name: &str) -> Invocation {
    let asked = public("rename", "/v1/me", about(login), json!({"name": name}));
    let request = Request { method: "PATCH", ..asked.request };
    with_token(Invocation { request, ..asked }, &login.access)
}

/// Sends a read that requires staff permissions.
pub fn staff_read(login: &Login) -> Invocation {
    read("staff_read", "/v1/admin/orders?limit=1".to_owned(), about(login), &login.access)
}

/// Sends a write that requires staff permissions.
pub fn staff_write(login: &Login, key: &str) -> Invocation {
    let body = json!({
        "name": key, "price": {"amount": 1, "currency": "KRW"}, "stock": 0, "no_shipping": true,
    });
    let request = Request::post("/v1/admin/products", &login.access, key, body);
    Invocation { f: "staff_write", pool: None, value: about(login), request }
}

/// Staff reads a user.
pub fn user(staff: &str, user: &str) -> Invocation {
    read("user", format!("/v1/admin/users/{user}"), json!({"user": user}), staff)
}

/// Staff changes a user at the given version, with an API token (`Ok`) or as an admin (`Err`).
pub fn manage(staff: Result<&str, &Login>, user: &str, version: u64, change: Change) -> Invocation {
    let body = match change {
        Change::Role(role) => json!({"role": role}),
        Change::Blocked(blocked) => json!({"blocked": blocked}),
    };
    let mut value = body.clone();
    value["user"] = json!(user);
    value["version"] = json!(version);
    let token = match staff {
        Ok(token) => token,
        Err(admin) => {
            value["by"] = about(admin);
            &admin.access
        }
    };
    let request = Request::patch(format!("/v1/admin/users/{user}"), token, version, body);
    Invocation { f: "manage", pool: None, value, request }
}

/// Staff issues a token for a customer. The history records it under the name `session`.
pub fn issue(staff: &str, user: &str, session: &str) -> Invocation {
    let body = json!({"user_id": user, "ttl_seconds": 3600});
    let value = json!({"user": user, "session": session});
    with_token(public("issue", "/v1/admin/tokens", value, body), staff)
}

/// Asks for a new password by mail.
pub fn reset(email: &str) -> Invocation {
    let body = json!({"email": email});
    public("reset", "/v1/auth/password-resets", body.clone(), body)
}

/// Sets the next password, with the token from the mail.
pub fn set_password(user: &str, person: &Person, token: &str) -> Invocation {
    let next = person.password + 1;
    let value = json!({"user": user, "email": person.email, "password": next});
    let body = json!({"reset_token": token, "new_password": password(next)});
    public("set_password", "/v1/auth/password-resets/confirm", value, body)
}

fn about(login: &Login) -> Value {
    json!({"user": login.user, "session": login.session})
}

fn read(f: &'static str, path: String, value: Value, token: &str) -> Invocation {
    Invocation { f, pool: None, value, request: Request::get(path, token) }
}

fn with_token(mut invocation: Invocation, token: &str) -> Invocation {
    invocation.request.token = Some(token.to_owned());
    invocation
}

/// Extracts the response fields that the history records; `None` if one is missing.
pub(super) fn answer(f: &str, body: &Value) -> Option<Value> {
    let text = |name: &str| body.get(name).and_then(Value::as_str);
    Some(match f {
        "guess" => json!({"token": text("verification_token")?}),
        "sign_up" | "bootstrap" | "me" | "rename" => json!({"user": text("id")?}),
        // Older releases do not have the field.
        "shop" => json!({"code_login": body["code_login"] == true}),
        "login" | "code_login" | "refresh" => {
            let refresh = text("refresh_token")?;
            json!({
                "user": text("user_id")?, "session": text("session_id")?, "refresh": refresh,
                "access": text("access_token")?, "generation": generation(refresh)?,
            })
        }
        "issue" => json!({"user": text("user_id")?, "access": text("access_token")?}),
        "user" | "manage" => {
            let version = body.get("version").and_then(Value::as_u64);
            json!({"role": text("role")?, "status": text("status")?, "version": version?})
        }
        _ => json!({}),
    })
}

/// The generation in `rft_<session>.<generation>.<mac>`.
fn generation(refresh: &str) -> Option<u64> {
    refresh.split('.').nth(1)?.parse().ok()
}
