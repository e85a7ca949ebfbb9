//! Caches public responses, so that many identical reads cost as much as one.
//!
//! A response is reused only if building it again would give the same bytes: no log entry has been
//! applied since, and no sale that it shows has opened or closed. So a cached response always agrees
//! with the stored data.

use std::cell::Cell;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;

use firstcome_domain::sale::Sale;
use firstcome_domain::{Millis, Revision};
use parking_lot::Mutex;

use crate::request::query::Query;
use crate::response::success::{ApiResponse, SharedResponse};

/// The number of cache slots. Each request maps to one slot, and its response evicts whatever was there.
const SLOTS: usize = 256;
/// The size of the largest response body that is cached. It is enough for a list page of default length
/// whose items have long descriptions. Together with `SLOTS`, it bounds the cache's memory. A body that
/// is cached as a Rust value is not checked against this limit, so its handler must keep it small.
const BODY_BYTES_MAX: usize = 128 << 10;

/// The time at which a response is built, and the time until which that response may be served from the
/// cache.
pub(crate) struct ReadTime {
    now: Millis,
    until: Cell<Millis>,
}

impl ReadTime {
    pub(crate) const fn new(now: Millis) -> Self {
        Self { now, until: Cell::new(Millis::new(i64::MAX)) }
    }

    /// Returns the time of this read, for computing the sale's phase. Also makes the cached
    /// response expire no later than the sale's next opening or closing.
    pub(crate) fn for_sale(&self, sale: &Sale) -> Millis {
        self.until_any([Some(sale.opens_at), sale.closes_at])
    }

    fn until_any(&self, changes: [Option<Millis>; 2]) -> Millis {
        let ahead = changes.into_iter().flatten().filter(|at| *at > self.now);
        self.until.set(ahead.fold(self.until.get(), Millis::min));
        self.now
    }
}

/// The key of a cached public response: everything that the response depends on, apart from the stored
/// state and the time.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct CacheKey<'a> {
    pub(crate) operation: &'static str,
    pub(crate) path_id: &'a str,
    pub(crate) query: &'a Query,
    pub(crate) is_typed: bool,
}

struct Entry {
    request: (&'static str, String, Query, bool),
    revision: Revision,
    valid: Range<Millis>,
    response: SharedResponse,
}

/// A node's cache of responses.
pub(crate) struct ResponseCache {
    slots: Vec<Mutex<Option<Entry>>>,
    /// Randomly keyed, so that an attacker cannot craft requests that collide with a sale's cache slot.
    hasher: RandomState,
}

impl ResponseCache {
    pub(crate) fn new() -> Self {
        Self { slots: (0..SLOTS).map(|_| Mutex::default()).collect(), hasher: RandomState::new() }
    }

    fn slot(&self, key: CacheKey<'_>) -> &Mutex<Option<Entry>> {
        &self.slots[usize::try_from(self.hasher.hash_one(key) % SLOTS as u64).unwrap_or(0)]
    }

    pub(crate) fn get(
        &self,
        key: CacheKey<'_>,
        revision: Revision,
        now: Millis,
    ) -> Option<ApiResponse> {
        let slot = self.slot(key).lock();
        let Entry { request: (operation, path_id, query, is_typed), valid, response, .. } =
            slot.as_ref().filter(|entry| entry.revision == revision)?;
        let is_same = key == CacheKey { operation, path_id, query, is_typed: *is_typed }
            && valid.contains(&now);
        if !is_same {
            return None;
        }
        Some(response.to_response())
    }

    /// Caches a response that was built at `revision` and `time`, unless it is too large, and
    /// returns it.
    pub(crate) fn put(
        &self,
        key: CacheKey<'_>,
        (revision, time): (Revision, &ReadTime),
        response: ApiResponse,
    ) -> ApiResponse {
        if response.body.plain().len() > BODY_BYTES_MAX {
            return response;
        }
        let request = (key.operation, key.path_id.to_owned(), key.query.clone(), key.is_typed);
        let valid = time.now..time.until.get();
        let response = SharedResponse::from(response);
        let own = response.to_response();
        *self.slot(key).lock() = Some(Entry { request, revision, valid, response });
        own
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::openapi::spec::Spec;

    #[test]
    fn a_cached_response_is_reused_only_for_the_same_request_revision_and_time_window() {
        let cache = ResponseCache::new();
        let none = Query::default();
        let key =
            CacheKey { operation: "get_sale", path_id: "sal_1", query: &none, is_typed: false };
        let revision = Revision::new(7);
        let time = ReadTime::new(Millis::new(100));
        for (opens, closes) in [(100, Some(200)), (300, None)] {
            time.until_any([Some(Millis::new(opens)), closes.map(Millis::new)]);
        }
        cache.put(key, (revision, &time), ApiResponse::json(&Spec::GET, &"body").unwrap());
        let is_kept = |key, revision, now| cache.get(key, revision, Millis::new(now)).is_some();
        assert_eq!(
            [99, 100, 199, 200].map(|now| is_kept(key, revision, now)),
            [false, true, true, false]
        );
        assert!(!is_kept(key, Revision::new(8), 100));
        // Enough other keys that some share the cached key's slot.
        for other in (2..5_000).map(|n| format!("sal_{n}")) {
            assert!(cache.get(CacheKey { path_id: &other, ..key }, revision, time.now).is_none());
        }
    }
}
