//! Making, using and revoking an invitation.

use serde::{Deserialize, Serialize};

use crate::kernel::version::Versioned;

/// `POST /v1/cluster/invitations`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct InvitationCreate {
    /// The invitation's public key, which the joining host will present.
    pub key: [u8; 32],
}

/// Marks an invitation as used, after a joining host has proved over the peer port that it holds the
/// invitation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct InvitationRedeem {
    /// The invitation's public key, which the joining host has presented.
    pub key: [u8; 32],
    /// See [`JoiningHost::id`](super::row::JoiningHost::id).
    #[serde(rename = "guest")]
    pub host: [u8; 32],
    /// The joining host's peer address, for the audit log.
    pub address: String,
    /// The highest number that any cluster member uses, either as its id or in its name. The joining
    /// host's node is named with a higher number.
    pub numbers_used: u64,
}

/// `DELETE /v1/cluster/invitations/{id}`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct InvitationRevoke {
    /// The public key of the invitation.
    pub key: [u8; 32],
}

impl Versioned for InvitationCreate {}
impl Versioned for InvitationRedeem {}
impl Versioned for InvitationRevoke {}
