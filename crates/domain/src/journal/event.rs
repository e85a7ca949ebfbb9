//! Events: the facts that the shop publishes. They are stored in the journal row of the log entry that
//! caused them, and numbered without gaps.

use serde::{Deserialize, Serialize};

use crate::kernel::id::{
    EventId, OrderId, PaymentId, ProductId, RefundId, SaleId, SessionId, UserId, WaitlistEntryId,
    derived_from,
};
use crate::kernel::text::BuyerText;
use crate::kernel::value::{Currency, Millis, Revision};
use crate::order::row::{Line, Source, Status};
use crate::order::statement::WithdrawalEffect;
use crate::sale::row::Phase;
use crate::stock::row::{Balances, PoolId};
use crate::waitlist::row::{EntryEnd, EntryStatus};

/// A position in the event feed: that of one event, or the one just after a log entry's events.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct EventPosition {
    /// The index of the log entry that caused the event.
    pub revision: Revision,
    /// The event's position among those of the same log entry, from 0.
    pub offset: u32,
}

impl EventPosition {
    /// Returns the position after all events of a log entry.
    pub const fn end_of(revision: Revision) -> Self {
        Self { revision, offset: u32::MAX }
    }

    /// Extracts the revision and offset that are encoded in an event's id. Returns `None` if the id
    /// is not a `UUIDv7`.
    pub fn of_id(id: EventId) -> Option<Self> {
        let (revision, offset) = derived_from(id.get())?;
        Some(Self { revision, offset: offset.into() })
    }
}

/// The name of every event.
pub const EVENT_NAMES: &[&str] = &[
    "order.created",
    "order.paid",
    "order.shipping",
    "order.delivered",
    "order.return_requested",
    "order.payment_failed",
    "order.expired",
    "order.confirmed",
    "order.canceled",
    "order.returned",
    "order.extended",
    "order.address_changed",
    "order.tracking_changed",
    "order.return_rejected",
    "order.return_withdrawn",
    "order.units_refunded",
    "order.reinstated",
    "order.exchanged",
    "order.ships_from_changed",
    "order.withdrawn",
    "order.withdrawal_decided",
    "order.label_outdated",
    "order.total_changed",
    "order.delivery_reported",
    "order.cancellation_requested",
    "order.cancellation_rejected",
    "order.handed_over",
    "order.payment_pending",
    "payment.confirming",
    "payment.declined",
    "payment.paid",
    "payment.failed",
    "payment.canceled",
    "payment.refund_requested",
    "payment.refunded",
    "payment.duplicate_capture",
    "payment.refund_failed",
    "payment.disputed",
    "payment.dispute_closed",
    "payment.reviewed",
    "payment.received",
    "payment.transfer_reversed",
    "payment.refund_changed",
    "payment.carried_over",
    "stock.changed",
    "sale.created",
    "sale.updated",
    "sale.opened",
    "sale.paused",
    "sale.resumed",
    "sale.closed",
    "sale.sold_out",
    "sale.available_again",
    "sale.drawn",
    "sale.called_off",
    "product.created",
    "product.updated",
    "product.status_changed",
    "settings.changed",
    "shop.changed",
    "user.signed_up",
    "user.updated",
    "user.password_changed",
    "user.role_changed",
    "user.blocked",
    "user.unblocked",
    "user.erased",
    "session.opened",
    "session.closed",
    "session.reuse_detected",
    "waitlist.joined",
    "waitlist.promoted",
    "waitlist.left",
    "waitlist.closed",
    "waitlist.lowered",
];

/// An order line as events show it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EventLine {
    /// The product or sale whose stock the units come from.
    pub pool: PoolId,
    /// Units.
    pub quantity: u32,
    /// The price of one unit, in minor units.
    pub unit_price: i64,
}

impl EventLine {
    /// Builds the event's form of an order line, with the given quantity.
    pub(crate) const fn of(line: &Line, quantity: u32) -> Self {
        Self { pool: line.pool, quantity, unit_price: line.unit_price.amount }
    }
}

/// An event in the published feed. It contains no personal data, only ids, codes, amounts and
/// quantities.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Event {
    /// `order.created`
    OrderCreated {
        /// The order.
        order: OrderId,
        /// What was ordered.
        lines: Vec<EventLine>,
        /// The order's total, in minor currency units.
        total: i64,
        /// The currency of the total.
        currency: Currency,
        /// The payment deadline.
        pay_by: Millis,
        /// How the order was placed.
        source: Source,
    },
    /// `order.paid`, `.expired`, `.canceled`, `.shipping`, `.delivered`, `.confirmed`,
    /// `.return_requested`, `.returned`, `.payment_failed`
    OrderStatus {
        /// The order.
        order: OrderId,
        /// The order's previous status.
        from: Status,
        /// The order's new status.
        to: Status,
        /// When the order's next timer is due.
        due_at: Option<Millis>,
        /// The tracking number.
        tracking_no: Option<BuyerText>,
    },
    /// `order.extended`
    OrderExtended {
        /// The order.
        order: OrderId,
        /// The new payment deadline.
        pay_by: Millis,
    },
    /// `payment.paid`, `.canceled`, `.refund_requested`, `.refunded`, `.duplicate_capture` ...
    Payment {
        /// The payment.
        payment: PaymentId,
        /// What happened to it.
        what: PaymentEvent,
        /// The amount, in minor currency units.
        amount: i64,
        /// For a declined payment: the code that says why.
        code: Option<String>,
    },
    /// `stock.changed`: published once per log entry for each product or sale whose stock the entry
    /// touched.
    StockChanged {
        /// The product or sale whose stock changed.
        pool: PoolId,
        /// The number of units in each state, such as available or sold, after the log entry was
        /// applied.
        balances: Balances,
        /// The number of entries on the waitlist for this stock.
        waiting: u32,
    },
    /// `sale.created`, `.updated`, `.opened`, `.paused`, `.resumed`, `.closed`, `.sold_out`,
    /// `.available_again`
    Sale {
        /// The sale.
        sale: SaleId,
        /// What happened to it.
        what: SaleEvent,
        /// The sale's phase after this log entry.
        phase: Phase,
    },
    /// `product.created`, `.updated`, `.status_changed`
    Product {
        /// The product.
        product: ProductId,
        /// What happened to it.
        what: ProductEvent,
        /// Whether the product is discontinued after this log entry.
        discontinued: bool,
    },
    /// `settings.changed`
    SettingsChanged,
    /// `user.signed_up`, `.updated`, `.password_changed`, `.role_changed`, `.blocked`, `.unblocked`
    User {
        /// The user.
        user: UserId,
        /// What happened to the user.
        what: UserEvent,
    },
    /// `session.opened`, `.closed`, `.reuse_detected`
    Session {
        /// The session.
        session: SessionId,
        /// The user who owns the session.
        user: UserId,
        /// What happened to it.
        what: SessionEvent,
    },
    /// `waitlist.joined`, `.promoted`, `.left`, `.closed`
    Waitlist {
        /// The entry.
        entry: WaitlistEntryId,
        /// The product or sale that the waitlist entry waits for.
        pool: PoolId,
        /// The waitlist entry's status after this log entry.
        status: EntryStatus,
        /// The order that the waitlist entry became, if any.
        order: Option<OrderId>,
        /// Why the waitlist entry ended without an order.
        reason: Option<EntryEnd>,
    },
    /// `order.address_changed`, `.tracking_changed`, `.return_rejected`, `.return_withdrawn`,
    /// `.units_refunded`, `.reinstated`
    OrderChanged {
        /// The order.
        order: OrderId,
        /// The order's status after this log entry.
        status: Status,
        /// What happened to it.
        what: OrderEvent,
    },
    /// `shop.changed`
    ShopChanged,
    /// `waitlist.lowered`
    WaitlistLowered {
        /// The entry.
        entry: WaitlistEntryId,
        /// The product or sale that the waitlist entry waits for.
        pool: PoolId,
        /// The number of units that the waitlist entry now asks for.
        quantity: u32,
    },
    /// A payment event that concerns one particular refund. From feature level 5 on.
    Refund {
        /// The payment.
        payment: PaymentId,
        /// The refund.
        refund: RefundId,
        /// What happened to it.
        what: PaymentEvent,
        /// The whole amount of the refund, in minor units.
        amount: i64,
        /// Why the refund has failed, or is on hold.
        code: Option<String>,
    },
    /// `payment.carried_over`. From feature level 5 on.
    CarriedOver {
        /// The order that has ended.
        from: OrderId,
        /// The new order that replaces the ended order, and to which the money was moved.
        to: OrderId,
        /// The amount that was moved to the new order, in minor currency units.
        amount: i64,
    },
}

/// A change to an order, other than advancing to its next status.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum OrderEvent {
    /// The order's shipping address was set or replaced.
    AddressChanged,
    /// The order's tracking number or carrier was corrected.
    TrackingChanged {
        /// The tracking number.
        tracking_no: Option<BuyerText>,
        /// The carrier.
        carrier: Option<String>,
    },
    /// Staff rejected the buyer's request to return the order.
    ReturnRejected,
    /// The customer withdrew the return request.
    ReturnWithdrawn,
    /// These units were refunded, without canceling or returning the order.
    UnitsRefunded(Vec<EventLine>),
    /// The order was reinstated as the new order with this id.
    Reinstated(OrderId),
    /// Units of the order were exchanged. The first field lists the old units, and the second their
    /// replacements.
    Exchanged(EventLine, EventLine),
    /// The first shipping day of one of the order's products changed.
    ShipsFromChanged,
    /// The customer withdrew from the contract for these units.
    Withdrawn(Vec<EventLine>, WithdrawalEffect),
    /// Staff accepted a withdrawal, or rejected it.
    WithdrawalDecided(bool),
    /// The order's parcel changed after its address was exported for a shipping label, so that label may
    /// be wrong.
    LabelOutdated,
    /// The order's total changed. Holds the new total in minor units. From feature level 5 on.
    TotalChanged(i64),
    /// The order's arrival was reported, without changing its status. From feature level 5 on.
    DeliveryReported,
    /// The customer asked staff to cancel the order. From feature level 6 on.
    CancellationRequested,
    /// Staff rejected the customer's request to cancel the order. From feature level 6 on.
    CancellationRejected,
    /// The items that are not shipped were handed over, apart from the parcel. From feature level 8 on.
    HandedOver,
}

/// What happened to a user.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum UserEvent {
    /// The account is new.
    SignedUp,
    /// Changed by the user.
    Updated,
    /// The password was changed or reset.
    PasswordChanged,
    /// Staff changed the user's role.
    RoleChanged,
    /// Blocked by staff.
    Blocked,
    /// Unblocked by staff.
    Unblocked,
    /// All personal data was removed.
    Erased,
}

/// What happened to a session.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum SessionEvent {
    /// Somebody logged in.
    Opened,
    /// The session was closed before it expired.
    Closed,
    /// Closed because an old refresh token was reused.
    ReuseDetected,
}

/// What happened to a payment.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum PaymentEvent {
    /// A provider is being asked to take the money.
    Confirming,
    /// Declined; the buyer may try again.
    Declined,
    /// The order is paid. The amount excludes earlier partial payments, which had their own `Received`
    /// events.
    Paid,
    /// The payment was declined, and cannot be tried again.
    Failed,
    /// The payment was canceled, because the order ended before any money was taken.
    Canceled,
    /// A refund was requested.
    RefundRequested,
    /// A refund was completed.
    Refunded,
    /// The order was paid more than once, and the extra payment is to be refunded.
    DuplicateCapture,
    /// A refund failed; the code says why.
    RefundFailed,
    /// A dispute was opened.
    Disputed,
    /// A dispute was decided; the code is `won` or `lost`.
    DisputeClosed,
    /// Staff closed their review of a problem with the payment. The event's `code` names the problem.
    Reviewed,
    /// Money arrived that does not complete an order's payment: it came too late, or is a partial
    /// payment or an overpayment. From feature level 5 on.
    Received,
    /// Staff reversed a transfer. From feature level 5 on.
    TransferReversed,
    /// The amount of a refund changed. An amount of 0 means that the refund no longer exists. From
    /// feature level 5 on.
    RefundChanged,
}

/// What happened to a sale.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum SaleEvent {
    /// Created by staff.
    Created,
    /// Changed by staff.
    Updated,
    /// The sale reached its opening time, `opens_at`.
    Opened,
    /// Paused by staff.
    Paused,
    /// Resumed by staff.
    Resumed,
    /// Closed by staff or by time.
    Closed,
    /// The last available unit was taken.
    SoldOut,
    /// A sold-out sale has available units again.
    AvailableAgain,
    /// The sale's draw took place, which puts the entrants in a random order.
    Drawn,
    /// Staff canceled the sale.
    CalledOff,
}

/// What happened to a product.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ProductEvent {
    /// Created by staff.
    Created,
    /// Changed by staff.
    Updated,
    /// Discontinued, or offered again.
    StatusChanged,
}

impl Event {
    /// Returns the event's name in the API.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::OrderCreated { .. } => "order.created",
            Self::OrderStatus { to, .. } => match to {
                Status::PaymentPending => "order.payment_pending",
                Status::Paid => "order.paid",
                Status::Shipping => "order.shipping",
                Status::Delivered => "order.delivered",
                Status::ReturnRequested => "order.return_requested",
                Status::PaymentFailed => "order.payment_failed",
                Status::Expired => "order.expired",
                Status::Confirmed => "order.confirmed",
                Status::Canceled => "order.canceled",
                Status::Returned => "order.returned",
            },
            Self::OrderExtended { .. } => "order.extended",
            Self::OrderChanged { what, .. } => match what {
                OrderEvent::AddressChanged => "order.address_changed",
                OrderEvent::TrackingChanged { .. } => "order.tracking_changed",
                OrderEvent::ReturnRejected => "order.return_rejected",
                OrderEvent::ReturnWithdrawn => "order.return_withdrawn",
                OrderEvent::UnitsRefunded(_) => "order.units_refunded",
                OrderEvent::Reinstated(_) => "order.reinstated",
                OrderEvent::Exchanged(..) => "order.exchanged",
                OrderEvent::ShipsFromChanged => "order.ships_from_changed",
                OrderEvent::Withdrawn(..) => "order.withdrawn",
                OrderEvent::WithdrawalDecided(_) => "order.withdrawal_decided",
                OrderEvent::LabelOutdated => "order.label_outdated",
                OrderEvent::TotalChanged(_) => "order.total_changed",
                OrderEvent::DeliveryReported => "order.delivery_reported",
                OrderEvent::CancellationRequested => "order.cancellation_requested",
                OrderEvent::CancellationRejected => "order.cancellation_rejected",
                OrderEvent::HandedOver => "order.handed_over",
            },
            Self::CarriedOver { .. } => "payment.carried_over",
            Self::Payment { what, .. } | Self::Refund { what, .. } => match what {
                PaymentEvent::Confirming => "payment.confirming",
                PaymentEvent::Declined => "payment.declined",
                PaymentEvent::Paid => "payment.paid",
                PaymentEvent::Failed => "payment.failed",
                PaymentEvent::Canceled => "payment.canceled",
                PaymentEvent::RefundRequested => "payment.refund_requested",
                PaymentEvent::Refunded => "payment.refunded",
                PaymentEvent::DuplicateCapture => "payment.duplicate_capture",
                PaymentEvent::RefundFailed => "payment.refund_failed",
                PaymentEvent::Disputed => "payment.disputed",
                PaymentEvent::DisputeClosed => "payment.dispute_closed",
                PaymentEvent::Reviewed => "payment.reviewed",
                PaymentEvent::Received => "payment.received",
                PaymentEvent::TransferReversed => "payment.transfer_reversed",
                PaymentEvent::RefundChanged => "payment.refund_changed",
            },
            Self::StockChanged { .. } => "stock.changed",
            Self::Sale { what, .. } => match what {
                SaleEvent::Created => "sale.created",
                SaleEvent::Updated => "sale.updated",
                SaleEvent::Opened => "sale.opened",
                SaleEvent::Paused => "sale.paused",
                SaleEvent::Resumed => "sale.resumed",
                SaleEvent::Closed => "sale.closed",
                SaleEvent::SoldOut => "sale.sold_out",
                SaleEvent::AvailableAgain => "sale.available_again",
                SaleEvent::Drawn => "sale.drawn",
                SaleEvent::CalledOff => "sale.called_off",
            },
            Self::Product { what, .. } => match what {
                ProductEvent::Created => "product.created",
                ProductEvent::Updated => "product.updated",
                ProductEvent::StatusChanged => "product.status_changed",
            },
            Self::SettingsChanged => "settings.changed",
            Self::ShopChanged => "shop.changed",
            Self::WaitlistLowered { .. } => "waitlist.lowered",
            Self::User { what, .. } => match what {
                UserEvent::SignedUp => "user.signed_up",
                UserEvent::Updated => "user.updated",
                UserEvent::PasswordChanged => "user.password_changed",
                UserEvent::RoleChanged => "user.role_changed",
                UserEvent::Blocked => "user.blocked",
                UserEvent::Unblocked => "user.unblocked",
                UserEvent::Erased => "user.erased",
            },
            Self::Session { what, .. } => match what {
                SessionEvent::Opened => "session.opened",
                SessionEvent::Closed => "session.closed",
                SessionEvent::ReuseDetected => "session.reuse_detected",
            },
            Self::Waitlist { status, .. } => match status {
                EntryStatus::Waiting | EntryStatus::PassedOver => "waitlist.joined",
                EntryStatus::Promoted => "waitlist.promoted",
                EntryStatus::Left => "waitlist.left",
                EntryStatus::Closed => "waitlist.closed",
            },
        }
    }
}
