//! Finds an order by its number.

use super::number::OrderNumber;
use super::row::{Order, OrdersByTicket};
use crate::kernel::id::OrderId;
use crate::order_archive::row::ArchivedByTicket;
use crate::view::{RowSource, View as _};

/// More than the orders that one log entry makes.
const PER_TICKET_MAX: usize = 256;

impl OrderNumber {
    /// Returns the id of the order with this number, archived or not, or `None` if there is none.
    pub fn find(self, view: &dyn RowSource) -> Option<OrderId> {
        let Self { ticket, position } = self;
        let (first, last) = (OrderId::new(0), OrderId::new(u128::MAX));
        let placed = view.scan::<OrdersByTicket>((ticket, first), (ticket, last), PER_TICKET_MAX);
        let has_it = |id: &_| view.get::<Order>(*id).is_some_and(|it| it.number() == Some(self));
        placed.into_iter().map(|(_, id)| id).find(has_it).or_else(|| {
            let (first, last) = ((ticket, position, first), (ticket, position, last));
            view.scan::<ArchivedByTicket>(first, last, 1).pop().map(|(.., id)| id)
        })
    }
}
