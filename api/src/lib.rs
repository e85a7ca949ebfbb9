//! The HTTP server and the REST API, which every node runs.
//!
//! Most write requests become one [`firstcome_domain::Command`]. The route checks the caller, the
//! `Idempotency-Key` and the JSON body, generates ids, encrypts personal data, and proposes the command
//! through [`firstcome_raft::Node`]. The response is built from the command's result alone, so a retry
//! gets the same bytes. Every error becomes a [`problem`] document.
//!
//! A module uses only those above it:
//!
//! | module | job |
//! |---|---|
//! | [`caller`], [`problem`] | who calls, and what can go wrong |
//! | [`limit`] | limits on connections, rates and requests in flight |
//! | [`openapi`] | the `Spec` of a route, which serves, authorises and documents it |
//! | [`request`], [`response`], [`telemetry`] | parsing, bodies and streams, metrics |
//! | [`app`] | what all requests to a node share |
//! | [`pipeline`] | what every request passes through, and the `Call` that a handler gets |
//! | [`route`] | the list of routes and their handlers |
//! | [`server`] | sockets, TLS and HTTP connections |
//!
//! Not here: rules of the shop (domain), keys (secrets), workers (services), pages (web).

mod app;
mod caller;
mod import;
mod limit;
mod openapi;
mod pipeline;
mod problem;
mod request;
mod response;
pub mod route;
mod series;
pub mod server;
mod telemetry;

pub use crate::response::origin::InvalidOrigin;
pub use app::options::ApiOptions;
pub use app::setup_token::{mint as mint_setup_token, setup_token};
pub use limit::capacity::connections_max;
pub use limit::connections::Connections;
pub use limit::local_proxy::LocalProxies;
pub use limit::rate::{Rate, RateLimits};
pub use pipeline::direct::Endpoints;
pub use request::query::Consistency;
pub use response::cors::Origins;
#[doc(hidden)]
pub use route::fuzz;
pub use route::{endpoints, router};
pub use server::startup_gate::StartupGate;
pub use server::{serve, serve_health, serve_http, serve_https};
#[cfg(feature = "otlp")]
pub use telemetry::otlp::Traces;
pub use telemetry::recent_log::keep_log_line;
