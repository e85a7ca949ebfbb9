//! The commands that follow a restore: pausing mails and provider calls, removing credentials, and
//! reopening the shop.

use serde::{Deserialize, Serialize};

use super::row::{RestorePoint, RestorePurpose};
use crate::kernel::id::EffectId;
use crate::kernel::value::{Revision, Sealed};
use crate::kernel::version::Versioned;
use crate::payment::row::Provider;

/// Puts the shop on hold, so that no mail or provider call goes out. It is the first command after a
/// restore or a recovery.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectsHold {
    /// Whether the data came from a backup or a surviving node, for the audit log.
    pub source: RestoreSource,
}

/// Where the restored data came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum RestoreSource {
    /// A backup, restored with `firstcome backup restore`.
    Backup,
    /// A surviving node, recovered with `firstcome recover apply`.
    Survivor,
}

/// `POST /v1/cluster/reopenings`: ends the hold that a restore put on the shop.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectsRelease {
    /// Whether the operator reopened the shop without waiting for payments to be reconciled. Recorded in
    /// the audit log.
    pub is_forced: bool,
}

/// Removes the invitation tokens for new hosts and the ACME account from restored data, so that a copy
/// cannot act as the live shop. If a copy ordered a TLS certificate with that account, the live shop
/// would answer the ACME challenges for it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CredentialsDrop {
    /// Whether the restored data becomes the live shop. If not, the command also removes the settings
    /// for external services, and stops the shop from ordering TLS certificates.
    pub keeps_connections: bool,
}

/// Records what the restored data is for, and clears the alarms of the shop that it came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RestoreDeclare {
    /// The purpose that the operator declared for the restored data.
    pub purpose: RestorePurpose,
}

/// Records the point at which a restore or a recovery branched off from the shop's earlier history.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RestorePointSet(pub RestorePoint);

/// Closes the shop, because the leader has found newer data for it in the backup bucket.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StaleDataReport {
    /// A description of the newer data that was found in the backup bucket. The alarm shows it.
    pub reason: String,
    /// If the shop's data was rolled back to an earlier state: the index of the last log entry that it
    /// has in common with the backup bucket.
    pub shared_until: Option<Revision>,
}

/// Adds an audit log entry for the refund of a payment whose order is missing from the restored data. At
/// feature level 6, this command comes after the refund and notifies the buyer. From level 7 on, it
/// comes before the refund, and [`LostPaymentClose`] follows.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnknownPaymentRefund {
    /// The payment provider that received the payment.
    pub provider: Provider,
    /// The provider's id for the payment.
    pub provider_ref: String,
    /// The mail to the buyer, if the payment provider knows the buyer's e-mail address.
    pub letter: Option<(EffectId, Sealed)>,
}

/// Records the provider's answer to the refund of a payment whose order was lost in a restore.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LostPaymentClose {
    /// The payment provider that received the payment.
    pub provider: Provider,
    /// The provider's id for the payment.
    pub provider_ref: String,
    /// Whether the provider has given the money back. Only then is the buyer told.
    pub is_returned: bool,
}

/// Records a step of an attempt to reopen the shop after a restore.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReopeningReport {
    /// The id of the attempt to reopen the shop.
    pub attempt: u64,
    /// The step that the attempt to reopen the shop has reached.
    pub step: ReopeningStep,
}

/// A step of an attempt to reopen the shop after a restore.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ReopeningStep {
    /// An attempt to reopen the shop begins, and takes the lease that keeps other attempts from running.
    Begin,
    /// The attempt to reopen the shop is still running, and renews the lease that keeps other attempts
    /// from running.
    Renew,
    /// The attempt to reopen the shop has taken over the backup bucket, which fences off the old hosts.
    /// It has also compared the shop's data with the bucket's.
    Compare,
    /// The attempt to reopen the shop has ended without opening it.
    Abort,
    /// The last step of an attempt to reopen the shop. Either the attempt was aborted and the backup
    /// bucket is now cleaned up, or the shop has reopened and a comparison with the bucket found nothing
    /// missing.
    Finish,
    /// A comparison with the backup bucket, made after the shop reopened, has found lost orders.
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
