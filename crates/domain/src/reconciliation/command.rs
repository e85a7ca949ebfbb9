//! Commands about reconciliations.

use serde::{Deserialize, Serialize};

use super::row::Report;
use crate::kernel::version::Versioned;
use crate::payment::row::Provider;

/// `POST /v1/admin/reconciliations`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReconciliationRequest {
    /// Days since 1970, in UTC; today at the latest.
    pub day: u32,
    /// Which provider; not the sandbox, which has no transaction list.
    pub provider: Provider,
}

/// Stores the result of a reconciliation. Proposed by the leader.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReconciliationReport {
    /// Days since 1970, in UTC.
    pub day: u32,
    /// Which provider.
    pub provider: Provider,
    /// The result.
    pub report: Report,
}

impl Versioned for ReconciliationRequest {}
impl Versioned for ReconciliationReport {}
