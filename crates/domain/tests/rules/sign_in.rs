//! Sign-in by code: on known and unknown devices, and while the disks are low.

use firstcome_domain::command::*;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::throttle::Device;
use firstcome_domain::value::Sealed;
use firstcome_domain::{EffectId, Millis, SessionId, UserId, adds_rows};

use crate::email_codes::{is_queued, report_sent};
use crate::shop::*;

const fn code_of(number: u8, mac: u8) -> SignInCode {
    SignInCode { mailbox: [number; 16], mac: [mac; 32] }
}

/// Creates a shop that allows sign-in by code, and in which customer 1 has an account.
fn with_code_login() -> Shop {
    let mut shop = Shop::empty();
    let settings = shop.memory.settings();
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    let extra = SettingsExtra { code_login: true, ..SettingsExtra::default() };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    shop.sign_up(1);
    shop
}

/// Builds a request to mail sign-in code `mac` to address `number`. All addresses are aliases of
/// mailbox 1. The mail's id is `mac`.
fn request_code(number: u8, mac: u8, device: Device) -> Action {
    Action::SignInRequest(SignInRequest {
        email: email(number),
        code: code_of(1, mac),
        effect: EffectId::new(mac.into()),
        letter: Sealed(vec![mac; 40]),
        extra: SignInExtra { is_known_device: device == Device::Known },
    })
}

/// Signs customer 1 in with code `mac`, in a new session.
fn sign_in(shop: &mut Shop, mac: u8, device: Device) -> &'static str {
    let action = Action::SignIn(SignIn {
        code: code_of(1, mac),
        session: SessionId::new(shop.memory.last().revision.get().into()),
        refresh_key: 1,
        user: UserId::new(50),
        data_key: data_key(1),
        account: account(1),
        terms_version: None,
        extra: SignInExtra { is_known_device: device == Device::Known },
    });
    shop.code(Actor::Anyone, action)
}

#[test]
fn signing_in_by_email_code_needs_free_disk_space_only_if_it_would_create_an_account() {
    let mut shop = with_code_login();
    for number in [1, 2] {
        let effect = EffectId::new(100 + u128::from(number));
        let letter = Sealed(vec![1; 40]);
        let code = code_of(number, 7);
        let extra = SignInExtra::default();
        let request = SignInRequest { email: email(number), code, effect, letter, extra };
        shop.done(Actor::Anyone, Action::SignInRequest(request));
    }
    let waits = |number, mac| {
        let action = Action::SignIn(SignIn {
            code: code_of(number, mac),
            session: SessionId::new(50),
            refresh_key: 1,
            user: UserId::new(50),
            data_key: data_key(number),
            account: account(number),
            terms_version: None,
            extra: SignInExtra::default(),
        });
        adds_rows(&shop.memory, &Command::new(Actor::Anyone, action), Millis::new(shop.now))
    };
    assert!(waits(2, 7), "it would create an account");
    assert!(!waits(1, 7), "a customer must be able to sign in and pay");
    assert!(!waits(1, 8) && !waits(2, 8), "a wrong code must not show who has an account");
}

#[test]
fn a_sign_in_code_works_once_no_matter_which_device_requests_or_enters_it() {
    let devices = [Device::Unknown, Device::Known];
    for requested_on in devices {
        for entered_on in devices {
            let case = format!("requested on {requested_on:?}, entered on {entered_on:?}");
            let mut shop = with_code_login();
            shop.done(Actor::Anyone, request_code(1, 7, requested_on));
            assert_eq!(sign_in(&mut shop, 7, entered_on), "done", "{case}");
            for device in devices {
                assert_eq!(sign_in(&mut shop, 7, device), "code_invalid", "{case}");
            }
        }
    }
}

#[test]
fn signing_in_by_email_code_cannot_take_the_id_of_an_existing_session_or_user() {
    let mut shop = with_code_login();
    shop.done(Actor::Anyone, open_session(1, 1, 1));
    shop.done(Actor::Anyone, request_code(2, 7, Device::Unknown));
    for (session, user, expected) in [(1, 50, "id_in_use"), (50, 1, "id_in_use"), (50, 50, "done")]
    {
        let action = Action::SignIn(SignIn {
            code: code_of(1, 7),
            session: SessionId::new(session),
            refresh_key: 1,
            user: UserId::new(user),
            data_key: data_key(2),
            account: account(2),
            terms_version: None,
            extra: SignInExtra::default(),
        });
        assert_eq!(shop.code(Actor::Anyone, action), expected, "session {session}, user {user}");
    }
}

#[test]
fn a_known_device_still_gets_a_sign_in_code_after_strangers_use_up_the_hourly_limit() {
    let mut shop = with_code_login();
    for mac in 11..=15 {
        shop.done(Actor::Anyone, request_code(1, mac, Device::Unknown));
        report_sent(&mut shop, mac);
        shop.now += MINUTE;
    }
    shop.refused(Actor::Anyone, request_code(1, 16, Device::Unknown));

    shop.done(Actor::Anyone, request_code(1, 7, Device::Known));
    assert_eq!(sign_in(&mut shop, 7, Device::Unknown), "code_invalid", "no more codes to guess");
    assert_eq!(sign_in(&mut shop, 7, Device::Known), "done");
}

#[test]
fn wrong_guesses_by_strangers_do_not_invalidate_a_sign_in_code_on_a_known_device() {
    let mut shop = with_code_login();
    shop.done(Actor::Anyone, request_code(1, 7, Device::Known));
    for guess in 11..=15 {
        assert_eq!(sign_in(&mut shop, guess, Device::Unknown), "code_invalid");
    }
    assert_eq!(sign_in(&mut shop, 7, Device::Unknown), "code_invalid");
    assert_eq!(sign_in(&mut shop, 7, Device::Known), "done");
}

#[test]
fn two_accounts_with_one_mailbox_have_separate_sign_in_code_limits_on_known_devices() {
    let mut shop = with_code_login();
    shop.sign_up(2);
    shop.done(Actor::Anyone, request_code(1, 7, Device::Known));
    shop.done(Actor::Anyone, request_code(2, 8, Device::Known));
    assert!(is_queued(&shop, 7));
    assert!(is_queued(&shop, 8));
}

#[test]
fn below_feature_level_4_a_new_sign_in_code_replaces_the_previous_one() {
    let mut shop = Shop::at(Level::THIRD);
    shop.memory.put(SettingsExtra { code_login: true, ..SettingsExtra::default() });
    shop.sign_up(1);
    for mac in [7, 8] {
        shop.now += MINUTE;
        shop.done(Actor::Anyone, request_code(1, mac, Device::Unknown));
    }
    assert_eq!(sign_in(&mut shop, 7, Device::Unknown), "code_invalid");
    assert_eq!(sign_in(&mut shop, 8, Device::Unknown), "done");
}

#[test]
fn repeated_requests_for_a_queued_sign_in_code_do_not_use_up_the_limit_of_a_shared_mailbox() {
    let mut shop = with_code_login();
    shop.done(Actor::Anyone, request_code(1, 7, Device::Unknown));
    shop.now += MINUTE;
    shop.done(Actor::Anyone, request_code(2, 8, Device::Unknown));
    // Six requests would exceed the limit of five per hour if they were all counted. Only the first
    // counts, because the request before it was for a different address.
    for mac in 11..=16 {
        shop.now += MINUTE;
        let answer = shop.code(Actor::Anyone, request_code(1, mac, Device::Unknown));
        assert_eq!((answer, is_queued(&shop, mac)), ("done", false), "request {mac}");
    }
}
