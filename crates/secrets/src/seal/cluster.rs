//! Encrypts the cluster's keys with the master key, and uses those keys to encrypt cluster-wide secrets
//! such as webhook secrets and service credentials.

use firstcome_domain::WebhookId;
use firstcome_domain::keyring::{ClusterKey, Purpose};
use firstcome_domain::value::Sealed;
use zeroize::Zeroizing;

use super::{BY_CLUSTER, BY_MASTER, SealError, key_version, open, seal};
use crate::keys::{Keys, Version};

/// The length of a webhook's secret, in bytes.
pub const WEBHOOK_SECRET_BYTES: usize = 32;

/// Encrypts a cluster key with this `version` of the master key, bound to the key's purpose and
/// number. Returns the form to store, or `None` if encryption fails.
pub(crate) fn wrap(
    version: &Version,
    purpose: Purpose,
    number: u32,
    key: &[u8; 32],
) -> Option<ClusterKey> {
    let bytes = number.to_be_bytes();
    let names = cluster_key(purpose, &bytes);
    let wrapped = seal(BY_MASTER, &version.wrapping, version.number, &names, key)?;
    Some(ClusterKey { purpose, number, wrapped, master: version.number })
}

/// Decrypts a stored cluster key. Returns `None` if it is damaged, or this node lacks the master
/// key version that encrypted it.
pub(crate) fn unwrap(keys: &Keys, key: &ClusterKey) -> Option<[u8; 32]> {
    let version =
        keys.version(key.master).filter(|_| key.wrapped.master_version() == Some(key.master));
    let number = key.number.to_be_bytes();
    let names = cluster_key(key.purpose, &number);
    open(BY_MASTER, &version?.wrapping, &names, &key.wrapped)?.try_into().ok()
}

/// Returns the associated data that binds a wrapped cluster key to its purpose and number.
fn cluster_key(purpose: Purpose, number: &[u8; 4]) -> [&[u8]; 3] {
    [b"cluster_key", purpose.as_str().as_bytes(), number]
}

/// Encrypts the reason that staff gave for an action, for the audit log. The ciphertext is bound to
/// `target`, the object of the action.
pub fn seal_reason(keys: &Keys, target: &str, reason: &str) -> Result<Sealed, SealError> {
    let names = [b"audit".as_slice(), target.as_bytes(), b"reason"];
    let sealed = keys.ring().and_then(|ring| {
        let (number, key) = &ring.own.reason.active;
        seal(BY_CLUSTER, key, *number, &names, reason.as_bytes())
    });
    sealed.ok_or(SealError::Failed)
}

/// Decrypts the reason that staff gave for an action on `target`. Returns `None` if it is damaged,
/// belongs to another target, or its key is unknown.
pub fn open_reason(keys: &Keys, target: &str, sealed: &Sealed) -> Option<String> {
    let names = [b"audit".as_slice(), target.as_bytes(), b"reason"];
    let ring = keys.ring()?;
    let key = ring.own.reason.get(key_version(BY_CLUSTER, sealed)?)?;
    String::from_utf8(open(BY_CLUSTER, key, &names, sealed)?).ok()
}

/// Encrypts the secret of a webhook.
pub fn seal_webhook_secret(
    keys: &Keys,
    webhook: WebhookId,
    secret: &[u8; WEBHOOK_SECRET_BYTES],
) -> Result<Sealed, SealError> {
    let owner = webhook.to_string();
    let names = [b"webhook".as_slice(), owner.as_bytes(), b"secret"];
    let sealed = keys.ring().and_then(|ring| {
        let (number, key) = &ring.own.webhook.active;
        seal(BY_CLUSTER, key, *number, &names, secret)
    });
    sealed.ok_or(SealError::Failed)
}

/// Decrypts the secret of a webhook. Returns `None` if it is damaged.
pub fn open_webhook_secret(
    keys: &Keys,
    webhook: WebhookId,
    sealed: &Sealed,
) -> Option<[u8; WEBHOOK_SECRET_BYTES]> {
    let owner = webhook.to_string();
    let names = [b"webhook".as_slice(), owner.as_bytes(), b"secret"];
    let ring = keys.ring()?;
    let key = ring.own.webhook.get(key_version(BY_CLUSTER, sealed)?)?;
    open(BY_CLUSTER, key, &names, sealed)?.try_into().ok()
}

/// Encrypts the credentials of an external service, such as a provider's keys. `owner` names the
/// service, and is needed to decrypt them. Fails if the keyring is not known yet.
pub fn seal_credentials(keys: &Keys, owner: &str, plain: &[u8]) -> Result<Sealed, SealError> {
    let ring = keys.ring().ok_or(SealError::KeyringUnknown)?;
    let (number, key) = &ring.own.webhook.active;
    seal(BY_CLUSTER, key, *number, &credentials_of(owner), plain).ok_or(SealError::Failed)
}

/// Decrypts the credentials of the external service `owner`. Returns `None` if they are damaged or
/// were encrypted for another service, or the key is unknown.
pub fn open_credentials(keys: &Keys, owner: &str, sealed: &Sealed) -> Option<Zeroizing<Vec<u8>>> {
    let ring = keys.ring()?;
    let key = ring.own.webhook.get(key_version(BY_CLUSTER, sealed)?)?;
    open(BY_CLUSTER, key, &credentials_of(owner), sealed).map(Zeroizing::new)
}

/// Returns the associated data that binds sealed credentials to their service.
const fn credentials_of(owner: &str) -> [&[u8]; 3] {
    [b"service", owner.as_bytes(), b"credentials"]
}
