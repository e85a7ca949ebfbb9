//! The application hooks that Raft calls.
//!
//! This crate does not know what a command means. The application says which commands can be
//! answered without a log entry, and what the leader should propose by itself.

use firstcome_domain::command::AutomaticChange;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::{Command, Millis, Outcome};
use firstcome_storage::query::ReadView;

/// An answer to a command that needs no log entry. The variant says how fresh the rows behind the answer
/// must be.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum EarlyAnswer {
    /// An answer that may come from rows up to 200 ms old, although they may have changed since.
    FromRecent(Outcome),
    /// An answer that needs a linearizable read: the rows must show everything that was decided before
    /// the command arrived.
    FromCurrent(Outcome),
}

/// The hooks through which Raft calls the application. They may be called on any node and from any task,
/// and must not block.
pub trait Application: Send + Sync + 'static {
    /// Answers a command from the local state, without a log entry. Returns `None` if it must be
    /// proposed. This is called for every command, so it must be cheap for those that are never
    /// answered early.
    ///
    /// The answer must be what applying the command to `rows` would give, and must change no row.
    /// The caller ensures that `rows` is as current as the answer needs. `clock` is this node's
    /// time, or `None` if its clock is skewed; log time is in `rows`.
    fn answer_early(
        &self,
        command: &Command,
        rows: &ReadView,
        clock: Option<Millis>,
    ) -> Option<EarlyAnswer>;

    /// Returns whether a command adds rows. Such a command is refused while disks are almost full.
    fn adds_rows(&self, _command: &Command, _rows: &ReadView) -> bool {
        false
    }

    /// Returns whether this command is one that operators use to repair the cluster. All other
    /// commands are refused while the voters' state hashes differ without a majority.
    fn is_for_repair(&self, _command: &Command) -> bool {
        false
    }

    /// Returns the command that records an automatic membership change in the audit log, if any. It
    /// is proposed before the change.
    fn audit(&self, _change: AutomaticChange) -> Option<Command> {
        None
    }

    /// Returns the command that raises a new cluster's feature level by one, to `to`. Returns `None`
    /// once the cluster is in use, because only an operator may raise the level then.
    fn raise_new_cluster(&self, _rows: &ReadView, _to: Level) -> Option<Command> {
        None
    }

    /// Returns whether the cluster has no owner yet, which for a shop means that it has no admin. A node
    /// of such a cluster stops if it finds that the cluster was formed by mistake in place of an
    /// existing one.
    fn is_unclaimed(&self, _rows: &ReadView) -> bool {
        false
    }

    /// Returns the command that runs the timers due at `now`, for the leader to propose, or `None`
    /// if none is due. This is called every 20 ms, so it must be cheap. Two leaders may propose the
    /// command at once.
    fn due(&self, rows: &ReadView, now: Millis) -> Option<Command>;

    /// Returns a cleanup command for the leader to propose, or `None` if there is nothing to clean
    /// up. This is called once a minute.
    fn housekeeping(&self, rows: &ReadView, now: Millis) -> Option<Command>;

    /// Returns by how many ms the test clock has been advanced, which tests do to avoid waiting.
    /// The offset is added to the timestamps of new entries. The default is 0.
    fn ahead_ms(&self, _rows: &ReadView) -> i64 {
        0
    }

    /// Returns the point in time, by the log's timestamps, to which a restore or recovery rolled the
    /// data back. Returns `None` if there was no such rollback, or an operator has acknowledged it.
    fn restored_to(&self, _rows: &ReadView) -> Option<Millis> {
        None
    }

    /// Returns whether the stored data is marked as restored or out of date, which puts the node into
    /// [`crate::Mode::OnHold`].
    fn is_on_hold(&self, _rows: &ReadView) -> bool {
        false
    }

    /// Returns whether an operator has removed a node that is being repaired. It had the member id
    /// `old_id` before its repair. Unlike the other hooks, this may read many rows.
    fn is_removed_by_operator(&self, _rows: &ReadView, _name: &str, _old_id: u64) -> bool {
        false
    }

    /// Returns whether a new leader must wait for [`crate::Node::clear_leader`] before it runs timers.
    /// It waits a few seconds at most.
    fn checks_new_leaders(&self, _rows: &ReadView) -> bool {
        false
    }

    /// Returns the reason if the application knows that this node's data is out of date. The node then
    /// refuses all commands except those for which [`Application::is_for_repair`] returns `true`.
    fn why_stale(&self, _rows: &ReadView) -> Option<String> {
        None
    }

    /// Returns the command that the leader must propose first after the cluster had no quorum from
    /// `since` until `now`, or `None` if none is needed. This is also called in normal operation,
    /// to learn whether an outage would matter.
    fn after_outage(&self, _rows: &ReadView, _since: Millis, _now: Millis) -> Option<Command> {
        None
    }

    /// Returns whether `outcome` shows that a command from [`Application::due`] or
    /// [`Application::housekeeping`] has work left, and so should be proposed again at once.
    fn is_unfinished(&self, outcome: &Outcome) -> bool;

    /// Returns whether `command` is a command that runs due timers, like those that [`Application::due`]
    /// returns.
    fn is_due_work(&self, command: &Command) -> bool;
}

/// A test application that answers no command from local state and proposes none of its own.
#[cfg(test)]
pub(crate) struct Idle;

#[cfg(test)]
impl Application for Idle {
    fn answer_early(&self, _: &Command, _: &ReadView, _: Option<Millis>) -> Option<EarlyAnswer> {
        None
    }

    fn due(&self, _: &ReadView, _: Millis) -> Option<Command> {
        None
    }

    fn housekeeping(&self, _: &ReadView, _: Millis) -> Option<Command> {
        None
    }

    fn is_unfinished(&self, _: &Outcome) -> bool {
        false
    }

    fn is_due_work(&self, _: &Command) -> bool {
        false
    }
}
