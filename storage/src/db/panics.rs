//! Turns panics into errors. redb panics on a damaged file, and the business logic panics on a broken
//! invariant.
//!
//! A panic hook that ends the process must check [`is_caught`] first, so that a damaged file is reported
//! as damage instead of a crash.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

thread_local! {
    static CAUGHT: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether this thread is running inside `caught`, which turns a panic into an error.
pub fn is_caught() -> bool {
    CAUGHT.get()
}

/// Runs `work`, and returns `Err` if it panics. After a panic, any data that `work` touched must not be
/// used.
pub(crate) fn caught<T>(work: impl FnOnce() -> T) -> std::thread::Result<T> {
    let before = CAUGHT.replace(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    CAUGHT.set(before);
    result
}

/// Returns the message of a caught panic.
pub(crate) fn cause(panic: &(dyn std::any::Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref().copied()).unwrap_or_default()
}
