//! Determines which [modes](crate::interface::mode) this node is in. A mode is a state, such as being
//! drained or having no leader, that restricts what the node may do.

use std::sync::atomic::Ordering;

use super::Core;
use super::health::AwaitedVote;
use super::progress::Indexes;
use crate::interface::mode::{Activity, Mode};
use crate::interface::status::BELOW_FLOOR;
use crate::interface::vitals::Vitals;

/// A node counts as lagging when it has this many committed entries left to apply.
const LAG_MAX: u64 = 10_000;

impl Core {
    /// Returns whether this node may perform `activity` now, that is, whether it is in no restricting
    /// state (mode) that forbids it.
    pub(crate) fn may(&self, activity: Activity) -> bool {
        self.obstacles(activity).next().is_none()
    }

    /// Returns the modes that this node is currently in and that forbid `activity`. Modes that allow the
    /// activity are not evaluated, which keeps the check cheap for a request.
    pub(crate) fn obstacles(&self, activity: Activity) -> impl Iterator<Item = Mode> {
        let forbidding = Mode::ALL.into_iter().filter(move |it| it.forbids().contains(&activity));
        forbidding.filter(|mode| self.is_in(*mode))
    }

    /// Returns whether `mode`, a restricting state such as `Leaderless` or `Drained`, currently applies
    /// to this node.
    pub(crate) fn is_in(&self, mode: Mode) -> bool {
        match mode {
            Mode::Stopping => self.admission.is_draining(),
            Mode::Drained => self.health.is_drained(),
            // Also check whether the data directory is known to have lost a file. A write may discover
            // that up to a second before the node is marked as quarantined.
            Mode::Quarantined => {
                self.leadership.is_quarantined() || self.log.loss_detector().has_found_loss()
            }
            Mode::Cloned => self.leadership.is_suspended(),
            Mode::Leaderless => self.why_leaderless().is_some(),
            Mode::Lagging => self.unapplied() > LAG_MAX,
            // A node without a leader does not count as catching up, because it has nothing to catch up
            // with.
            Mode::CatchingUp => !self.has_caught_up() && !self.is_in(Mode::Leaderless),
            Mode::Forming => {
                self.awaits_first_level.load(Ordering::Acquire)
                    && self.leadership.leader().is_some()
            }
            // Stale data stays at its level, and admins must still reach the shop. A new cluster and
            // an empty node have other modes.
            Mode::BelowFloor => {
                self.is_below_floor()
                    && !self.health.is_stale()
                    && !self.awaits_first_level.load(Ordering::Acquire)
                    && self.applied.get() > 0
            }
            Mode::Repairing => self.health.awaits_vote() && !self.has_vote(),
            Mode::Stale => self.health.is_stale(),
            Mode::OnHold => self.read(|rows| self.application.is_on_hold(rows)).unwrap_or(true),
            Mode::Disputed => self.health.is_disputed(),
            Mode::Comparing => {
                let term = self.leadership.leading_term();
                term.is_some_and(|term| self.clearance.is_awaited(term)) && self.has_bucket()
            }
            Mode::Unconfirmed => self.clearance.is_unconfirmed() && self.has_bucket(),
        }
    }

    /// Returns the text with which `/readyz` reports that this node is in `mode`, a state that restricts
    /// what the node may do.
    pub(crate) fn describe(&self, mode: Mode) -> String {
        let text = match mode {
            Mode::Stopping | Mode::Drained => "draining",
            Mode::Quarantined => "its files are damaged or gone",
            Mode::Cloned => "it may be the copy of another host",
            Mode::Leaderless => self.why_leaderless().unwrap_or("no leader is known"),
            Mode::Lagging => &format!("{} decided entries are not applied yet", self.unapplied()),
            Mode::CatchingUp => "it has not caught up with the leader yet",
            Mode::Forming => "a new cluster starts once all its nodes answer",
            Mode::BelowFloor => {
                let why = self.health.conditions().remove(BELOW_FLOOR);
                return why
                    .unwrap_or_else(|| "the shop's feature level is being raised".to_owned());
            }
            Mode::Repairing if self.health.awaited_vote() == Some(AwaitedVote::First) => {
                "it is not a voter yet"
            }
            Mode::Repairing => "it is repairing itself, and is not a voter again yet",
            Mode::Stale => "its data is out of date",
            Mode::OnHold => "the shop is closed",
            Mode::Disputed => "no state hash has a majority",
            Mode::Comparing => "it is comparing its data with the bucket",
            Mode::Unconfirmed => "the bucket has not answered yet",
        };
        text.to_owned()
    }

    /// Returns whether the feature level that this node has applied is too old for it to sell.
    pub(crate) fn is_below_floor(&self) -> bool {
        self.state.level() < *self.options.levels.start()
    }

    /// Builds the health report that this node sends with its pings: readiness, log indexes and
    /// link states.
    pub(crate) fn vitals(&self) -> Vitals {
        let Indexes { last, committed } = self.indexes();
        Vitals {
            is_ready: self.may(Activity::CountAsHealthy),
            may_lead: self.may_lead(),
            is_stalled: self.is_stuck(self.commit_stall()),
            last,
            committed,
            applied: self.applied.get(),
            links: self.links.own(),
        }
    }

    /// Returns how many committed entries this node has yet to apply.
    fn unapplied(&self) -> u64 {
        self.indexes().committed.saturating_sub(self.applied.get())
    }

    /// Returns whether the application keeps a copy of the log in a backup bucket, and checks new
    /// leaders against it.
    fn has_bucket(&self) -> bool {
        self.read(|rows| self.application.checks_new_leaders(rows)).unwrap_or(false)
    }
}
