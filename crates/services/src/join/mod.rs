//! Admitting a new host that holds an invitation.
//!
//! - `messages`: what the host and a member say to each other
//! - `server`: the member's side, which hands out the master key

mod messages;
mod server;

pub use self::messages::{JoinError, JoinRequest, JoinResponse};
pub use self::server::{JoinServer, SettingsSource};
