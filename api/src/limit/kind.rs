//! The kinds of requests. Each kind has its own concurrency budget and its own rate limits.

/// Which budget a route draws from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Budget {
    /// Health, metrics, documents and cluster changes. Never refused, because operators need them
    /// to diagnose and fix problems.
    Unbounded,
    /// Cluster status. Cheap, because concurrent requests share one round trip to the members.
    ClusterStatus,
    /// State hash requests, each of which queries every member.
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
    /// Requests for a mailed code. They share the slots of `Auth`, but not its rate limits.
    SignIn,
    /// Requests that submit a mailed code. They are counted separately from requests for a code, so that
    /// typing errors do not use up the limit on mails.
    CodeUse,
    /// Renewing or ending a session. The rate limit is applied by the handler, once it has identified
    /// the session.
    Session,
    /// All staff requests.
    Admin,
    /// Files that staff upload. Each is held in memory while it is processed.
    Import,
    /// Slots reserved for the pages of staff and of buyers who have won an order, in place of the
    /// budgets that a crowd can exhaust.
    Reserved,
}

impl Budget {
    /// Returns the concurrency budget that a request uses. A top-priority request (`is_first`) gets
    /// `Reserved` instead of a budget that crowds can fill: public reads, images, customer routes
    /// and authentication. In all other cases, returns `self`.
    pub(crate) const fn reserved_if(self, is_first: bool) -> Self {
        let is_for_crowds = matches!(self, Self::PublicRead | Self::Image | Self::Customer);
        if is_first && (is_for_crowds || self.is_auth()) { Self::Reserved } else { self }
    }

    /// Returns whether the routes sign in, or manage a session.
    pub(crate) const fn is_auth(self) -> bool {
        matches!(self, Self::Auth | Self::SignIn | Self::CodeUse | Self::Session)
    }

    /// Returns whether a request is checked against its per-account rate limit before its per-address
    /// one. A buyer who is over their own limit then uses none of the allowance of others at the same IP
    /// address.
    pub(crate) const fn counts_account_first(self) -> bool {
        matches!(self, Self::Purchase | Self::Payment)
    }
}
