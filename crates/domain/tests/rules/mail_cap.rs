//! The daily limit on mails that a buyer's own actions trigger.

use firstcome_domain::command::*;
use firstcome_domain::effect::Effect;
use firstcome_domain::effect::row::BuyerMails;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::user::User;
use firstcome_domain::value::CountryCode;
use firstcome_domain::{Actor, Role};

use crate::shop::*;

const HOUR: i64 = 60 * MINUTE;

struct Buyer {
    shop: Shop,
    actor: Actor,
    orders: u128,
}

impl Buyer {
    /// Creates a shop at this level, with one product and one buyer.
    fn at(level: Level) -> Self {
        let mut shop = Shop::at(level).and_product();
        shop.sign_up(1);
        let id = shop.memory.all::<User>().next().unwrap().id;
        Self { shop, actor: Actor::User { id, role: Role::Customer }, orders: 0 }
    }

    fn mails(&self) -> usize {
        self.shop.memory.all::<Effect>().filter(|it| it.priority().is_some()).count()
    }

    /// Places an order for one unit, and returns its number.
    fn order(&mut self) -> u128 {
        self.orders += 1;
        self.shop.done(self.actor, order_of(self.orders, &[(P, 1)]));
        self.orders
    }

    /// Places this many orders, which `by` cancels. Returns how many mails that has queued.
    fn cancelled(&mut self, count: usize, by: Actor) -> usize {
        let before = self.mails();
        for _ in 0..count {
            let id = oid(self.order());
            self.shop.done(by, Action::OrderCancel(OrderCancel { id }));
        }
        self.mails() - before
    }
}

/// Regression test: a buyer who repeated an action 50 times got 50 mails, and could use up the
/// relay's quota.
#[test]
fn a_buyer_triggers_at_most_twenty_mails_a_day() {
    let mut buyer = Buyer::at(Level::FIFTH);
    assert_eq!(buyer.cancelled(5, buyer.actor), 5);
    buyer.shop.now += 23 * HOUR;
    assert_eq!(buyer.cancelled(50, buyer.actor), 15);
    buyer.shop.now += 2 * HOUR;
    assert_eq!(buyer.cancelled(50, buyer.actor), 5);
    buyer.shop.now += 25 * HOUR;
    buyer.shop.tick();
    assert_eq!(buyer.shop.memory.all::<BuyerMails>().count(), 0);

    let mut buyer = Buyer::at(Level::FOURTH);
    assert_eq!(buyer.cancelled(30, buyer.actor), 30, "release 0.4.0 has no limit");
}

#[test]
fn mails_about_payments_or_staff_actions_are_exempt_from_the_daily_mail_cap() {
    let mut buyer = Buyer::at(Level::FIFTH);
    buyer
        .shop
        .memory
        .put(SettingsExtra { buyer_mails_per_day: Some(2), ..SettingsExtra::default() });
    let before = buyer.mails();
    for _ in 0..4 {
        buyer.order();
        buyer.shop.now += HOUR;
        buyer.shop.tick();
    }
    assert_eq!(buyer.mails() - before, 2);
    assert_eq!(buyer.cancelled(3, STAFF), 3);
    let before = buyer.mails();
    let id = buyer.order();
    buyer.shop.pay(id);
    buyer.shop.done(buyer.actor, Action::OrderCancel(OrderCancel { id: oid(id) }));
    assert_eq!(buyer.mails() - before, 2, "the payment and its refund");
}

/// Regression test: the first withdrawal from an order was always acknowledged by mail, so a buyer
/// could trigger unlimited mails by placing unpaid orders and withdrawing from each.
#[test]
fn withdrawal_acknowledgements_may_exceed_the_daily_mail_cap_up_to_a_higher_limit() {
    let mut buyer = Buyer::at(Level::FIFTH);
    let mut row = firstcome_domain::shop::Shop::default();
    row.profile.withdrawal = true;
    buyer.shop.memory.put(row);
    assert_eq!(buyer.cancelled(25, buyer.actor), 20);
    let before = buyer.mails();
    for _ in 0..100 {
        let withdraw =
            OrderWithdraw { id: oid(buyer.order()), name: data_key(1), lines: Vec::new() };
        buyer.shop.done(buyer.actor, Action::OrderWithdraw(withdraw));
    }
    assert_eq!(buyer.mails() - before, 80);
}

#[test]
fn address_change_mails_count_towards_the_cap_but_a_mail_about_a_refund_is_always_sent() {
    let mut buyer = Buyer::at(Level::NEWEST);
    let settings = SettingsExtra { buyer_mails_per_day: Some(2), ..SettingsExtra::default() };
    buyer.shop.memory.put(settings);
    let mut row = firstcome_domain::shop::Shop::default();
    row.profile.withdrawal = true;
    buyer.shop.memory.put(row);
    let id = buyer.order();
    let customer = buyer.shop.pay(id).customer;

    let before = buyer.mails();
    for number in 1..=4 {
        let address = ShipTo::sent(data_key(number), CountryCode::new("DE"));
        let set = OrderAddressSet { id: oid(id), customer, address, previous: None };
        buyer.shop.done(buyer.actor, Action::OrderAddressSet(set));
    }
    assert_eq!(buyer.mails() - before, 2);

    let withdraw = OrderWithdraw { id: oid(id), name: data_key(1), lines: Vec::new() };
    buyer.shop.done(buyer.actor, Action::OrderWithdraw(withdraw));
    assert_eq!(buyer.mails() - before, 3);
}
