//! Orders: units set aside for one customer until they are paid for or the order expires.
//!
//! An unpaid order *is* the hold: there is no hold object. It leaves `payment_pending` exactly
//! once and releases its units at most once (S9). Times are log time, so every node ends it at
//! the same log entry.

mod acknowledge;
pub(crate) mod address;
pub mod command;
pub(crate) mod create;
pub(crate) mod destination;
mod exchange;
pub(crate) mod fulfillment;
mod late_delivery;
pub(crate) mod lifecycle;
mod lines;
mod lookup;
pub(crate) mod mailing_steps;
pub mod number;
mod period;
mod place;
pub(crate) mod precondition;
pub mod price;
pub(crate) mod refund;
pub(crate) mod reinstate;
pub mod reservation;
pub(crate) mod returns;
pub mod row;
pub mod statement;
mod take_back;
pub mod tax;
pub(crate) mod timer;
pub(crate) mod unpaid;
pub(crate) mod unpaid_end;
mod withdrawal;
mod withdrawal_channels;

pub use number::OrderNumber;
pub use row::{Concern, EndReason, Line, LineExtra, Order, OrderExtra, Source, Status};

pub use crate::payment::row::{Capture, Payment, PaymentStatus, RefundState};
