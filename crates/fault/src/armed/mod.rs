//! The implementation of the fault injection hooks.
//!
//! All state is process-wide, because a build with fault injection runs one node per process. Each fault
//! is counted when it fires, because a test whose fault never fired proves nothing.

mod clock;
mod control;
mod disk;
mod points;

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use crate::Bug;

pub use clock::clock_from;
pub(crate) use clock::{clock_offset_ms, wall_ms};
pub(crate) use control::{TriggerHandler, listen, on_trigger};
pub use disk::disk_call;
pub(crate) use points::reach;

/// The environment variable that lists the bugs to arm at startup, separated by commas.
pub(crate) const BUG_VARIABLE: &str = "FIRSTCOME_FAULT_BUG";
/// The environment variable with the random seed for `VolatileDisk`, which simulates the loss of
/// unsynced writes. The seed is 0 if the variable is not set.
const SEED_VARIABLE: &str = "FIRSTCOME_FAULT_SEED";

/// Whether each bug is armed, in the order of `Bug::ALL`.
static BUGS: OnceLock<Vec<AtomicBool>> = OnceLock::new();
/// How often each bug was triggered while armed.
static BUGS_FIRED: [AtomicU64; Bug::ALL.len()] = [const { AtomicU64::new(0) }; Bug::ALL.len()];

/// Checks whether this deliberate bug is enabled, and if so counts it as fired.
pub(crate) fn armed(bug: Bug) -> bool {
    let is_armed = switch(bug).load(Ordering::Relaxed);
    if is_armed && let Some(fired) = BUGS_FIRED.get(bug as usize) {
        fired.fetch_add(1, Ordering::Relaxed);
    }
    is_armed
}

/// Validates the names of the bugs that the environment enables. `main` calls it first.
pub(crate) fn start() -> Result<(), String> {
    named_bugs()?;
    Ok(())
}

/// Returns the fault injection seed from the environment, or 0.
pub fn seed() -> u64 {
    std::env::var(SEED_VARIABLE).ok().and_then(|text| text.parse().ok()).unwrap_or(0)
}

/// Shuffles `items` in an order that differs between processes and calls. It deliberately ignores the
/// fault injection seed.
pub fn shuffle<T>(items: &mut [T]) {
    for place in (1..items.len()).rev() {
        let drawn = RandomState::new().build_hasher().finish();
        let other = usize::try_from(drawn % (place as u64 + 1)).unwrap_or(0);
        items.swap(place, other);
    }
}

/// Returns the flag that says whether `bug` is armed. The flags are initialized from the environment on
/// first use, which panics if it names an unknown bug.
fn switch(bug: Bug) -> &'static AtomicBool {
    let all = BUGS.get_or_init(|| {
        let named = named_bugs().unwrap_or_else(|wrong| panic!("{wrong}"));
        Bug::ALL.iter().map(|(_, bug)| named.contains(bug).into()).collect()
    });
    &all[bug as usize]
}

fn named_bugs() -> Result<Vec<Bug>, String> {
    let text = std::env::var(BUG_VARIABLE).unwrap_or_default();
    let names = text.split(',').map(str::trim).filter(|name| !name.is_empty());
    names.map(Bug::named).collect::<Result<_, _>>().map_err(|wrong: String| {
        format!("{BUG_VARIABLE}: {wrong}; name seeded bugs with commas between, or unset it")
    })
}

/// Arms or disarms a bug.
fn set_bug(bug: Bug, on: bool) {
    switch(bug).store(on, Ordering::Relaxed);
}

/// Returns the name of each enabled deliberate bug, with how often it has fired.
fn armed_bugs() -> Vec<(&'static str, u64)> {
    let armed = Bug::ALL.iter().filter(|(_, bug)| switch(*bug).load(Ordering::Relaxed));
    let fired = |bug: Bug| BUGS_FIRED.get(bug as usize).map_or(0, |n| n.load(Ordering::Relaxed));
    armed.map(|(name, bug)| (*name, fired(*bug))).collect()
}

/// Locks a mutex, ignoring poisoning: a failpoint's panic leaves the protected data intact.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_injected_bug_is_active_from_being_switched_on_until_it_is_switched_off() {
        assert!(!armed(Bug::PurgeTooFar));
        set_bug(Bug::PurgeTooFar, true);
        assert!(armed(Bug::PurgeTooFar) && !armed(Bug::NoReceipt));
        assert!(armed_bugs().iter().any(|(name, fired)| *name == "purge_too_far" && *fired > 0));
        set_bug(Bug::PurgeTooFar, false);
        assert!(!armed(Bug::PurgeTooFar));
    }

    #[test]
    fn every_injectable_bug_has_a_unique_index_and_can_be_looked_up_by_name() {
        for (at, (name, bug)) in Bug::ALL.iter().enumerate() {
            assert_eq!(*bug as usize, at, "{name}");
            assert!(Bug::named(name) == Ok(*bug) && bug.name() == *name);
        }
        let wrong = Bug::named("oversell").unwrap_err();
        assert!(wrong.contains("oversell_off_by_one"), "{wrong}");
    }

    #[test]
    fn shuffle_changes_the_order_and_keeps_every_item() {
        let mut items: Vec<u32> = (0..100).collect();
        shuffle(&mut items);
        assert_ne!(items, (0..100).collect::<Vec<_>>());
        items.sort_unstable();
        assert_eq!(items, (0..100).collect::<Vec<_>>());
    }
}
