//! Authorization: what a command requires of its sender.
//!
//! The edge asks the same question for its routes; the answer here counts, because `decide`
//! trusts no sender. Whose rows an actor may touch is not here: another user's row is
//! `not_found`, which each rule says where it reads the row.

use crate::kernel::actor::{Actor, Permission, Role};
use crate::kernel::id::UserId;
use crate::outcome::Refusal;

/// Who may send a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Needs {
    /// Anyone, with an account or without.
    Anyone,
    /// Any user, for own rows.
    AnyUser,
    /// Any user for own rows, and staff with this permission for those of others.
    OwnerOr(Permission),
    /// Staff with this permission.
    Staff(Permission),
    /// Only the leader and its runners.
    Node,
}

/// Whether the actor may send a command that needs this.
pub const fn allows(actor: Actor, needs: Needs) -> bool {
    match needs {
        Needs::Anyone => matches!(actor, Actor::Anyone | Actor::User { .. }),
        Needs::AnyUser => matches!(actor, Actor::User { .. }),
        Needs::OwnerOr(permission) => matches!(actor, Actor::User { .. }) || may(actor, permission),
        Needs::Staff(permission) => may(actor, permission),
        Needs::Node => matches!(actor, Actor::Node),
    }
}

/// Whether the actor has a permission.
pub const fn may(actor: Actor, permission: Permission) -> bool {
    match actor {
        Actor::User { role, .. } => permission.allows(role),
        Actor::ApiKey { role, scopes, .. } => permission.allows(role) && scopes.has(permission),
        Actor::Node | Actor::Anyone | Actor::Session { .. } => false,
    }
}

/// The user who acts; nobody else has rows of their own.
pub(crate) const fn user(actor: Actor) -> Result<UserId, Refusal> {
    match actor {
        Actor::User { id, .. } => Ok(id),
        Actor::Node | Actor::Anyone | Actor::Session { .. } | Actor::ApiKey { .. } => {
            Err(Refusal::PermissionDenied)
        }
    }
}

/// Whether the role is one of staff.
pub const fn is_staff(role: Role) -> bool {
    match role {
        Role::Customer => false,
        Role::Support | Role::Operator | Role::Admin => true,
    }
}
