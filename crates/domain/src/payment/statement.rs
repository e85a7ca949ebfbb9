//! Records the lines of bank statements as bank transfers, each line at most once.
//!
//! Statements overlap, and staff also enter transfers by hand, so two checks prevent money from being
//! recorded twice. First, the hash of each recorded line is stored in a [`StatementLine`]. Second, staff
//! must confirm a line with a new hash if a similar line was recorded, or if its order already has a
//! transfer of the same amount. An ended order and its replacement count as one order here.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::command::TransferAdd;
use super::statement_line::StatementLine;
use super::transfer_checks::purchase;
use crate::draft::Draft;
use crate::field;
use crate::kernel::actor::{Actor, Permission};
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::identity::Digest;
use crate::kernel::text::BuyerText;
use crate::kernel::value::{Millis, Money};
use crate::kernel::version::{Level, Versioned};
use crate::order::command::SupplyExtra;
use crate::order::lifecycle::{done, load};
use crate::order::row::{Order, Status};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::rule::{Rule, Touch};
use crate::view::{RowSource, View as _};

/// `POST /v1/admin/imports/statements`: records one line of a bank statement as a bank transfer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StatementRecord {
    /// See [`StatementLine::digest`].
    pub line: Digest,
    /// A hash of the statement line's date, its amount, and the order that it names (or its payer, if it
    /// names no order). The hash stays the same if the bank formats the rest of the line differently.
    pub gist: Option<Digest>,
    /// The order that the money is for.
    pub order: OrderId,
    /// The amount that arrived.
    pub money: Money,
    /// When the money arrived.
    pub received_at: Millis,
    /// The payer's name and the text of the bank statement line.
    pub reference: Option<BuyerText>,
    /// How the money is applied to the order.
    pub purpose: Purpose,
    /// Whether staff have confirmed that this is a separate bank transfer, although a similar one is
    /// already recorded.
    pub is_repeat: bool,
}

impl Versioned for StatementRecord {}

/// How the money of a bank statement's line is applied to its order. The line is refused if the order's
/// state no longer allows that.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Purpose {
    /// The money is exactly the amount still due on an unpaid order. This is the only purpose that needs
    /// no decision by staff.
    PayExactly,
    /// The money counts towards an unpaid order, even if it is too little or too much.
    Pay,
    /// The money pays for a new order, which replaces one that has ended.
    Reinstate {
        /// A fresh id for the new order.
        id: OrderId,
        /// See [`SupplyExtra::from_other_sale`].
        from_other_sale: bool,
    },
    /// The money must be refunded, because the order is already paid or has ended.
    PayBack,
}

/// Why a bank statement's line cannot be applied to an order in the requested way.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Obstacle {
    /// The order is in another currency.
    OtherCurrency,
    /// A bank transfer of this amount is already recorded for the order, or for an order that it
    /// replaces or is replaced by.
    SameAmount,
    /// A statement line with the same date, amount, and order or payer was already recorded. That line
    /// was credited to another order, or its transfer has since been reversed.
    SimilarLine,
    /// The order was paid already.
    Paid,
    /// The order has expired, failed or was canceled.
    Ended,
    /// The order still awaits payment, so it cannot be reinstated, and the money cannot be marked for a
    /// refund.
    Unpaid,
    /// The order has no shipping address yet, so its total is not final.
    NoAddress,
    /// The line's amount differs from the amount that is still due on the order.
    AmountDiffers,
}

impl Obstacle {
    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl StatementRecord {
    /// Returns the reason why this bank statement line cannot be recorded for `order`, if there is one.
    /// Used both to check a statement file and to decide the command.
    pub fn obstacle(&self, rows: &dyn RowSource, order: &Order) -> Option<Obstacle> {
        if self.money.currency != order.currency {
            return Some(Obstacle::OtherCurrency);
        }
        if !self.is_repeat && has_transfer_of(rows, order, self.money.amount) {
            return Some(Obstacle::SameAmount);
        }
        let is_similar = self.gist.is_some_and(|gist| rows.get::<StatementLine>(gist).is_some());
        if !self.is_repeat && is_similar {
            return Some(Obstacle::SimilarLine);
        }
        let underpaid = order.payment.underpaid();
        let is_unpaid = order.status == Status::PaymentPending || underpaid > 0;
        let has_ended =
            matches!(order.status, Status::Expired | Status::PaymentFailed | Status::Canceled);
        match self.purpose {
            Purpose::Reinstate { .. } | Purpose::PayBack if is_unpaid => Some(Obstacle::Unpaid),
            Purpose::Reinstate { .. } if !has_ended => Some(Obstacle::Paid),
            Purpose::Pay | Purpose::PayExactly if has_ended => Some(Obstacle::Ended),
            Purpose::Pay | Purpose::PayExactly if !is_unpaid => Some(Obstacle::Paid),
            Purpose::PayExactly if order.lacks_address() => Some(Obstacle::NoAddress),
            Purpose::PayExactly if order.amount_missing().max(underpaid) != self.money.amount => {
                Some(Obstacle::AmountDiffers)
            }
            Purpose::PayExactly | Purpose::Pay | Purpose::Reinstate { .. } | Purpose::PayBack => {
                None
            }
        }
    }

    fn transfer(&self) -> TransferAdd {
        let (reinstate_as, from_other_sale) = match self.purpose {
            Purpose::Reinstate { id, from_other_sale } => (Some(id), from_other_sale),
            Purpose::PayExactly | Purpose::Pay | Purpose::PayBack => (None, false),
        };
        TransferAdd {
            order: self.order,
            amount: self.money.amount,
            received_at: Some(self.received_at),
            reference: self.reference.clone(),
            reinstate_as,
            extra: SupplyExtra { from_other_sale },
        }
    }
}

impl Rule for StatementRecord {
    const SINCE: Level = Feature::Statements.level();

    fn needs(&self) -> Needs {
        Needs::Staff(Permission::OrdersAct)
    }

    fn touches(&self) -> Vec<Touch> {
        self.transfer().touches()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let is_new = draft.get::<StatementLine>(self.line).is_none();
        field::require(is_new, "/line", "already_recorded")?;
        let order = load(draft, self.order)?;
        // If a new order has reinstated this one, the money belongs to the new order.
        if let Some(order) = order.successor() {
            return Err(Refusal::AlreadyReinstated { order });
        }
        if let Some(obstacle) = self.obstacle(&draft.after(), &order) {
            return Err(field::invalid("/line", obstacle.as_str()));
        }
        // Do not require a unique bank reference, because a buyer may use the same one twice. Only the
        // hash of the statement line must be unique.
        let order = self.transfer().record(draft, actor, None)?;
        draft.put(StatementLine { digest: self.line, order: order.id });
        if let Some(digest) = self.gist {
            draft.put(StatementLine { digest, order: order.id });
        }
        Ok(done(order))
    }
}

/// Returns the order that has taken the place of this one, through any number of reinstatements, or else
/// the order itself. Returns `None` if that order is archived.
pub fn latest_order(rows: &dyn RowSource, id: OrderId) -> Option<Arc<Order>> {
    let mut order = rows.get::<Order>(id)?;
    while let Some(next) = order.successor() {
        order = rows.get::<Order>(next)?;
    }
    Some(order)
}

/// Checks whether staff have recorded a payment of this amount for the order, or for an order that it
/// replaces or is replaced by. Besides bank transfers, this looks at captures without a provider,
/// because marking an order as paid stores the money that way.
fn has_transfer_of(rows: &dyn RowSource, order: &Order, amount: i64) -> bool {
    purchase(rows, order).iter().any(|order| {
        let payment = &order.payment;
        let mut transfers = payment.extra.balance.iter().flat_map(|it| it.unreversed());
        let mut captures = (0_u32..).zip(&payment.captures);
        transfers.any(|transfer| transfer.amount == amount)
            || captures.any(|(position, capture)| {
                capture.provider.is_none()
                    && capture.amount == amount
                    && !payment.is_from_balance(position)
            })
    })
}
