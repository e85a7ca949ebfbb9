//! Decides which buyers get a reminder mail about a sale. The web pages and the leader, which queues the
//! mails, both use this result, so a buyer is never promised a mail that would not be sent.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::row::{LEAD_MS, RemindersByCustomer, SaleReminder};
use crate::kernel::id::{SaleId, SessionId, UserId, WaitlistEntryId};
use crate::kernel::row::REVISIONS;
use crate::kernel::value::{Millis, WAITLIST_ENTRIES_MAX};
use crate::sale::row::Sale;
use crate::session::row::Session;
use crate::stock::row::PoolId;
use crate::user::row::User;
use crate::view::{RowSource, View as _};
use crate::waitlist::row::{WaitlistByCustomer, WaitlistEntry};

/// The most reminder mails that one buyer gets about one sale, however often it is postponed.
const MAILS_MAX: usize = 3;
/// The most reminders of one buyer that are read at once. A buyer has at most one for each scheduled sale.
const PER_BUYER_MAX: usize = 500;

/// Whether a reminder is mailed for the sale's current opening time, and if not, why.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum MailStatus {
    /// The reminder will be mailed.
    Scheduled,
    /// The reminder's mail has been queued or sent.
    Sent,
    /// The reminder is not mailed, because it was booked in the last hour before the sale opens.
    TooLate,
    /// The buyer has had three mails about this sale.
    LimitReached,
    /// The buyer has no active account with an e-mail address.
    NoMailbox,
    /// The buyer has entered the draw, and needs no reminder.
    Entered,
}

/// A reminder as its buyer sees it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Booking {
    /// The sale. For a sale with variants, this is the parent sale.
    pub sale: SaleId,
    /// The child sale of the product variant that the buyer chose.
    pub variant: Option<SaleId>,
    /// When the buyer asked for the reminder.
    pub booked_at: Millis,
    /// When the sale opens.
    pub opens_at: Millis,
    /// Whether the reminder's mail is scheduled, was sent, or will not be sent.
    pub status: MailStatus,
    /// When the buyer's session ends, unless it is renewed.
    pub session_ends_at: Option<Millis>,
}

impl SaleReminder {
    /// Returns all reminders of a buyer, including canceled ones.
    pub fn of_buyer(view: &dyn RowSource, customer: UserId) -> impl Iterator<Item = Arc<Self>> {
        let first = (customer, SaleId::new(0));
        let last = (customer, SaleId::new(u128::MAX));
        let keys = view.scan::<RemindersByCustomer>(first, last, PER_BUYER_MAX);
        keys.into_iter().filter_map(|(customer, sale)| view.get((sale, customer)))
    }
}

impl Booking {
    /// Builds the view of a reminder, with its mail status. If `session` is given and exists, the
    /// view also says when that session ends. Returns `None` if the reminder was canceled or its
    /// sale no longer exists.
    pub fn of(
        view: &dyn RowSource,
        reminder: &SaleReminder,
        session: Option<SessionId>,
    ) -> Option<Self> {
        let booked = reminder.booked?;
        let sale = view.get::<Sale>(reminder.sale)?;
        let is_reachable = |user: &User| user.is_active() && user.account.is_some();
        let status = if has_entered(view, &sale, reminder.customer) {
            MailStatus::Entered
        } else if reminder.mailed_for.contains(&sale.opens_at) {
            MailStatus::Sent
        } else if !view.get::<User>(reminder.customer).is_some_and(|user| is_reachable(&user)) {
            MailStatus::NoMailbox
        } else if reminder.mailed_for.len() >= MAILS_MAX {
            MailStatus::LimitReached
        } else if booked.now.plus(LEAD_MS) > sale.opens_at {
            MailStatus::TooLate
        } else {
            MailStatus::Scheduled
        };
        let session = session.and_then(|id| view.get::<Session>(id));
        Some(Self {
            sale: sale.id,
            variant: reminder.variant,
            booked_at: booked.now,
            opens_at: sale.opens_at,
            status,
            session_ends_at: session.map(|it| it.ends_at()),
        })
    }
}

/// Returns whether the sale is a draw in which the customer has an entry that is still waiting, for
/// any variant.
pub(super) fn has_entered(view: &dyn RowSource, sale: &Sale, customer: UserId) -> bool {
    if sale.extra.admission.draw.is_none() {
        return false;
    }
    let first = (customer, false, REVISIONS.0, WaitlistEntryId::new(0));
    let last = (customer, false, REVISIONS.1, WaitlistEntryId::new(u128::MAX));
    let waiting = view.scan::<WaitlistByCustomer>(first, last, WAITLIST_ENTRIES_MAX);
    let mut entries = waiting.into_iter().filter_map(|(.., id)| view.get::<WaitlistEntry>(id));
    entries.any(|entry| sale.sales_with_stock().any(|id| entry.pool == PoolId::Sale(id)))
}
