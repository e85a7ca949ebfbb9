//! Orders: units set aside for one customer until they are paid for or the order expires.
//!
//! An unpaid order holds its units itself; there is no separate hold object. It leaves `payment_pending`
//! once and releases its units at most once (invariant S9). All times come from the log, so
//! every node ends an order at the same log entry.

mod acknowledge;
pub mod actions;
pub(crate) mod address;
mod backdating;
mod cancellation;
pub mod command;
pub(crate) mod create;
pub(crate) mod customer;
pub mod delivery;
pub(crate) mod destination;
mod exchange;
pub(crate) mod fulfillment;
pub mod handover;
mod late_delivery;
mod level1;
pub(crate) mod lifecycle;
mod lines;
mod lookup;
pub(crate) mod mailing_steps;
mod moved_tax;
pub mod number;
mod packing;
mod period;
mod place;
pub(crate) mod precondition;
pub mod price;
mod redirect;
pub(crate) mod reenter;
pub(crate) mod refund;
pub(crate) mod reinstate;
pub mod reservation;
pub(crate) mod returns;
pub mod row;
pub mod short_hold;
mod staff_note;
mod staff_refund;
pub mod statement;
mod supply;
mod take_back;
pub mod tax;
mod texts;
pub(crate) mod timer;
pub mod unpaid;
pub(crate) mod unpaid_end;
mod withdrawal;
mod withdrawal_channels;

pub use delivery::{Delivery, Evidence};
pub use number::OrderNumber;
pub use row::{Concern, EndReason, Line, LineExtra, Order, OrderExtra, Source, Status};

pub use crate::payment::row::{Capture, Payment, PaymentStatus, RefundState};
