//! Turns a panic in the libraries that parse a workbook into an error, because an uploaded file must not
//! stop a node.
//!
//! A panic hook that ends the process must call [`is_caught`] first, and not end it if that returns
//! `true`.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

thread_local! {
    static CAUGHT: Cell<bool> = const { Cell::new(false) };
}

/// Checks whether this thread is inside `caught`, where a panic is reported as a damaged workbook
/// and must not end the process.
pub fn is_caught() -> bool {
    CAUGHT.get()
}

/// Runs `work` and returns its result, or `None` if it panics. `work` must not leave outside state
/// inconsistent when it panics.
pub(super) fn caught<T>(work: impl FnOnce() -> T) -> Option<T> {
    let before = CAUGHT.replace(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    CAUGHT.set(before);
    result.ok()
}
