//! The requests of a purchase: ordering or joining the waitlist, choosing a payment provider, and
//! paying.

use firstcome_api_types::op;
use firstcome_api_types::order::{NewLine, NewOrder, OrderBody};
use firstcome_api_types::payment::{Confirmation, NewPayment};
use firstcome_api_types::waitlist::NewWaitlistEntry;

use crate::connection::Post;

/// Builds the request body of an order for one unit of a sale.
pub(crate) fn order(sale_id: &str) -> NewOrder {
    let line = NewLine { sale_id: Some(sale_id.to_owned()), product_id: None, quantity: 1 };
    NewOrder {
        lines: vec![line],
        address_id: None,
        address: None,
        expected_total: None,
        address_later: false,
        reserve: false,
        short_hold: false,
        access_code: None,
    }
}

/// Builds the request body of a waitlist entry for one unit.
pub(crate) const fn entry() -> NewWaitlistEntry {
    NewWaitlistEntry {
        quantity: 1,
        address_id: None,
        address: None,
        address_later: false,
        reserve: false,
        short_hold: false,
        access_code: None,
    }
}

/// Builds the request that orders one unit of a sale.
pub(crate) fn place_order(sale_id: &str) -> Post {
    Post::of(op::create_order(&order(sale_id)))
}

/// Builds the request that joins a sale's waitlist, or enters its draw.
pub(crate) fn join_line(sale_id: &str) -> Post {
    Post::of(op::join_sale_waitlist(sale_id, &entry()))
}

/// Builds the request that starts the payment of an order. For the sandbox, `token` selects the
/// outcome.
pub(crate) fn choose_provider(order_id: &str, provider: &str, token: Option<&str>) -> Post {
    let body = NewPayment { provider: provider.to_owned(), token: token.map(str::to_owned) };
    Post::of(op::create_payment(order_id, &body))
}

/// Builds the request that has the sandbox charge the total of an order.
pub(crate) fn confirm_total(order: &OrderBody) -> Post {
    let body =
        Confirmation { amount: order.total.amount, payment_key: None, provider_order_id: None };
    Post::of(op::confirm_payment(&order.payment.id, &body))
}

/// Builds the requests that pay for an order in the sandbox, each with the status that means
/// success.
pub(crate) fn sandbox_payment(order: &OrderBody) -> [(Post, u16); 2] {
    [(choose_provider(&order.id, "sandbox", Some("ok")), 201), (confirm_total(order), 200)]
}
