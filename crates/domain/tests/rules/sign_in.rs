//! Sign-in by code while the disks are low. The API tests cover the rest.

use firstcome_domain::command::*;
use firstcome_domain::settings::SettingsExtra;
use firstcome_domain::value::Sealed;
use firstcome_domain::{EffectId, Millis, SessionId, UserId, adds_rows};

use crate::shop::*;

const fn code_of(number: u8, mac: u8) -> SignInCode {
    SignInCode { mailbox: [number; 16], mac: [mac; 32] }
}

#[test]
fn signing_in_by_email_code_needs_free_disk_space_only_if_it_would_create_an_account() {
    let mut shop = Shop::empty();
    let settings = shop.memory.settings();
    let update = SettingsUpdate { if_version: settings.row.version, settings };
    let extra = SettingsExtra { code_login: true, ..SettingsExtra::default() };
    shop.done(ADMIN, Action::SettingsExtraUpdate(SettingsExtraUpdate { update, extra }));
    shop.sign_up(1);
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
