//! An API key.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::kernel::actor::Scopes;
use crate::kernel::id::{ApiKeyId, UserId};
use crate::kernel::row::{IndexKind, IndexRows, Row, TableId, indexes, stamped};
use crate::kernel::value::{Millis, Revision, RowStamp};

/// The maximum number of IP networks that one API key can be restricted to.
pub(crate) const NETWORKS_MAX: usize = 32;

/// How long an expired key is still listed, so that staff see why a program was refused: 30 days.
const LISTED_MS: i64 = 30 * 24 * 60 * 60 * 1000;

/// An IP network in CIDR notation, such as `203.0.113.0/24`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Network {
    /// The network address.
    pub address: IpAddr,
    /// The prefix length in bits.
    pub prefix: u8,
}

impl Network {
    /// Returns whether the prefix length fits the address family.
    pub const fn is_valid(self) -> bool {
        self.prefix <= if self.address.is_ipv4() { 32 } else { 128 }
    }
}

/// One API key. A key that was revoked has no row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ApiKey {
    /// The key's id, which is also part of the key string that clients send.
    pub id: ApiKeyId,
    /// The member of staff whose permissions the key uses.
    pub owner: UserId,
    /// A description of the key's purpose, written by staff.
    pub name: String,
    /// SHA-256 of the secret.
    pub secret: [u8; 32],
    /// The key's permissions. Each applies only while the owner has it too.
    pub scopes: Scopes,
    /// The IP networks from which the key may be used; empty for any. The API checks this, because rules
    /// never see IP addresses.
    pub networks: Vec<Network>,
    /// When the key expires. It is refused from this instant on.
    pub expires_at: Millis,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

indexes! {
    /// API keys, ordered by the revision at which they were created.
    ApiKeysByTicket(1063, "api_keys_by_ticket", IndexKind::Stored): (Revision, ApiKeyId);
    /// API keys, ordered by the time at which they stop being listed, which is `LISTED_MS` after they
    /// expire.
    ApiKeysByEnd(1064, "api_keys_by_end", IndexKind::Stored): (Millis, ApiKeyId);
}

impl Row for ApiKey {
    const TABLE: TableId = TableId(24);
    const NAME: &'static str = "api_keys";
    type Key = ApiKeyId;

    fn key(&self) -> ApiKeyId {
        self.id
    }

    stamped!(row);

    fn index(&self, rows: &mut IndexRows) {
        rows.add::<ApiKeysByTicket>((self.row.created.revision, self.id));
        rows.add::<ApiKeysByEnd>((self.expires_at.plus(LISTED_MS), self.id));
    }
}
