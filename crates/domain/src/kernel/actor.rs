//! Actors, roles and permissions.

use serde::{Deserialize, Serialize};

use super::id::{ApiKeyId, SessionId, UserId};

/// What a caller may do at most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Role {
    /// Buys.
    Customer,
    /// Helps with orders.
    Support,
    /// Runs products, stock and sales.
    Operator,
    /// May do everything.
    Admin,
}

impl Role {
    /// The word for it in tokens and in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Customer => "customer",
            Self::Support => "support",
            Self::Operator => "operator",
            Self::Admin => "admin",
        }
    }

    /// Reads what [`Role::as_str`] writes.
    pub fn parse(word: &str) -> Option<Self> {
        let all = [Self::Customer, Self::Support, Self::Operator, Self::Admin];
        all.into_iter().find(|role| role.as_str() == word)
    }

    /// Its place in the list above, for indexes.
    pub const fn place(self) -> u8 {
        match self {
            Self::Customer => 0,
            Self::Support => 1,
            Self::Operator => 2,
            Self::Admin => 3,
        }
    }
}

/// Lists the permissions: place in [`Scopes`] (format, never used again), name in documents, and
/// the roles that have it.
macro_rules! permissions {
    ($($(#[$doc:meta])* $place:literal $name:ident = $word:literal: $roles:pat,)*) => {
        /// What a route requires of its caller, and what most commands of staff require.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Permission {
            $($(#[$doc])* $name,)*
        }

        impl Permission {
            /// Every permission.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The name in documents, problems and the scopes of API keys.
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$name => $word,)*
                }
            }

            /// Whether a role has it.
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
    /// Health and documents: tokens are ignored.
    0 Open = "public": _,
    /// Catalogue, time: anyone, but a token that is sent must be valid.
    1 PublicRead = "public:read": _,
    /// Sign-up, login and what comes before them: tokens are ignored.
    2 AuthPublic = "auth:public": _,
    /// Payment providers, who only say that there is news: tokens are ignored.
    20 ProviderCallback = "provider:callback": _,
    /// The caller's own rows.
    3 Own = "self:*": _,
    /// Staff: all orders, without addresses.
    4 OrdersRead = "orders:read": Role::Support | Role::Operator | Role::Admin,
    /// Staff: cancel, ship and deliver orders, receive returns, record external payments.
    5 OrdersAct = "orders:act": Role::Support | Role::Operator | Role::Admin,
    /// Staff: refunds, up to a limit.
    21 RefundsCreate = "refunds:create": Role::Support | Role::Operator | Role::Admin,
    /// Staff: payments, and what providers are asked.
    22 PaymentsRead = "payments:read": Role::Support | Role::Operator | Role::Admin,
    /// Admins: payments that no provider can tell the outcome of.
    23 PaymentsResolve = "payments:resolve": Role::Admin,
    /// Staff: products.
    6 ProductsWrite = "products:write": Role::Operator | Role::Admin,
    /// Staff: sales.
    7 SalesWrite = "sales:write": Role::Operator | Role::Admin,
    /// Staff: stock and its ledger.
    8 StockAdjust = "stock:adjust": Role::Operator | Role::Admin,
    /// Staff: numbered events.
    9 EventsRead = "events:read": Role::Operator | Role::Admin,
    /// Staff: status and members of the cluster, state hashes, and which node answered.
    10 ClusterRead = "cluster:read": Role::Operator | Role::Admin,
    /// Admins: replicated settings.
    11 SettingsWrite = "settings:write": Role::Admin,
    /// Admins: membership, leadership, snapshots.
    12 ClusterAdmin = "cluster:admin": Role::Admin,
    /// Admins: which version of the master key is used.
    13 KeysRotate = "keys:rotate": Role::Admin,
    /// Admins: roles, and blocking users.
    14 UsersManage = "users:manage": Role::Admin,
    /// Admins: tokens for a shop's own customers.
    15 TokensIssue = "tokens:issue": Role::Admin,
    /// Staff: personal data, one object at a time and with a reason.
    16 PiiReveal = "pii:reveal": Role::Support | Role::Operator | Role::Admin,
    /// Admins: what staff did.
    17 AuditRead = "audit:read": Role::Admin,
    /// Admins: API keys.
    18 ApiKeysManage = "apikeys:manage": Role::Admin,
    /// Staff: orders for customers.
    19 OrdersCreate = "orders:create": Role::Support | Role::Operator | Role::Admin,
    /// Staff: endpoints that are told of events.
    24 WebhooksWrite = "webhooks:write": Role::Operator | Role::Admin,
    /// Staff: orders, products and the ledger as files.
    25 ExportRun = "export:run": Role::Operator | Role::Admin,
}

impl Permission {
    /// Whether no token is needed.
    pub const fn is_public(self) -> bool {
        matches!(self, Self::Open | Self::PublicRead | Self::AuthPublic | Self::ProviderCallback)
    }

    /// Whether tokens are ignored.
    pub const fn ignores_tokens(self) -> bool {
        matches!(self, Self::Open | Self::AuthPublic | Self::ProviderCallback)
    }

    /// Whether an API key may have it. A key is a permission of staff for a program: it never acts
    /// for a customer, and never decides who may do what.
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
    /// The set with one more.
    #[must_use]
    pub const fn with(self, permission: Permission) -> Self {
        Self(self.0 | permission.bit())
    }

    /// What is in both sets.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// Whether a permission is in the set.
    pub const fn has(self, permission: Permission) -> bool {
        self.0 & permission.bit() != 0
    }

    /// The permissions in the set; bits that this release does not know are none.
    pub fn list(self) -> impl Iterator<Item = Permission> {
        Permission::ALL.iter().copied().filter(move |permission| self.has(*permission))
    }
}

impl std::fmt::Debug for Scopes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.list().map(Permission::as_str)).finish()
    }
}

/// Who asks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Actor {
    /// The leader itself: timers.
    Node,
    /// A user, with the role that the token names.
    User {
        /// `usr_...`
        id: UserId,
        /// The role.
        role: Role,
    },
    /// Someone who is not logged in: sign-up, login, verification and password reset.
    Anyone,
    /// A user who logged in. Rules never see this one: [`decide`](crate::decide::decide) looks up
    /// the session and makes it a [`Actor::User`] with the role that the user has now.
    Session {
        /// `usr_...`
        user: UserId,
        /// `ses_...`
        session: SessionId,
        /// What the route is for: a user with a higher role acts with this one.
        role: Role,
    },
    /// A program with an API key. [`decide`](crate::decide::decide) narrows role and scopes to what
    /// the owner and the key have now.
    ApiKey {
        /// Whose key it is: `usr_...`
        owner: UserId,
        /// `key_...`
        key: ApiKeyId,
        /// The role of the owner.
        role: Role,
        /// What the key may do, if the owner's role may.
        scopes: Scopes,
    },
}

impl Actor {
    /// The user, if one asks.
    pub const fn user(self) -> Option<UserId> {
        match self {
            Self::User { id, .. }
            | Self::Session { user: id, .. }
            | Self::ApiKey { owner: id, .. } => Some(id),
            Self::Node | Self::Anyone => None,
        }
    }
}
