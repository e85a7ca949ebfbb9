//! What a node knows of a visitor before it has checked anything.

use std::net::IpAddr;

use firstcome_domain::UserId;

/// The tokens in a browser's cookies, not yet verified.
#[derive(Clone, Default)]
pub struct BrowserTokens {
    /// Gone once it has expired.
    pub access: Option<String>,
    /// What then gets a new one.
    pub refresh: Option<String>,
}

/// The rank of a visit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Priority {
    /// Staff, and buyers who hold an order; one whose turn has come does.
    First(UserId),
    /// Purchases, entries and the other forms of buyers who are logged in.
    Purchase,
    /// Everybody else.
    Watcher,
}

/// The other end of the connection of a request.
#[derive(Clone, Copy, Debug)]
pub struct PeerAddress {
    /// Its address.
    pub ip: IpAddr,
    /// Whether it stands for other clients.
    pub bare_proxy: BareProxy,
}

/// Whether a request came through a proxy on this machine that does not name its clients.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BareProxy {
    /// It did not.
    No,
    /// There is one, and its requests look like this.
    Maybe,
    /// It did.
    Yes,
}
