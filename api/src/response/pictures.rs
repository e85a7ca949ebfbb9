//! An in-memory cache of recently served pictures, in the chunks in which they are stored. Many clients
//! request the same few pictures, and each read from storage has to copy and verify the chunk. Chunks
//! never change, so the cache is never stale.
//!
//! All responses that send a chunk share one copy of it, so slow clients use no extra memory and block
//! nobody.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use firstcome_domain::ImageId;
use parking_lot::Mutex;

use crate::limit::budget::SMALL_BODY_BYTES;

/// The size of the picture cache: enough for all sizes of three products with eight photos each.
const BYTES_MAX: usize = 8 << 20;

/// Returns the size that a chunk counts against the cache limit [`BYTES_MAX`], at least 8 KiB. This
/// minimum bounds the number of cached chunks, which an eviction may have to search.
fn cost(chunk: &[u8]) -> usize {
    chunk.len().max(8 << 10)
}

/// A cache key: a picture's id, and the number of one of its chunks.
type Key = (ImageId, u8);

/// A node's cache of picture chunks.
#[derive(Default)]
pub(crate) struct PictureCache(Mutex<Chunks>);

#[derive(Default)]
struct Chunks {
    by_key: HashMap<Key, Arc<[u8]>>,
    /// The cached keys, oldest first.
    order: VecDeque<Key>,
    bytes: usize,
    /// The length without metadata of each uploaded picture that was served.
    lengths: HashMap<ImageId, u32>,
}

impl PictureCache {
    /// Returns a picture's length without metadata, and calls `measure` only the first time.
    pub(crate) fn length(&self, id: ImageId, measure: impl FnOnce() -> u32) -> u32 {
        let known = self.0.lock().lengths.get(&id).copied();
        known.unwrap_or_else(|| {
            let length = measure();
            self.0.lock().lengths.insert(id, length);
            length
        })
    }

    /// Returns the bytes of a chunk from `offset` on, and calls `read` if the chunk is not cached. If the cache
    /// is full and every chunk in it is being sent, returns a copy of at most 16 KiB instead, so that a slow
    /// client holds little memory. The caller then asks again for the rest.
    pub(crate) fn get(
        &self,
        key: Key,
        offset: usize,
        read: impl FnOnce() -> Option<Vec<u8>>,
    ) -> Option<Bytes> {
        let kept = self.0.lock().by_key.get(&key).cloned();
        let (chunk, is_kept) = match kept {
            Some(chunk) => (chunk, true),
            None => self.keep(key, read()?.into()),
        };
        let rest = chunk.get(offset..).filter(|rest| !rest.is_empty())?;
        Some(if is_kept {
            Bytes::from_owner(chunk).slice(offset..)
        } else {
            Bytes::copy_from_slice(&rest[..rest.len().min(SMALL_BODY_BYTES)])
        })
    }

    /// Caches a chunk, and returns it with `true`. If `key` is already cached, returns that copy
    /// instead. A full cache evicts its oldest chunks that are not being sent. If all are being sent,
    /// caches nothing and returns the chunk with `false`.
    fn keep(&self, key: Key, chunk: Arc<[u8]>) -> (Arc<[u8]>, bool) {
        let Chunks { by_key, order, bytes, .. } = &mut *self.0.lock();
        if let Some(known) = by_key.get(&key) {
            return (Arc::clone(known), true);
        }
        while *bytes + cost(&chunk) > BYTES_MAX {
            let unread = order.iter().position(|it| Arc::strong_count(&by_key[it]) == 1);
            let Some(oldest) = unread.and_then(|at| order.remove(at)) else {
                return (chunk, false);
            };
            *bytes -= by_key.remove(&oldest).map_or(0, |it| cost(&it));
        }
        *bytes += cost(&chunk);
        order.push_back(key);
        by_key.insert(key, Arc::clone(&chunk));
        (chunk, true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression test: 700 unread responses to one address blocked all pictures.
    #[test]
    fn a_full_picture_cache_still_serves_an_uncached_picture_in_small_parts() {
        const CHUNKS_MAX: usize = BYTES_MAX / 20_000;
        let cache = PictureCache::default();
        let get = |picture: usize, offset| {
            cache.get((ImageId::new(picture as u128), 0), offset, || Some(vec![7; 20_000])).unwrap()
        };
        let mut unread: Vec<_> = (0..CHUNKS_MAX).map(|picture| get(picture, 0)).collect();
        assert_eq!(get(0, 0).as_ptr(), unread[0].as_ptr());
        let parts = [0, SMALL_BODY_BYTES].map(|offset| get(CHUNKS_MAX, offset).len());
        assert_eq!(parts, [SMALL_BODY_BYTES, 20_000 - SMALL_BODY_BYTES]);
        unread.pop();
        assert_eq!(get(CHUNKS_MAX, 0).len(), 20_000);
        assert_eq!(cache.0.lock().by_key.len(), CHUNKS_MAX);
    }
}
