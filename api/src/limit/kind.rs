//! The kinds of requests. Each kind has its own concurrency budget and its own rate limits.

/// Which budget a route draws from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Budget {
    /// Health, metrics, documents and cluster changes. Never refused, because operators need them
    /// to diagnose and fix problems.
    Unbounded,
    /// Cluster status. Cheap, because concurrent requests share one round trip to the members.
    ClusterStatus,
    /// State hashes: each asks every member.
    StateHash,
    /// Catalogue and stock.
    PublicRead,
    /// Pictures. A page has many, and they must not use up the limits for reading a sale.
    Image,
    /// Placing an order.
    Purchase,
    /// Paying, which may wait for a provider: a slow one must not hold up purchases.
    Payment,
    /// Callbacks from payment providers.
    Callback,
    /// All other customer requests.
    Customer,
    /// Sign-up, login and the steps before them. Passwords are hashed in a separate pool.
    Auth,
    /// Sign-in by code, which hashes nothing. It shares the slots of `Auth`, but not its rate limits.
    SignIn,
    /// All staff requests.
    Admin,
    /// Files that staff upload. Each is held in memory while it is processed.
    Import,
    /// Used by the pages of winners and staff instead of the budgets that a crowd can exhaust.
    Reserved,
}

impl Budget {
    /// Returns the concurrency budget that a request uses. A top-priority request (`is_first`) gets
    /// `Reserved` instead of a budget that crowds can fill: public reads, images, customer routes
    /// and authentication. In all other cases, returns `self`.
    pub(crate) const fn reserved_if(self, is_first: bool) -> Self {
        match self {
            Self::PublicRead | Self::Image | Self::Customer | Self::Auth | Self::SignIn
                if is_first =>
            {
                Self::Reserved
            }
            other => other,
        }
    }
}
