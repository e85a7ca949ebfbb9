//! Users, e-mail codes, sessions and mails.

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::email_code::{CodePurpose, EmailCode, IssuedCodes};
use firstcome_domain::outcome::{Done, Kind};
use firstcome_domain::session::Session;
use firstcome_domain::shop::Profile;
use firstcome_domain::throttle::{Device, LoginFailures};
use firstcome_domain::user::row::StaffByRole;
use firstcome_domain::user::{Account, User, UserStatus};
use firstcome_domain::value::{SEALED_BYTES_MAX, Sealed};
use firstcome_domain::{
    AddressId, EffectId, Millis, Outcome, Refusal, Revision, SessionId, UserId, View as _,
};

use crate::shop::*;

const SECOND: i64 = 1_000;
const HOUR: i64 = 60 * MINUTE;

fn uid(number: u8) -> UserId {
    UserId::new(number.into())
}

fn sid(number: u8) -> SessionId {
    SessionId::new(number.into())
}

fn sign_up(number: u8, proof: u8) -> Action {
    let account = account(number);
    let proof = [proof; 32];
    Action::UserSignUp(UserSignUp {
        terms_version: None,
        id: uid(number),
        data_key: data_key(number),
        account,
        proof,
        address: None,
        mailbox: None,
    })
}

fn log_in(session: u8, number: u8) -> Action {
    open_session(session, number, 1)
}

fn rotate(session: u8, generation: u32) -> Action {
    Action::SessionRotate(SessionRotate { id: sid(session), generation })
}

fn log_out(session: u8, number: u8) -> Action {
    Action::SessionClose(SessionClose { id: sid(session), user: uid(number) })
}

fn manage(number: u8, if_version: u64, role: Option<Role>, blocked: Option<bool>) -> Action {
    Action::UserManage(UserManage { id: uid(number), if_version, role, blocked })
}

fn new_password(version: u32, session: Option<u8>) -> Action {
    Action::PasswordChange(PasswordChange {
        password_version: version,
        password: Sealed(vec![9; 66]),
        session: session.map(sid),
    })
}

fn reset(number: u8, secret: u8) -> Action {
    let password = Sealed(vec![8; 66]);
    Action::PasswordReset(PasswordReset {
        user: uid(number),
        secret: [secret; 32],
        password,
        extra: PasswordResetExtra::default(),
    })
}

/// The user who logged in with this session.
fn in_session(session: u8, number: u8) -> Actor {
    Actor::Session { user: uid(number), session: sid(session), role: Role::Admin }
}

/// A shop with user 1, who has an account, and their session 1.
fn with_user() -> Shop {
    with_user_at(Level::NEWEST)
}

fn with_user_at(level: Level) -> Shop {
    let mut shop = Shop::at(level).and_product();
    join(&mut shop, 1);
    shop.done(Actor::Anyone, log_in(1, 1));
    shop
}

/// Reports that the mail that `send_code` queued for this MAC was sent.
fn sent(shop: &mut Shop, mac: u8) {
    let id = EffectId::new(mac.into());
    let attempt = Attempt::Sent(Millis::new(shop.now));
    shop.done(Actor::Node, Action::EffectReport(EffectReport { id, attempts: 0, attempt }));
}

fn join(shop: &mut Shop, number: u8) {
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, number, number));
    shop.done(Actor::Anyone, confirm_code(number, number, number));
    shop.done(Actor::Anyone, sign_up(number, number));
}

fn user(shop: &Shop, number: u8) -> User {
    (*shop.memory.get::<User>(uid(number)).unwrap()).clone()
}

fn sessions(shop: &Shop) -> Vec<u128> {
    shop.memory.all::<Session>().map(|session| session.id.get()).collect()
}

fn mails(shop: &Shop) -> Vec<Mail> {
    shop.memory
        .all::<Effect>()
        .map(|effect| match &effect.work {
            Work::Mail(mail) => mail.clone(),
            Work::Payment(call) => panic!("nobody paid: {call:?}"),
        })
        .collect()
}

fn generation(done: Done) -> u32 {
    match done {
        Done::Session(session) => session.generation,
        other => panic!("not a session: {other:?}"),
    }
}

#[test]
fn sign_up_is_refused_until_the_email_address_is_verified_with_a_code() {
    let mut shop = Shop::empty();
    assert_eq!(shop.refused(Actor::Anyone, sign_up(1, 0)), Refusal::EmailUnverified);
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    assert_eq!(shop.refused(Actor::Anyone, sign_up(1, 0)), Refusal::EmailUnverified);
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    for (number, proof) in [(1, 7), (2, 6)] {
        let refusal = shop.refused(Actor::Anyone, sign_up(number, proof));
        assert_eq!(refusal, Refusal::EmailUnverified, "{number} {proof}");
    }
    let step = shop.ask(Actor::Anyone, sign_up(1, 6));
    assert_eq!(facts(&step), ["user.signed_up"]);
    let row = user(&shop, 1);
    assert_eq!((row.role, row.status, row.token_epoch), (Role::Customer, UserStatus::Active, 0));
    assert_eq!(row.account, Some(account(1)));
    assert_eq!(shop.refused(Actor::Anyone, sign_up(1, 6)), Refusal::EmailUnverified, "used");
}

#[test]
fn an_email_verification_is_valid_for_half_an_hour() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    shop.now = 30 * MINUTE;
    assert_eq!(shop.refused(Actor::Anyone, sign_up(1, 6)), Refusal::EmailUnverified);
    shop.now = 0;
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    shop.now = 30 * MINUTE - 1;
    shop.done(Actor::Anyone, sign_up(1, 6));
}

#[test]
fn an_email_code_expires_when_used_or_after_ten_minutes_or_after_five_wrong_tries() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    sent(&mut shop, 5);
    shop.now = 10 * MINUTE - 1;
    for _ in 0..4 {
        assert_eq!(shop.refused(Actor::Anyone, confirm_code(1, 4, 6)), Refusal::CodeInvalid);
    }
    let mut in_time = Shop { memory: shop.memory.clone(), now: shop.now };
    in_time.done(Actor::Anyone, confirm_code(1, 5, 6));
    assert_eq!(in_time.refused(Actor::Anyone, confirm_code(1, 5, 7)), Refusal::CodeInvalid, "used");
    let mut late = Shop { memory: shop.memory.clone(), now: 10 * MINUTE };
    assert_eq!(late.refused(Actor::Anyone, confirm_code(1, 5, 6)), Refusal::CodeInvalid, "over");
    assert_eq!(shop.refused(Actor::Anyone, confirm_code(1, 4, 6)), Refusal::CodeInvalid);
    assert_eq!(
        shop.refused(Actor::Anyone, confirm_code(1, 5, 6)),
        Refusal::CodeInvalid,
        "five tries"
    );
    assert_eq!(
        shop.refused(Actor::Anyone, confirm_code(2, 5, 6)),
        Refusal::CodeInvalid,
        "not sent"
    );
    // A new code resets the count of attempts, and the previous code stays invalid.
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 6));
    assert_eq!(shop.refused(Actor::Anyone, confirm_code(1, 5, 6)), Refusal::CodeInvalid);
    shop.done(Actor::Anyone, confirm_code(1, 6, 6));
}

#[test]
fn an_address_gets_at_most_one_email_code_a_minute_and_five_an_hour() {
    let mut shop = Shop::empty();
    for mac in 1..=5 {
        shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, mac));
        sent(&mut shop, mac);
        let until = Millis::new(shop.now + MINUTE);
        shop.now += MINUTE - 1;
        let refusal = shop.refused(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 9));
        assert_eq!(refusal, Refusal::CodeTooSoon { until });
        shop.now += 1;
    }
    let until = Millis::new(HOUR);
    let refusal = shop.refused(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 9));
    assert_eq!(refusal, Refusal::CodeTooMany { until });
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 2, 8));
    shop.now = HOUR;
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 9));
    // Confirming a code does not reset the rate limit.
    shop.done(Actor::Anyone, confirm_code(1, 9, 1));
    let until = Millis::new(HOUR + MINUTE);
    let refusal = shop.refused(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 9));
    assert_eq!(refusal, Refusal::CodeTooSoon { until });
}

#[test]
fn sign_up_with_a_registered_address_mails_its_owner_and_reveals_nothing_to_the_caller() {
    let mut shop = with_user();
    shop.now = HOUR;
    let known = shop.ask(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5)).outcome;
    let unknown = shop.ask(Actor::Anyone, send_code(CodePurpose::SignUp, 2, 6)).outcome;
    assert_eq!(known, unknown);
    let notice = Mail::Notice { user: uid(1), notice: Notice::AlreadyRegistered };
    assert!(mails(&shop).contains(&notice));
    let sealed = |mac: u8| Sealed(vec![mac; 40]);
    let letters = mails(&shop).into_iter().filter_map(|mail| match mail {
        Mail::Letter { sealed, .. } => Some(sealed),
        Mail::Notice { .. } => None,
    });
    assert_eq!(letters.collect::<Vec<_>>(), [sealed(6)], "no code for a known address");
    assert_eq!(shop.refused(Actor::Anyone, confirm_code(1, 5, 5)), Refusal::CodeInvalid);
}

#[test]
fn sign_up_is_refused_if_the_email_address_already_has_an_account() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    shop.done(
        ADMIN,
        Action::AdminBootstrap(AdminBootstrap {
            id: uid(9),
            data_key: data_key(9),
            account: account(1),
            mailbox: None,
        }),
    );
    assert_eq!(shop.refused(Actor::Anyone, sign_up(1, 6)), Refusal::EmailTaken);
    // Two addresses whose hashes share their first half are still different.
    let mut other = account(1);
    other.email_index.0[31] = 77;
    shop.done(Actor::Anyone, {
        let Action::EmailCodeRequest(ask) = send_code(CodePurpose::SignUp, 1, 7) else {
            unreachable!()
        };
        Action::EmailCodeRequest(EmailCodeRequest { email: other.email_index, ..ask })
    });
    let Action::EmailCodeConfirm(ask) = confirm_code(1, 7, 8) else { unreachable!() };
    let ask = EmailCodeConfirm { email: other.email_index, ..ask };
    shop.done(Actor::Anyone, Action::EmailCodeConfirm(ask));
    let ask = UserSignUp {
        terms_version: None,
        id: uid(2),
        data_key: data_key(2),
        account: other,
        proof: [8; 32],
        address: None,
        mailbox: None,
    };
    shop.done(Actor::Anyone, Action::UserSignUp(ask));
    assert_eq!(shop.memory.all::<User>().count(), 2);
}

#[test]
fn an_address_given_at_sign_up_becomes_the_default_address() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    let sign_up = |bytes: usize| {
        let address =
            AddressAdd { id: AddressId::new(3), body: Sealed(vec![7; bytes]), country: None };
        let account = account(1);
        let address = Some(address);
        Action::UserSignUp(UserSignUp {
            terms_version: None,
            id: uid(1),
            data_key: data_key(1),
            account,
            proof: [6; 32],
            address,
            mailbox: None,
        })
    };
    let refusal = shop.refused(Actor::Anyone, sign_up(SEALED_BYTES_MAX + 1));
    assert!(matches!(refusal, Refusal::InvalidField { .. }), "{refusal:?}");
    shop.done(Actor::Anyone, sign_up(40));
    let addresses = shop.memory.all::<firstcome_domain::address::Address>();
    assert_eq!(
        addresses.map(|row| (row.customer, row.is_default)).collect::<Vec<_>>(),
        [(uid(1), true)]
    );
}

#[test]
fn a_sign_up_retried_with_its_idempotency_key_returns_the_same_account() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    let early = shop.ask_with_key(Actor::Anyone, key(1, 1), sign_up(1, 6));
    assert_eq!(early.outcome, Outcome::Refused(Refusal::EmailUnverified));
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    let first = shop.ask_with_key(Actor::Anyone, key(1, 1), sign_up(1, 6));
    assert!(!first.replayed, "a refusal that may change is not remembered");
    let again = shop.ask_with_key(Actor::Anyone, key(1, 1), sign_up(1, 6));
    assert!(again.replayed && again.outcome == first.outcome);
}

#[test]
fn a_role_change_applies_to_the_users_existing_session_at_once() {
    let mut shop = with_user();
    let create = || Action::ProductCreate(product_of(firstcome_domain::ProductId::new(2), 1));
    assert_eq!(shop.refused(in_session(1, 1), create()), Refusal::PermissionDenied);
    shop.done(ADMIN, manage(1, 1, Some(Role::Operator), None));
    shop.done(in_session(1, 1), create());
    // On a route for customers, staff act as customers.
    let as_customer = Actor::Session { user: uid(1), session: sid(1), role: Role::Customer };
    shop.done(customer(7), order_of(1, &[(P, 1)]));
    let cancel = || Action::OrderCancel(OrderCancel { id: oid(1) });
    assert_eq!(shop.refused(as_customer, cancel()), Refusal::NotFound(Kind::Order));
    shop.done(in_session(1, 1), cancel());
}

#[test]
fn a_session_authenticates_only_its_own_user_and_expires_after_seven_idle_days() {
    let mut shop = with_user();
    let order = |id| order_of(id, &[(P, 1)]);
    shop.done(in_session(1, 1), order(1));
    assert_eq!(shop.row(1).customer, uid(1));
    assert_eq!(shop.refused(in_session(2, 1), order(2)), Refusal::SessionClosed, "none");
    assert_eq!(shop.refused(in_session(1, 2), order(2)), Refusal::SessionClosed, "another's");
    shop.now = 7 * DAY - 1;
    shop.done(in_session(1, 1), order(2));
    shop.now = 7 * DAY;
    assert_eq!(shop.refused(in_session(1, 1), order(3)), Refusal::SessionClosed, "idle");
    assert_eq!(shop.refused(Actor::Anyone, rotate(1, 0)), Refusal::SessionClosed);
}

#[test]
fn a_session_ends_after_thirty_days_even_if_it_is_refreshed_regularly() {
    let mut shop = with_user();
    for (generation, day) in [6, 12, 18, 24].into_iter().enumerate() {
        shop.now = day * DAY;
        shop.done(Actor::Anyone, rotate(1, u32::try_from(generation).unwrap()));
    }
    shop.now = 30 * DAY;
    assert_eq!(shop.refused(Actor::Anyone, rotate(1, 4)), Refusal::SessionClosed);
}

#[test]
fn by_default_a_refresh_token_lasts_seven_idle_days_and_thirty_days_in_total() {
    let settings = firstcome_domain::settings::Settings::default();
    assert_eq!(settings.refresh_idle_ms, 7 * DAY);
    assert_eq!(settings.refresh_absolute_ms, 30 * DAY);
    assert_eq!(settings.access_token_ms, 10 * MINUTE);
}

#[test]
fn concurrent_refreshes_with_one_token_get_the_same_new_token() {
    let mut shop = with_user();
    shop.now = MINUTE;
    assert_eq!(generation(shop.done(Actor::Anyone, rotate(1, 0))), 1);
    shop.now = MINUTE + 30 * SECOND - 1;
    let step = shop.ask(Actor::Anyone, rotate(1, 0));
    assert!(matches!(&step.outcome, Outcome::Done(Done::Session(row)) if row.generation == 1));
    assert_eq!(step.changes.len(), 0, "the session is as it was");
    assert_eq!(generation(shop.done(Actor::Anyone, rotate(1, 1))), 2);
}

#[test]
fn a_token_refresh_can_be_retried_for_five_minutes_unless_the_new_token_was_used() {
    let mut shop = with_user();
    shop.done(Actor::Anyone, rotate(1, 0));
    for now in [45 * SECOND, 5 * MINUTE - 1] {
        shop.now = now;
        assert_eq!(generation(shop.done(Actor::Anyone, rotate(1, 0))), 1);
    }
    let mut used = Shop { memory: shop.memory.clone(), now: shop.now };
    used.done(Actor::Anyone, rotate(1, 1));
    assert_eq!(used.refused(Actor::Anyone, rotate(1, 0)), Refusal::SessionReuse);
    shop.now = 5 * MINUTE;
    assert_eq!(shop.refused(Actor::Anyone, rotate(1, 0)), Refusal::SessionReuse, "not extended");
}

/// Builds a request to change the account's e-mail to address `number`, with code `mac`.
fn ask_to_move(number: u8, mac: u8, password_version: u32) -> Action {
    let effect = EffectId::new(mac.into());
    let letter = Sealed(vec![mac; 40]);
    let email = email(number);
    let mac = [mac; 32];
    Action::EmailChangeRequest(EmailChangeRequest { password_version, email, mac, effect, letter })
}

fn move_to(number: u8, mac: u8, if_version: u64) -> Action {
    Action::EmailChangeConfirm(EmailChangeConfirm {
        if_version,
        mac: [mac; 32],
        email_index: email(number),
        email_key: 1,
        email: Sealed(vec![number; 66]),
        effect: EffectId::new(1_000),
        letter: Sealed(vec![0; 40]),
        mailbox: [9; 16],
        extra: EmailChangeExtra::default(),
    })
}

#[test]
fn requesting_an_email_change_code_requires_the_current_password() {
    let mut shop = with_user();
    let me = in_session(1, 1);
    assert_eq!(shop.refused(me, ask_to_move(2, 5, 2)), Refusal::LoginRefused);
    assert_eq!(
        shop.code(Actor::Anyone, send_code(CodePurpose::EmailChange, 2, 5)),
        "invalid_field"
    );
    for _ in 0..6 {
        shop.done(
            Actor::Anyone,
            Action::LoginFail(LoginFail { email: email(1), device: Device::Known }),
        );
    }
    assert_eq!(shop.code(me, ask_to_move(2, 5, 1)), "login_throttled");
    assert_eq!(shop.refused(me, move_to(2, 5, 1)), Refusal::CodeInvalid, "none was sent");
}

#[test]
fn changing_the_email_address_stores_the_new_address_and_the_key_that_hashed_it() {
    let mut shop = with_user();
    let me = in_session(1, 1);
    shop.done(me, ask_to_move(3, 5, 1));
    let Action::EmailChangeConfirm(confirm) = move_to(3, 5, 1) else { panic!("a confirmation") };
    shop.done(me, Action::EmailChangeConfirm(EmailChangeConfirm { email_key: 2, ..confirm }));
    let moved =
        Account { email_index: email(3), email_key: 2, email: Sealed(vec![3; 66]), ..account(1) };
    assert_eq!(user(&shop, 1).account, Some(moved));
}

#[test]
fn changing_the_email_address_invalidates_codes_sent_to_the_old_and_the_new_address() {
    let mut shop = with_user();
    let me = in_session(1, 1);
    // A former owner of the new address has a reset link, and somebody has verified it for a
    // sign-up.
    join(&mut shop, 2);
    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 2, 6));
    shop.done(ADMIN, Action::UserErase(UserErase { id: uid(2), if_version: None }));
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 2, 7));
    shop.done(Actor::Anyone, confirm_code(2, 7, 7));
    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 8));
    shop.done(me, ask_to_move(2, 5, 1));
    assert_eq!(shop.refused(me, move_to(2, 5, 9)), Refusal::VersionMismatch { current: 1 });
    assert_eq!(facts(&shop.ask(me, move_to(2, 5, 1))), ["session.closed", "user.updated"]);
    let moved = Account { email_index: email(2), email: Sealed(vec![2; 66]), ..account(1) };
    assert_eq!(user(&shop, 1).account, Some(moved));
    assert_eq!(shop.memory.all::<EmailCode>().count(), 0);
    assert_eq!(shop.memory.all::<IssuedCodes>().count(), 0);
    for secret in [6, 8] {
        assert_eq!(shop.refused(Actor::Anyone, reset(1, secret)), Refusal::CodeInvalid);
    }
    let notice = Mail::Letter { sealed: Sealed(vec![0; 40]), expires_at: Millis::new(DAY) };
    assert!(mails(&shop).contains(&notice));
}

#[test]
fn from_feature_level_2_a_user_who_is_owed_a_refund_cannot_be_erased() {
    for (mut shop, code) in [(with_user_at(Level::FIRST), "done"), (with_user(), "orders_open")] {
        shop.done(in_session(1, 1), order_of(1, &[(P, 1)]));
        shop.pay(1);
        shop.cancel(1);
        let erase = Action::UserErase(UserErase { id: uid(1), if_version: None });
        assert_eq!(shop.code(in_session(1, 1), erase), code);
    }
}

#[test]
fn reusing_an_old_refresh_token_closes_the_session() {
    for (generation, after) in [(0, 5 * MINUTE), (7, 0), (u32::MAX, 0)] {
        let mut shop = with_user();
        shop.done(Actor::Anyone, rotate(1, 0));
        shop.now = after;
        let step = shop.ask(Actor::Anyone, rotate(1, generation));
        assert_eq!(step.outcome, Outcome::Refused(Refusal::SessionReuse), "{generation}");
        assert_eq!(facts(&step), ["session.reuse_detected"]);
        assert_eq!(sessions(&shop), []);
        let notice = Mail::Notice { user: uid(1), notice: Notice::SessionReuse };
        assert!(mails(&shop).contains(&notice));
        // The session is closed, so even its newest refresh token is refused.
        assert_eq!(shop.refused(Actor::Anyone, rotate(1, 1)), Refusal::SessionClosed);
        let order = order_of(1, &[(P, 1)]);
        assert_eq!(shop.refused(in_session(1, 1), order), Refusal::SessionClosed);
    }
}

#[test]
fn a_logout_ends_only_the_session_of_the_matching_user_and_repeating_it_changes_nothing() {
    let mut shop = with_user();
    shop.done(Actor::Anyone, log_in(2, 1));
    shop.done(Actor::Anyone, log_out(1, 2));
    assert_eq!(sessions(&shop), [1, 2], "not that user's");
    let step = shop.ask(Actor::Anyone, log_out(1, 1));
    assert_eq!(facts(&step), ["session.closed"]);
    let step = shop.ask(Actor::Anyone, log_out(1, 1));
    assert_eq!((step.outcome, step.changes.len()), (Outcome::Done(Done::Accepted), 0));
    assert_eq!(sessions(&shop), [2]);
}

#[test]
fn a_customer_can_end_their_own_sessions_but_not_those_of_other_users() {
    let mut shop = with_user();
    join(&mut shop, 2);
    shop.done(Actor::Anyone, log_in(2, 2));
    let not_found = Refusal::NotFound(Kind::Session);
    assert_eq!(shop.refused(in_session(1, 1), log_out(2, 2)), not_found);
    assert_eq!(shop.refused(in_session(1, 1), log_out(2, 1)), not_found);
    assert_eq!(shop.refused(in_session(1, 1), log_out(3, 1)), not_found);
    shop.done(Actor::Anyone, log_in(3, 1));
    shop.done(in_session(1, 1), log_out(3, 1));
    assert_eq!(sessions(&shop), [1, 2]);
}

#[test]
fn the_eleventh_login_of_a_user_ends_their_oldest_session() {
    let mut shop = with_user();
    for session in 2..=12 {
        shop.done(Actor::Anyone, log_in(session, 1));
    }
    assert_eq!(sessions(&shop), (3..=12).collect::<Vec<_>>());
    assert_eq!(shop.refused(Actor::Anyone, log_in(12, 1)), Refusal::IdInUse);
}

fn wrong_password(number: u8) -> Action {
    Action::LoginFail(LoginFail { email: email(number), device: Device::Unknown })
}

/// Returns the number of failed logins counted for an address.
fn failures(shop: &Shop, number: u8) -> u32 {
    let slot = LoginFailures::slot_of(email(number), Device::Unknown);
    shop.memory.get::<LoginFailures>(slot).map_or(0, |row| row.count)
}

/// Address 1 has an account and address 2 has none. The throttling must not reveal which is which.
#[test]
fn logins_are_throttled_with_a_doubling_delay_from_the_sixth_wrong_password_on() {
    let mut shop = with_user();
    for number in [1, 2] {
        let mut wait = SECOND;
        for count in 1..=20 {
            shop.done(Actor::Anyone, wrong_password(number));
            assert_eq!(failures(&shop, number), count);
            if count <= 5 {
                continue;
            }
            let throttled = Refusal::LoginThrottled { until: Millis::new(shop.now + wait) };
            let step = shop.ask(Actor::Anyone, wrong_password(number));
            assert_eq!(step.outcome, Outcome::Refused(throttled.clone()), "{count}");
            assert_eq!(step.changes.len(), 0, "one that was tried meanwhile does not count");
            if number == 1 {
                let right = shop.refused(Actor::Anyone, log_in(3, 1));
                assert_eq!(right, throttled, "the right one waits, too");
            }
            shop.now += wait;
            wait = (wait * 2).min(15 * MINUTE);
        }
    }
    shop.done(Actor::Anyone, log_in(3, 1));
    assert_eq!((failures(&shop, 1), failures(&shop, 2)), (0, 20), "a right one starts anew");
}

/// Regression test: anybody could lock an account's owner out of a sale by sending wrong passwords.
#[test]
fn wrong_passwords_from_unknown_devices_do_not_throttle_a_known_device() {
    let mut shop = with_user();
    let by_owner = |action| match action {
        Action::SessionOpen(ask) => {
            Action::SessionOpen(SessionOpen { device: Device::Known, ..ask })
        }
        Action::LoginFail(ask) => Action::LoginFail(LoginFail { device: Device::Known, ..ask }),
        other => other,
    };
    for _ in 1..=6 {
        shop.done(Actor::Anyone, wrong_password(1));
    }
    assert_eq!(shop.refused(Actor::Anyone, log_in(2, 1)).code(), "login_throttled");
    shop.done(Actor::Anyone, by_owner(log_in(2, 1)));
    assert_eq!(failures(&shop, 1), 6, "the owner's login gives strangers no new tries");
    // Somebody who stole the known device gets no more attempts than anybody else.
    for _ in 1..=6 {
        shop.done(Actor::Anyone, by_owner(wrong_password(1)));
    }
    for right in [by_owner(log_in(3, 1)), new_password(1, Some(1))] {
        assert_eq!(shop.refused(in_session(1, 1), right).code(), "login_throttled");
    }
}

#[test]
fn the_failed_login_count_resets_a_day_after_the_last_wrong_password() {
    let mut shop = Shop::empty();
    for hour in [0, 23, 46] {
        shop.now = hour * 60 * MINUTE;
        shop.done(Actor::Anyone, wrong_password(1));
    }
    assert_eq!(failures(&shop, 1), 3);
    shop.now += 24 * 60 * MINUTE - 1;
    shop.done(Actor::Node, Action::Tick(Tick));
    assert_eq!(failures(&shop, 1), 3);
    shop.now += 1;
    shop.done(Actor::Node, Action::Tick(Tick));
    assert_eq!(failures(&shop, 1), 0);
}

/// There is a bounded number of rows, so two addresses may share one. Then the owner of one must not
/// be able to clear the failures of the other by logging in.
#[test]
fn a_login_does_not_reset_the_failed_login_count_of_another_email_in_the_same_hash_bucket() {
    let mut shop = with_user();
    let mut other = email(1);
    other.0[31] = 9;
    let device = Device::Unknown;
    assert_eq!(LoginFailures::slot_of(other, device), LoginFailures::slot_of(email(1), device));
    for email in [other, email(1)] {
        shop.done(Actor::Anyone, Action::LoginFail(LoginFail { email, device }));
        shop.done(Actor::Anyone, log_in(2, 1));
        shop.done(Actor::Anyone, log_out(2, 1));
    }
    assert_eq!(failures(&shop, 1), 2);
}

/// Regression test: anybody who knew an address could stop its owner from signing up by requesting
/// another code.
#[test]
fn a_new_code_does_not_invalidate_a_completed_email_verification() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    shop.done(Actor::Anyone, confirm_code(1, 5, 6));
    shop.now = MINUTE;
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 7));
    shop.done(Actor::Anyone, sign_up(1, 6));
}

#[test]
fn a_login_can_store_a_rehashed_password_without_ending_other_sessions() {
    let mut shop = with_user();
    let ask = |session, version, bytes| {
        let rehashed = Some(Sealed(vec![7; bytes]));
        let id = sid(session);
        let user = uid(1);
        Action::SessionOpen(SessionOpen {
            id,
            user,
            password_version: version,
            refresh_key: 1,
            rehashed,
            device: Device::Unknown,
        })
    };
    assert_eq!(shop.refused(Actor::Anyone, ask(2, 2, 90)), Refusal::LoginRefused);
    assert_eq!(user(&shop, 1).account, Some(account(1)));
    let too_long = shop.refused(Actor::Anyone, ask(2, 1, SEALED_BYTES_MAX + 1));
    assert_eq!(too_long.code(), "invalid_field");
    shop.done(Actor::Anyone, ask(2, 1, 90));
    let rehashed = Account { password: Sealed(vec![7; 90]), ..account(1) };
    assert_eq!(user(&shop, 1).account, Some(rehashed));
    assert_eq!(sessions(&shop), [1, 2], "the other sessions go on");
}

#[test]
fn a_login_is_refused_if_the_password_changed_after_it_was_checked() {
    let mut shop = with_user();
    assert_eq!(shop.refused(Actor::Anyone, open_session(2, 1, 2)), Refusal::LoginRefused);
    assert_eq!(
        shop.refused(Actor::Anyone, open_session(2, 2, 1)),
        Refusal::LoginRefused,
        "no such user"
    );
    shop.done(in_session(1, 1), new_password(1, Some(1)));
    assert_eq!(shop.refused(Actor::Anyone, open_session(2, 1, 1)), Refusal::LoginRefused);
    shop.done(Actor::Anyone, open_session(2, 1, 2));
}

#[test]
fn changing_the_password_ends_all_of_the_users_other_sessions() {
    let mut shop = with_user();
    shop.done(Actor::Anyone, log_in(2, 1));
    let refusal = shop.refused(in_session(2, 1), new_password(2, Some(2)));
    assert!(matches!(refusal, Refusal::VersionMismatch { .. }), "{refusal:?}");
    let step = shop.ask(in_session(2, 1), new_password(1, Some(2)));
    assert_eq!(facts(&step), ["session.closed", "user.password_changed"]);
    assert_eq!(sessions(&shop), [2]);
    assert_eq!(user(&shop, 1).account.unwrap().password, Sealed(vec![9; 66]));
    let notice = Mail::Notice { user: uid(1), notice: Notice::PasswordChanged };
    assert!(mails(&shop).contains(&notice));
    let refusal = shop.refused(customer(7), new_password(1, None));
    assert_eq!(refusal, Refusal::NotFound(Kind::User), "a user without an account");
}

#[test]
fn a_password_reset_requires_a_valid_link_and_ends_every_session() {
    let mut shop = with_user();
    assert_eq!(shop.refused(Actor::Anyone, reset(1, 5)), Refusal::CodeInvalid);
    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 5));
    sent(&mut shop, 5);
    assert_eq!(shop.refused(Actor::Anyone, reset(1, 6)), Refusal::CodeInvalid);
    assert_eq!(shop.refused(Actor::Anyone, reset(2, 5)), Refusal::CodeInvalid);
    assert_eq!(
        shop.refused(Actor::Anyone, confirm_code(1, 5, 1)),
        Refusal::CodeInvalid,
        "no sign-up"
    );
    let mut late = Shop { memory: shop.memory.clone(), now: 10 * MINUTE };
    assert_eq!(late.refused(Actor::Anyone, reset(1, 5)), Refusal::CodeInvalid);
    shop.done(Actor::Anyone, reset(1, 5));
    let row = user(&shop, 1);
    assert_eq!((row.token_epoch, sessions(&shop)), (1, vec![]));
    assert_eq!(row.account.unwrap().password_version, 2);
    assert_eq!(shop.refused(Actor::Anyone, reset(1, 5)), Refusal::CodeInvalid, "used");
    shop.done(Actor::Anyone, open_session(2, 1, 2));
    shop.done(in_session(2, 1), order_of(1, &[(P, 1)]));
}

#[test]
fn a_password_reset_request_for_an_unknown_email_address_is_accepted_but_stores_nothing() {
    let mut shop = with_user();
    let step = shop.ask(Actor::Anyone, send_code(CodePurpose::PasswordReset, 2, 5));
    assert_eq!((step.outcome, step.changes.len()), (Outcome::Done(Done::Accepted), 0));
    let known = shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 5));
    assert_eq!(known, Done::Accepted);
}

#[test]
fn blocking_a_user_ends_their_sessions_and_refuses_their_logins_and_orders() {
    let mut shop = with_user();
    let order = || order_of(1, &[(P, 1)]);
    let step = shop.ask(ADMIN, manage(1, 1, None, Some(true)));
    assert_eq!(facts(&step), ["session.closed", "user.blocked"]);
    assert_eq!(shop.refused(in_session(1, 1), order()), Refusal::UserBlocked);
    assert_eq!(shop.refused(customer(1), order()), Refusal::UserBlocked);
    assert_eq!(shop.refused(Actor::Anyone, log_in(2, 1)), Refusal::LoginRefused);
    assert_eq!(shop.refused(Actor::Anyone, rotate(1, 0)), Refusal::SessionClosed);
    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 5));
    assert_eq!(shop.refused(Actor::Anyone, reset(1, 5)), Refusal::CodeInvalid);
    assert_eq!(
        shop.refused(ADMIN, manage(1, 1, None, Some(false))),
        Refusal::VersionMismatch { current: 2 }
    );
    let step = shop.ask(ADMIN, manage(1, 2, None, Some(false)));
    assert_eq!(facts(&step), ["user.unblocked"]);
    assert_eq!(shop.refused(in_session(1, 1), order()), Refusal::SessionClosed);
    shop.done(Actor::Anyone, log_in(2, 1));
    shop.done(in_session(2, 1), order());
}

#[test]
fn a_member_of_staff_can_be_demoted_and_blocked_in_one_step() {
    let mut shop = with_user();
    shop.done(ADMIN, manage(1, 1, Some(Role::Operator), None));
    shop.done(ADMIN, manage(1, 2, Some(Role::Customer), Some(true)));
    let row = user(&shop, 1);
    assert_eq!((row.role, row.status), (Role::Customer, UserStatus::Blocked));
}

#[test]
fn the_staff_list_has_a_user_from_their_promotion_until_their_erasure() {
    let staff = |shop: &Shop| {
        let first = (0, Revision::new(0), uid(0));
        let last = (u8::MAX, Revision::new(u64::MAX), uid(u8::MAX));
        let keys = shop.memory.scan::<StaffByRole>(first, last, 10);
        keys.into_iter().map(|(role, _, id)| (role, id)).collect::<Vec<_>>()
    };
    let mut shop = with_user();
    assert_eq!(staff(&shop), []);
    shop.done(ADMIN, manage(1, 1, Some(Role::Operator), None));
    assert_eq!(staff(&shop), [(Role::Operator.place(), uid(1))]);
    shop.done(ADMIN, Action::UserErase(UserErase { id: uid(1), if_version: None }));
    assert_eq!(staff(&shop), []);
}

#[test]
fn a_user_without_a_stored_record_can_be_blocked() {
    let mut shop = Shop::with_product();
    shop.done(ADMIN, manage(7, 0, None, Some(true)));
    let refusal = shop.refused(customer(7), order_of(1, &[(P, 1)]));
    assert_eq!(refusal, Refusal::UserBlocked);
    let row = user(&shop, 7);
    assert!(row.epoch_at.is_some() && row.account.is_none());
    let refusal = shop.refused(ADMIN, manage(8, 0, Some(Role::Support), None));
    assert!(matches!(refusal, Refusal::InvalidField { .. }), "{refusal:?}: nothing to log in with");
}

#[test]
fn the_last_admin_cannot_be_demoted_or_blocked() {
    let mut shop = Shop::empty();
    let bootstrap = |number| {
        let id = uid(number);
        let account = account(number);
        Action::AdminBootstrap(AdminBootstrap { id, data_key: data_key(9), account, mailbox: None })
    };
    assert_eq!(shop.refused(STAFF, bootstrap(1)), Refusal::PermissionDenied);
    shop.done(ADMIN, bootstrap(1));
    assert_eq!(shop.refused(ADMIN, bootstrap(2)), Refusal::AdminExists);
    for (role, blocked) in [(Some(Role::Operator), None), (None, Some(true))] {
        assert_eq!(shop.refused(ADMIN, manage(1, 1, role, blocked)), Refusal::LastAdmin);
    }
    join(&mut shop, 2);
    shop.done(ADMIN, manage(2, 1, Some(Role::Admin), None));
    shop.done(ADMIN, manage(1, 1, Some(Role::Customer), None));
    assert_eq!(shop.refused(ADMIN, manage(2, 2, None, Some(true))), Refusal::LastAdmin);
    assert_eq!(shop.refused(STAFF, manage(2, 2, None, None)), Refusal::PermissionDenied);
    assert_eq!(shop.code(ADMIN, manage(7, 0, None, None)), "invalid_field", "nothing to do");
}

#[test]
fn an_admin_can_issue_a_session_only_for_a_customer_and_for_at_most_an_hour() {
    let mut shop = with_user();
    let issue = |session, number, life_ms| {
        Action::SessionIssue(SessionIssue { id: sid(session), user: uid(number), life_ms })
    };
    for life_ms in [0, -1, HOUR + 1] {
        let refusal = shop.refused(ADMIN, issue(5, 7, life_ms));
        assert!(matches!(refusal, Refusal::InvalidField { .. }), "{life_ms}: {refusal:?}");
    }
    assert_eq!(shop.refused(STAFF, issue(5, 7, HOUR)), Refusal::PermissionDenied);
    shop.done(ADMIN, issue(5, 7, HOUR));
    shop.done(in_session(5, 7), order_of(1, &[(P, 1)]));
    assert_eq!(shop.refused(Actor::Anyone, rotate(5, 0)), Refusal::SessionClosed, "no renewal");
    let create = Action::ProductCreate(product_of(firstcome_domain::ProductId::new(2), 1));
    assert_eq!(shop.refused(in_session(5, 7), create), Refusal::PermissionDenied);
    shop.done(ADMIN, manage(1, 1, Some(Role::Support), None));
    assert_eq!(shop.code(ADMIN, issue(6, 1, HOUR)), "invalid_field", "staff");
    shop.done(ADMIN, manage(7, 0, None, Some(true)));
    assert_eq!(shop.code(ADMIN, issue(6, 7, HOUR)), "invalid_field", "blocked");
    shop.done(ADMIN, manage(7, 1, None, Some(false)));
    assert_eq!(shop.refused(in_session(5, 7), order_of(2, &[(P, 1)])), Refusal::SessionClosed);
}

/// Regression test: a token that a shop's server held for a customer gained staff rights when the
/// customer was promoted, and stayed valid after they changed their password.
#[test]
fn an_admin_issued_session_never_gains_staff_rights_and_ends_when_the_password_changes() {
    let issue = |session| {
        Action::SessionIssue(SessionIssue { id: sid(session), user: uid(1), life_ms: HOUR })
    };
    let mut shop = with_user();
    shop.done(ADMIN, issue(5));
    shop.done(ADMIN, manage(1, 1, Some(Role::Operator), None));
    let create = |id| Action::ProductCreate(product_of(firstcome_domain::ProductId::new(id), 1));
    assert_eq!(shop.refused(in_session(5, 1), create(2)), Refusal::PermissionDenied);
    shop.done(in_session(1, 1), create(2));
    shop.done(in_session(1, 1), new_password(1, Some(1)));
    assert_eq!(sessions(&shop), [1]);
    shop.done(ADMIN, manage(1, 3, Some(Role::Customer), None));
    shop.done(ADMIN, issue(6));
    shop.done(ADMIN, manage(1, 4, None, Some(true)));
    assert_eq!(sessions(&shop), [], "blocked");
}

#[test]
fn issuing_more_than_100_sessions_for_a_user_ends_the_oldest_one() {
    let mut shop = Shop::with_product();
    for id in 1..=101 {
        let ask = SessionIssue { id: SessionId::new(id), user: uid(7), life_ms: HOUR };
        shop.done(ADMIN, Action::SessionIssue(ask));
    }
    assert_eq!((sessions(&shop).len(), sessions(&shop)[0]), (100, 2));
}

#[test]
fn only_an_admin_can_end_another_users_session() {
    let mut shop = with_user();
    for actor in [STAFF, SUPPORT, customer(7)] {
        assert_eq!(shop.refused(actor, log_out(1, 1)), Refusal::NotFound(Kind::Session));
    }
    assert_eq!(shop.refused(ADMIN, log_out(1, 2)), Refusal::NotFound(Kind::Session), "not theirs");
    shop.done(ADMIN, log_out(1, 1));
    assert_eq!(sessions(&shop), []);
    let entry = shop.memory.all::<AuditEntry>().last().unwrap();
    assert_eq!((entry.action.as_str(), &entry.target), ("SessionClose", &uid(1).to_string()));
}

fn newcomer(number: u8, key: u8, external: Option<u8>) -> NewCustomer {
    let external = external.map(|byte| Sealed(vec![byte; 40]));
    NewCustomer { id: uid(number), data_key: data_key(key), external }
}

#[test]
fn the_first_order_of_an_external_user_stores_their_data_key_and_name() {
    let mut shop = Shop::with_sale(2);
    let ask = |shop: &mut Shop, id, newcomer| {
        let newcomer = Some(Box::new(newcomer));
        let action = order_of(id, &[(P, 1)]);
        shop.propose(&Command {
            actor: customer(7),
            receipt: None,
            newcomer,
            if_version: None,
            action,
        })
    };
    assert_eq!(code(&ask(&mut shop, 1, newcomer(7, 1, Some(2)))), "done");
    let row = user(&shop, 7);
    assert_eq!((row.data_key, row.external), (Some(data_key(1)), Some(Sealed(vec![2; 40]))));
    // Two concurrent requests each bring a new data key. The second changes nothing, and must be
    // encrypted again with the stored key.
    let step = ask(&mut shop, 2, newcomer(7, 3, Some(4)));
    assert_eq!((code(&step), step.changes.len()), ("not_ready", 0));
    assert_eq!(code(&ask(&mut shop, 2, newcomer(7, 1, Some(5)))), "done");
    assert_eq!(user(&shop, 7).external, Some(Sealed(vec![2; 40])), "the name stays");
    // A refused order creates no user, and an external name that arrives later is added.
    let step = ask(&mut shop, 2, newcomer(8, 6, None));
    assert_eq!((code(&step), shop.memory.get::<User>(uid(8))), ("id_in_use", None));
    for (order, external) in [(3, None), (4, Some(7))] {
        ask(&mut shop, order, newcomer(8, 6, external));
        assert_eq!(user(&shop, 8).external.is_some(), external.is_some());
    }
}

#[test]
fn erasing_an_external_user_deletes_their_data_key_and_name() {
    let mut shop = Shop::with_product();
    let newcomer = Some(Box::new(newcomer(7, 1, Some(2))));
    let action = save(1, 3);
    shop.propose(&Command {
        actor: customer(7),
        receipt: None,
        newcomer,
        if_version: None,
        action,
    });
    shop.done(customer(7), Action::UserErase(UserErase { id: uid(7), if_version: None }));
    let row = user(&shop, 7);
    assert_eq!((row.status, row.data_key, row.external), (UserStatus::Erased, None, None));
}

#[test]
fn a_tick_deletes_expired_sessions_and_email_codes() {
    let mut shop = with_user();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 2, 5));
    shop.now = 8 * DAY;
    let over = |shop: &Shop| {
        let now = Millis::new(shop.now);
        firstcome_domain::expiry::is_due(&shop.memory, now)
    };
    assert!(over(&shop));
    shop.tick();
    assert!(!over(&shop));
    assert_eq!(sessions(&shop), []);
    assert_eq!(shop.memory.all::<EmailCode>().count(), 0);
    assert_eq!(shop.memory.all::<IssuedCodes>().count(), 0);
    assert_eq!(shop.memory.all::<User>().count(), 1);
}

#[test]
fn a_mail_is_retried_until_it_is_sent_or_expires() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    let report = |attempts, attempt| {
        Action::EffectReport(EffectReport { id: EffectId::new(5), attempts, attempt })
    };
    let retry = |wait_ms| Attempt::Retry { wait_ms, code: "smtp_timeout".into() };
    let effect = |shop: &Shop| shop.memory.get::<Effect>(EffectId::new(5));
    assert_eq!(
        shop.refused(Actor::Anyone, report(0, Attempt::Done)),
        Refusal::PermissionDenied,
        "only the leader reports"
    );
    for wait_ms in [-1, DAY + 1] {
        let refusal = shop.refused(Actor::Node, report(0, retry(wait_ms)));
        assert!(matches!(refusal, Refusal::InvalidField { .. }), "{wait_ms}: {refusal:?}");
    }
    shop.done(Actor::Node, report(0, retry(SECOND)));
    let row = effect(&shop).unwrap();
    assert_eq!((row.attempts, row.next_at.get(), row.failed), (1, SECOND, false));
    assert_eq!(row.last_code.as_deref(), Some("smtp_timeout"));
    let step = shop.ask(Actor::Node, report(0, Attempt::Done));
    assert_eq!(step.changes.len(), 0, "an attempt that was reported");
    let mut sent = Shop { memory: shop.memory.clone(), now: shop.now };
    sent.done(Actor::Node, report(1, Attempt::Done));
    assert_eq!(effect(&sent), None);
    // A code expires after two hours, so its mail is not retried beyond that.
    shop.done(Actor::Node, report(1, retry(119 * MINUTE)));
    assert!(effect(&shop).unwrap().failed);
    shop.now = 119 * MINUTE;
    shop.tick();
    let row = effect(&shop).unwrap();
    let kept = matches!(&row.work, Work::Mail(Mail::Letter { sealed, .. }) if sealed.0.is_empty());
    assert!(kept, "a letter that nobody sends is not kept");
    shop.now += 7 * DAY;
    shop.tick();
    assert_eq!(effect(&shop), None);
}

#[test]
fn an_undeliverable_verification_mail_keeps_its_body_only_until_the_mail_expires() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    let id = EffectId::new(5);
    let attempt = Attempt::Failed { code: "smtp_refused".into() };
    shop.done(Actor::Node, Action::EffectReport(EffectReport { id, attempts: 0, attempt }));
    let mut has_content_at = |now| {
        shop.now = now;
        shop.tick();
        let row = shop.memory.get::<Effect>(id)?;
        Some(matches!(&row.work, Work::Mail(Mail::Letter { sealed, .. }) if !sealed.0.is_empty()))
    };
    assert_eq!(has_content_at(119 * MINUTE - 1), Some(true));
    assert_eq!(has_content_at(119 * MINUTE), Some(false));
    assert_eq!(has_content_at(7 * DAY + 119 * MINUTE), None);
}

#[test]
fn a_mail_with_a_permanent_smtp_error_is_marked_as_failed_after_one_attempt() {
    let mut shop = with_user();
    shop.done(in_session(1, 1), new_password(1, None));
    let id = shop.memory.all::<Effect>().map(|row| row.id).find(|id| id.get() > 255).unwrap();
    let failed = |code: &str| {
        let attempt = Attempt::Failed { code: code.into() };
        Action::EffectReport(EffectReport { id, attempts: 0, attempt })
    };
    let refusal = shop.refused(Actor::Node, failed(&"x".repeat(65)));
    assert!(matches!(refusal, Refusal::InvalidField { .. }), "{refusal:?}");
    shop.done(Actor::Node, failed("smtp_refused"));
    let row = shop.memory.get::<Effect>(id).unwrap();
    assert_eq!((row.failed, row.attempts), (true, 1));
}

#[test]
fn a_profile_update_is_refused_if_it_is_too_large_or_its_version_is_stale() {
    let mut shop = with_user();
    let update = |if_version, bytes| {
        Action::UserUpdate(UserUpdate {
            if_version,
            profile: Sealed(vec![6; bytes]),
            extra: UserUpdateExtra::default(),
        })
    };
    let refusal = shop.refused(in_session(1, 1), update(1, SEALED_BYTES_MAX + 1));
    assert!(matches!(refusal, Refusal::InvalidField { .. }), "{refusal:?}");
    shop.done(in_session(1, 1), update(1, 30));
    let stale = Refusal::VersionMismatch { current: 2 };
    assert_eq!(shop.refused(in_session(1, 1), update(1, 30)), stale);
    assert_eq!(user(&shop, 1).account.unwrap().profile, Sealed(vec![6; 30]));
    assert_eq!(shop.refused(customer(7), update(0, 30)), Refusal::NotFound(Kind::User));
}

#[test]
fn a_mail_whose_id_is_already_in_the_outbox_is_refused() {
    let mut shop = Shop::empty();
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 5));
    assert_eq!(shop.refused(Actor::Anyone, send_code(CodePurpose::SignUp, 2, 5)), Refusal::IdInUse);
}

#[test]
fn the_order_precheck_does_not_report_sold_out_to_a_blocked_user() {
    let mut shop = Shop::with_sale(1);
    shop.order(1, S, 1);
    let late = Command::new(customer(7), order_of(2, &[(S, 1)]));
    let early = |shop: &Shop| {
        let now = Millis::new(shop.now);
        firstcome_domain::early_refusal(&shop.memory, &late, now, Some(now))
    };
    assert!(matches!(early(&shop), Some(Refusal::SoldOut { .. })));
    shop.done(ADMIN, manage(7, 0, None, Some(true)));
    assert_eq!(early(&shop), None);
}

#[test]
fn erasing_a_user_deletes_their_personal_data_but_keeps_their_order_records() {
    let erase =
        |number: u8, if_version| Action::UserErase(UserErase { id: uid(number), if_version });
    let mut shop = with_user();
    join(&mut shop, 2);
    shop.done(Actor::Anyone, log_in(2, 2));
    shop.done(in_session(1, 1), order_of(1, &[(P, 1)]));
    shop.done(in_session(1, 1), wish(P, 1));
    shop.done(in_session(1, 1), save(1, 3));
    let not_found = Refusal::NotFound(Kind::User);
    assert_eq!(shop.refused(in_session(2, 2), erase(1, None)), not_found, "another's");
    assert_eq!(shop.refused(customer(7), erase(7, None)), not_found, "nothing is kept of them");
    assert_eq!(shop.refused(in_session(1, 1), erase(1, None)), Refusal::OrdersOpen, "unpaid");
    shop.pay(1);
    assert_eq!(shop.refused(in_session(1, 1), erase(1, None)), Refusal::OrdersOpen, "paid");
    shop.cancel(1);
    let refunded = Settlement::Refunded { provider_ref: "cap".into() };
    shop.done(Actor::Node, said(1, refunded));
    let stale = Refusal::VersionMismatch { current: 1 };
    assert_eq!(shop.refused(ADMIN, erase(1, Some(7))), stale);
    let step = shop.ask(in_session(1, 1), erase(1, None));
    assert_eq!(facts(&step), ["session.closed", "user.erased"]);
    let row = user(&shop, 1);
    assert_eq!((row.status, row.account, row.token_epoch), (UserStatus::Erased, None, 1));
    assert_eq!(shop.memory.all::<firstcome_domain::address::Address>().count(), 0);
    assert_eq!(shop.memory.all::<firstcome_domain::wishlist::WishlistItem>().count(), 0);
    assert_eq!(shop.row(1).customer, uid(1));
    assert_eq!(shop.refused(customer(1), erase(1, None)), Refusal::UserBlocked);
    assert_eq!(shop.refused(ADMIN, erase(1, None)), not_found, "twice");
    assert_eq!(shop.refused(ADMIN, manage(1, 2, None, Some(false))), not_found);
    shop.now = HOUR;
    join(&mut shop, 3);
    shop.done(ADMIN, erase(3, None));
    assert_eq!(sessions(&shop), [2]);
}

#[test]
fn erasing_a_user_keeps_the_record_of_which_terms_they_accepted() {
    let mut shop = Shop::empty();
    let mut profile = Profile::default();
    profile.pages.terms = Some("Terms".into());
    shop.done(ADMIN, Action::ShopUpdate(ShopUpdate { if_version: 0, profile }));
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 1, 1));
    shop.done(Actor::Anyone, confirm_code(1, 1, 1));
    let Action::UserSignUp(plain) = sign_up(1, 1) else { panic!("a sign-up") };
    shop.done(Actor::Anyone, Action::UserSignUp(UserSignUp { terms_version: Some(1), ..plain }));

    shop.done(ADMIN, Action::UserErase(UserErase { id: uid(1), if_version: None }));
    assert_eq!(user(&shop, 1).extra.terms_version, Some(1));
}
