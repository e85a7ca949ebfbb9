//! Waitlist entries.

use std::borrow::Cow;

use firstcome_domain::stock::PoolId;
use firstcome_domain::waitlist::position::Ahead;
use firstcome_domain::waitlist::{EntryEnd, WaitlistEntry};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::address::DeliveryAddress;
use crate::draw::EntryDrawBody;
use crate::{rfc3339, words};

/// The highest position that is reported for an entry of a waitlist without a draw. Counting stops
/// there.
pub const POSITION_MAX: u32 = 1_000;

/// A customer's entry on the waitlist of a sale or a product.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = WaitlistEntry)]
pub struct WaitlistEntryBody {
    /// Always `waitlist_entry`.
    #[schema(example = "waitlist_entry")]
    pub object: Cow<'static, str>,
    /// `wle_...`
    pub id: String,
    /// `promoted`: the entry became the order `order_id`; `left`: the customer left the waitlist;
    /// `closed`: the shop ended it.
    pub status: words::WaitlistEntryStatus,
    /// `sal_...`; absent when waiting for general stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sale_id: Option<String>,
    /// `prd_...`; absent when waiting for a sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product_id: Option<String>,
    /// Units.
    pub quantity: u32,
    /// How many entries are ahead of this one: 0 means that it is next. Without a draw, the number never
    /// grows, and is counted up to 1,000. `null` if the entry has ended, or its draw has not taken place
    /// yet.
    pub position: Option<u32>,
    /// Whether `position` is exact. If `false` in a sale with a draw, `position` is an upper bound. If
    /// `false` in any other waitlist, more than 1,000 are ahead, so show "1000+".
    pub position_exact: bool,
    /// Whether the item that this entry waits for is on offer. If staff take the item off sale, the
    /// entry keeps its place.
    pub on_offer: bool,
    /// The name of the item that the entry waits for. Present while `on_offer` is `false`, because the
    /// item's own page may then be hidden.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "Runner (Size: 42)")]
    pub name: Option<String>,
    /// When the price, limit per customer, times or other terms of the offer last changed while this
    /// entry was on the waitlist.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terms_changed_at: Option<String>,
    /// The entry's record in the draw's list of entrants. Present if the sale has a draw, and the entry
    /// was made before the sale opened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub draw: Option<EntryDrawBody>,
    /// The order that the entry became.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order_id: Option<String>,
    /// Why the waitlist entry ended without an order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<words::WaitlistEntryEnd>,
    /// The reason that staff gave when they removed the entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "Entered with many accounts.")]
    pub removal_reason: Option<String>,
    /// The delivery address for the resulting order; shown only when a single entry is read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(default, deserialize_with = "crate::lenient::optional_address")]
    pub address: Option<DeliveryAddress>,
    pub created_at: String,
    pub updated_at: String,
    /// The revision at which this waitlist entry was last changed.
    pub revision: u64,
    /// The index of the log entry with which the customer joined the waitlist. It decides who joined
    /// first.
    pub ticket: u64,
}

impl WaitlistEntryBody {
    /// Builds the API representation of a waitlist entry, without its address. `position` is the
    /// number of entries ahead of it, and is capped at `POSITION_MAX`.
    pub fn of(entry: &WaitlistEntry, position: Option<u32>) -> Self {
        let (sale_id, product_id) = match entry.pool {
            PoolId::Sale(id) => (Some(id.to_string()), None),
            PoolId::Product(id) => (None, Some(id.to_string())),
        };
        Self {
            object: "waitlist_entry".into(),
            id: entry.id.to_string(),
            status: entry.status.as_str().into(),
            sale_id,
            product_id,
            quantity: entry.quantity,
            position: position.map(|position| position.min(POSITION_MAX)),
            position_exact: position.is_none_or(|position| position <= POSITION_MAX),
            on_offer: true,
            name: None,
            terms_changed_at: None,
            removal_reason: None,
            draw: None,
            order_id: entry.order.map(|id| id.to_string()),
            reason: entry.reason.map(EntryEnd::as_str).map(Into::into),
            address: None,
            created_at: rfc3339::format(entry.row.created.now),
            updated_at: rfc3339::format(entry.row.updated.now),
            revision: entry.row.updated.revision.get(),
            ticket: entry.row.created.revision.get(),
        }
    }

    /// Builds the API representation of a waitlist entry in a sale with a draw. Unlike in other
    /// sales, its position is not capped.
    pub fn in_draw(
        entry: &WaitlistEntry,
        ahead: Option<Ahead>,
        draw: Option<EntryDrawBody>,
    ) -> Self {
        Self {
            position: ahead.map(|ahead| ahead.at_most),
            position_exact: ahead.is_none_or(|ahead| ahead.is_exact),
            draw,
            ..Self::of(entry, None)
        }
    }

    /// Sets the decrypted delivery address, for a response to the entry's buyer.
    #[must_use]
    pub fn with_address(mut self, address: Option<DeliveryAddress>) -> Self {
        self.address = address;
        self
    }
}

/// A request to reduce the quantity of a waitlist entry. The entry keeps its place.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WaitlistEntryChange {
    #[schema(minimum = 1, maximum = 100)]
    pub quantity: u32,
}

/// A request to join a waitlist, with the quantity and the delivery address.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NewPlace)]
pub struct NewWaitlistEntry {
    #[schema(minimum = 1, maximum = 100)]
    pub quantity: u32,
    /// A saved address, instead of `address`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_id: Option<String>,
    /// Required unless the product has `no_shipping`, or with `address_later`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<DeliveryAddress>,
    /// Joins the waitlist without an address. The address must be added before the resulting order is
    /// paid.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub address_later: bool,
    /// Makes the resulting order a reservation, which binds its buyer only once they pay or commit
    /// to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reserve: bool,
    /// When this waitlist entry becomes an order, makes that order a reservation with a short deadline;
    /// implies `reserve`. The order expires 24 hours after it is created, unless the buyer commits to
    /// it. An entry in a draw always gets the full time to pay instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub short_hold: bool,
    /// Required if the sale has `access: "code"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "7K3M-Q9XD-2HRT-B8WN")]
    pub access_code: Option<String>,
}

/// A customer's entry on a waitlist, as staff see it.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = LineEntry)]
pub struct StaffEntryBody {
    /// Always `waitlist_entry`.
    #[schema(example = "waitlist_entry")]
    pub object: Cow<'static, str>,
    /// `wle_...`
    pub id: String,
    /// `sal_...`: the sale or its variant; `prd_...` for general stock.
    pub sale_id: String,
    /// `usr_...`
    pub customer_id: String,
    pub status: words::WaitlistEntryStatus,
    /// Units.
    pub quantity: u32,
    /// The entry's position in the drawn order, from 0. `null` before the draw, and for an entry that
    /// was made too late to take part in the draw.
    pub place: Option<u32>,
    /// The order that was created from the waitlist entry.
    pub order_id: Option<String>,
    /// Why the waitlist entry ended without an order.
    pub reason: Option<words::WaitlistEntryEnd>,
    /// The reason that staff gave when they removed the entry.
    #[schema(example = "Entered with many accounts.")]
    pub removal_reason: Option<String>,
    pub created_at: String,
    /// The index of the log entry with which the customer joined the waitlist.
    pub ticket: u64,
}

impl StaffEntryBody {
    /// Builds the staff view of a waitlist entry, which includes the customer's id.
    pub fn of(entry: &WaitlistEntry, place: Option<u32>, removal_reason: Option<String>) -> Self {
        let WaitlistEntryBody {
            object,
            id,
            status,
            quantity,
            order_id,
            reason,
            created_at,
            ticket,
            ..
        } = WaitlistEntryBody::of(entry, None);
        let sale_id = words::pool_text(entry.pool);
        let customer_id = entry.customer.to_string();
        Self {
            object,
            id,
            sale_id,
            customer_id,
            status,
            quantity,
            place,
            order_id,
            reason,
            removal_reason,
            created_at,
            ticket,
        }
    }
}

/// The reason why staff remove an entry from a waitlist.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EntryRemoval {
    /// The reason for the removal, which is mailed to the entry's owner.
    #[schema(min_length = 1, max_length = 200, example = "Entered with many accounts.")]
    pub reason: String,
}
