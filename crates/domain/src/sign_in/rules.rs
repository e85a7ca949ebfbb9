//! Sending a sign-in code, and using it.

use std::sync::Arc;

use super::command::{SignIn, SignInCode, SignInConfirm, SignInRequest};
use crate::draft::Draft;
use crate::effect::row::Effect;
use crate::email_code::command::EmailCodeRequest;
use crate::email_code::request::{request_for, share_with_other_devices};
use crate::email_code::row::CodePurpose;
use crate::email_code::typed::TypedCode;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::value::{EmailIndex, Millis, Sealed};
use crate::kernel::version::Level;
use crate::keyring::rules::require_email_key;
use crate::outcome::{Done, Refusal};
use crate::permission::{Needs, user};
use crate::rule::Rule;
use crate::seeded::accounts as seeded;
use crate::session::row::{Session, SessionKind};
use crate::session::{closing, rules as session};
use crate::settings::row::SettingsExtra;
use crate::user::find::by_email;
use crate::user::row::{Account, User, UserExtra};
use crate::user::rules as users;
use crate::view::RowSource;

impl Rule for SignInRequest {
    const SINCE: Level = Feature::CodeLogin.level();

    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.letter)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        if !is_on(draft) {
            return Err(Refusal::CodeLoginOff);
        }
        let request = EmailCodeRequest {
            purpose: CodePurpose::SignIn,
            email: SignInCode::row_index(self.code.mailbox),
            mac: self.code.mac,
            effect: self.effect,
            letter: self.letter.clone(),
        };
        let owner = by_email(draft.base(), self.email).and_then(|id| draft.get::<User>(id));
        if !self.extra.is_known_device || !owner.is_some_and(|owner| owner.takes_codes()) {
            return request_for(draft, &request, self.email);
        }
        let mailbox = request.email;
        let own =
            EmailCodeRequest { purpose: CodePurpose::SignInAgain, email: self.email, ..request };
        let done = request_for(draft, &own, self.email)?;
        if draft.get::<Effect>(self.effect).is_some() {
            share_with_other_devices(draft, (mailbox, self.email), self.code.mac);
        }
        Ok(done)
    }
}

impl Rule for SignIn {
    const SINCE: Level = Feature::CodeLogin.level();

    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.data_key)
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        users::require_fits(&self.data_key, &self.account)?;
        let owner = by_email(draft.base(), self.account.email_index);
        let owner = owner.and_then(|id| draft.get::<User>(id));
        let code = self.code.typed_for(self.account.email_index);
        require_code(
            draft,
            if self.extra.is_known_device { code.on_known_device() } else { code },
            owner.as_deref(),
        )?;
        if owner.is_none() {
            users::require_terms(draft, self.terms_version)?;
            require_email_key(draft, &self.account)?;
        }
        if draft.get::<Session>(self.session).is_some() || draft.get::<User>(self.user).is_some() {
            return Err(Refusal::IdInUse);
        }
        use_up(draft, code);
        let mut user = Arc::unwrap_or_clone(owner.unwrap_or_else(|| self.sign_up(draft)));
        let session = session::log_in(draft, &user, self.session, self.refresh_key);
        let open = closing::open_of(draft, user.id, SessionKind::Login);
        user.extra.code_sessions.retain(|id| open.contains(id));
        user.extra.code_sessions.push(self.session);
        draft.put_unstamped(user);
        Ok(Done::Session(session))
    }
}

impl SignIn {
    /// Returns whether the code is correct and the address has no account. All wrong codes get the
    /// same answer, so they do not reveal which addresses have an account.
    pub(crate) fn creates_account(&self, view: &dyn RowSource, now: Millis) -> bool {
        let address = self.account.email_index;
        self.code.typed_for(address).is_right(view, now) && by_email(view, address).is_none()
    }

    fn sign_up(&self, draft: &mut Draft<'_>) -> Arc<User> {
        let terms_version = self.terms_version;
        let mailbox = Some(self.code.mailbox);
        let extra = UserExtra { terms_version, mailbox, ..UserExtra::default() };
        let account = Account { password_version: 0, ..self.account.clone() };
        users::insert(draft, User { extra, ..User::unknown(self.user) }, &self.data_key, account)
    }
}

impl Rule for SignInConfirm {
    const SINCE: Level = Feature::CodeLogin.level();

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let (owner, account) = users::with_account(draft, user(actor)?)?;
        // The user is already signed in, so the device counts as known.
        let code = self.code.typed_for(account.email_index).on_known_device();
        require_code(draft, code, Some(&owner))?;
        use_up(draft, code);
        Ok(Done::Accepted)
    }
}

fn is_on(draft: &mut Draft<'_>) -> bool {
    draft.get::<SettingsExtra>(()).is_some_and(|it| it.code_login)
}

impl SignInCode {
    /// Prepares this sign-in code for verification against the e-mail `address`. Attempts are counted
    /// per mailbox, that is, across all spellings of the address.
    pub fn typed_for(self, address: EmailIndex) -> TypedCode {
        let mailbox = Self::row_index(self.mailbox);
        TypedCode::counted_under(CodePurpose::SignIn, mailbox, address, self.mac)
    }
}

/// Refuses a sign-in code if it is wrong, if signing in by code is off, or if `owner` may not sign
/// in that way. A wrong code counts as a failed attempt. `owner` is `None` if the address has no
/// account.
fn require_code(
    draft: &mut Draft<'_>,
    code: TypedCode,
    owner: Option<&User>,
) -> Result<(), Refusal> {
    code.require(draft)?;
    let is_allowed = is_on(draft) && owner.is_none_or(User::takes_codes);
    if is_allowed { Ok(()) } else { Err(Refusal::CodeInvalid) }
}

/// Invalidates a sign-in code after it was used, for all devices.
fn use_up(draft: &mut Draft<'_>, code: TypedCode) {
    if !seeded::keeps_code() {
        code.on_known_device().use_up(draft);
    }
}
