//! Which survivor a cluster is recovered from, and power loss during the recovery.

use std::path::Path;
use std::sync::Arc;

use firstcome_domain::command::ClockAdvance;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::test_clock::TestClock;
use firstcome_domain::{Action, Actor, Role, UserId, View as _};
use firstcome_sim_disk::{Policy, SimDisk};
use firstcome_storage::{Log, LogOptions, log};
use openraft::entry::RaftEntry as _;

use super::*;
use crate::format::types::{self, LeaderId, Proposal};

fn identity(node_id: u64) -> Identity {
    let cluster_uuid = "c".to_owned();
    let name = format!("n{node_id}");
    Identity {
        format: 1,
        cluster_uuid,
        incarnation: 0,
        node_id,
        name,
        state: IdentityState::Active,
        first_level: None,
    }
}

/// One of five voters.
fn survivor(id: u64, term: u64, last: u64) -> Survivor {
    Survivor {
        identity: identity(id),
        term,
        leader: 1,
        last,
        committed: 0,
        applied: 0,
        log_time_ms: 0,
        members: BTreeMap::new(),
        voters: vec![(1..=5).collect()],
        damage: None,
    }
}

fn chosen(survivors: &[Survivor]) -> Result<u64, Unrecoverable> {
    Survivor::choose(survivors, false).map(|best| best.identity.node_id)
}

#[test]
fn recovery_prefers_the_survivor_with_the_later_term_over_one_with_a_longer_log() {
    assert_eq!(chosen(&[survivor(1, 3, 10), survivor(2, 2, 99)]), Ok(1));
    assert_eq!(chosen(&[survivor(1, 3, 11), survivor(2, 3, 10)]), Ok(1));
    let equal = |ids: [u64; 2]| chosen(&ids.map(|id| survivor(id, 3, 10)));
    assert_eq!(equal([1, 2]), equal([2, 1]));
}

#[test]
fn recovery_is_refused_if_a_majority_of_the_voters_survives() {
    let of = |ids: [u64; 3]| ids.map(|id| survivor(id, 1, 1));
    assert_eq!(chosen(&of([1, 2, 3])), Err(Unrecoverable::HasMajority));
    assert_eq!(chosen(&of([1, 2, 2])), Ok(2), "named twice");
    assert_eq!(chosen(&of([1, 2, 6])), Ok(6), "a learner");
    let mut changing = of([1, 2, 3]);
    changing[2].voters.push([3, 4, 5].into());
    assert_eq!(chosen(&changing), Ok(3));
    changing[0].identity.incarnation = 1;
    assert!(matches!(chosen(&changing), Err(Unrecoverable::OtherHistory(..))));
}

/// An entry that adds 1 to a row.
fn increment(index: u64) -> log::Entry {
    let actor = Actor::User { id: UserId::new(0), role: Role::Admin };
    let action = Action::ClockAdvance(ClockAdvance { by_ms: 1 });
    let command = Command::new(actor, action);
    let proposal = Proposal { now: 1, command: codec::encode_command(&command, Level::FIRST) };
    let id = types::LogId { leader_id: LeaderId { term: 1, node_id: 2 }, index };
    log::Entry { index, bytes: Entry::new(id, Payload::Normal(proposal)).bytes().clone() }
}

#[test]
fn a_recovery_that_loses_power_at_any_point_applies_each_entry_once() {
    let disk = SimDisk::new();
    let path = Path::new("/n1");
    let dir = DataDir::create_on(Arc::new(disk.clone()), path, &identity(1)).unwrap();
    let log = Log::open_inline(&dir, LogOptions::default()).unwrap();
    log.append((0..3).map(increment).collect(), Box::new(Result::unwrap));
    drop((log, dir));
    let own = Peer { name: "n1".to_owned(), api: String::new(), peer: String::new() };
    let run = |disk: &SimDisk| {
        let dir = DataDir::open_on(Arc::new(disk.clone()), path).unwrap();
        recover(dir, &own, |_| Vec::new()).unwrap();
    };
    let look = |disk: &SimDisk| Inspection::open_on(Arc::new(disk.clone()), path).unwrap();
    let disk = disk.copy();
    let before = Survivor::read(&look(&disk)).unwrap();
    run(&disk);

    let mut point = disk.crash_points();
    while point.step() {
        for policy in [Policy::DropUnsynced, Policy::KeepAll] {
            let disk = point.crash(policy);
            let at = point.at();
            let found = Survivor::read(&look(&disk)).unwrap();
            if found.identity.incarnation == 0 {
                assert!(found == before || found.identity.state == IdentityState::Recovering);
                run(&disk);
            }
            let after = look(&disk);
            let sum = after.read(|rows| rows.get::<TestClock>(()).map(|row| row.ahead_ms));
            assert_eq!(sum.unwrap(), Some(3), "call {at}, {policy:?}");
            assert_eq!(Survivor::read(&after).unwrap().voters, [BTreeSet::from([1])]);
        }
    }
}
