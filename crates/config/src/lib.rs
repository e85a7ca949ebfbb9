//! The settings of a node, from four layers: defaults, `cluster.toml`, environment, `--set`.
//!
//! Later layers win, and every value remembers where it came from. An unknown key is an error in
//! every layer: a typo must not silently leave a setting at its default.
//!
//! - `settings`: every setting with its default; `field`: how one value is parsed and shown
//! - `layers`: puts the layers on top of each other; `file`: the layer that is a file
//! - `keys`: which keys exist, and which one a misspelt key probably meant
//! - `issuer`: an entry of `auth.issuers`
//! - `address`: `host:port` and what may be reachable from outside; `shop_url`: the shop's URL
//! - `listeners`: checks the addresses in the settings

#![expect(
    clippy::format_push_string,
    reason = "text for people: one more allocation reads better than a write that cannot fail"
)]

pub mod settings;
mod tls;
pub mod value;

mod address;
mod field;
mod file;
mod issuer;
mod keys;
mod layers;
mod listeners;
mod origin;
mod shop_url;

pub use self::address::{has_port, invalid as invalid_address, parse_host};
pub use self::layers::{Config, EffectiveSetting};
pub use self::listeners::open_listener;
pub use self::origin::Origin;
pub use self::shop_url::ShopUrl;
