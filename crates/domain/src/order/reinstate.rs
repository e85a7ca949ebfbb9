//! Reinstates an order that has ended unpaid, usually one that expired before its bank transfer arrived.
//!
//! The expired order stays as it is (invariant S9). A new order gets its lines, prices and address, if
//! the units are available and nobody is waiting for them. It also gets the transfers that were to be
//! refunded for the expired order, so the buyer is never asked for money that the shop already has.
//!
//! If the sale has closed by then, the units are taken from the product's general stock, to which the
//! sale returned them.

use std::sync::Arc;

use super::command::{OrderReinstate, RequestedLine, SupplyExtra};
use super::create::{self, check_customer, require_active, terms_of};
use super::lifecycle::{amend, done, load, require_status};
use super::place::{Placement, Terms, place};
use super::row::{Line, Order, Source, Status};
use super::short_hold::Start;
use super::supply::{self, Supply, Waitlist};
use crate::access_code::uses;
use crate::draft::Draft;
use crate::draw::report::places;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::journal::event::OrderEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::payment::balance::Transfer;
use crate::payment::facts::Review;
use crate::payment::paid_elsewhere;
use crate::payment::{deposit, reversal};
use crate::permission::Needs;
use crate::person::limit::Buyer;
use crate::product::row::Product;
use crate::rule::{Rule, Touch};
use crate::sale::row::{Sale, pay_within_ms, ships_from};
use crate::shop::pick_up;
use crate::stock::day;
use crate::stock::row::PoolId;

impl Rule for OrderReinstate {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersCreate)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Reinstatement(self.expired)]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let mut expired = load(draft, self.expired)?;
        let is_paid = if draft.has(Feature::ComparedStates) {
            expired.payment.extra.external.as_ref().is_some_and(|it| it.has_flagged_payment())
        } else {
            expired.payment.extra.review == Some(Review::PaidLate) && expired.paid_at().is_none()
        };
        if expired.status != Status::Canceled || !(is_paid || expired.is_canceled_after_reversal())
        {
            require_status(&expired, Status::Expired)?;
        }
        let offers = offers(draft, &expired, self.id, &self.extra)?;
        // If the ended order's bank transfers have not been paid back and cover its total, use them to
        // pay the new order.
        if !is_paid && let Some((ended, earlier)) = take_whole_total(&expired) {
            let order = place_with_money(draft, ended, self.id, &offers, Some(earlier));
            return Ok(done(deposit::pay_in_full(draft, order)));
        }
        let order = if is_paid {
            // The buyer paid for the old order in the seller's external shop, but too late. Use that
            // payment for the new order.
            let order = draft.quietly(|draft| place_again(draft, &expired, self.id, &offers));
            paid_elsewhere::take_over(draft, Arc::unwrap_or_clone(order), &mut expired)
        } else {
            let mut order = place_again(draft, &expired, self.id, &offers);
            // A partial payment for the old order moves to the new order, so that the buyer is only
            // asked for the rest.
            if !order.is_external()
                && let Some(earlier) = reversal::carry_over(&mut expired)
            {
                let mut credited = Arc::unwrap_or_clone(order);
                deposit::credit_from(draft, &expired, &mut credited, earlier);
                order = draft.put(credited);
            }
            notify_of_change(draft, &order, OrderNotice::Reinstated);
            order
        };
        link(draft, expired, self.id);
        Ok(done(order))
    }
}

/// Checks whether the bank transfers for an ended order, which would otherwise be refunded, can pay for
/// the new order that replaces it. If so, returns a copy of the ended order without that money, and the
/// money as one transfer. Returns `None` if the money does not cover the total, or if the total is not
/// final because the order lacks an address.
fn take_whole_total(ended: &Order) -> Option<(Order, Transfer)> {
    let mut ended = ended.clone();
    let earlier = reversal::carry_over(&mut ended)?;
    if earlier.amount >= ended.total && !ended.lacks_address() {
        Some((ended, earlier))
    } else {
        None
    }
}

/// Places a copy of an ended order under the new `id`, marks the old order as reinstated, and returns
/// the new one, which the caller must write.
///
/// The caller is about to pay for the new order with bank transfers that this shop has received. So no
/// mail is sent, and the order never gets a checkout in the seller's external shop. `earlier` is money
/// taken from the ended order, and is credited to the new one.
pub(crate) fn place_with_money(
    draft: &mut Draft<'_>,
    ended: Order,
    id: OrderId,
    offers: &[Offer],
    earlier: Option<Transfer>,
) -> Order {
    let order = draft.quietly(|draft| place_again(draft, &ended, id, offers));
    let mut order = Arc::unwrap_or_clone(order);
    // This shop has received the money, so the order has no external checkout, even if new orders are
    // now paid in the seller's external shop.
    order.payment.extra.external = None;
    if let Some(earlier) = earlier {
        deposit::credit_from(draft, &ended, &mut order, earlier);
    }
    link(draft, ended, id);
    order
}

/// Checks that an ended order can be placed again under the new `id`, and returns the product and the
/// sale of each of its lines. Refuses if another order has already replaced it, `id` is in use, one of
/// its sales was canceled, or a new order would be refused, for example for lack of stock or because of
/// the customer's limits.
pub(crate) fn offers(
    draft: &mut Draft<'_>,
    ended: &Order,
    id: OrderId,
    options: &SupplyExtra,
) -> Result<Vec<Offer>, Refusal> {
    if let Some(order) = ended.successor() {
        return Err(Refusal::AlreadyReinstated { order });
    }
    let mut offers = Vec::new();
    for line in &ended.lines {
        let (product, sale) = create::target(draft, line.pool)?;
        let mut supply = Supply::new(line.pool, line.quantity, &product, sale.as_deref());
        if options.from_other_sale {
            supply = supply.or_from_other_sale(draft, ships_from(&product, sale.as_deref()));
        }
        // A line from general stock inherits that stock's day, but a line of a sale keeps the sale's.
        if let Some(sale) = &sale {
            supply.require_due(draft, ships_from(&product, Some(sale)))?;
        }
        let sale = sale.or_else(|| draft.get::<Sale>(line.extra.bought_in?));
        offers.push(Offer { product, sale, supply });
    }
    check(draft, ended, &offers)?;
    if draft.get::<Order>(id).is_some() {
        return Err(Refusal::IdInUse);
    }
    Ok(offers)
}

/// Places a new order with the lines, prices, address and staff note of one that has ended. As with any new order,
/// this reserves the units, counts one use of the access code, and may mail the buyer. The order awaits
/// payment, except that a free order may be paid at once.
///
/// If a line's sale has closed, its units come from the product's general stock. With
/// `Feature::Mailings`, the lines get the current shipping dates of their products in `offers`. If the
/// old order was a non-binding reservation that the buyer never committed to, so is the new one.
pub(crate) fn place_again(
    draft: &mut Draft<'_>,
    ended: &Order,
    id: OrderId,
    offers: &[Offer],
) -> Arc<Order> {
    let mut lines = ended.lines.clone();
    for (line, offer) in lines.iter_mut().zip(offers) {
        // Reset the refunded quantity, which is set if the old order was paid before it was canceled.
        line.extra.refunded_quantity = 0;
        offer.supply.allot(draft, id);
        if ended.is_from_level_1() {
            // Orders placed at feature level 1 store no product terms in their lines, so copy the
            // current ones.
            line.extra = terms_of(draft, &offer.product, offer.sale.as_deref());
        } else if draft.has(Feature::Mailings) {
            // The shipping day may have changed since the order ended.
            let is_general = matches!(line.pool, PoolId::Product(_));
            let sale = offer.sale.as_deref();
            day::promise(&mut line.extra, &offer.product, sale, is_general, draft.now());
            line.extra.ordered_ships_from = None;
            line.extra.is_from_exchange = false;
        }
        if draft.has(Feature::KeptPickUps) {
            line.extra.pickup_instructions = pick_up::of_line(&draft.after(), ended, line);
        }
        if line.extra.no_shipping && draft.has(Feature::Handovers) {
            let current = offer.sale.as_ref().and_then(|it| it.extra.pickup_instructions.clone());
            line.extra.pickup_instructions = current.or(line.extra.pickup_instructions.take());
            (line.extra.needs_handover, line.extra.is_handed_over) = (true, false);
        }
    }
    let shop_ms = draft.settings().pay_within_ms;
    let holds = offers.iter().map(|it| pay_within_ms(it.sale.as_deref(), shop_ms, draft.level()));
    let pay_within_ms = holds.min().unwrap_or(shop_ms);
    let placement = Placement {
        is_reentry: false,
        id,
        customer: ended.customer,
        lines,
        terms: Terms {
            total: ended.total,
            shipping: ended.extra.shipping,
            currency: ended.currency,
            pay_within_ms,
            access_code: ended.extra.access_code,
        },
        address: ended.address.clone(),
        tax_country: ended.extra.tax_country,
        source: Source::Direct,
        reinstates: Some(ended.id),
        // If the old order was a non-binding reservation, so is the new one, unless the buyer had
        // explicitly committed to buying. A bank transfer moved over from the old order does not make
        // the new one binding, because staff can still reverse the transfer.
        start: if ended.extra.is_reservation && ended.extra.committed_at.is_none() {
            Start::Reserved
        } else {
            Start::Binding
        },
    };
    let order = place(draft, placement);
    if ended.extra.staff_note.is_none() || !draft.has(Feature::KeptStaffNotes) {
        return order;
    }
    let mut order = Arc::unwrap_or_clone(order);
    order.extra.staff_note.clone_from(&ended.extra.staff_note);
    draft.put(order)
}

/// Records on an ended order which new order has replaced it, and publishes an event. A draw's report
/// counts the winners' orders that were closed in the seller's external shop; if the ended order is one
/// of them, that count is decremented.
pub(crate) fn link(draft: &mut Draft<'_>, mut ended: Order, id: OrderId) {
    if ended.payment.was_closed_there() {
        places::count_closed_elsewhere(draft, &ended, -1);
    }
    ended.extra.reinstated_as = Some(id);
    amend(draft, ended, OrderEvent::Reinstated(id));
}

/// The product and the sale of an order line, and where its units come from.
pub(crate) struct Offer {
    product: Arc<Product>,
    sale: Option<Arc<Sale>>,
    supply: Supply,
}

/// Returns the rows whose overdue timers must run before staff place an expired order again.
pub(crate) fn touches(expired: &Order) -> Vec<Touch> {
    let requested = |line: &Line| RequestedLine { target: line.pool, quantity: line.quantity };
    let lines: Vec<_> = expired.lines.iter().map(requested).collect();
    let general = |line: &Line| Touch::Units(PoolId::Product(line.product), line.quantity.into());
    let mut touches = create::touches(&lines, |sale| Touch::Hold(sale, expired.customer));
    touches.extend(expired.lines.iter().map(general));
    touches
}

/// Refuses to reinstate `expired` if it would fail the checks of a new order, such as the
/// customer's limits and the available stock. Its sales may have closed, but must not have been
/// called off.
fn check(draft: &mut Draft<'_>, expired: &Order, offers: &[Offer]) -> Result<(), Refusal> {
    require_active(draft, expired.customer)?;
    offers.iter().filter_map(|it| it.sale.as_deref()).try_for_each(Sale::require_not_called_off)?;
    let open = offers.iter().map(|it| (&*it.product, it.sale.as_deref().filter(|it| !it.closed)));
    create::require_open(draft, &open)?;
    let lines = expired.lines.iter().zip(offers);
    let sales = lines.filter_map(|(line, offer)| Some((offer.sale.as_deref()?, line.quantity)));
    let limit = draft.settings().max_pending_orders;
    check_customer(draft, Buyer { id: expired.customer, claim: None }, Some(limit), &sales)?;
    uses::require_left(draft, expired.extra.access_code)?;
    supply::require_available(draft, offers.iter().map(|it| it.supply), Waitlist::ComesFirst)
}
