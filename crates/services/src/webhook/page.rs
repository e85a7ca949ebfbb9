//! Builds the next page of messages for a webhook: first notices about events that it has missed, and
//! then the events that it subscribes to.

use firstcome_api_types::event::{EventBody, position_text};
use firstcome_api_types::event_data::EventsMissedData;
use firstcome_api_types::rfc3339;
use firstcome_domain::event::EventPosition;
use firstcome_domain::id::EventId;
use firstcome_domain::restore::history::restore_after;
use firstcome_domain::value::{Revision, Stamp};
use firstcome_domain::webhook::Webhook;
use firstcome_secrets::buyer_text::opened_event;
use firstcome_secrets::keys::Keys;
use firstcome_storage::query::ReadView;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::Message;

/// The number of log entries whose events are read for one page.
const ENTRIES: usize = 20;

/// An event or a notice to deliver to a webhook.
pub(super) struct Item {
    pub(super) message: Message,
    pub(super) place: EventPosition,
    /// The webhook's position in the event stream once this event or notice has been delivered.
    pub(super) then: EventPosition,
    /// In a notice about missed events, the revision up to which events are missing.
    pub(super) missed_until: Option<Revision>,
}

/// The next events that a webhook subscribes to.
pub(super) struct Page {
    pub(super) items: Vec<Item>,
    /// The webhook's position in the event stream once this page's events have been delivered.
    pub(super) then: EventPosition,
    /// Whether this is the last page, with no more events after it.
    pub(super) is_last: bool,
    /// The revision (log index) at which this page of events was read.
    pub(super) applied: Revision,
}

/// Reads the next page of subscribed events after position `after`, preceded by notices about
/// missed events. `told_until` is the end of the last gap that the webhook was notified of.
pub(super) fn page(
    keys: &Keys,
    rows: &ReadView,
    webhook: &Webhook,
    after: EventPosition,
    told_until: Revision,
) -> Page {
    let applied = rows.applied();
    let stamp = Stamp { revision: applied.revision.unwrap_or_default(), now: applied.now };
    let removed = EventPosition::end_of(rows.events_removed_until());
    let mut items = Vec::new();
    let mut known = after.revision.max(told_until).max(webhook.row.created.revision);
    while let Some(restore) = restore_after(rows, known) {
        // A notice about events lost in a restore does not advance the webhook's position in the event
        // stream, because events that survived the restore may not have been delivered yet.
        items.push(Item { then: after, ..missed(webhook, after, restore.revision, restore, true) });
        known = restore.revision;
    }
    items.extend((after < removed).then(|| missed(webhook, after, removed.revision, stamp, false)));
    let mut then = after.max(removed);
    let entries = rows.events(then.revision, ENTRIES);
    let is_last = entries.items.len() < ENTRIES && entries.next.is_none();
    for entry in &entries.items {
        let revision = entry.stamp.revision;
        let places = (0_u16..).zip(&entry.events).map(|(offset, fact)| {
            (EventPosition { revision, offset: offset.into() }, offset, fact)
        });
        let wanted = places.filter(|(place, _, fact)| *place > then && webhook.wants(fact.name()));
        let first = items.len();
        items.extend(wanted.map(|(place, offset, fact)| {
            let message = Message::new(
                entry.event_id(offset),
                &EventBody::of(entry, offset, &opened_event(rows, keys, fact), rows),
            );
            Item { message, place, then: place, missed_until: None }
        }));
        then = then.max(EventPosition::end_of(revision));
        if let Some(last) = items.get_mut(first..).and_then(<[Item]>::last_mut) {
            last.then = then;
        }
    }
    if let Some(next) = entries.next {
        // Advance the position past the log entries that the read skipped because they have no events.
        then = then.max(EventPosition::end_of(Revision::new(next.get().saturating_sub(1))));
    }
    Page { items, then, is_last, applied: stamp.revision }
}

/// Builds the `webhook.events_missed` notice for the events from `after` to `until`. They were lost in a
/// restore if `is_restore`, and have expired otherwise. `at` gives the notice's revision and time. For a
/// restore, that time is also reported in the field `restored_to`.
fn missed(
    webhook: &Webhook,
    after: EventPosition,
    until: Revision,
    at: Stamp,
    is_restore: bool,
) -> Item {
    let end = EventPosition::end_of(until);
    // Derive the id of the `webhook.events_missed` notice from a hash, so that it is the same in every
    // delivery attempt, and unique to this webhook.
    let mut hash = Sha256::new();
    hash.update(webhook.id.get().to_be_bytes());
    for place in [after, end] {
        hash.update(place.revision.get().to_be_bytes());
        hash.update(place.offset.to_be_bytes());
    }
    let id = EventId::new(u128::from_be_bytes(
        hash.finalize().first_chunk().copied().unwrap_or_default(),
    ));
    let data = EventsMissedData {
        after: position_text(after),
        until_revision: until.get(),
        reason: if is_restore { "restored" } else { "expired" }.to_owned(),
        restored_to: is_restore.then(|| rfc3339::format(at.now)),
    };
    let body = EventBody::notice(id, "webhook.events_missed", at, json!(data));
    Item { message: Message::new(id, &body), place: end, then: end, missed_until: Some(until) }
}
