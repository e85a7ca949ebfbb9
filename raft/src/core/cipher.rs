//! The keys for the files that leave a node. The embedding program supplies them once it has
//! started.

use std::sync::{Arc, OnceLock};

use firstcome_domain::Feature;
use firstcome_domain::kernel::version::Level;
use firstcome_domain::keyring::Keyring;
use firstcome_domain::{RowSource, View as _};
use firstcome_storage::cipher::{Cipher, Encryption};

/// Holds the cipher for backups and the log archive, once the embedding program has supplied it.
#[derive(Default)]
pub(crate) struct CipherSlot(OnceLock<Arc<dyn Cipher>>);

/// The files have to be encrypted, and the node has no keys yet.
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
    /// Returns `None` if the files stay unencrypted. That is the case at feature level 1, so that the
    /// previous release can read them, and while `rows` has no keyring, which is the first thing a shop
    /// stores.
    pub(crate) fn encryption(
        &self,
        rows: &dyn RowSource,
        level: Level,
    ) -> Result<Option<Encryption>, NoKeysYet> {
        if !level.has(Feature::EncryptedBackups) {
            return Ok(None);
        }
        let keyring = rows.get::<Keyring>(());
        let Some(version) = keyring.and_then(|it| Some(it.active()?.number)) else {
            return Ok(None);
        };
        Ok(Some(Encryption { cipher: Arc::clone(self.0.get().ok_or(NoKeysYet)?), version }))
    }
}
