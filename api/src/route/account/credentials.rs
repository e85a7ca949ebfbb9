//! Validates what a person enters to sign up, log in or change a password.

use firstcome_api_types::password::Password;
use firstcome_domain::command::LoginFail;
use firstcome_domain::email_code::{CodePurpose, EmailCode, IssuedCodes};
use firstcome_domain::kernel::identity::Digest;
use firstcome_domain::throttle::{Device, LoginFailures};
use firstcome_domain::user::by_email;
use firstcome_domain::value::{EmailIndex, Sealed};
use firstcome_domain::{Action, View as _};
use firstcome_secrets::account::{self, Profile, UnlockedAccount, email_indexes};
use firstcome_secrets::email::EmailAddress;
use firstcome_secrets::invalid::Invalid;
use firstcome_secrets::password;
use firstcome_secrets::seal::{AccountField, DataKey};

use crate::limit::rate::is_refunded;
use crate::pipeline::call::Call;
use crate::problem::{Code, Problem};
use crate::request::fields::{Fields, refused};
use crate::response::success::ApiResponse;

/// Runs `work` under the rate limit of the e-mail address that the request names. If it fails because
/// the node is too busy, the request does not count against that limit.
pub(super) async fn limited(
    call: &Call,
    (email, device): (EmailIndex, Device),
    work: impl Future<Output = Result<ApiResponse, Problem>>,
) -> Result<ApiResponse, Problem> {
    call.limit_email(email, device)?;
    work.await.inspect_err(|problem| refund(call, (email, device), problem))
}

/// Undoes the count of a request against an e-mail address's rate limit, if it failed because the node
/// was too busy.
pub(super) fn refund(call: &Call, (email, device): (EmailIndex, Device), problem: &Problem) {
    if call.address.is_some() && is_refunded(call.route.budget, problem.code()) {
        call.app.limits.refund_email(email, device);
    }
}

/// Parses an e-mail address and returns it with its keyed lookup hash. Errors refer to the field
/// `email`.
pub(crate) async fn read_email(
    call: &Call,
    typed: &str,
) -> Result<(EmailAddress, EmailIndex), Problem> {
    indexed(call, EmailAddress::parse(typed)).await
}

/// Parses an e-mail address that is only used to find an account, and returns it with its index
/// hash.
pub(crate) async fn lookup_email(
    call: &Call,
    typed: &str,
) -> Result<(EmailAddress, EmailIndex), Problem> {
    indexed(call, EmailAddress::for_lookup(typed)).await
}

async fn indexed(
    call: &Call,
    read: Result<EmailAddress, Invalid>,
) -> Result<(EmailAddress, EmailIndex), Problem> {
    let email = read.map_err(|it| Problem::validation(vec![refused("/email", it)]))?;
    let index = email_index(call, &email).await?;
    Ok((email, index))
}

/// Returns the keyed hash by which an e-mail address is looked up. During a key rotation the address has
/// one hash per key. This then prefers the hash under which an account is stored, then one under which a
/// one-time code is stored, and otherwise uses the newest key.
pub(crate) async fn email_index(call: &Call, email: &EmailAddress) -> Result<EmailIndex, Problem> {
    let not_ready = || Problem::new(Code::NotReady);
    let ring = call.app.keys.ring().ok_or_else(not_ready)?;
    let newest = email_indexes(&ring.own, email).next().map(|(_, index)| index);
    let newest = newest.ok_or_else(not_ready)?;
    if !ring.own.email.is_changing() {
        return Ok(newest);
    }
    call.read_current(|_| ()).await?;
    call.app.keyring.follow()?;
    let ring = call.app.keys.ring().ok_or_else(not_ready)?;
    let all: Vec<_> = email_indexes(&ring.own, email).map(|(_, index)| index).collect();
    let found = call.app.node.read(|rows| {
        let has_code = |index: &&EmailIndex| {
            let key = |purpose| EmailCode::key_of((purpose, **index));
            CodePurpose::ALL.into_iter().chain(CodePurpose::OF_ACCESS).map(key).any(|key| {
                rows.get::<EmailCode>(key).is_some() || rows.get::<IssuedCodes>(key).is_some()
            })
        };
        let with_account = all.iter().find(|index| by_email(rows, **index).is_some());
        with_account.or_else(|| all.iter().find(has_code)).copied()
    })?;
    Ok(found.or_else(|| all.first().copied()).unwrap_or(newest))
}

/// Returns the shop's name: from its profile, or else from this node's settings.
pub(super) fn shop_name(call: &Call) -> String {
    let named = call.app.node.read(|rows| rows.shop().profile.name.clone());
    named.ok().flatten().unwrap_or_else(|| call.app.options.mail.shop_name.as_str().to_owned())
}

/// What a person enters for a new account.
pub(crate) struct NewAccount<'b> {
    pub(crate) email: &'b str,
    pub(crate) password: &'b Password,
    pub(crate) name: &'b str,
    pub(crate) phone: Option<&'b str>,
}

impl NewAccount<'_> {
    /// Validates a new account's e-mail address, password, name and phone number, recording errors
    /// in `fields`. Returns the address, if it is valid, and the profile.
    pub(crate) fn check(self, call: &Call, fields: &mut Fields) -> (Option<EmailAddress>, Profile) {
        let email = fields.accept("/email", EmailAddress::parse(self.email));
        let local = email.as_ref().map_or("", EmailAddress::local);
        let shop_name = shop_name(call);
        fields.accept(
            "/password",
            password::check(self.password.as_ref(), &[local, self.email.trim(), &shop_name]),
        );
        let name = fields.text("/name", self.name, 50, false);
        (email, Profile { name, phone: fields.phone_if_any("/phone", self.phone) })
    }
}

/// Verifies a password against the account `opened`, which is `None` if the e-mail address has no
/// account. A wrong password and a missing account take equally long: both record a failed login
/// and give `login_refused`. Fails with `login_throttled` after too many failures.
///
/// On success, returns a new encrypted hash to store if the account's hash is outdated. This node's
/// state must be up to date.
pub(crate) async fn verify_password(
    call: &Call,
    (email, device): (EmailIndex, Device),
    opened: Option<&UnlockedAccount<'_>>,
    password: Password,
) -> Result<Option<Sealed>, Problem> {
    let now = call.now();
    let slot = LoginFailures::slot_of(email, device);
    let failures = call.app.node.read(|rows| rows.get::<LoginFailures>(slot))?;
    if let Some(until) = failures.and_then(|row| row.wait(now)) {
        return Err(Problem::new(Code::LoginThrottled).retry_from(until, now));
    }
    let opened = opened.filter(|it| it.account.password_version > 0);
    let hash = opened.map(UnlockedAccount::password).transpose()?;
    let verified = call.app.passwords.verify(password, hash).await?;
    let (Some(opened), true) = (opened, verified.ok) else {
        let fail = Action::LoginFail(LoginFail { email, device });
        call.propose_every_time(fail).await?;
        return Err(Problem::new(Code::LoginRefused));
    };
    let rehashed = verified.rehashed.as_ref();
    Ok(rehashed.map(|hash| opened.key.seal(AccountField::Password, hash.as_bytes())).transpose()?)
}

/// Checks a new password for an account, and hashes it.
pub(crate) async fn new_password_hash(
    call: &Call,
    password: Password,
    at: &str,
    opened: &UnlockedAccount<'_>,
) -> Result<String, Problem> {
    require_strong(call, &password, at, opened)?;
    Ok(call.app.passwords.hash(password).await?)
}

/// Fails with a field error at `at` if a new password breaks the password rules, which also compare
/// it with the account's e-mail address and the shop's name.
pub(super) fn require_strong(
    call: &Call,
    password: &Password,
    at: &str,
    opened: &UnlockedAccount<'_>,
) -> Result<(), Problem> {
    let email = opened.email()?;
    let mut fields = Fields::default();
    fields.accept(
        at,
        password::check(password.as_ref(), &[email.local(), email.as_str(), &shop_name(call)]),
    );
    fields.finish()
}

/// Encrypts a password hash with the user's data key.
pub(crate) fn seal_password(key: &DataKey, hash: &str) -> Result<Sealed, Problem> {
    Ok(key.seal(AccountField::Password, hash.as_bytes())?)
}

/// Returns a keyed hash that is the same for all spellings of a new account's e-mail address.
pub(crate) fn mailbox(call: &Call, email: &EmailAddress) -> Result<Digest, Problem> {
    Ok(account::mailbox(&call.ring()?.own, email))
}
