//! The row that stores the settings for connecting to an external service.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::kernel::feature::Feature;
use crate::kernel::row::{Row, TableId, stamped};
use crate::kernel::value::{Millis, RowStamp, Sealed};
use crate::kernel::version::{Level, Versioned};
use crate::payment::row::Provider;

/// The external service that a connection is for.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Service {
    /// Stripe.
    Stripe,
    /// Toss Payments.
    Toss,
    /// The mail relay.
    Smtp,
    /// The seller's external shop, such as WooCommerce.
    External,
    /// The bucket for backups. Available from feature level 5.
    Backup,
}

impl Service {
    /// Every service, in the order of their numbers.
    pub const ALL: [Self; 5] = [Self::Stripe, Self::Toss, Self::Smtp, Self::External, Self::Backup];

    /// Returns the number that identifies the service in row keys.
    pub const fn number(self) -> u8 {
        match self {
            Self::Stripe => 0,
            Self::Toss => 1,
            Self::Smtp => 2,
            Self::External => 3,
            Self::Backup => 4,
        }
    }

    /// Returns the name in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns the service as a payment provider, or `None` for the mail relay and the backup
    /// bucket.
    pub const fn provider(self) -> Option<Provider> {
        match self {
            Self::Stripe => Some(Provider::Stripe),
            Self::Toss => Some(Provider::Toss),
            Self::External => Some(Provider::External),
            Self::Smtp | Self::Backup => None,
        }
    }

    /// Returns the feature level from which the cluster can store a connection to this service.
    pub const fn since(self) -> Level {
        match self {
            Self::Stripe | Self::Toss | Self::Smtp | Self::External => Feature::Connections.level(),
            Self::Backup => Feature::BackupBucket.level(),
        }
    }
}

/// The stored settings with which the cluster connects to one external service.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Connection {
    /// The service that this connection is for.
    pub service: Service,
    /// The connection's settings and secrets, encrypted.
    pub sealed: Sealed,
    /// When the current account at the payment provider came into use. Earlier orders were paid into
    /// another account.
    pub account_since: Millis,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
}

impl Versioned for Connection {}

impl Row for Connection {
    const TABLE: TableId = TableId(125);
    const NAME: &'static str = "connections";
    type Key = u8;

    fn key(&self) -> u8 {
        self.service.number()
    }

    stamped!(row);
}
