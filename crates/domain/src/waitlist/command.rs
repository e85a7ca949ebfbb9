//! Commands about waitlist entries.

use serde::{Deserialize, Serialize};

use crate::kernel::id::WaitlistEntryId;
use crate::kernel::identity::Pass;
use crate::kernel::text::BuyerText;
use crate::kernel::version::Versioned;
use crate::order::command::ShipTo;
use crate::stock::row::PoolId;

/// `POST /v1/sales/{id}/waitlist-entries`, `POST /v1/products/{id}/waitlist-entries`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WaitlistJoin {
    /// Fresh id.
    pub id: WaitlistEntryId,
    /// The sale or product whose waitlist the buyer joins.
    pub target: PoolId,
    /// Units, 1..=100.
    pub quantity: u32,
    /// Where the order will go.
    pub address: Option<ShipTo>,
    /// The buyer's access code and identity claim. From level 2 on.
    pub pass: Pass,
    /// A random salt for the hash that represents this waitlist entry in the sale's random draw, if it
    /// has one. From feature level 2 on.
    pub salt: Option<[u8; 32]>,
}

/// `DELETE /v1/waitlist-entries/{id}`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WaitlistLeave {
    /// Which entry.
    pub id: WaitlistEntryId,
}

/// `PATCH /v1/waitlist-entries/{id}`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WaitlistLower {
    /// Which entry.
    pub id: WaitlistEntryId,
    /// The new quantity, at most the current one.
    pub quantity: u32,
}

/// `POST /v1/admin/waitlist-entries/{id}/removals`
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WaitlistRemove {
    /// Which entry.
    pub id: WaitlistEntryId,
    /// The reason given to the customer whose waitlist entry is removed, 1..=200 characters.
    pub reason: BuyerText,
}

impl Versioned for WaitlistRemove {}
impl Versioned for WaitlistLower {}
impl Versioned for WaitlistLeave {}
