//! The names and ids of events.

use std::collections::BTreeSet;

use firstcome_domain::journal::event::*;
use firstcome_domain::kernel::id::EventId;
use firstcome_domain::kernel::value::Revision;

#[test]
fn the_list_of_event_names_contains_every_event_exactly_once() {
    let (_, code) =
        include_str!("../../../src/journal/event.rs").split_once("fn name(&self)").unwrap();
    let used: BTreeSet<_> = code.split('"').skip(1).step_by(2).collect();
    let listed: BTreeSet<_> = EVENT_NAMES.iter().copied().collect();
    assert_eq!(listed, used);
    assert_eq!(listed.len(), EVENT_NAMES.len(), "a name is listed twice");
}

#[test]
fn an_event_id_gives_the_position_of_its_event_only_if_it_is_a_version_7_uuid() {
    let position = |bits| EventPosition::of_id(EventId::new(bits));
    // The UUID's fields are, in order: time, version 7, event offset, variant 2, revision.
    assert_eq!(
        position(0x0234_5678_9abc_7def_8000_0000_5555_6666),
        Some(EventPosition { revision: Revision::new(0x5555_6666), offset: 0xdef })
    );
    assert_eq!(position(0x0234_5678_9abc_4def_8000_0000_5555_6666), None, "version 4");
    assert_eq!(position(0x0234_5678_9abc_7def_c000_0000_5555_6666), None, "another variant");
}
