//! Reapplies the changes to users' second factors (two-factor authentication) that were made after the
//! restore point.
//!
//! Otherwise a restore would make a lost phone's authenticator and used recovery codes valid again, and
//! would remove a second factor that was set up later. So each second factor is set to its latest known
//! state.

use std::collections::BTreeMap;

use firstcome_domain::command::{CheckedCode, SecondFactorRestore, SessionOpenWithCode};
use firstcome_domain::second_factor::Credentials;
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::{Action, RowSource, UserId, View as _};

/// The latest state of each second factor that was changed after the restore point.
#[derive(Debug, Default)]
pub(super) struct SecondFactors(BTreeMap<UserId, State>);

#[derive(Debug)]
struct State {
    /// The TOTP secret of an unfinished setup, which the user has yet to confirm with a first code.
    begun: Option<Sealed>,
    confirmed: Option<Credentials>,
}

/// Returns the user whose second factor or recovery codes this action would change. Returns `None`
/// for other actions, including those with a wrong code, and a login with a TOTP code, which
/// changes nothing that matters after a restore.
pub(super) const fn user_of(action: &Action) -> Option<UserId> {
    let (user, code) = match action {
        Action::SecondFactorBegin(it) => return Some(it.user),
        Action::SecondFactorReset(it) => return Some(it.user),
        Action::SecondFactorConfirm(it) => (it.user, it.code),
        Action::SecondFactorRenew(it) => (it.user, it.code),
        Action::SecondFactorRemove(it) => (it.user, it.code),
        Action::SessionOpenWithCode(it) if matches!(it.code, CheckedCode::Recovery(_)) => {
            (it.open.user, it.code)
        }
        _ => return None,
    };
    if matches!(code, CheckedCode::Wrong) { None } else { Some(user) }
}

impl SecondFactors {
    /// Updates the tracked second factor of a user with one action that was logged after the
    /// restore point. `rows` is the restored state.
    pub(super) fn follow(&mut self, action: &Action, rows: &dyn RowSource) {
        let Some(user) = user_of(action).and_then(|id| rows.get::<User>(id)) else { return };
        let state = self.0.entry(user.id).or_insert_with(|| State::of(&user));
        match (action, &mut state.confirmed) {
            (Action::SecondFactorBegin(begin), None) => state.begun = Some(begin.secret.clone()),
            (Action::SecondFactorConfirm(confirm), confirmed @ None) => {
                let recovery_codes = confirm.recovery_codes.clone();
                *confirmed =
                    state.begun.take().map(|secret| Credentials { secret, recovery_codes });
            }
            (Action::SecondFactorRenew(renew), Some(confirmed)) => {
                confirmed.recovery_codes.clone_from(&renew.recovery_codes);
            }
            (Action::SessionOpenWithCode(SessionOpenWithCode { code, .. }), Some(confirmed)) => {
                confirmed.recovery_codes.retain(|mac| *code != CheckedCode::Recovery(*mac));
            }
            (Action::SecondFactorRemove(_) | Action::SecondFactorReset(_), confirmed) => {
                *confirmed = None;
            }
            _ => {}
        }
    }

    /// Returns a command for each account whose second factor in the restored `rows` differs from
    /// its latest state.
    pub(super) fn missing_in(&self, rows: &dyn RowSource) -> Vec<SecondFactorRestore> {
        let differs = |(id, state): &(&UserId, &State)| {
            let user = rows.get::<User>(**id).filter(|user| user.account.is_some());
            user.is_some_and(|user| State::of(&user).confirmed != state.confirmed)
        };
        let restore = |(id, state): (&UserId, &State)| SecondFactorRestore {
            user: *id,
            credentials: state.confirmed.clone(),
        };
        self.0.iter().filter(differs).map(restore).collect()
    }
}

impl State {
    fn of(user: &User) -> Self {
        let setup = user.extra.second_factor.as_ref().filter(|factor| !factor.is_confirmed);
        Self {
            begun: setup.map(|setup| setup.credentials.secret.clone()),
            confirmed: user.second_factor().map(|factor| factor.credentials.clone()),
        }
    }
}
