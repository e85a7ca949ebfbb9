//! Sending a sign-in code, and using it.

use std::sync::Arc;

use super::command::{SignIn, SignInCode, SignInConfirm, SignInRequest};
use crate::draft::Draft;
use crate::email_code::command::EmailCodeRequest;
use crate::email_code::row::{CodePurpose, EmailCode};
use crate::email_code::rules as email_code;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::value::Sealed;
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
use crate::view::View;

impl Rule for SignInRequest {
    const SINCE: Level = Feature::CodeLogin.level();

    fn needs(&self) -> Needs {
        Needs::Anyone
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.letter)
    }

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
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
        email_code::request_for(draft, &request, self.email)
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

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, _: Actor) -> Result<Done, Refusal> {
        users::require_fits(&self.data_key, &self.account)?;
        let owner = by_email(draft.base(), self.account.email_index);
        let owner = owner.and_then(|id| draft.get::<User>(id));
        let code = require_code(draft, self.code, owner.as_deref())?;
        if owner.is_none() {
            users::require_terms(draft, self.terms_version)?;
            require_email_key(draft, &self.account)?;
        }
        if draft.get::<Session>(self.session).is_some() || draft.get::<User>(self.user).is_some() {
            return Err(Refusal::IdInUse);
        }
        use_up(draft, &code);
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
    /// Whether the code is correct and the address has no account. All wrong codes get the same
    /// answer, so they do not reveal which addresses have an account.
    pub(crate) fn creates_account(&self, view: &impl View) -> bool {
        let sent_for = (CodePurpose::SignIn, SignInCode::row_index(self.code.mailbox));
        let code = view.get::<EmailCode>(EmailCode::key_of(sent_for));
        code.is_some_and(|it| it.matches(&self.code.mac))
            && by_email(view, self.account.email_index).is_none()
    }

    fn sign_up<V: View>(&self, draft: &mut Draft<'_, V>) -> Arc<User> {
        let (terms_version, mailbox) = (self.terms_version, Some(self.code.mailbox));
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

    fn decide<V: View>(&self, draft: &mut Draft<'_, V>, actor: Actor) -> Result<Done, Refusal> {
        let (owner, _) = users::with_account(draft, user(actor)?)?;
        let code = require_code(draft, self.code, Some(&owner))?;
        use_up(draft, &code);
        Ok(Done::Accepted)
    }
}

fn is_on<V: View>(draft: &mut Draft<'_, V>) -> bool {
    draft.get::<SettingsExtra>(()).is_some_and(|it| it.code_login)
}

/// The row of a code that is right, and whose owner may still use it.
fn require_code<V: View>(
    draft: &mut Draft<'_, V>,
    code: SignInCode,
    owner: Option<&User>,
) -> Result<Arc<EmailCode>, Refusal> {
    let sent_for = (CodePurpose::SignIn, SignInCode::row_index(code.mailbox));
    let row = email_code::require_code(draft, sent_for, &code.mac)?;
    let is_allowed = is_on(draft) && owner.is_none_or(User::takes_codes);
    if is_allowed { Ok(row) } else { Err(Refusal::CodeInvalid) }
}

/// Expires the code. Its row stays, because it counts the codes sent to the mailbox.
fn use_up<V: View>(draft: &mut Draft<'_, V>, code: &EmailCode) {
    if !seeded::keeps_code() {
        draft.put(EmailCode { expires_at: draft.now(), ..code.clone() });
    }
}
