//! The application hooks that Raft calls. They decide which commands are refused without a log entry,
//! and which commands the leader proposes on its own.

use firstcome_domain::audit::{self, AuditEntry};
use firstcome_domain::command::{
    AutomaticChange, ClusterChange, ClusterRequest, FeatureLevelRaise, OutageEnd, RaiseExtra, Tick,
};
use firstcome_domain::extension::lazy;
use firstcome_domain::journal::retention;
use firstcome_domain::kernel::version::{Level, RELEASE};
use firstcome_domain::keyring::Keyring;
use firstcome_domain::restore::{self, Restored, ShopMode, StaleData};
use firstcome_domain::test_clock::TestClock;
use firstcome_domain::user::row::ActiveAdmins;
use firstcome_domain::{
    Action, Actor, Command, Done, Millis, Outcome, Role, UserId, View as _, expiry,
};
use firstcome_raft::{Application, EarlyAnswer};
use firstcome_storage::query::ReadView;

use crate::backup::keeps_history;

/// The shop's implementation of the application hooks that Raft calls on every node.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shop;

const TICK: Command = Command::by_node(Action::Tick(Tick));

/// Returns whether the cluster has an admin who has an account, and is neither blocked nor erased.
pub fn has_admin(rows: &ReadView) -> bool {
    !rows.scan::<ActiveAdmins>(UserId::new(0), UserId::new(u128::MAX), 1).is_empty()
}

impl Application for Shop {
    /// Refuses a purchase without writing a log entry if it is certain to fail, for example because the
    /// sale is not open, is sold out or does not exist. Returns `None` if the command must go through
    /// the Raft log.
    fn answer_early(
        &self,
        command: &Command,
        rows: &ReadView,
        clock: Option<Millis>,
    ) -> Option<EarlyAnswer> {
        let refusal = rows.early_refusal(command, clock)?;
        let answer = if refusal.needs_current_rows() {
            EarlyAnswer::FromCurrent
        } else {
            EarlyAnswer::FromRecent
        };
        Some(answer(Outcome::Refused(refusal)))
    }

    fn adds_rows(&self, command: &Command, rows: &ReadView) -> bool {
        rows.adds_rows(command)
    }

    /// Returns whether the command is needed to repair a cluster: a membership change, a login, a
    /// session renewal, a logout, or the report that the data is out of date.
    fn is_for_repair(&self, command: &Command) -> bool {
        matches!(
            command.action,
            Action::ClusterChange(_)
                | Action::SessionOpen(_)
                | Action::SessionOpenWithCode(_)
                | Action::SessionRotate(_)
                | Action::SessionClose(_)
                | Action::LoginFail(_)
                | Action::StaleDataReport(_)
        )
    }

    fn audit(&self, change: AutomaticChange) -> Option<Command> {
        let action =
            Action::ClusterChange(ClusterChange { request: ClusterRequest::Automatic(change) });
        Some(Command::by_node(action))
    }

    /// Returns the command that raises a new cluster to feature level `to`, or `None` if the cluster is
    /// not new. A cluster is new until it has a keyring, which is the first thing that it stores.
    ///
    /// The command's actor is an admin, so that a node of an earlier release stops when it applies the
    /// command. With a node as the actor, such a release would just refuse the command and keep running
    /// at the old level.
    fn raise_new_cluster(&self, rows: &ReadView, to: Level) -> Option<Command> {
        let raise = FeatureLevelRaise {
            to: to.0,
            release: RELEASE.to_owned(),
            extra: RaiseExtra::default(),
        };
        let actor = Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin };
        let action = Action::FeatureLevelRaise(raise);
        let is_new = rows.get::<Keyring>(()).is_none();
        if !is_new {
            return None;
        }
        Some(Command::new(actor, action))
    }

    /// Returns whether the cluster has no active admin.
    fn is_unclaimed(&self, rows: &ReadView) -> bool {
        !has_admin(rows)
    }

    fn due(&self, rows: &ReadView, now: Millis) -> Option<Command> {
        if restore::next_timer(rows).is_some_and(|at| at <= now) { Some(TICK) } else { None }
    }

    /// Returns a `Tick` command if stored outcomes of requests, events, sessions or similar rows have
    /// expired and are due for removal.
    fn housekeeping(&self, rows: &ReadView, now: Millis) -> Option<Command> {
        if retention::is_due(rows, now) || expiry::is_due(rows, now) { Some(TICK) } else { None }
    }

    fn ahead_ms(&self, rows: &ReadView) -> i64 {
        rows.get::<TestClock>(()).map_or(0, |clock| clock.ahead_ms)
    }

    fn restored_to(&self, rows: &ReadView) -> Option<Millis> {
        rows.get::<Restored>(()).map(|restored| restored.to)
    }

    fn is_on_hold(&self, rows: &ReadView) -> bool {
        ShopMode::of(rows) != ShopMode::Open
    }

    fn is_removed_by_operator(&self, rows: &ReadView, name: &str, old_id: u64) -> bool {
        audit::is_removed_by_staff(rows, name, old_id)
    }

    fn checks_new_leaders(&self, rows: &ReadView) -> bool {
        keeps_history(rows)
    }

    fn why_stale(&self, rows: &ReadView) -> Option<String> {
        rows.get::<StaleData>(()).map(|stale| stale.reason.clone())
    }

    /// Returns the command that extends payment deadlines after a period without a quorum, in which
    /// nobody could pay. Returns `None` if the outage was short, or no order is unpaid.
    fn after_outage(&self, rows: &ReadView, since: Millis, now: Millis) -> Option<Command> {
        let length_ms = now.get().saturating_sub(since.get());
        let matters = length_ms > rows.settings().outage_grace_min_ms && lazy::has_holds(rows);
        let action = Action::OutageEnd(OutageEnd { since });
        if !matters {
            return None;
        }
        Some(Command::by_node(action))
    }

    fn is_unfinished(&self, outcome: &Outcome) -> bool {
        matches!(outcome, Outcome::Done(Done::Ticked { more: true, .. }))
    }

    fn is_due_work(&self, command: &Command) -> bool {
        *command == TICK
    }
}
