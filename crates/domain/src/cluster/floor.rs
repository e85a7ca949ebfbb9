//! The commands that raise an older shop to [`Level::FLOOR`], which nodes and restores issue by
//! themselves.

use super::command::{FeatureLevelRaise, RaiseExtra};
use crate::command::{Action, Actor, Command};
use crate::kernel::actor::Role;
use crate::kernel::id::UserId;
use crate::kernel::version::{Level, RELEASE};

/// The actor of these commands in the audit log. It is not
/// [`AuditEntry::CLUSTER`](crate::audit::AuditEntry::CLUSTER), whose raises give a shop the defaults of
/// a new one.
pub const ACTOR: UserId = UserId::new(u128::MAX);

/// Returns the commands that raise a shop from `level` to the floor, one for each level.
pub fn raises_from(level: Level) -> impl Iterator<Item = Command> {
    (level.0..Level::FLOOR.0).map(|from| {
        let raise = FeatureLevelRaise {
            to: from.saturating_add(1),
            release: RELEASE.to_owned(),
            extra: RaiseExtra::default(),
        };
        Command::new(Actor::User { id: ACTOR, role: Role::Admin }, Action::FeatureLevelRaise(raise))
    })
}
