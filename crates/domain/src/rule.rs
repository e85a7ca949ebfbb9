//! The trait that each command implements: who may send it, which rows it depends on, and what it does.

use crate::draft::Draft;
use crate::kernel::actor::Actor;
use crate::kernel::id::{OrderId, SaleId, UserId};
use crate::kernel::value::Sealed;
use crate::kernel::version::{Level, Versioned};
use crate::outcome::{Done, Refusal};
use crate::permission::Needs;
use crate::stock::row::PoolId;

/// A command: who may send it, which rows it depends on, and what it does.
pub(crate) trait Rule: Versioned {
    /// The feature level that introduces the command.
    const SINCE: Level = Level::FIRST;

    /// Returns the lowest feature level that can run this command, given the values of its fields.
    fn since(&self) -> Level {
        Self::SINCE
    }

    /// Returns the permission that an actor needs to run this command.
    fn needs(&self) -> Needs;

    /// Returns the reason that staff gave, for commands that require one.
    fn reason(&self) -> Option<&Sealed> {
        None
    }

    /// Returns the rows whose due timers must run before the command is decided.
    fn touches(&self) -> Vec<Touch> {
        Vec::new()
    }

    /// Returns the value, if any, that the command stores encrypted under the master key. By default,
    /// this is the reason that staff gave for the command.
    fn sealed(&self) -> Option<&Sealed> {
        self.reason()
    }

    /// Executes the command against `draft`, the buffer for its writes, or refuses it. Runs all checks
    /// before it writes anything.
    fn decide(&self, draft: &mut Draft<'_>, actor: Actor) -> Result<Done, Refusal>;
}

/// Something that a command depends on, and that an overdue timer may be about to change. Such timers
/// run before the command does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Touch {
    /// An order that may be overdue.
    Order(OrderId),
    /// A sale whose opening or closing may be due.
    Sale(SaleId),
    /// The actor's own unpaid order on a sale.
    OwnHold(SaleId),
    /// A customer's unpaid order on a sale.
    Hold(SaleId, UserId),
    /// The rows that an order for the actor's whole wishlist would depend on.
    OwnWishlist,
    /// An expired order that is to be replaced, and the rows that a new order for the same items would
    /// depend on.
    Reinstatement(OrderId),
    /// Units that the command takes from the stock of a product or sale. Overdue orders must first
    /// expire and release their units.
    Units(PoolId, u64),
    /// Units that the command takes out of the general stock of a sale's product.
    GeneralUnits(SaleId, u64),
}
