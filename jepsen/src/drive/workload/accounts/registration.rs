//! Registration: a code arrives by mail, wrong codes are tried, and the right one is sent to two
//! nodes at once. Three concurrent sign-ups for one address and a first login follow.

use std::time::Duration;

use super::context::{ScenarioContext, all_never, login_of};
use super::{Batch, Next};
use crate::record::account::{self, Login, Person};
use crate::record::invocation::{Invocation, Reply};

/// How long to wait for a mail. The leader that should send it may have been killed.
const MAIL_LIMIT: Duration = Duration::from_secs(20);
/// How long to wait for a mail whose request may not have taken effect.
const DOUBTFUL_MAIL_LIMIT: Duration = Duration::from_secs(4);
/// The maximum number of tries of one step.
pub(super) const TRIES: u64 = 10;
/// Enough wrong guesses to invalidate a code, even if one gets no response.
const TOO_MANY: u64 = 6;
/// A number of wrong guesses that leaves a code valid.
const FEW: u64 = 4;
/// The number of concurrent sign-ups for one address.
const RACE: usize = 3;

/// Returns the deadline for a mail, given the reply to the request for it.
pub(super) fn mail_until(now: Duration, asked: Option<&Reply>) -> Duration {
    let is_sure = matches!(asked, Some(Reply::Done { .. }));
    now + if is_sure { MAIL_LIMIT } else { DOUBTFUL_MAIL_LIMIT }
}

/// What a registration waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Step {
    Begin,
    Verify,
    Mail,
    Guess,
    Confirm,
    SignUp,
    Login,
}

/// The result of one step of a registration.
pub(super) enum Progress {
    Next(Next),
    /// The person is logged in.
    In(Login),
}

/// One registration.
#[derive(Debug)]
pub(super) struct Registration {
    pub(super) person: Person,
    wrong: u64,
    step: Step,
    tries: u64,
    mail_until: Duration,
    code: String,
    token: String,
}

impl Registration {
    /// Creates a registration that first sends some wrong codes. One in three sends enough to
    /// invalidate the real code, and so fails.
    pub(super) fn new(context: &mut ScenarioContext) -> Self {
        let wrong =
            if context.seed.below(3) == 0 { TOO_MANY } else { context.seed.between(0, FEW) };
        Self { wrong, ..Self::careful(context) }
    }

    /// Creates a registration without wrong guesses.
    pub(super) fn careful(context: &mut ScenarioContext) -> Self {
        let code = String::new();
        let token = String::new();
        let person = context.person();
        Self {
            person,
            wrong: 0,
            step: Step::Begin,
            tries: 0,
            mail_until: Duration::ZERO,
            code,
            token,
        }
    }

    pub(super) fn next(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Progress {
        Progress::Next(match self.step {
            Step::Begin => {
                self.send(Step::Verify, context.send(account::verify(&self.person.email)))
            }
            Step::Verify if all_never(replies) => self.again(Step::Begin),
            // Do not retry after a lost response: it would be unclear which code is valid.
            Step::Verify => {
                self.step = Step::Mail;
                self.mail_until = mail_until(context.now, replies.first());
                Next::Wait
            }
            Step::Mail => self.mail(context),
            Step::Guess => {
                let right = account::guess(&self.person.email, &self.code, true);
                self.send(Step::Confirm, context.spread([right.clone(), right]))
            }
            Step::Confirm if all_never(replies) => self.again(Step::Guess),
            Step::Confirm => match replies.iter().find_map(|reply| reply.text("token")) {
                Some(token) => {
                    token.clone_into(&mut self.token);
                    self.sign_up(context)
                }
                None => Next::Over,
            },
            Step::SignUp if all_never(replies) && self.tries < TRIES => {
                self.tries += 1;
                self.sign_up(context)
            }
            Step::SignUp => self.send(Step::Login, context.send(account::login(&self.person))),
            Step::Login => match (login_of(replies), replies) {
                (Some(login), _) => return Progress::In(login),
                (None, [Reply::Refused { .. }]) => Next::Over,
                (None, _) if self.tries < TRIES => {
                    self.tries += 1;
                    self.send(Step::Login, context.send(account::login(&self.person)))
                }
                (None, _) => Next::Over,
            },
        })
    }

    /// The sign-up, once the address is confirmed.
    pub(super) fn sign_up_request(&self) -> Option<Invocation> {
        (!self.token.is_empty()).then(|| account::sign_up(&self.person, &self.token))
    }

    fn send(&mut self, step: Step, batch: Batch) -> Next {
        self.step = step;
        Next::Send(batch)
    }

    /// Does this step again, a little later.
    fn again(&mut self, step: Step) -> Next {
        self.tries += 1;
        self.step = step;
        if self.tries < TRIES { Next::Wait } else { Next::Over }
    }

    fn mail(&mut self, context: &mut ScenarioContext) -> Next {
        let Some(code) = context.mail.code(&self.person.email) else {
            return if context.now < self.mail_until { Next::Wait } else { Next::Over };
        };
        let right: u64 = code.parse().unwrap_or_default();
        self.code = code;
        let wrong = |off: u64| {
            let code = format!("{:06}", (right + off) % 1_000_000);
            account::guess(&self.person.email, &code, false)
        };
        let guesses: Vec<Invocation> = (1..=self.wrong).map(wrong).collect();
        self.step = Step::Guess;
        if guesses.is_empty() { Next::Wait } else { Next::Send(context.spread(guesses)) }
    }

    fn sign_up(&mut self, context: &mut ScenarioContext) -> Next {
        let one = account::sign_up(&self.person, &self.token);
        self.send(Step::SignUp, context.spread(vec![one; RACE]))
    }
}
