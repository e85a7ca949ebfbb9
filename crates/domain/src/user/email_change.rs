//! Changing the e-mail address of an account: the user enters their password to get a code at the
//! new address, then enters the code to make the change.

use super::command::{EmailChangeConfirm, EmailChangeRequest};
use super::ending::{Change, end_issued, note_address_request};
use super::find::by_email;
use super::row::{Account, User, UserExtra};
use super::rules::{require_sealed, with_account};
use crate::draft::Draft;
use crate::effect::row::{Effect, Mail};
use crate::effect::rules as effect;
use crate::email_code::command::EmailCodeRequest;
use crate::email_code::request::{is_repeat, request};
use crate::email_code::row::CodePurpose;
use crate::email_code::rules as email_code;
use crate::email_code::typed::TypedCode;
use crate::field;
use crate::journal::event::{Event, UserEvent};
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::value::Sealed;
use crate::kernel::version::Level;
use crate::keyring::rules::require_email_key;
use crate::outcome::{Done, Refusal};
use crate::permission::{Needs, user};
use crate::rule::Rule;
use crate::session::closing as session;
use crate::throttle::row::Device;
use crate::throttle::rules as throttle;

/// How long the mail that tells the old e-mail address of the change is retried: a day, like other
/// notifications.
const NOTICE_LIFE_MS: i64 = 24 * 60 * 60 * 1000;

impl Rule for EmailChangeRequest {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.letter)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let (user, account) = with_account(draft, user(actor)?)?;
        if account.password_version != self.password_version {
            return Err(Refusal::LoginRefused);
        }
        throttle::require_no_wait(draft, account.email_index, Device::Known)?;
        field::require(self.email != account.email_index, "/email", "unchanged")?;
        let code = EmailCodeRequest {
            purpose: CodePurpose::EmailChange,
            email: self.email,
            mac: self.mac,
            effect: self.effect,
            letter: self.letter.clone(),
        };
        // Do not add a repeated request to the user's pending address changes, because it issues no
        // code. That list has a size limit, so the repeat could push out a request whose code is valid.
        let is_repeated =
            is_repeat(&draft.after(), (code.purpose, self.email), self.email, draft.now());
        let done = request(draft, &code)?;
        if !is_repeated {
            note_address_request(draft, user.id, (self.email, self.mac));
        }
        Ok(done)
    }
}

impl Rule for EmailChangeConfirm {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn sealed(&self) -> Option<&Sealed> {
        Some(&self.letter)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        require_sealed(&self.email)?;
        require_sealed(&self.letter)?;
        let (user, old) = with_account(draft, user(actor)?)?;
        field::version(user.row, Some(self.if_version))?;
        let old_index = old.email_index;
        let email_index = self.email_index;
        let new =
            Account { email_index, email_key: self.email_key, email: self.email.clone(), ..old };
        require_email_key(draft, &new)?;
        if draft.get::<Effect>(self.effect).is_some() {
            return Err(Refusal::IdInUse);
        }
        TypedCode::of(CodePurpose::EmailChange, email_index, self.mac).require(draft)?;
        // Check whether the new address is taken only after verifying the code, so that only the owner
        // of that address can learn it.
        if by_email(draft.base(), email_index).is_some() {
            return Err(Refusal::EmailTaken);
        }
        end_issued(draft, &user, Change::NewAddress);
        if draft.has(Feature::EndedLogins) {
            session::close_logins(draft, user.id, |other| Some(other.id) != self.extra.session);
        }
        for purpose in CodePurpose::ALL {
            email_code::revoke(draft, (purpose, old_index));
            // Also revoke the codes that were mailed to the new address. A password reset link sent to
            // that address's previous owner must not open this account, and an earlier verification of
            // the address must not allow creating a second account.
            email_code::revoke(draft, (purpose, email_index));
        }
        for device in [Device::Unknown, Device::Known] {
            throttle::clear(draft, email_index, device);
        }
        let mut extra = UserExtra { mailbox: Some(self.mailbox), ..user.extra.clone() };
        if draft.has(Feature::AccountEndings) {
            // A code that was sent to the new address for a sign-up must not give access to this account.
            for purpose in CodePurpose::OF_ACCESS {
                email_code::end_all(draft, (purpose, email_index));
            }
            extra.former_address_mails.retain(|id| draft.get::<Effect>(*id).is_some());
            extra.former_address_mails.push(self.effect);
        }
        draft.put(User { account: Some(new), extra, ..(*user).clone() });
        draft.publish(Event::User { user: user.id, what: UserEvent::Updated });
        let expires_at = draft.now().plus(NOTICE_LIFE_MS);
        effect::mail(draft, self.effect, Mail::Letter { sealed: self.letter.clone(), expires_at });
        Ok(Done::User(user.id))
    }
}
