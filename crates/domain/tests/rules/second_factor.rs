//! The second factor of staff.

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::cluster::FeatureLevel;
use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::session::Session;
use firstcome_domain::settings::Settings;
use firstcome_domain::throttle::Device;
use firstcome_domain::user::User;
use firstcome_domain::value::{RowStamp, Sealed};
use firstcome_domain::{ApiKeyId, Millis, Refusal, SessionId, UserId, View as _};

use crate::shop::*;

const ANN: UserId = UserId::new(1);
const INVALID: &str = "second_factor_invalid";

/// Returns a shop whose first admin, Ann, is logged in with session 1.
fn with_ann() -> Shop {
    let mut shop = Shop::empty();
    shop.memory.put(FeatureLevel { level: 2, release: "0.2.0".into(), row: RowStamp::default() });
    let ann = AdminBootstrap { id: ANN, data_key: data_key(1), account: account(1), mailbox: None };
    shop.done(ADMIN, Action::AdminBootstrap(ann));
    shop.done(Actor::Anyone, open_session(1, 1, 1));
    shop
}

/// Like `with_ann`, but Ann has a second factor that has used time step 10, and the recovery codes
/// 1 and 2.
fn with_factor() -> Shop {
    let mut shop = with_ann();
    set_up(&mut shop, 1);
    shop
}

fn set_up(shop: &mut Shop, session: u8) {
    shop.done(own(session), begin_setup(ANN));
    shop.done(own(session), confirm(app(shop, 10), session));
}

/// Returns Ann as the actor on the routes for her own account.
fn own(session: u8) -> Actor {
    Actor::Session { user: ANN, session: SessionId::new(session.into()), role: Role::Customer }
}

/// Returns Ann as the actor on the staff routes.
fn at_work(session: u8) -> Actor {
    Actor::Session { user: ANN, session: SessionId::new(session.into()), role: Role::Admin }
}

fn ann(shop: &Shop) -> User {
    (*shop.memory.get::<User>(ANN).unwrap()).clone()
}

fn app(shop: &Shop, step: u64) -> CheckedCode {
    CheckedCode::App { secret: ann(shop).extra.second_factor.unwrap().begun.revision, step }
}

const fn recovery(number: u8) -> CheckedCode {
    CheckedCode::Recovery([number; 32])
}

fn begin_setup(user: UserId) -> Action {
    let secret = Sealed(vec![7; 54]);
    Action::SecondFactorBegin(SecondFactorBegin { user, password_version: 1, secret })
}

fn confirm(code: CheckedCode, session: u8) -> Action {
    let recovery_codes = vec![[1; 32], [2; 32]];
    let session = Some(SessionId::new(session.into()));
    Action::SecondFactorConfirm(SecondFactorConfirm { user: ANN, code, recovery_codes, session })
}

const fn remove(password_version: u32, code: CheckedCode) -> Action {
    Action::SecondFactorRemove(SecondFactorRemove { user: ANN, password_version, code })
}

fn log_in_from(shop: &mut Shop, session: u8, device: Device, code: CheckedCode) -> &'static str {
    let version = ann(shop).account.unwrap().password_version;
    let Action::SessionOpen(open) = open_session(session, 1, version) else { panic!("a login") };
    let open = SessionOpen { device, ..open };
    shop.code(Actor::Anyone, Action::SessionOpenWithCode(SessionOpenWithCode { open, code }))
}

fn log_in(shop: &mut Shop, session: u8, code: CheckedCode) -> &'static str {
    log_in_from(shop, session, Device::Unknown, code)
}

fn require(shop: &mut Shop, actor: Actor, require_second_factor: bool) -> &'static str {
    let now = shop.memory.settings();
    let settings = Settings { require_second_factor, ..now };
    let update = SettingsUpdate { if_version: now.row.version, settings };
    shop.code(actor, Action::SettingsUpdate(update))
}

fn sessions(shop: &Shop) -> Vec<u128> {
    shop.memory.all::<Session>().map(|session| session.id.get()).collect()
}

fn notices(shop: &Shop, notice: Notice) -> usize {
    let mail = Work::Mail(Mail::Notice { user: ANN, notice });
    shop.memory.all::<Effect>().filter(|effect| effect.work == mail).count()
}

fn last_audited(shop: &Shop) -> (UserId, String, String) {
    let entry = shop.memory.all::<AuditEntry>().last().unwrap();
    (entry.actor, entry.action.clone(), entry.target.clone())
}

#[test]
fn an_authenticator_setup_must_be_confirmed_within_30_minutes_with_a_code_from_its_secret() {
    let mut shop = with_ann();
    shop.done(own(1), begin_setup(ANN));
    shop.done(Actor::Anyone, open_session(2, 1, 1));
    let of_the_first = app(&shop, 10);
    shop.done(own(1), begin_setup(ANN));
    assert_eq!(shop.code(own(1), confirm(of_the_first, 1)), INVALID);
    shop.now += 30 * MINUTE;
    assert_eq!(shop.code(own(1), confirm(app(&shop, 10), 1)), "not_found");

    set_up(&mut shop, 1);
    assert_eq!(last_audited(&shop), (ANN, "SecondFactorConfirm".into(), ANN.to_string()));
    assert_eq!(notices(&shop, Notice::SecondFactorChanged), 1);
    assert_eq!(sessions(&shop), [1, 2], "logins stay");
    assert_eq!(shop.code(Actor::Anyone, open_session(3, 1, 1)), "second_factor_required");
    assert_eq!(shop.code(own(1), begin_setup(ANN)), "second_factor_exists");
    assert_eq!(shop.code(ADMIN, begin_setup(ANN)), "not_found", "only one's own");
}

#[test]
fn an_authenticator_or_recovery_code_can_be_used_for_only_one_login() {
    let mut shop = with_factor();
    let [used, next, later] = [10, 11, 12].map(|step| app(&shop, step));
    assert_eq!(log_in(&mut shop, 2, used), INVALID);
    assert_eq!(log_in(&mut shop, 2, later), "done");
    assert_eq!(log_in(&mut shop, 3, later), INVALID);
    assert_eq!(log_in(&mut shop, 3, next), INVALID, "an earlier one");
    assert_eq!(log_in(&mut shop, 3, recovery(1)), "done");
    assert_eq!(log_in(&mut shop, 4, recovery(1)), INVALID);

    let code = app(&shop, 13);
    let recovery_codes = vec![[3; 32]];
    let renew = SecondFactorRenew { user: ANN, password_version: 1, code, recovery_codes };
    shop.done(own(1), Action::SecondFactorRenew(renew));
    assert_eq!(log_in(&mut shop, 4, recovery(2)), INVALID, "replaced");
    assert_eq!(log_in(&mut shop, 4, recovery(3)), "done");
    assert_eq!(sessions(&shop), [1, 2, 3, 4]);
}

#[test]
fn wrong_codes_throttle_logins_even_on_a_known_device_or_after_a_password_reset() {
    let mut shop = with_factor();
    for device in [Device::Unknown, Device::Known].repeat(3) {
        assert_eq!(log_in_from(&mut shop, 2, device, CheckedCode::Wrong), INVALID);
    }
    assert_eq!(log_in_from(&mut shop, 2, Device::Known, recovery(1)), "login_throttled");
    shop.now += 1_000;
    assert_eq!(shop.code(own(1), remove(1, CheckedCode::Wrong)), INVALID);
    let until = Millis::new(shop.now + 2_000);
    assert_eq!(shop.refused(own(1), remove(1, recovery(1))), Refusal::LoginThrottled { until });
    assert_eq!(notices(&shop, Notice::SecondFactorGuessed), 1);

    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 5));
    let reset = PasswordReset {
        user: ANN,
        secret: [5; 32],
        password: Sealed(vec![8; 66]),
        extra: PasswordResetExtra::default(),
    };
    shop.done(Actor::Anyone, Action::PasswordReset(reset));
    assert_eq!(shop.code(Actor::Anyone, open_session(2, 1, 2)), "second_factor_required");
    assert_eq!(log_in(&mut shop, 2, recovery(1)), "login_throttled");
    shop.now += 2_000;
    assert_eq!(log_in(&mut shop, 2, recovery(1)), "done", "the waits did not use it up");
    assert_eq!(ann(&shop).second_factor().unwrap().failures, 0);
}

#[test]
fn removing_the_second_factor_requires_the_password_and_a_code() {
    let mut shop = with_factor();
    assert_eq!(shop.code(own(1), remove(2, recovery(1))), "login_refused");
    assert_eq!(shop.code(own(1), remove(1, recovery(9))), INVALID);
    shop.done(own(1), remove(1, recovery(1)));
    assert_eq!(shop.code(own(1), remove(1, recovery(2))), "not_found");
    shop.done(Actor::Anyone, open_session(2, 1, 1));
}

#[test]
fn an_admin_can_reset_another_users_second_factor_and_other_staff_cannot() {
    let mut shop = with_factor();
    let reset = || Action::SecondFactorReset(SecondFactorReset { user: ANN });
    let restore = Action::SecondFactorRestore(SecondFactorRestore { user: ANN, credentials: None });
    assert_eq!(shop.code(ADMIN, restore), "permission_denied");
    for actor in [at_work(1), STAFF] {
        assert_eq!(shop.code(actor, reset()), "permission_denied");
    }
    shop.done(ADMIN, reset());
    let by = ADMIN.user().unwrap();
    assert_eq!(last_audited(&shop), (by, "SecondFactorReset".into(), ANN.to_string()));
    shop.done(Actor::Anyone, open_session(2, 1, 1));
    assert_eq!(sessions(&shop), [2]);
}

#[test]
fn making_the_second_factor_mandatory_restricts_only_sessions_opened_afterwards() {
    let mut shop = with_ann();
    let key = ApiKeyId::new(1);
    let scopes = Scopes::default().with(Permission::SettingsWrite);
    let name = "tool".into();
    let secret = [5; 32];
    let networks = Vec::new();
    let create = ApiKeyCreate { id: key, owner: ANN, name, secret, scopes, networks, life_ms: DAY };
    shop.done(ADMIN, Action::ApiKeyCreate(create));
    let program = Actor::ApiKey { owner: ANN, key, role: Role::Admin, scopes };
    assert_eq!(require(&mut shop, at_work(1), true), "done");
    for session in [2, 3] {
        shop.done(Actor::Anyone, open_session(session, 1, 1));
    }
    for actor in [at_work(1), program, ADMIN] {
        assert_eq!(require(&mut shop, actor, true), "done", "{actor:?}");
    }
    assert_eq!(require(&mut shop, program, false), "permission_denied");
    assert_eq!(require(&mut shop, at_work(2), true), "permission_denied");

    set_up(&mut shop, 2);
    assert_eq!(require(&mut shop, at_work(2), true), "done");
    assert_eq!(sessions(&shop), [1, 2], "session 3 showed no code");
    shop.done(own(2), remove(1, recovery(1)));
    assert_eq!(require(&mut shop, at_work(2), false), "permission_denied");
}

#[test]
fn with_a_mandatory_second_factor_a_user_without_one_is_logged_out_only_if_their_role_rises() {
    for (role, expected) in [(Role::Support, vec![1, 2]), (Role::Operator, vec![1])] {
        let mut shop = with_ann();
        let id = UserId::new(2);
        let set_role = |if_version, role| {
            Action::UserManage(UserManage { id, if_version, role: Some(role), blocked: None })
        };
        shop.sign_up(2);
        shop.done(ADMIN, set_role(1, Role::Support));
        shop.done(Actor::Anyone, open_session(2, 2, 1));
        assert_eq!(require(&mut shop, at_work(1), true), "done");

        shop.done(ADMIN, set_role(2, role));
        assert_eq!(sessions(&shop), expected, "{role:?}");
    }
}

#[test]
fn customers_cannot_set_up_a_second_factor_and_erasure_removes_an_existing_one() {
    let mut shop = with_factor();
    let bob = UserId::new(2);
    shop.done(Actor::Anyone, send_code(CodePurpose::SignUp, 2, 2));
    shop.done(Actor::Anyone, confirm_code(2, 2, 2));
    let sign_up = UserSignUp {
        id: bob,
        data_key: data_key(2),
        account: account(2),
        proof: [2; 32],
        address: None,
        terms_version: None,
        mailbox: None,
    };
    shop.done(Actor::Anyone, Action::UserSignUp(sign_up));
    assert_eq!(shop.code(customer(2), begin_setup(bob)), "permission_denied");

    // A session opened before a second factor became mandatory must not gain admin rights.
    shop.done(Actor::Anyone, open_session(9, 2, 1));
    assert_eq!(require(&mut shop, ADMIN, true), "done");
    let promote = UserManage { id: bob, if_version: 1, role: Some(Role::Admin), blocked: None };
    shop.done(ADMIN, Action::UserManage(promote));
    assert!(!sessions(&shop).contains(&9));
    shop.done(ADMIN, Action::UserErase(UserErase { id: ANN, if_version: None }));
    assert_eq!(ann(&shop).extra.second_factor, None);
}
