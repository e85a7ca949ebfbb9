//! Promotion: turns waitlist entries into orders as soon as units become available, in the same log
//! entry.
//!
//! It runs after every command, for each product or sale whose stock or state has changed, whatever the
//! cause: a cancelled, expired or returned order, added stock, units allotted to a sale, a resumed sale.
//! So no individual command can forget to serve the waitlist.

use std::iter::once;
use std::sync::Arc;

use super::heads::{self, Head};
use super::pace::Pace;
use super::row::{EntryEnd, EntryStatus, WaitlistEntry};
use super::{queue, reentry, turns, wait};
use crate::draft::Draft;
use crate::draw::list as draw;
use crate::draw::report::places;
use crate::draw::report::row::{DrawReport, RemovedAhead};
use crate::draw::row::{Draw, DrawLeaf, Lot};
use crate::draw::shuffle::Shuffle;
use crate::effect::row::Notice;
use crate::effect::rules as effect;
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, SaleId};
use crate::kernel::identity::Pass;
use crate::kernel::row::REVISIONS;
use crate::kernel::value::Millis;
use crate::order::command::{OrderCreate, RequestedLine, ShipTo};
use crate::order::create;
use crate::order::row::{Order, Source, Status};
use crate::order::short_hold::Start;
use crate::outcome::{Done, Refusal};
use crate::person::limit::Buyer;
use crate::product::row::Product;
use crate::sale::row::{Sale, SalesByProduct};
use crate::sale::store::set_timer;
use crate::seeded::waitlists as seeded;
use crate::settings::row::SettingsExtra;
use crate::stock::movements::pool_of;
use crate::stock::row::{Pool, PoolId};
use crate::sweep;
use crate::user::row::User;
use crate::view::View as _;

/// The most waitlist entries that are served while applying one log entry.
const SERVED_MAX: usize = 64;
/// The most positions of a draw's shuffled list that one log entry examines while turning entrants into
/// orders.
const PLACES_MAX: u32 = 128;
/// The most open sales of a product whose waitlists are checked when the product goes back on offer.
const SALES_MAX: usize = 1_000;

/// Turns waitlist entries into orders, as far as stock allows, for every product or sale that the
/// current log entry has changed. Work that does not fit into this log entry is scheduled for the next.
pub(crate) fn run(draft: &mut Draft<'_>) {
    let mut pools = changed(draft);
    pools.sort_by_cached_key(|pool| had_its_turn(draft, *pool));
    for pool in pools {
        if may_be_served(draft, pool) {
            serve(draft, pool);
        }
    }
}

/// Sets an immediate timer for every waitlist that can be served, because units may have become
/// available while the shop was closed. There is deliberately no limit on the number of waitlists: this
/// runs only once, so any that it left out would keep waiting although units are available.
pub(crate) fn wake_all(draft: &mut Draft<'_>) {
    let removed = draft.base().rows::<RemovedAhead>(SaleId::new(0), usize::MAX);
    for pool in
        queue::pools(draft).into_iter().chain(removed.iter().map(|it| PoolId::Sale(it.sale)))
    {
        if may_be_served(draft, pool) {
            keep_due(draft, pool, draft.now());
        }
    }
}

fn may_be_served(draft: &mut Draft<'_>, pool: PoolId) -> bool {
    let row = pool_of(draft, pool);
    let has_line = row.waiting > 0
        || matches!(pool, PoolId::Sale(id) if places::least_removed(draft, id).is_some());
    has_line && row.balances.available > 0 && is_orderable(draft, pool)
}

/// Returns the products and sales whose waitlist may be ready to serve, because the current log entry
/// has made units available or let them take orders again.
fn changed(draft: &mut Draft<'_>) -> Vec<PoolId> {
    let has_line = |pool: &Pool| pool.waiting > 0 && pool.balances.available > 0;
    let pools = draft.written::<Pool>().map(|(_, pool)| pool);
    let mut pools: Vec<_> = pools.filter(|pool| has_line(pool)).map(|pool| pool.id).collect();
    pools.extend(draft.written::<Sale>().map(|(_, sale)| PoolId::Sale(sale.id)));
    pools.extend(draft.written::<Draw>().map(|(_, draw)| PoolId::Sale(draw.sale)));
    // Also include a sale whose `DrawReport` or `RemovedAhead` row changed, even if nobody is waiting.
    // Its draw may still have to advance past entrants that staff removed, so that they show in the
    // draw's report.
    pools.extend(draft.written::<DrawReport>().map(|(_, it)| PoolId::Sale(it.sale)));
    pools.extend(draft.written::<RemovedAhead>().map(|(_, it)| PoolId::Sale(it.sale)));
    if draft.has(Feature::KeptPlaces) {
        // A waitlist entry that has changed may now be ready to serve: it may want fewer units, or no
        // longer be skipped.
        let rewritten = draft.written::<WaitlistEntry>().filter(|(before, _)| before.is_some());
        pools.extend(rewritten.filter(|(_, it)| it.is_waiting()).map(|(_, entry)| entry.pool));
    }
    let mut offered_again = Vec::new();
    for (before, now) in draft.written::<Product>() {
        pools.push(PoolId::Product(now.id));
        if before.is_some_and(|before| !before.is_offered()) && now.is_offered() {
            offered_again.push(now.id);
        }
    }
    for product in offered_again {
        let first = (product, false, REVISIONS.0, SaleId::new(0));
        let last = (product, false, REVISIONS.1, SaleId::new(u128::MAX));
        let sales = draft.base().scan::<SalesByProduct>(first, last, SALES_MAX);
        pools.extend(sales.into_iter().map(|(.., id)| PoolId::Sale(id)));
    }
    pools.sort_unstable();
    pools.dedup();
    pools
}

/// Returns whether the product or sale `pool` takes orders now.
fn is_orderable(draft: &mut Draft<'_>, pool: PoolId) -> bool {
    create::target(draft, pool).is_ok_and(|(product, sale)| {
        create::require_open(draft, &once((&*product, sale.as_deref()))).is_ok()
            && create::require_sale(&product, sale.as_deref()).is_ok()
    })
}

/// Who is next on a waitlist.
enum Turn {
    /// The first entry in the waitlist's index that wants no more units than are available.
    Listed(Head),
    /// The waitlist entry at the next position to be served in this draw.
    Drawn(Arc<Draw>),
}

/// Turns the waitlist entries of a product or sale into orders, each time taking the first entry whose
/// quantity is available. Sets a timer to continue later if this log entry has reached its limit on
/// work, or the sale's rate limit is reached.
fn serve(draft: &mut Draft<'_>, pool: PoolId) {
    let sale = if let PoolId::Sale(id) = pool { draft.get::<Sale>(id) } else { None };
    let mut shuffle = None;
    while let Some(turn) = next_turn(draft, pool, sale.as_deref()) {
        let served = draft.written::<WaitlistEntry>().count();
        if served >= SERVED_MAX || !sweep::has_room(draft) || has_walked_enough(draft) {
            return keep_due(draft, pool, draft.now());
        }
        let pace = sale.as_deref().and_then(|sale| pace_of(draft, sale));
        if let Some((pace, _)) = pace.filter(|(pace, _)| draft.now() < pace.next_at()) {
            return keep_due(draft, pool, pace.next_at());
        }
        let entry = match turn {
            Turn::Listed(head) => draft.get::<WaitlistEntry>(head.id),
            Turn::Drawn(draw) => {
                shuffle = shuffle.or_else(|| draw.shuffle());
                advance(
                    draft,
                    sale.as_deref(),
                    &draw,
                    shuffle.as_ref().expect("only a drawn line has turns"),
                )
            }
        };
        if entry.is_some_and(|entry| promote(draft, &entry))
            && let (Some((pace, per_second)), Some(sale)) = (pace, &sale)
        {
            draft.put(pace.after_turn(sale.id, draft.now(), per_second));
        }
    }
}

/// Picks the waitlist entry to serve next, or returns `None` if none can be served now. If the sale has
/// a random draw, its entrants come first: those that were skipped earlier, then the rest in drawn
/// order. Entries that joined after the draw come last.
///
/// If too few units are available for any of the draw's entrants, this may hold the units back for them,
/// and set a timer.
fn next_turn(draft: &mut Draft<'_>, pool: PoolId, sale: Option<&Sale>) -> Option<Turn> {
    let draw = sale.and_then(|sale| draw::of(draft, sale));
    if draw.as_ref().is_some_and(|draw| draw.randomness.is_none()) {
        return None;
    }
    let row = pool_of(draft, pool);
    let fits = heads::size_max(draft, &row, sale);
    let mut heads: Vec<_> = heads::each(draft, pool, fits).collect();
    heads.sort_unstable_by_key(|head| head.rank);
    let head = seeded::next(heads.into_iter());
    let Some((sale, draw)) = sale.zip(draw) else { return head.map(Turn::Listed) };
    if head.is_some_and(|head| draw.has_passed(head.rank)) {
        return head.map(Turn::Listed);
    }
    if places::has_fitting(draft, &draw, fits) {
        return Some(Turn::Drawn(draw));
    }
    if fits > 0
        && let Some(until) = wait::begin(draft, sale, &draw)
    {
        if draft.get::<Sale>(sale.id).is_some_and(|it| it.due_at.is_none_or(|at| until < at)) {
            keep_due(draft, pool, until);
        }
        return None;
    }
    head.map(Turn::Listed)
}

/// Advances to the next position in a draw's shuffled list, and returns the waitlist entry there if it
/// can be served now. Otherwise returns `None`. An entry that has to keep waiting, for example because
/// it wants more units than are available, keeps its position for later.
fn advance(
    draft: &mut Draft<'_>,
    sale: Option<&Sale>,
    draw: &Draw,
    shuffle: &Shuffle,
) -> Option<Arc<WaitlistEntry>> {
    let place = draw.cursor;
    assert!(place < draw.entries, "W2: a draw counts its waiting entries");
    draft.put(Draw { cursor: place.saturating_add(1), ..draw.clone() });
    let leaf = draft.base().get::<DrawLeaf>((draw.sale, shuffle.index_at(place)))?;
    let entry = draft.get::<WaitlistEntry>(leaf.entry);
    let has_outcome = places::reach(draft, draw, leaf.index, entry.as_deref());
    let entry = entry.filter(|entry| entry.is_unreached())?;
    let pool = pool_of(draft, entry.pool);
    let is_served = entry.size() <= heads::size_max(draft, &pool, sale)
        && entry.is_ready()
        && !must_wait(draft, &entry);
    if has_outcome || !is_served {
        let lot = entry.lot.map(|lot| Lot { passed_at: Some(place), ..lot });
        queue::rewrite(draft, &entry, WaitlistEntry { lot, ..(*entry).clone() });
    }
    if !is_served {
        return None;
    }
    draft.get::<WaitlistEntry>(entry.id)
}

/// Returns whether a waitlist entry must be skipped because its customer has an unpaid order in the same
/// sale. That is temporary, so the entry keeps its position.
fn must_wait(draft: &mut Draft<'_>, entry: &WaitlistEntry) -> bool {
    let sale = if draft.has(Feature::KeptPlaces) { queue::sale_of(draft, entry) } else { None };
    sale.is_some_and(|sale| create::require_no_hold(draft, entry.customer, &sale).is_err())
}

/// Returns the quantity to order for a waitlist entry: the requested quantity, capped by what is left of
/// the customer's purchase limit.
fn quantity(draft: &mut Draft<'_>, entry: &WaitlistEntry) -> u32 {
    let sale = if draft.has(Feature::KeptPlaces) { queue::sale_of(draft, entry) } else { None };
    let buyer = Buyer { id: entry.customer, claim: None };
    // If the customer has reached the purchase limit, still order one unit, so that the order is refused
    // with that reason.
    sale.map_or(entry.quantity, |sale| {
        create::allowance(draft, buyer, &sale).clamp(1, entry.quantity)
    })
}

fn has_walked_enough(draft: &Draft<'_>) -> bool {
    let walked = |(before, now): (Option<&Draw>, &Draw)| {
        now.cursor.saturating_sub(before.map_or(0, |draw| draw.cursor))
    };
    draft.written::<Draw>().map(walked).fold(0, u32::saturating_add) >= PLACES_MAX
}

/// Returns whether the waitlist of `pool`, one variant of a rate-limited sale, was already served in the
/// current round-robin pass over the variants. If so, the others go first. Always `false` without a rate
/// limit.
fn had_its_turn(draft: &mut Draft<'_>, pool: PoolId) -> bool {
    let PoolId::Sale(id) = pool else { return false };
    let pace = draft.get::<Sale>(id).and_then(|sale| pace_of(draft, &sale));
    pace.is_some_and(|(pace, _)| id <= pace.line)
}

/// Returns the rate limiter for turning a sale's waitlist entries into orders, and how many it allows
/// per second. Returns `None` if the sale has no such limit.
fn pace_of(draft: &mut Draft<'_>, sale: &Sale) -> Option<(Pace, u32)> {
    let per_second = sale.extra.admission.per_second?;
    let sale = sale.whole();
    Some((
        draft.get::<Pace>(sale).map_or(Pace { sale, next_us: 0, line: sale }, |row| *row),
        per_second,
    ))
}

/// Places an order for a waitlist entry, with the checks of any order, and notifies the buyer. Returns
/// whether the order was placed.
///
/// If it is refused, the entry ends. The exception is a customer who already has an unpaid order on the
/// sale: their entry is skipped and keeps its position.
fn promote(draft: &mut Draft<'_>, entry: &WaitlistEntry) -> bool {
    if reentry::end_if_served(draft, entry.id) {
        return false;
    }
    let user = draft.get::<User>(entry.customer);
    if user.as_ref().is_some_and(|user| !user.is_active()) && !seeded::trusts_the_line() {
        queue::end(draft, entry, EntryEnd::UserBlocked);
        return false;
    }
    if must_wait(draft, entry) {
        let status = EntryStatus::PassedOver;
        queue::rewrite(draft, entry, WaitlistEntry { status, ..entry.clone() });
        return false;
    }
    let mut command = OrderCreate {
        id: OrderId::new(draft.new_id()),
        lines: vec![RequestedLine { target: entry.pool, quantity: quantity(draft, entry) }],
        address: ship_to(draft, entry),
        expected_total: None,
        pass: Pass { access_code: entry.access_code, claim: None },
    };
    let place = places::of_entry(draft, entry).map(|it| it.place);
    let is_silent = turns::are_used_up(draft, entry.pool, entry.customer);
    let start = if is_silent {
        Start::ShortHold(draft.get::<SettingsExtra>(()).unwrap_or_default().short_hold_ms())
    } else {
        queue::start_of(draft, entry)
    };
    let create_order = |draft: &mut Draft<'_>, command: &OrderCreate| {
        create::create_at(draft, entry.customer, command, Source::Waitlist, place, start)
    };
    let mut created = create_order(draft, &command);
    let is_not_served = matches!(created, Err(Refusal::CountryNotServed { .. }));
    if is_not_served || matches!(created, Err(Refusal::Backlog)) {
        // The shop no longer ships to the waitlist entry's country, or that country is not known yet.
        // Retry the order without an address, which the buyer then provides later.
        command.address = Some(ShipTo::Later);
        created = create_order(draft, &command);
    }
    match created {
        Ok(Done::Order(order)) => {
            queue::promote(draft, entry, &order);
            if is_not_served {
                places::mark_order_blocked(draft, &order);
            }
            // Send the mail about the new order only if it is unpaid. A free order that is paid at once
            // gets its confirmation mail instead.
            let waits = order.status == Status::PaymentPending;
            if waits && !is_silent && user.is_some_and(|user| user.account.is_some()) {
                notify(draft, &order);
            }
            true
        }
        Ok(done) => panic!("an order was made, not {done:?}"),
        Err(refusal) => {
            queue::end(draft, entry, reason(&refusal));
            false
        }
    }
}

/// Returns the shipping address for a waitlist entry's order: the current version of the saved address
/// that the entry refers to, or else the entry's own copy. Without either, the buyer provides one later.
fn ship_to(draft: &Draft<'_>, entry: &WaitlistEntry) -> Option<ShipTo> {
    let copy = || entry.address.clone().map(|sealed| ShipTo::sent(sealed, entry.country));
    let known = entry.saved_address.map(ShipTo::Saved).or_else(copy);
    if known.is_none() && draft.has(Feature::OrderCorrections) {
        return Some(ShipTo::Later);
    }
    known
}

fn notify(draft: &mut Draft<'_>, order: &Order) {
    effect::notify(draft, order.customer, Notice::Promoted { order: order.id });
}

fn reason(refusal: &Refusal) -> EntryEnd {
    if matches!(refusal, Refusal::AlreadyHolding { .. }) {
        EntryEnd::AlreadyHolding
    } else if matches!(refusal, Refusal::TooManyPendingOrders { .. }) {
        EntryEnd::TooManyPendingOrders
    } else if matches!(refusal, Refusal::LimitReached { .. }) {
        EntryEnd::LimitReached
    } else {
        EntryEnd::NotOrderable
    }
}

/// Sets the timer of the product or sale `pool`, so that its waitlist is served again at `at` (invariant
/// S8). If a sale opens or closes before `at`, the timer is set to that time instead.
fn keep_due(draft: &mut Draft<'_>, pool: PoolId, at: Millis) {
    match pool {
        PoolId::Product(id) => {
            if let Some(product) = draft.get::<Product>(id) {
                draft.put(Product { due_at: Some(at), ..Arc::unwrap_or_clone(product) });
            }
        }
        PoolId::Sale(id) => {
            if let Some(sale) = draft.get::<Sale>(id) {
                // A sale has a single timer, so keep its opening or closing time if that is earlier.
                // Closing the sale must not wait until its waitlist is next served.
                let at = sale.next_timer().map_or(at, |own| own.max(draft.now()).min(at));
                set_timer(draft, Arc::unwrap_or_clone(sale), Some(at));
            }
        }
    }
}
