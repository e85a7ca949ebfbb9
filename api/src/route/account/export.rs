//! The export of the caller's personal data.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use firstcome_api_types::address::AddressBody;
use firstcome_api_types::me::{ExportBody, ExportedWish};
use firstcome_api_types::op;
use firstcome_api_types::reminder::{NextDropRequestBody, ReminderBody};
use firstcome_api_types::session::SessionBody;
use firstcome_api_types::waitlist::WaitlistEntryBody;
use firstcome_api_types::words;
use firstcome_domain::WaitlistEntryId;
use firstcome_domain::address::Address;
use firstcome_domain::order::Order;
use firstcome_domain::reminder::request::NextDropRequest;
use firstcome_domain::reminder::{Booking, SaleReminder};
use firstcome_domain::session::SessionKind;
use firstcome_domain::user::User;
use firstcome_domain::value::Sealed;
use firstcome_domain::value::{ADDRESSES_MAX, WAITLIST_ENTRIES_MAX, WISHLIST_ITEMS_MAX};
use firstcome_domain::wishlist::WishlistItem;
use firstcome_domain::{UserId, View as _};
use firstcome_secrets::seal::DataKey;
use firstcome_services::order_archive::read_orders_of;
use firstcome_storage::query::{Direction, OrderFilter, ReadView};

use crate::pipeline::call::{Call, Read};
use crate::problem::Problem;
use crate::request::address::open_address;
use crate::response::success::ApiResponse;
use crate::response::user::user_body;
use crate::route::shop::order::for_owner;
use crate::route::shop::waitlist;
use crate::route::table::routes;

routes! {
    with { tag: "accounts and sessions" }

    /// Returns the data that the shop stores about the caller: profile, addresses, wishlist, waitlist
    /// entries, reminders, sessions, and the newest 1,000 orders, including archived ones.
    export_me { codes: &[NotReady] } => export;
}

/// Maximum number of orders in an export.
const EXPORTED_ORDERS_MAX: usize = 1_000;
/// The most sessions that a user can have, so that an export includes all of them.
const SESSIONS_MAX: usize = SessionKind::Login.most() + SessionKind::Issued.most();
/// The number of rows read at a time while building an export.
const EXPORT_STEP: usize = 100;

async fn export(call: Call) -> Result<ApiResponse, Problem> {
    let caller = call.caller()?;
    let id = caller.id;
    let down = Direction::Descending;
    let read = call.read(|rows| {
        let user = rows.get::<User>(id);
        let addresses = rows.addresses(id, down, None, ADDRESSES_MAX).items;
        let wishes = rows.wishlist(id, down, None, WISHLIST_ITEMS_MAX).items;
        let places = [(false, WAITLIST_ENTRIES_MAX), (true, EXPORT_STEP)].map(|(ended, most)| {
            let page = rows.waitlist_entries(id, Some(ended), down, None, most);
            page.items.into_iter().map(|entry| {
                (waitlist::show(&call, rows, &entry), entry.id, waitlist::address_of(rows, &entry))
            })
        });
        let places: Vec<_> = places.into_iter().flatten().collect();
        (user, addresses, wishes, places, rows.sessions(id, down, None, SESSIONS_MAX).items)
    });
    let Read { value: (user, addresses, wishes, places, logins), revision } = read.await?;
    let keys = &call.app.keys;
    let now = call.now();
    let owner = DataKey::of(keys, user.as_deref())?;
    let address = |row: &Arc<Address>| {
        let body = open_address(owner.as_ref(), &row.body, row.id)?;
        Ok::<_, Problem>(AddressBody::of(row, body))
    };
    let place = |(shown, id, address): (
        Result<WaitlistEntryBody, Problem>,
        WaitlistEntryId,
        Option<Sealed>,
    )| {
        let address = address.map(|sealed| open_address(owner.as_ref(), &sealed, id));
        Ok::<_, Problem>(shown?.with_address(address.transpose()?))
    };
    let open = logins.iter().filter(|session| session.is_open(user.as_deref(), now));
    let wish = |item: &Arc<WishlistItem>| ExportedWish {
        target_id: words::pool_text(item.target),
        quantity: item.quantity,
    };
    let orders = orders_of(&call, id).await?;
    let order = |row: &Arc<Order>| for_owner(owner.as_ref(), &*call.opened(row)?);
    let body = ExportBody {
        object: "export".into(),
        addresses: addresses.iter().map(address).collect::<Result<_, _>>()?,
        wishlist: wishes.iter().map(wish).collect(),
        waitlist_entries: places.into_iter().map(place).collect::<Result<_, _>>()?,
        reminders: call.read_applied(|rows| reminders_of(rows, id))?.value,
        next_drop_requests: call.read_applied(|rows| requests_of(rows, id))?.value,
        sessions: open.map(|session| SessionBody::of(session, caller.session)).collect(),
        orders: orders.iter().take(EXPORTED_ORDERS_MAX).map(order).collect::<Result<_, _>>()?,
        has_more_orders: orders.len() > EXPORTED_ORDERS_MAX,
        user: user_body(keys, &user.unwrap_or_else(|| Arc::new(User::unknown(id))))?,
    };
    call.shown(&body, revision)
}

fn requests_of(rows: &ReadView, customer: UserId) -> Vec<NextDropRequestBody> {
    let requests = NextDropRequest::of_buyer(rows, customer);
    requests.iter().map(|it| NextDropRequestBody::of(it)).collect()
}

fn reminders_of(rows: &ReadView, customer: UserId) -> Vec<ReminderBody> {
    let reminders = SaleReminder::of_buyer(rows, customer);
    let bookings = reminders.filter_map(|it| Booking::of(rows, &it, None));
    bookings.map(|it| ReminderBody::of(&it)).collect()
}

/// Returns a customer's orders, including archived ones, newest first. Stops reading unarchived
/// orders once it has more than `EXPORTED_ORDERS_MAX`.
async fn orders_of(call: &Call, customer: UserId) -> Result<Vec<Arc<Order>>, Problem> {
    let filter = OrderFilter { customer: Some(customer), ..OrderFilter::default() };
    let mut orders = Vec::new();
    let mut after = None;
    // Read a page at a time, so that other requests are served in between.
    loop {
        let page = |rows: &ReadView| rows.orders(filter, Direction::Descending, after, EXPORT_STEP);
        let page = call.app.node.read(page)?;
        orders.extend(page.items);
        after = page.next;
        if after.is_none() || orders.len() > EXPORTED_ORDERS_MAX {
            break;
        }
        tokio::task::yield_now().await;
    }
    // Read the archive last, so that an order that is archived meanwhile is read twice instead of being
    // missed.
    orders.extend(read_orders_of(&call.app.node, customer).await?);
    let place = |order: Arc<Order>| (Reverse((order.row.created.revision, order.id)), order);
    Ok(orders.into_iter().map(place).collect::<BTreeMap<_, _>>().into_values().collect())
}
