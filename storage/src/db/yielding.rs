//! Lets the checkpoint thread give its core to other threads at short intervals.
//!
//! A checkpoint computes for tens of milliseconds, and the kernel lets it run for several at a time. Where
//! cores are scarce, each stage of a purchase would wait that long for one. A lower priority would help
//! too, but the thread takes locks that apply needs, and must not starve while it holds one.

use std::cell::Cell;
use std::time::{Duration, Instant};

/// How long the thread runs between two yields.
const SLICE: Duration = Duration::from_micros(150);

thread_local! {
    /// When this thread last yielded; `None` if it never does.
    static SLICE_BEGAN: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Makes [`yield_if_due`] take effect on this thread.
pub(crate) fn enable() {
    SLICE_BEGAN.set(Some(Instant::now()));
}

/// Lets a waiting thread run, if this one has enabled that and has used up its slice.
pub(crate) fn yield_if_due() {
    if SLICE_BEGAN.get().is_some_and(|began| began.elapsed() >= SLICE) {
        std::thread::yield_now();
        enable();
    }
}
