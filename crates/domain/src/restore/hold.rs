//! Decides whether the shop may sell and run timers in two cases: while it is on hold after a restore,
//! and while its data is out of date.

use super::row::{Restored, StaleData};
use crate::audit::AuditEntry;
use crate::draft::Draft;
use crate::kernel::actor::{Actor, Role};
use crate::kernel::feature::Feature;
use crate::kernel::value::Millis;
use crate::kernel::version::Level;
use crate::view::{RowSource, View as _};

/// Whether the shop may operate, according to its stored state. This is one of the inputs that decide
/// what a node may do.
///
/// | Mode | Sells | Runs timers | Runs effects |
/// |---|---|---|---|
/// | `Open` | yes | yes | yes |
/// | `Restored` | only at level 1 | only below level 6 | no |
/// | `Stale` | no | no | no |
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ShopMode {
    /// The shop is open, and runs normally.
    Open,
    /// The data was restored, and no operator has reopened the shop yet. The value is the data's feature
    /// level.
    Restored(Level),
    /// The shop is closed, because its backup bucket has newer data.
    Stale,
}

impl ShopMode {
    /// Returns the shop's mode (open, restored or stale) according to the rows in `view`.
    pub fn of(view: &dyn RowSource) -> Self {
        if view.get::<StaleData>(()).is_some() {
            Self::Stale
        } else if view.get::<Restored>(()).is_some() {
            Self::Restored(view.level())
        } else {
            Self::Open
        }
    }

    /// Returns the shop's mode (open, restored or stale), taking into account what the current command
    /// has written so far. As for any command, the feature level is the one from before the command
    /// began.
    pub(crate) fn after(draft: &Draft<'_>) -> Self {
        match Self::of(&draft.after()) {
            Self::Restored(_) => Self::Restored(draft.level()),
            mode @ (Self::Open | Self::Stale) => mode,
        }
    }

    /// Returns whether units may be sold. Restored or outdated data may show units as available that
    /// have been sold since.
    pub(crate) fn sells(self) -> bool {
        match self {
            Self::Open => true,
            Self::Restored(level) => !level.has(Feature::ClosedAfterRestore),
            Self::Stale => false,
        }
    }

    /// Returns whether timers run. After a restore, an order that looks unpaid may have been paid in the
    /// period whose changes were lost, so it must not expire.
    pub const fn runs_timers(self) -> bool {
        match self {
            Self::Open => true,
            Self::Restored(level) => !level.has(Feature::Reopening),
            Self::Stale => false,
        }
    }
}

/// Returns when the earliest timer is due, or `None` if there is none or timers are paused, as after a
/// restore.
pub fn next_timer(view: &dyn RowSource) -> Option<Millis> {
    let due = view.next_due()?;
    if ShopMode::of(view).runs_timers() { Some(due) } else { None }
}

/// Returns whether a restore is replaying a command that originally ran after the backup was made. The
/// command's handler then skips its preconditions: they were met at the time, although the restored data
/// does not show it.
///
/// Replayed commands use a special actor that no access token can have. They are applied offline and
/// never enter the Raft log, so this exception does not change how log entries are applied at feature
/// level 1.
pub(crate) fn is_repeat(draft: &mut Draft<'_>, actor: Actor) -> bool {
    actor == Actor::User { id: AuditEntry::CLUSTER, role: Role::Admin }
        && draft.get::<Restored>(()).is_some()
}
