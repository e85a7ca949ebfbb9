//! Setting or changing the address of an order before it is shipped.

use super::command::OrderAddressSet;
use super::destination::{Destination, require_fits, tax_country};
use super::lifecycle::{amend, done, pay_if_free, reachable};
use super::moved_tax;
use super::row::{Order, Status};
use crate::draft::Draft;
use crate::effect::row::{Notice, OrderNotice};
use crate::effect::rules::{notify_customer, notify_of_change};
use crate::field;
use crate::journal::event::{Event, OrderEvent};
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::value::{Money, Sealed};
use crate::kernel::version::Level;
use crate::label::rules as label;
use crate::outcome::{Done, Kind, Refusal};
use crate::payment::row::PaymentStatus;
use crate::payment::transfer;
use crate::payment::{deposit, mismatch, state};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::shop::row::Shop;

impl Rule for OrderAddressSet {
    const SINCE: Level = Level::SECOND;

    fn needs(&self) -> Needs {
        Needs::OwnerOr(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.address.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        require_fits(Some(&self.address))?;
        let (mut order, is_own) = reachable(draft, actor, self.id)?;
        if order.customer != self.customer {
            return Err(Refusal::NotFound(Kind::Order));
        }
        if !matches!(order.status, Status::PaymentPending | Status::Paid) {
            return Err(Refusal::WrongStatus { status: order.status });
        }
        let external = order.payment.extra.external.as_ref();
        let has_links = external.is_some_and(|it| !it.links.is_empty());
        let is_paying_elsewhere =
            external.is_some_and(|it| it.is_on_hold()) || order.payment.disputed_link().is_some();
        if order.payment.status == PaymentStatus::Confirming || is_paying_elsewhere {
            return Err(Refusal::PaymentInProgress);
        }
        let new = Destination::of(draft, order.customer, Some(&self.address))?;
        let new = new.ok_or_else(|| field::invalid("/address", "required"))?;
        if order.address.as_ref() == Some(&new.sealed) {
            return Ok(done(order));
        }
        let lacked_address = order.lacks_address();
        let total = order.total;
        // If the new address is in the same country, keep the shipping fee, even if the shop has changed
        // its shipping rules since.
        let stays_in_country = self.previous.as_ref().is_some_and(|(sealed, country)| {
            order.address.as_ref() == Some(sealed) && new.country == Some(*country)
        });
        if order.needs_shipping() && !stays_in_country {
            follow_fee(draft, &mut order, &new, is_own)?;
        }
        if has_links && order.total == 0 && total > 0 && draft.has(Feature::ComparedStates) {
            // Refuse an address that would bring the total down to 0 if the order has a payment link (a
            // checkout page in the seller's external shop). A free order gets no new link to replace the
            // old one, which could still charge the shipping fee.
            return Err(Refusal::PaymentInProgress);
        }
        if order.total == 0 && order.payment.deposit() > 0 {
            // Refuse an address that would make the order free after a partial payment, because a free
            // order has no payment from which to refund that money.
            return Err(Refusal::PaymentInProgress);
        }
        label::outdate(draft, &mut order);
        if order.address.replace(new.sealed).is_some() && draft.has(Feature::OrderTimes) {
            order.extra.readdressed_at = Some(draft.now());
        }
        order.payment.extra.external.iter_mut().for_each(|it| it.close());
        if has_links && draft.has(Feature::ComparedStates) {
            mismatch::after_new_address(&mut order);
        }
        if is_own && order.total != total {
            // The total has changed, so the buyer must agree to the purchase again. If they were already
            // asked to pay by bank transfer, mail them about the change, so that they do not pay the old
            // total.
            let had_committed = order.extra.committed_at.take().is_some();
            if had_committed && order.extra.is_transfer_asked && order.awaits_commitment() {
                notify_of_change(draft, &order, OrderNotice::TotalChanged);
            }
        }
        if lacked_address || order.total != total {
            ask_for_transfer(draft, &mut order, lacked_address);
        }
        // Send no mail when buyers change the address of their own unpaid order, because the order's
        // confirmation will show the new address.
        if order.status == Status::Paid || (!is_own && draft.has(Feature::Mailings)) {
            notify_of_change(draft, &order, OrderNotice::AddressChanged);
        }
        let order = amend(draft, order, OrderEvent::AddressChanged);
        if order.total != total && draft.has(Feature::CompleteEvents) {
            let what = OrderEvent::TotalChanged(order.total);
            draft.publish(Event::OrderChanged { order: order.id, status: order.status, what });
        }
        let order = deposit::pay_if_covered(draft, order);
        Ok(done(pay_if_free(draft, order)))
    }
}

/// Mails the shop's bank details to the buyer, and sets the order's `is_transfer_asked`. With
/// `is_first`, the mail is the first request for payment; otherwise it says that the total has changed.
///
/// Does nothing unless the shop accepts bank transfers, `Feature::Transfers` is enabled, and the order
/// is binding, not fully paid, and to be paid here rather than in the seller's external shop.
pub(super) fn ask_for_transfer(draft: &mut Draft<'_>, order: &mut Order, is_first: bool) {
    let status = order.status;
    let takes_transfers =
        draft.get::<Shop>(()).is_some_and(|it| it.profile.payment_instructions.is_some());
    if status != Status::PaymentPending
        || order.amount_missing() == 0
        || order.awaits_commitment()
        || order.is_external()
        || !takes_transfers
        || order.extra.excludes_transfer
        || !draft.has(Feature::Transfers)
    {
        return;
    }
    if !std::mem::replace(&mut order.extra.is_transfer_asked, true) {
        transfer::give_time(draft, order);
    }
    if is_first {
        notify_customer(draft, order.customer, Notice::Order { order: order.id, status });
    } else {
        notify_of_change(draft, order, OrderNotice::TotalChanged);
    }
}

/// Updates the shipping fee, tax and total of an unpaid order for its new address, and discards its
/// payment method if the total changes. A paid order keeps its amounts. For a paid order, an address
/// with a different fee or tax is refused if the buyer makes the change (`is_own`), but accepted from staff.
fn follow_fee(
    draft: &mut Draft<'_>,
    order: &mut Order,
    new: &Destination,
    is_own: bool,
) -> Result<(), Refusal> {
    let subtotal = order.subtotal();
    let currency = order.currency;
    let fee = new.fee(draft, Money { amount: subtotal, currency })?;
    let total = fee.added_to(subtotal)?;
    if order.status == Status::PaymentPending && draft.has(Feature::ExactTax) {
        let country = tax_country(draft, Some(new));
        deposit::note_new_country(draft, order, country);
        moved_tax::follow(draft, order, new, fee.tax_basis_points);
        order.extra.is_fee_split = fee.amount > 0;
    } else if draft.has(Feature::MovedTax) && (!is_own || total == order.total) {
        let before = order.tax_shares();
        moved_tax::follow(draft, order, new, fee.tax_basis_points);
        field::require(!is_own || order.tax_shares() == before, "/address", "other_tax")?;
    }
    if total == order.total {
        return Ok(());
    }
    // Charge an unpaid order the new fee, and discard its payment method, which was set up for the old
    // total.
    if order.status == Status::PaymentPending {
        state::discard_method(&mut order.payment)?;
        (order.total, order.extra.shipping) = (total, fee);
    } else if is_own {
        return Err(Refusal::PriceChanged { total: Money { amount: total, currency } });
    }
    Ok(())
}
