//! Loads and stores a sale, together with its timer, its draw and the sales of its variants.

use std::sync::Arc;

use super::lookup::product_of;
use super::row::Sale;
use super::{supply, variant};
use crate::draft::Draft;
use crate::draw::list as draw;
use crate::journal::event::{Event, SaleEvent};
use crate::kernel::id::SaleId;
use crate::kernel::value::{Millis, Money};
use crate::outcome::{Done, Kind, Refusal};
use crate::stock::movements::{open_pool, pool_of};
use crate::stock::row::PoolId;

pub(super) fn load(draft: &mut Draft<'_>, id: SaleId) -> Result<Sale, Refusal> {
    draft.get::<Sale>(id).map(|row| (*row).clone()).ok_or(Refusal::NotFound(Kind::Sale))
}

pub(super) fn load_whole(draft: &mut Draft<'_>, id: SaleId) -> Result<Sale, Refusal> {
    let sale = load(draft, id)?;
    variant::require_whole(&sale)?;
    Ok(sale)
}

/// Stores a sale that staff changed, copies its inherited fields to its variants' sales, and
/// publishes the event `what` for each. `price`, if given, replaces every variant's price.
pub(super) fn store_whole(
    draft: &mut Draft<'_>,
    mut sale: Sale,
    price: Option<Money>,
    what: SaleEvent,
) -> Done {
    for own in variant::rows(draft, &sale) {
        let mut own = variant::inheriting(&own, &sale, price);
        supply::take_rest(draft, &mut own);
        store_and_publish(draft, own, what);
    }
    supply::take_rest(draft, &mut sale);
    let sale = store_and_publish(draft, sale, what);
    done(draft, &sale)
}

/// Stores a closed sale with a new shipping start date or new pick-up instructions, and copies both to
/// the sales of its variants. Leaves the timers of all these sales unchanged, because they may still be
/// needed to finish closing the waitlists.
pub(super) fn store_closed(draft: &mut Draft<'_>, sale: Sale) -> Done {
    for own in variant::rows(draft, &sale) {
        let mut own = Arc::unwrap_or_clone(own);
        own.extra.ships_from = sale.extra.ships_from;
        own.extra.pickup_instructions.clone_from(&sale.extra.pickup_instructions);
        let own = draft.put(own);
        publish(draft, &own, SaleEvent::Updated);
    }
    let sale = draft.put(sale);
    publish(draft, &sale, SaleEvent::Updated);
    done(draft, &sale)
}

/// Stores a sale that staff created or changed, updates its timer and its draw, and publishes the event
/// `what`. If the opening time has passed, opens the sale at once. Otherwise its timer would do so right
/// after the edit, and make the returned version stale.
pub(super) fn store_and_publish(
    draft: &mut Draft<'_>,
    mut sale: Sale,
    what: SaleEvent,
) -> Arc<Sale> {
    let opens = !sale.opened && sale.has_begun(draft.now());
    sale.opened = sale.opened || opens;
    sale.due_at = sale.next_timer();
    let sale = draft.put(sale);
    draw::follow(draft, &sale);
    publish(draft, &sale, what);
    if opens {
        publish(draft, &sale, SaleEvent::Opened);
    }
    sale
}

/// Stores the sale with its timer set to `due_at`, or cleared if `None`.
///
/// If the sale has a draw or an admission rate, its version is not raised. Such a sale's timer may fire
/// repeatedly for minutes while the waitlist is served, and edits by staff would keep failing their
/// version check.
pub(crate) fn set_timer(draft: &mut Draft<'_>, sale: Sale, due_at: Option<Millis>) {
    let sale = Sale { due_at, ..sale };
    if sale.extra.admission.is_managed() {
        draft.put_unstamped(sale);
    } else {
        draft.put(sale);
    }
}

/// Stores the sale of an additional variant, with no units, and adds it to its parent sale. The parent
/// may already be closed, and its timer is not changed.
pub(crate) fn add_empty_variant(draft: &mut Draft<'_>, mut own: Sale) {
    let Some(parent) = draft.get::<Sale>(own.whole()) else { return };
    let mut parent = Arc::unwrap_or_clone(parent);
    parent.extra.variants.push(own.id);
    own.extra.follows_product = false;
    own.due_at = own.next_timer();
    open_pool(draft, PoolId::Sale(own.id));
    let own = draft.put(own);
    publish(draft, &own, SaleEvent::Created);
    let parent = draft.put(parent);
    publish(draft, &parent, SaleEvent::Updated);
}

pub(crate) fn publish(draft: &mut Draft<'_>, sale: &Sale, what: SaleEvent) {
    let available = variant::available(draft, sale);
    let discontinued = product_of(draft, sale).discontinued;
    let phase = sale.phase(discontinued, available, draft.now());
    draft.publish(Event::Sale { sale: sale.id, what, phase });
}

pub(super) fn done(draft: &mut Draft<'_>, sale: &Sale) -> Done {
    let pool = *pool_of(draft, PoolId::Sale(sale.id));
    let discontinued = product_of(draft, sale).discontinued;
    if sale.is_parent() {
        let variants = variant::current(draft, sale);
        return Done::ParentSale(Box::new(sale.clone()), pool, discontinued, variants);
    }
    Done::Sale(Box::new(sale.clone()), pool, discontinued)
}
