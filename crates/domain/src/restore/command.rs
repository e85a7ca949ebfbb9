//! What follows a restore: holding effects, dropping credentials, and releasing the hold.

use serde::{Deserialize, Serialize};

use super::row::{RestorePoint, RestorePurpose};
use crate::kernel::id::EffectId;
use crate::kernel::value::{Revision, Sealed};
use crate::kernel::version::Versioned;
use crate::payment::row::Provider;

/// The first command after a restore or a recovery.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectsHold {
    /// For the audit log.
    pub source: RestoreSource,
}

/// Where the rows came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RestoreSource {
    /// `firstcome backup restore`
    Backup,
    /// `firstcome recover apply`
    Survivor,
}

/// `DELETE /v1/cluster/alarms/restored`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectsRelease {
    /// For the audit log: the operator did not wait for payments to be reconciled.
    pub is_forced: bool,
}

/// Takes from restored rows what would let a copy act as the live shop: its invitations and its ACME
/// account, whose challenges the live shop would answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CredentialsDrop {
    /// Whether the rows are the live shop from now on. Otherwise they lose their connections too,
    /// and order no certificate.
    pub keeps_connections: bool,
}

/// Records what the restored data is for, and forgets the alarms of the shop that it came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RestoreDeclare {
    /// The purpose that the operator declared for the restored data.
    pub purpose: RestorePurpose,
}

/// Records where a restore or a recovery left the earlier history.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RestorePointSet(pub RestorePoint);

/// Closes the shop, because the leader has found a later state of it in the bucket.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StaleDataReport {
    /// A description of the later state found in the bucket, shown in the alarm.
    pub reason: String,
    /// If the data was set back, the last revision that it shares with the bucket.
    pub shared_until: Option<Revision>,
}

/// Records in the audit log the refund of a payment without an order. At level 6, it follows the refund
/// and tells the buyer. From level 7 on, it precedes the refund, and [`LostPaymentClose`] follows.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnknownPaymentRefund {
    /// Who had the money.
    pub provider: Provider,
    /// The provider's id for the payment.
    pub provider_ref: String,
    /// The mail to the buyer, if the provider knows their address.
    pub letter: Option<(EffectId, Sealed)>,
}

/// Records the provider's answer to the refund of a payment without an order.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LostPaymentClose {
    /// Who had the money.
    pub provider: Provider,
    /// The provider's id for the payment.
    pub provider_ref: String,
    /// Whether the provider has given the money back. Only then is the buyer told.
    pub is_returned: bool,
}

/// Records a step of a reopening.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReopeningReport {
    /// The attempt that the step belongs to.
    pub attempt: u64,
    /// What has happened.
    pub step: ReopeningStep,
}

/// A step of a reopening.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ReopeningStep {
    /// An attempt takes the lease, which no other may hold.
    Begin,
    /// The attempt is still running.
    Renew,
    /// The attempt has claimed the bucket, and compared the shop with it.
    Compare,
    /// The attempt has ended without opening the shop.
    Abort,
    /// The bucket was cleaned up after a withdrawal, or a late comparison has found nothing.
    Finish,
    /// A late comparison has found lost orders.
    FindLostOrders,
}

impl Versioned for LostPaymentClose {}
impl Versioned for ReopeningReport {}
impl Versioned for RestorePointSet {}
impl Versioned for StaleDataReport {}
impl Versioned for UnknownPaymentRefund {}
impl Versioned for RestoreDeclare {}
impl Versioned for CredentialsDrop {}
impl Versioned for EffectsHold {}
impl Versioned for EffectsRelease {}
