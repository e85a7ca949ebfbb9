//! Bank transfers that staff record by hand, and the reminder to send one.

use firstcome_domain::command::*;
use firstcome_domain::effect::row::{AdminNotice, Effect, Mail, Notice, OrderNotice, Work};
use firstcome_domain::order::{Order, Status};
use firstcome_domain::payment::balance::{Transfer, TransferStatus};
use firstcome_domain::payment::reminder::Reminder;
use firstcome_domain::settings::row::Settings;
use firstcome_domain::shop::Profile;
use firstcome_domain::{BuyerText, Millis, OrderId, Refusal, UserId};

use crate::shop::*;

/// Returns a shop in which order 1 awaits a payment of 1,000.
fn unpaid_at(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_product();
    shop.order(1, P, 1);
    shop
}

pub(crate) fn unpaid() -> Shop {
    unpaid_at(Level::NEWEST)
}

/// Returns a shop whose order 1 was paid by bank transfer at feature level 4, when orders had no
/// list of transfers yet. The shop has since been upgraded to level 7.
pub(crate) fn paid_at_level_4(reference: &str) -> Shop {
    let mut shop = unpaid_at(Level::FOURTH);
    shop.done(ADMIN, Action::TransferRecord(settlement(PRICE, Some(reference))));
    for level in 5..=7 {
        shop.done(ADMIN, raise_to(level));
    }
    shop
}

/// A transfer for order 1.
pub(crate) fn transfer(amount: i64, reference: Option<&str>) -> TransferAdd {
    TransferAdd {
        order: oid(1),
        amount,
        received_at: None,
        reference: reference.map(BuyerText::from),
        reinstate_as: None,
        extra: SupplyExtra::default(),
    }
}

/// A transfer for order 1, as the `settlements` route records it.
fn settlement(amount: i64, reference: Option<&str>) -> TransferRecord {
    TransferRecord {
        order: oid(1),
        reference: reference.map(BuyerText::from),
        amount: Some(amount),
        received_at: None,
        accept_difference: false,
        late: false,
    }
}

pub(crate) fn add(shop: &mut Shop, transfer: TransferAdd) -> Order {
    order_in(shop.done(ADMIN, Action::TransferAdd(transfer)))
}

/// Reverses a transfer of order 1.
pub(crate) fn reverse(shop: &mut Shop, number: u32) -> Order {
    let reverse = TransferReverse { order: oid(1), number, amount: None, received_at: None };
    order_in(shop.done(ADMIN, Action::TransferReverse(reverse)))
}

pub(crate) fn wait_until(shop: &mut Shop, now: i64) {
    shop.now = now;
    while shop.tick().0 {}
}

pub(crate) fn capture_names(order: &Order) -> Vec<&str> {
    order.payment.captures.iter().map(|it| it.provider_ref.as_str()).collect()
}

fn minute(number: i64) -> Millis {
    Millis::new(number * MINUTE)
}

fn arrived(amount: i64, at: Millis) -> TransferAdd {
    TransferAdd { received_at: Some(at), ..transfer(amount, None) }
}

fn repeated_reference() -> Refusal {
    Refusal::InvalidField { pointer: "/reference".into(), code: "already_recorded".into() }
}

#[test]
fn an_order_counts_as_paid_from_the_time_when_enough_money_had_arrived() {
    let mut shop = unpaid();
    shop.now = 10 * MINUTE;
    add(&mut shop, arrived(100, minute(7)));
    add(&mut shop, arrived(600, minute(5)));
    // The order is paid as of minute 5, when the transfers of 400 and 600 had both arrived. The
    // order in which staff record the transfers does not matter.
    let order = add(&mut shop, arrived(400, minute(2)));
    assert_eq!(order.paid_at(), Some(minute(5)));
}

#[test]
fn part_payments_move_to_a_reinstated_order_as_one_transfer_with_the_latest_date() {
    let mut shop = unpaid();
    shop.now = 10 * MINUTE;
    add(&mut shop, arrived(300, minute(5)));
    add(&mut shop, arrived(200, minute(2)));
    wait_until(&mut shop, PAY_WITHIN);

    let order = add(&mut shop, TransferAdd { reinstate_as: Some(oid(2)), ..transfer(500, None) });
    assert_eq!((order.id, order.status), (oid(2), Status::Paid));
    let carried_over = Transfer {
        amount: 500,
        received_at: minute(5),
        reference: None,
        status: TransferStatus::CarriedOver,
    };
    assert_eq!(order.payment.extra.balance.unwrap().transfers[0], carried_over);
}

#[test]
fn a_bank_transfer_reinstates_an_expired_order_only_if_all_transfers_together_cover_its_total() {
    let mut shop = unpaid();
    add(&mut shop, transfer(300, None));
    wait_until(&mut shop, PAY_WITHIN);
    let reinstating = |amount| TransferAdd { reinstate_as: Some(oid(2)), ..transfer(amount, None) };

    assert_eq!(shop.code(ADMIN, Action::TransferAdd(reinstating(699))), "amount_differs");
    let order = add(&mut shop, reinstating(750));
    assert_eq!((order.id, order.status, order.payment.owed()), (oid(2), Status::Paid, 50));
}

#[test]
fn a_bank_transfer_with_the_reinstate_option_pays_the_original_order_if_it_has_not_expired() {
    let mut shop = unpaid();
    let order = add(&mut shop, TransferAdd { reinstate_as: Some(oid(2)), ..transfer(PRICE, None) });
    assert_eq!((order.id, order.status), (oid(1), Status::Paid));
    assert_eq!(shop.memory.orders().count(), 1);
}

#[test]
fn an_order_counts_as_canceled_after_reversal_only_if_a_bank_transfer_was_reversed() {
    let mut shop = unpaid();
    add(&mut shop, transfer(PRICE, None));
    reverse(&mut shop, 1);
    let order = order_in(shop.done(ADMIN, Action::OrderCancel(OrderCancel { id: oid(1) })));
    assert!(order.is_canceled_after_reversal());

    let mut shop = unpaid();
    add(&mut shop, transfer(400, None));
    let order = order_in(shop.done(ADMIN, Action::OrderCancel(OrderCancel { id: oid(1) })));
    assert!(!order.is_canceled_after_reversal());
}

#[test]
fn a_bank_reference_can_be_used_again_only_after_its_transfer_is_reversed() {
    let mut shop = unpaid();
    add(&mut shop, transfer(PRICE, Some("first")));
    add(&mut shop, transfer(PRICE, Some("second")));
    let again = Action::TransferAdd(transfer(PRICE, Some("first")));
    assert_eq!(shop.refused(ADMIN, again.clone()), repeated_reference());

    // The second transfer keeps the order paid.
    assert_eq!(reverse(&mut shop, 1).status, Status::Paid);
    assert_eq!(shop.code(ADMIN, again), "done");
}

#[test]
fn a_bank_reference_from_feature_level_4_cannot_be_recorded_again_at_level_5() {
    let mut shop = unpaid_at(Level::FOURTH);
    shop.done(ADMIN, Action::TransferRecord(settlement(PRICE, Some("first"))));
    shop.done(ADMIN, raise_to(5));
    let again = Action::TransferAdd(transfer(PRICE, Some("first")));
    assert_eq!(shop.refused(ADMIN, again), repeated_reference());
}

#[test]
fn a_settlement_for_less_than_the_total_is_refused_unless_staff_accept_the_difference() {
    let mut shop = unpaid();
    let short = settlement(900, None);
    let refusal = shop.refused(ADMIN, Action::TransferRecord(short.clone()));
    assert_eq!(refusal, Refusal::AmountDiffers { total: won(PRICE) });

    let accepted = TransferRecord { accept_difference: true, ..short };
    let order = order_in(shop.done(ADMIN, Action::TransferRecord(accepted)));
    assert_eq!((order.status, order.payment.waived()), (Status::Paid, 100));
}

#[test]
fn an_order_whose_shortfall_was_waived_accepts_a_later_payment_of_exactly_that_shortfall() {
    let mut shop = unpaid();
    add(&mut shop, transfer(900, None));
    shop.done(ADMIN, Action::TransferWaive(TransferWaive { order: oid(1) }));

    let refusal = shop.refused(ADMIN, Action::TransferRecord(settlement(99, None)));
    assert_eq!(refusal, Refusal::OrderNotPayable { status: Status::Paid });
    let payment = order_in(shop.done(ADMIN, Action::TransferRecord(settlement(100, None)))).payment;
    assert_eq!((payment.captured(), payment.waived(), payment.owed()), (PRICE, 0, 0));
}

#[test]
fn at_feature_level_4_an_accepted_underpayment_marks_the_order_paid_as_of_the_transfer_date() {
    let mut shop = unpaid_at(Level::FOURTH);
    shop.now = 10 * MINUTE;
    let short = TransferRecord {
        received_at: Some(minute(2)),
        accept_difference: true,
        ..settlement(900, None)
    };
    let order = order_in(shop.done(ADMIN, Action::TransferRecord(short)));
    assert_eq!(order.status, Status::Paid);
    assert_eq!(order.paid_at(), Some(minute(2)));
    assert_eq!((order.amount_due(), order.payment.owed()), (900, 0));
}

#[test]
fn at_feature_level_4_each_bank_transfer_is_recorded_as_a_capture_with_a_unique_reference() {
    let mut shop = unpaid_at(Level::FOURTH);
    let record = |reference| {
        Action::TransferRecord(TransferRecord { late: true, ..settlement(PRICE, reference) })
    };
    for reference in [Some("first"), None, None] {
        shop.done(ADMIN, record(reference));
    }
    assert_eq!(capture_names(&shop.row(1)), ["first", "outside", "outside 3"]);
    assert_eq!(shop.row(1).payment.owed(), 2 * PRICE);
    assert_eq!(shop.refused(ADMIN, record(Some("first"))), repeated_reference());
}

/// Returns a shop in which the buyer of order 1 has this long to send a transfer.
fn awaiting_transfer(pay_within_ms: i64) -> Shop {
    let mut shop = Shop::with_product();
    let settings = Settings { pay_within_ms, ..shop.memory.settings() };
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    shop.done(ADMIN, Action::SettingsUpdate(update));
    let profile = Profile { payment_instructions: Some("IBAN: DE02".into()), ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    shop.sign_up(1);
    shop.order(1, P, 1);
    shop
}

fn reminder_mails(shop: &Shop) -> usize {
    let notice = Notice::OrderChanged { order: oid(1), change: OrderNotice::Reminder };
    let reminder = Work::Mail(Mail::Notice { user: shop.row(1).customer, notice });
    shop.memory.all::<Effect>().filter(|it| it.work == reminder).count()
}

#[test]
fn a_buyer_who_has_not_sent_the_transfer_gets_one_reminder_halfway_to_the_deadline() {
    let mut shop = awaiting_transfer(6 * DAY);
    for (now, mails) in [(3 * DAY - 1, 0), (3 * DAY, 1), (6 * DAY - 1, 1)] {
        wait_until(&mut shop, now);
        assert_eq!(reminder_mails(&shop), mails, "at {now}");
    }
}

#[test]
fn paying_an_order_removes_its_payment_reminder() {
    let mut shop = awaiting_transfer(4 * DAY);
    assert_eq!(shop.memory.all::<Reminder>().count(), 1);
    add(&mut shop, transfer(PRICE, None));
    assert_eq!(shop.memory.all::<Reminder>().count(), 0);
}

/// Returns a shop that takes bank transfers, and in which customer 1 has an account.
fn taking_transfers() -> Shop {
    let mut shop = Shop::empty();
    let profile = Profile { payment_instructions: Some("IBAN: DE02".into()), ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    shop.sign_up(1);
    shop
}

/// Returns the queued mails about an order.
fn mails_about(shop: &Shop, id: OrderId) -> Vec<Notice> {
    let effects = shop.memory.all::<Effect>().filter(|it| it.order() == Some(id));
    let notices = effects.filter_map(|effect| match effect.work {
        Work::Mail(Mail::Notice { notice, .. }) => Some(notice),
        _ => None,
    });
    notices.collect()
}

#[test]
fn a_new_order_is_mailed_the_bank_details_only_if_it_is_binding_and_has_an_address() {
    let Action::OrderCreate(order) = order_of(1, &[(P, 1)]) else { panic!("an order") };
    let without_address = OrderCreate { address: Some(ShipTo::Later), ..order.clone() };
    let bank_details = Notice::Order { order: oid(1), status: Status::PaymentPending };
    let address_wanted = Notice::OrderChanged { order: oid(1), change: OrderNotice::AddressWanted };
    for (action, expected) in [
        (Action::OrderCreate(order.clone()), vec![bank_details]),
        (Action::OrderCreate(without_address), vec![address_wanted]),
        (Action::OrderReserve(Reserve::new(order, false)), vec![]),
    ] {
        let mut shop = taking_transfers().and_product();
        shop.done(customer(1), action);
        assert_eq!(mails_about(&shop, oid(1)), expected);
    }
}

#[test]
fn the_buyer_of_a_free_order_is_not_asked_for_a_bank_transfer() {
    let mut shop = taking_transfers();
    let gift = ProductCreate { price: won(0), ..product_of(PRODUCT, 1) };
    shop.done(STAFF, Action::ProductCreate(gift));
    assert!(!shop.order(1, P, 1).may_get_transfer(true));
    assert_eq!(mails_about(&shop, oid(1)), [Notice::Order { order: oid(1), status: Status::Paid }]);
}

#[test]
fn a_reinstated_order_gets_no_separate_mail_with_the_bank_details() {
    let mut shop = taking_transfers().and_product();
    shop.order(1, P, 1);
    wait_until(&mut shop, 5 * DAY);
    let reinstate = OrderReinstate { expired: oid(1), id: oid(2), extra: SupplyExtra::default() };
    shop.done(STAFF, Action::OrderReinstate(reinstate));
    let reinstated = Notice::OrderChanged { order: oid(2), change: OrderNotice::Reinstated };
    assert_eq!(mails_about(&shop, oid(2)), [reinstated]);
}

#[test]
fn admins_are_mailed_about_an_edit_of_the_shop_only_if_it_changes_the_payment_instructions() {
    let mut shop = Shop::empty();
    let id = UserId::new(1);
    let admin = AdminBootstrap { id, data_key: data_key(1), account: account(1), mailbox: None };
    shop.done(ADMIN, Action::AdminBootstrap(admin));
    let notice = Notice::Admin(AdminNotice::PaymentInstructionsChanged);
    let warning = Work::Mail(Mail::Notice { user: id, notice });

    let renamed = Profile { name: Some("New".into()), ..Profile::default() };
    let redirected = Profile { payment_instructions: Some("IBAN: DE02".into()), ..renamed.clone() };
    for (if_version, profile, mails) in [(0, renamed, 0), (1, redirected, 1)] {
        shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version, profile }));
        assert_eq!(shop.memory.all::<Effect>().filter(|it| it.work == warning).count(), mails);
    }
}
