//! The lifecycle of an account. Each action ends a session in a different way, and then tries to
//! use that session on every node.

use std::time::Duration;

use super::context::{ScenarioContext, all_never, login_of};
use super::registration::{Progress, Registration, TRIES, mail_until};
use super::{Batch, Next, Scenario};
use crate::record::account::{self, Change, Login, Person};
use crate::record::invocation::Reply;

/// The number of actions in one lifecycle.
const ACTIONS: u64 = 6;
/// A staff role with the permissions that `staff_uses` needs.
const OPERATOR: &str = "operator";
const CUSTOMER: &str = "customer";

/// The steps of a lifecycle. Each waits for the responses to its own requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Step {
    Arrive,
    LogIn,
    /// The session is renewed on all nodes at once. `RenewAgain` renews it once more, and `Copied`
    /// reuses the first refresh token.
    Renew,
    RenewAgain,
    Copied,
    Logout,
    /// Staff read the user's version. `Change` then applies the action.
    Look(AdminAction),
    Change(AdminAction),
    Issue,
    Reset,
    Mail,
    SetPassword,
    /// The ended session is used for reads, writes and a renewal. Next, the user logs in again.
    Ended,
    Unblock,
    Demoted,
}

/// What staff do to a user.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum AdminAction {
    Block,
    Unblock,
    Promote,
    Demote,
}

impl AdminAction {
    const fn change(self) -> Change {
        match self {
            Self::Block => Change::Blocked(true),
            Self::Unblock => Change::Blocked(false),
            Self::Promote => Change::Role(OPERATOR),
            Self::Demote => Change::Role(CUSTOMER),
        }
    }
}

/// One lifecycle.
#[derive(Debug)]
pub(super) struct Lifecycle {
    registration: Registration,
    step: Step,
    login: Login,
    /// The login before the session was renewed.
    old: Login,
    /// An access token that staff issued for the user's session. It has no refresh token.
    issued: Login,
    reset: String,
    actions: u64,
    was_reset: bool,
    tries: u64,
    mail_until: Duration,
}

impl Lifecycle {
    pub(super) fn new(context: &mut ScenarioContext) -> Self {
        Self {
            registration: Registration::new(context),
            step: Step::Arrive,
            login: Login::default(),
            old: Login::default(),
            issued: Login::default(),
            reset: String::new(),
            actions: 0,
            was_reset: false,
            tries: 0,
            mail_until: Duration::ZERO,
        }
    }

    const fn person(&self) -> &Person {
        &self.registration.person
    }

    fn send(&mut self, step: Step, batch: Batch) -> Next {
        self.step = step;
        Next::Send(batch)
    }

    /// Sends or resends a batch. Ends the scenario after too many tries.
    fn retry(&mut self, step: Step, batch: Batch) -> Next {
        self.tries += 1;
        if self.tries < TRIES { self.send(step, batch) } else { Next::Over }
    }

    fn log_in(&mut self, context: &mut ScenarioContext) -> Next {
        let batch = context.send(account::login(self.person()));
        self.retry(Step::LogIn, batch)
    }

    /// Starts a random action, or ends the lifecycle after `ACTIONS` of them.
    fn act(&mut self, context: &mut ScenarioContext) -> Next {
        (self.actions, self.tries) = (self.actions + 1, 0);
        if self.actions > ACTIONS {
            return Next::Over;
        }
        match context.seed.below(6) {
            0 | 1 => self.renew(context),
            2 => self.log_out(context),
            3 => self.look(context, AdminAction::Block),
            4 if !self.was_reset => {
                self.was_reset = true;
                self.issued = Login {
                    user: self.login.user.clone(),
                    session: context.name("issued"),
                    ..Login::default()
                };
                let ask = account::issue(&context.staff, &self.issued.user, &self.issued.session);
                self.send(Step::Issue, context.send(ask))
            }
            _ => self.look(context, AdminAction::Promote),
        }
    }

    fn renew(&mut self, context: &mut ScenarioContext) -> Next {
        let batch = context.at_all(&account::refresh(&self.login));
        self.retry(Step::Renew, batch)
    }

    fn log_out(&mut self, context: &mut ScenarioContext) -> Next {
        let mut batch = context.send(account::logout(&self.login));
        batch.extend(context.uses(&self.login));
        self.retry(Step::Logout, batch)
    }

    fn look(&mut self, context: &mut ScenarioContext, action: AdminAction) -> Next {
        let batch = context.send(account::user(&context.staff, &self.login.user));
        self.retry(Step::Look(action), batch)
    }

    /// Builds requests that use the session in every way: read or write on each node, and renew.
    fn attempts(&self, context: &mut ScenarioContext) -> Batch {
        let mut batch = context.uses(&self.login);
        batch.extend(context.send(account::refresh(&self.login)));
        batch
    }

    /// Tries to use the ended session, which must fail.
    fn end(&mut self, context: &mut ScenarioContext) -> Next {
        let batch = self.attempts(context);
        self.send(Step::Ended, batch)
    }

    fn change(&mut self, context: &mut ScenarioContext, action: AdminAction, version: u64) -> Next {
        let change = action.change();
        let manage = account::manage(Ok(&context.staff), &self.login.user, version, change);
        let mut batch = context.send(manage);
        // The user keeps sending requests during the change.
        match action {
            AdminAction::Block => batch.extend(context.uses(&self.login)),
            AdminAction::Demote => batch.extend(context.staff_uses(&self.login)),
            AdminAction::Unblock | AdminAction::Promote => {}
        }
        self.send(Step::Change(action), batch)
    }

    fn changed(
        &mut self,
        context: &mut ScenarioContext,
        action: AdminAction,
        reply: Option<&Reply>,
    ) -> Next {
        // A role change is repeated until it is confirmed. Otherwise the user might still be staff
        // when a later action asks for a customer's token, which the node rightly refuses.
        let changes_role = matches!(action, AdminAction::Promote | AdminAction::Demote);
        match reply {
            Some(Reply::Done { .. }) => {}
            Some(Reply::Unknown) if !changes_role => {}
            _ => return self.look(context, action),
        }
        match action {
            AdminAction::Block => {
                let mut batch = self.attempts(context);
                batch.extend(context.send(account::login(self.person())));
                self.send(Step::Unblock, batch)
            }
            AdminAction::Unblock => self.end(context),
            AdminAction::Promote => {
                let batch = context.staff_uses(&self.login);
                self.send(Step::Demoted, batch)
            }
            AdminAction::Demote => {
                self.tries = 0;
                let batch = context.staff_uses(&self.login);
                self.send(Step::LogIn, batch)
            }
        }
    }

    fn issued(&mut self, context: &mut ScenarioContext, reply: Option<&Reply>) -> Next {
        let Some(access) = reply.and_then(|reply| reply.text("access")) else {
            return self.act(context);
        };
        access.clone_into(&mut self.issued.access);
        let mut batch = context.send(account::reset(&self.person().email));
        batch.extend(context.uses(&self.issued));
        self.send(Step::Reset, batch)
    }

    fn mail(&mut self, context: &mut ScenarioContext) -> Next {
        match context.mail.reset(&self.person().email) {
            Some(token) => {
                self.reset = token;
                self.set_password(context)
            }
            None if context.now < self.mail_until => {
                self.step = Step::Mail;
                Next::Wait
            }
            None => self.act(context),
        }
    }

    fn set_password(&mut self, context: &mut ScenarioContext) -> Next {
        let set = account::set_password(&self.login.user, self.person(), &self.reset);
        let mut batch = context.send(set);
        batch.extend(context.uses(&self.login));
        self.retry(Step::SetPassword, batch)
    }

    fn password_set(&mut self, context: &mut ScenarioContext, reply: Option<&Reply>) -> Next {
        let is_set = match reply {
            Some(Reply::Done { .. }) => true,
            // An earlier attempt used up the token, but its response was lost.
            Some(Reply::Refused { code, .. }) => self.tries > 1 && code == "code_invalid",
            _ => false,
        };
        if !is_set {
            return self.set_password(context);
        }
        let mut batch = self.attempts(context);
        batch.extend(context.uses(&self.issued));
        batch.extend(context.send(account::login(self.person())));
        self.registration.person.password += 1;
        self.send(Step::Ended, batch)
    }
}

impl Scenario for Lifecycle {
    fn next(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Next {
        let first = replies.first();
        match self.step {
            Step::Arrive => match self.registration.next(context, replies) {
                Progress::Next(next) => next,
                Progress::In(login) => {
                    self.login = login;
                    self.act(context)
                }
            },
            Step::LogIn => match login_of(replies) {
                Some(login) => {
                    self.login = login;
                    self.act(context)
                }
                None => self.log_in(context),
            },
            Step::Renew => match login_of(replies) {
                Some(newer) => {
                    self.old = std::mem::replace(&mut self.login, newer);
                    let batch = context.send(account::refresh(&self.login));
                    self.send(Step::RenewAgain, batch)
                }
                None if replies.iter().any(Reply::is_known) => self.log_in(context),
                None => self.renew(context),
            },
            Step::RenewAgain => match login_of(replies) {
                Some(newer) => {
                    self.login = newer;
                    let batch = context.send(account::refresh(&self.old));
                    self.send(Step::Copied, batch)
                }
                None if replies.iter().any(Reply::is_known) => self.log_in(context),
                None => {
                    let batch = context.send(account::refresh(&self.login));
                    self.retry(Step::RenewAgain, batch)
                }
            },
            Step::Copied if all_never(replies) => {
                let batch = context.send(account::refresh(&self.old));
                self.retry(Step::Copied, batch)
            }
            Step::Logout if first == Some(&Reply::Never) => self.log_out(context),
            Step::Copied | Step::Logout => self.end(context),
            Step::Look(action) => match first.and_then(|reply| reply.number("version")) {
                Some(version) => self.change(context, action, version),
                None => self.look(context, action),
            },
            Step::Change(action) => self.changed(context, action, first),
            Step::Unblock => self.look(context, AdminAction::Unblock),
            Step::Demoted => self.look(context, AdminAction::Demote),
            Step::Issue => self.issued(context, first),
            Step::Reset if first == Some(&Reply::Never) => self.act(context),
            Step::Reset => {
                self.mail_until = mail_until(context.now, first);
                self.mail(context)
            }
            Step::Mail => self.mail(context),
            Step::SetPassword => self.password_set(context, first),
            Step::Ended => {
                self.tries = 0;
                self.log_in(context)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::mailbox::Mailbox;
    use super::*;
    use crate::drive::workload::{Provider, WorkloadConfig};

    #[test]
    fn a_role_change_with_an_unknown_outcome_is_repeated() {
        let mut context = ScenarioContext::new(WorkloadConfig {
            seed: 1,
            nodes: 3,
            customers: Vec::new(),
            staff: "staff".into(),
            product: "prd_0".into(),
            opens_at: String::new(),
            mail: Mailbox::default(),
            provider: Provider::Toss,
        });
        for action in [AdminAction::Promote, AdminAction::Demote] {
            let mut lifecycle = Lifecycle::new(&mut context);
            lifecycle.change(&mut context, action, 1);
            lifecycle.next(&mut context, &[Reply::Unknown]);
            assert_eq!(lifecycle.step, Step::Look(action));
        }
    }
}
