//! Making and using an invitation.

use serde::{Deserialize, Serialize};

use crate::kernel::version::Versioned;

/// `POST /v1/cluster/invitations`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct InvitationCreate {
    /// The public key that its holder will show.
    pub key: [u8; 32],
}

/// A host has proved at the peer port that it holds an invitation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct InvitationRedeem {
    /// The public key that it has shown.
    pub key: [u8; 32],
    /// See [`Guest::id`](super::row::Guest::id).
    pub guest: [u8; 32],
    /// Its peer address, for the audit log.
    pub address: String,
    /// The highest number that a member has, as its id or in its name.
    pub numbers_used: u64,
}

impl Versioned for InvitationCreate {}
impl Versioned for InvitationRedeem {}
