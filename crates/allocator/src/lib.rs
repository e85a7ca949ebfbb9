//! The program's allocator, and when it returns memory. This is a crate of its own because that takes
//! calls into C, and all other crates forbid unsafe code.
//!
//! `docs/internals/adr/0018-speed-what-was-kept-and-rejected.md` says what both gain.

use std::alloc::{GlobalAlloc, Layout};
use std::ffi::c_long;

use libmimalloc_sys::{mi_collect, mi_malloc, mi_option_set_default, mi_option_t, mi_realloc};
use mimalloc::MiMalloc;

/// `MI_MAX_ALIGN_SIZE`: like `malloc`, mimalloc aligns every block of at least this size to it.
const NATURAL_ALIGN: usize = 16;

/// `mi_option_purge_delay` in `mimalloc.h`, which the bindings leave out.
const PURGE_DELAY: mi_option_t = 15;
const PURGE_DELAY_MS: c_long = 10_000;

/// mimalloc, without its slower calls for aligned blocks where every block is aligned anyway.
#[derive(Debug)]
pub struct Allocator;

/// Checks whether mimalloc's ordinary allocation of `size` bytes already satisfies `align`.
const fn is_natural(size: usize, align: usize) -> bool {
    align <= NATURAL_ALIGN && align <= size
}

#[expect(unsafe_code, reason = "every allocator is")]
// SAFETY: all blocks come from mimalloc, which frees and resizes them whichever call made them.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are passed on, and a natural block has the alignment.
        unsafe {
            if is_natural(layout.size(), layout.align()) {
                mi_malloc(layout.size()).cast()
            } else {
                MiMalloc.alloc(layout)
            }
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: as above.
        unsafe {
            if is_natural(size, layout.align()) {
                mi_realloc(block.cast(), size).cast()
            } else {
                MiMalloc.realloc(block, layout, size)
            }
        }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are passed on.
        unsafe { MiMalloc.alloc_zeroed(layout) }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: as above.
        unsafe { MiMalloc.dealloc(block, layout) }
    }
}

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

    #[test]
    #[expect(unsafe_code, reason = "it calls the allocator")]
    fn every_block_is_aligned_as_asked() {
        for (align, size) in (0..8).flat_map(|bits| (1..600).map(move |size| (1 << bits, size))) {
            let layout = |size| Layout::from_size_align(size, align).unwrap();
            // SAFETY: no size is 0, and each block is freed once, with its last layout.
            unsafe {
                // Allocate two adjacent blocks: if their size class were misaligned, at least one
                // would be too.
                for block in [Allocator.alloc(layout(size)), Allocator.alloc(layout(size))] {
                    let grown = Allocator.realloc(block, layout(size), size * 3);
                    assert_eq!((block.addr() | grown.addr()) % align, 0, "{size} at {align}");
                    Allocator.dealloc(grown, layout(size * 3));
                }
            }
        }
    }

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
