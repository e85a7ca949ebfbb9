//! Tests mailings to many recipients: they are queued in bounded steps, each person gets one mail,
//! and a newer notice replaces an older one.

use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::mailing::row::Recipient;
use firstcome_domain::mailing::walk::{OUTBOX_MAX, STEP_MAX};
use firstcome_domain::mailing::{Audience, Content, Mailing, MailingMail, Stage};
use firstcome_domain::order::Status;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::shop::{Profile, ShippingRule};
use firstcome_domain::user::User;
use firstcome_domain::value::{CountryCode, EmailIndex, Sealed};
use firstcome_domain::{MessageId, Millis, ProductId, UserId, View as _};
use firstcome_testing::fixture;

use crate::shop::*;
use crate::told::finish_mailings;

/// Runs a command that must succeed. Skips the invariant check, which is slow with many rows.
pub(crate) fn quickly(shop: &mut Shop, actor: Actor, action: Action) {
    let command = Command::new(actor, action);
    assert_eq!(code(&shop.memory.step(&command, Millis::new(shop.now))), "done");
}

/// Returns a shop with `sale`, in which customers 1 to `people` have accounts.
pub(crate) fn shop_of(people: u32, sale: SaleCreate) -> Shop {
    let mut shop = Shop::empty();
    shop.sign_up(1);
    let first = (*shop.memory.get::<User>(UserId::new(1)).unwrap()).clone();
    for number in 2..=people {
        let mut user = User { id: UserId::new(number.into()), ..first.clone() };
        let index = [number.to_be_bytes(); 8].concat().try_into().unwrap();
        user.account.as_mut().unwrap().email_index = EmailIndex(index);
        shop.memory.put(user);
    }
    quickly(&mut shop, STAFF, Action::ProductCreate(product_of(PRODUCT, 10_000)));
    let extra = SaleCreateExtra { sale_only: Some(false), ..sale.extra };
    quickly(&mut shop, STAFF, Action::SaleCreate(SaleCreate { waitlist: true, extra, ..sale }));
    shop
}

/// Returns a shop with `people` customers. The first `buyers` order all units, and the others join
/// the waitlist.
fn crowd(buyers: u32, people: u32) -> Shop {
    let mut shop = shop_of(people, sale_of(SALE, buyers.into()));
    for number in 1..=people {
        let id = u128::from(number);
        let Action::WaitlistJoin(mut entry) = join(id, S, 1) else { panic!("an entry") };
        entry.address = Some(ShipTo::sent(Sealed(vec![7; 40]), CountryCode::new("DE")));
        let action =
            if number <= buyers { order_of(id, &[(S, 1)]) } else { Action::WaitlistJoin(entry) };
        quickly(&mut shop, customer(id), action);
    }
    shop
}

fn step(shop: &mut Shop, id: MessageId, per_day: Option<u32>) -> Mailing {
    quickly(shop, Actor::Node, Action::MailingStep(MailingStep { id, per_day }));
    (*shop.memory.get::<Mailing>(id).unwrap()).clone()
}

fn outbox(shop: &Shop) -> Vec<(&Effect, u128, MailingMail)> {
    let mails = shop.memory.all::<Effect>().filter_map(|effect| match effect.work {
        Work::Mail(Mail::Notice { user, notice: Notice::Mailing(mail) }) => {
            Some((effect, user.get(), mail))
        }
        _ => None,
    });
    mails.collect()
}

/// Reports all queued mailing mails as done, and returns their recipients, sorted. Mails that a
/// newer one has replaced are left out.
fn deliver(shop: &mut Shop) -> Vec<u128> {
    let is_current =
        |mail: &MailingMail| !shop.memory.get::<Mailing>(mail.mailing).unwrap().has_replaced(mail);
    let mails = outbox(shop);
    let mut people: Vec<_> = mails.iter().filter(|it| is_current(&it.2)).map(|it| it.1).collect();
    for id in mails.iter().map(|it| it.0.id).collect::<Vec<_>>() {
        let report = EffectReport { id, attempts: 0, attempt: Attempt::Done };
        quickly(shop, Actor::Node, Action::EffectReport(report));
    }
    people.sort_unstable();
    people
}

pub(crate) fn finish_and_deliver(shop: &mut Shop) -> Vec<u128> {
    finish_mailings(&mut shop.memory);
    deliver(shop)
}

fn set_limit(shop: &mut Shop, limit: u32) {
    let update = no_update(SALE, shop.sale().row.version);
    shop.done(STAFF, Action::SaleUpdate(SaleUpdate { per_customer_limit: Some(limit), ..update }));
}

#[test]
fn a_mailing_is_queued_in_bounded_steps_and_pauses_while_the_outbox_is_full() {
    let mut shop = crowd(100, 1_200);
    let id = MessageId::new(1);
    // Customer 1 has two orders, but must get only one mail.
    quickly(&mut shop, customer(1), order_of(5_000, &[(P, 1)]));
    quickly(&mut shop, STAFF, message(1, P, Audience::All));
    assert_eq!(step(&mut shop, id, None).queued, u64::from(STEP_MAX));
    for _ in 0..30 {
        step(&mut shop, id, None);
    }
    assert_eq!(outbox(&shop).len(), usize::try_from(OUTBOX_MAX).unwrap());
    assert!(step(&mut shop, id, None).is_sending());

    let mut told = deliver(&mut shop);
    told.extend(finish_and_deliver(&mut shop));
    assert_eq!(told, (1..=1_200).collect::<Vec<_>>());
    assert_eq!(step(&mut shop, id, None).queued, 1_200);
    assert_eq!(shop.memory.all::<Recipient>().count(), 0);
}

#[test]
fn a_staff_mailing_goes_to_those_who_were_in_its_audience_when_it_was_created() {
    let mut shop = crowd(3, 6);
    shop.pay(1);
    shop.done(customer(6), leave(6));
    // The unit goes to customer 4.
    shop.cancel(3);
    for (id, to, expected) in [
        (1, Audience::Buyers, vec![1, 2, 4]),
        (2, Audience::Line, vec![5]),
        (3, Audience::All, vec![1, 2, 4, 5]),
    ] {
        shop.done(STAFF, message(id, S, to));
        assert_eq!(finish_and_deliver(&mut shop), expected, "{to:?}");
    }
    shop.done(STAFF, message(4, S, Audience::Line));
    shop.cancel(2);
    shop.done(customer(6), join(16, S, 1));
    assert_eq!(finish_and_deliver(&mut shop), [5], "5 has had a turn since, and 6 came later");
}

#[test]
fn all_mailings_share_one_daily_mail_quota_and_resume_when_it_frees_up() {
    let mut shop = crowd(0, 5);
    shop.done(STAFF, message(1, S, Audience::Line));
    shop.done(STAFF, message(2, S, Audience::Line));
    let queued = |shop: &mut Shop| [1, 2].map(|id| step(shop, MessageId::new(id), Some(7)).queued);
    assert_eq!(queued(&mut shop), [5, 2]);
    shop.now = DAY;
    assert_eq!(queued(&mut shop), [5, 2]);
    shop.now = DAY + 60 * MINUTE;
    assert_eq!(queued(&mut shop), [5, 5]);
}

#[test]
fn changing_the_purchase_limit_again_mid_mailing_restarts_the_mailing_for_all_recipients() {
    let mut shop = crowd(0, 100);
    let id = Content::Terms.notice_id(S);
    set_limit(&mut shop, 2);
    assert!(step(&mut shop, id, None).is_sending());
    set_limit(&mut shop, 3);
    assert_eq!(finish_and_deliver(&mut shop), (1..=100).collect::<Vec<_>>());
    set_limit(&mut shop, 3);
    assert_eq!(finish_and_deliver(&mut shop), [], "the same limit is no news");
}

#[test]
fn raising_a_shipping_fee_again_notifies_buyers_who_were_told_of_its_reduction() {
    let mut shop = crowd(0, 100);
    let set_fee = |shop: &mut Shop, fee| {
        let shipping = vec![ShippingRule { countries: vec![None], fee: won(fee), free_from: None }];
        let if_version = shop.memory.shop().row.version;
        let profile = Profile { shipping, ..Profile::default() };
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version, profile }));
    };
    set_fee(&mut shop, 500);
    assert_eq!(finish_and_deliver(&mut shop).len(), 100);
    set_fee(&mut shop, 100);
    step(&mut shop, Content::Shipping(None).notice_id(S), None);
    assert_eq!(deliver(&mut shop).len(), 64);
    set_fee(&mut shop, 500);
    assert_eq!(finish_and_deliver(&mut shop).len(), 100);
}

#[test]
fn canceling_a_sale_cancels_unshipped_orders_despite_a_full_outbox_and_mails_everyone_once() {
    let mut shop = crowd(200, 600);
    let id = Content::CalledOff(String::new()).notice_id(S);
    for number in 1..=150 {
        quickly(&mut shop, Actor::Node, captured(number, "cap", PRICE));
    }
    let parcel = OrderShip { id: oid(1), tracking_no: None, carrier: None };
    shop.done(STAFF, Action::OrderShip(parcel));
    let mails = |shop: &Shop| {
        shop.memory.all::<Effect>().filter(|it| matches!(it.work, Work::Mail(_))).count()
    };
    let earlier = mails(&shop);
    assert_eq!(shop.code(STAFF, call_off(SALE)), "permission_denied");
    shop.done(ADMIN, call_off(SALE));
    assert_eq!(shop.code(ADMIN, call_off(SALE)), "sale_closed");

    let mut steps = 0;
    while step(&mut shop, id, Some(0)).stage == Stage::Orders {
        steps += 1;
    }
    assert!(steps >= 2, "{steps}");
    shop.tick();
    assert_eq!((shop.units(S), shop.units(P)), ([0, 0, 1], [9_999, 0, 0]));
    assert_eq!(shop.memory.orders().filter(|it| it.status == Status::Canceled).count(), 199);
    let refunded = shop.memory.orders().map(|it| it.payment.refunded_or_pending(0));
    assert_eq!(refunded.sum::<i64>(), 149 * PRICE);
    assert_eq!(mails(&shop), earlier);
    assert_eq!(finish_and_deliver(&mut shop), (1..=600).collect::<Vec<_>>());
}

/// Returns a shop whose order 1 has paid for a unit that is shipped, and for a ticket from the sale.
pub(crate) fn shop_with_parcel_and_ticket(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_product();
    let product = ProductId::new(2);
    let tickets = ProductCreate { no_shipping: true, ..product_of(product, 1) };
    shop.done(STAFF, Action::ProductCreate(tickets));
    shop.done(STAFF, Action::SaleCreate(SaleCreate { product, ..sale_of(SALE, 1) }));
    shop.done(customer(1), order_of(1, &[(P, 1), (S, 1)]));
    shop.pay(1);
    shop
}

pub(crate) fn ship_first_order(shop: &mut Shop) {
    shop.done(STAFF, Action::OrderShip(OrderShip { id: oid(1), tracking_no: None, carrier: None }));
}

/// Returns the units that each line of order 1 still has, and the money that its buyer gets back.
fn units_and_refund(shop: &Shop) -> (Vec<u32>, i64) {
    let order = shop.row(1);
    let units = order.lines.iter().map(|line| order.units_of(line)).collect();
    (units, order.payment.refunded_or_pending(0))
}

#[test]
fn canceling_a_sale_refunds_and_marks_only_its_own_line_of_a_paid_order() {
    for level in [Level::THIRD, Level::NEWEST] {
        let mut shop = shop_with_parcel_and_ticket(level);
        shop.done(ADMIN, call_off(SALE));
        assert_eq!(units_and_refund(&shop), (vec![1, 0], PRICE), "{level:?}");
        let marks: Vec<_> = shop.row(1).lines.iter().map(|it| it.extra.is_called_off).collect();
        assert_eq!(marks, [false, true], "{level:?}");
    }
}

#[test]
fn from_feature_level_4_canceling_a_sale_refunds_a_ticket_even_if_the_orders_parcel_has_shipped() {
    for (level, expected) in [(Level::THIRD, (vec![1, 1], 0)), (Level::FOURTH, (vec![1, 0], PRICE))]
    {
        let mut shop = shop_with_parcel_and_ticket(level);
        ship_first_order(&mut shop);
        shop.done(ADMIN, call_off(SALE));
        assert_eq!(units_and_refund(&shop), expected, "{level:?}");
    }
}

#[test]
fn canceling_a_sale_refunds_a_ticket_even_if_the_orders_parcel_was_refunded_on_its_way() {
    let mut shop = shop_with_parcel_and_ticket(Level::NEWEST);
    ship_first_order(&mut shop);
    let lines = vec![RequestedLine { target: P, quantity: 1 }];
    shop.done(ADMIN, Action::OrderRefund(OrderRefund { lines, ..OrderRefund::whole(oid(1)) }));
    shop.done(STAFF, Action::OrderDeliver(OrderDeliver { id: oid(1) }));
    shop.done(ADMIN, call_off(SALE));
    assert_eq!(units_and_refund(&shop), (vec![0, 0], 2 * PRICE));
}

#[test]
fn canceling_a_sale_does_not_mail_a_buyer_whose_order_had_already_ended() {
    let mut shop = crowd(2, 2);
    shop.cancel(1);
    shop.done(ADMIN, call_off(SALE));
    assert_eq!(finish_and_deliver(&mut shop), [2]);
}

#[test]
fn closing_a_sale_mails_and_counts_everyone_once_even_if_its_waitlist_takes_several_steps_to_end() {
    let mut shop = crowd(0, 600);
    quickly(&mut shop, STAFF, close(SALE));
    assert_eq!(finish_and_deliver(&mut shop), (1..=600).collect::<Vec<_>>());
    assert_eq!(step(&mut shop, Content::Closed.notice_id(S), None).queued, 600);
}

#[test]
fn stopping_a_staff_mailing_queues_no_further_mails() {
    let mut shop = Shop::with_sale(3);
    let id = MessageId::new(1);
    for number in 1..=3 {
        shop.sign_up(number);
        shop.order(number.into(), S, 1);
    }
    shop.done(STAFF, message(1, S, Audience::Buyers));
    let end = |id| Action::MessageStop(MessageStop { id });
    assert_eq!(shop.code(STAFF, end(MessageId::new(2))), "not_found");
    assert_eq!(step(&mut shop, id, Some(1)).queued, 1);
    shop.done(STAFF, end(id));
    finish_mailings(&mut shop.memory);
    let mailing = shop.memory.get::<Mailing>(id).unwrap();
    assert!(
        matches!(mailing.content, Content::Stopped { .. }) && mailing.queued <= 1,
        "{mailing:?}"
    );
}

#[test]
fn draw_entry_confirmations_are_mailed_in_the_background_until_entries_close() {
    let draw = SaleCreate {
        admission: fixture::local_draw(),
        opens_at: Millis::new(MINUTE),
        ..sale_of(SALE, 1)
    };
    let mut shop = shop_of(5, draw);
    let enters = |shop: &mut Shop, id| shop.done(customer(id), enter(id, S, 1, Pass::default()));
    enters(&mut shop, 1);
    assert_eq!(finish_and_deliver(&mut shop), [], "an upgraded cluster has no line mails");
    shop.memory.put(SettingsExtra { line_mails: true, ..SettingsExtra::default() });
    enters(&mut shop, 2);
    enters(&mut shop, 3);
    assert_eq!(outbox(&shop).len(), 0, "an entry queues no mail itself");
    assert_eq!(finish_and_deliver(&mut shop), [2, 3]);
    enters(&mut shop, 4);
    assert_eq!(finish_and_deliver(&mut shop), [4]);
    enters(&mut shop, 5);
    shop.now = MINUTE;
    shop.tick();
    assert_eq!(finish_and_deliver(&mut shop), []);
}

#[test]
fn entrants_who_did_not_win_a_draw_are_mailed_only_after_the_winner_has_paid() {
    let opens_at = Millis::new(MINUTE);
    let draw = SaleCreate { admission: fixture::local_draw(), opens_at, ..sale_of(SALE, 1) };
    let mut shop = shop_of(3, draw);
    for id in 1..=3 {
        shop.done(customer(id), enter(id, S, 1, Pass::default()));
    }
    shop.memory.put(SettingsExtra { line_mails: true, ..SettingsExtra::default() });
    shop.now = MINUTE;
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    let id = Content::NotDrawn { is_served: true }.notice_id(S);
    for _ in 0..3 {
        assert_eq!(step(&mut shop, id, None).queued, 0);
    }

    let (order, winner) = shop.memory.orders().next().map(|it| (it.id, it.customer)).unwrap();
    shop.pay(order.get());
    let others: Vec<_> = (1..=3).filter(|id| *id != winner.get()).collect();
    assert_eq!(finish_and_deliver(&mut shop), others);
}

#[test]
fn waitlisted_buyers_are_mailed_once_when_all_units_are_paid_for() {
    let mut shop = crowd(2, 5);
    shop.memory.put(SettingsExtra { line_mails: true, ..SettingsExtra::default() });
    shop.pay(1);
    assert_eq!(finish_and_deliver(&mut shop), []);
    shop.pay(2);
    assert_eq!(finish_and_deliver(&mut shop), [3, 4, 5]);
    shop.cancel(2);
    shop.done(customer(2), join(12, S, 1));
    let turn = shop.memory.orders().find(|it| it.customer.get() == 3).unwrap().id;
    shop.pay(turn.get());
    assert_eq!(finish_and_deliver(&mut shop), [2]);
}
