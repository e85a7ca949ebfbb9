//! The encryption keys for backups and the log archive, which are stored outside the node. The program
//! that embeds this crate supplies them after it has started.

use std::sync::{Arc, OnceLock};

use firstcome_domain::keyring::Keyring;
use firstcome_domain::{RowSource, View as _};
use firstcome_storage::cipher::{Cipher, Encryption};

/// Holds the cipher for backups and the log archive, once the embedding program has supplied it.
#[derive(Default)]
pub(crate) struct CipherSlot(OnceLock<Arc<dyn Cipher>>);

/// The error when a backup or a log archive file must be encrypted, but the node has no keys yet.
pub(crate) struct NoKeysYet;

impl CipherSlot {
    /// Sets the cipher that encrypts backups and the log archive. Only the first call has an
    /// effect.
    pub(crate) fn set(&self, cipher: Arc<dyn Cipher>) {
        self.0.get_or_init(|| cipher);
    }

    /// Returns the cipher, once it is set.
    pub(crate) fn get(&self) -> Option<&dyn Cipher> {
        self.0.get().map(|cipher| &**cipher)
    }

    /// Returns the cipher and active key version for encrypting backups and log archive files. Fails if
    /// encryption is required but no cipher is set yet.
    ///
    /// Returns `None` for a new shop, which has no keys until its first write stores the keyring.
    pub(crate) fn encryption(&self, rows: &dyn RowSource) -> Result<Option<Encryption>, NoKeysYet> {
        let keyring = rows.get::<Keyring>(());
        let Some(version) = keyring.and_then(|it| Some(it.active()?.number)) else {
            return Ok(None);
        };
        Ok(Some(Encryption { cipher: Arc::clone(self.0.get().ok_or(NoKeysYet)?), version }))
    }
}
