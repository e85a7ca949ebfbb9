//! Routes for a user's own account: sign-up, login, profile and addresses.

pub(crate) mod address;
pub(crate) mod auth;
pub(crate) mod bench;
mod code;
pub(crate) mod credentials;
pub(crate) mod email_change;
pub(crate) mod export;
mod login;
pub(crate) mod me;
pub(crate) mod node_proof;
pub(crate) mod second_factor;
pub(crate) mod sign_in;
mod tokens;

const TAG: &str = "accounts and sessions";
