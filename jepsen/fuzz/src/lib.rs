//! Fuzz targets as plain functions. Each takes arbitrary bytes and panics only on a bug.
//!
//! Each target takes input that could come from a client, a peer, a damaged file or an operator. It
//! checks more than the absence of crashes: values survive a round trip, limits hold, and a simpler
//! model agrees. It returns whether the input was accepted or refused, so that the corpus replay
//! (`tests/replay`) can check that both cases are covered.
//!
//! The programs under `fuzz_targets/` run these under libFuzzer; `docs/internals/testing.md` has
//! the commands. `examples/seeds.rs` writes the corpus anew when a format changes.

#![cfg(feature = "sim")]

mod api_key;
mod command;
mod decide;
mod history;
mod http;
mod idempotency;
mod issuer;
mod log_entry;
mod peer;
mod picture;
mod refresh;
mod sheet;
pub mod shop;
mod snapshot;
mod storage;
mod toml;
mod value;

pub use api_key::api_key;
pub use command::command_bytes;
pub use decide::decide_ops;
pub use history::history_jsonl;
pub use http::http_request;
pub use idempotency::idempotency_header;
pub use issuer::{issuer_token, jwks};
pub use log_entry::log_entry_bytes;
pub use peer::peer_frame;
pub use picture::picture_metadata;
pub use refresh::refresh_token;
pub use sheet::sheet_file;
pub use snapshot::{Records, checked_chunks, snapshot_bytes, snapshot_of};
pub use storage::storage_ops;
pub use toml::cluster_toml;
pub use value::typed_value;

/// Whether a fuzz target accepted or refused an input.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Reached {
    /// The input was valid.
    Accepted,
    /// The input was refused.
    Refused,
}

/// One target.
pub type Target = fn(&[u8]) -> Reached;

/// All targets by name.
pub const TARGETS: &[(&str, Target)] = &[
    ("peer_frame", peer_frame),
    ("command_bytes", command_bytes),
    ("log_entry_bytes", log_entry_bytes),
    ("snapshot_bytes", snapshot_bytes),
    ("http_request", http_request),
    ("cluster_toml", cluster_toml),
    ("decide_ops", decide_ops),
    ("storage_ops", storage_ops),
    ("history_jsonl", history_jsonl),
    ("idempotency_header", idempotency_header),
    ("issuer_token", issuer_token),
    ("jwks", jwks),
    ("refresh_token", refresh_token),
    ("api_key", api_key),
    ("sheet_file", sheet_file),
    ("typed_value", typed_value),
    ("picture_metadata", picture_metadata),
];
