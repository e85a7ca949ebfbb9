//! Reminders: who gets a mail and how often, and how long the sessions that booked them last.

use std::collections::BTreeSet;

use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::product::Product;
use firstcome_domain::reminder::request::{NextDropList, NextDropRequest};
use firstcome_domain::reminder::walk::Task;
use firstcome_domain::reminder::{LEAD_MS, MailStatus, ReminderList, SaleReminder};
use firstcome_domain::sale::Admission;
use firstcome_domain::session::Session;
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::{Done, Millis, SaleId, SessionId, UserId, View as _};
use firstcome_testing::fixture;
use proptest::prelude::*;

use crate::mailings::{quickly, shop_of};
use crate::shop::*;

const OPENING: i64 = 10 * DAY;

fn scheduled(admission: Admission) -> SaleCreate {
    SaleCreate { opens_at: Millis::new(OPENING), admission, ..sale_of(SALE, 5) }
}

const fn booking(session: Option<SessionId>) -> Action {
    Action::ReminderBook(ReminderBook { sale: SALE, session })
}

const fn cancellation() -> Action {
    Action::ReminderCancel(ReminderCancel { sale: SALE })
}

/// Books a reminder with the buyer's session of the same number, if they have one.
fn book(shop: &mut Shop, buyer: u128) -> MailStatus {
    match shop.done(customer(buyer), booking(Some(SessionId::new(buyer)))) {
        Done::Reminder(booked) => booked.status,
        other => panic!("{other:?}"),
    }
}

fn list(shop: &Shop) -> ReminderList {
    *shop.memory.get::<ReminderList>(SALE).unwrap()
}

fn move_opening(shop: &mut Shop, to: i64) {
    let update = no_update(SALE, shop.sale().row.version);
    quickly(
        shop,
        STAFF,
        Action::SaleUpdate(SaleUpdate { opens_at: Some(Millis::new(to)), ..update }),
    );
}

/// Runs reminder steps until nothing changes, and empties the outbox. Returns the buyers who were
/// mailed, sorted.
fn work(shop: &mut Shop, per_day: Option<u32>) -> Vec<u128> {
    let mut mailed = Vec::new();
    loop {
        let before = (list(shop), shop.memory.all::<SaleReminder>().count());
        let step = ReminderStep { sale: SALE, opens_at: before.0.opens_at, per_day };
        quickly(shop, Actor::Node, Action::ReminderStep(step));
        let queued = shop.memory.all::<Effect>().filter_map(|effect| match effect.work {
            Work::Mail(Mail::Notice { user, notice: Notice::Reminder { .. } }) => {
                Some((effect.id, user))
            }
            _ => None,
        });
        for (id, user) in queued.collect::<Vec<_>>() {
            mailed.push(user.get());
            let report = EffectReport { id, attempts: 0, attempt: Attempt::Done };
            quickly(shop, Actor::Node, Action::EffectReport(report));
        }
        if before == (list(shop), shop.memory.all::<SaleReminder>().count()) {
            mailed.sort_unstable();
            return mailed;
        }
    }
}

fn session_end(shop: &Shop, number: u128) -> i64 {
    shop.memory.get::<Session>(SessionId::new(number)).unwrap().ends_at().get()
}

#[test]
fn a_buyer_gets_at_most_three_reminders_per_sale_even_after_canceling_and_rebooking() {
    let mut shop = shop_of(1, scheduled(Admission::default()));
    for postponements in 0..3 {
        assert_eq!(book(&mut shop, 1), MailStatus::Scheduled);
        assert_eq!(work(&mut shop, None), [1]);
        shop.done(customer(1), cancellation());
        assert_eq!(book(&mut shop, 1), MailStatus::Sent);
        assert_eq!((work(&mut shop, None), list(&shop).booked), (vec![], 1));
        move_opening(&mut shop, OPENING + (postponements + 1) * DAY);
    }
    assert_eq!(book(&mut shop, 1), MailStatus::LimitReached);
    assert!(work(&mut shop, None).is_empty());
}

#[test]
fn after_a_sale_is_postponed_a_reminder_job_for_the_old_opening_time_sends_no_mail() {
    let mut shop = shop_of(1, scheduled(Admission::default()));
    book(&mut shop, 1);
    move_opening(&mut shop, 2 * OPENING);
    let late = ReminderStep { sale: SALE, opens_at: Millis::new(OPENING), per_day: None };
    shop.done(Actor::Node, Action::ReminderStep(late));
    assert_eq!(book(&mut shop, 1), MailStatus::Scheduled);
}

#[test]
fn reminders_are_sent_in_booking_order_up_to_the_daily_limit_and_the_rest_count_as_missed() {
    let mut shop = shop_of(300, scheduled(Admission::default()));
    for buyer in (1..=300).rev() {
        quickly(&mut shop, customer(buyer), booking(None));
    }
    shop.now = OPENING - LEAD_MS;
    assert_eq!(work(&mut shop, Some(100)), (201..=300).collect::<Vec<_>>());
    shop.now = OPENING;
    assert!(work(&mut shop, None).is_empty());
    let ReminderList { booked, missed, is_finished, .. } = list(&shop);
    assert_eq!((booked, missed, is_finished), (300, 200, true));
    assert_eq!(shop.memory.all::<SaleReminder>().count(), 0);
}

#[test]
fn no_reminder_is_sent_if_the_buyer_has_entered_the_draw_or_the_sale_is_canceled() {
    let mut shop = shop_of(3, scheduled(fixture::local_draw()));
    for buyer in 1..=3 {
        book(&mut shop, buyer);
    }
    for buyer in [1, 2] {
        shop.done(customer(buyer), enter(buyer, S, 1, Pass::default()));
    }
    shop.done(customer(2), leave(2));
    assert_eq!(book(&mut shop, 1), MailStatus::Entered);
    assert_eq!(work(&mut shop, None), [2, 3]);

    move_opening(&mut shop, OPENING + DAY);
    shop.done(ADMIN, call_off(SALE));
    // The reminders stay until their holders have been sent the notice that the sale is off.
    assert!(crate::mailings::finish_and_deliver(&mut shop).contains(&3));
    assert!(work(&mut shop, None).is_empty());
    assert_eq!((list(&shop).missed, shop.memory.all::<SaleReminder>().count()), (0, 0));
    assert_eq!(shop.code(customer(3), booking(None)), "sale_closed");
}

#[test]
fn booked_reminders_are_still_sent_when_staff_open_a_sale_early() {
    let mut shop = shop_of(1, scheduled(Admission::default()));
    book(&mut shop, 1);
    shop.now = DAY;
    move_opening(&mut shop, DAY);
    assert_eq!(work(&mut shop, None), [1]);
    assert_eq!(shop.code(customer(1), booking(None)), "sale_open");
}

#[test]
fn booking_a_reminder_keeps_the_buyer_signed_in_for_the_sale_within_the_maximum_session_age() {
    let mut shop = shop_of(2, scheduled(Admission::default()));
    for number in [1, 2] {
        shop.done(Actor::Anyone, open_session(number, number, 1));
    }
    book(&mut shop, 1);
    // A booking with another user's session id does not extend that session.
    shop.done(customer(1), booking(Some(SessionId::new(2))));
    assert_eq!([1, 2].map(|it| session_end(&shop, it)), [OPENING + DAY, 7 * DAY]);

    shop.now = DAY;
    let renew =
        |generation| Action::SessionRotate(SessionRotate { id: SessionId::new(1), generation });
    shop.done(Actor::Anyone, renew(0));
    assert_eq!(session_end(&shop, 1), OPENING + DAY, "renewing must not shorten it");
    move_opening(&mut shop, 20 * DAY);
    assert_eq!(session_end(&shop, 1), 21 * DAY);
    move_opening(&mut shop, 40 * DAY);
    assert_eq!(session_end(&shop, 1), 30 * DAY);
    shop.done(customer(1), cancellation());
    shop.done(Actor::Anyone, renew(1));
    assert_eq!(session_end(&shop, 1), 8 * DAY);
}

#[test]
fn postponing_a_sale_extends_the_sessions_of_buyers_with_reminders_but_not_those_of_staff() {
    let mut shop = shop_of(250, scheduled(Admission::default()));
    let first = (*shop.memory.get::<User>(UserId::new(1)).unwrap()).clone();
    shop.memory.put(User { role: Role::Operator, ..first });
    for number in 1..=250 {
        quickly(&mut shop, Actor::Anyone, open_session(number, number, 1));
        quickly(&mut shop, customer(number.into()), booking(Some(SessionId::new(number.into()))));
    }
    move_opening(&mut shop, 20 * DAY);
    work(&mut shop, Some(0));
    assert_eq!(session_end(&shop, 1), 7 * DAY);
    assert!((2..=250).all(|it| session_end(&shop, it) == 21 * DAY));
}

#[test]
fn reminders_are_mailed_after_a_sale_opens_only_if_it_was_rescheduled_at_under_an_hours_notice() {
    for (opening, mailed) in [(LEAD_MS - 1, vec![1]), (LEAD_MS, vec![]), (DAY, vec![])] {
        let mut shop = shop_of(1, scheduled(Admission::default()));
        book(&mut shop, 1);
        shop.now = DAY;
        move_opening(&mut shop, DAY + opening);
        shop.now = DAY + opening;
        assert_eq!(work(&mut shop, None), mailed, "{opening} ms ahead");
    }
}

#[test]
fn reminders_are_not_mailed_while_the_product_is_discontinued() {
    let mut shop = shop_of(1, scheduled(Admission::default()));
    book(&mut shop, 1);
    for (discontinued, mailed) in [(true, vec![]), (false, vec![1])] {
        let if_version = shop.memory.get::<Product>(PRODUCT).unwrap().row.version;
        let status = ProductSetStatus { id: PRODUCT, if_version, discontinued };
        shop.done(STAFF, Action::ProductSetStatus(status));
        assert_eq!(work(&mut shop, None), mailed);
    }
}

#[test]
fn mailed_reminders_are_not_deleted_until_their_sale_opens() {
    let tasks = |shop: &Shop| -> Vec<_> {
        let lists = ReminderList::unfinished(&shop.memory);
        lists.iter().map(|list| list.task(&shop.memory, Millis::new(shop.now))).collect()
    };
    let mut shop = shop_of(1, scheduled(Admission::default()));
    book(&mut shop, 1);
    assert_eq!(tasks(&shop), [Some(Task::Mail)]);
    work(&mut shop, None);
    assert_eq!(tasks(&shop), [None]);
    shop.now = OPENING;
    assert_eq!(tasks(&shop), [Some(Task::Delete)]);
    work(&mut shop, None);
    assert_eq!(tasks(&shop), []);
}

#[test]
fn a_reminder_keeps_the_variant_that_its_buyer_chose_last() {
    let mut shop = crate::changed_drop::shop(false);
    let [small, large] = shop.sale().extra.variants[..] else { panic!("two sizes") };
    for (sale, chosen) in
        [(SALE, None), (small, Some(small)), (large, Some(large)), (SALE, Some(large))]
    {
        shop.done(customer(1), Action::ReminderBook(ReminderBook { sale, session: None }));
        let reminder = shop.memory.get::<SaleReminder>((SALE, UserId::new(1))).unwrap();
        assert_eq!(reminder.variant, chosen);
    }
}

#[test]
fn erasing_a_buyer_deletes_their_reminders() {
    let mut shop = shop_of(2, scheduled(Admission::default()));
    book(&mut shop, 1);
    book(&mut shop, 2);
    shop.done(customer(1), Action::UserErase(UserErase { id: UserId::new(1), if_version: None }));
    assert_eq!((list(&shop).booked, shop.memory.all::<SaleReminder>().count()), (1, 1));
    assert_eq!(work(&mut shop, None), [2]);
}

#[test]
fn booking_a_sale_reminder_is_refused_below_feature_level_5() {
    let mut shop = Shop::at(Level::FOURTH).and_product();
    shop.done(STAFF, Action::SaleCreate(scheduled(Admission::default())));
    assert_eq!(shop.code(customer(1), booking(None)), "feature_unavailable");
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(84),
        failure_persistence: None,
        ..ProptestConfig::with_cases(64)
    })]

    #[test]
    fn random_histories_never_remind_a_buyer_twice_for_one_opening_or_miscount_bookings(
        steps in prop::collection::vec((0..5_u8, 1..=4_u128, 0..4_i64), 1..60),
    ) {
        let mut shop = shop_of(4, scheduled(Admission::default()));
        book(&mut shop, 1);
        let mut booked = BTreeSet::from([1]);
        let mut mailed = BTreeSet::new();
        for (kind, buyer, number) in steps {
            match kind {
                0 | 1 => {
                    book(&mut shop, buyer);
                    booked.insert(buyer);
                }
                2 => {
                    let expected = if booked.remove(&buyer) { "done" } else { "not_found" };
                    prop_assert_eq!(shop.code(customer(buyer), cancellation()), expected);
                }
                3 => move_opening(&mut shop, OPENING + number * DAY),
                _ => {
                    let opening = shop.sale().opens_at;
                    for buyer in work(&mut shop, None) {
                        prop_assert!(booked.contains(&buyer) && mailed.insert((buyer, opening)));
                    }
                    for buyer in &booked {
                        let count = mailed.iter().filter(|it| it.0 == *buyer).count();
                        prop_assert!(count == 3 || (count < 3 && mailed.contains(&(*buyer, opening))));
                    }
                    prop_assert_eq!(list(&shop).pending, 0);
                }
            }
            prop_assert_eq!(list(&shop).booked as usize, booked.len());
        }
    }
}

/// Returns a shop whose first sale is over, and in which `buyers` have asked to hear of the next.
pub(crate) fn with_requests(buyers: u32) -> Shop {
    let mut shop = shop_of(buyers, sale_of(SALE, 1));
    quickly(&mut shop, STAFF, close(SALE));
    for buyer in 1..=buyers {
        quickly(
            &mut shop,
            customer(buyer.into()),
            Action::NextDropAsk(NextDropAsk { product: PRODUCT }),
        );
    }
    shop
}

/// Serves requests until that changes nothing. Returns all buyers who have a mail in the outbox, sorted.
pub(crate) fn serve_requests(shop: &mut Shop, per_day: Option<u32>) -> Vec<u128> {
    let progress = |shop: &Shop| {
        let told: Vec<_> = shop.memory.sales().map(|it| it.extra.told_until).collect();
        (shop.memory.get::<NextDropList>(PRODUCT), told)
    };
    loop {
        let before = progress(shop);
        quickly(
            shop,
            Actor::Node,
            Action::NextDropStep(NextDropStep { product: PRODUCT, per_day }),
        );
        if before == progress(shop) {
            break;
        }
    }
    let queued = shop.memory.all::<Effect>().filter_map(|effect| match effect.work {
        Work::Mail(Mail::Notice { user, notice: Notice::NextDrop { .. } }) => Some(user.get()),
        _ => None,
    });
    queued.collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn next_sale_alerts_are_mailed_in_order_up_to_the_daily_limit_and_discarded_at_sell_out() {
    let mut shop = with_requests(5);
    let next = SaleId::new(2);
    quickly(&mut shop, STAFF, Action::SaleCreate(sale_of(next, 1)));
    assert_eq!(serve_requests(&mut shop, Some(3)), [1, 2, 3]);

    // The new sale sells out, and then customer 2 subscribes again. That request must be kept for
    // the following sale.
    quickly(&mut shop, customer(1), order_of(1, &[(PoolId::Sale(next), 1)]));
    quickly(&mut shop, customer(2), Action::NextDropAsk(NextDropAsk { product: PRODUCT }));
    assert_eq!(serve_requests(&mut shop, None), [1, 2, 3]);
    let left: Vec<_> = shop.memory.all::<NextDropRequest>().map(|it| it.customer.get()).collect();
    assert_eq!(left, [2]);
}

#[test]
fn requests_to_hear_of_the_next_sale_become_reminders_even_if_reminder_mailing_has_begun() {
    let mut shop = shop_of(
        300,
        SaleCreate {
            extra: SaleCreateExtra { is_draft: true, ..SaleCreateExtra::default() },
            ..scheduled(Admission::default())
        },
    );
    for buyer in 2..=300 {
        quickly(&mut shop, customer(buyer), Action::NextDropAsk(NextDropAsk { product: PRODUCT }));
    }
    let mut publish = no_update(SALE, shop.sale().row.version);
    publish.extra.is_draft = Some(false);
    quickly(&mut shop, STAFF, Action::SaleUpdate(publish));
    book(&mut shop, 1);
    assert_eq!(work(&mut shop, None), [1]);
    assert!(serve_requests(&mut shop, None).is_empty());
    assert_eq!(work(&mut shop, None), (2..=300).collect::<Vec<_>>());
    assert_eq!(list(&shop).booked, 300);
    shop.now = shop.sale().opens_at.get();
    serve_requests(&mut shop, None);
    assert_eq!(shop.memory.get::<NextDropList>(PRODUCT), None);
}

#[test]
fn a_next_sale_alert_survives_a_sale_that_never_opened_but_is_deleted_when_its_buyer_is_erased() {
    let mut shop = with_requests(2);
    let mistake = SaleCreate { id: SaleId::new(2), ..scheduled(Admission::default()) };
    quickly(&mut shop, STAFF, Action::SaleCreate(mistake));
    quickly(&mut shop, STAFF, close(SaleId::new(2)));
    assert!(serve_requests(&mut shop, None).is_empty());
    shop.done(ADMIN, Action::UserErase(UserErase { id: UserId::new(1), if_version: None }));
    assert_eq!(shop.memory.get::<NextDropList>(PRODUCT).unwrap().requests, 1);
    assert_eq!(shop.memory.all::<NextDropRequest>().count(), 1);
}

#[test]
fn sent_reminders_are_not_requeued_when_more_next_sale_subscriptions_become_reminders() {
    // One step serves 128 requests.
    let mut shop = with_requests(129);
    let next = SaleId::new(2);
    let sale = SaleCreate { id: next, ..scheduled(Admission::default()) };
    quickly(&mut shop, STAFF, Action::SaleCreate(sale));
    let serve = NextDropStep { product: PRODUCT, per_day: None };
    let mail = ReminderStep { sale: next, opens_at: Millis::new(OPENING), per_day: None };
    quickly(&mut shop, Actor::Node, Action::NextDropStep(serve));
    for _ in 0..3 {
        quickly(&mut shop, Actor::Node, Action::ReminderStep(mail));
    }
    quickly(&mut shop, Actor::Node, Action::NextDropStep(serve));
    let list = shop.memory.get::<ReminderList>(next).unwrap();
    assert_eq!((list.booked, list.pending), (129, 1));
}

#[test]
fn a_reminder_cannot_be_booked_for_a_sale_that_is_still_a_draft() {
    let mut sale = scheduled(Admission::default());
    sale.extra.is_draft = true;
    let mut shop = shop_of(1, sale);
    assert_eq!(shop.code(customer(1), booking(None)), "not_found");
}
