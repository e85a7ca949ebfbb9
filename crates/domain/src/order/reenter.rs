//! Re-enters an order that was lost when the shop was restored from a backup.
//!
//! The buyer had already got this order, so the usual checks on who may buy now are skipped: the shop
//! may be closed, the sale may be paused or over, and others may be on a waitlist or in a draw. The
//! stock and the limit per customer are still checked. The buyer gets no mail, because staff record the
//! earlier payment next. The order can keep its old number, which also prevents it from being entered
//! twice.

use std::sync::Arc;

use super::command::{LostAccount, OrderCreateFor, OrderReenter};
use super::create::{self, ResolvedLine, check_customer, require_active};
use super::number::{KeptNumber, OrderNumber};
use super::place::{Placement, place};
use super::row::{Order, Status};
use super::supply::{self, Supply, Waitlist};
use crate::access_code::uses;
use crate::draft::Draft;
use crate::effect::order_mails;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::identity::Digest;
use crate::kernel::value::Sealed;
use crate::kernel::version::Level;
use crate::keyring::rules::require_email_key;
use crate::outcome::{Done, Refusal};
use crate::permission::{Needs, may};
use crate::person::limit::{Buyer, used_by_mailbox};
use crate::restore::{RestorePoint, Restored, ShopMode, StaleData};
use crate::rule::{Rule, Touch};
use crate::sale::row::Sale;
use crate::stock::day;
use crate::stock::row::PoolId;
use crate::user::row::{Account, User, UserExtra};
use crate::user::rules as users;

impl Rule for OrderReenter {
    const SINCE: Level = Feature::Reopening.level();

    fn needs(&self) -> Needs {
        self.create.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        let general =
            create::sums(&self.create.order.lines).into_iter().filter_map(|(pool, units)| {
                let PoolId::Sale(sale) = pool else { return None };
                Some(Touch::GeneralUnits(sale, units.into()))
            });
        self.create.touches().into_iter().chain(general).collect()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.create.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let OrderCreateFor { customer, order: ref command } = self.create;
        if !may(actor, Permission::ClusterAdmin) {
            return Err(Refusal::PermissionDenied);
        }
        require_restored(draft)?;
        require_active(draft, customer)?;
        let mistaken = self.number.map(|number| require_lost(draft, number)).transpose()?.flatten();
        if let Some(new) = &self.account {
            users::require_fits(&new.data_key, &new.account)?;
            require_email_key(draft, &new.account)?;
            users::require_new(draft, customer, &new.account)?;
        }
        let (wanted, address) = create::resolve_lines(draft, customer, command)?;
        let sales = wanted.iter().filter_map(|line| Some((line.sale.as_deref()?, line.quantity)));
        let mut terms = create::price_with_shipping(draft, command, &wanted, address.as_ref())?;
        for (sale, _) in sales.clone() {
            require_could_sell(draft, sale)?;
            // Re-entry needs no access code, but if staff supply the buyer's code, it counts as used again.
            if let shown @ Some(_) = command.pass.access_code {
                let code = uses::require(draft, sale, customer, shown)?;
                terms.access_code = terms.access_code.or(code);
            }
        }
        check_customer(draft, Buyer { id: customer, claim: command.pass.claim }, None, &sales)?;
        if let Some(new) = &self.account {
            require_room_in_mailbox(draft, new.mailbox, &sales.clone().collect::<Vec<_>>())?;
        }
        supply::require_available(draft, wanted.iter().map(supply_of), Waitlist::Ignored)?;

        let placement = create::prepare(draft, customer, command, &wanted, address, terms)?;
        let mut placement = Placement { is_reentry: true, ..placement };
        for (line, placed) in wanted.iter().zip(&mut placement.lines) {
            let is_general = matches!(supply_of(line).source(), PoolId::Product(_));
            let sale = line.sale.as_deref();
            day::promise(&mut placed.extra, &line.product, sale, is_general, draft.now());
            supply_of(line).allot(draft, command.id);
        }
        if let Some(LostAccount { data_key, account, mailbox }) = self.account.as_deref() {
            let extra = UserExtra { mailbox: Some(*mailbox), ..UserExtra::default() };
            let account = Account { password_version: 0, ..account.clone() };
            users::insert(draft, User { extra, ..User::unknown(customer) }, data_key, account);
        }
        let mut order = Arc::unwrap_or_clone(draft.quietly(|draft| place(draft, placement)));
        // Staff record the payment of a re-entered order in this shop, even if new orders are paid in
        // the seller's external shop.
        order.payment.extra.external = None;
        order.extra.kept_number = self.number;
        if let Some(mut mistaken) = mistaken {
            (mistaken.extra.kept_number, mistaken.extra.replaced_by) = (None, Some(order.id));
            draft.put(mistaken);
        }
        if let Some(number) = self.number {
            draft.put(KeptNumber { number, order: order.id });
        }
        Ok(Done::Order(draft.put(order)))
    }
}

/// Refuses order lines that would exceed a sale's limit per customer, for a buyer who has no account
/// yet. Earlier purchases are counted by `mailbox`, the hash of the buyer's normalised e-mail address.
fn require_room_in_mailbox(
    draft: &mut Draft<'_>,
    mailbox: Digest,
    lines: &[(&Sale, u32)],
) -> Result<(), Refusal> {
    if !draft.has(Feature::BlockedMailboxes) {
        return Ok(());
    }
    for (sale, _) in lines {
        let of_sale = lines.iter().filter(|(other, _)| other.whole() == sale.whole());
        let wanted: u64 = of_sale.map(|(_, quantity)| u64::from(*quantity)).sum();
        let limit = sale.per_customer_limit;
        if used_by_mailbox(draft, sale, mailbox).saturating_add(wanted) > limit.into() {
            return Err(Refusal::LimitReached { limit, used: 0 });
        }
    }
    Ok(())
}

/// Checks that `number` can belong to an order that was lost in a restore. Refuses a number that is in
/// use, or that a future order may get.
///
/// The number may, however, be in use by an earlier, canceled attempt to re-enter the same lost order.
/// That order is then returned, and the caller must remove the number from it.
fn require_lost(draft: &mut Draft<'_>, number: OrderNumber) -> Result<Option<Order>, Refusal> {
    field::require(number.ticket < draft.stamp().revision, "/number", "never_issued")?;
    let Some(holder) = number.find(draft.base()) else { return Ok(None) };
    let mistaken =
        draft.get::<Order>(holder).filter(|it| is_undone(it) && it.extra.reinstated_as.is_none());
    field::require(mistaken.is_some(), "/number", "not_lost")?;
    Ok(mistaken.map(Arc::unwrap_or_clone))
}

/// Returns whether this order was an abandoned attempt to re-enter a lost order: it has the lost order's
/// number, was canceled without being paid, and has no money to be paid back.
fn is_undone(order: &Order) -> bool {
    let has_no_money = order.paid_at().is_none() && order.payment.owed() == 0;
    order.extra.kept_number.is_some() && order.status == Status::Canceled && has_no_money
}

/// Drops the unsent mails about orders that staff re-entered by mistake after a restore, when the
/// current command cancels such an order while the shop is still closed. Those mails would tell the
/// buyer that their order number is canceled, although only the mistaken copy is, and the number remains
/// valid.
pub(crate) fn drop_mails_of_mistakes(draft: &mut Draft<'_>) {
    let undone = draft.written::<Order>().filter(|(_, it)| is_undone(it));
    let undone: Vec<_> = undone.map(|(_, it)| it.id).collect();
    for order in undone {
        if !ShopMode::after(draft).sells() {
            order_mails::drop_unsent(draft, order);
        }
    }
}

/// Refuses if the shop has never been restored or recovered, or if its data is known to be out of date.
fn require_restored(draft: &mut Draft<'_>) -> Result<(), Refusal> {
    if draft.get::<StaleData>(()).is_some() {
        return Err(Refusal::ShopClosed);
    }
    let is_restored =
        draft.get::<Restored>(()).is_some() || draft.get::<RestorePoint>(()).is_some();
    field::require(is_restored, "/lost", "never_restored")
}

/// Refuses to re-enter an order from a sale that was canceled or has not opened yet. If the sale has a
/// draw, the list of entrants is not final before the opening, so the draw's report could not account
/// for the order.
fn require_could_sell(draft: &Draft<'_>, sale: &Sale) -> Result<(), Refusal> {
    sale.require_not_called_off()?;
    if draft.now() < sale.opens_at {
        return Err(Refusal::SaleNotOpen { opens_at: sale.opens_at });
    }
    Ok(())
}

fn supply_of(line: &ResolvedLine) -> Supply {
    Supply::new(line.pool, line.quantity, &line.product, line.sale.as_deref())
}
