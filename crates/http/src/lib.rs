//! Code that the API and the web pages share, so that neither depends on the other: content negotiation,
//! and [`Host`], the interface through which pages access the node that serves them.

mod accept;
mod content;
mod host;
mod read_scope;
mod typed;
mod vary;
mod visitor;

pub use accept::Accept;
pub use content::Content;
pub use host::{Click, DefaultAddress, Host, ProviderRate, ShopDefaults, ShopState};
pub use read_scope::ReadScope;
pub use typed::{AcceptTyped, TypedBody};
pub use vary::vary_by;
pub use visitor::{BareProxy, BrowserTokens, PeerAddress, Priority, Turn};

/// The content security policy: only this site's files, no inline scripts, and no framing. Product
/// pictures may be anywhere on the web.
pub const HTML_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
                      img-src 'self' data: https: http:; connect-src 'self'; form-action 'self'; \
                      base-uri 'none'; frame-ancestors 'none'";
