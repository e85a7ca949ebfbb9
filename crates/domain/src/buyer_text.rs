//! Finds the [free text about a buyer](BuyerText) in the commands that carry one.
//!
//! The node encrypts that text before it proposes the command, and [`decide`](crate::decide()) refuses
//! it unencrypted.

use crate::command::{Action, PaymentSettle, Settlement};
use crate::kernel::feature::Feature;
use crate::kernel::id::{OrderId, UserId, WaitlistEntryId};
use crate::kernel::text::BuyerText;
use crate::kernel::value::{NOTE_CHARS_MAX, TRACKING_CHARS_MAX, is_text};
use crate::order::row::Order;
use crate::view::{RowSource, View as _};
use crate::waitlist::row::WaitlistEntry;

/// The order or waitlist entry that a free text about a buyer belongs to.
#[derive(Clone, Copy, Debug)]
pub enum Subject {
    /// An order.
    Order(OrderId),
    /// A waitlist entry.
    Entry(WaitlistEntryId),
}

impl Subject {
    /// Returns the customer of the order or waitlist entry, or `None` if it does not exist.
    pub fn buyer(self, rows: &dyn RowSource) -> Option<UserId> {
        match self {
            Self::Order(id) => Some(rows.get::<Order>(id)?.customer),
            Self::Entry(id) => Some(rows.get::<WaitlistEntry>(id)?.customer),
        }
    }
}

/// Finds an action's free text about a buyer, and borrows it either shared or mutably.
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
            Action::OrderShip(it) => Some(Subject::Order(it.id)).zip(($($borrow)+ it.tracking_no).into()),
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
    /// Returns the feature from which on the command's free text is encrypted.
    pub(crate) const fn text_feature(&self) -> Feature {
        if matches!(self, Self::OrderShip(_)) {
            Feature::SealedTracking
        } else {
            Feature::SealedTexts
        }
    }

    /// Returns whether `text` is valid as the command's free text.
    pub fn is_valid_text(&self, text: &str) -> bool {
        let is_tracking = matches!(self, Self::OrderShip(_));
        is_text(text, if is_tracking { TRACKING_CHARS_MAX } else { NOTE_CHARS_MAX }, false)
    }

    /// Returns the command's free text if it must still be encrypted. A tracking number that the order
    /// already has unencrypted need not be, because it would then look like a new one.
    pub fn text_to_seal(&self, rows: &dyn RowSource) -> Option<&str> {
        let (_, text) = self.buyer_text().filter(|_| rows.level().has(self.text_feature()))?;
        let is_stored = matches!(self, Self::OrderShip(ship)
            if rows.get::<Order>(ship.id).is_some_and(|it| it.tracking_no.as_ref() == Some(text)));
        text.readable().filter(|_| !is_stored)
    }

    /// Returns the command's free text about a buyer, if it has one, and the order or waitlist entry
    /// that the text belongs to.
    pub fn buyer_text(&self) -> Option<(Subject, &BuyerText)> {
        text_of!(self, &)
    }

    /// Returns a mutable reference to the command's free text about a buyer, so that it can be replaced.
    /// Otherwise like [`Self::buyer_text`].
    pub fn buyer_text_mut(&mut self) -> Option<(Subject, &mut BuyerText)> {
        text_of!(self, &mut)
    }
}
