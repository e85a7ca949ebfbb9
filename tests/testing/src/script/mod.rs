//! Runs the files in `crates/domain/tests/scripts` against a store of rows.
//!
//! `at_ms=` sets the time for this and all later commands. Times and durations are in milliseconds,
//! or in days: `14d`, and `14d-1` for a millisecond less. A prefix names the actor: `staff:` is an
//! operator, `support:` and `admin:` have those roles, `node:` is the leader, and any other name is
//! a customer. A command without a prefix is sent by an operator, or by the only actor that may
//! send it. A script starts in a new cluster. At level 1, `finalize` upgrades it to level 2.
//!
//! ```text
//! product p price=1000 units=10
//! sale s product=p units=1 opens_ms=100 limit=1
//! c1: order o1 s=1 at_ms=100 key=k1
//! stock s
//! ```
//!
//! `catalogue`, `customers`, `draws`, `orders`, `order_desk` and `shop` parse commands, `queries` shows rows, and `output` shows
//! decisions.

mod args;
mod catalogue;
mod customers;
mod draws;
mod order_desk;
mod orders;
mod output;
mod queries;
mod shop;

use std::collections::BTreeMap;

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::{Action, Actor, Command, Role, Settlement};
use firstcome_domain::id::{AddressId, OrderId, ProductId, SaleId, UserId, WaitlistEntryId};
use firstcome_domain::invariant::Violation;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::receipt::{ReceiptKey, ReceiptScope};
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::{Millis, Revision, Stamp};
use firstcome_domain::view::View;
use goldenscript::{ArgumentConsumer, Command as Line, Context};

use self::args::{Fail, millis, take_receipt};
use super::memory::{Lookups as _, Memory, Step};
use crate::fixture;

/// The revision of a new cluster at level 7. Scripts at later levels start there too. Otherwise each
/// further raise would shift the order ids and numbers in their output, and need a copy of the script.
const START_REVISION_MAX: Revision = Revision::new(6);

/// A store of rows that a script can run against.
pub trait Store {
    /// Decides the command at the next place in the log, and applies the decision.
    fn step(&mut self, command: &Command, now: Millis) -> Step;
    /// Rows as the last command left them.
    type View<'a>: View
    where
        Self: 'a;
    /// The rows as the last command left them.
    fn view(&self) -> Self::View<'_>;
    /// The invariants that do not hold.
    fn violations(&self) -> Vec<Violation>;
    /// Simulates a restart, for example by reloading the rows from a snapshot or a file.
    fn restart(&mut self);
}

impl Store for Memory {
    type View<'a> = Self;

    fn step(&mut self, command: &Command, now: Millis) -> Step {
        Self::step(self, command, now)
    }

    fn view(&self) -> Self {
        self.clone()
    }

    fn violations(&self) -> Vec<Violation> {
        let Ok(violations) = firstcome_domain::invariant::check(self);
        violations
    }

    fn restart(&mut self) {
        *self = self.clone();
    }
}

type Reply = Result<String, Fail>;
/// A parsed command, or `None` if another module parses this verb.
type Parsed = Result<Option<Action>, Fail>;

/// One run of one script.
pub struct Script<S> {
    store: S,
    now: Millis,
    ids: BTreeMap<String, u128>,
    /// The log entry that decided the last command.
    decided: Revision,
}

impl Script<Memory> {
    /// Creates a script runner at time 0, in a new cluster at the feature level `level`.
    pub fn at(level: Level) -> Self {
        let mut store = Memory::new();
        let now = Millis::new(0);
        let actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };
        for action in fixture::raises(level) {
            store.step(&Command::new(actor, action), now);
        }
        let revision = store.last().revision.min(START_REVISION_MAX);
        store.apply(Stamp { revision, now }, &[]);
        Self { store, now, ids: BTreeMap::new(), decided: Revision::new(0) }
    }
}

impl<S: Store> Script<S> {
    /// Returns the numeric id for a name in the script. A new name gets the next number.
    fn bits(&mut self, name: &str) -> u128 {
        let next = u128::try_from(self.ids.len()).unwrap_or(0).saturating_add(1);
        *self.ids.entry(name.into()).or_insert(next)
    }

    fn product(&mut self, name: &str) -> ProductId {
        ProductId::new(self.bits(name))
    }

    fn sale(&mut self, name: &str) -> SaleId {
        SaleId::new(self.bits(name))
    }

    fn order(&mut self, name: &str) -> OrderId {
        OrderId::new(self.bits(name))
    }

    /// Returns the pool of the sale with this name, or else of the product with this name.
    fn pool(&mut self, name: &str) -> PoolId {
        let sale = self.sale(name);
        let is_sale = self.store.view().sale(sale).is_some();
        if is_sale { PoolId::Sale(sale) } else { PoolId::Product(self.product(name)) }
    }

    fn actor(&mut self, prefix: &str) -> Actor {
        let role = match prefix {
            "node" => return Actor::Node,
            "support" => Role::Support,
            "staff" => Role::Operator,
            "admin" => Role::Admin,
            _ => Role::Customer,
        };
        Actor::User { id: UserId::new(self.bits(prefix)), role }
    }

    /// Replaces the ids in `text` with the names that the script gave them.
    fn named(&self, mut text: String) -> String {
        for (name, bits) in &self.ids {
            for id in [
                OrderId::new(*bits).to_string(),
                AddressId::new(*bits).to_string(),
                SaleId::new(*bits).to_string(),
                ProductId::new(*bits).to_string(),
                UserId::new(*bits).to_string(),
                WaitlistEntryId::new(*bits).to_string(),
                OrderId::new(*bits).payment().to_string(),
            ] {
                text = text.replace(&id, name);
            }
        }
        text
    }

    fn propose(
        &mut self,
        prefix: Option<&str>,
        receipt: Option<(&str, &str)>,
        action: Action,
    ) -> String {
        let asker = match (prefix, &action) {
            (Some(prefix), _) => prefix,
            (
                None,
                Action::Tick(_)
                | Action::DrawThrow(_)
                | Action::LinkReport(_)
                | Action::ZoneOffsetsSet(_),
            ) => "node",
            (None, Action::PaymentSettle(settle)) => match settle.settlement {
                Settlement::PaidOutside { .. } => "staff",
                Settlement::Captured { .. }
                | Settlement::Declined { .. }
                | Settlement::Unknown { .. }
                | Settlement::Created { .. }
                | Settlement::NoNews
                | Settlement::Voided
                | Settlement::Refunded { .. } => "node",
            },
            (
                None,
                Action::SettingsUpdate(_)
                | Action::FeatureLevelRaise(_)
                | Action::ShopUpdate(_)
                | Action::SettingsExtraUpdate(_)
                | Action::SaleCallOff(_),
            ) => "admin",
            (None, _) => "staff",
        };
        let actor = self.actor(asker);
        let receipt = receipt.map(|(key, body)| ReceiptKey {
            scope: ReceiptScope(padded(&format!("{asker}/{}/{key}", action.name()))),
            fingerprint: padded(body),
        });
        let command = Command { actor, receipt, newcomer: None, if_version: None, action };
        let decision = self.store.step(&command, self.now);
        self.decided = decision.decided.revision;
        self.named(output::shown(&decision))
    }

    fn action(&mut self, verb: &str, args: &mut ArgumentConsumer<'_>) -> Result<Action, Fail> {
        for parse in [
            Self::about_catalogue,
            Self::about_customers,
            Self::about_draws,
            Self::about_orders,
            Self::about_shop,
            Self::about_transfers,
            Self::about_withdrawals,
            Self::about_other_shop,
        ] {
            if let Some(action) = parse(self, verb, args)? {
                return Ok(action);
            }
        }
        Err(format!("no command {verb}").into())
    }
}

impl<S: Store> goldenscript::Runner for Script<S> {
    type Command = Line;

    fn run(&mut self, line: &Line, context: &Context) -> Reply {
        let verb = line.name.as_str();
        let mut args = line.consume_args();
        if let Some(now) = millis(&mut args, "at_ms")? {
            self.now = Millis::new(now);
        }
        if let Some(out) = self.query(verb, &mut args)? {
            return Ok(self.named(out));
        }
        match verb {
            "restart" => self.store.restart(),
            "mailings" => return Ok(self.finish_mailings()),
            "sign_up" => self.sign_up(&mut args)?,
            "promoted" => self.name_promoted(&mut args)?,
            _ => {
                let receipt = take_receipt(&mut args);
                let action = self.action(verb, &mut args)?;
                args.reject_next()?;
                return Ok(self.propose(context.prefix.as_deref(), receipt, action));
            }
        }
        Ok(String::new())
    }

    fn end_command(&mut self, _: &Line, _: &Context) -> Reply {
        let mut violations = self.store.violations().into_iter().map(|found| found.to_string());
        match violations.next() {
            None => Ok(String::new()),
            Some(first) => Err(self.named(first).into()),
        }
    }
}

/// A readable stand-in for a hash: the text itself, cut or filled up to 32 bytes.
fn padded(text: &str) -> [u8; 32] {
    let mut bytes = [0; 32];
    for (to, from) in bytes.iter_mut().zip(text.bytes()) {
        *to = from;
    }
    bytes
}
