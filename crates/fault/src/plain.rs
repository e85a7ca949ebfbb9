//! The no-op hooks of a plain build.

use std::io;

use crate::{Bug, File, Point, Trigger};

/// Returns `false`: deliberate bugs exist only in fault builds.
#[inline]
pub const fn armed(_: Bug) -> bool {
    false
}

/// Does nothing: failpoints fire only in fault builds.
#[inline]
pub const fn reach(_: Point) {}

/// Returns 0: only fault builds skew the clock.
#[inline]
pub const fn clock_offset_ms() -> i64 {
    0
}

/// Returns 0: only the deliberate bugs of fault builds read this clock.
#[inline]
pub const fn wall_ms() -> i64 {
    0
}

/// Does nothing: only fault builds shuffle the items.
#[inline]
pub const fn shuffle<T>(_: &mut [T]) {}

/// Always succeeds: only fault builds inject disk faults.
#[inline]
pub const fn disk_call(_: File) -> io::Result<()> {
    Ok(())
}

/// Returns 0: only fault builds have a seed.
#[inline]
pub const fn seed() -> u64 {
    0
}

/// Discards the hook: triggers fire only in fault builds.
#[inline]
pub fn on_trigger(_: Trigger, _: impl Fn() -> Result<(), String> + Send + 'static) {}

/// Does nothing: only fault builds read bugs from the environment.
#[inline]
pub const fn start() -> Result<(), String> {
    Ok(())
}

/// Does nothing: only fault builds have a control socket.
#[inline]
pub const fn listen() -> Result<(), String> {
    Ok(())
}
