//! The program's allocator, and when it returns memory. This is a crate of its own because that takes
//! calls into C, and all other crates forbid unsafe code.
//!
//! `docs/internals/adr/0018-speed-what-was-kept-and-rejected.md` says what both gain.

use std::ffi::c_long;

use libmimalloc_sys::{mi_collect, mi_option_set_default, mi_option_t};
pub use mimalloc::MiMalloc as Allocator;

/// `mi_option_purge_delay` in `mimalloc.h`, which the bindings leave out.
const PURGE_DELAY: mi_option_t = 15;
const PURGE_DELAY_MS: c_long = 10_000;

/// Keeps freed memory for ten seconds instead of one, unless `MIMALLOC_PURGE_DELAY` says otherwise.
/// Call it before any thread is started.
///
/// Each checkpoint frees what the next second needs again. Memory that went back to the kernel in
/// between costs a page fault for every 4 KiB.
#[expect(unsafe_code, reason = "mimalloc has no other way to set an option")]
pub fn delay_purges() {
    // SAFETY: it checks the option's number and stores an integer; no pointer is involved.
    unsafe { mi_option_set_default(PURGE_DELAY, PURGE_DELAY_MS) }
}

/// Returns freed memory to the kernel now.
#[expect(unsafe_code, reason = "mimalloc has no other way to purge")]
pub fn purge() {
    // SAFETY: any thread may call it at any time, and it touches no block that is in use.
    unsafe { mi_collect(true) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Of the options near it, only the purge delay is 1000 by default.
    #[test]
    #[expect(unsafe_code, reason = "mimalloc has no other way to read an option")]
    fn the_number_names_the_purge_delay() {
        // SAFETY: as above.
        let delay = || unsafe { libmimalloc_sys::mi_option_get(PURGE_DELAY) };
        assert_eq!(delay(), 1_000);
        delay_purges();
        assert_eq!(delay(), PURGE_DELAY_MS);
    }
}
