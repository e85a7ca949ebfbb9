//! Actors, roles and permissions.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::id::{ApiKeyId, SessionId, UserId};

/// A caller's role, which limits what they may do.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Role {
    /// A customer, who buys from the shop.
    Customer,
    /// Helps with orders.
    Support,
    /// Runs products, stock and sales.
    Operator,
    /// May do everything.
    Admin,
}

impl Role {
    /// Returns the role's name in tokens and in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Parses a role's name, such as `admin`. Returns `None` for an unknown name.
    pub fn parse(word: &str) -> Option<Self> {
        let all = [Self::Customer, Self::Support, Self::Operator, Self::Admin];
        all.into_iter().find(|role| role.as_str() == word)
    }

    /// Returns the role's position in the declaration, used in index keys.
    pub const fn place(self) -> u8 {
        match self {
            Self::Customer => 0,
            Self::Support => 1,
            Self::Operator => 2,
            Self::Admin => 3,
        }
    }
}

/// Declares the permissions. Each has a bit in [`Scopes`], a public name, and the roles that have it.
/// The bits are part of the stored format, and are never reused.
macro_rules! permissions {
    ($($(#[$doc:meta])* $place:literal $name:ident = $word:literal: $roles:pat,)*) => {
        /// A permission that an API route requires of its caller. Most staff commands require one too.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Permission {
            $($(#[$doc])* $name,)*
        }

        impl Permission {
            /// Every permission.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// Returns the name in the API documentation, in error responses and in the scopes of
            /// API keys.
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$name => $word,)*
                }
            }

            /// Returns whether the role has this permission.
            pub const fn allows(self, role: Role) -> bool {
                match self {
                    $(Self::$name => matches!(role, $roles),)*
                }
            }

            const fn bit(self) -> u64 {
                match self {
                    $(Self::$name => 1 << $place,)*
                }
            }
        }
    };
}

permissions! {
    /// Health checks and API documentation: tokens are ignored.
    0 Open = "public": _,
    /// Reading the catalogue and the time. No token is needed, but one that is sent must be valid.
    1 PublicRead = "public:read": _,
    /// Routes for sign-up, login and the steps before them. They ignore access tokens.
    2 AuthPublic = "auth:public": _,
    /// Callbacks from payment providers, which only signal that a payment may have changed. Access
    /// tokens are ignored.
    20 ProviderCallback = "provider:callback": _,
    /// Access to the caller's own data.
    3 Own = "self:*": _,
    /// Staff: all orders, without addresses.
    4 OrdersRead = "orders:read": Role::Support | Role::Operator | Role::Admin,
    /// Staff: cancel, ship and deliver orders, receive returns, record external payments.
    5 OrdersAct = "orders:act": Role::Support | Role::Operator | Role::Admin,
    /// Staff: refunds, up to a limit.
    21 RefundsCreate = "refunds:create": Role::Support | Role::Operator | Role::Admin,
    /// Staff: payments, and calls to payment providers.
    22 PaymentsRead = "payments:read": Role::Support | Role::Operator | Role::Admin,
    /// Admins: resolving payments whose result the provider cannot report.
    23 PaymentsResolve = "payments:resolve": Role::Admin,
    /// Staff: products.
    6 ProductsWrite = "products:write": Role::Operator | Role::Admin,
    /// Staff: sales.
    7 SalesWrite = "sales:write": Role::Operator | Role::Admin,
    /// Staff: stock and its ledger.
    8 StockAdjust = "stock:adjust": Role::Operator | Role::Admin,
    /// Staff: reading the event feed.
    9 EventsRead = "events:read": Role::Operator | Role::Admin,
    /// Staff: the cluster's status and members, state hashes, and seeing which node answered a request.
    10 ClusterRead = "cluster:read": Role::Operator | Role::Admin,
    /// Admins: replicated settings.
    11 SettingsWrite = "settings:write": Role::Admin,
    /// Admins: membership, leadership, snapshots.
    12 ClusterAdmin = "cluster:admin": Role::Admin,
    /// Admins: choosing which version of the master key is used.
    13 KeysRotate = "keys:rotate": Role::Admin,
    /// Admins: roles, and blocking users.
    14 UsersManage = "users:manage": Role::Admin,
    /// Admins: issuing access tokens for customers whom the seller's own system has authenticated.
    15 TokensIssue = "tokens:issue": Role::Admin,
    /// Staff: personal data, one object at a time and with a reason.
    16 PiiReveal = "pii:reveal": Role::Support | Role::Operator | Role::Admin,
    /// Admins: the audit log.
    17 AuditRead = "audit:read": Role::Admin,
    /// Admins: API keys.
    18 ApiKeysManage = "apikeys:manage": Role::Admin,
    /// Staff: placing orders on behalf of customers.
    19 OrdersCreate = "orders:create": Role::Support | Role::Operator | Role::Admin,
    /// Staff: webhooks.
    24 WebhooksWrite = "webhooks:write": Role::Operator | Role::Admin,
    /// Staff: exports of orders, products and the ledger.
    25 ExportRun = "export:run": Role::Operator | Role::Admin,
}

impl Permission {
    /// Returns whether routes with this permission can be called without an access token.
    pub const fn is_public(self) -> bool {
        matches!(self, Self::Open | Self::PublicRead | Self::AuthPublic | Self::ProviderCallback)
    }

    /// Returns whether routes with this permission ignore any access token that a request carries.
    pub const fn ignores_tokens(self) -> bool {
        matches!(self, Self::Open | Self::AuthPublic | Self::ProviderCallback)
    }

    /// Returns whether an API key may have this permission. A key delegates staff permissions to a
    /// program: it never acts as a customer, and never manages access.
    pub const fn is_scope(self) -> bool {
        let is_reserved =
            matches!(self, Self::Own | Self::KeysRotate | Self::UsersManage | Self::ApiKeysManage);
        !self.is_public() && !is_reserved
    }
}

/// A set of permissions that an API key has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Scopes(u64);

impl Scopes {
    /// Returns this set with `permission` added.
    #[must_use]
    pub const fn with(self, permission: Permission) -> Self {
        Self(self.0 | permission.bit())
    }

    /// Returns the intersection of the two sets.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// Returns whether a permission is in the set.
    pub const fn has(self, permission: Permission) -> bool {
        self.0 & permission.bit() != 0
    }

    /// Returns the permissions in the set. Bits that this release does not know are ignored.
    pub fn list(self) -> impl Iterator<Item = Permission> {
        Permission::ALL.iter().copied().filter(move |permission| self.has(*permission))
    }
}

impl std::fmt::Debug for Scopes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.list().map(Permission::as_str)).finish()
    }
}

/// The sender of a command.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Actor {
    /// The leader itself, for example when it runs timers.
    Node,
    /// A user, with the role that the token names.
    User {
        /// `usr_...`
        id: UserId,
        /// The role.
        role: Role,
    },
    /// A caller who is not logged in, as during sign-up, login, verification and password reset.
    Anyone,
    /// A logged-in user. Rules never see this variant: [`decide`](crate::decide::decide) looks up
    /// the session and turns it into an [`Actor::User`] with the user's current role.
    Session {
        /// `usr_...`
        user: UserId,
        /// `ses_...`
        session: SessionId,
        /// The role that the API route is meant for. A user who has a higher role acts with this lower
        /// one for the command.
        role: Role,
    },
    /// A program with an API key. [`decide`](crate::decide::decide) narrows the role and the scopes
    /// to those that the owner and the key currently have.
    ApiKey {
        /// The user who owns the API key: `usr_...`
        owner: UserId,
        /// `key_...`
        key: ApiKeyId,
        /// The role of the owner.
        role: Role,
        /// What the key may do, as far as the owner's role allows.
        scopes: Scopes,
    },
}

impl Actor {
    /// Returns the user behind the actor, if there is one.
    pub const fn user(self) -> Option<UserId> {
        match self {
            Self::User { id, .. }
            | Self::Session { user: id, .. }
            | Self::ApiKey { owner: id, .. } => Some(id),
            Self::Node | Self::Anyone => None,
        }
    }
}
