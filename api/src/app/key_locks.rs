//! One lock for each idempotency key that is in use on this node.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use firstcome_domain::receipt::ReceiptScope;
use tokio::sync::{Mutex, OwnedMutexGuard};

/// One lock per idempotency key, so that a retry waits for the original request to finish. The map stays
/// small, because each route limits its concurrent requests.
#[derive(Default)]
pub(crate) struct KeyLocks(parking_lot::Mutex<HashMap<ReceiptScope, Weak<Mutex<()>>>>);

impl KeyLocks {
    /// Acquires this node's lock for one idempotency key, waiting while another request holds it.
    pub(crate) fn lock(
        &self,
        scope: ReceiptScope,
    ) -> impl Future<Output = OwnedMutexGuard<()>> + use<> {
        let mut all = self.0.lock();
        all.retain(|_, lock| lock.strong_count() > 0);
        let lock = all.get(&scope).and_then(Weak::upgrade).unwrap_or_default();
        all.insert(scope, Arc::downgrade(&lock));
        lock.lock_owned()
    }
}
