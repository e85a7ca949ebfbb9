//! Runs a simulated later release on this release's files, and records the files that this release
//! must read or refuse (see `../storage/next_build.rs`). Run it with
//! `cargo test -p firstcome-storage --features next --test next`.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod recorded;
#[path = "../storage/shop.rs"]
#[expect(dead_code, reason = "the other target uses more of it")]
mod shop;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::{BufMut, BytesMut};
use firstcome_domain::command::{OrderAnnotate, ReturnReceive, ReturnReceiveExtra};
use firstcome_domain::id::OrderId;
use firstcome_domain::kernel::row::Row as _;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::next::index::{OrdersByProduct, OrdersByTotal};
use firstcome_domain::next::row::OrderNote;
use firstcome_domain::order::row::{Order, OrdersByTicket};
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::Revision;
use firstcome_domain::{
    Action, Command, Done, Outcome, ProductId, Refusal, UserId, View as _, unavailable,
};
use firstcome_storage::codec;
use firstcome_storage::inspect::Inspection;
use firstcome_storage::log::Entry;
use firstcome_storage::query::ReadView;
use firstcome_storage::state::{Committed, Decided};

use crate::recorded::{
    FILES, FURTHER, Home, Node, further, golden, hex_lines, raised, recorded, unhex, unlogged,
    updating,
};
use crate::shop::{buy, by_staff, committed, done, product, raise, tick};

/// The feature level that adds order notes.
const NOTES: Level = Level::KNOWN;

fn annotate(order: OrderId) -> Command {
    let text = "called, wants it on Monday".to_owned();
    by_staff(Action::OrderAnnotate(OrderAnnotate { order, text }))
}

/// Returns the commands that raise a node from feature level 1 to `to`.
fn raises(to: Level) -> impl Iterator<Item = Command> {
    (2..=to.0).map(Level).map(raise)
}

/// Applies `command` one second after the last entry, and returns the decision.
fn ask(node: &Node, command: Command) -> Decided {
    let applied = node.state.applied();
    let entry = committed(node.applied() + 1, applied.now.get() + 1_000, Some(command));
    node.apply(&entry).unwrap().remove(0)
}

fn outcome(node: &Node, command: Command) -> Outcome {
    ask(node, command).outcome().unwrap()
}

fn order_in(outcome: Outcome) -> Order {
    let Outcome::Done(Done::Order(order)) = outcome else { panic!("no order, but {outcome:?}") };
    Arc::unwrap_or_clone(order)
}

/// All orders, oldest first.
fn orders(view: &ReadView) -> Vec<Order> {
    let last = (Revision::new(u64::MAX), OrderId::new(u128::MAX));
    let found = view.scan::<OrdersByTicket>((Revision::new(0), OrderId::new(0)), last, usize::MAX);
    found.into_iter().map(|(_, id)| (*view.get::<Order>(id).unwrap()).clone()).collect()
}

/// The version in which each order is stored.
fn versions(node: &Node) -> BTreeMap<OrderId, u8> {
    let chunk = node.snapshot();
    let mut versions = BTreeMap::new();
    // Format and sequence in front, a checksum behind.
    let mut rest = &chunk[9..chunk.len() - 8];
    let number =
        |bytes: &[u8]| bytes.iter().rev().fold(0, |sum, byte| sum << 8 | usize::from(*byte));
    while let Some((tag, record)) = rest.split_first() {
        if *tag != b'R' {
            rest = &record[4 + number(&record[..4])..];
            continue;
        }
        let table = number(&record[..2]);
        let key_bytes = number(&record[2..3]);
        let (key, value) = record[7..].split_at(key_bytes);
        if table == usize::from(Order::TABLE.0) {
            versions.insert(OrderId::new(u128::from_be_bytes(key.try_into().unwrap())), value[0]);
        }
        rest = &value[number(&record[3..7])..];
    }
    versions
}

/// Asserts that a stopped node passes the integrity check, so every index is complete.
#[track_caller]
fn sound(home: &Home) {
    assert_eq!(Inspection::open(&home.path()).unwrap().check().unwrap(), []);
}

/// Asserts that `OrdersByTotal` lists each order once, and that `OrdersByProduct` lists it once for
/// each of its products.
#[track_caller]
fn indexed(node: &Node) {
    let read = |view: &ReadView| {
        let orders = orders(view);
        let mut by_total: Vec<_> =
            orders.iter().map(|order| (u64::try_from(order.total).unwrap(), order.id)).collect();
        by_total.sort_unstable();
        let last = (u64::MAX, OrderId::new(u128::MAX));
        assert_eq!(view.scan::<OrdersByTotal>((0, OrderId::new(0)), last, usize::MAX), by_total);
        let first = (ProductId::new(0), Revision::new(0), OrderId::new(0));
        let last = (ProductId::new(u128::MAX), Revision::new(u64::MAX), OrderId::new(u128::MAX));
        let by_product = view.scan::<OrdersByProduct>(first, last, usize::MAX);
        assert!(by_product.iter().any(|(of, ..)| *of == product(1)));
        let products = |order: &Order| {
            let at = order.ticket.revision;
            let id = order.id;
            order.lines.iter().map(move |line| (line.product, at, id)).collect::<Vec<_>>()
        };
        let lines: BTreeSet<_> = orders.iter().flat_map(products).collect();
        assert!(by_product.iter().eq(&lines), "{by_product:?}");
        orders.len()
    };
    assert!(node.state.read(read).unwrap() > 20);
}

/// Opens the recorded level 1 node, and applies the first half of the shared history.
fn at_level_1() -> (Home, Node) {
    let home = Home::copy_of("v1/node");
    let node = home.open().unwrap();
    let entries = further(node.applied());
    node.account_of(&entries[..FURTHER / 2]);
    (home, node)
}

/// Applies the shared history, and asserts the same hashes and outcomes as this release recorded.
fn goes_on_alike(node: &Node) {
    node.goes_on_as_recorded(&further(node.applied()), "v1/further.txt");
}

#[test]
fn the_next_release_behaves_like_the_current_one_after_reindexing_an_old_data_directory() {
    let home = Home::copy_of("v1/node");
    // The new indexes have not been built yet. The integrity check must not report that as damage.
    sound(&home);
    let node = home.open().unwrap();
    let hash = std::fs::read_to_string(golden("v1/node.hash")).unwrap();
    assert_eq!(format!("{:032x}", node.state.applied().hash.0), hash.trim());
    assert_eq!(node.state.level(), Level::FIRST);
    indexed(&node);
    goes_on_alike(&node);
    indexed(&node);
    assert!(versions(&node).values().all(|version| *version == 1));
    let applied = node.state.applied();
    node.close();
    sound(&home);
    assert_eq!(home.open().unwrap().state.applied(), applied);
}

#[test]
fn the_next_release_behaves_like_the_current_one_after_reindexing_an_old_snapshot() {
    let home = Home::empty();
    let node = home.create();
    node.install(&unhex("v1/snapshot.hex")).unwrap();
    indexed(&node);
    goes_on_alike(&node);
    indexed(&node);
    node.close();
    sound(&home);
}

#[test]
fn at_feature_level_2_the_next_release_stores_the_same_data_as_the_current_release() {
    let home = Home::copy_of("v1/node");
    let node = home.open().unwrap();
    node.goes_on_as_recorded(&raised(node.applied()), "v2/further.txt");
    let other_home = Home::empty();
    let other = other_home.create();
    other.install(&unhex("v2/snapshot.hex")).unwrap();
    assert_eq!(other.state.applied(), node.state.applied());
    indexed(&other);
}

#[test]
fn a_new_command_is_refused_below_its_feature_level_and_changes_nothing() {
    let (home, node) = at_level_1();
    let order = node.state.read(orders).unwrap().remove(0);
    for command in raises(Level::NEWEST) {
        ask(&node, command);
    }
    let before = node.state.applied().hash;
    let refused = outcome(&node, annotate(order.id));
    assert_eq!(refused, Outcome::Refused(Refusal::FeatureUnavailable { level: NOTES.0 }));
    assert_eq!(node.state.applied().hash, before);
    node.close();
    sound(&home);
}

#[test]
fn at_its_new_feature_level_the_next_release_writes_new_row_formats_and_still_reads_old_ones() {
    let (home, node) = at_level_1();
    // Use customers and idempotency keys that do not occur in the shared history.
    let keyed = buy(900_001, 77, PoolId::Product(product(1)), 1, Some(1));
    let first = ask(&node, keyed.clone());
    let bought = order_in(first.outcome().unwrap());
    assert_eq!(first.outcome.0[0], 1);

    for command in raises(Level::NEWEST) {
        ask(&node, command);
    }
    assert_eq!(outcome(&node, raise(NOTES)), Outcome::Done(Done::FeatureLevel(NOTES.0)));
    assert_eq!(node.state.level(), NOTES);
    assert!(versions(&node).values().all(|version| *version == 1), "nothing is rewritten");

    let noted = order_in(outcome(&node, annotate(bought.id)));
    let now = node.state.applied().now;
    let row = noted.row;
    assert_eq!(row.version, bought.row.version + 1);
    let mut expected = Order { row, ..bought.clone() };
    expected.extra.noted_at = Some(now);
    assert_eq!(noted, expected);
    let later = order_in(outcome(&node, buy(900_002, 78, PoolId::Product(product(1)), 1, None)));

    let check = |node: &Node| {
        let versions = versions(node);
        let second: Vec<_> = versions.iter().filter(|(_, version)| **version == 2).collect();
        assert_eq!(second, [(&later.id.min(noted.id), &2), (&later.id.max(noted.id), &2)]);
        let read = |view: &ReadView| {
            let written = view.get::<OrderNote>(noted.id).unwrap();
            assert_eq!((written.author, written.row.version), (UserId::new(1), 1));
            assert_eq!(view.rows::<OrderNote>(OrderId::new(0), 9), [written]);
            let orders = orders(view);
            let is_noted = |order: &&Order| order.extra.noted_at.is_some();
            assert_eq!(orders.iter().filter(is_noted).collect::<Vec<_>>(), [&noted]);
            assert!(orders.contains(&later) && orders.len() == versions.len());
        };
        node.state.read(read).unwrap();
        assert_eq!(node.state.level(), NOTES);
    };
    check(&node);
    // The receipt holds the outcome as it was stored at level 1.
    let again = ask(&node, keyed);
    assert!(again.replayed);
    assert_eq!(again.outcome, first.outcome);
    assert_eq!(order_in(again.outcome().unwrap()), bought);

    let applied = node.state.applied();
    node.close();
    sound(&home);
    let node = home.open().unwrap();
    assert_eq!(node.state.applied(), applied);
    check(&node);

    let other_home = Home::empty();
    let other = other_home.create();
    other.install(&node.snapshot()).unwrap();
    assert_eq!(other.state.applied(), applied);
    check(&other);
    assert_eq!(ask(&other, annotate(later.id)), ask(&node, annotate(later.id)));
    assert_eq!(other.state.applied(), node.state.applied());
    other.close();
    sound(&other_home);
}

/// Encodes a committed command as a log entry. `unlogged` is the inverse.
fn logged(entry: &Committed, level: Level) -> Entry {
    let mut bytes = BytesMut::new();
    bytes.put_i64_le(entry.stamp.now.get());
    if let Some(command) = &entry.command {
        bytes.put_slice(&codec::encode_command(command, level));
    }
    Entry { index: entry.stamp.revision.get(), bytes: bytes.freeze() }
}

/// Stops the node and compares it with its fixture. With `UPDATE_GOLDENFILES`, first records its
/// files and snapshot as that fixture.
fn record(home: &Home, node: Node, name: &str) {
    let applied = node.state.applied();
    let snapshot = hex_lines(&node.snapshot());
    node.close();
    if updating() {
        std::fs::create_dir_all(golden("next").join(name)).unwrap();
        for file in FILES {
            std::fs::copy(home.path().join(file), golden("next").join(name).join(file)).unwrap();
        }
        recorded(&format!("next/{name}.hex"), &snapshot);
    }
    let home = Home::copy_of(&format!("next/{name}"));
    sound(&home);
    assert_eq!(Inspection::open(&home.path()).unwrap().applied(), applied);
}

/// Fixture for the build without `next`: a node that stopped at level 1, with the raises up to
/// the next level in its log.
#[test]
fn replaying_the_log_of_the_level_1_fixture_raises_the_node_to_the_next_feature_level() {
    let home = Home::copy_of("v1/node");
    let node = home.open().unwrap();
    let old = &further(node.applied())[..20];
    let order = node.state.read(orders).unwrap().remove(0).id;
    let Committed { stamp, .. } = old[19];
    let new = raises(NOTES).chain([annotate(order), tick()]).map(Some);
    let new: Vec<Committed> = (1..)
        .zip(new)
        .map(|(n, command)| committed(stamp.revision.get() + n, stamp.now.get(), command))
        .collect();
    let entries = old.iter().map(|entry| logged(entry, Level::FIRST));
    let entries = entries.chain(new.iter().map(|entry| logged(entry, NOTES)));
    node.log.append(entries.collect(), done().0);
    node.account_of(&old[..10]);
    record(&home, node, "level-1");

    // Check that replaying the fixture's log reaches the next level.
    let node = Home::copy_of("next/level-1");
    let node = node.open().unwrap();
    let logged = node.log.read(node.applied() + 1..u64::MAX, usize::MAX).unwrap();
    let entries: Vec<_> = logged.iter().map(|entry| unlogged(entry).unwrap()).collect();
    assert_eq!(entries.len(), 10 + new.len());
    node.account_of(&entries);
    assert_eq!(node.state.level(), NOTES);
    assert!(node.state.read(|view| view.get::<OrderNote>(order)).unwrap().is_some());
}

/// Fixture for the build without `next`: a node at the next level.
#[test]
fn a_new_node_raised_to_the_next_feature_level_matches_the_recorded_fixture() {
    let home = Home::empty();
    let node = home.create();
    for (revision, command) in (1..).zip(raises(Level::NEWEST)) {
        node.apply(&committed(revision, 1_000, Some(command))).unwrap();
    }
    assert_eq!(outcome(&node, raise(NOTES)), Outcome::Done(Done::FeatureLevel(NOTES.0)));
    record(&home, node, "raised");
}

#[test]
fn adding_an_optional_field_to_a_command_keeps_the_old_encoding_when_the_field_is_unset() {
    let receive = |note: Option<&str>| {
        let extra = ReturnReceiveExtra { note: note.map(Into::into), lines: Vec::new() };
        by_staff(Action::ReturnReceive(ReturnReceive { id: OrderId::new(7), restock: true, extra }))
    };
    let plain = receive(None);
    let noted = receive(Some("worn"));
    let [old, new] = [&plain, &noted].map(|it| codec::encode_command(it, NOTES));
    // Tag and version, then the fields; the last two bytes are the id and `restock`.
    assert_eq!((&old[..3], &old[old.len() - 2..]), (&[17, 0, 1][..], &[7, 1][..]));
    assert_eq!(new[2], 3, "a release without the field knows no such version");
    assert!(new[3..].starts_with(&old[3..]));
    assert_eq!(
        [&old, &new].map(|it| codec::decode_command(it).unwrap()),
        [plain.clone(), noted.clone()]
    );
    assert!(!codec::is_known_command(&[17, 0, 4]));

    assert_eq!(unavailable(&plain.action, Level::FIRST), None);
    let refusal = Refusal::FeatureUnavailable { level: NOTES.0 };
    assert_eq!(unavailable(&noted.action, Level::NEWEST), Some(refusal));
    assert_eq!(unavailable(&noted.action, NOTES), None);
}
