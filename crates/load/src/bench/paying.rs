//! Pays for an order in a benchmark with `--pay`: the buyer chooses the sandbox payment provider, and
//! confirms the payment.

use std::io;

use firstcome_api_types::order::OrderBody;

use crate::connection::Connection;
use crate::label::label;
use crate::purchase;

/// The label of an order that was paid.
pub(super) const PAID: &str = "paid";

/// Pays for an order without retries. Returns [`PAID`], or the label of the response that failed.
pub(super) async fn pay(
    connection: &mut Connection,
    order: &OrderBody,
    token: &str,
) -> io::Result<String> {
    let mut request = Vec::new();
    for (post, wanted) in purchase::sandbox_payment(order) {
        post.write(&mut request, token, &order.id);
        let response = connection.exchange(&request).await?;
        if response.status != wanted {
            return Ok(format!("payment: {}", label(response.status, response.body)));
        }
    }
    Ok(PAID.to_owned())
}
