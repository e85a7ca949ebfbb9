//! A new address for a shipped parcel that could not be delivered.

use super::command::OrderRedirect;
use super::delivery::{Delivery, Evidence};
use super::destination::{Destination, require_fits};
use super::lifecycle::{amend, done, find, stay_ms};
use super::moved_tax;
use super::row::Status;
use crate::draft::Draft;
use crate::effect::row::OrderNotice;
use crate::effect::rules::notify_of_change;
use crate::field;
use crate::journal::event::OrderEvent;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::Money;
use crate::kernel::value::Sealed;
use crate::kernel::version::Level;
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};

/// Gives an undeliverable parcel a new address. The order keeps its status and its amounts, and its
/// timer restarts. Staff then enter the new tracking number by correcting the shipment.
impl Rule for OrderRedirect {
    const SINCE: Level = Feature::OrderTimes.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.0.id)]
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.0.address.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, _: Actor) -> Result<Done, Refusal> {
        require_fits(Some(&self.0.address))?;
        let mut order = find(draft, self.0.id, |owner| owner == self.0.customer)?;
        let is_undelivered = matches!(order.status, Status::Shipping | Status::Delivered)
            && order.delivery() != Delivery::Arrived(Evidence::Reported);
        if !is_undelivered || !order.needs_shipping() {
            return Err(Refusal::WrongStatus { status: order.status });
        }
        let new = Destination::of(draft, order.customer, Some(&self.0.address))?;
        let new = new.ok_or_else(|| field::invalid("/address", "required"))?;
        if order.address.as_ref() == Some(&new.sealed) {
            return Ok(done(order));
        }
        let is_same_country = self.0.previous.as_ref().is_some_and(|it| Some(it.1) == new.country);
        if draft.has(Feature::MovedTax) && !is_same_country {
            let subtotal = Money { amount: order.subtotal(), currency: order.currency };
            // Staff may send a parcel on to a country that the shop has no rule for.
            let fee = new.fee(draft, subtotal).unwrap_or(order.extra.shipping);
            moved_tax::follow(draft, &mut order, &new, fee.tax_basis_points);
        }
        (order.address, order.extra.readdressed_at) = (Some(new.sealed), Some(draft.now()));
        let restarted = stay_ms(draft, &order).map(|span_ms| draft.now().plus(span_ms));
        order.due_at = order.due_at.max(restarted);
        notify_of_change(draft, &order, OrderNotice::AddressChanged);
        Ok(done(amend(draft, order, OrderEvent::AddressChanged)))
    }
}
