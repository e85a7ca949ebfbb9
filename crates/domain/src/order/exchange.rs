//! Exchanging units of an order for another variant at the same price, before it is shipped.

use std::sync::Arc;

use super::command::{OrderExchange, SupplyExtra};
use super::lifecycle::{amend, change_usage, done, load};
use super::refund::position_of;
use super::row::{Line, LineExtra, Order, Status};
use super::supply::{self, Supply, Waitlist};
use crate::draft::Draft;
use crate::draw::report::{PlaceStatus, places};
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::journal::event::{EventLine, OrderEvent};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::{ProductId, SaleId};
use crate::kernel::value::{LINE_QUANTITY_MAX, LINES_MAX, Money, VARIANTS_MAX};
use crate::kernel::version::Level;
use crate::label::rules as label;
use crate::outcome::{Done, Kind, Refusal};
use crate::payment::link::PaymentLink;
use crate::permission::Needs;
use crate::product::draft_variants;
use crate::product::row::Product;
use crate::restore::ShopMode;
use crate::rule::{Rule, Touch};
use crate::sale::row::Sale;
use crate::sale::store::add_empty_variant;
use crate::sale::variant;
use crate::stock::movements::{Cause, shift};
use crate::stock::row::{PoolId, Reason};

impl Rule for OrderExchange {
    const SINCE: Level = Feature::ReturnsAndExchanges.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id), Touch::Units(self.to, self.quantity.into())]
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        let quantity = self.quantity;
        field::check().quantity("/quantity", quantity).refuse()?;
        let mut order = load(draft, self.id)?;
        if !order.is_unshipped() {
            return Err(Refusal::WrongStatus { status: order.status });
        }
        if order.has_open_withdrawal() {
            return Err(Refusal::WithdrawalOpen);
        }
        let is_disputed = order.payment.disputed_link().is_some();
        if let Some(external) = &mut order.payment.extra.external {
            // The seller's external shop has a copy of this order, for the buyer to pay, and that copy
            // still has the old variant. So refuse the exchange while the copy may still be paid, or if
            // it was paid with a different total.
            if is_disputed || external.links.iter().any(PaymentLink::may_be_paid) {
                return Err(Refusal::PaymentInProgress);
            }
            external.close();
        }
        let old = position_of(&order, self.from).and_then(|at| order.lines.get(at)).cloned();
        let old = old.ok_or_else(|| field::invalid("/from", "not_in_order"))?;
        field::require(quantity <= old.units_left(), "/quantity", "more_than_ordered")?;
        field::require(!old.extra.is_handed_over, "/from", "handed_over")?;
        let (new, added) = other_variant(draft, &old, self)?;
        // The units reserved for an unpaid order are tied to its sale, so the new variant must be in the
        // same sale.
        let stays = new.whole_sale() == old.whole_sale();
        let keeps_stock = stays && (new.extra.bought_in.is_none() || old.extra.bought_in.is_some());
        field::require(keeps_stock || order.status == Status::Paid, "/to", "not_in_sale")?;
        let joined = order.lines.iter().find(|line| line.pool == new.pool).unwrap_or(&new);
        field::require(joined.whole_sale() == new.whole_sale(), "/to", "bought_separately")?;
        let promised = joined.extra.ships_from;
        if order.status == Status::Paid && order.extra.paid_lines.is_empty() {
            order.extra.paid_lines.clone_from(&order.lines);
        }
        replace(&mut order, &old, &new)?;
        let supply = find_supply(draft, &new, added.is_some(), &self.extra)?;
        supply.require_due(draft, promised)?;

        if let Some(own) = added {
            require_same_price(draft, &old, supply.source())?;
            add_empty_variant(draft, own);
        }
        if !old.extra.no_shipping {
            label::outdate(draft, &mut order);
        }
        let units = u64::from(quantity);
        let cause = Cause::order(order.id);
        supply.allot(draft, order.id);
        // The order may already have had a line for the new variant.
        let joined = order.lines.iter().find(|line| line.pool == new.pool).unwrap_or(&new);
        shift(draft, new.pool, Reason::Hold, units, Cause::line(order.id, joined));
        if order.status == Status::Paid {
            shift(draft, new.pool, Reason::Pay, units, cause);
        }
        let back = if order.status == Status::Paid { Reason::Cancel } else { Reason::Release };
        shift(draft, old.pool, back, units, Cause::line(order.id, &old));
        places::settle(draft, &old, PlaceStatus::RemovedByShop);
        if !stays {
            change_usage(draft, &order, &old, units);
        }
        notify_of_change(draft, &order, OrderNotice::Exchanged);
        let lines = (EventLine::of(&old, quantity), EventLine::of(&new, quantity));
        Ok(done(amend(draft, order, OrderEvent::Exchanged(lines.0, lines.1))))
    }
}

/// Returns a copy of the order line `old` with the variant that the command asks for, bought in the same
/// sale if that sale offers the variant. Refuses unless it is another variant of the same product, has
/// the same price, and is not discontinued.
///
/// A sale with variants consists of a parent sale and one child sale per variant. With
/// `from_other_sale`, the order stays in its parent sale even if that has no child for the requested
/// variant. The second return value is then a new child sale, which the caller must add to the parent.
fn other_variant(
    draft: &mut Draft<'_>,
    old: &Line,
    command: &OrderExchange,
) -> Result<(Line, Option<Sale>), Refusal> {
    let mut to = command.to;
    if let PoolId::Sale(id) = to
        && command.extra.from_other_sale
        && let Some(named) = draft.get::<Sale>(id)
    {
        to = PoolId::Product(named.product);
    }
    let whole = old.extra.parent_sale.and_then(|id| draft.get::<Sale>(id));
    let siblings = whole.iter().flat_map(|whole| &whole.extra.variants);
    let siblings: Vec<Arc<Sale>> = siblings.filter_map(|id| draft.get::<Sale>(*id)).collect();
    let is_named =
        |it: &&Arc<Sale>| [PoolId::Sale(it.id), PoolId::Product(it.product)].contains(&to);
    let sibling = siblings.iter().find(is_named).map(Arc::as_ref);
    let product = match (sibling, to) {
        (Some(sale), _) => draft.get::<Product>(sale.product),
        (None, PoolId::Product(id)) => draft_variants::listed(draft, id),
        (None, PoolId::Sale(_)) => None,
    };
    let parent = old.extra.parent_product;
    let product =
        product.filter(|it| parent.is_some() && it.extra.parent == parent && it.id != old.product);
    let product = product.ok_or_else(|| field::invalid("/to", "not_another_variant"))?;
    if product.discontinued {
        return Err(Refusal::ProductDiscontinued { product: product.id });
    }
    whole.as_deref().map_or(Ok(()), Sale::require_not_called_off)?;
    let added = match &whole {
        Some(whole) if sibling.is_none() && command.extra.from_other_sale => {
            // A variant can be added only to a sale without a draw, because a draw's variants are fixed
            // once it has taken place.
            let can_grow = whole.extra.admission.draw.is_none() && siblings.len() < VARIANTS_MAX;
            field::require(can_grow, "/to", "not_in_sale")?;
            Some(variant::new(SaleId::new(draft.new_id()), whole, &product, Some(old.unit_price)))
        }
        Some(_) | None => None,
    };
    let sale = sibling.or(added.as_ref());
    // Also accept the old variant's current price, because both prices may have been corrected since the
    // order was placed.
    let price = sale.map_or(product.price, |sale| sale.price);
    let is_same = price == old.unit_price || Some(price) == price_now(draft, old.pool);
    field::require(is_same, "/to", "other_price")?;
    let stays_in_sale = sale.is_none() && draft.has(Feature::ExchangesInSale);
    let bought_in = old.sale().filter(|_| stays_in_sale);
    let extra = LineExtra {
        refunded_quantity: 0,
        sku: product.extra.sku.clone(),
        options: product.extra.options.clone(),
        parent_sale: old.extra.parent_sale.filter(|_| sale.is_some() || stays_in_sale),
        bought_in,
        has_stock_day: sale.is_none() && product.extra.stock_ships_from.is_some(),
        is_from_exchange: true,
        draw_place: None,
        ..old.extra.clone()
    };
    let pool = sale.map_or(to, |sale| PoolId::Sale(sale.id));
    let line = Line { pool, product: product.id, quantity: command.quantity, extra, ..old.clone() };
    Ok((line, added))
}

/// Refuses to exchange the variant in order line `old` for one with a different price. `source` is the
/// sale or general stock that supplies the new variant. The new variant must cost what the buyer was
/// charged, or what the old variant would cost in `source`. So a later sale that charges more for all
/// variants is accepted, but a more expensive size is not.
fn require_same_price(draft: &mut Draft<'_>, old: &Line, source: PoolId) -> Result<(), Refusal> {
    let asked = price_now(draft, source);
    let asked_for_old = match source {
        PoolId::Sale(id) => price_beside(draft, id, old.product),
        PoolId::Product(_) => price_now(draft, PoolId::Product(old.product)),
    };
    field::require(asked == Some(old.unit_price) || asked == asked_for_old, "/to", "other_price")
}

/// Returns the price of the variant `product` in the parent sale of sale `id`. A parent sale groups the
/// sales of a product's variants. If it does not offer `product`, returns the price that it would charge
/// for it.
fn price_beside(draft: &mut Draft<'_>, id: SaleId, product: ProductId) -> Option<Money> {
    let whole = draft.get::<Sale>(id)?.whole();
    let whole = draft.get::<Sale>(whole)?;
    for sibling in &whole.extra.variants {
        let sibling = draft.get::<Sale>(*sibling)?;
        if sibling.product == product {
            return Some(sibling.price);
        }
    }
    if whole.extra.follows_product {
        return price_now(draft, PoolId::Product(product));
    }
    Some(whole.price)
}

fn price_now(draft: &mut Draft<'_>, pool: PoolId) -> Option<Money> {
    match pool {
        PoolId::Sale(id) => draft.get::<Sale>(id).map(|sale| sale.price),
        PoolId::Product(id) => draft.get::<Product>(id).map(|product| product.price),
    }
}

/// Moves `new.quantity` units from the order's line `old` to its line for `new.pool`, which is
/// added if missing, and records the exchange. An emptied line is removed. Refuses if the existing
/// line has another price, or a limit on quantity or lines is exceeded.
fn replace(order: &mut Order, old: &Line, new: &Line) -> Result<(), Refusal> {
    if let Some(line) = order.lines.iter_mut().find(|line| line.pool == new.pool) {
        field::require(line.unit_price == new.unit_price, "/to", "other_price")?;
        line.quantity = line.quantity.saturating_add(new.quantity);
        field::require(line.quantity <= LINE_QUANTITY_MAX, "/quantity", "out_of_range")?;
    } else {
        order.lines.push(new.clone());
    }
    for line in order.lines.iter_mut().filter(|line| line.pool == old.pool) {
        line.quantity = line.quantity.saturating_sub(new.quantity);
    }
    order.lines.retain(|line| line.quantity > 0);
    let exchanged = &mut order.extra.exchanged;
    match exchanged.iter_mut().find(|(pool, _)| *pool == old.pool) {
        Some((_, units)) => *units = units.saturating_add(new.quantity),
        None => exchanged.push((old.pool, new.quantity)),
    }
    field::require(order.lines.len() <= LINES_MAX, "/to", "too_many_lines")
}

/// Returns where the units of the line `new` can be taken from, without taking them. Refuses if the shop is
/// closed, too few units are available, or anybody is on the waitlist, which is served first.
fn find_supply(
    draft: &mut Draft<'_>,
    new: &Line,
    is_new_in_sale: bool,
    options: &SupplyExtra,
) -> Result<Supply, Refusal> {
    if !ShopMode::after(draft).sells() {
        return Err(Refusal::ShopClosed);
    }
    let product = draft.get::<Product>(new.product).ok_or(Refusal::NotFound(Kind::Product))?;
    let sale = match new.pool {
        PoolId::Sale(id) => draft.get::<Sale>(id),
        PoolId::Product(_) => None,
    };
    let mut supply = Supply::new(new.pool, new.quantity, &product, sale.as_deref());
    if is_new_in_sale {
        supply = supply.out_of_general_stock();
    }
    if options.from_other_sale {
        supply = supply.or_from_other_sale(draft, new.extra.ships_from);
    }
    supply::require_available(draft, [supply], Waitlist::ComesFirst)?;
    Ok(supply)
}
