//! Reservations: orders that hold their units, but do not bind their buyer yet.
//!
//! The buyer commits to a reservation by paying for it, or with [`OrderCommit`]. Until then, a free order
//! is not completed, and no mail asks for a bank transfer. In all else it is an unpaid order.

use serde::{Deserialize, Serialize};

use super::address::ask_for_transfer;
use super::command::OrderCreate;
use super::create;
use super::lifecycle::{done, load_own, pay_if_free};
use super::row::Source;
use crate::draft::Draft;
use crate::kernel::actor::Actor;
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::value::{Money, Sealed};
use crate::kernel::version::{Level, Versioned};
use crate::outcome::{Done, Refusal};
use crate::payment::checkout::{require_address, require_idle, unpaid};
use crate::permission::{Needs, user};
use crate::rule::{Rule, Touch};
use crate::waitlist::command::WaitlistJoin;
use crate::waitlist::row::ReservingEntry;
use crate::wishlist::command::WishlistOrder;
use crate::wishlist::rules as wishlist;

/// An [`OrderCreate`] whose order is a reservation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderReserve(pub OrderCreate);

/// A [`WishlistOrder`] whose order is a reservation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WishlistReserve(pub WishlistOrder);

/// A [`WaitlistJoin`] whose entry becomes a reservation at its turn.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WaitlistReserve(pub WaitlistJoin);

/// `POST /v1/orders/{id}/commitments`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderCommit {
    /// Which order.
    pub id: OrderId,
    /// The total the buyer saw, if they said.
    pub expected_total: Option<Money>,
}

impl Versioned for OrderReserve {}
impl Versioned for WishlistReserve {}
impl Versioned for WaitlistReserve {}
impl Versioned for OrderCommit {}

impl Rule for OrderReserve {
    const SINCE: Level = Feature::Reservations.level();

    fn needs(&self) -> Needs {
        self.0.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        self.0.touches()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.0.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        create::create_at(draft, user(actor)?, &self.0, Source::Direct, None, true)
    }
}

impl Rule for WishlistReserve {
    const SINCE: Level = Feature::Reservations.level();

    fn needs(&self) -> Needs {
        self.0.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        self.0.touches()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.0.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        wishlist::order(draft, user(actor)?, &self.0, true)
    }
}

impl Rule for WaitlistReserve {
    const SINCE: Level = Feature::Reservations.level();

    fn needs(&self) -> Needs {
        self.0.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        self.0.touches()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.0.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let joined = self.0.decide(draft, actor)?;
        if let Done::WaitlistEntry { entry, .. } = &joined {
            draft.put(ReservingEntry { entry: entry.id });
        }
        Ok(joined)
    }
}

/// Committing again, or to an order that was never a reservation, changes nothing.
impl Rule for OrderCommit {
    const SINCE: Level = Feature::Reservations.level();

    fn needs(&self) -> Needs {
        Needs::AnyUser
    }

    fn touches(&self) -> Vec<Touch> {
        vec![Touch::Order(self.id)]
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let order = load_own(draft, user(actor)?, self.id)?;
        if order.status.is_sold() {
            return Ok(done(order));
        }
        let mut order = unpaid(order)?;
        require_address(&order)?;
        require_idle(&order)?;
        let total = Money { amount: order.total, currency: order.currency };
        if self.expected_total.is_some_and(|seen| seen != total) {
            return Err(Refusal::PriceChanged { total });
        }
        // A part payment also binds the buyer, but staff can reverse it, so the commitment is still recorded.
        if !order.extra.is_reservation || order.extra.committed_at.is_some() {
            return Ok(done(order));
        }
        order.extra.committed_at = Some(draft.now());
        let is_first = !order.extra.is_transfer_asked;
        ask_for_transfer(draft, &mut order, is_first);
        let order = draft.put(order);
        Ok(done(pay_if_free(draft, order)))
    }
}
