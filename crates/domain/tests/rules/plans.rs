//! Generates the operations added in feature level 3, such as editing or calling off a sale, for
//! the random histories of `history`.

use firstcome_domain::command::*;
use firstcome_domain::mailing::{Audience, Mailing, Stage};
use firstcome_domain::order::{Order, Status};
use firstcome_domain::settings::{Settings, SettingsExtra};
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::{MessageId, Millis, SaleId, View as _, WaitlistEntryId};
use firstcome_testing::memory::Lookups as _;
use proptest::option::{of, weighted};
use proptest::prelude::*;
use proptest::sample::select;

use crate::history::{POOLS, Run, SECOND_PRODUCT, Step};
use crate::shop::*;

#[derive(Clone, Debug)]
pub(crate) enum Plan {
    /// The feature level goes up to 3.
    Raise,
    /// Staff edit a sale. `pay_within` is in minutes; `opens` and `closes` are minutes from now.
    Sale {
        sale: u128,
        price: Option<i64>,
        limit: Option<u32>,
        pay_within: Option<i64>,
        opens: Option<i64>,
        closes: Option<i64>,
    },
    CancelUntil {
        is_second: bool,
        minutes: Option<i64>,
    },
    Settings {
        pay_within: i64,
        return_days: i64,
        line_mails: bool,
    },
    CallOff {
        sale: u128,
    },
    Message {
        pool: usize,
    },
    /// The leader advances a mailing by one step.
    Step {
        per_day: Option<u32>,
    },
    Lower {
        quantity: u32,
    },
    Cancel {
        restock: bool,
    },
    /// The buyer of a paid order cancels it.
    Regret,
    /// The buyer returns units of the order's first line.
    Return {
        quantity: u32,
    },
}

pub(crate) fn plan() -> impl Strategy<Value = Plan> {
    let minutes = |chance| weighted(chance, 1..=3_i64);
    let terms = (weighted(0.3, select(vec![0, PRICE, 2 * PRICE])), of(1..=3_u32), minutes(0.3));
    let sale = (1..=2_u128, terms, minutes(0.1), weighted(0.2, 0..=90_i64)).prop_map(
        |(sale, (price, limit, pay_within), opens, closes)| Plan::Sale {
            sale,
            price,
            limit,
            pay_within,
            opens,
            closes,
        },
    );
    let cancel_until = (any::<bool>(), weighted(0.8, 0..=1_i64))
        .prop_map(|(is_second, minutes)| Plan::CancelUntil { is_second, minutes });
    let settings =
        (1..=15_i64, 1..=2_i64, any::<bool>()).prop_map(|(pay_within, return_days, line_mails)| {
            Plan::Settings { pay_within, return_days, line_mails }
        });
    prop_oneof![
        12 => sale,
        3 => cancel_until,
        2 => settings,
        1 => (1..=2_u128).prop_map(|sale| Plan::CallOff { sale }),
        1 => (0..POOLS.len()).prop_map(|pool| Plan::Message { pool }),
        4 => of(1..=3_u32).prop_map(|per_day| Plan::Step { per_day }),
        4 => (1..=2_u32).prop_map(|quantity| Plan::Lower { quantity }),
        2 => any::<bool>().prop_map(|restock| Plan::Cancel { restock }),
        3 => Just(Plan::Regret),
        5 => (1..=2_u32).prop_map(|quantity| Plan::Return { quantity }),
    ]
}

impl Run {
    /// Builds the command for a level 3 operation. Operations on an existing row usually target one
    /// whose state allows them, so that most commands succeed.
    pub(crate) fn plan(&self, plan: &Plan, step: &Step) -> (Actor, Action) {
        let after = |minutes| Millis::new(self.now + minutes * MINUTE);
        let is_due = |sale| {
            self.memory.sale(SaleId::new(sale)).unwrap().due_at.is_some_and(|at| at <= after(0))
        };
        match *plan {
            Plan::Raise => (ADMIN, raise_to(3)),
            // The sale has a due timer, which would change its version and make the update fail.
            // Send a tick instead.
            Plan::Sale { sale, .. } if is_due(sale) => (Actor::Node, Action::Tick(Tick)),
            Plan::Sale { sale, price, limit, pay_within, opens, closes } => {
                let id = SaleId::new(sale);
                let update = SaleUpdate {
                    price: price.map(won),
                    per_customer_limit: limit,
                    pay_within_ms: pay_within.map(|minutes| Some(minutes * MINUTE)),
                    opens_at: opens.map(after),
                    closes_at: closes.map(|minutes| Some(after(minutes))),
                    ..no_update(id, self.memory.sale(id).unwrap().row.version)
                };
                (STAFF, Action::SaleUpdate(update))
            }
            Plan::CancelUntil { is_second, minutes } => {
                let id = if is_second { SECOND_PRODUCT } else { PRODUCT };
                let mut update =
                    no_product_update(id, self.memory.product(id).unwrap().row.version);
                update.extra.cancel_until = Some(minutes.map(after));
                (STAFF, Action::ProductUpdate(update))
            }
            Plan::Settings { pay_within, return_days, line_mails } => {
                let settings = Settings {
                    pay_within_ms: pay_within * MINUTE,
                    return_window_ms: return_days * DAY,
                    ..self.memory.settings()
                };
                let update = SettingsUpdate { if_version: settings.row.version, settings };
                let extra = SettingsExtra { line_mails, ..SettingsExtra::default() };
                (ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }))
            }
            // If timers are due, send a tick instead. They could create orders in the call-off's
            // own log entry, which the model would cancel at once but the rules cancel in a later
            // step.
            Plan::CallOff { .. } if self.memory.next_due().is_some_and(|at| at <= after(0)) => {
                (Actor::Node, Action::Tick(Tick))
            }
            Plan::CallOff { sale } => (ADMIN, call_off(SaleId::new(sale))),
            Plan::Message { pool } => {
                let id = u128::try_from(self.entries.len()).unwrap();
                (STAFF, message(id, POOLS[pool], Audience::All))
            }
            Plan::Step { per_day } => {
                let mailing = self.memory.all::<Mailing>().find(|it| it.stage != Stage::Done);
                let id = mailing.map_or(MessageId::new(0), |it| it.id);
                (Actor::Node, Action::MailingStep(MailingStep { id, per_day }))
            }
            Plan::Lower { quantity } => {
                let entries = self.memory.all::<WaitlistEntry>();
                let entry = entries.max_by_key(|it| (it.is_waiting(), it.quantity));
                let (id, owner) =
                    entry.map_or((WaitlistEntryId::new(1), 1), |it| (it.id, it.customer.get()));
                (customer(owner), Action::WaitlistLower(WaitlistLower { id, quantity }))
            }
            Plan::Cancel { .. } | Plan::Regret | Plan::Return { .. } => self.of_order(plan, step),
        }
    }

    fn of_order(&self, plan: &Plan, step: &Step) -> (Actor, Action) {
        let suits = |order: &Order| match plan {
            Plan::Return { .. } => order.is_returnable(),
            Plan::Regret => order.status == Status::Paid,
            _ => order.is_unshipped(),
        };
        let order = self.memory.orders().max_by_key(|it| (suits(it), it.id.get() ^ step.order));
        let (id, owner, target) =
            order.map_or((oid(1), 1, P), |it| (it.id, it.customer.get(), it.lines[0].pool));
        match *plan {
            Plan::Cancel { restock } => {
                (STAFF, Action::OrderCancelWithRestock(OrderCancelWithRestock { id, restock }))
            }
            Plan::Return { quantity } => {
                let lines = vec![RequestedLine { target, quantity }];
                (customer(owner), Action::OrderReturnLines(OrderReturnLines { id, lines }))
            }
            _ => (customer(owner), Action::OrderCancel(OrderCancel { id })),
        }
    }
}
