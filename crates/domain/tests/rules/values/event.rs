//! The names of events.

use std::collections::BTreeSet;

use firstcome_domain::journal::event::*;

#[test]
fn the_list_of_event_names_contains_every_event_exactly_once() {
    let (_, code) =
        include_str!("../../../src/journal/event.rs").split_once("fn name(&self)").unwrap();
    let used: BTreeSet<_> = code.split('"').skip(1).step_by(2).collect();
    let listed: BTreeSet<_> = EVENT_NAMES.iter().copied().collect();
    assert_eq!(listed, used);
    assert_eq!(listed.len(), EVENT_NAMES.len(), "a name is listed twice");
}
