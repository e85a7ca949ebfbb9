//! A cache of tokens whose signature has been verified. Checking a public-key signature is the slowest
//! step of a request.
//!
//! Only the result of the signature check is cached, and only for as long as the key set that verified
//! it is in use. A token's claims, including its expiry, are checked on every request.

use std::collections::HashSet;

use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};

/// The most tokens in each of the cache's two generations. Both together take about 8 MB.
const TOKENS_MAX: usize = if cfg!(test) { 4 } else { 100_000 };

/// The hashes of verified tokens, kept in two generations. When the newer generation is full, the older
/// one is dropped.
#[derive(Debug, Default)]
pub(super) struct Verified(Mutex<[HashSet<[u8; 32]>; 2]>);

impl Verified {
    /// Returns `true` if the token is cached as verified. Otherwise returns the result of the
    /// signature check `verify`, and caches the token if it passes.
    pub(super) fn check(&self, token: &str, verify: impl FnOnce() -> bool) -> bool {
        let digest: [u8; 32] = Sha256::digest(token).into();
        if self.0.lock().iter().any(|generation| generation.contains(&digest)) {
            return true;
        }
        if !verify() {
            return false;
        }
        let [newer, older] = &mut *self.0.lock();
        if newer.len() >= TOKENS_MAX {
            *older = std::mem::take(newer);
        }
        newer.insert(digest);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_token_cache_keeps_only_the_most_recently_verified_tokens_and_never_an_invalid_one() {
        let verified = Verified::default();
        let is_known = |n: usize| verified.check(&n.to_string(), || false);
        assert!(!is_known(0));
        assert!(!is_known(0), "a forged token stays forged");
        let all = 0..3 * TOKENS_MAX;
        assert!(all.clone().all(|n| verified.check(&n.to_string(), || true)));
        assert!(all.filter(|n| is_known(*n)).eq(TOKENS_MAX..3 * TOKENS_MAX));
    }
}
