//! The chunks of the pictures that were served last. A crowd asks for the same few, and reading one
//! from storage copies and verifies it. A chunk never changes, so none is ever stale.

use std::collections::VecDeque;

use bytes::Bytes;
use firstcome_domain::ImageId;
use parking_lot::Mutex;

/// At most 4 MiB.
const CHUNKS_MAX: usize = 64;

/// A picture, and the number of a chunk.
type Key = (ImageId, u8);

/// The chunks of one node, oldest first.
#[derive(Default)]
pub(crate) struct PictureCache(Mutex<VecDeque<(Key, Bytes)>>);

impl PictureCache {
    /// The chunk, from memory or else from `read`.
    pub(crate) fn get(&self, key: Key, read: impl FnOnce() -> Option<Bytes>) -> Option<Bytes> {
        let kept = self.0.lock().iter().find(|it| it.0 == key).map(|it| it.1.clone());
        kept.or_else(|| {
            let (chunk, mut all) = (read()?, self.0.lock());
            if all.len() == CHUNKS_MAX {
                all.pop_front();
            }
            all.push_back((key, chunk.clone()));
            Some(chunk)
        })
    }
}
