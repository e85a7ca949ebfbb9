//! Payments: checkout, capture, refunds and disputes.
//!
//! A buyer selects a payment method ([`checkout`]) and confirms. From then on the order waits for the
//! provider, and the leader asks the provider to take the money. Every report from a provider (browser
//! return, callback, lookup) or from staff is handled by [`settle`], and if two of them conflict, the
//! first one wins. Money that arrives when no units can be sold for it is refunded, which the payment
//! shows as `refund_pending`. Reports may come twice, late, or in any order; a duplicate changes
//! nothing.
//!
//! From level 2 on, refunds and disputes are recorded individually ([`facts`], [`refunds`]). The
//! leader fetches them from the provider ([`report`]), and staff decide what follows ([`review`]).
//!
//! The next call to a provider is derived from the payment's row ([`Payment::next_call`]), and the
//! outbox is updated to match after each command ([`calls`]). So no command handler has to remember to
//! queue a call.
//!
//! The files that are named for a feature level hold its frozen rules, which only older clusters run.

mod attempts;
pub mod balance;
pub mod calls;
pub(crate) mod captures;
pub(crate) mod checkout;
pub(crate) mod closing;
pub mod command;
pub(crate) mod compare;
pub(crate) mod deposit;
pub mod disputes;
pub(crate) mod elsewhere;
pub(crate) mod events;
pub mod facts;
pub mod grace;
pub mod hold;
pub mod incident;
mod incident_rules;
mod level1;
mod level4_links;
mod level4_transfers;
pub mod link;
mod link_report;
mod link_wait;
pub mod mismatch;
pub(crate) mod paid_elsewhere;
mod refund_list;
pub mod refunds;
pub mod reminder;
pub(crate) mod report;
pub(crate) mod reversal;
pub(crate) mod review;
pub mod row;
pub(crate) mod settle;
pub(crate) mod shortfall;
pub(crate) mod state;
pub mod statement;
pub mod statement_line;
pub mod transfer;
pub(crate) mod transfer_checks;
mod transfer_rules;
pub mod ways;
pub(crate) mod ways_row;

pub use row::{
    Call, CallKind, Capture, Method, Payment, PaymentExtra, PaymentStatus, Provider, RefundState,
};
pub use transfer_checks::require_new_reference;
