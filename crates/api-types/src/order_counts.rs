//! How many orders wait for staff.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The number of orders in each of the staff's to-do lists.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = OrderCounts)]
pub struct OrderCountsBody {
    /// Always `order_counts`.
    #[schema(example = "order_counts")]
    pub object: Cow<'static, str>,
    /// Unpaid and binding.
    pub awaiting_payment: OrderCount,
    /// Paid, with a parcel that is due and not yet being packed.
    pub to_pack: OrderCount,
    /// Paid, with a parcel that is due and being packed.
    pub being_packed: OrderCount,
    /// Paid, with a parcel that may not leave yet.
    pub pre_orders: OrderCount,
    /// Paid, without a parcel.
    pub to_hand_over: OrderCount,
    /// Orders that need the attention of staff.
    pub attention: OrderCount,
    /// A return is requested.
    pub returns: OrderCount,
}

/// A count of orders. Only the newest 2000 orders in the relevant status are examined.
#[derive(Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
pub struct OrderCount {
    /// How many were counted.
    pub count: usize,
    /// Whether older orders were not looked at, so that there may be more.
    pub has_more: bool,
}
