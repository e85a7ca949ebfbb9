//! Mails about an order leave in sequence, and describe the order as it was when they were queued.

use firstcome_domain::command::*;
use firstcome_domain::effect::Effect;
use firstcome_domain::effect::row::MailedOrder;
use firstcome_domain::order::Status;
use firstcome_domain::{EffectId, View as _};

use crate::shop::*;

/// Returns a shop in which customer 1 has an account and the unpaid order 1.
fn shop_with_order() -> Shop {
    let mut shop = Shop::with_product();
    shop.sign_up(1);
    shop.order(1, P, 1);
    shop
}

/// Returns the one mail about an order that may be sent now, and the status that it describes.
fn next_mail(shop: &Shop) -> (EffectId, Status) {
    let mails = shop.memory.all::<Effect>().filter(|it| it.order().is_some());
    let ready: Vec<_> = mails.filter(|it| !it.failed && !it.is_behind()).collect();
    let [mail] = ready[..] else { panic!("not one mail: {ready:?}") };
    (mail.id, shop.memory.get::<MailedOrder>(mail.id).unwrap().order.status)
}

/// Reports an attempt to send the next mail, and returns the status that the mail describes.
fn send_next(shop: &mut Shop, attempt: Attempt) -> Status {
    let (id, status) = next_mail(shop);
    shop.done(Actor::Node, Action::EffectReport(EffectReport { id, attempts: 0, attempt }));
    status
}

#[test]
fn a_mail_about_an_order_waits_until_the_previous_one_was_sent_or_has_failed() {
    let mut shop = shop_with_order();
    shop.deliver(1);
    let failure = Attempt::Failed { code: "mail_refused".into() };
    assert_eq!(send_next(&mut shop, Attempt::Done), Status::Paid);
    assert_eq!(send_next(&mut shop, failure), Status::Shipping);
    assert_eq!(send_next(&mut shop, Attempt::Done), Status::Delivered);
    assert_eq!(shop.memory.all::<MailedOrder>().count(), 1, "only the failed mail keeps its copy");
}

#[test]
fn the_mail_about_a_reinstated_order_waits_for_the_mail_about_the_original_orders_expiry() {
    let mut shop = shop_with_order();
    shop.now = PAY_WITHIN;
    shop.tick();
    let reinstate = OrderReinstate { expired: oid(1), id: oid(2), extra: SupplyExtra::default() };
    shop.done(STAFF, Action::OrderReinstate(reinstate));
    assert_eq!(send_next(&mut shop, Attempt::Done), Status::Expired);
    assert_eq!(send_next(&mut shop, Attempt::Done), Status::PaymentPending);
}
