//! This node's inventory of the order archive, the files that hold old orders.
//! [`crate::recovery::order_archive`] fetches the missing files.

use std::collections::BTreeSet;

use firstcome_domain::order_archive::FileId;
use firstcome_storage::Error;
use firstcome_storage::order_archive::OrderFiles;
use parking_lot::Mutex;

use crate::core::files;

/// This node's order archive files, and which of them are checked or missing.
pub(crate) struct OrderArchive {
    pub(crate) files: OrderFiles,
    pub(crate) inventory: Mutex<Inventory>,
}

#[derive(Default)]
pub(crate) struct Inventory {
    /// Files up to this number have been checked since the node started.
    pub(crate) checked: u64,
    /// The files that are absent or damaged.
    pub(crate) missing: BTreeSet<FileId>,
}

impl OrderArchive {
    pub(crate) fn new(files: OrderFiles) -> Self {
        Self { files, inventory: Mutex::default() }
    }

    /// Whether no file is known to be missing or damaged.
    pub(crate) fn is_complete(&self) -> bool {
        self.inventory.lock().missing.is_empty()
    }

    /// Runs `read` on an order archive file in a blocking task. If that fails, marks the file as
    /// missing so that it is fetched again, and returns `None`.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        id: FileId,
        read: fn(&OrderFiles, FileId) -> Result<T, Error>,
    ) -> Option<T> {
        let files = self.files.clone();
        let found = files::spawn_blocking(move || read(&files, id)).await.ok()?;
        let missing = &mut self.inventory.lock().missing;
        if found.is_ok() {
            missing.remove(&id);
        } else if missing.insert(id)
            && let Err(error @ Error::Corrupt { .. }) = &found
        {
            tracing::warn!(%error, "a file of the order archive will be fetched again");
        }
        found.ok()
    }

    /// Verifies these order archive files on this node, and returns for each whether it is intact.
    /// Marks the bad ones as missing, so that they are fetched again.
    pub(crate) async fn check(&self, ids: &[FileId]) -> Vec<bool> {
        let mut intact = Vec::new();
        for id in ids {
            intact.push(self.read(*id, OrderFiles::verify).await.is_some());
        }
        intact
    }
}
