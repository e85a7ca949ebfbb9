//! The admin race: the only two admins demote each other at once. Then the staff token is used to
//! promote the loser again.

use super::context::{ScenarioContext, login_of};
use super::registration::{Progress, Registration};
use super::{Next, Scenario};
use crate::record::account::{self, Change, Login, Person};
use crate::record::invocation::Reply;

const ADMIN: Change = Change::Role("admin");
const CUSTOMER: Change = Change::Role("customer");

/// The steps of the race. Each waits for the responses to its own requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Step {
    Begin,
    Bootstrap,
    LogIn,
    Arrive,
    /// Both admins' versions and roles are read.
    Look,
    Demote,
    /// Both admins log in again, because a token was refused.
    LogInAgain,
    /// Both admins try staff-only requests, or the demoted admin is promoted again.
    Tried,
}

/// The scenario in which two admins demote each other.
#[derive(Debug)]
pub(super) struct AdminRace {
    step: Step,
    root: Person,
    logins: [Login; 2],
    rival: Registration,
}

impl AdminRace {
    pub(super) fn new(context: &mut ScenarioContext) -> Self {
        let logins = [Login::default(), Login::default()];
        let root = context.person();
        Self { step: Step::Begin, root, logins, rival: Registration::careful(context) }
    }

    fn send(&mut self, step: Step, batch: super::Batch) -> Next {
        self.step = step;
        Next::Send(batch)
    }

    fn log_in(&mut self, context: &mut ScenarioContext) -> Next {
        let batch = context.send(account::login(&self.root));
        self.send(Step::LogIn, batch)
    }

    fn arrive(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Next {
        match self.rival.next(context, replies) {
            // The registration failed, so start again with a new rival.
            Progress::Next(Next::Over) => {
                self.rival = Registration::careful(context);
                Next::Wait
            }
            Progress::Next(next) => next,
            Progress::In(login) => {
                self.logins[1] = login;
                self.look(context)
            }
        }
    }

    fn look(&mut self, context: &mut ScenarioContext) -> Next {
        let users = self.logins.each_ref().map(|login| account::user(&context.staff, &login.user));
        let batch = context.spread(users);
        self.send(Step::Look, batch)
    }

    fn fight(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Next {
        let known =
            |reply: &Reply| Some((reply.number("version")?, reply.text("role")? == "admin"));
        let [Some(root), Some(rival)] = [0, 1].map(|at| replies.get(at).and_then(known)) else {
            return self.look(context);
        };
        let [a, b] = &self.logins;
        let lost = [(a, root), (b, rival)].into_iter().find(|(_, (_, is_admin))| !is_admin);
        if let Some((login, (version, _))) = lost {
            let manage = account::manage(Ok(&context.staff), &login.user, version, ADMIN);
            let batch = context.send(manage);
            return self.send(Step::Tried, batch);
        }
        let batch = context.spread([
            account::manage(Err(b), &a.user, root.0, CUSTOMER),
            account::manage(Err(a), &b.user, rival.0, CUSTOMER),
        ]);
        self.send(Step::Demote, batch)
    }
}

impl Scenario for AdminRace {
    fn next(&mut self, context: &mut ScenarioContext, replies: &[Reply]) -> Next {
        match (self.step, replies) {
            (Step::Begin, _) | (Step::Bootstrap, [Reply::Never | Reply::Unknown]) => {
                let batch = context.send(account::bootstrap(&context.staff, &self.root));
                self.send(Step::Bootstrap, batch)
            }
            (Step::Bootstrap, _) => self.log_in(context),
            (Step::LogIn, _) => match login_of(replies) {
                Some(login) => {
                    self.logins[0] = login;
                    self.step = Step::Arrive;
                    self.arrive(context, &[])
                }
                // Another user became the first admin: the cluster has data from an earlier run.
                None if replies.iter().any(Reply::is_known) => Next::Over,
                None => self.log_in(context),
            },
            (Step::Arrive, _) => self.arrive(context, replies),
            (Step::Look, _) => self.fight(context, replies),
            (Step::Demote, _) => {
                let is_over = |code: &str| code.starts_with("token");
                if replies.iter().filter_map(Reply::refused).any(is_over) {
                    let both = [&self.root, &self.rival.person].map(account::login);
                    let batch = context.spread(both);
                    return self.send(Step::LogInAgain, batch);
                }
                let [a, b] = self.logins.clone();
                let mut batch = context.staff_uses(&a);
                batch.extend(context.staff_uses(&b));
                self.send(Step::Tried, batch)
            }
            (Step::LogInAgain, _) => {
                for (login, reply) in self.logins.iter_mut().zip(replies.chunks(1)) {
                    *login = login_of(reply).unwrap_or_else(|| login.clone());
                }
                self.look(context)
            }
            (Step::Tried, _) => self.look(context),
        }
    }
}
