//! Sign-in by code. One code is sent under several idempotency keys to all nodes at once, then
//! again with the same keys, and once more after the logout. Some people also sign up with a
//! password at the same moment, or just before.

use std::time::Duration;

use super::context::{ScenarioContext, all_never, login_of};
use super::registration::{Progress, Registration, TRIES, mail_until};
use super::{Batch, Next, Scenario};
use crate::record::account::{self, Login};
use crate::record::invocation::{Invocation, Reply};

/// The number of idempotency keys under which a code is sent at once. One more key is used later.
const KEYS: usize = 3;

/// The steps of a sign-in. Each waits for its own responses or mail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Step {
    Begin,
    /// The shop is asked whether sign-in by code is enabled.
    Shop,
    /// The mail address is confirmed, to get the token that a sign-up with a password needs.
    Confirm,
    Ask,
    Mail,
    SignUp,
    Race,
    Repeat,
    Use,
    Logout,
    Replay,
    Ended,
}

/// When the person also signs up with a password, relative to their sign-in by code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum SignUp {
    AtOnce,
    Before,
    Never,
}

/// The scenario in which one person after another signs in by code.
#[derive(Debug)]
pub(super) struct CodeLogin {
    round: u64,
    step: Step,
    registration: Registration,
    /// The sign-in requests: the same code under each idempotency key.
    logins: Vec<Invocation>,
    login: Option<Login>,
    tries: u64,
    mail_until: Duration,
}

impl CodeLogin {
    pub(super) fn new(context: &mut ScenarioContext, round: u64) -> Self {
        Self {
            round,
            step: Step::Begin,
            registration: Registration::careful(context),
            logins: Vec::new(),
            login: None,
            tries: 0,
            mail_until: Duration::ZERO,
        }
    }

    /// Returns when this person signs up with a password. The cases rotate instead of being random,
    /// so that a short run covers them all.
    const fn sign_up(&self) -> SignUp {
        match self.round % 4 {
            0 => SignUp::AtOnce,
            2 => SignUp::Before,
            _ => SignUp::Never,
        }
    }

    fn email(&self) -> &str {
        &self.registration.person.email
    }

    fn send(&mut self, step: Step, batch: Batch) -> Next {
        self.step = step;
        Next::Send(batch)
    }

    /// Sends or resends a batch. After too many tries, starts again with a new person.
    fn retry(&mut self, context: &mut ScenarioContext, step: Step, batch: Batch) -> Next {
        self.tries += 1;
        if self.tries < TRIES { self.send(step, batch) } else { self.restart(context) }
    }

    fn restart(&mut self, context: &mut ScenarioContext) -> Next {
        *self = Self::new(context, self.round + 1);
        Next::Wait
    }

    fn confirm(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Next {
        self.step = Step::Confirm;
        match self.registration.next(context, replies) {
            _ if self.registration.sign_up_request().is_some() => self.ask(context),
            Progress::Next(Next::Over) | Progress::In(_) => self.restart(context),
            Progress::Next(next) => next,
        }
    }

    fn ask(&mut self, context: &mut ScenarioContext) -> Next {
        let batch = context.send(account::ask_code(self.email()));
        self.retry(context, Step::Ask, batch)
    }

    fn mail(&mut self, context: &mut ScenarioContext) -> Next {
        self.step = Step::Mail;
        let Some(code) = context.mail.sign_in_code(self.email()) else {
            return if context.now < self.mail_until { Next::Wait } else { self.restart(context) };
        };
        let login = |_| account::code_login(self.email(), &code, &context.name("sign-in"));
        self.logins = (0..=KEYS).map(login).collect();
        match self.registration.sign_up_request().filter(|_| self.sign_up() == SignUp::Before) {
            Some(sign_up) => self.send(Step::SignUp, context.send(sign_up)),
            None => self.race(context),
        }
    }

    /// Sends the code under several keys at once. The first key goes to two nodes.
    fn race(&mut self, context: &mut ScenarioContext) -> Next {
        let sign_up = self.registration.sign_up_request();
        let sign_up = sign_up.filter(|_| self.sign_up() == SignUp::AtOnce);
        let logins = self.logins.iter().take(1).chain(self.logins.iter().take(KEYS)).cloned();
        self.send(Step::Race, context.spread(sign_up.into_iter().chain(logins)))
    }

    fn repeat(&mut self, context: &mut ScenarioContext) -> Next {
        let batch = context.spread(self.logins.clone());
        self.retry(context, Step::Repeat, batch)
    }
}

impl Scenario for CodeLogin {
    fn next(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Next {
        if matches!(self.step, Step::Race | Step::Repeat) {
            self.login = self.login.take().or_else(|| login_of(replies));
        }
        match (self.step, self.login.clone()) {
            (Step::Begin, _) => self.send(Step::Shop, context.send(account::shop())),
            (Step::Shop, _) => match replies {
                [Reply::Done { value, .. }] if value["code_login"] == true => {
                    match self.sign_up() {
                        SignUp::Never => self.ask(context),
                        SignUp::AtOnce | SignUp::Before => self.confirm(context, &[]),
                    }
                }
                [Reply::Done { .. } | Reply::Refused { .. }] => Next::Over,
                _ => self.send(Step::Shop, context.send(account::shop())),
            },
            (Step::Confirm, _) => self.confirm(context, replies),
            (Step::Ask, _) if all_never(replies) => self.ask(context),
            // Do not retry after a lost response: it would be unclear which code is valid.
            (Step::Ask, _) => {
                self.mail_until = mail_until(context.now, replies.first());
                self.mail(context)
            }
            (Step::Mail, _) => self.mail(context),
            (Step::SignUp, _) => self.race(context),
            (Step::Race, _) => self.repeat(context),
            (Step::Repeat, None) if !replies.iter().all(Reply::is_known) => self.repeat(context),
            (Step::Repeat, Some(login)) => {
                let mut batch = context.uses(&login);
                // A password login shows whether the sign-up took effect, even if its response was
                // lost.
                if self.sign_up() == SignUp::AtOnce {
                    batch.extend(context.send(account::login(&self.registration.person)));
                }
                self.send(Step::Use, batch)
            }
            (Step::Use, Some(login)) => {
                self.send(Step::Logout, context.send(account::logout(&login)))
            }
            (Step::Logout, _) => self.send(Step::Replay, context.spread(self.logins.clone())),
            (Step::Replay, Some(login)) => self.send(Step::Ended, context.uses(&login)),
            (Step::Repeat | Step::Use | Step::Replay, None) | (Step::Ended, _) => {
                self.restart(context)
            }
        }
    }
}
