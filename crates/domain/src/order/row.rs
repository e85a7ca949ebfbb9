//! An order: units set aside for one customer until they are paid for or the order expires.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::number::OrderNumber;
use super::statement::{CancellationRequest, Withdrawal, WithdrawalPeriod};
use crate::kernel::date::Date;
use crate::kernel::extra::optional_fields;
use crate::kernel::id::{OrderId, PaymentId, ProductId, SaleId, UserId};
use crate::kernel::identity::Digest;
use crate::kernel::key::{Key, KeyPart};
use crate::kernel::row::{Index, IndexKind, IndexRows, LiveRows, Row, TableId, indexes, stamped};
use crate::kernel::text::BuyerText;
use crate::kernel::value::{
    CountryCode, Currency, Millis, Money, Revision, RowStamp, Sealed, Stamp,
};
use crate::payment::facts::RefundEntry;
use crate::payment::row::{Payment, PaymentStatus, Provider};
use crate::product::row::Options;
use crate::seeded::values as seeded;
use crate::stock::row::PoolId;

/// The status of an order.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Status {
    /// The order awaits payment, and its units are set aside until `pay_by`.
    PaymentPending,
    /// The order is paid, and waits to be shipped.
    Paid,
    /// The order is on its way to the buyer.
    Shipping,
    /// The order has arrived, and may be returned for a limited time.
    Delivered,
    /// The customer has requested a return.
    ReturnRequested,
    /// A final status: the payment was declined for good.
    PaymentFailed,
    /// A final status: the order was still unpaid at its deadline, `pay_by`.
    Expired,
    /// Terminal: the customer keeps the goods. The order is reopened only if staff accept the customer's
    /// withdrawal from the contract, or report its delivery afterwards.
    Confirmed,
    /// Terminal: canceled before delivery.
    Canceled,
    /// Terminal: the goods came back.
    Returned,
}

impl Status {
    /// Every status, in the order of the declaration.
    pub const ALL: [Self; 10] = [
        Self::PaymentPending,
        Self::Paid,
        Self::Shipping,
        Self::Delivered,
        Self::ReturnRequested,
        Self::PaymentFailed,
        Self::Expired,
        Self::Confirmed,
        Self::Canceled,
        Self::Returned,
    ];

    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns whether the order has ended. Only a `Confirmed` order can be reopened, which happens when
    /// staff accept the buyer's withdrawal from the purchase, or report the delivery afterwards.
    pub const fn is_terminal(self) -> bool {
        match self {
            Self::PaymentFailed
            | Self::Expired
            | Self::Confirmed
            | Self::Canceled
            | Self::Returned => true,
            Self::PaymentPending
            | Self::Paid
            | Self::Shipping
            | Self::Delivered
            | Self::ReturnRequested => false,
        }
    }

    /// Returns whether the units of an order in this status count as sold stock: it was paid, and
    /// neither canceled nor returned (invariant S4).
    pub const fn is_sold(self) -> bool {
        match self {
            Self::Paid
            | Self::Shipping
            | Self::Delivered
            | Self::Confirmed
            | Self::ReturnRequested => true,
            Self::PaymentPending
            | Self::PaymentFailed
            | Self::Expired
            | Self::Canceled
            | Self::Returned => false,
        }
    }
}

/// One line of an order: a quantity from one stock pool. Its name and price are copied when the order is
/// placed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Line {
    /// The stock that the units come from: a product's or a sale's.
    pub pool: PoolId,
    /// The product.
    pub product: ProductId,
    /// The product's name.
    pub name: String,
    /// Price of one unit.
    pub unit_price: Money,
    /// Units, 1..=100.
    pub quantity: u32,
    /// The order line's optional fields.
    pub extra: LineExtra,
}

optional_fields! {
    /// The optional fields of an order line, from feature level 2 on. Terms such as `no_shipping` are
    /// copied from the product.
    pub struct LineExtra {
        /// Units that were paid for and then refunded.
        pub refunded_quantity: u32,
        /// Whether the line's product needs no shipping.
        pub no_shipping: bool,
        /// Whether the line's units are excluded from returns.
        pub is_final_sale: bool,
        /// The first day of shipping that the buyer was last told.
        pub ships_from: Option<Date>,
        /// The product's stock keeping unit.
        pub sku: Option<String>,
        /// The tax rate that the line's price includes, in basis points.
        pub tax_basis_points: u16,
        /// If the line is for a product variant: the variant's options, such as size and colour.
        pub options: Options,
        /// If the line is for a product variant: the variant's parent product.
        pub parent_product: Option<ProductId>,
        /// If the line was bought in a sale with several variants: the parent sale that groups them.
        pub parent_sale: Option<SaleId>,
        /// When the buyer loses the right to cancel the paid order. This field and those declared after
        /// it are set from feature level 3 on.
        pub cancel_until: Option<Millis>,
        /// The value of `ships_from` at the time of ordering, if it has changed since.
        pub ordered_ships_from: Option<Option<Date>>,
        /// Whether the order line was canceled or refunded because staff canceled its sale.
        pub is_called_off: bool,
        /// While a return is requested, the number of this line's units that the buyer could return but
        /// chooses to keep.
        pub kept_quantity: u32,
        /// Whether this line was added to the order by an exchange of units.
        pub is_from_exchange: bool,
        /// If the line was won in a draw: the winner's position in the drawn order. Set only if that
        /// draw has a report.
        pub draw_place: Option<u32>,
        /// The order line's original tax rate, saved while the destination country's rate overrides it.
        pub own_tax_basis_points: Option<u16>,
        /// Whether the line's sale was canceled after the line's units had been shipped or handed over.
        /// This field and those declared after it are set from feature level 4 on.
        pub outlasts_call_off: bool,
        /// The number of this line's units that the buyer no longer wants, in a legal withdrawal that
        /// staff have yet to accept or reject.
        pub withdrawn_quantity: u32,
        /// Whether staff allow the requested return of this line, although it is normally not
        /// returnable (a final sale).
        pub is_return_granted: bool,
        /// The pick-up instructions for this line, or `None` if the shop's general ones apply. From
        /// feature level 7 on.
        pub pickup_instructions: Option<String>,
        /// Whether the units are from general stock that has the day of a pre-order. This field and
        /// those declared after it are set from feature level 8 on.
        pub has_stock_day: bool,
        /// If an exchange gave the line units from general stock: the sale that it was bought in.
        pub bought_in: Option<SaleId>,
        /// Whether the line needs no shipping, and is under the rules for [handovers](super::handover).
        pub needs_handover: bool,
        /// Whether the line was handed over apart from the order's parcel.
        pub is_handed_over: bool,
    }
}

impl Line {
    /// Returns the sale that the line was bought in, whatever an exchange has given it since.
    pub const fn sale(&self) -> Option<SaleId> {
        match self.pool {
            PoolId::Sale(sale) => Some(sale),
            PoolId::Product(_) => self.extra.bought_in,
        }
    }

    /// Returns whether mailings about the stock `pool` cover this line: its units are from there, or it
    /// was bought there.
    pub fn is_under(&self, pool: PoolId) -> bool {
        self.pool == pool || self.sale().map(PoolId::Sale) == Some(pool)
    }

    /// Returns the sale whose limit per customer this order line counts towards. For a variant, that is
    /// the parent sale that groups all the variants. Returns `None` if the line was not bought in a
    /// sale.
    pub fn whole_sale(&self) -> Option<SaleId> {
        let sale = self.sale()?;
        Some(seeded::parent_sale(self.extra.parent_sale).unwrap_or(sale))
    }

    /// Returns whether this order line was bought from the product or sale `pool`. A sale that groups
    /// several variants also matches a line for any of those variants.
    pub fn is_from(&self, pool: PoolId) -> bool {
        let sale = self.extra.parent_sale.or(self.extra.bought_in);
        self.pool == pool || sale.map(PoolId::Sale) == Some(pool)
    }

    /// Returns whether this order line is for `product`, or for one of its variants.
    pub fn is_of(&self, product: ProductId) -> bool {
        self.product == product || self.extra.parent_product == Some(product)
    }

    /// Returns the line's ordered quantity, less the units that were refunded.
    pub const fn units_left(&self) -> u32 {
        self.quantity.saturating_sub(self.extra.refunded_quantity)
    }

    /// Returns the line's unit price times `quantity`, in minor units.
    pub fn price_of(&self, quantity: u32) -> i64 {
        self.unit_price.amount.saturating_mul(quantity.into())
    }

    /// Returns how many of the line's units a return covers: the returnable units, less those that
    /// the buyer keeps.
    pub const fn returning_units(&self) -> u32 {
        self.returnable_units().saturating_sub(self.extra.kept_quantity)
    }

    /// Returns how many of the line's units the buyer may return: all that were not refunded, or 0 for a
    /// non-returnable (final sale) item unless a return was granted as an exception.
    pub const fn returnable_units(&self) -> u32 {
        if self.extra.is_final_sale && !self.extra.is_return_granted {
            0
        } else {
            self.units_left()
        }
    }
}

/// The state of an order just before its return was requested.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BeforeReturn {
    /// The status to restore: `Shipping`, `Delivered`, or `Confirmed` if the return follows an accepted
    /// withdrawal from the contract.
    pub status: Status,
    /// When the order entered `status`.
    pub entered_at: Millis,
    /// When the order's timer was due before the return was requested.
    pub due_at: Option<Millis>,
    /// Whether the order's status before the return request was set by a timer, and not reported by
    /// anybody. See [`OrderExtra::is_assumed`].
    pub is_assumed: bool,
}

/// How the order was placed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Source {
    /// The order was placed directly, not from a wishlist or a waitlist.
    Direct,
    /// The customer ordered their whole wishlist.
    Wishlist,
    /// The customer's waitlist entry was turned into an order.
    Waitlist,
}

/// Why an order ended early.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum EndReason {
    /// The payment deadline, `pay_by`, passed.
    Unpaid,
    /// Canceled by its owner.
    ByCustomer,
    /// Canceled by staff.
    ByStaff,
    /// The payment was declined for good, or had the wrong amount.
    PaymentRefused,
}

/// One order row.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Order {
    /// `ord_...`
    pub id: OrderId,
    /// The customer who owns the order.
    pub customer: UserId,
    /// The order's 1..=20 lines, one per product or sale.
    pub lines: Vec<Line>,
    /// Sum of all lines and the shipping fee, minor units.
    pub total: i64,
    /// The one currency of all lines.
    pub currency: Currency,
    /// The encrypted shipping address. `None` if every product is `no_shipping`, or the buyer has yet to
    /// provide the address.
    pub address: Option<Sealed>,
    /// How the order was placed.
    pub source: Source,
    /// Its status.
    pub status: Status,
    /// When the order entered its current status.
    pub entered_at: Millis,
    /// First instant at which the unpaid order no longer holds its units.
    pub pay_by: Option<Millis>,
    /// The furthest that payment attempts can extend `pay_by`. Set by the first attempt.
    pub pay_by_max: Option<Millis>,
    /// The log index of the last bulk extension of payment deadlines that was applied to this order.
    pub extended: Option<Revision>,
    /// When the order's next timer is due, or `None` once the order has reached a final status.
    pub due_at: Option<Millis>,
    /// The order's payment. Each order has exactly one.
    pub payment: Payment,
    /// The tracking number.
    pub tracking_no: Option<BuyerText>,
    /// Why the order ended early, if it did.
    pub reason: Option<EndReason>,
    /// The log entry that placed the order, which fixes its position among all orders.
    pub ticket: Stamp,
    /// The row's version, and the log entries that first and last wrote it.
    pub row: RowStamp,
    /// The order's optional fields.
    pub extra: OrderExtra,
}

optional_fields! {
    /// The optional fields of an order, from level 2 on.
    pub struct OrderExtra {
        /// When the last attempt to pay began.
        pub confirmed_at: Option<Millis>,
        /// Set if the payment deadline was extended only for a last check with the provider on whether
        /// the buyer authorised the payment. Holds that extended deadline.
        pub final_lookup_until: Option<Millis>,
        /// The [position](OrderNumber::position) in the order's number. Orders of feature level 1 have
        /// none.
        pub position: Option<u16>,
        /// When the order was paid. Read this field with [`Order::paid_at`].
        pub paid_at: Option<Millis>,
        /// The carrier.
        pub carrier: Option<String>,
        /// Whether the status `Shipping` or `Delivered` was set by a timer, without anybody reporting
        /// the shipment or delivery.
        pub is_assumed: bool,
        /// The order's state before its return was requested. It is restored if the return is rejected
        /// or withdrawn.
        pub before_return: Option<BeforeReturn>,
        /// Why staff rejected the latest request to return the order.
        pub return_rejection: Option<BuyerText>,
        /// The expired order that this order replaces.
        pub reinstates: Option<OrderId>,
        /// The new order that replaced this one.
        pub reinstated_as: Option<OrderId>,
        /// The shipping fee, which is part of the total.
        pub shipping: ShippingFee,
        /// The presale access code that the order uses, or used while it was unpaid.
        pub access_code: Option<Digest>,
        /// The return window promised to the order's buyer. This and the later fields are set from level
        /// 3 on.
        pub return_window_ms: Option<i64>,
        /// The units that exchanges removed from the order, by product or sale.
        pub exchanged: Vec<(PoolId, u32)>,
        /// The order's lines as they were paid for. Set only once an exchange has changed them.
        pub paid_lines: Vec<Line>,
        /// Whether the order's shipping fee is split across the tax rates of the shipped goods. It is
        /// not split if those goods are free.
        pub is_fee_split: bool,
        /// The country whose tax applies to the order. This and the later fields are set from feature
        /// level 4 on.
        pub tax_country: Option<CountryCode>,
        /// Whether the buyer was shown how to pay for the order by bank transfer.
        pub is_transfer_asked: bool,
        /// Whether the shop let buyers declare a legal withdrawal when the order was placed.
        pub offers_withdrawal: bool,
        /// The buyer's declarations that they withdraw from the contract, oldest first.
        pub withdrawals: Vec<Withdrawal>,
        /// Whether the order had nothing left to ship when it left the status `Paid`.
        pub left_without_parcel: bool,
        /// Whether the order was `Confirmed`, and was reopened because staff accepted a withdrawal or
        /// reported its delivery.
        pub is_reopened: bool,
        /// Whether the order's parcel changed or was canceled after a shipping label may have been
        /// printed.
        pub had_label: bool,
        /// Whether the order's parcel has changed since its address was exported for a shipping label
        /// ([`Concern::LabelOutdated`]).
        pub is_label_outdated: bool,
        /// Whether the order needs the attention of staff because one of its sales was canceled while
        /// the order stays valid ([`Concern::CalledOff`]).
        pub is_listed_by_call_off: bool,
        /// The legal period for withdrawing from the purchase, set once the goods have arrived. From
        /// feature level 5 on.
        pub withdrawal_period: Option<WithdrawalPeriod>,
        /// Whether a timer moved the order to `Confirmed` although nobody had reported its arrival. From
        /// feature level 5 on.
        pub is_confirmed_unreported: bool,
        /// Whether the order began as a [reservation](super::reservation), which does not bind its
        /// buyer. From feature level 5 on.
        pub is_reservation: bool,
        /// When the buyer made the reservation a binding order at its current total, without paying yet.
        pub committed_at: Option<Millis>,
        /// The regular payment deadline of a reservation that currently has an earlier one (a [short
        /// hold](super::short_hold)). The regular deadline applies once the buyer proceeds with the
        /// purchase. This field and those declared after it are set from feature level 6 on.
        pub full_pay_by: Option<Millis>,
        /// The log entry that last made the reservation binding. Read it with [`Order::bound`].
        pub bound: Option<Stamp>,
        /// When the order's shipment was reported. Read it with [`Order::shipped_at`].
        pub shipped_at: Option<Millis>,
        /// When the order was reported to have arrived. Read this field with [`Order::delivered_at`].
        pub delivered_at: Option<Millis>,
        /// When the order's shipping address was last replaced.
        pub readdressed_at: Option<Millis>,
        /// When staff marked the order as being packed. An export for shipping labels can also mark it,
        /// so read the time with [`packed_at`](crate::label::packed_at).
        pub packed_at: Option<Millis>,
        /// When staff last removed the order's "being packed" mark. Address exports for shipping labels
        /// before this time no longer count as the start of packing.
        pub unpacked_at: Option<Millis>,
        /// The buyer's request that staff cancel the order.
        pub cancellation: Option<CancellationRequest>,
        /// How many times the order's partial payments were rebooked to another country for tax
        /// purposes, because the shipping address changed.
        pub deposit_moves: u8,
        /// The country in which an unpaid order's partial payments stay booked for tax purposes, even
        /// if its address changes again. Set once `deposit_moves` has reached its maximum.
        pub deposit_country: Option<Option<CountryCode>>,
        /// The number that the order had before it was lost in a restore and entered again. Read it with
        /// [`Order::number`].
        pub kept_number: Option<OrderNumber>,
        /// The order that replaced this one and took over its number. Set if this order was a mistaken
        /// attempt by staff to re-enter an order that was lost in a restore from backup.
        pub replaced_by: Option<OrderId>,
        /// When the order's address was last exported for printing a shipping label. This field and
        /// those declared after it are set from feature level 7 on.
        pub exported_at: Option<Millis>,
        /// How many packing slips were printed since the order was marked as being packed.
        pub slips: u8,
        /// The note that staff keep on the order. The buyer does not see it.
        pub staff_note: Option<BuyerText>,
        /// Whether the order's shipping date moved into the future while it was being packed
        /// ([`Concern::Postponed`]).
        pub is_postponed_while_packed: bool,
        /// Whether the buyer is not offered a bank transfer, because the order's sale gives too little
        /// time for one. This field and those declared after it are set from feature level 8 on.
        pub excludes_transfer: bool,
        /// Whether the order was paid, and awaits payment again because a transfer was corrected.
        pub is_unpaid_again: bool,
        /// When a new address last changed the tax of the paid order.
        pub tax_moved_at: Option<Millis>,
        /// When staff last added a note to the order.
        #[cfg(feature = "next")]
        pub noted_at: Option<Millis>,
    }
}

/// Why an order needs the attention of staff. From level 4 on.
#[derive(IntoStaticStr, VariantNames)]
#[strum(serialize_all = "snake_case")]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Concern {
    /// Staff must accept or reject the buyer's withdrawal from the contract.
    Withdrawal,
    /// The order's parcel has changed since the address was exported for printing a shipping label.
    LabelOutdated,
    /// Staff canceled one of the order's sales, but the order stays valid, because it was already handed
    /// over to the buyer or was paid in the seller's external shop.
    CalledOff,
    /// The payment provider is holding one of the order's refunds, because the shop's balance there is
    /// too low.
    RefundHeld,
    /// The buyer has asked staff to cancel the order. From level 6 on.
    CancellationRequested,
    /// The first day of shipping has moved into the future while the order is being packed. From level 7
    /// on.
    Postponed,
}

impl Concern {
    /// Every concern.
    pub const ALL: [Self; 6] = [
        Self::Withdrawal,
        Self::LabelOutdated,
        Self::CalledOff,
        Self::RefundHeld,
        Self::CancellationRequested,
        Self::Postponed,
    ];

    /// Returns the number that stands for this variant in storage keys.
    pub const fn number(self) -> u8 {
        match self {
            Self::Withdrawal => 0,
            Self::LabelOutdated => 1,
            Self::CalledOff => 2,
            Self::RefundHeld => 3,
            Self::CancellationRequested => 4,
            Self::Postponed => 5,
        }
    }

    /// Returns the string that stands for this variant in the API.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// What the delivery of an order costs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ShippingFee {
    /// Minor units.
    pub amount: i64,
    /// The tax rate that the fee includes, in basis points.
    pub tax_basis_points: u16,
}

impl Order {
    /// Returns the id of the order's payment.
    pub const fn payment_id(&self) -> PaymentId {
        self.id.payment()
    }

    /// Returns the short order number that people use. Orders of feature level 1 have none.
    pub fn number(&self) -> Option<OrderNumber> {
        let own = |position| OrderNumber { ticket: self.ticket.revision, position };
        self.extra.kept_number.or(self.extra.position.map(own))
    }

    /// Returns the order that replaced this one, either because staff placed this order again after it
    /// had ended, or because they entered a corrected order under the same number.
    pub fn successor(&self) -> Option<OrderId> {
        self.extra.reinstated_as.or(self.extra.replaced_by)
    }

    /// Returns whether the order was placed at feature level 1. Such an order has no number, its lines
    /// have no copy of the product's terms (such as `no_shipping`), and it does not record whether a
    /// timer set its status.
    pub const fn is_from_level_1(&self) -> bool {
        self.extra.position.is_none()
    }

    /// Returns the order's lines that still have unrefunded units, or all lines if every unit was
    /// refunded.
    pub fn lines_left(&self) -> impl Iterator<Item = &Line> {
        let has_none = self.lines.iter().all(|line| line.units_left() == 0);
        self.lines.iter().filter(move |line| has_none || line.units_left() > 0)
    }

    /// Returns whether the order's remaining lines include goods that require a parcel, whether or
    /// not it was sent yet. For orders placed at feature level 1, returns whether the order has an
    /// address.
    pub fn needs_shipping(&self) -> bool {
        if self.is_from_level_1() {
            return self.address.is_some();
        }
        self.lines_left().any(|line| !line.extra.no_shipping)
    }

    /// Returns whether the order is open, and was neither shipped nor handed over.
    pub const fn is_unshipped(&self) -> bool {
        matches!(self.status, Status::PaymentPending | Status::Paid)
    }

    /// Returns whether the terms of a paid order let its buyer cancel it. They do not if any remaining
    /// line is past its cancellation deadline, or is for a non-returnable item that needs no shipping,
    /// such as a ticket. Applies from feature level 3 on.
    pub fn has_right_to_cancel(&self, now: Millis) -> bool {
        let is_final = |it: &LineExtra| {
            (it.no_shipping && it.is_final_sale) || it.cancel_until.is_some_and(|end| end <= now)
        };
        !self.lines_left().any(|line| is_final(&line.extra))
    }

    pub(crate) fn forget_return_request(&mut self) {
        for line in &mut self.lines {
            (line.extra.kept_quantity, line.extra.is_return_granted) = (0, false);
        }
    }

    /// Returns whether staff have yet to accept or reject the buyer's withdrawal from the contract.
    pub fn has_open_withdrawal(&self) -> bool {
        self.lines.iter().any(|line| line.extra.withdrawn_quantity > 0)
    }

    /// Returns whether staff have yet to answer the buyer's request to cancel the order.
    pub fn has_open_cancellation(&self) -> bool {
        self.extra.cancellation.as_ref().is_some_and(|it| it.verdict.is_none())
    }

    /// Returns whether the order should not be packed or shipped before staff have reviewed its
    /// payment, or decided about a withdrawal or a request to cancel.
    pub fn waits_for_staff(&self) -> bool {
        self.payment.extra.review.is_some()
            || self.has_open_withdrawal()
            || self.has_open_cancellation()
    }

    /// Returns the reasons why the order needs the attention of staff. A payment flagged for review is
    /// not among them, so check `payment.extra.review` too.
    pub fn concerns(&self) -> impl Iterator<Item = Concern> {
        let stays = |line: &Line| line.extra.outlasts_call_off && line.units_left() > 0;
        Concern::ALL.into_iter().filter(move |concern| match concern {
            Concern::Withdrawal => self.has_open_withdrawal(),
            Concern::LabelOutdated => self.extra.is_label_outdated,
            Concern::CalledOff => self.extra.is_listed_by_call_off && self.lines.iter().any(stays),
            Concern::RefundHeld => self.payment.extra.refunds.iter().any(RefundEntry::is_held),
            Concern::CancellationRequested => self.has_open_cancellation(),
            Concern::Postponed => {
                self.extra.is_postponed_while_packed && self.status == Status::Paid
            }
        })
    }

    /// Returns the amount that counts as full payment for the order. That is its total, unless staff
    /// have accepted a different amount.
    pub const fn amount_due(&self) -> i64 {
        self.total.saturating_add(self.payment.extra.difference)
    }

    /// Returns what the buyer still has to pay: the total less the bank transfers received so far, or 0
    /// if the order awaits no payment.
    pub fn amount_missing(&self) -> i64 {
        let is_unpaid = self.status == Status::PaymentPending;
        if is_unpaid { self.total.saturating_sub(self.payment.deposit()).max(0) } else { 0 }
    }

    /// Returns whether staff canceled the order as unpaid, after they had recorded a transfer for
    /// it by mistake.
    pub fn is_canceled_after_reversal(&self) -> bool {
        self.status == Status::Canceled
            && self.reason == Some(EndReason::ByStaff)
            && self.paid_at().is_none()
            && self.payment.extra.balance.as_ref().is_some_and(|it| it.has_reversal())
    }

    /// Returns whether the order is a reservation that its buyer has neither committed to nor paid any
    /// money for. The order may have ended.
    pub fn is_uncommitted(&self) -> bool {
        self.extra.is_reservation
            && self.extra.committed_at.is_none()
            && self.paid_at().is_none()
            && self.payment.captures.is_empty()
            && self.payment.deposit() == 0
            // When an ended order is placed again (reinstated), its money moves to the new order, and
            // the old one looks as if nothing was ever paid. Only its field `bound` still shows whether
            // a payment had made it binding.
            && (self.extra.reinstated_as.is_none() || self.extra.bound.is_none())
    }

    /// Checks whether the order is an open reservation that its buyer has not committed to yet.
    pub fn awaits_commitment(&self) -> bool {
        self.status == Status::PaymentPending && self.is_uncommitted()
    }

    /// Returns the log index and time at which the order became binding, or `None` if it is still a
    /// non-binding reservation. For a reservation that became binding at feature level 5, the time is
    /// correct, but the log index is that of the order's creation.
    pub fn bound(&self) -> Option<Stamp> {
        if !self.extra.is_reservation {
            return Some(self.ticket);
        }
        let at_level_5 = || {
            let now = self.extra.committed_at.or_else(|| self.paid_at())?.max(self.ticket.now);
            Some(Stamp { now, ..self.ticket })
        };
        if self.is_uncommitted() {
            return None;
        }
        self.extra.bound.or_else(at_level_5)
    }

    /// Returns whether the order is unpaid and binding, and its buyer was asked for a bank transfer or
    /// has sent a part of the money.
    pub fn awaits_transfer(&self) -> bool {
        self.status == Status::PaymentPending
            && (self.extra.is_transfer_asked || self.payment.deposit() > 0)
            && !self.is_uncommitted()
            && self.amount_missing() > 0
    }

    /// Returns whether the buyer may have sent a bank transfer for this order. That is the case if they
    /// were shown the bank details. If the shop accepts transfers (`takes_transfers`), it is also the
    /// case for any binding order that is not free and is not to be paid in the seller's external shop.
    pub fn may_get_transfer(&self, takes_transfers: bool) -> bool {
        self.extra.is_transfer_asked
            || (takes_transfers
                && !self.extra.excludes_transfer
                && self.total > 0
                && !self.is_external()
                && !self.is_uncommitted())
    }

    /// Returns the country in which the order's money is currently booked for tax purposes.
    pub(crate) fn booked_country(&self) -> Option<CountryCode> {
        let kept =
            if self.status == Status::PaymentPending { self.extra.deposit_country } else { None };
        kept.unwrap_or(self.extra.tax_country)
    }

    /// Checks whether the order needs shipping but has no address yet. It cannot be paid until it
    /// has one.
    pub fn lacks_address(&self) -> bool {
        self.address.is_none() && self.needs_shipping()
    }

    /// Returns whether the order was shipped or delivered and has returnable units, which lets the
    /// buyer request a return from feature level 2 on. Does not check the return window.
    pub fn is_returnable(&self) -> bool {
        matches!(self.status, Status::Shipping | Status::Delivered)
            && self.lines.iter().any(|line| line.returnable_units() > 0)
    }

    /// Returns whether the shop owes the buyer a refund for this order, or may soon, because the
    /// order ended while a payment attempt is still in progress.
    pub fn may_owe_money(&self) -> bool {
        self.payment.owed() > 0
            || (self.status.is_terminal() && self.payment.status == PaymentStatus::Confirming)
    }

    /// Returns whether the order was paid through the sandbox, or by staff with a provider's test keys.
    pub fn is_test(&self) -> bool {
        let provider = self.payment.captures.first().and_then(|it| it.provider);
        provider.is_some_and(|it| it == Provider::Sandbox || self.payment.extra.has_test_keys)
    }

    /// Returns when the order was paid. Returns `None` if it never was, or if it left the status
    /// `Paid` at feature level 1, which did not record the time.
    pub fn paid_at(&self) -> Option<Millis> {
        if self.extra.paid_at.is_none() && self.status == Status::Paid {
            return Some(self.entered_at);
        }
        self.extra.paid_at
    }

    /// Returns the sales that the order was bought in, and that exchanges have left it without units of.
    fn former_pools(&self) -> BTreeSet<PoolId> {
        let sales = self.lines.iter().filter_map(|line| line.extra.bought_in).map(PoolId::Sale);
        sales.filter(|pool| self.lines.iter().all(|line| line.pool != *pool)).collect()
    }

    /// Returns whether the order is in the status `Shipping` and has no tracking number.
    pub fn lacks_tracking_no(&self) -> bool {
        self.status == Status::Shipping && self.tracking_no.is_none()
    }
}

/// Encodes a status in a key as its position in [`Status::ALL`].
impl KeyPart for Status {
    const WIDTH: usize = 1;

    fn put(&self, key: &mut Key) {
        let place = Self::ALL.iter().position(|status| status == self);
        place.and_then(|place| u8::try_from(place).ok()).unwrap_or(u8::MAX).put(key);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        Self::ALL.get(usize::from(u8::take(bytes)?)).copied()
    }
}

indexes! {
    /// All orders, in the order in which they were placed.
    OrdersByTicket(1030, "orders_by_ticket", IndexKind::Appended { term_bytes: 0 }):
        (Revision, OrderId);
    /// A customer's orders, in the order in which they were placed.
    OrdersByCustomer(1031, "orders_by_customer", IndexKind::Appended { term_bytes: 16 }):
        (UserId, Revision, OrderId);
    /// For each product's or sale's stock, the orders that bought from it, oldest first.
    OrdersByPool(1032, "orders_by_pool", IndexKind::Appended { term_bytes: 17 }):
        (PoolId, Revision, OrderId);
    /// For each product's or sale's stock, the orders that got units from it later, in exchange for
    /// another variant, oldest order first. An old order can be added at any time, so the keys are not
    /// inserted in ascending order, and an append-only index cannot hold them.
    ExchangedOrdersByPool(1122, "exchanged_orders_by_pool", IndexKind::Stored):
        (PoolId, Revision, OrderId);
    /// Open orders, by status and then by the log index at which they were placed.
    LiveOrders(1033, "live_orders", IndexKind::Live): (Status, Revision, OrderId);
    /// Orders that have ended, by status and the log index at which they were placed.
    EndedOrders(1034, "ended_orders", IndexKind::Stored): (Status, Revision, OrderId);
    /// The open orders of a stock pool (a product's or a sale's units), by status and the log index at
    /// which they were placed.
    LiveOrdersByPool(1035, "live_orders_by_pool", IndexKind::Live):
        (PoolId, Status, Revision, OrderId);
    /// The ended orders of a stock pool (a product's or a sale's units), by status and the log index at
    /// which they were placed.
    EndedOrdersByPool(1036, "ended_orders_by_pool", IndexKind::Stored):
        (PoolId, Status, Revision, OrderId);
    /// The unpaid orders of each product or sale, by their payment deadline.
    HoldsDue(1037, "holds_due", IndexKind::Live): (PoolId, Millis, OrderId);
    /// A customer's unpaid orders.
    UnpaidOrders(1038, "unpaid_orders", IndexKind::Live): (UserId, Revision, OrderId);
    /// A customer's open orders that are paid.
    PaidOrders(1039, "paid_orders", IndexKind::Live): (UserId, Revision, OrderId);
    /// Open orders, which a node reads at startup.
    OngoingOrders(1040, "ongoing_orders", IndexKind::Appended { term_bytes: 0 }):
        (Revision, OrderId);
    /// Orders with money that is owed to the customer and not yet confirmed as refunded, oldest order
    /// first.
    OrdersOwed(1102, "orders_owed", IndexKind::Stored): (Revision, OrderId);
    /// Orders whose payment is under review, oldest order first.
    OrdersToReview(1103, "orders_to_review", IndexKind::Stored): (Revision, OrderId);
    /// Orders by the [`charge_key`] of their Stripe payments. Stripe's refunds and disputes carry none
    /// of our ids, so their order is looked up by Stripe's id for the payment.
    OrdersByCharge(1104, "orders_by_charge", IndexKind::Stored): (u128, OrderId);
    /// A customer's orders for which the shop owes a refund, or will owe one if the payment provider
    /// turns out to have taken the money.
    OwedByCustomer(1105, "owed_by_customer", IndexKind::Stored): (UserId, OrderId);
    /// Orders that need the attention of staff, sorted by the reason (the numeric value of the
    /// [`Concern`]), and then oldest order first.
    OrdersByConcern(1127, "orders_by_concern", IndexKind::Stored): (u8, Revision, OrderId);
    /// Orders that had ended and were reopened. They cannot be added to the append-only
    /// [`OngoingOrders`], so a node also reads this index at startup.
    ReopenedOrders(1128, "reopened_orders", IndexKind::Stored): (Revision, OrderId);
    /// For each product's or sale's stock, the paid orders that have not shipped yet, each with the
    /// number of units that it bought from that stock.
    UnshippedByPool(1131, "unshipped_by_pool", IndexKind::Live): (PoolId, OrderId, u32);
    /// Orders that await a bank transfer, by their deadline.
    AwaitedTransfers(1136, "awaited_transfers", IndexKind::Live): (Millis, OrderId);
    /// Orders whose parcel has left, and that still have items to hand over.
    HandoversAfterParcel(1142, "handovers_after_parcel", IndexKind::Stored): (Revision, OrderId);
}

/// Returns the last 16 bytes of a payment provider's id for a captured payment. Two ids may share them.
pub fn charge_key(provider_ref: &str) -> u128 {
    provider_ref.bytes().fold(0, |key, byte| key.wrapping_shl(8) | u128::from(byte))
}

impl Row for Order {
    const TABLE: TableId = TableId(5);
    const NAME: &'static str = "orders";
    const LIVE: LiveRows =
        LiveRows::Listed(&[<OngoingOrders as Index>::TABLE, <ReopenedOrders as Index>::TABLE]);
    type Key = OrderId;

    fn key(&self) -> OrderId {
        self.id
    }

    stamped!(row);

    fn index(&self, rows: &mut IndexRows) {
        let id = self.id;
        let ticket = self.ticket.revision;
        let status = self.status;
        rows.0.reserve(self.lines.len().saturating_mul(3).saturating_add(6));
        rows.add::<OrdersByTicket>((ticket, id));
        rows.add::<OrdersByCustomer>((self.customer, ticket, id));
        if status.is_terminal() {
            rows.add::<EndedOrders>((status, ticket, id));
        } else {
            rows.add::<LiveOrders>((status, ticket, id));
            if self.extra.is_reopened {
                rows.add::<ReopenedOrders>((ticket, id));
            } else {
                rows.add::<OngoingOrders>((ticket, id));
            }
        }
        let unpaid = status == Status::PaymentPending;
        if unpaid {
            rows.add::<UnpaidOrders>((self.customer, ticket, id));
        } else if !status.is_terminal() {
            rows.add::<PaidOrders>((self.customer, ticket, id));
        }
        for line in &self.lines {
            if line.extra.is_from_exchange {
                rows.add::<ExchangedOrdersByPool>((line.pool, ticket, id));
            } else {
                rows.add::<OrdersByPool>((line.pool, ticket, id));
            }
            if status.is_terminal() {
                rows.add::<EndedOrdersByPool>((line.pool, status, ticket, id));
            } else {
                rows.add::<LiveOrdersByPool>((line.pool, status, ticket, id));
            }
            if status == Status::Paid {
                rows.add::<UnshippedByPool>((line.pool, id, line.units_left()));
            }
            if let (true, Some(pay_by)) = (unpaid, self.pay_by) {
                rows.add::<HoldsDue>((line.pool, pay_by, id));
            }
        }
        for pool in self.former_pools() {
            rows.add::<ExchangedOrdersByPool>((pool, ticket, id));
            if status.is_terminal() {
                rows.add::<EndedOrdersByPool>((pool, status, ticket, id));
            } else {
                rows.add::<LiveOrdersByPool>((pool, status, ticket, id));
            }
        }
        if status.is_sold() && status != Status::Paid && self.awaits_handover() {
            rows.add::<HandoversAfterParcel>((ticket, id));
        }
        if let Some(pay_by) = self.pay_by
            && self.awaits_transfer()
        {
            rows.add::<AwaitedTransfers>((pay_by, id));
        }
        for concern in self.concerns() {
            rows.add::<OrdersByConcern>((concern.number(), ticket, id));
        }
        if self.payment.owed() > 0 {
            rows.add::<OrdersOwed>((ticket, id));
        }
        if self.may_owe_money() {
            rows.add::<OwedByCustomer>((self.customer, id));
        }
        if self.payment.extra.review.is_some() {
            rows.add::<OrdersToReview>((ticket, id));
        }
        for capture in &self.payment.captures {
            if capture.provider == Some(Provider::Stripe) {
                rows.add::<OrdersByCharge>((charge_key(&capture.provider_ref), id));
            }
        }
        #[cfg(feature = "next")]
        crate::next::index::add(
            rows,
            (ticket, id),
            self.total,
            self.lines.iter().map(|line| line.product).collect(),
        );
    }

    fn due_at(&self) -> Option<Millis> {
        self.due_at
    }
}
