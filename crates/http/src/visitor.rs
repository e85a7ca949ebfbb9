//! What a node knows of a visitor before it has checked anything.

use std::net::IpAddr;

use firstcome_domain::UserId;

/// The tokens in a browser's cookies, not yet verified.
#[derive(Clone, Default)]
pub struct BrowserTokens {
    /// The access token. The browser drops it when it expires.
    pub access: Option<String>,
    /// The refresh token, which gets a new access token.
    pub refresh: Option<String>,
}

/// The load shedding priority of a page request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Priority {
    /// Staff, and buyers who hold an order, including one promoted from a waitlist.
    First(UserId),
    /// Purchases, entries and the other forms of buyers who are logged in.
    Purchase,
    /// Everybody else.
    Watcher,
}

/// The admission of a purchase. Keep it until the form is answered: a node handles only so many at once.
pub struct Turn {
    /// The priority of the form's API calls.
    pub priority: Priority,
    /// The admission permit. Dropping it admits the next purchase.
    pub permit: Box<dyn Send + Sync>,
}

/// The other end of the connection of a request.
#[derive(Clone, Copy, Debug)]
pub struct PeerAddress {
    /// Its address.
    pub ip: IpAddr,
    /// Whether it is a proxy that hides its clients.
    pub bare_proxy: BareProxy,
}

/// Whether a request came through a proxy on this machine that does not forward its clients'
/// addresses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BareProxy {
    /// The request did not come through such a proxy.
    No,
    /// Such a proxy exists, and this request looks like one of its requests.
    Maybe,
    /// The request came through such a proxy.
    Yes,
}
