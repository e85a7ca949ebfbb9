//! Staff route that finds orders from free text, such as a buyer's name or a bank transfer's reference.
//!
//! An order number is looked up directly. Names and phone numbers are encrypted and have no index, so any
//! other text is compared with a bounded number of recent orders.

use std::cmp::Reverse;
use std::sync::Arc;

use firstcome_api_types::order_search::{NewOrderSearch, OrderSearchBody, TEXT_CHARS_MAX};
use firstcome_api_types::{op, rfc3339};
use firstcome_domain::command::OrdersSearch;
use firstcome_domain::order::{Order, OrderNumber};
use firstcome_domain::user::User;
use firstcome_domain::{Action, OrderId, Permission, View as _};
use firstcome_storage::query::{Direction, OrderCursor, OrderFilter, ReadView};

use super::audit::address_of;
use super::order::shown;
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::request::search_text::SearchText;
use crate::response::success::ApiResponse;
use crate::response::user::user_body;
use crate::route::shop::order::current;
use crate::route::table::routes;

/// The maximum number of orders that one search scans.
const SEARCHED_MAX: u32 = 5_000;
/// The default number of matching orders after which a search stops.
const FOUND_MAX: usize = 30;
/// The number of orders that a search compares before it yields to other requests.
const PAGE_ROWS: usize = 100;

routes! {
    // Ignore idempotency keys: a replayed retry would search personal data again without an entry in the
    // audit log.
    with { tag: "staff: orders", permission: OrdersRead, budget: Admin, key: KeyRule::Unused, status: 200 }

    /// Finds the orders whose numbers or ids a text contains. If there are none, compares the text with the tracking
    /// numbers and payment references of the latest 5000 orders. With `pii:reveal`, it also compares names, phone
    /// numbers, streets and mail domains, and adds an entry to the audit log. If nothing matches, it looks for a mistyped order number.
    search_orders => search;
}

/// The orders that a search has found so far, and how far it has scanned.
#[derive(Default)]
struct Progress {
    found: Vec<Arc<Order>>,
    searched: u32,
    oldest: Option<Arc<Order>>,
    has_more: bool,
}

async fn search(call: Call) -> Result<ApiResponse, Problem> {
    let NewOrderSearch { text, before, limit } = call.json()?;
    let mut fields = Fields::default();
    // Text from a bank statement is often pasted with its line breaks.
    let text = SearchText::new(&fields.text("/text", &text, TEXT_CHARS_MAX, true));
    let limit = limit.unwrap_or(FOUND_MAX);
    fields.range("/limit", limit, 1..=100);
    fields.finish()?;
    let read = call.read_current(|rows| {
        let find = |id: OrderId| rows.get::<Order>(id);
        let start =
            before.as_ref().map(|id| id.parse().ok().and_then(find).map(|it| OrderCursor::of(&it)));
        let by_id: Vec<_> = text.ids.iter().copied().filter_map(find).collect();
        let by_number = || text.find_by_numbers(|number| find(number.find(rows)?));
        (if by_id.is_empty() { by_number() } else { by_id }, start)
    });
    let read = read.await?;
    let (quoted, start) = read.value;
    let unknown =
        || Problem::field("/before", "invalid", "must be the continue_before of an earlier search");
    let start = start.map(|it| it.ok_or_else(unknown)).transpose()?;
    let searched_names = quoted.is_empty() && call.caller()?.may(Permission::PiiReveal);
    let mut progress = if quoted.is_empty() {
        scan(&call, &text, start, limit, searched_names).await?
    } else {
        Progress { found: quoted, ..Progress::default() }
    };
    let is_unmatched = progress.found.is_empty() && start.is_none();
    if is_unmatched {
        progress.found = call.read_applied(|rows| mistyped(rows, &text))?.value;
    }
    if searched_names {
        let found = progress.found.iter().map(|it| it.id).collect();
        call.propose(Action::OrdersSearch(OrdersSearch { found })).await?;
    }
    let found: Vec<_> = call
        .read_applied(|rows| progress.found.iter().map(|it| current(rows, it)).collect())?
        .value;
    let body = OrderSearchBody {
        object: "order_search".into(),
        orders: found.iter().map(|it| shown(&call, it)).collect::<Result<_, _>>()?,
        similar: is_unmatched && !found.is_empty(),
        searched: progress.searched,
        searched_back_to: progress.oldest.as_ref().map(|it| rfc3339::format(it.ticket.now)),
        searched_names,
        continue_before: progress.oldest.filter(|_| progress.has_more).map(|it| it.id.to_string()),
    };
    call.shown(&body, read.revision)
}

/// Returns the orders whose numbers are one typing error away from a word of the text, newest first.
fn mistyped(rows: &ReadView, text: &SearchText) -> Vec<Arc<Order>> {
    let ids = text.codes().flat_map(|word| OrderNumber::find_near(rows, word));
    let mut orders: Vec<_> = ids.filter_map(|id| rows.get::<Order>(id)).collect();
    orders.sort_by_key(|it| Reverse((it.ticket.revision, it.id)));
    orders.dedup_by_key(|it| it.id);
    orders.truncate(FOUND_MAX);
    orders
}

/// Scans orders for `text`, newest first from the cursor `after`, until it has `limit` matches or has
/// checked `SEARCHED_MAX` orders. Compares payment references, tracking numbers and the like, and also
/// personal data if `with_names` is set. Returns the matches, the number of orders checked, the oldest
/// one checked, and whether older orders remain.
async fn scan(
    call: &Call,
    text: &SearchText,
    mut after: Option<OrderCursor>,
    limit: usize,
    with_names: bool,
) -> Result<Progress, Problem> {
    let mut progress = Progress::default();
    loop {
        let page = call
            .read_applied(|rows| {
                rows.orders(OrderFilter::default(), Direction::Descending, after, PAGE_ROWS)
            })?
            .value;
        for order in page.items {
            if progress.searched == SEARCHED_MAX || progress.found.len() == limit {
                return Ok(Progress { has_more: true, ..progress });
            }
            if has_reference(call, text, &order)?
                || (with_names && is_of_person(call, text, &order)?)
            {
                progress.found.push(Arc::clone(&order));
            }
            (progress.searched, progress.oldest) = (progress.searched + 1, Some(order));
        }
        after = page.next;
        if after.is_none() {
            return Ok(progress);
        }
        tokio::task::yield_now().await;
    }
}

/// Returns whether the text matches a reference of the order.
fn has_reference(call: &Call, text: &SearchText, order: &Order) -> Result<bool, Problem> {
    Ok(references(&*call.opened(order)?).any(|it| text.matches_reference(it)))
}

/// Returns the identifiers that other systems use for an order: the references of its bank transfers and
/// provider payments, its number in the seller's external shop, and its tracking number. Leaves out
/// payment references that begin with `outside`, which are placeholders and identify no order.
fn references(order: &Order) -> impl Iterator<Item = &str> {
    let payment = &order.payment;
    let transfers = payment
        .extra
        .balance
        .iter()
        .flat_map(|it| &it.transfers)
        .filter_map(|it| it.reference.as_ref()?.readable());
    // Skip payments that have no reference from a provider. They store the placeholder `outside`, which
    // is the same for all orders.
    let captures = payment
        .captures
        .iter()
        .map(|it| it.provider_ref.as_str())
        .filter(|it| !it.starts_with("outside"));
    let elsewhere = payment.extra.external.as_ref().and_then(|it| it.main()?.number.as_deref());
    transfers
        .chain(captures)
        .chain(elsewhere)
        .chain(order.tracking_no.as_ref().and_then(|it| it.readable()))
}

/// Returns whether the text matches the order's recipient, their street, or the customer's account.
fn is_of_person(call: &Call, text: &SearchText, order: &Order) -> Result<bool, Problem> {
    let user = call.app.node.read(|rows| rows.get::<User>(order.customer))?;
    let account = user.as_ref().map(|user| user_body(&call.app.keys, user)).transpose()?;
    let email = account.as_ref().and_then(|account| account.email.as_deref());
    if email.is_some_and(|email| text.matches_domain(email)) {
        return Ok(true);
    }
    if let Some(address) = address_of(call, order, user.as_deref())?
        && (text.matches_name(&address.recipient)
            || text.matches_phone(&address.phone)
            || text.matches_street(&address.line1))
    {
        return Ok(true);
    }
    Ok(account.is_some_and(|account| {
        account.name.is_some_and(|name| text.matches_name(&name))
            || account.email.is_some_and(|email| text.matches_email(&email))
            || account.phone.is_some_and(|phone| text.matches_phone(&phone))
    }))
}
