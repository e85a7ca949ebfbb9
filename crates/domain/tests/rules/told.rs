//! Rule N1: whenever a buyer loses a waitlist place or a unit, or their terms change, a mail to
//! them is queued.
//!
//! `Witness` compares what each buyer has before and after a command. It is independent of how the
//! rules decide whom to notify.

use std::collections::BTreeMap;

use firstcome_domain::command::*;
use firstcome_domain::draw::Draw;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::mailing::{Content, Mailing, Stage};
use firstcome_domain::order::{Line, Order, Status};
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::value::Revision;
use firstcome_domain::waitlist::{EntryStatus, WaitlistEntry};
use firstcome_domain::{Feature, UserId, View as _};
use firstcome_testing::memory::{Lookups as _, Memory};
use proptest::prelude::*;

use crate::properties::Verdict;

/// A notification that the rules must send to a buyer.
#[derive(Clone, Debug)]
struct Debt {
    user: UserId,
    since: Revision,
    /// The id of the order or waitlist entry, as a number.
    subject: u128,
    what: &'static str,
}

#[derive(Default)]
pub(crate) struct Witness {
    debts: Vec<Debt>,
    /// How often each kind of notification was required.
    pub(crate) met: BTreeMap<&'static str, u32>,
}

impl Witness {
    /// Records the mails that one command makes necessary, and checks that they are queued at once.
    pub(crate) fn see(&mut self, before: &Memory, after: &Memory, actor: Actor) -> Verdict {
        if !before.level().has(Feature::Mailings) {
            return Ok(());
        }
        let entries = before.all::<WaitlistEntry>().filter(|it| it.is_waiting());
        let entries = entries.map(|it| (it.customer, it.id.get(), of_entry(before, after, it)));
        let orders = before.orders().map(|it| (it.customer, it.id.get(), of_order(after, it)));
        let has_account = |id| after.get::<User>(id).is_some_and(|it| it.account.is_some());
        let since = after.last().revision;
        let mut new = Vec::new();
        for (user, subject, what) in entries.chain(orders) {
            let Some(what) = what.filter(|_| has_account(user)) else { continue };
            if actor.user() != Some(user) {
                *self.met.entry(what).or_default() += 1;
                new.push(Debt { user, since, subject, what });
            }
        }
        // No mail is needed once the buyer has left the waitlist, or the order has shipped or
        // ended.
        self.debts.retain(|debt| has_account(debt.user) && is_open(after, debt.subject));
        self.debts.extend(new.iter().filter(|it| is_open(after, it.subject)).cloned());
        require_paid(after, &new)
    }

    /// Checks that no later command has dropped a mail that was owed.
    pub(crate) fn close(&mut self, memory: &Memory) -> Verdict {
        require_paid(memory, &std::mem::take(&mut self.debts))
    }
}

fn is_open(memory: &Memory, subject: u128) -> bool {
    let is_left = |it: &WaitlistEntry| it.id.get() == subject && it.status == EntryStatus::Left;
    let is_over = |it: &Order| it.id.get() == subject && !it.is_unshipped();
    !memory.all::<WaitlistEntry>().any(is_left) && !memory.orders().any(is_over)
}

fn of_entry(before: &Memory, after: &Memory, entry: &WaitlistEntry) -> Option<&'static str> {
    match after.get::<WaitlistEntry>(entry.id)?.status {
        EntryStatus::Closed => Some("place"),
        EntryStatus::Promoted => Some("turn"),
        EntryStatus::Left => None,
        _ => (terms(before, entry) != terms(after, entry) || has_got_worse(before, after, entry))
            .then_some("terms"),
    }
}

/// Checks whether an entry's offer got worse in a way that level 4 announces: its item changed, its
/// draw has fewer units, or it has no address and a higher fee.
fn has_got_worse(before: &Memory, after: &Memory, entry: &WaitlistEntry) -> bool {
    let PoolId::Sale(id) = entry.pool else { return false };
    let [old, new] = [before, after].map(|rows| {
        let product = rows.product(rows.sale(id).unwrap().product).unwrap();
        let fee = rows
            .shop()
            .profile
            .shipping
            .first()
            .filter(|_| !product.no_shipping)
            .map_or(0, |it| it.fee.amount);
        (product.extra.options.clone(), rows.pool(entry.pool).unwrap().balances.available, fee)
    });
    let is_collecting = after.get::<Draw>(id).is_some_and(|it| it.root.is_none());
    before.level().has(Feature::Acts)
        && (old.0 != new.0
            || (is_collecting && new.1 < old.1)
            || (entry.country.is_none() && old.2 < new.2))
}

/// Returns all terms that the page of a waitlist entry shows, as one string.
fn terms(memory: &Memory, entry: &WaitlistEntry) -> String {
    let (product, sale) = match entry.pool {
        PoolId::Product(id) => (memory.product(id).unwrap(), None),
        PoolId::Sale(id) => {
            let sale = memory.sale(id).unwrap();
            (memory.product(sale.product).unwrap(), Some(sale))
        }
    };
    let price = sale.as_ref().map_or(product.price, |it| it.price);
    let hold = sale.as_ref().and_then(|it| it.pay_within_ms);
    let hold = hold.unwrap_or_else(|| memory.settings().pay_within_ms);
    // The random histories have at most one shipping rule, which covers all countries.
    let fee = memory.shop().profile.shipping.first().map_or(0, |rule| rule.fee.amount);
    let fee = entry.country.filter(|_| !product.no_shipping).map(|_| fee);
    let extra = &product.extra;
    let is_gone = product.discontinued || extra.is_draft || (extra.is_sale_only && sale.is_none());
    let goods = (product.no_shipping, extra.is_final_sale, extra.ships_from, extra.cancel_until);
    let window = sale.map(|it| (it.per_customer_limit, it.opens_at, it.closes_at));
    format!("{price:?} {hold} {fee:?} {is_gone} {goods:?} {window:?}")
}

fn of_order(after: &Memory, order: &Order) -> Option<&'static str> {
    let now = after.order(order.id)?;
    let units = |it: &Order| -> Vec<_> {
        let is_live = it.status == Status::PaymentPending || it.status.is_sold();
        it.lines_left().filter(|_| is_live).map(|line| (line.pool, line.units_left())).collect()
    };
    let day = |product| after.product(product).unwrap().extra.ships_from;
    let days = |it: &Order| -> Vec<_> { it.lines_left().map(|it| it.extra.ships_from).collect() };
    if units(order) != units(&now) {
        return Some("units");
    }
    if days(order) == days(&now) {
        return None;
    }
    let is_stale = |(old, line): (_, &Line)| {
        old != line.extra.ships_from && line.extra.ships_from != day(line.product)
    };
    assert!(!days(order).into_iter().zip(now.lines_left()).any(is_stale), "{now:?}");
    Some("date")
}

/// Finishes all mailings in a copy of the state, and checks that every notification in `debts` has
/// been queued.
fn require_paid(memory: &Memory, debts: &[Debt]) -> Verdict {
    if debts.is_empty() {
        return Ok(());
    }
    let mut memory = memory.clone();
    finish_mailings(&mut memory);
    for debt in debts {
        let pays = |effect: &Effect| {
            let Work::Mail(Mail::Notice { user, notice }) = effect.work else { return false };
            let since = match notice {
                Notice::Mailing(mail) => {
                    let mailing = memory.get::<Mailing>(mail.mailing).unwrap();
                    let is_news = !matches!(
                        mailing.content,
                        Content::Message { .. } | Content::Entered | Content::SoldOut
                    );
                    is_news.then_some(mail.since)
                }
                _ => Some(effect.row.created.revision),
            };
            user == debt.user && since >= Some(debt.since)
        };
        prop_assert!(memory.all::<Effect>().any(pays), "no mail about the {}: {debt:?}", debt.what);
    }
    Ok(())
}

/// Takes steps until no mailing is under way; the outbox must have room for all of their mails.
pub(crate) fn finish_mailings(memory: &mut Memory) {
    for _ in 0..1_000 {
        let next = memory.all::<Mailing>().find(|it| it.stage != Stage::Done);
        let Some(id) = next.map(|it| it.id) else { return };
        let action = Action::MailingStep(MailingStep { id, per_day: None });
        let command = Command::by_node(action);
        memory.step(&command, memory.last().now);
    }
    panic!("a mailing does not end");
}
