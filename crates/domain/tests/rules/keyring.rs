//! Tests the keyring: how master key versions are added, activated, replaced and retired.

use firstcome_domain::command::*;
use firstcome_domain::email_code::CodePurpose;
use firstcome_domain::kernel::identity::Pass;
use firstcome_domain::keyring::{
    ClusterKey, KeyState, Keyring, MasterState, Purpose, versions_in_use,
};
use firstcome_domain::outcome::{Done, Kind};
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::{AddressId, EffectId, Millis, OrderId, Refusal, UserId, View as _};

use crate::shop::*;

fn report(node: u64, versions: &[u32]) -> Action {
    let versions = versions.iter().copied().map(version).collect();
    Action::MasterVersionAdd(MasterVersionAdd { node, versions })
}

fn activate(number: u32, members: &[u64]) -> Action {
    let members = members.to_vec();
    let keys = wrapped_by(number);
    Action::MasterVersionActivate(MasterVersionActivate { number, members, keys })
}

/// The number of cluster keys that the master key wraps.
const KEYS: u32 = 7;

const fn retire(number: u32) -> Action {
    Action::MasterVersionRetire(MasterVersionRetire { number })
}

fn keyring_in(done: Done) -> Keyring {
    match done {
        Done::Keyring(keyring) => *keyring,
        other => panic!("not a keyring: {other:?}"),
    }
}

/// Returns the number and state of each master key version, and the nodes that have it.
fn versions(shop: &Shop) -> Vec<(u32, MasterState, Vec<u64>)> {
    let keyring = shop.memory.all::<Keyring>().next().cloned().unwrap_or_default();
    let versions = keyring.versions.into_iter();
    versions.map(|version| (version.number, version.state, version.nodes)).collect()
}

/// Returns a shop whose master key version 1 is active, and whose three nodes all have version 2
/// too.
fn with_two_versions() -> Shop {
    let mut shop = Shop::empty();
    shop.done(Actor::Node, first_keyring(1, &[1]));
    for node in [1, 2, 3] {
        shop.done(Actor::Node, report(node, &[1, 2]));
    }
    shop
}

#[test]
fn creating_a_second_keyring_leaves_the_first_unchanged() {
    let mut shop = Shop::empty();
    let first = keyring_in(shop.done(Actor::Node, first_keyring(1, &[4, 5])));
    let other = Action::KeyringCreate(KeyringCreate {
        node: 2,
        versions: vec![version(9)],
        keys: vec![ClusterKey { wrapped: Sealed(vec![6; 66]), ..wrapped_by(9).remove(0) }],
    });
    assert_eq!(keyring_in(shop.done(Actor::Node, other)), first, "it changes nothing");
    let expected = vec![(4, MasterState::Active, vec![1]), (5, MasterState::Known, vec![1])];
    assert_eq!(versions(&shop), expected);
}

#[test]
fn creating_a_keyring_with_missing_malformed_or_mismatched_versions_or_keys_is_refused() {
    let create = |versions: &[u32], keys| {
        let versions = versions.iter().copied().map(version).collect();
        Action::KeyringCreate(KeyringCreate { node: 1, versions, keys })
    };
    let long = ClusterKey { wrapped: Sealed(vec![0; 2049]), ..wrapped_by(1).remove(0) };
    let empty = ClusterKey { wrapped: Sealed(Vec::new()), ..wrapped_by(1).remove(0) };
    let mut shop = Shop::empty();
    for bad in [
        create(&[], wrapped_by(1)),
        create(&[0], wrapped_by(0)),
        create(&[2, 1], wrapped_by(1)),
        create(&[1, 1], wrapped_by(1)),
        create(&[1], Vec::new()),
        create(&[1], wrapped_by(2)),
        create(&[1, 2], [wrapped_by(1), wrapped_by(2)].concat()),
        create(&[1], vec![long]),
        create(&[1], vec![empty]),
        create(&(1..=257).collect::<Vec<_>>(), wrapped_by(1)),
    ] {
        assert_eq!(shop.code(Actor::Node, bad), "invalid_field");
    }
    assert_eq!(versions(&shop), []);
}

#[test]
fn only_nodes_can_report_key_versions_and_only_admins_can_activate_or_retire_them() {
    let mut shop = with_two_versions();
    for actor in [customer(1), SUPPORT, STAFF] {
        for action in [first_keyring(1, &[1]), report(1, &[1]), activate(2, &[1]), retire(1)] {
            assert_eq!(shop.refused(actor, action), Refusal::PermissionDenied);
        }
    }
    for action in [first_keyring(1, &[1]), report(1, &[1])] {
        assert_eq!(shop.refused(ADMIN, action), Refusal::PermissionDenied);
    }
    for action in [activate(2, &[1]), retire(1)] {
        assert_eq!(shop.refused(Actor::Node, action), Refusal::PermissionDenied);
    }
}

#[test]
fn a_nodes_report_replaces_the_list_of_key_versions_that_it_holds() {
    let mut shop = with_two_versions();
    shop.done(Actor::Node, report(2, &[2, 7]));
    let expected = vec![
        (1, MasterState::Active, vec![1, 3]),
        (2, MasterState::Known, vec![1, 2, 3]),
        (7, MasterState::Known, vec![2]),
    ];
    assert_eq!(versions(&shop), expected);
}

#[test]
fn a_different_key_with_an_existing_version_number_is_refused() {
    let mut shop = with_two_versions();
    let other = MasterCheck { check: [99; 32], ..version(2) };
    let other = MasterVersionAdd { node: 4, versions: vec![version(1), other] };
    let refused = shop.refused(Actor::Node, Action::MasterVersionAdd(other));
    let Refusal::InvalidField { pointer, code } = refused else { panic!("{refused:?}") };
    assert_eq!((pointer.as_str(), code.as_str()), ("/versions", "mismatch"));
}

/// The keyring lists at most 128 nodes per version, and keeps the ids of removed nodes until it
/// reaches that limit.
#[test]
fn pruning_removed_nodes_from_the_keyring_keeps_current_members_with_low_ids() {
    let mut shop = with_two_versions();
    for node in 4..200 {
        shop.done(Actor::Node, report(node, &[1, 2]));
    }
    for node in [1, 2, 3] {
        shop.done(Actor::Node, report(node, &[1, 2]));
    }
    assert!(versions(&shop).iter().all(|(_, _, nodes)| nodes.len() == 128));
    let step = shop.ask(Actor::Node, report(1, &[1, 2]));
    assert_eq!(step.changes.len(), 0, "it is known");
    shop.done(ADMIN, activate(2, &[1, 2, 3]));
}

#[test]
fn a_master_key_version_can_be_activated_only_once_every_member_has_it() {
    let mut shop = with_two_versions();
    shop.done(Actor::Node, report(2, &[1]));
    let refused = shop.refused(ADMIN, activate(2, &[1, 2, 3, 4]));
    assert_eq!(refused, Refusal::KeyVersionMissing { nodes: vec![2, 4] });
    assert_eq!(shop.refused(ADMIN, activate(3, &[1])), Refusal::NotFound(Kind::MasterVersion));
    shop.done(Actor::Node, report(2, &[1, 2]));
    let keyring = keyring_in(shop.done(ADMIN, activate(2, &[1, 2, 3])));
    assert_eq!(keyring.active().map(|version| version.number), Some(2));
    assert_eq!((keyring.wrapped_by(1), keyring.wrapped_by(2)), (0, wrapped_by(2).len()));
    let again = keyring_in(shop.done(ADMIN, activate(2, &[1, 2, 3])));
    assert_eq!(again, keyring, "the second time changes nothing");
    let states: Vec<_> = versions(&shop).into_iter().map(|(_, state, _)| state).collect();
    assert_eq!(states, [MasterState::Known, MasterState::Active]);
}

#[test]
fn activating_a_master_key_version_requires_all_cluster_keys_wrapped_with_it() {
    let mut shop = with_two_versions();
    let with = |keys| {
        Action::MasterVersionActivate(MasterVersionActivate { number: 2, members: vec![1], keys })
    };
    let second = ClusterKey { number: 2, ..wrapped_by(2).remove(0) };
    for keys in
        [Vec::new(), wrapped_by(1), vec![second.clone()], [wrapped_by(2), vec![second]].concat()]
    {
        assert_eq!(shop.code(ADMIN, with(keys)), "invalid_field");
    }
    assert_eq!(versions(&shop)[0].1, MasterState::Active);
}

#[test]
fn a_master_key_version_can_be_retired_only_ten_minutes_after_it_stopped_being_active() {
    let mut shop = with_two_versions();
    let active = Refusal::KeyVersionInUse { active: true, wrapped_keys: KEYS, not_before: None };
    assert_eq!(shop.refused(ADMIN, retire(1)), active);
    shop.now += MINUTE;
    shop.done(ADMIN, activate(2, &[1, 2, 3]));
    let free = shop.now + 10 * MINUTE;
    let lately = |at| {
        let not_before = Some(Millis::new(at));
        Refusal::KeyVersionInUse { active: false, wrapped_keys: 0, not_before }
    };
    assert_eq!(shop.refused(ADMIN, retire(1)), lately(free));
    shop.now = free - 1;
    assert_eq!(shop.refused(ADMIN, retire(1)), lately(free));
    shop.now = free;
    let retired = keyring_in(shop.done(ADMIN, retire(1)));
    assert_eq!(keyring_in(shop.done(ADMIN, retire(1))), retired, "the second time is no change");
    assert_eq!(shop.refused(ADMIN, activate(1, &[1, 2, 3])), Refusal::KeyVersionRetired);
    shop.done(Actor::Node, report(1, &[1, 2]));
    assert_eq!(versions(&shop)[0].1, MasterState::Retired, "a line in a file does not revive it");
    let other = MasterCheck { check: [99; 32], ..version(1) };
    let other = MasterVersionAdd { node: 4, versions: vec![other, version(2)] };
    shop.done(Actor::Node, Action::MasterVersionAdd(other));
    assert!(versions(&shop)[1].2.contains(&4), "nor does another key keep the rest from counting");
    assert_eq!(shop.refused(ADMIN, retire(9)), Refusal::NotFound(Kind::MasterVersion));
}

/// A lagging node may still encrypt with the retired version.
#[test]
fn an_address_encrypted_with_a_retired_master_key_version_is_refused() {
    let mut shop = with_two_versions();
    shop.done(ADMIN, activate(2, &[1, 2, 3]));
    let body = |version: u8| Sealed(vec![1, 1, 0, 0, 0, version, 9, 9]);
    let add = |version: u8| {
        let id = AddressId::new(version.into());
        Action::AddressAdd(AddressAdd { id, body: body(version), country: None })
    };
    shop.done(customer(1), add(1));
    shop.now += 10 * MINUTE;
    shop.done(ADMIN, retire(1));
    let address = Some(ShipTo::Sent(body(1)));
    let order = OrderCreate {
        id: OrderId::new(1),
        lines: vec![],
        address,
        expected_total: None,
        pass: Pass::default(),
    };
    let update = AddressUpdate {
        id: AddressId::new(1),
        if_version: 1,
        body: body(1),
        make_default: false,
        country: None,
    };
    for action in [add(1), Action::AddressUpdate(update), Action::OrderCreate(order)] {
        assert_eq!(shop.refused(customer(1), action), Refusal::KeyVersionRetired);
    }
    shop.done(customer(1), add(2));
}

#[test]
fn the_keyring_refuses_more_than_256_master_key_versions() {
    let mut shop = with_two_versions();
    let all: Vec<u32> = (1..=256).collect();
    shop.done(Actor::Node, report(1, &all));
    assert_eq!(shop.code(Actor::Node, report(2, &[257])), "invalid_field");
    assert_eq!(versions(&shop).len(), 256);
}

#[test]
fn creating_a_keyring_again_adds_its_missing_keys_and_keeps_the_existing_ones() {
    let mut shop = Shop::empty();
    let create = |keys: Vec<ClusterKey>| {
        let versions = vec![version(1), version(2)];
        Action::KeyringCreate(KeyringCreate { node: 1, versions, keys })
    };
    shop.done(Actor::Node, create(wrapped_by(1)[..1].to_vec()));
    assert_eq!(shop.code(Actor::Node, create(wrapped_by(2))), "invalid_field", "not active");
    let before = wrapped_by(1).remove(0);
    let keyring = keyring_in(shop.done(Actor::Node, create(wrapped_by(1))));
    let keys: Vec<_> = keyring.keys.into_iter().map(|kept| kept.key).collect();
    assert_eq!(keys, wrapped_by(1));
    assert_eq!(keys[0], before);
    let step = shop.ask(Actor::Node, create(wrapped_by(1)));
    assert_eq!(step.changes.len(), 0, "nothing is lacking");
}

/// Returns the number and state of each key for `purpose`.
fn keys(shop: &Shop, purpose: Purpose) -> Vec<(u32, KeyState)> {
    let keyring = shop.memory.all::<Keyring>().next().expect("a keyring");
    keyring.keys_of(purpose).map(|kept| (kept.key.number, kept.state)).collect()
}

fn step(shop: &mut Shop) {
    shop.done(Actor::Node, Action::ClusterKeysStep(ClusterKeysStep));
}

#[test]
fn a_rotated_key_moves_through_next_active_and_retiring_and_is_then_removed() {
    use KeyState::{Active, Next, Retiring};
    let purpose = Purpose::AccessToken;
    let mut shop = with_two_versions();
    shop.done(ADMIN, rotate(purpose, 2, 10 * MINUTE));
    assert_eq!(keys(&shop, purpose), [(1, Active), (2, Next)]);
    shop.now += 10 * MINUTE - 1;
    let early = shop.ask(Actor::Node, Action::ClusterKeysStep(ClusterKeysStep));
    assert_eq!(early.changes.len(), 0, "not every node had time to learn it");
    shop.done(ADMIN, rotate(purpose, 2, 0));
    assert_eq!(keys(&shop, purpose), [(1, Active), (2, Next)], "it is on its way already");
    shop.now += 1;
    step(&mut shop);
    assert_eq!(keys(&shop, purpose), [(1, Retiring), (2, Active)]);
    shop.now += 60 * MINUTE;
    step(&mut shop);
    assert_eq!(keys(&shop, purpose), [(1, Retiring), (2, Active)], "a token may last an hour");
    shop.now += MINUTE;
    step(&mut shop);
    assert_eq!(keys(&shop, purpose), [(2, Active)]);
    assert_eq!(keys(&shop, Purpose::EmailCode), [(1, Active)], "the others stay");
}

#[test]
fn a_key_rotation_with_an_invalid_purpose_number_or_delay_is_refused() {
    let mut shop = with_two_versions();
    for bad in [
        rotate(Purpose::RequestFingerprint, 2, MINUTE),
        rotate(Purpose::AuditReason, 2, MINUTE),
        rotate(Purpose::AccessToken, 1, MINUTE),
        rotate(Purpose::AccessToken, 3, MINUTE),
        rotate(Purpose::AccessToken, 2, -1),
        rotate(Purpose::AccessToken, 2, 7 * DAY + 1),
        Action::ClusterKeyAdd(ClusterKeyAdd { key: wrapped_by(2).remove(1), after_ms: 0 }),
    ] {
        assert_eq!(shop.code(ADMIN, bad), "invalid_field");
    }
    assert_eq!(shop.refused(STAFF, rotate(Purpose::AccessToken, 2, 0)), Refusal::PermissionDenied);
    assert_eq!(shop.refused(ADMIN, rekey(1, 1, 1, 1)), Refusal::PermissionDenied);
}

/// Every account must stay findable by e-mail, so the old key is kept until no account uses it.
#[test]
fn an_old_email_index_key_is_kept_until_every_account_is_rekeyed() {
    use KeyState::{Active, Retiring};
    let purpose = Purpose::EmailIndex;
    let mut shop = with_two_versions();
    let id = UserId::new(1);
    let first =
        AdminBootstrap { id, data_key: Sealed(vec![1; 66]), account: account(1), mailbox: None };
    shop.done(ADMIN, Action::AdminBootstrap(first));
    shop.done(ADMIN, rotate(purpose, 2, 0));
    assert_eq!(shop.code(Actor::Node, rekey(1, 1, 1, 2)), "invalid_field", "not used yet");
    step(&mut shop);
    shop.now += 60 * MINUTE;
    step(&mut shop);
    assert_eq!(keys(&shop, purpose), [(1, Retiring), (2, Active)], "the account needs it");
    shop.done(Actor::Node, rekey(1, 7, 1, 2));
    let account_of = |shop: &Shop| {
        let user = shop.memory.all::<User>().find(|user| user.id == id).cloned();
        user.and_then(|user| user.account).expect("an account")
    };
    assert_eq!(account_of(&shop).email_key, 1, "it was made from another version of the row");
    shop.done(Actor::Node, rekey(1, 1, 1, 2));
    assert_eq!(account_of(&shop).email_key, 2);
    shop.now += MINUTE;
    step(&mut shop);
    assert_eq!(keys(&shop, purpose), [(2, Active)]);
    let late = Action::AdminBootstrap(AdminBootstrap {
        id: UserId::new(2),
        data_key: Sealed(vec![1; 66]),
        account: account(2),
        mailbox: None,
    });
    assert_eq!(shop.refused(ADMIN, late), Refusal::KeyVersionRetired, "nobody would find it");
    let old = Action::UsersRekey(UsersRekey { users: vec![] });
    shop.done(Actor::Node, old);
    assert_eq!(
        shop.code(Actor::Node, rekey(1, 2, 2, 2)),
        "invalid_field",
        "not the active version"
    );
}

#[test]
fn a_password_reset_link_still_works_after_its_account_is_rekeyed() {
    let mut shop = with_two_versions();
    shop.sign_up(1);
    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 5));
    shop.done(ADMIN, rotate(Purpose::EmailIndex, 2, 0));
    step(&mut shop);
    let user = UserId::new(1);
    let if_version = shop.memory.get::<User>(user).unwrap().row.version;
    shop.done(Actor::Node, rekey(1, if_version, 1, 2));
    let rekeyed = shop.memory.get::<User>(user).unwrap();
    assert_eq!(rekeyed.account.as_ref().unwrap().email_key, 2);

    let reset = PasswordReset {
        user,
        secret: [5; 32],
        password: Sealed(vec![8; 66]),
        extra: PasswordResetExtra::default(),
    };
    assert_eq!(shop.code(Actor::Anyone, Action::PasswordReset(reset)), "done");
}

#[test]
fn below_feature_level_4_a_password_reset_link_still_works_after_its_account_is_rekeyed() {
    let mut shop = Shop::at(Level::THIRD);
    shop.done(Actor::Node, first_keyring(1, &[1]));
    shop.sign_up(1);
    shop.done(Actor::Anyone, send_code(CodePurpose::PasswordReset, 1, 5));
    shop.done(ADMIN, rotate(Purpose::EmailIndex, 2, 0));
    step(&mut shop);
    let user = UserId::new(1);
    let if_version = shop.memory.get::<User>(user).unwrap().row.version;
    shop.done(Actor::Node, rekey(1, if_version, 1, 2));

    let reset = PasswordReset {
        user,
        secret: [5; 32],
        password: Sealed(vec![8; 66]),
        extra: PasswordResetExtra::default(),
    };
    assert_eq!(shop.code(Actor::Anyone, Action::PasswordReset(reset)), "done");
}

#[test]
fn a_replaced_master_key_version_is_in_use_until_the_mail_encrypted_with_it_is_sent() {
    let in_use = |shop: &Shop| -> Vec<u32> {
        versions_in_use(&shop.memory).iter().map(|version| version.number).collect()
    };
    let mut shop = with_two_versions();
    assert_eq!(in_use(&shop), [1]);
    let id = EffectId::new(5);
    let request = EmailCodeRequest {
        purpose: CodePurpose::SignUp,
        email: email(1),
        mac: [5; 32],
        effect: id,
        // The ciphertext's header says that it was encrypted with key version 1.
        letter: Sealed(vec![1, 1, 0, 0, 0, 1, 9, 9]),
    };
    shop.done(Actor::Anyone, Action::EmailCodeRequest(request));
    shop.done(ADMIN, activate(2, &[1, 2, 3]));
    assert_eq!(in_use(&shop), [1, 2]);
    let sent = EffectReport { id, attempts: 0, attempt: Attempt::Done };
    shop.done(Actor::Node, Action::EffectReport(sent));
    assert_eq!(in_use(&shop), [2]);
}
