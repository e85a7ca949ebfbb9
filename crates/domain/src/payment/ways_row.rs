//! The stored part of [`ways`](super::ways).

use serde::{Deserialize, Serialize};

use super::row::Provider;
use crate::kernel::row::{Row, TableId};
use crate::kernel::value::Millis;
use crate::kernel::version::Versioned;

/// The single row about the shop's payment providers.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct PaymentWays {
    /// Whether buyers can pay through a provider. Kept up to date only if the shop takes transfers.
    pub has_provider: bool,
    /// The providers that take no new payments, each until the given time.
    pub paused: Vec<(Provider, Millis)>,
}

impl Versioned for PaymentWays {}

impl Row for PaymentWays {
    const TABLE: TableId = TableId(161);
    const NAME: &'static str = "payment_ways";
    const HOT: bool = true;
    type Key = ();

    fn key(&self) {}
}
