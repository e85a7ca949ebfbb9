//! Waitlist entries in responses.

use firstcome_api_types::waitlist::*;
use firstcome_domain::stock::PoolId;
use firstcome_domain::value::RowStamp;
use firstcome_domain::waitlist::EntryStatus;
use firstcome_domain::waitlist::WaitlistEntry;
use firstcome_domain::{SaleId, UserId, WaitlistEntryId};

#[test]
fn a_waitlist_position_above_1000_is_shown_as_1000_and_marked_as_inexact() {
    let entry = WaitlistEntry {
        id: WaitlistEntryId::new(1),
        pool: PoolId::Sale(SaleId::new(1)),
        customer: UserId::new(1),
        quantity: 1,
        address: None,
        status: EntryStatus::Waiting,
        order: None,
        reason: None,
        saved_address: None,
        row: RowStamp::default(),
        country: None,
        lot: None,
        access_code: None,
    };
    let shown = |position| {
        let body = serde_json::to_value(WaitlistEntryBody::of(&entry, position)).unwrap();
        (body["position"].as_u64(), body["position_exact"].as_bool())
    };
    assert_eq!(shown(Some(0)), (Some(0), Some(true)));
    assert_eq!(shown(Some(1_000)), (Some(1_000), Some(true)));
    assert_eq!(shown(Some(1_001)), (Some(1_000), Some(false)));
    assert_eq!(shown(None), (None, Some(true)));
}
