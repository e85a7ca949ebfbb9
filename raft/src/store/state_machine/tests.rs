//! The Raft metadata that is stored after a batch of committed entries is applied.

use std::collections::{BTreeMap, BTreeSet};

use firstcome_domain::command::{FeatureLevelRaise, RaiseExtra};
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Action, Actor, Command, Role, UserId};
use openraft::entry::RaftEntry;
use openraft::testing::log::StoreBuilder;

use super::*;
use crate::format::entry::Entry;
use crate::format::types::{Address, LeaderId, LogId, Membership, Payload, Proposal};
use crate::interface::fatal::exit;
use crate::store::suite::OnDisk;

fn entry(index: u64, payload: Payload) -> EntryResponder<TypeConfig> {
    let id = LogId { leader_id: LeaderId { term: 1, node_id: 1 }, index };
    (Entry::new(id, payload), None)
}

fn membership(index: u64, members: &[u64]) -> EntryResponder<TypeConfig> {
    let voters = vec![BTreeSet::from([1])];
    let nodes: BTreeMap<u64, Address> =
        members.iter().map(|id| (*id, Address::default())).collect();
    entry(index, Payload::Membership(Membership::new(voters, nodes).unwrap()))
}

/// Story: only the last membership entry of a batch was read, so the id of a member that was added
/// and removed within one batch was assigned again.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_id_of_a_member_added_and_removed_in_one_batch_of_log_entries_is_not_reused() {
    let (_dir, _log, mut machine) = OnDisk::real().build().await.unwrap();
    let chunk = [membership(1, &[1]), membership(2, &[1, 7]), membership(3, &[1])];
    machine.apply(futures_util::stream::iter(chunk.map(Ok))).await.unwrap();
    assert_eq!(machine.meta.node_id_max, 7);
    // The highest id is in the checkpoint too, so it survives a restart and a snapshot transfer.
    assert_eq!(meta_of(&machine.state.checkpoint().unwrap()).unwrap().node_id_max, 7);
    let nodes: Vec<u64> = machine.meta.stored_membership().nodes().map(|(id, _)| *id).collect();
    assert_eq!(nodes, [1]);
}

/// Returns a log entry with `command`, as a leader of a later release would send it.
fn proposal(index: u64, command: Bytes) -> EntryResponder<TypeConfig> {
    entry(index, Payload::Normal(Proposal { now: 1, command }))
}

/// Raises the level to one that only a later release knows.
fn raise() -> Bytes {
    raise_to(Level::KNOWN.0 + 1)
}

fn raise_to(to: u16) -> Bytes {
    let release = "7.8.9".to_owned();
    let raise =
        Action::FeatureLevelRaise(FeatureLevelRaise { to, release, extra: RaiseExtra::default() });
    let actor = Actor::User { id: UserId::new(1), role: Role::Admin };
    codec::encode_command(&Command::new(actor, raise), Level::KNOWN)
}

/// Returns a command with a tag that no release uses.
fn unknown() -> Bytes {
    [&[0xff, 0xff], &raise()[2..]].concat().into()
}

/// A leader of a later release raised the level, or sent a command that only its release has.
/// Story: when both came at once, the error named the unknown command 900, but not the release that
/// sent it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_entry_from_a_newer_release_is_not_applied_and_the_node_exits_with_76() {
    let unnamed = "command 65535, version 1,";
    // Entry 2 raises the level to 2, and so on up to the highest known one. A blank entry follows.
    let known = u64::from(Level::KNOWN.0);
    for (commands, words, applied) in [
        (vec![raise()], "7.8.9", known),
        (vec![raise(), unknown()], "7.8.9", known),
        (vec![unknown()], unnamed, known + 1),
        (vec![unknown(), raise()], unnamed, known + 1),
    ] {
        let (_dir, _log, mut machine) = OnDisk::real().build().await.unwrap();
        let raises = (2..=Level::KNOWN.0).map(|to| proposal(to.into(), raise_to(to)));
        let before: Vec<_> = [entry(1, Payload::Blank)].into_iter().chain(raises).collect();
        machine.apply(futures_util::stream::iter(before.into_iter().map(Ok))).await.unwrap();
        let commands = (known + 2..).zip(commands).map(|(index, command)| proposal(index, command));
        let chunk: Vec<_> =
            [entry(known + 1, Payload::Blank)].into_iter().chain(commands).collect();
        machine.apply(futures_util::stream::iter(chunk.into_iter().map(Ok))).await.unwrap_err();
        let (code, why) = machine.fatal.first().expect("the node ends");
        assert_eq!(code, exit::IDENTITY, "{why}");
        assert!(why.contains(words) && why.contains(codec::RELEASE), "{why}");
        assert_eq!(machine.state.applied().revision, Some(Revision::new(applied)));
    }
}

/// Story: the mismatch was noticed only after the snapshot had replaced the working state.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_whose_metadata_has_the_wrong_log_position_is_refused_and_changes_nothing() {
    let (_sender_dir, _log, mut sender) = OnDisk::real().build().await.unwrap();
    let chunk = [membership(1, &[1]), entry(2, Payload::Blank)];
    sender.apply(futures_util::stream::iter(chunk.map(Ok))).await.unwrap();
    let Snapshot { mut meta, snapshot } = sender.get_current_snapshot().await.unwrap().unwrap();
    let SnapshotData::Outgoing(mut reader) = snapshot else { panic!("it goes out") };
    let (_dir, _log, mut machine) = OnDisk::real().build().await.unwrap();
    let mut writer = machine.state.receive().unwrap();
    while let Some(chunk) = reader.next_chunk().unwrap() {
        writer.write_chunk(&chunk).unwrap();
    }
    meta.last_log_id.as_mut().expect("two entries").index = 3;
    let incoming = SnapshotData::Incoming(Box::new(writer));
    machine.install_snapshot(&meta, incoming).await.unwrap_err();
    assert_eq!(machine.fatal.first().map(|(code, _)| code), Some(exit::CORRUPT));
    assert_eq!(machine.state.applied().revision, None);
    assert_eq!(machine.meta, stored::Meta::default());
}

/// Story: a row from a later release was reported as damaged (exit code 65).
#[tokio::test]
async fn metadata_from_a_newer_release_is_reported_as_incompatible_not_as_corrupt() {
    let (_dir, _log, machine) = OnDisk::real().build().await.unwrap();
    let meta = |first: u8| {
        let bytes = [&[first], &codec::encode(&stored::Meta::default())[1..]].concat();
        meta_of(&Applied { meta: bytes.into(), ..machine.state.applied() })
    };
    assert_eq!(meta(1).unwrap(), stored::Meta::default());
    assert!(matches!(meta(0), Err(Error::Corrupt { .. })));
    assert!(matches!(meta(2), Err(Error::Foreign { .. })));
}
