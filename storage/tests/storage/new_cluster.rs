//! The entry that raises a new cluster's level also writes its settings, which level 1 cannot
//! encode.

use firstcome_domain::audit::AuditEntry;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::settings::Settings;
use firstcome_domain::{Actor, Command, Role, View as _};
use firstcome_storage::inspect::Inspection;

use crate::contents::contents;
use crate::recorded::{Home, Node};
use crate::shop::{committed, raise};

const DAY: i64 = 24 * 60 * 60 * 1_000;

/// The timers for shipping, delivery, the return window and returns, if there is a row.
fn timers(node: &Node) -> Option<[Option<i64>; 4]> {
    let row = node.state.read(|view| view.get::<Settings>(())).unwrap()?;
    Some([row.ship_after_ms, row.deliver_after_ms, Some(row.return_window_ms), row.return_after_ms])
}

#[test]
fn the_settings_of_a_new_cluster_survive_a_restart_and_a_snapshot() {
    let expected = Some([None, Some(7 * DAY), Some(14 * DAY), None]);
    let home = Home::empty();
    let node = home.create();
    let actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };
    node.apply(&committed(1, 1_000, Some(Command { actor, ..raise(Level::SECOND) }))).unwrap();
    assert_eq!(timers(&node), expected);
    let applied = node.state.applied();
    let before = contents(&node.state);
    node.close();
    assert_eq!(Inspection::open(&home.path()).unwrap().check().unwrap(), []);

    let node = home.open().unwrap();
    let other_home = Home::empty();
    let other = other_home.create();
    other.install(&node.snapshot()).unwrap();
    for node in [node, other] {
        assert_eq!((node.state.level(), node.state.applied()), (Level::SECOND, applied.clone()));
        assert_eq!(timers(&node), expected);
        assert_eq!(contents(&node.state), before);
    }
}

#[test]
fn raising_an_existing_cluster_to_feature_level_2_does_not_create_a_settings_row() {
    let home = Home::copy_of("v1/node");
    let node = home.open().unwrap();
    let now = node.state.applied().now.get();
    node.apply(&committed(node.applied() + 1, now, Some(raise(Level::SECOND)))).unwrap();
    assert_eq!((node.state.level(), timers(&node)), (Level::SECOND, None));
}
