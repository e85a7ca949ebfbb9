//! The stored state of bulk mailings: each mailing's progress and recipients, and the total number of
//! mails queued.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::kernel::id::{MessageId, OrderId, SaleId, UserId, WaitlistEntryId};
use crate::kernel::key::Key;
use crate::kernel::row::{IndexKind, IndexRows, Row, TableId, indexes};
use crate::kernel::value::{Millis, Revision, Stamp};
use crate::kernel::version::Versioned;
use crate::shop::row::ShippingRule;
use crate::stock::row::PoolId;

const HOUR_MS: i64 = 60 * 60 * 1_000;

/// Who gets a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Audience {
    /// Customers who have a unit reserved or have bought one. Below feature level 4, this is determined
    /// from the status of the whole order.
    Buyers,
    /// Customers on the waitlist.
    Line,
    /// Both the buyers and the customers on the waitlist.
    All,
    /// Customers whose units were canceled because the sale was called off. From feature level 4 on.
    CalledOff,
}

/// What a mailing says. The text of an automatic notice is composed from the current data when each mail
/// is sent.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Content {
    /// A message that staff wrote to customers.
    Message {
        /// Who receives the message.
        to: Audience,
        /// The subject, a single line.
        subject: String,
        /// Plain text.
        text: String,
    },
    /// Staff canceled the sale, for this reason.
    CalledOff(String),
    /// The terms have changed for customers on the waitlist.
    Terms,
    /// The shipping rules have changed. Holds the old rules, or `None` if they changed more than once,
    /// so that different customers may have seen different rules.
    Shipping(Option<Vec<ShippingRule>>),
    /// The first day of shipping has changed.
    ShipsFrom,
    /// The product was taken off sale, or is on offer again.
    Offer,
    /// The recipient has entered a draw.
    Entered,
    /// Tells a customer who is still on the waitlist that all units have been sold and paid for.
    SoldOut,
    /// The sale closed, which ended the recipient's waitlist entry.
    Closed,
    /// A message that staff stopped before all its mails were sent. This variant and `RefundRetry` exist
    /// from feature level 4 on.
    Stopped {
        /// The intended recipients of the stopped message.
        to: Audience,
        /// The subject.
        subject: String,
        /// The text.
        text: String,
    },
    /// A background job that retries the failed refunds of a sale's orders. It sends no mail.
    RefundRetry,
    /// These details of the offer have changed. From feature level 4 on, this notice is used instead of
    /// `Terms`.
    Changed(BTreeSet<Detail>),
    /// A background job that applies a product's new, later cancellation deadline (`cancel_until`) to
    /// existing orders. It sends no mail.
    CancelUntil,
    /// A draw is delayed, because its sale was paused when the opening time came.
    Delayed,
    /// Shipping to some country became more expensive or unavailable. This notice goes to buyers who
    /// have not given their country yet.
    Fees,
    /// The recipient entered a draw and did not win. This variant and those declared after it exist
    /// from feature level 6 on.
    NotDrawn {
        /// Whether the draw's units have been allocated to the winners. If so, `Mailing::since` records
        /// when that happened.
        is_served: bool,
    },
    /// Confirms that the recipient has joined a waitlist, and will get a reservation (a non-binding
    /// order) when their turn comes.
    Joined,
    /// The announced details of a sale have changed before its opening, and the recipient has booked a
    /// reminder of it.
    Plan {
        /// What has changed.
        details: BTreeSet<Detail>,
        /// The indexes of the log entries that started the previous notices about changes to this sale,
        /// oldest first. Only the feature levels before 8 keep this list, to limit those notices.
        earlier: Vec<Revision>,
    },
    /// A sale's pick-up instructions have changed. From feature level 8 on.
    PickUp,
}

/// A detail of an offer whose change buyers are notified of. Notices list the details in the order of
/// these variants.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Detail {
    /// When the sale opens.
    Opening,
    /// The options of the product variant, such as its size or colour.
    Item,
    /// The price of one unit.
    Price,
    /// The number of units in a draw, until its list of entrants is frozen.
    Units,
    /// The limit per customer.
    Limit,
    /// The time to pay.
    PayWithin,
    /// When the sale closes.
    Closing,
    /// Whether the product is shipped in a parcel.
    Parcel,
    /// Whether the product can be returned.
    Returnable,
    /// Until when a paid order can be canceled.
    CancelUntil,
    /// The first day of shipping.
    ShipsFrom,
    /// Where the product can be shipped to, and the shipping fees.
    Shipping,
    /// Whether the product or sale is currently offered to buyers.
    Offer,
    /// Whether tax is added to the price.
    Tax,
}

impl Content {
    /// Returns the name in the API. It is also hashed into the ids of notices.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Message { .. } | Self::Stopped { .. } => "message",
            Self::RefundRetry => "refund_retry",
            Self::CalledOff(_) => "called_off",
            Self::Terms | Self::Changed(_) => "terms",
            Self::CancelUntil => "cancel_until",
            Self::Delayed => "delayed",
            Self::Fees => "fees",
            Self::Shipping(_) => "shipping",
            Self::ShipsFrom => "ships_from",
            Self::Offer => "offer",
            Self::Entered => "entered",
            Self::SoldOut => "sold_out",
            Self::Closed => "closed",
            Self::NotDrawn { .. } => "not_drawn",
            Self::Joined => "joined",
            Self::Plan { .. } => "plan",
            Self::PickUp => "pick_up",
        }
    }

    /// Returns the id of the mailing that sends this kind of notice about a sale or a product. The id
    /// is always the same, so a newer notice overwrites the row of the previous one.
    pub fn notice_id(&self, target: PoolId) -> MessageId {
        let hash = Sha256::new().chain_update(Key::of(&target).as_slice());
        let hash: [u8; 32] = hash.chain_update(self.as_str()).finalize().into();
        MessageId::new(u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
    }

    /// Returns the id of the notice that tells buyers with a reminder of this sale that its details have
    /// changed.
    pub(crate) fn plan_id(sale: SaleId) -> MessageId {
        Self::Plan { details: BTreeSet::new(), earlier: Vec::new() }.notice_id(PoolId::Sale(sale))
    }

    /// Returns whether a mailing with this content also processes the orders and waitlist entries that
    /// were created after the mailing started.
    pub(super) const fn is_open_ended(&self) -> bool {
        matches!(self, Self::Entered | Self::Joined | Self::NotDrawn { .. })
    }

    /// Returns whether a mailing with this content runs the given stage.
    fn has(&self, stage: Stage) -> bool {
        let (orders, buyers, line) = match self {
            Self::Message { to, .. } => {
                (false, *to != Audience::Line, matches!(to, Audience::Line | Audience::All))
            }
            Self::CalledOff(_) | Self::ShipsFrom => (true, true, true),
            Self::RefundRetry | Self::CancelUntil => (true, false, false),
            Self::PickUp => (true, true, false),
            Self::Changed(details) => (false, details.contains(&Detail::Item), true),
            Self::Fees => (false, true, true),
            Self::NotDrawn { .. } => (true, false, true),
            Self::Stopped { .. } => (false, false, false),
            Self::Terms
            | Self::Shipping(_)
            | Self::Offer
            | Self::Entered
            | Self::SoldOut
            | Self::Delayed
            | Self::Joined
            | Self::Plan { .. }
            | Self::Closed => (false, false, true),
        };
        match stage {
            Stage::Orders => orders,
            Stage::Buyers => buyers,
            Stage::Line => line,
            Stage::Forget | Stage::Done => true,
        }
    }

    /// Returns the stage that a mailing with this content runs after `last`, or its first stage if
    /// `last` is `None`. Returns `Done` if none is left.
    pub(super) fn stage_after(&self, last: Option<Stage>) -> Stage {
        let all = [Stage::Orders, Stage::Buyers, Stage::Line, Stage::Forget];
        all.into_iter().find(|it| Some(*it) > last && self.has(*it)).unwrap_or(Stage::Done)
    }
}

/// What a mailing does next.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Stage {
    /// The mailing updates orders, or waits for the winners of a draw. It queues no mails in this stage,
    /// so it does not wait for the mail server.
    Orders,
    /// The mailing queues the mails to buyers.
    Buyers,
    /// The mailing queues mails to the customers on the waitlist, or to those who have booked a reminder
    /// of the sale.
    Line,
    /// The mailing deletes the [`Recipient`] rows that record who already got its mail.
    Forget,
    /// The mailing is finished.
    Done,
}

/// A mailing's position in a list of orders or waitlist entries: the log index at which an item was
/// created, and its id.
pub type Position = (Revision, u128);

/// A bulk mailing: a background job that goes through the orders and waitlist entries of a sale or
/// product.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Mailing {
    /// `msg_...`
    pub id: MessageId,
    /// The sale or product that the mailing is about.
    pub target: PoolId,
    /// What the mails say.
    pub content: Content,
    /// The products and sales whose orders and waitlist entries the mailing processes.
    pub pools: Vec<PoolId>,
    /// The log entry that started the mailing. Orders and waitlist entries created after it are not
    /// included.
    pub since: Stamp,
    /// The mailing's current stage. This field, `pool` and `next` together record where the mailing
    /// resumes.
    pub stage: Stage,
    /// The position in `pools` of the product or sale that the mailing is currently processing.
    pub pool: u32,
    /// The next order or waitlist entry that the mailing will process for its current product or sale.
    pub next: Position,
    /// The number of mails that the mailing has put into the outbox.
    pub queued: u64,
}

impl Mailing {
    pub(super) const START: Position = (Revision::new(0), 0);

    pub(super) fn new(target: PoolId, content: Content, pools: Vec<PoolId>, since: Stamp) -> Self {
        let id = content.notice_id(target);
        let stage = content.stage_after(None);
        Self { id, target, content, pools, since, stage, pool: 0, next: Self::START, queued: 0 }
    }

    /// Returns whether the mailing is still updating orders or queuing mails.
    pub fn is_sending(&self) -> bool {
        self.stage < Stage::Forget
    }

    /// Returns whether this automatic mailing supersedes `mail`, which an earlier one queued.
    pub fn has_replaced(&self, mail: &MailingMail) -> bool {
        // Only for these kinds of notice does a new mailing replace the unsent mails of the previous
        // one. The other kinds go to different recipients each time.
        matches!(
            self.content,
            Content::Terms
                | Content::Changed(_)
                | Content::Shipping(None)
                | Content::Fees
                | Content::ShipsFrom
                | Content::Offer
                | Content::PickUp
                | Content::Plan { .. }
        ) && mail.about != (About::Reminder { is_last: true })
            && !(matches!(self.content, Content::Changed(_))
                && matches!(mail.about, About::Order(_)))
            && self.since.revision != mail.since
            && self.pools.contains(&mail.pool)
    }
}

/// One mail of a mailing, in the outbox.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MailingMail {
    /// The id of the mailing (bulk mail) that this mail belongs to.
    pub mailing: MessageId,
    /// The log entry that started the mailing.
    pub since: Revision,
    /// The product or sale among whose orders, waitlist entries or reminders the recipient was found.
    pub pool: PoolId,
    /// The recipient's order, waitlist entry or reminder that the mail is about.
    pub about: About,
}

/// The order, waitlist entry or reminder that a mail is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum About {
    /// An order.
    Order(OrderId),
    /// A waitlist entry.
    Entry(WaitlistEntryId),
    /// The recipient's reminder of the sale. From feature level 6 on.
    Reminder {
        /// Whether the recipient gets no further notices about changes to this sale.
        is_last: bool,
    },
}

/// Records that a mailing has queued its mail to a user, so that they do not get a second one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Recipient {
    /// The mailing.
    pub mailing: MessageId,
    /// The user who gets the mail.
    pub user: UserId,
    /// The log entry that started the mailing.
    pub since: Revision,
}

/// The one row that counts the mails of all mailings and reminders, for `mail.notices_per_day`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct MailingQuota {
    /// The number of mails queued in each hour, by the hour's number since 1970.
    pub queued: BTreeMap<i64, u32>,
}

impl MailingQuota {
    /// Counts the mails that were queued in this hour and in the 24 hours before it.
    pub fn used(&self, now: Millis) -> u32 {
        self.queued.range(first_hour(now)..).map(|(_, count)| *count).fold(0, u32::saturating_add)
    }

    pub(super) fn add(&mut self, now: Millis, mails: u32) {
        self.queued = self.queued.split_off(&first_hour(now));
        let count = self.queued.entry(now.get().div_euclid(HOUR_MS)).or_default();
        *count = count.saturating_add(mails);
    }
}

const fn first_hour(now: Millis) -> i64 {
    now.get().div_euclid(HOUR_MS).saturating_sub(24)
}

indexes! {
    /// Mailings that are not done.
    MailingsUnderWay(1120, "mailings_under_way", IndexKind::Stored): MessageId;
    /// Mailings with a text written by staff, sorted by the log entry that started them.
    MessagesByTicket(1129, "messages_by_ticket", IndexKind::Stored): (Revision, MessageId);
}

impl Versioned for Mailing {}
impl Versioned for Recipient {}
impl Versioned for MailingQuota {}

impl Row for Mailing {
    const TABLE: TableId = TableId(110);
    const NAME: &'static str = "mailings";
    type Key = MessageId;

    fn key(&self) -> MessageId {
        self.id
    }

    fn index(&self, rows: &mut IndexRows) {
        if self.stage != Stage::Done {
            rows.add::<MailingsUnderWay>(self.id);
        }
        if matches!(self.content, Content::Message { .. } | Content::Stopped { .. }) {
            rows.add::<MessagesByTicket>((self.since.revision, self.id));
        }
    }
}

impl Row for Recipient {
    const TABLE: TableId = TableId(111);
    const NAME: &'static str = "recipients";
    type Key = (MessageId, UserId);

    fn key(&self) -> (MessageId, UserId) {
        (self.mailing, self.user)
    }
}

impl Row for MailingQuota {
    const TABLE: TableId = TableId(112);
    const NAME: &'static str = "mailing_quota";
    type Key = ();

    fn key(&self) {}
}
