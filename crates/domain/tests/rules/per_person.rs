//! Tests purchase limits that apply per person rather than per account, and access codes.

use firstcome_domain::command::*;
use firstcome_domain::draw::row::Entrant;
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::kernel::identity::{LimitBy, Pass};
use firstcome_domain::person::row::{PersonCharge, PersonUsage};
use firstcome_domain::restore::RestorePoint;
use firstcome_domain::sale::Admission;
use firstcome_domain::stock::PoolId;
use firstcome_domain::user::User;
use firstcome_domain::{Millis, Refusal, SaleId, UserId, View as _};
use firstcome_testing::fixture;

use crate::draw_reports::block;
use crate::shop::*;

const BY_CLAIM: Option<LimitBy> = Some(LimitBy { mailbox: false, claim: true });
const BY_MAILBOX: Option<LimitBy> = Some(LimitBy { mailbox: true, claim: false });
const CODE: Pass = Pass { access_code: Some([1; 16]), claim: None };

const fn person(byte: u8) -> Pass {
    Pass { access_code: None, claim: Some([byte; 16]) }
}

fn shop_with(opens_at: i64, admission: Admission) -> Shop {
    let mut shop = Shop::empty();
    shop.done(STAFF, Action::ProductCreate(product_of(PRODUCT, 102)));
    let sale = SaleCreate { admission, opens_at: Millis::new(opens_at), ..sale_of(SALE, 100) };
    shop.sell_beside_stock(sale);
    shop
}

#[test]
fn canceling_an_order_frees_the_purchase_limit_of_the_identity_that_it_was_placed_under() {
    let mut shop = shop_with(0, Admission { limit_by: BY_CLAIM, ..Admission::default() });
    shop.done(customer(1), order_with(1, person(1)));
    let refusal = shop.refused(customer(2), order_with(2, person(1)));
    assert_eq!(refusal, Refusal::LimitReached { limit: 1, used: 0 });
    // Customer 1 now orders under another identity. Canceling order 1 must still free the limit of
    // the identity that it was placed under.
    let Action::OrderCreate(order) = order_of(3, &[(P, 1)]) else { panic!("an order") };
    shop.done(customer(1), Action::OrderCreate(OrderCreate { pass: person(2), ..order }));
    shop.cancel(1);
    shop.done(customer(2), order_with(2, person(1)));
}

#[test]
fn a_person_cannot_enter_a_draw_twice_by_erasing_their_account_and_using_another() {
    let mut shop = shop_with(MINUTE, Admission { limit_by: BY_CLAIM, ..fixture::local_draw() });
    for id in 1..=40 {
        shop.done(customer(id.into()), enter(id.into(), S, 1, person(id)));
    }
    shop.done(customer(1), Action::UserErase(UserErase { id: UserId::new(1), if_version: None }));
    assert_eq!(shop.code(customer(50), enter(50, S, 1, person(1))), "limit_reached");
    shop.now = MINUTE;
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    assert_eq!(shop.code(customer(51), order_with(51, person(2))), "limit_reached");
    let kept = |shop: &Shop| {
        let rows = &shop.memory;
        [
            rows.all::<PersonUsage>().count(),
            rows.all::<PersonCharge>().count(),
            rows.all::<Entrant>().count(),
        ]
    };
    assert_eq!(kept(&shop), [40, 39, 40]);
    shop.done(STAFF, close(SALE));
    while shop.tick().0 {}
    assert_eq!(kept(&shop), [0; 3]);
}

#[test]
fn reinstating_an_order_of_a_closed_sale_stores_no_purchase_counts_per_person_again() {
    let mut shop = shop_with(0, Admission { limit_by: BY_CLAIM, ..Admission::default() });
    shop.done(customer(1), order_with(1, person(1)));
    shop.done(STAFF, close(SALE));
    shop.now += PAY_WITHIN;
    while shop.tick().0 {}

    let reinstate = OrderReinstate { expired: oid(1), id: oid(2), extra: SupplyExtra::default() };
    shop.done(STAFF, Action::OrderReinstate(reinstate));
    assert_eq!(shop.memory.all::<PersonUsage>().count(), 0);
    assert_eq!(shop.memory.all::<PersonCharge>().count(), 0);
}

#[test]
fn an_access_code_with_two_uses_lets_exactly_two_buyers_enter_a_draw() {
    let mut shop = shop_with(MINUTE, Admission { needs_code: true, ..fixture::local_draw() });
    let code = AccessCodesAdd { uses: 2, ..fixture::access_code(SALE, 1) };
    shop.done(STAFF, Action::AccessCodesAdd(code));
    let answers = [1, 2, 3].map(|id| shop.code(customer(id), enter(id, S, 1, CODE)));
    assert_eq!(answers, ["done", "done", "access_code_invalid"]);
}

#[test]
fn a_single_use_access_code_stays_taken_from_draw_entry_until_its_order_expires_or_is_canceled() {
    let mut shop = shop_with(MINUTE, Admission { needs_code: true, ..fixture::local_draw() });
    assert_eq!(shop.code(customer(1), enter(1, S, 1, CODE)), "access_code_invalid");
    shop.done(STAFF, Action::AccessCodesAdd(fixture::access_code(SALE, 1)));
    shop.done(customer(1), enter(1, S, 1, CODE));
    assert_eq!(shop.code(customer(2), enter(2, S, 1, CODE)), "access_code_invalid");
    shop.done(customer(1), leave(1));
    assert_eq!(shop.code(customer(2), enter(2, S, 1, CODE)), "access_code_invalid", "reserved");
    shop.done(customer(1), enter(2, S, 1, CODE));
    shop.now = MINUTE;
    shop.done(Actor::Node, Action::DrawThrow(fixture::throw(SALE)));
    assert_eq!(shop.units(S)[1], 1);
    assert_eq!(shop.code(customer(3), order_with(3, CODE)), "access_code_invalid");
    shop.now += DRAW_PAY_WITHIN;
    assert_eq!(shop.code(customer(3), order_with(3, Pass::default())), "access_code_invalid");
    shop.done(customer(3), order_with(3, CODE));
    shop.pay(3);
    assert_eq!(shop.code(customer(4), order_with(4, CODE)), "access_code_invalid");
    shop.cancel(3);
    shop.done(customer(4), order_with(4, CODE));
}

#[test]
fn an_order_cannot_be_reinstated_once_another_buyer_has_used_its_single_use_access_code() {
    let mut shop = shop_with(MINUTE, Admission::default());
    let id = SaleId::new(2);
    let admission = Admission { needs_code: true, ..Admission::default() };
    let sale = SaleCreate { admission, per_customer_limit: 3, waitlist: true, ..sale_of(id, 2) };
    shop.done(STAFF, Action::SaleCreate(sale));
    shop.done(STAFF, Action::AccessCodesAdd(fixture::access_code(id, 1)));
    let pool = PoolId::Sale(id);
    let order = |id| {
        let Action::OrderCreate(plain) = order_of(id, &[(pool, 1)]) else { panic!("an order") };
        Action::OrderCreate(OrderCreate { pass: CODE, ..plain })
    };
    shop.done(customer(1), enter(1, pool, 3, CODE));
    shop.done(customer(1), order(1));
    shop.now += PAY_WITHIN;
    shop.done(customer(2), order(2));
    let again = Action::OrderReinstate(OrderReinstate {
        expired: oid(1),
        id: oid(3),
        extra: SupplyExtra::default(),
    });
    assert_eq!(shop.code(STAFF, again), "access_code_invalid");
}

#[test]
fn a_waitlist_entry_lets_its_buyer_order_only_with_its_own_access_code_and_in_its_own_sale() {
    let admission = Admission { needs_code: true, ..Admission::default() };
    let mut shop = shop_with(0, admission.clone());
    let id = SaleId::new(2);
    let sale = SaleCreate { admission, per_customer_limit: 3, waitlist: true, ..sale_of(id, 2) };
    shop.done(STAFF, Action::SaleCreate(sale));
    shop.done(STAFF, Action::AccessCodesAdd(fixture::access_code(id, 1)));
    let pool = PoolId::Sale(id);
    shop.done(customer(1), enter(1, pool, 3, CODE));

    let unknown = Pass { access_code: Some([9; 16]), claim: None };
    for (pool, pass, expected) in [
        (S, CODE, "access_code_invalid"),
        (pool, unknown, "access_code_invalid"),
        (pool, CODE, "done"),
    ] {
        let Action::OrderCreate(plain) = order_of(1, &[(pool, 1)]) else { panic!("an order") };
        let order = Action::OrderCreate(OrderCreate { pass, ..plain });
        assert_eq!(shop.code(customer(1), order), expected, "{pool:?}, {pass:?}");
    }
}

/// Gives a customer an account. Accounts with the same `mailbox` have different spellings of one
/// e-mail address.
fn sign_up_with_mailbox(shop: &mut Shop, number: u8, mailbox: u8) {
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, number, number));
    shop.done(Actor::Anyone, confirm_code(number, number, number));
    let sign_up = UserSignUp {
        id: UserId::new(number.into()),
        data_key: data_key(1),
        account: account(number),
        proof: [number; 32],
        address: None,
        terms_version: None,
        mailbox: Some([mailbox; 16]),
    };
    shop.done(Actor::Anyone, Action::UserSignUp(sign_up));
}

#[test]
fn accounts_sharing_a_blocked_accounts_mailbox_are_barred_only_from_sales_limited_per_mailbox() {
    for (limit_by, expected) in [(BY_MAILBOX, "limit_reached"), (None, "done")] {
        let mut shop = shop_with(0, Admission { limit_by, ..Admission::default() });
        sign_up_with_mailbox(&mut shop, 1, 7);
        sign_up_with_mailbox(&mut shop, 2, 7);
        sign_up_with_mailbox(&mut shop, 3, 8);
        shop.done(ADMIN, block(&shop.memory, 1, true));
        assert_eq!(shop.code(customer(2), order_of(2, &[(S, 1)])), expected);
        assert_eq!(shop.code(customer(3), order_of(3, &[(S, 1)])), "done");
    }
}

/// Returns a lost order whose buyer's account, with this mailbox, was lost too.
fn lost_with_account(number: u8, mailbox: u8, quantity: u32) -> Action {
    let id = number.into();
    let Action::OrderReenter(lost) = lost_order(id, id, &[(S, quantity)]) else {
        panic!("an order")
    };
    let account =
        LostAccount { data_key: data_key(1), account: account(number), mailbox: [mailbox; 16] };
    Action::OrderReenter(OrderReenter { account: Some(account.into()), ..lost })
}

#[test]
fn an_order_reentered_with_its_account_after_a_restore_must_fit_the_per_mailbox_purchase_limit() {
    let mut shop = Shop::with_product();
    let admission = Admission { limit_by: BY_MAILBOX, ..Admission::default() };
    let sale = SaleCreate { admission, per_customer_limit: 3, ..sale_of(SALE, 10) };
    shop.done(STAFF, Action::SaleCreate(sale));
    sign_up_with_mailbox(&mut shop, 1, 7);
    shop.order(1, S, 2);
    shop.done(Actor::Node, Action::RestorePointSet(RestorePointSet(RestorePoint::default())));

    let refusal = shop.refused(ADMIN, lost_with_account(2, 7, 2));
    assert_eq!(refusal, Refusal::LimitReached { limit: 3, used: 0 });
    shop.done(ADMIN, lost_with_account(2, 7, 1));
    shop.done(ADMIN, lost_with_account(3, 8, 3));
    assert_eq!(shop.units(S), [4, 6, 0]);
}

/// Returns a restored shop whose sale limits purchases per mailbox. An admin has reentered an order of
/// customer 1, whose account with mailbox 7 was lost too.
fn with_recreated_account() -> Shop {
    let mut shop = shop_with(0, Admission { limit_by: BY_MAILBOX, ..Admission::default() });
    shop.done(Actor::Node, Action::RestorePointSet(RestorePointSet(RestorePoint::default())));
    shop.done(ADMIN, lost_with_account(1, 7, 1));
    shop
}

#[test]
fn the_order_of_an_account_recreated_after_a_restore_counts_towards_the_per_mailbox_limit() {
    let mut shop = with_recreated_account();
    assert_eq!(shop.code(ADMIN, lost_with_account(2, 7, 1)), "limit_reached");
}

#[test]
fn an_account_recreated_after_a_restore_has_no_password() {
    let user = with_recreated_account().memory.get::<User>(UserId::new(1)).unwrap();
    assert!(user.account.is_some());
    assert!(!user.has_password());
}
