//! The context that all scenarios share: unique names, nodes, staff and the mailbox.

use std::time::Duration;

use super::super::WorkloadConfig;
use super::Batch;
use super::mailbox::Mailbox;
use crate::record::account::{self, Login, Person};
use crate::record::invocation::{Invocation, Reply};
use crate::seed::Seed;

/// How many characters of the product id go into the mail domain, to make it unique to the run.
const TAIL: usize = 12;

/// The state that all scenarios share.
#[derive(Debug)]
pub(super) struct ScenarioContext {
    pub(super) seed: Seed,
    pub(super) staff: String,
    pub(super) mail: Mailbox,
    /// The time since the start of the run.
    pub(super) now: Duration,
    nodes: usize,
    domain: String,
    named: u64,
}

impl ScenarioContext {
    pub(super) fn new(config: WorkloadConfig) -> Self {
        // Use a new mail domain, so that a resumed run never reuses an earlier run's addresses.
        let id = config.product.to_lowercase();
        let tail = id.len().saturating_sub(TAIL);
        Self {
            seed: Seed::of(config.seed, 0),
            staff: config.staff,
            mail: config.mail,
            now: Duration::ZERO,
            nodes: config.nodes.max(1),
            domain: format!("{}.example.com", id.get(tail..).unwrap_or("run")),
            named: 0,
        }
    }

    /// A name that is not used twice.
    pub(super) fn name(&mut self, of: &str) -> String {
        self.named += 1;
        format!("{of}-{}", self.named)
    }

    /// Returns a person with an unused mail address.
    pub(super) fn person(&mut self) -> Person {
        let name = self.name("p");
        Person { email: format!("{name}@{}", self.domain), password: 0 }
    }

    fn first_node(&mut self) -> usize {
        usize::try_from(self.seed.below(self.nodes as u64)).unwrap_or(0)
    }

    /// Assigns the requests to the nodes round-robin, starting at a random node.
    pub(super) fn spread(&mut self, invocations: impl IntoIterator<Item = Invocation>) -> Batch {
        let first = self.first_node();
        let nodes = (first..).map(|node| node % self.nodes);
        invocations.into_iter().zip(nodes).collect()
    }

    /// Sends one request to any node.
    pub(super) fn send(&mut self, invocation: Invocation) -> Batch {
        self.spread([invocation])
    }

    /// Builds one request per node that uses the session: a read or a write, at random.
    pub(super) fn uses(&mut self, login: &Login) -> Batch {
        let one = |context: &mut Self| {
            if context.seed.below(2) == 0 {
                account::me(login)
            } else {
                account::rename(login, &context.name("name"))
            }
        };
        self.everywhere(one)
    }

    /// Builds one staff-only request per node: a read or a write, at random.
    pub(super) fn staff_uses(&mut self, login: &Login) -> Batch {
        let one = |context: &mut Self| {
            if context.seed.below(2) == 0 {
                account::staff_read(login)
            } else {
                account::staff_write(login, &context.name("item"))
            }
        };
        self.everywhere(one)
    }

    fn everywhere(&mut self, one: impl Fn(&mut Self) -> Invocation) -> Batch {
        let all: Vec<Invocation> = (0..self.nodes).map(|_| one(self)).collect();
        self.spread(all)
    }

    /// The same request on every node.
    pub(super) fn at_all(&mut self, invocation: &Invocation) -> Batch {
        self.everywhere(|_| invocation.clone())
    }
}

/// Returns the newest session that one of the replies opened or renewed.
pub(super) fn login_of(replies: &[Reply]) -> Option<Login> {
    let login = |reply: &Reply| {
        let text = |name: &str| reply.text(name).map(str::to_owned);
        Some(Login {
            user: text("user")?,
            session: text("session")?,
            access: text("access")?,
            refresh: text("refresh")?,
        })
    };
    replies.iter().filter_map(login).max_by_key(Login::generation)
}

/// Whether none of these requests can have taken effect.
pub(super) fn all_never(replies: &[Reply]) -> bool {
    replies.iter().all(|reply| *reply == Reply::Never)
}
