//! Which codes and mails are revoked by a new password, a new e-mail address, a block or an
//! erasure.

use firstcome_domain::command::*;
use firstcome_domain::effect::Effect;
use firstcome_domain::email_code::{CodePurpose, TypedCode};
use firstcome_domain::order::Status;
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::{EffectId, Millis, UserId, View as _};

use crate::email_codes::{is_queued, report_sent};
use crate::shop::*;

const ANN: UserId = UserId::new(1);
const BO: UserId = UserId::new(2);
const ERASE_ANN: Action = Action::UserErase(UserErase { id: ANN, if_version: None });

/// Creates a shop in which Ann and Bo have accounts, with the addresses 1 and 2.
fn with_accounts(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_product();
    shop.sign_up(1);
    shop.sign_up(2);
    shop
}

fn ann(shop: &Shop) -> User {
    (*shop.memory.get::<User>(ANN).unwrap()).clone()
}

fn new_password() -> Action {
    let password = Sealed(vec![9; 66]);
    Action::PasswordChange(PasswordChange { password_version: 1, password, session: None })
}

/// Builds a request to change to e-mail address `number`. `mac` identifies both the confirmation
/// code and the mail that carries it.
fn request_address(number: u8, mac: u8) -> Action {
    Action::EmailChangeRequest(EmailChangeRequest {
        password_version: 1,
        email: email(number),
        mac: [mac; 32],
        effect: EffectId::new(mac.into()),
        letter: Sealed(vec![mac; 40]),
    })
}

/// Changes Ann's address to `number`, with mailbox `number`. Mail 99 tells the old address.
fn change_address(shop: &mut Shop, number: u8) {
    shop.done(customer(1), request_address(number, 50));
    let confirm = EmailChangeConfirm {
        if_version: ann(shop).row.version,
        mac: [50; 32],
        email_index: email(number),
        email_key: 1,
        email: Sealed(vec![number; 66]),
        mailbox: [number; 16],
        effect: EffectId::new(99),
        letter: Sealed(vec![0; 40]),
        extra: EmailChangeExtra::default(),
    };
    shop.done(customer(1), Action::EmailChangeConfirm(confirm));
}

/// Returns whether code `mac` is valid for address `number`.
fn is_valid(shop: &Shop, purpose: CodePurpose, number: u8, mac: u8) -> bool {
    TypedCode::of(purpose, email(number), [mac; 32]).is_right(&shop.memory, Millis::new(shop.now))
}

#[test]
fn from_feature_level_7_a_password_change_invalidates_reset_links_and_order_withdrawal_codes() {
    for (level, stays) in [(Level::SIXTH, true), (Level::NEWEST, false)] {
        for purpose in [CodePurpose::PasswordReset, CodePurpose::Withdrawal] {
            let mut shop = with_accounts(level);
            shop.done(Actor::Anyone, send_code(purpose, 1, 5));
            shop.done(customer(1), new_password());
            assert_eq!(is_valid(&shop, purpose, 1, 5), stays, "{purpose:?} at {level:?}");
            assert_eq!(is_queued(&shop, 5), stays, "the mail of {purpose:?} at {level:?}");
        }
    }
}

#[test]
fn blocking_a_buyer_invalidates_their_password_reset_link_but_not_their_order_withdrawal_code() {
    let mut shop = with_accounts(Level::NEWEST);
    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 5));
    shop.done(Actor::Anyone, send_code(CodePurpose::Withdrawal, 1, 6));
    let if_version = ann(&shop).row.version;
    let block = UserManage { id: ANN, if_version, role: None, blocked: Some(true) };
    shop.done(ADMIN, Action::UserManage(block));
    assert!(!is_valid(&shop, CodePurpose::PasswordReset, 1, 5));
    assert!(is_valid(&shop, CodePurpose::Withdrawal, 1, 6));
}

#[test]
fn a_password_change_invalidates_only_that_users_email_change_code() {
    let mut shop = with_accounts(Level::NEWEST);
    shop.done(customer(1), request_address(3, 5));
    report_sent(&mut shop, 5);
    shop.now += MINUTE;
    shop.done(customer(2), request_address(3, 6));
    shop.done(customer(1), new_password());
    assert!(!is_valid(&shop, CodePurpose::EmailChange, 3, 5));
    assert!(is_valid(&shop, CodePurpose::EmailChange, 3, 6));
}

#[test]
fn a_users_seventeenth_email_change_request_invalidates_the_code_of_their_first_request() {
    let mut shop = with_accounts(Level::NEWEST);
    for number in 11..=26 {
        shop.done(customer(1), request_address(number, number));
    }
    assert!(is_valid(&shop, CodePurpose::EmailChange, 11, 11));
    shop.done(customer(1), request_address(27, 27));
    assert!(!is_valid(&shop, CodePurpose::EmailChange, 11, 11));
    assert!(is_valid(&shop, CodePurpose::EmailChange, 12, 12));
}

#[test]
fn repeating_an_email_change_request_while_its_mail_is_queued_keeps_the_code_valid() {
    let mut shop = with_accounts(Level::NEWEST);
    for mac in 1..=20 {
        shop.done(customer(1), request_address(3, mac));
        shop.now += MINUTE;
    }
    assert!(is_queued(&shop, 1));
    assert!(is_valid(&shop, CodePurpose::EmailChange, 3, 1));
}

#[test]
fn changing_the_email_address_moves_the_account_to_the_new_mailbox() {
    let mut shop = with_accounts(Level::NEWEST);
    change_address(&mut shop, 3);
    assert_eq!(ann(&shop).extra.mailbox, Some([3; 16]));
}

#[test]
fn erasing_a_user_deletes_the_unsent_mails_to_their_current_and_former_address() {
    let mut shop = with_accounts(Level::NEWEST);
    change_address(&mut shop, 3);
    shop.done(customer(1), new_password());
    assert_eq!(shop.memory.all::<Effect>().count(), 2, "one notice about each change");
    shop.done(ADMIN, ERASE_ANN);
    assert_eq!(shop.memory.all::<Effect>().count(), 0);
}

#[test]
fn when_orders_expire_during_an_erasure_only_the_other_buyers_are_mailed() {
    let mut shop = with_accounts(Level::NEWEST);
    shop.order(1, P, 1);
    shop.order(2, P, 1);
    shop.now = PAY_WITHIN;
    shop.done(ADMIN, ERASE_ANN);
    assert_eq!(shop.row(1).status, Status::Expired);
    let recipients: Vec<_> = shop.memory.all::<Effect>().filter_map(Effect::recipient).collect();
    assert_eq!(recipients, [BO]);
}
