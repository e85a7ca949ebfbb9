//! A leader steps down when the other voters would make more progress without it.
//!
//! Raft replaces a leader only when its heartbeats stop. They are small, and go out on connections that
//! the leader opens, so they survive many faults that stop the sale. The test here is progress instead,
//! whatever the cause: see docs/internals/adr/0027-health-is-progress.md.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;

use crate::core::Core;
use crate::core::links::Topology;
use crate::interface::vitals::Vitals;
use crate::membership::admin;
use crate::monitor::progress::PERIOD;
use crate::network::protocol::{Request, TransferRequest};

/// How long a leader that stepped down does not stand for election. Its log may be the longest, so
/// it would win again.
const HOLD_OFF: Duration = Duration::from_secs(10);

/// Consecutive checks that must find the leader cut off: longer than it takes to learn that a link
/// has recovered.
const CUT_OFF_CHECKS: u32 = 3;

/// The most round trips that a new leader needs for its first commit: two dials and two appends.
const FIRST_COMMIT_ROUND_TRIPS: u32 = 8;

/// Why a leader steps down.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Fault {
    /// It lacks sound links to a majority.
    CutOff,
    /// Its entries do not arrive.
    NotReplicating,
    /// It does not apply what is committed, although others do.
    NotApplying,
}

/// What a leader knows at one check.
struct Situation<'s> {
    id: u64,
    halves: &'s [BTreeSet<u64>],
    topology: Topology,
    /// The vitals of all voters, itself included.
    vitals: BTreeMap<u64, Vitals>,
    is_cut_off: bool,
    is_commit_stalled: bool,
    is_apply_stalled: bool,
}

impl Situation<'_> {
    /// Decides whether the leader should step down, and returns the fault and the successor's id.
    /// Returns `None` if there is no fault that another leader would cure, or no successor. A
    /// successor must be allowed to lead, have all committed entries, and reach a majority without
    /// this node.
    fn verdict(&self) -> Option<(Fault, u64)> {
        let own = self.vitals.get(&self.id)?;
        let candidates = self.vitals.iter().filter(|(id, it)| {
            **id != self.id
                && it.may_lead
                && it.last >= own.committed
                && self.topology.has_majority(**id, self.halves, Some(self.id))
        });
        let (successor, next) = candidates.max_by_key(|(_, it)| it.last)?;
        // If a majority has received the next entry, their disks are slow, and another leader would
        // not help.
        let has_next = |id: &&u64| self.vitals.get(id).is_some_and(|it| it.last > own.committed);
        let has_arrived =
            self.halves.iter().all(|half| half.iter().filter(has_next).count() * 2 > half.len());
        let fault = if self.is_commit_stalled && !has_arrived {
            Fault::NotReplicating
        } else if self.is_apply_stalled && next.applied > own.applied {
            Fault::NotApplying
        } else if self.is_cut_off {
            Fault::CutOff
        } else {
            return None;
        };
        Some((fault, *successor))
    }
}

/// Periodically checks this node while it leads, and transfers leadership if it is cut off or
/// stalled and another voter would do better. This node then stays out of elections for `HOLD_OFF`.
pub(crate) async fn run(core: Arc<Core>) {
    let mut cut_off_checks = 0;
    loop {
        core.next_period(PERIOD).await;
        let leads = core.leadership.is_leader();
        cut_off_checks =
            if leads && !core.leadership.is_connected() { cut_off_checks + 1 } else { 0 };
        if leads
            && let Some((fault, successor)) = check_leader(&core, cut_off_checks >= CUT_OFF_CHECKS)
        {
            tracing::warn!(
                ?fault,
                successor,
                "giving up leadership: `firstcome manual runbook/network`"
            );
            core.leadership.set_given_way(true);
            core.update_candidacy();
            hand_over(&core, fault, successor).await;
            tokio::time::sleep(HOLD_OFF).await;
            core.leadership.set_given_way(false);
            core.update_candidacy();
            cut_off_checks = 0;
        }
    }
}

/// Gathers the voters' health reports, and returns the fault and the successor's id if this leader
/// should step down. Returns `None` if there is no fault that another leader would cure, or no
/// eligible successor. It uses the stored reports, and sends nothing. `is_cut_off` is the caller's
/// finding that this leader lacks working links to a majority.
fn check_leader(core: &Core, is_cut_off: bool) -> Option<(Fault, u64)> {
    let (seen, patience) = (core.membership(), core.options.patience());
    let distance = core.links.longest_round_trip() * FIRST_COMMIT_ROUND_TRIPS;
    // For a release that sends no vitals, the last acknowledged index stands in for them.
    let assumed =
        |id| Some(Vitals { may_lead: true, last: admin::matched(core, id)?, ..Vitals::default() });
    let vitals = seen.voter_ids().filter_map(|id| {
        let told = if id == core.id() { Some(core.vitals()) } else { core.links.vitals(id) };
        let mut vitals = told.or_else(|| assumed(id).filter(|_| core.links.is_heard(id)))?;
        // Vitals arrive with pings, so those of a follower are older than the last commit of a busy
        // leader. Judged by them alone, no follower would ever qualify as its successor.
        vitals.last = vitals.last.max(admin::matched(core, id).unwrap_or_default());
        Some((id, vitals))
    });
    let situation = Situation {
        id: core.id(),
        halves: seen.membership().get_joint_config(),
        topology: core.links.topology(core.id()),
        vitals: vitals.collect(),
        is_cut_off,
        is_commit_stalled: core.commit_stall() >= patience + distance,
        // One large entry may take long everywhere.
        is_apply_stalled: core.apply_stall() >= patience * 2,
    };
    situation.verdict()
}

/// Starts a leadership transfer to `successor`, and then asks it to take over even if it lacks
/// uncommitted entries. In between, waits `election_min` for it to catch up, unless the fault is
/// `NotReplicating`. Does not check that it has taken over.
async fn hand_over(core: &Core, fault: Fault, successor: u64) {
    let vote = core.leadership.metrics().borrow_watched().vote;
    // This stops writes and heartbeats. The successor takes over once it has the whole log.
    drop(admin::begin_transfer(core, successor).await);
    if fault != Fault::NotReplicating {
        tokio::time::sleep(core.options.election_min).await;
    }
    // The successor may never get the rest of the log, and needs only what is committed, which the
    // voters enforce. If it has taken over already, it ignores this request.
    let request = TransferRequest { from: (&vote).into(), to: successor, last: None };
    core.call(successor, Request::Transfer(request), core.options.rpc_timeout).await;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::interface::vitals::LinkState;

    /// Returns the step-down decision for a test cluster, after applying `change`. Node 1 leads,
    /// and has committed and applied 10 of its 12 entries. `lasts` are the last indexes of the
    /// others.
    fn verdict(lasts: &[u64], change: impl FnOnce(&mut Situation)) -> Option<(Fault, u64)> {
        let vitals =
            |last| Vitals { may_lead: true, last, committed: 10, applied: 10, ..Vitals::default() };
        let halves = [(1..=lasts.len() as u64 + 1).collect()];
        let mut situation = Situation {
            id: 1,
            halves: &halves,
            topology: Topology(BTreeMap::new()),
            vitals: (1..).zip([12].iter().chain(lasts).copied().map(vitals)).collect(),
            is_cut_off: false,
            is_commit_stalled: false,
            is_apply_stalled: false,
        };
        change(&mut situation);
        situation.verdict()
    }

    #[test]
    fn a_leader_gives_way_to_the_voter_with_the_longest_log() {
        assert_eq!(verdict(&[10, 9], |_| ()), None);
        assert_eq!(verdict(&[12, 11], |it| it.is_cut_off = true), Some((Fault::CutOff, 2)));
        let stalled = verdict(&[9, 10], |it| it.is_commit_stalled = true);
        assert_eq!(stalled, Some((Fault::NotReplicating, 3)));
    }

    #[test]
    fn the_leader_stays_if_another_would_be_as_slow() {
        assert_eq!(verdict(&[12, 10], |it| it.is_commit_stalled = true), None, "their disks");
        assert_eq!(verdict(&[12, 12], |it| it.is_apply_stalled = true), None, "a large entry");
        let own_disk = verdict(&[11, 12], |it| {
            it.is_apply_stalled = true;
            it.vitals.get_mut(&3).unwrap().applied = 12;
        });
        assert_eq!(own_disk, Some((Fault::NotApplying, 3)));
    }

    #[test]
    fn the_leader_stays_unless_the_others_have_a_quorum_and_a_candidate() {
        assert_eq!(verdict(&[10], |it| it.is_cut_off = true), None, "two voters");
        let third_is_down = verdict(&[10, 10], |it| {
            it.is_commit_stalled = true;
            it.topology.0.insert((2, 3), LinkState::Blocked);
        });
        assert_eq!(third_is_down, None);
        let unfit = verdict(&[10, 9], |it| {
            it.is_cut_off = true;
            it.vitals.get_mut(&2).unwrap().may_lead = false;
        });
        assert_eq!(unfit, None, "one does not stand, and the other lacks a committed entry");
    }
}
