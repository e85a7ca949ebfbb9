//! Reservations: orders that hold their units, but do not bind their buyer yet.
//!
//! The buyer makes a reservation binding (commits to it) by paying for it, or with [`OrderCommit`].
//! Until then, an order with a total of 0 is not marked as paid, and no mail asks for a bank transfer.
//! In every other respect, a reservation is an ordinary unpaid order.

use serde::{Deserialize, Serialize};

use super::address::ask_for_transfer;
use super::command::OrderCreate;
use super::create;
use super::lifecycle::{done, load_own, note_binding, pay_if_free};
use super::row::Source;
use super::short_hold::{self, Start};
use crate::draft::Draft;
use crate::kernel::actor::Actor;
use crate::kernel::extra::optional_fields;
use crate::kernel::feature::Feature;
use crate::kernel::id::OrderId;
use crate::kernel::value::{Money, Sealed};
use crate::kernel::version::{Level, Versioned};
use crate::outcome::{Done, Refusal};
use crate::payment::checkout::{require_address, require_idle, unpaid};
use crate::permission::{Needs, user};
use crate::rule::{Rule, Touch};
use crate::settings::row::SettingsExtra;
use crate::waitlist::command::WaitlistJoin;
use crate::waitlist::row::{ReservingEntry, ShortHoldEntry};
use crate::wishlist::command::WishlistOrder;
use crate::wishlist::rules as wishlist;

/// Wraps a command that places an order or joins a waitlist, so that the resulting order is a
/// reservation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Reserve<C> {
    /// The wrapped command that places the order or joins the waitlist.
    pub command: C,
    /// The reservation's optional fields.
    #[serde(skip)]
    pub extra: ReserveExtra,
}

optional_fields! {
    /// The optional fields of a [`Reserve`].
    pub struct ReserveExtra {
        /// Whether the reservation gets an early deadline (a short hold) instead of the full time to
        /// pay.
        #[since(ShortHolds)]
        pub is_short_hold: bool,
    }
}

/// An [`OrderCreate`] whose order is a reservation.
pub type OrderReserve = Reserve<OrderCreate>;
/// A [`WishlistOrder`] whose order is a reservation.
pub type WishlistReserve = Reserve<WishlistOrder>;
/// A [`WaitlistJoin`] whose waitlist entry, once it is served, becomes a reservation: an unpaid order
/// that does not bind the buyer yet.
pub type WaitlistReserve = Reserve<WaitlistJoin>;

impl<C> Reserve<C> {
    /// Wraps a command so that the resulting order is a reservation, which does not bind the buyer yet.
    pub const fn new(command: C, is_short_hold: bool) -> Self {
        Self { command, extra: ReserveExtra { is_short_hold } }
    }

    /// Returns the kind of reservation that this command places: one with the full time to pay, or one
    /// with an early deadline.
    fn start(&self, draft: &mut Draft<'_>) -> Start {
        if !self.extra.is_short_hold {
            return Start::Reserved;
        }
        Start::ShortHold(draft.get::<SettingsExtra>(()).unwrap_or_default().short_hold_ms())
    }
}

/// `POST /v1/orders/{id}/commitments`
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OrderCommit {
    /// Which order.
    pub id: OrderId,
    /// The total that the buyer saw, if the request includes it.
    pub expected_total: Option<Money>,
}

impl Versioned for OrderReserve {}
impl Versioned for WishlistReserve {}
impl Versioned for WaitlistReserve {}
impl Versioned for OrderCommit {}

impl Rule for OrderReserve {
    const SINCE: Level = Feature::Reservations.level();

    fn needs(&self) -> Needs {
        self.command.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        self.command.touches()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.command.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let start = self.start(draft);
        create::create_at(draft, user(actor)?, &self.command, Source::Direct, None, start)
    }
}

impl Rule for WishlistReserve {
    const SINCE: Level = Feature::Reservations.level();

    fn needs(&self) -> Needs {
        self.command.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        self.command.touches()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.command.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let start = self.start(draft);
        wishlist::order(draft, user(actor)?, &self.command, start)
    }
}

impl Rule for WaitlistReserve {
    const SINCE: Level = Feature::Reservations.level();

    fn needs(&self) -> Needs {
        self.command.needs()
    }

    fn touches(&self) -> Vec<Touch> {
        self.command.touches()
    }

    fn sealed(&self) -> Option<&Sealed> {
        self.command.sealed()
    }

    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal> {
        let joined = self.command.decide(draft, actor)?;
        if let Done::WaitlistEntry { entry, .. } = &joined {
            draft.put(ReservingEntry { entry: entry.id });
            if self.extra.is_short_hold {
                draft.put(ShortHoldEntry { entry: entry.id });
            }
        }
        Ok(joined)
    }
}

/// Makes the buyer's reservation a binding order. Repeating this, or sending it for an order that was
/// never a reservation, changes nothing.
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
        // Check for the buyer's explicit commitment (`committed_at`), not whether the order is binding.
        // A partial payment also makes the order binding, but staff can reverse that payment, so the
        // explicit commitment must still be recorded.
        if !order.extra.is_reservation || order.extra.committed_at.is_some() {
            return Ok(done(order));
        }
        order.extra.committed_at = Some(draft.now());
        note_binding(draft, &mut order);
        short_hold::end(draft, &mut order);
        let is_first = !order.extra.is_transfer_asked;
        ask_for_transfer(draft, &mut order, is_first);
        let order = draft.put(order);
        Ok(done(pay_if_free(draft, order)))
    }
}
