//! The free texts that staff write about a buyer, and their removal when the buyer is erased.

use firstcome_domain::command::*;
use firstcome_domain::order::Order;
use firstcome_domain::shop::Profile;
use firstcome_domain::value::Sealed;
use firstcome_domain::{BuyerText, Feature, UserId, WaitlistEntryId};
use firstcome_testing::memory::typed;

use crate::bank_transfers::{add, capture_names, paid_at_level_4, transfer, unpaid};
use crate::shop::*;

const NAME: &str = "Mina Park";

fn mentions(order: &Order, text: &str) -> bool {
    format!("{order:?}").contains(text)
}

/// Returns a shop that offers withdrawal, in which order 1 was paid by card and is being packed.
fn packed() -> Shop {
    let mut shop = Shop::with_product();
    let profile = Profile { withdrawal: true, ..Profile::default() };
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    shop.order(1, P, 1);
    shop.pay(1);
    shop.done(ADMIN, Action::OrdersPack(OrdersPack { ids: vec![oid(1)] }));
    shop
}

fn after(mut shop: Shop, steps: impl IntoIterator<Item = (Actor, Action)>) -> Order {
    for (actor, action) in steps {
        shop.done(actor, action);
    }
    shop.row(1)
}

/// Returns one order for each text field in which staff could write the buyer's name.
fn orders_that_name_the_buyer() -> [(&'static str, Order); 7] {
    let id = oid(1);
    let buyer = customer(1);
    let text = || Some(BuyerText::from(NAME));
    let part_payment = [(ADMIN, Action::TransferAdd(transfer(400, Some(NAME))))];
    let note = [(ADMIN, Action::StaffNoteSet(StaffNoteSet { id, note: text() }))];
    let refund = OrderRefund { amount: Some(100), reason: text(), ..OrderRefund::whole(id) };
    let cancellation = [
        (buyer, Action::CancellationAsk(CancellationAsk { id })),
        (ADMIN, Action::CancellationReject(CancellationReject { id, reason: NAME.into() })),
    ];
    let statement = OrderWithdraw { id, name: Sealed(vec![9; 40]), lines: Vec::new() };
    let verdict = WithdrawalDecide { id, accept: false, reason: text(), shipped: false };
    let withdrawal =
        [(buyer, Action::OrderWithdraw(statement)), (ADMIN, Action::WithdrawalDecide(verdict))];
    let rejected_return = [
        (ADMIN, Action::OrderShip(OrderShip { id, tracking_no: None, carrier: None })),
        (buyer, Action::OrderReturn(OrderReturn { id })),
        (ADMIN, Action::ReturnReject(ReturnReject { id, reason: NAME.into() })),
    ];
    [
        ("transfer", after(unpaid(), part_payment)),
        ("capture", paid_at_level_4(NAME).row(1)),
        ("staff note", after(unpaid(), note)),
        ("refund", after(packed(), [(ADMIN, Action::OrderRefund(refund))])),
        ("cancellation", after(packed(), cancellation)),
        ("withdrawal", after(packed(), withdrawal)),
        ("return", after(packed(), rejected_return)),
    ]
}

#[test]
fn the_check_for_free_text_flags_orders_that_name_the_buyer_but_not_a_plain_paid_order() {
    for (place, order) in orders_that_name_the_buyer() {
        assert!(order.may_have_texts(), "{place}");
    }
    assert!(!packed().row(1).may_have_texts());
}

#[test]
fn replacing_an_orders_free_text_covers_every_field_that_staff_can_write_in() {
    for (place, mut order) in orders_that_name_the_buyer() {
        order.replace_texts(|text| Some(typed(text).to_uppercase().into()));
        assert!(mentions(&order, "MINA PARK"), "{place}");
        assert!(!mentions(&order, NAME), "{place}");
    }
}

#[test]
fn erasing_a_buyer_replaces_the_bank_references_of_their_payments_with_placeholders() {
    for level in [Feature::ErasedReferences.level(), Level::NEWEST] {
        let mut shop = Shop::at(level).and_product();
        shop.sign_up(1);
        shop.order(1, P, 1);
        add(&mut shop, transfer(PRICE, Some("Mina Park, March")));
        add(&mut shop, transfer(PRICE, Some("Mina Park, April")));
        shop.done(ADMIN, Action::OrderCancel(OrderCancel { id: oid(1) }));
        let reason = Sealed(vec![1; 40]);
        let paid_back = PaymentResolve { order: oid(1), resolution: Resolution::Refunded, reason };
        shop.done(ADMIN, Action::PaymentResolve(paid_back));
        assert!(mentions(&shop.row(1), NAME));

        let erase = UserErase { id: UserId::new(1), if_version: None };
        shop.done(customer(1), Action::UserErase(erase));
        let order = shop.row(1);
        assert!(!mentions(&order, NAME), "{order:#?}");
        assert_eq!(capture_names(&order), ["outside", "outside 2"]);
    }
}

#[test]
fn a_staff_note_or_removal_reason_is_attributed_to_the_buyer_of_its_order_or_waitlist_entry() {
    let mut shop = Shop::with_product();
    let sale = SaleCreate { waitlist: true, ..sale_of(SALE, 1) };
    shop.done(STAFF, Action::SaleCreate(sale));
    shop.done(customer(7), order_of(1, &[(S, 1)]));
    shop.done(customer(8), join(1, S, 1));

    let note =
        |id| Action::StaffNoteSet(StaffNoteSet { id: oid(id), note: Some("Call Ann".into()) });
    let removal = |id| {
        let id = WaitlistEntryId::new(id);
        Action::WaitlistRemove(WaitlistRemove { id, reason: "Bo asked for it".into() })
    };
    for (action, buyer) in
        [(note(1), Some(7)), (removal(1), Some(8)), (note(2), None), (removal(2), None)]
    {
        let (subject, _) = action.buyer_text().unwrap();
        assert_eq!(subject.buyer(&shop.memory), buyer.map(UserId::new), "{subject:?}");
    }
}
