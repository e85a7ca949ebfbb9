//! The audit log: a hash chain of staff actions.

use firstcome_domain::audit::{AuditEntry, AuditHead, is_removed_by_staff};
use firstcome_domain::command::*;
use firstcome_domain::invariant::{Rule, check};
use firstcome_domain::outcome::Kind;
use firstcome_domain::value::{SEALED_BYTES_MAX, Sealed};
use firstcome_domain::{Actor, Millis, Refusal, Role, UserId, View as _};
use firstcome_testing::memory::Memory;

use crate::shop::*;

fn reveal(id: u128, bytes: usize) -> Action {
    Action::OrderReveal(OrderReveal { id: oid(id), reason: Sealed(vec![9; bytes]) })
}

/// Returns the audit entries as (actor, action, target) since the level was raised, oldest first.
fn log(shop: &Shop) -> Vec<(u128, String, String)> {
    let entries = shop.memory.all::<AuditEntry>().skip_while(|it| it.action == "FeatureLevelRaise");
    entries.map(|row| (row.actor.get(), row.action.clone(), row.target.clone())).collect()
}

#[test]
fn the_audit_log_records_staff_actions_but_not_customer_actions() {
    let mut shop = Shop::with_sale(3);
    shop.order(1, S, 1);
    shop.cancel(1);
    shop.order(2, S, 1);
    shop.pay(2);
    shop.done(
        SUPPORT,
        Action::OrderShip(OrderShip { id: oid(2), tracking_no: None, carrier: None }),
    );
    let denied = shop.refused(SUPPORT, Action::ProductCreate(product_of(PRODUCT, 1)));
    assert_eq!(denied, Refusal::PermissionDenied);
    let product = PRODUCT.to_string();
    let sale = SALE.to_string();
    let order = oid(2).to_string();
    assert_eq!(
        log(&shop),
        [
            (900, "ProductCreate".to_owned(), product),
            (900, "SaleCreate".to_owned(), sale),
            (901, "OrderShip".to_owned(), order),
        ]
    );
}

#[test]
fn users_cannot_log_automatic_cluster_changes_and_nodes_cannot_log_manual_ones() {
    let mut shop = Shop::with_sale(3);
    let change = |request| Action::ClusterChange(ClusterChange { request });
    let moved = || change(ClusterRequest::Automatic(AutomaticChange::Move(2)));
    let admin = Actor::User { id: UserId::new(7), role: Role::Admin };
    assert_eq!(shop.refused(admin, moved()), Refusal::PermissionDenied);
    let removal = change(ClusterRequest::RemoveMember(2));
    assert_eq!(shop.refused(Actor::Node, removal), Refusal::PermissionDenied);
    shop.done(Actor::Node, moved());
    shop.done(Actor::Node, Action::Tick(Tick));
    let entry = (0, "ClusterChange".to_owned(), "change the address of member 2".to_owned());
    assert_eq!(log(&shop)[2..], [entry]);
}

/// Applies each cluster request at its time in seconds. Returns whether the audit log then shows
/// that staff, and not an automatic repair, removed node n3, whose original member id is 3.
fn is_removed_after(requests: &[(i64, &ClusterRequest)]) -> bool {
    let mut memory = Shop::with_sale(1).memory;
    let start = memory.all::<AuditEntry>().last().unwrap().stamp.now;
    for &(second, request) in requests {
        let is_automatic = matches!(request, ClusterRequest::Automatic(_));
        let admin = Actor::User { id: UserId::new(7), role: Role::Admin };
        let actor = if is_automatic { Actor::Node } else { admin };
        let action = Action::ClusterChange(ClusterChange { request: request.clone() });
        memory.step(&Command::new(actor, action), start.plus(second * 1000));
    }
    is_removed_by_staff(&memory, "n3", 3)
}

#[test]
fn a_member_removed_by_staff_is_distinguished_from_one_removed_for_repair() {
    use ClusterRequest::{Automatic, RemoveMember, ReplaceMember};
    let repair = &Automatic(AutomaticChange::RemoveDamaged(3));
    let join = |id, name: &str| Automatic(AutomaticChange::Join { id, name: name.to_owned() });

    assert!(!is_removed_after(&[(1, repair)]));
    assert!(is_removed_after(&[(1, &RemoveMember(3))]));
    assert!(is_removed_after(&[(1, &ReplaceMember(3, 4))]));
    assert!(!is_removed_after(&[(1, &RemoveMember(30)), (2, &ReplaceMember(2, 3)), (3, repair)]));
    assert!(is_removed_after(&[(1, &RemoveMember(3)), (2, repair)]), "both at once");
    assert!(!is_removed_after(&[(1, &RemoveMember(3)), (100, repair)]), "refused long before");
    assert!(is_removed_after(&[(1, repair), (2, &join(4, "n3")), (900, &RemoveMember(4))]));
    assert!(!is_removed_after(&[(1, repair), (2, &join(4, "n4")), (3, &RemoveMember(4))]));
    let earlier_life = [(1, &join(2, "n3")), (2, &RemoveMember(2)), (3, repair)];
    assert!(!is_removed_after(&earlier_life));
}

#[test]
fn a_member_removed_for_repair_within_a_minute_of_a_staff_request_counts_as_removed_by_staff() {
    let removal = &ClusterRequest::RemoveMember(3);
    let repair = &ClusterRequest::Automatic(AutomaticChange::RemoveDamaged(3));
    assert!(is_removed_after(&[(1, removal), (61, repair)]));
    assert!(!is_removed_after(&[(1, removal), (62, repair)]));
}

#[test]
fn revealing_personal_data_writes_only_an_audit_entry_with_the_reason() {
    let mut shop = Shop::with_sale(3);
    let order = shop.order(1, S, 1);
    let step = shop.ask(SUPPORT, reveal(1, 40));
    assert_eq!((writes::<AuditEntry>(&step.changes), step.changes.len()), (1, 2));
    assert_eq!(shop.row(1), order);
    let entry = shop.memory.all::<AuditEntry>().last().unwrap().clone();
    assert_eq!(entry.reason, Some(Sealed(vec![9; 40])));
    for bytes in [0, SEALED_BYTES_MAX + 1] {
        assert_eq!(shop.code(SUPPORT, reveal(1, bytes)), "invalid_field");
    }
    assert_eq!(shop.refused(SUPPORT, reveal(2, 1)), Refusal::NotFound(Kind::Order));
    assert_eq!(shop.refused(customer(1), reveal(1, 1)), Refusal::PermissionDenied);
    let user = Action::UserReveal(UserReveal { id: UserId::new(7), reason: Sealed(vec![9]) });
    assert_eq!(shop.refused(SUPPORT, user), Refusal::NotFound(Kind::User));
    assert_eq!(log(&shop).len(), 3);
}

#[test]
fn an_address_export_writes_one_audit_entry_with_its_filter_and_reason() {
    let mut shop = Shop::with_sale(3);
    let export = |orders: &str, bytes| {
        let orders = orders.to_owned();
        let reason = Sealed(vec![9; bytes]);
        Action::AddressExport(AddressExport {
            orders,
            reason,
            extra: AddressExportExtra::default(),
        })
    };
    shop.done(SUPPORT, export("addresses of orders status=paid", 40));
    let entry = shop.memory.all::<AuditEntry>().last().unwrap().clone();
    assert_eq!(entry.target, "addresses of orders status=paid");
    assert_eq!(entry.reason, Some(Sealed(vec![9; 40])));
    assert_eq!(shop.code(SUPPORT, export("addresses of all orders", 0)), "invalid_field");
    assert_eq!(shop.code(SUPPORT, export("", 40)), "invalid_field");
    assert_eq!(shop.refused(customer(1), export("x", 1)), Refusal::PermissionDenied);
    assert_eq!(log(&shop).len(), 3);
}

#[test]
fn a_retry_with_the_same_idempotency_key_writes_no_second_audit_entry() {
    let mut shop = Shop::with_sale(3);
    shop.order(1, S, 1);
    shop.ask_with_key(SUPPORT, key(1, 1), reveal(1, 40));
    let again = shop.ask_with_key(SUPPORT, key(1, 1), reveal(1, 41));
    assert!(again.replayed);
    assert_eq!(log(&shop).len(), 3);
}

/// Returns a state whose audit log has several entries.
fn busy() -> Memory {
    let mut shop = Shop::with_sale(3);
    shop.done(STAFF, pause(SALE));
    shop.done(STAFF, resume(SALE));
    shop.memory
}

fn broken(change: impl FnOnce(&mut Memory)) -> bool {
    let mut memory = busy();
    change(&mut memory);
    let Ok(violations) = check(&memory);
    violations.iter().any(|violation| violation.rule == Rule::U3)
}

fn entry(memory: &Memory, seq: u64) -> AuditEntry {
    (*memory.get::<AuditEntry>(seq).unwrap()).clone()
}

#[test]
fn editing_any_field_of_an_audit_entry_breaks_the_hash_chain() {
    assert!(!broken(|_| ()));
    let last = busy().all::<AuditEntry>().count() as u64;
    let edits: [fn(&mut AuditEntry); 8] = [
        |entry| entry.actor = UserId::new(1),
        |entry| entry.action = "SaleClose".to_owned(),
        |entry| entry.target.push('x'),
        |entry| entry.reason = Some(Sealed(vec![1])),
        |entry| entry.stamp.now = Millis::new(9),
        |entry| entry.previous[3] ^= 1,
        |entry| entry.hash[3] ^= 1,
        |entry| entry.api_key = Some(firstcome_domain::ApiKeyId::new(1)),
    ];
    for (at, edit) in edits.into_iter().enumerate() {
        let changed = |seq| {
            move |memory: &mut Memory| {
                let mut entry = entry(memory, seq);
                edit(&mut entry);
                memory.put(entry);
            }
        };
        assert!(broken(changed(2)), "edit {at}");
        assert!(broken(changed(last)), "edit {at} of the last entry");
        // Recomputing the edited entry's hash breaks the link to the next entry, or to the chain's
        // head.
        for seq in [2, last] {
            let consistent = move |memory: &mut Memory| {
                let mut entry = entry(memory, seq);
                edit(&mut entry);
                entry.hash = entry.chained();
                memory.put(entry);
            };
            assert!(broken(consistent) || at == 6, "edit {at} of {seq} with its hash");
        }
    }
    // Moving a character from one field to its neighbour changes the hash.
    let mut one = entry(&busy(), 2);
    let before = one.chained();
    let moved = one.target.remove(0);
    one.action.push(moved);
    assert_ne!(one.chained(), before);
    assert!(broken(|memory| memory.put(AuditHead::default())));
}
