//! Payments: checkout, capture, refunds and disputes.
//!
//! A buyer says how they pay ([`checkout`]), and confirms: from then on the order waits for the
//! provider, and the leader asks it to take the money. Every report of a provider (browser return,
//! callback, lookup) and every word of staff ends in [`settle`], so there is one path and one
//! winner. Money that arrives without units to sell for it is given back, and the payment says so:
//! `refund_pending`. Reports may come twice, late, or in any order; a report that was heard before
//! changes nothing.
//!
//! From level 2 on, refunds and disputes are facts of their own ([`facts`], [`refunds`]). The leader
//! brings them from the provider ([`report`]), and staff decide what follows ([`review`]).
//!
//! What a provider has to be asked next follows from the payment's row ([`Payment::next_call`]), and
//! each decision keeps an effect for it ([`calls`]): no rule has to remember to ask.

pub mod calls;
pub(crate) mod checkout;
pub mod command;
pub mod facts;
pub mod hold;
pub mod incident;
mod incident_rules;
pub mod refunds;
pub(crate) mod report;
pub(crate) mod review;
pub mod row;
pub(crate) mod settle;
pub(crate) mod state;

pub use row::{
    Call, CallKind, Capture, Method, Payment, PaymentExtra, PaymentStatus, Provider, RefundState,
};
