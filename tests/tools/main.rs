//! Tests that need third-party tools: `cargo test --workspace --test tools`. docs/internals/testing.md lists them.

mod bucket;
mod curl;
mod deploy;
mod drand;
mod first_drop;
mod first_hour;
mod going_live;
mod hosts;
mod install;
mod openapi;
mod prometheus;
mod proxies;
mod runbook;
mod scenarios;
mod second_verifier;
#[path = "../support/mod.rs"]
mod support;
mod tokens;
