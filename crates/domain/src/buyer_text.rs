//! The commands that carry [free text about a buyer](BuyerText).
//!
//! The node seals the text that this module finds in a command, and [`decide`](crate::decide()) refuses it
//! in any other form.

use crate::command::{Action, PaymentSettle, Settlement};
use crate::kernel::id::{OrderId, UserId, WaitlistEntryId};
use crate::kernel::text::BuyerText;
use crate::order::row::Order;
use crate::view::{RowSource, View as _};
use crate::waitlist::row::WaitlistEntry;

/// The order or waitlist entry that a text belongs to.
#[derive(Clone, Copy, Debug)]
pub enum Subject {
    /// An order.
    Order(OrderId),
    /// A waitlist entry.
    Entry(WaitlistEntryId),
}

impl Subject {
    /// Returns whose it is, if it exists.
    pub fn buyer(self, rows: &dyn RowSource) -> Option<UserId> {
        match self {
            Self::Order(id) => Some(rows.get::<Order>(id)?.customer),
            Self::Entry(id) => Some(rows.get::<WaitlistEntry>(id)?.customer),
        }
    }
}

/// Finds the text of an action, by shared or by mutable reference.
macro_rules! text_of {
    ($action:expr, $($borrow:tt)+) => {
        match $action {
            Action::PaymentSettle(PaymentSettle {
                order,
                settlement: Settlement::PaidOutside { reference: Some(text) },
            }) => Some((Subject::Order(*order), text)),
            Action::TransferRecord(it) => Some(Subject::Order(it.order)).zip(($($borrow)+ it.reference).into()),
            Action::TransferAdd(it) => Some(Subject::Order(it.order)).zip(($($borrow)+ it.reference).into()),
            Action::StatementRecord(it) => Some(Subject::Order(it.order)).zip(($($borrow)+ it.reference).into()),
            Action::StaffNoteSet(it) => Some(Subject::Order(it.id)).zip(($($borrow)+ it.note).into()),
            Action::OrderRefund(it) => Some(Subject::Order(it.id)).zip(($($borrow)+ it.reason).into()),
            Action::WithdrawalDecide(it) => Some(Subject::Order(it.id)).zip(($($borrow)+ it.reason).into()),
            Action::ReturnReject(it) => Some((Subject::Order(it.id), $($borrow)+ it.reason)),
            Action::CancellationReject(it) => Some((Subject::Order(it.id), $($borrow)+ it.reason)),
            Action::WaitlistRemove(it) => Some((Subject::Entry(it.id), $($borrow)+ it.reason)),
            _ => None,
        }
    };
}

impl Action {
    /// Returns the command's text about a buyer, if it has one, and what that is written on.
    pub fn buyer_text(&self) -> Option<(Subject, &BuyerText)> {
        text_of!(self, &)
    }

    /// Does the same as [`Self::buyer_text`], so that the text can be replaced.
    pub fn buyer_text_mut(&mut self) -> Option<(Subject, &mut BuyerText)> {
        text_of!(self, &mut)
    }
}
