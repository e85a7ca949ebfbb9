//! Tests that need third-party tools: `cargo test --workspace --test tools`. docs/internals/testing.md lists them.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails, and says where")]

mod aiosmtpd;
