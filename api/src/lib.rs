//! HTTP in, HTTP out, on any node.
//!
//! A request becomes at most one [`firstcome_domain::Command`]. Its route checks the caller, the
//! `Idempotency-Key` and the JSON body, draws ids, seals personal data, and proposes the command
//! through [`firstcome_raft::Node`]. The response is built from the outcome alone, so a replay is
//! equal byte for byte. Everything that goes wrong becomes a [`problem`] document.
//!
//! Imports run in one direction, and no two files need each other:
//!
//! | layer | files |
//! |---|---|
//! | tables and values | [`options`], [`words`], [`problem`], [`access`], [`budget`], [`coalesce`], [`spec`], [`rfc3339`], [`language`], [`negotiate`], [`keys`], [`issuer`], [`breaker`], [`outbound`], [`mail`], [`payment`] |
//! | parts of a request | [`token`], [`api_key`], [`body`], [`query`], [`paging`], [`fields`], [`email`], [`password`], [`secret`], [`refresh`], [`seal`], [`account`], [`keyring`], [`json`], [`idempotency`], [`sheet`] |
//! | what a handler works with | [`resource`] (response bodies), [`stream`], [`feed`], [`app`], [`identity`], [`call`], [`credentials`] |
//! | what every request passes through | [`serve`], [`connection`], [`door`], [`edge`] |
//! | the list of routes and their handlers | [`route`] |
//! | web pages, which ask those routes like any client | [`pages`] |
//! | what the leader does by itself | [`shop`], [`outbox`], [`payment`], [`webhook`], [`order_archive`] |
//!
//! Not here: rules of the shop (domain), rows and files (storage), agreement (raft). Nothing right
//! of this crate names an HTTP status.

mod access;
mod address;
mod app;
mod bearer;
mod body;
mod budget;
mod call;
mod cluster_body;
mod coalesce;
mod connection;
mod credentials;
mod door;
mod edge;
mod feed;
mod fields;
#[doc(hidden)]
pub mod fuzz;
mod idempotency;
mod identity;
mod json;
mod language;
mod metrics;
mod negotiate;
mod openapi;
mod options;
#[cfg(feature = "otlp")]
mod otlp;
mod paging;
mod problem;
mod query;
mod rate;
mod recent_log;
mod route;
mod seeded;
mod serve;
mod sheet;
mod spec;
mod stream;
mod user_body;

pub use body::read as read_body;
pub use connection::file_limit::fit_file_limit;
pub use connection::slots::Connections;
pub use door::StartupGate;
use firstcome_raft::Node;
use firstcome_secrets::keys::Keys;
pub use language::prefers_korean;
pub use negotiate::{Accept, HTML_POLICY, NoOrigin, Origins};
pub use options::ApiOptions;
#[cfg(feature = "otlp")]
pub use otlp::Traces;
pub use problem::CODES;
pub use query::Consistency;
pub use rate::{PeerAddress, Rate, RateLimits};
pub use recent_log::keep_log_line;
pub use route::router_and_keys;
pub use serve::{serve, serve_health};

/// Builds the router of all routes over one node.
pub fn router(node: Node, keys: &Keys, options: ApiOptions) -> axum::Router {
    router_and_keys(node, keys, options).0
}
