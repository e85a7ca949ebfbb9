//! The open state file that readers share.

use std::ops::Deref;
use std::sync::Arc;

use redb::Database;

use crate::db::blobs::BlobFile;
use crate::db::panics;
use crate::dir::LockedDir;

/// An open redb file that readers share. The file stays open, and its directory locked, until the last
/// reader is done, even if a snapshot has replaced the file meanwhile.
pub(crate) struct OpenFile {
    /// Always `Some`, until `drop` takes it.
    db: Option<Database>,
    /// The blob file, which stores the bytes of this database's large rows.
    pub(crate) blobs: Arc<BlobFile>,
    _locked: Arc<LockedDir>,
}

impl OpenFile {
    pub(crate) const fn new(db: Database, blobs: Arc<BlobFile>, locked: Arc<LockedDir>) -> Self {
        Self { db: Some(db), blobs, _locked: locked }
    }
}

impl Deref for OpenFile {
    type Target = Database;

    fn deref(&self) -> &Database {
        self.db.as_ref().expect("the file is open until it is dropped")
    }
}

impl Drop for OpenFile {
    /// Closes the database, and catches the panic that redb may raise if the file is damaged.
    fn drop(&mut self) {
        let db = self.db.take();
        if panics::caught(move || drop(db)).is_err() {
            tracing::warn!("a damaged file could not be closed in order");
        }
    }
}
