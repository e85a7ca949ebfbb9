//! What a buyer does after the order with `--pay`: chooses the sandbox, and confirms the payment.

use std::io;

use firstcome_api_types::op;
use firstcome_api_types::order::OrderBody;
use firstcome_api_types::payment::{Confirmation, NewPayment};

use super::label::label;
use crate::connection::{Connection, Post};

/// The label of an order that was paid.
pub(super) const PAID: &str = "paid";

/// Pays for an order. Returns [`PAID`], or the label of the response that kept it from that.
pub(super) async fn pay(
    connection: &mut Connection,
    order: &OrderBody,
    token: &str,
) -> io::Result<String> {
    let choice = NewPayment { provider: "sandbox".to_owned(), token: Some("ok".to_owned()) };
    let confirmation =
        Confirmation { amount: order.total.amount, payment_key: None, provider_order_id: None };

    let mut request = Vec::new();
    for (post, wanted) in [
        (Post::of("firstcome", op::create_payment(&order.id, &choice)), 201),
        (Post::of("firstcome", op::confirm_payment(&order.payment.id, &confirmation)), 200),
    ] {
        post.write(&mut request, token, &order.id);
        let response = connection.exchange(&request).await?;
        if response.status != wanted {
            return Ok(format!("payment: {}", label(response.status, response.body)));
        }
    }
    Ok(PAID.to_owned())
}
