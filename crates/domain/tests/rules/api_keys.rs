//! API keys: what a program may do, and until when.

use std::net::{IpAddr, Ipv4Addr};

use firstcome_domain::api_key::{ApiKey, Network, keys_of};
use firstcome_domain::audit::AuditEntry;
use firstcome_domain::command::*;
use firstcome_domain::effect::{Effect, Mail, Notice, Work};
use firstcome_domain::outcome::Kind;
use firstcome_domain::shop::Profile;
use firstcome_domain::user::User;
use firstcome_domain::{ApiKeyId, Millis, Refusal, UserId, View as _};

use crate::shop::*;

/// The staff user who owns the keys, and has a user row.
const OWNER: UserId = UserId::new(7);

fn scopes(of: &[Permission]) -> Scopes {
    of.iter().fold(Scopes::default(), |scopes, scope| scopes.with(*scope))
}

fn create(id: u128, of: &[Permission]) -> ApiKeyCreate {
    ApiKeyCreate {
        id: ApiKeyId::new(id),
        owner: OWNER,
        name: "web shop".into(),
        secret: [3; 32],
        scopes: scopes(of),
        networks: Vec::new(),
        life_ms: DAY,
    }
}

/// Returns the actor for API key `id`. It claims every permission, so only the rules restrict it.
fn program(id: u128) -> Actor {
    let all = scopes(Permission::ALL);
    Actor::ApiKey { owner: OWNER, key: ApiKeyId::new(id), role: Role::Admin, scopes: all }
}

fn shop_of(role: Role) -> Shop {
    let mut shop = Shop::with_sale(5);
    let row = firstcome_domain::value::RowStamp::default();
    shop.memory.put(User { role, account: Some(account(7)), row, ..User::unknown(OWNER) });
    shop
}

#[test]
fn an_api_key_loses_the_scopes_that_its_owner_loses() {
    let mut shop = shop_of(Role::Operator);
    let wanted = [Permission::OrdersAct, Permission::SalesWrite];
    shop.done(ADMIN, Action::ApiKeyCreate(create(1, &wanted)));
    shop.order(1, S, 1);
    let send = Action::OrderShip(OrderShip { id: oid(1), tracking_no: None, carrier: None });
    assert_eq!(shop.code(program(1), send.clone()), "wrong_status", "allowed, but not paid");
    assert_eq!(shop.code(program(1), pause(SALE)), "done");
    for (action, what) in [
        (Action::ProductCreate(product_of(PRODUCT, 1)), "another scope"),
        (order_of(2, &[(S, 1)]), "a key does not buy for its owner"),
        (Action::ApiKeyCreate(create(2, &wanted)), "nor make keys"),
    ] {
        assert_eq!(shop.refused(program(1), action), Refusal::PermissionDenied, "{what}");
    }
    // The owner changes to support: the key keeps what support may do.
    let owner = (*shop.memory.get::<User>(OWNER).unwrap()).clone();
    shop.memory.put(User { role: Role::Support, ..owner.clone() });
    assert_eq!(shop.refused(program(1), resume(SALE)), Refusal::PermissionDenied);
    assert_eq!(shop.code(program(1), send.clone()), "wrong_status");
    shop.done(
        ADMIN,
        Action::UserManage(UserManage {
            id: OWNER,
            if_version: shop.memory.get::<User>(OWNER).unwrap().row.version,
            role: None,
            blocked: Some(true),
        }),
    );
    assert_eq!(shop.refused(program(1), send), Refusal::UserBlocked);
}

#[test]
fn an_api_key_needs_the_orders_act_scope_to_cancel_a_customers_order() {
    let mut shop = shop_of(Role::Support);
    shop.done(ADMIN, Action::ApiKeyCreate(create(1, &[Permission::OrdersRead])));
    shop.done(ADMIN, Action::ApiKeyCreate(create(2, &[Permission::OrdersAct])));
    shop.order(1, S, 1);
    let cancel = Action::OrderCancel(OrderCancel { id: oid(1) });
    assert_eq!(shop.refused(program(1), cancel.clone()), Refusal::PermissionDenied);
    shop.done(program(2), cancel);
}

#[test]
fn an_api_key_can_edit_the_shops_profile_but_not_its_url() {
    let mut shop = shop_of(Role::Admin);
    shop.done(ADMIN, Action::ApiKeyCreate(create(1, &[Permission::SettingsWrite])));
    let update = |profile| Action::ShopUpdate(ShopUpdate { if_version: 0, profile });
    let moved = Profile { url: Some("https://other.example".into()), ..Profile::default() };
    assert_eq!(shop.refused(program(1), update(moved)), Refusal::PermissionDenied);
    shop.done(program(1), update(Profile { name: Some("New".into()), ..Profile::default() }));
}

#[test]
fn an_api_key_stops_working_when_it_is_revoked_or_expires() {
    let mut shop = shop_of(Role::Operator);
    for id in [1, 2] {
        shop.done(ADMIN, Action::ApiKeyCreate(create(id, &[Permission::SalesWrite])));
    }
    shop.done(program(1), pause(SALE));
    let revoke = Action::ApiKeyRevoke(ApiKeyRevoke { id: ApiKeyId::new(1) });
    shop.done(ADMIN, revoke.clone());
    assert_eq!(shop.refused(program(1), resume(SALE)), Refusal::SessionClosed);
    assert_eq!(shop.refused(ADMIN, revoke), Refusal::NotFound(Kind::ApiKey));
    shop.now = DAY - 1;
    shop.done(program(2), resume(SALE));
    shop.now = DAY;
    assert_eq!(shop.refused(program(2), pause(SALE)), Refusal::SessionClosed);
    // It is listed for another 30 days.
    let keys = |shop: &Shop| shop.memory.all::<ApiKey>().count();
    shop.now = 31 * DAY - 1;
    shop.tick();
    assert_eq!(keys(&shop), 1);
    shop.now = 31 * DAY;
    assert!(firstcome_domain::expiry::is_due(&shop.memory, Millis::new(shop.now)));
    shop.tick();
    assert_eq!(keys(&shop), 0);
}

#[test]
fn the_audit_log_records_which_api_key_performed_an_action() {
    let mut shop = shop_of(Role::Operator);
    shop.done(ADMIN, Action::ApiKeyCreate(create(1, &[Permission::SalesWrite])));
    shop.done(program(1), pause(SALE));
    let entries: Vec<AuditEntry> = shop.memory.all::<AuditEntry>().cloned().collect();
    let [.., created, paused] = entries.as_slice() else { panic!("too few: {entries:?}") };
    assert_eq!((created.action.as_str(), created.api_key), ("ApiKeyCreate", None));
    assert_eq!(created.target, ApiKeyId::new(1).to_string());
    assert_eq!((paused.actor, paused.api_key), (OWNER, Some(ApiKeyId::new(1))));
}

#[test]
fn an_api_key_with_invalid_scopes_or_too_long_a_lifetime_is_refused() {
    let mut shop = shop_of(Role::Operator);
    let right = create(1, &[Permission::OrdersRead]);
    let net = |prefix| Network { address: IpAddr::V4(Ipv4Addr::LOCALHOST), prefix };
    let with = |of: &[Permission]| ApiKeyCreate { scopes: scopes(of), ..right.clone() };
    for (ask, pointer) in [
        (with(&[]), "/scopes"),
        (with(&[Permission::Own]), "/scopes"),
        (with(&[Permission::UsersManage]), "/scopes"),
        (with(&[Permission::ApiKeysManage]), "/scopes"),
        (with(&[Permission::KeysRotate]), "/scopes"),
        (with(&[Permission::TokensIssue]), "/scopes"),
        (ApiKeyCreate { name: " x".into(), ..right.clone() }, "/name"),
        (ApiKeyCreate { life_ms: 0, ..right.clone() }, "/ttl_seconds"),
        (ApiKeyCreate { life_ms: 365 * DAY + 1, ..right.clone() }, "/ttl_seconds"),
        (ApiKeyCreate { networks: vec![net(33)], ..right.clone() }, "/networks"),
        (ApiKeyCreate { networks: vec![net(8); 33], ..right.clone() }, "/networks"),
        (ApiKeyCreate { owner: UserId::new(8), ..right.clone() }, "/owner_id"),
    ] {
        match shop.refused(ADMIN, Action::ApiKeyCreate(ask)) {
            Refusal::InvalidField { pointer: at, .. } => assert_eq!(at, pointer),
            other => panic!("{pointer}: {other:?}"),
        }
    }
    let all = ApiKeyCreate { networks: vec![net(32)], life_ms: 365 * DAY, ..right.clone() };
    assert_eq!(shop.refused(STAFF, Action::ApiKeyCreate(all.clone())), Refusal::PermissionDenied);
    shop.done(ADMIN, Action::ApiKeyCreate(all));
    assert_eq!(shop.refused(ADMIN, Action::ApiKeyCreate(right)), Refusal::IdInUse);
}

#[test]
fn a_shop_with_1000_api_keys_refuses_another_until_one_is_revoked() {
    let mut shop = shop_of(Role::Operator);
    let add = |id| Action::ApiKeyCreate(create(id, &[Permission::OrdersRead]));
    shop.done(ADMIN, add(1));
    let first = shop.memory.get::<ApiKey>(ApiKeyId::new(1)).unwrap();
    for id in 2..=999 {
        shop.memory.put(ApiKey { id: ApiKeyId::new(id), ..(*first).clone() });
    }
    shop.done(ADMIN, add(1_000));
    let too_many = Refusal::InvalidField { pointer: String::new(), code: "too_many".into() };
    assert_eq!(shop.refused(ADMIN, add(1_001)), too_many);
    shop.done(ADMIN, Action::ApiKeyRevoke(ApiKeyRevoke { id: first.id }));
    shop.done(ADMIN, add(1_001));
}

#[test]
fn the_owner_of_a_new_api_key_is_mailed_about_it_from_feature_level_7_on() {
    let notice = Notice::ApiKeyCreated(ApiKeyId::new(1));
    let mail = Work::Mail(Mail::Notice { user: OWNER, notice });
    for (level, is_mailed) in [(Level::SIXTH, false), (Level::NEWEST, true)] {
        let mut shop = Shop::at(level);
        let account = Some(account(7));
        shop.memory.put(User { role: Role::Operator, account, ..User::unknown(OWNER) });
        shop.done(ADMIN, Action::ApiKeyCreate(create(1, &[Permission::OrdersRead])));
        let is_queued = shop.memory.all::<Effect>().any(|effect| effect.work == mail);
        assert_eq!(is_queued, is_mailed, "{level:?}");
    }
}

#[test]
fn the_list_of_a_users_api_keys_has_only_their_own_unexpired_keys_oldest_first() {
    let mut shop = shop_of(Role::Operator);
    let colleague = UserId::new(8);
    let account = Some(account(8));
    shop.memory.put(User { role: Role::Operator, account, ..User::unknown(colleague) });
    for (id, owner, life_ms) in [(3, OWNER, DAY), (2, colleague, DAY), (1, OWNER, 2 * DAY)] {
        let key = ApiKeyCreate { owner, life_ms, ..create(id, &[Permission::OrdersRead]) };
        shop.done(ADMIN, Action::ApiKeyCreate(key));
    }
    let listed_at = |now| -> Vec<u128> {
        keys_of(&shop.memory, OWNER, Millis::new(now)).iter().map(|key| key.id.get()).collect()
    };
    assert_eq!(listed_at(DAY - 1), [3, 1]);
    assert_eq!(listed_at(DAY), [1]);
}
