//! Exchanging units of an order for another variant at the same price, before it is shipped.

use std::sync::Arc;

use super::command::OrderExchange;
use super::lifecycle::{amend, change_usage, done, load};
use super::refund::position_of;
use super::row::{Line, LineExtra, Order, Status};
use crate::draft::Draft;
use crate::draw::report::{PlaceStatus, places};
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::journal::event::{EventLine, OrderEvent};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::{LINE_QUANTITY_MAX, LINES_MAX, Money};
use crate::kernel::version::Level;
use crate::label::rules as label;
use crate::outcome::{Done, Refusal};
use crate::payment::link::PaymentLink;
use crate::permission::Needs;
use crate::product::row::Product;
use crate::restore::ShopMode;
use crate::rule::{Rule, Touch};
use crate::sale::row::Sale;
use crate::stock::movements::{Cause, free_units_of, pool_of, shift, transfer};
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
            // The other shop would sell the old variant.
            if is_disputed || external.links.iter().any(PaymentLink::may_be_paid) {
                return Err(Refusal::PaymentInProgress);
            }
            external.close();
        }
        let old = position_of(&order, self.from).and_then(|at| order.lines.get(at)).cloned();
        let old = old.ok_or_else(|| field::invalid("/from", "not_in_order"))?;
        field::require(quantity <= old.units_left(), "/quantity", "more_than_ordered")?;
        let new = Line { quantity, ..other_variant(draft, &old, self.to)? };
        // The hold of an unpaid order is tied to its sale, so the new variant must be in the same
        // sale.
        let stays = new.whole_sale() == old.whole_sale();
        field::require(stays || order.status == Status::Paid, "/to", "not_in_sale")?;
        if order.status == Status::Paid && order.extra.paid_lines.is_empty() {
            order.extra.paid_lines.clone_from(&order.lines);
        }
        replace(&mut order, &old, &new)?;
        let source = require_free(draft, new.pool, quantity)?;

        if !old.extra.no_shipping {
            label::outdate(draft, &mut order);
        }
        let (units, cause) = (u64::from(quantity), Cause::order(order.id));
        if source != new.pool {
            transfer(draft, (source, new.pool), Reason::Allot, units, cause.clone());
        }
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

/// Returns a copy of the line `old` for the variant that `to` names, from the same sale if that
/// sale offers the variant. Refuses unless `to` is another variant of the same product, has the
/// same price, and is not discontinued.
fn other_variant(draft: &mut Draft<'_>, old: &Line, to: PoolId) -> Result<Line, Refusal> {
    let whole = old.extra.parent_sale.and_then(|id| draft.get::<Sale>(id));
    let siblings = whole.iter().flat_map(|whole| &whole.extra.variants);
    let siblings: Vec<Arc<Sale>> = siblings.filter_map(|id| draft.get::<Sale>(*id)).collect();
    let is_named =
        |it: &&Arc<Sale>| [PoolId::Sale(it.id), PoolId::Product(it.product)].contains(&to);
    let sale = siblings.iter().find(is_named);
    let product = match (sale, to) {
        (Some(sale), _) => draft.get::<Product>(sale.product),
        (None, PoolId::Product(id)) => draft.get::<Product>(id),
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
    // Both prices may have been corrected since the order.
    let price = sale.map_or(product.price, |sale| sale.price);
    let is_same = price == old.unit_price || Some(price) == price_now(draft, old.pool);
    field::require(is_same, "/to", "other_price")?;
    let extra = LineExtra {
        refunded_quantity: 0,
        sku: product.extra.sku.clone(),
        options: product.extra.options.clone(),
        parent_sale: sale.and_then(|sale| sale.extra.parent),
        is_from_exchange: true,
        draw_place: None,
        ..old.extra.clone()
    };
    let pool = sale.map_or(to, |sale| PoolId::Sale(sale.id));
    Ok(Line { pool, product: product.id, extra, ..old.clone() })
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

/// Returns the pool from which `quantity` units for `pool` can be taken, without taking them.
/// Refuses if the shop is closed, too few units are available, or anybody is on the waitlist, which
/// is served first.
fn require_free(draft: &mut Draft<'_>, pool: PoolId, quantity: u32) -> Result<PoolId, Refusal> {
    if !ShopMode::after(draft).sells() {
        return Err(Refusal::ShopClosed);
    }
    let pool = free_units_of(draft, pool);
    let row = pool_of(draft, pool);
    let available = if row.waiting > 0 { 0 } else { row.balances.available };
    if available < quantity.into() {
        return Err(Refusal::SoldOut {
            pool,
            available: Some(available),
            waitlist: row.waiting > 0,
        });
    }
    Ok(pool)
}
