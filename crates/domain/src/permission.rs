//! Authorization: what a command requires of its sender.
//!
//! The API checks the same permissions for its routes, but the check here is authoritative, because
//! `decide` trusts no sender. Ownership is not checked here: each command's handler checks it when it
//! loads a row, and refuses another user's row with `not_found`.

use crate::kernel::actor::{Actor, Permission, Role};
use crate::kernel::id::UserId;
use crate::outcome::Refusal;

/// Who may send a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Needs {
    /// Anyone, with an account or without.
    Anyone,
    /// Any user may send the command, but only for data that the user owns.
    AnyUser,
    /// Any user for their own rows, and staff with this permission for anyone's rows.
    OwnerOr(Permission),
    /// Staff with this permission.
    Staff(Permission),
    /// Only the leader and its background workers.
    Node,
}

/// Returns whether the actor meets a command's requirement.
pub const fn allows(actor: Actor, needs: Needs) -> bool {
    match needs {
        Needs::Anyone => matches!(actor, Actor::Anyone | Actor::User { .. }),
        Needs::AnyUser => matches!(actor, Actor::User { .. }),
        Needs::OwnerOr(permission) => matches!(actor, Actor::User { .. }) || may(actor, permission),
        Needs::Staff(permission) => may(actor, permission),
        Needs::Node => matches!(actor, Actor::Node),
    }
}

/// Returns whether the actor has a permission.
pub const fn may(actor: Actor, permission: Permission) -> bool {
    match actor {
        Actor::User { role, .. } => permission.allows(role),
        Actor::ApiKey { role, scopes, .. } => permission.allows(role) && scopes.has(permission),
        Actor::Node | Actor::Anyone | Actor::Session { .. } => false,
    }
}

/// Returns the acting user. Other actors are refused, because they own no rows.
pub(crate) const fn user(actor: Actor) -> Result<UserId, Refusal> {
    match actor {
        Actor::User { id, .. } => Ok(id),
        Actor::Node | Actor::Anyone | Actor::Session { .. } | Actor::ApiKey { .. } => {
            Err(Refusal::PermissionDenied)
        }
    }
}

/// Returns whether the role is a staff role.
pub const fn is_staff(role: Role) -> bool {
    match role {
        Role::Customer => false,
        Role::Support | Role::Operator | Role::Admin => true,
    }
}
