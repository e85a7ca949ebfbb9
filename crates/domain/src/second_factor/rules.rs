//! Setting up, using and removing a second factor.

use std::sync::Arc;

use super::command::{
    SecondFactorBegin, SecondFactorConfirm, SecondFactorRemove, SecondFactorRenew,
    SecondFactorReset, SecondFactorRestore,
};
use super::mandate;
use super::row::{CheckedCode, Credentials, RECOVERY_CODES, SecondFactor};
use crate::draft::Draft;
use crate::effect::row::Notice;
use crate::effect::rules as effect;
use crate::field;
use crate::journal::event::{Event, UserEvent};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::UserId;
use crate::kernel::version::Level;
use crate::outcome::{Done, Kind, Refusal};
use crate::permission::{Needs, is_staff};
use crate::restore::hold as restore;
use crate::rule::Rule;
use crate::session::closing as session;
use crate::throttle::row::Device;
use crate::throttle::rules as throttle;
use crate::user::ending::{Change, end_issued};
use crate::user::row::User;
use crate::user::rules::{require_sealed, with_account};

const MISSING: Refusal = Refusal::NotFound(Kind::SecondFactor);

impl Rule for SecondFactorBegin {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        require_sealed(&self.secret)?;
        let user = own(draft, actor, self.user)?;
        require_password(draft, &user, self.password_version)?;
        if !is_staff(user.role) {
            return Err(Refusal::PermissionDenied);
        }
        if user.second_factor().is_some() {
            return Err(Refusal::SecondFactorExists);
        }
        let credentials = Credentials { secret: self.secret.clone(), recovery_codes: Vec::new() };
        let factor = SecondFactor::new(credentials, draft.stamp(), false);
        put(draft, &user, Some(factor));
        Ok(Done::User(user.id))
    }
}

impl Rule for SecondFactorConfirm {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        require_fits(&self.recovery_codes)?;
        let user = own(draft, actor, self.user)?;
        if user.second_factor().is_some() {
            return Err(Refusal::SecondFactorExists);
        }
        let is_open = |setup: &&SecondFactor| draft.now() < SecondFactor::confirm_by(setup.begun);
        let setup = user.extra.second_factor.as_deref().filter(is_open).ok_or(MISSING)?;
        let mut factor = spend(draft, &user, setup, self.code)?;
        factor.is_confirmed = true;
        factor.credentials.recovery_codes.clone_from(&self.recovery_codes);
        // The user's other logins never gave a code. Below feature level 8, only those end that would
        // gain the staff role now.
        let (settings, ends_all) = (draft.settings(), draft.has(Feature::EndedLogins));
        session::close_logins(draft, user.id, |other| {
            Some(other.id) != self.session && (ends_all || mandate::covers(&settings, other))
        });
        Ok(change(draft, &user, Some(factor)))
    }
}

impl Rule for SecondFactorRenew {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        require_fits(&self.recovery_codes)?;
        let user = own(draft, actor, self.user)?;
        require_password(draft, &user, self.password_version)?;
        let mut factor = spend(draft, &user, user.second_factor().ok_or(MISSING)?, self.code)?;
        factor.credentials.recovery_codes.clone_from(&self.recovery_codes);
        Ok(change(draft, &user, Some(factor)))
    }
}

impl Rule for SecondFactorRemove {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let user = own(draft, actor, self.user)?;
        require_password(draft, &user, self.password_version)?;
        spend(draft, &user, user.second_factor().ok_or(MISSING)?, self.code)?;
        Ok(change(draft, &user, None))
    }
}

impl Rule for SecondFactorReset {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::UsersManage)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        // Admins cannot reset their own second factor here. They must remove it with their password and
        // a code, so that a stolen session is not enough to disable it.
        if actor.user() == Some(self.user) {
            return Err(Refusal::PermissionDenied);
        }
        let (user, _) = with_account(draft, self.user)?;
        user.second_factor().ok_or(MISSING)?;
        // End the user's sessions, because the lost phone may still be logged in.
        end_issued(draft, &user, Change::SecondFactorReset);
        Ok(change(draft, &user, None))
    }
}

impl Rule for SecondFactorRestore {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::UsersManage)
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        if !restore::is_repeat(draft, actor) {
            return Err(Refusal::PermissionDenied);
        }
        let (user, _) = with_account(draft, self.user)?;
        let factor = self.credentials.clone().map(|it| SecondFactor::new(it, draft.stamp(), true));
        put(draft, &user, factor);
        Ok(Done::User(user.id))
    }
}

/// Checks and uses up the second-factor `code` of a login, and returns the updated user. Refuses a
/// missing or wrong code, and counts a wrong one towards throttling. A user without a second factor
/// is returned unchanged.
pub(crate) fn log_in(
    draft: &mut Draft<'_>,
    user: &Arc<User>,
    code: Option<CheckedCode>,
) -> Result<Arc<User>, Refusal> {
    let Some(factor) = user.second_factor() else { return Ok(Arc::clone(user)) };
    let factor = spend(draft, user, factor, code.ok_or(Refusal::SecondFactorRequired)?)?;
    Ok(put(draft, user, Some(factor)))
}

/// Uses up a correct second-factor code, and returns the updated `SecondFactor`. A wrong code is
/// refused, and counts towards throttling. While the user is throttled, correct and wrong codes are
/// refused alike.
fn spend(
    draft: &mut Draft<'_>,
    user: &User,
    factor: &SecondFactor,
    code: CheckedCode,
) -> Result<SecondFactor, Refusal> {
    let now = draft.now();
    if let Some(until) = factor.wait_until.filter(|until| now < *until) {
        return Err(Refusal::LoginThrottled { until });
    }
    if !factor.accepts(code) {
        let failures = factor.failures.saturating_add(1);
        let wait_until = throttle::wait_after(failures).map(|wait_ms| now.plus(wait_ms));
        if factor.is_confirmed && wait_until.is_some() && factor.wait_until.is_none() {
            effect::notify(draft, user.id, Notice::SecondFactorGuessed);
        }
        put(draft, user, Some(SecondFactor { failures, wait_until, ..factor.clone() }));
        return Err(Refusal::SecondFactorInvalid);
    }
    let mut next = SecondFactor { failures: 0, wait_until: None, ..factor.clone() };
    if let CheckedCode::App { step, .. } = code {
        next.last_step = step;
    }
    next.credentials.recovery_codes.retain(|mac| code != CheckedCode::Recovery(*mac));
    Ok(next)
}

/// Loads the user `id`. Refuses unless that user is the actor and has an account.
fn own(draft: &mut Draft<'_>, actor: Actor, id: UserId) -> Result<Arc<User>, Refusal> {
    if actor.user() != Some(id) {
        return Err(Refusal::NotFound(Kind::User));
    }
    Ok(with_account(draft, id)?.0)
}

/// Refuses if the password has changed since the node checked it, or if logins are throttled.
fn require_password(draft: &mut Draft<'_>, user: &User, version: u32) -> Result<(), Refusal> {
    let account = user.account.as_ref().filter(|account| account.password_version == version);
    let account = account.ok_or(Refusal::LoginRefused)?;
    throttle::require_no_wait(draft, account.email_index, Device::Known)
}

fn require_fits(recovery_codes: &[[u8; 32]]) -> Result<(), Refusal> {
    field::require(recovery_codes.len() <= RECOVERY_CODES, "", "too_many")
}

/// Sets or removes a user's second factor, publishes the update, and notifies them by mail.
fn change(draft: &mut Draft<'_>, user: &User, factor: Option<SecondFactor>) -> Done {
    end_issued(draft, user, Change::SecondFactor);
    put(draft, user, factor);
    draft.publish(Event::User { user: user.id, what: UserEvent::Updated });
    effect::notify(draft, user.id, Notice::SecondFactorChanged);
    Done::User(user.id)
}

fn put(draft: &mut Draft<'_>, user: &User, factor: Option<SecondFactor>) -> Arc<User> {
    let mut next = user.clone();
    next.extra.second_factor = factor.map(Box::new);
    draft.put(next)
}
