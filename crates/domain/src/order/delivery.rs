//! The delivery progress of an order's parcel, and whether it was reported or only assumed.

use super::row::{BeforeReturn, Order, Status};
use crate::kernel::value::Millis;

/// The delivery progress of an order's goods. A requested return does not change it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Delivery {
    /// The order has not left the shop, or was canceled.
    NotSent,
    /// The order is on its way to the buyer.
    Underway(Evidence),
    /// The order has reached the buyer, even if it was returned later.
    Arrived(Evidence),
}

/// Whether a shipment or a delivery was reported, or only assumed by a timer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Evidence {
    /// Staff, a program or the buyer reported the shipment or delivery.
    Reported,
    /// A timer set the status.
    Assumed,
    /// The order does not record whether its status was reported or set by a timer.
    Unknown,
}

impl Order {
    /// Returns the order's status, when it began and when its timer is due. While a return is
    /// requested, these are the values from before that request.
    pub fn stage(&self) -> BeforeReturn {
        let Self { status, entered_at, due_at, .. } = *self;
        let now = BeforeReturn { status, entered_at, due_at, is_assumed: self.extra.is_assumed };
        self.extra.before_return.unwrap_or(now)
    }

    /// Returns whether the order's goods are still unsent, on their way, or have arrived.
    pub fn delivery(&self) -> Delivery {
        let stage = self.stage();
        let evidence = |reported_at: Option<Millis>, is_recorded: bool| {
            if stage.is_assumed {
                Evidence::Assumed
            } else if is_recorded || reported_at.is_some() {
                Evidence::Reported
            } else {
                Evidence::Unknown
            }
        };
        let shipped_at = self.extra.shipped_at;
        let delivered_at = self.extra.delivered_at;
        match stage.status {
            Status::Shipping => Delivery::Underway(evidence(shipped_at, !self.is_from_level_1())),
            Status::Delivered => Delivery::Arrived(evidence(delivered_at, !self.is_from_level_1())),
            Status::Confirmed if self.extra.is_confirmed_unreported => {
                Delivery::Arrived(Evidence::Assumed)
            }
            Status::Confirmed | Status::ReturnRequested | Status::Returned => {
                Delivery::Arrived(evidence(delivered_at, false))
            }
            Status::PaymentPending
            | Status::Paid
            | Status::PaymentFailed
            | Status::Expired
            | Status::Canceled => Delivery::NotSent,
        }
    }

    /// Returns whether somebody reported that the order arrived, or it has no parcel that could be
    /// lost.
    pub fn has_arrived(&self) -> bool {
        self.delivery() == Delivery::Arrived(Evidence::Reported) || !self.needs_shipping()
    }

    /// Returns when the order's shipment was reported. Returns `None` if none was reported, or if the
    /// order moved on from `Shipping` before the cluster reached feature level 6, because earlier levels
    /// did not keep the time.
    pub fn shipped_at(&self) -> Option<Millis> {
        self.extra.shipped_at.or_else(|| self.since(Delivery::Underway(Evidence::Reported)))
    }

    /// Returns when the order arrived, as reported. Returns `None` if no arrival was reported, or if the
    /// order moved on from `Delivered` before the cluster reached feature level 6, because earlier
    /// levels did not keep the time.
    pub fn delivered_at(&self) -> Option<Millis> {
        self.extra.delivered_at.or_else(|| self.since(Delivery::Arrived(Evidence::Reported)))
    }

    /// Returns when the order entered its current status, ignoring a requested return. Returns `None`
    /// unless the order's delivery progress equals `step`.
    fn since(&self, step: Delivery) -> Option<Millis> {
        if self.delivery() != step {
            return None;
        }
        Some(self.stage().entered_at)
    }
}
