//! Asks the external shop about an interrupted payment before its order is reinstated.
//!
//! Staff who have found the money mark the order as paid in that shop, and reinstate it here. If they
//! did so before our next poll of that shop, the new order would be unpaid, and its buyer would be asked
//! to pay a second time.

use firstcome_domain::command::PaymentLook;
use firstcome_domain::id::OrderId;
use firstcome_domain::order::Order;
use firstcome_domain::payment::facts::Review;
use firstcome_domain::{Action, Command, View as _};
use http::header::IF_MATCH;

use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::route::shop::payment::when;

/// Queries the external shop for the status of the order's payment links if its payment was interrupted,
/// and waits briefly for the result. The query changes the order's version. So if the payment is still
/// interrupted afterwards, this removes the request's `If-Match` header, which matched before and would
/// now fail.
pub(super) async fn read_again(call: &mut Call, id: OrderId) -> Result<(), Problem> {
    let is_interrupted = |it: &Order| {
        it.payment.extra.review == Some(Review::PaymentInterrupted)
            && it.extra.reinstated_as.is_none()
    };
    let before = call.app.node.read(|rows| rows.get::<Order>(id))?;
    let Some(before) = before.filter(|it| is_interrupted(it)) else { return Ok(()) };
    if call.if_match().is_ok_and(|seen| seen != before.row.version) {
        return Ok(());
    }
    let look = Action::PaymentLook(PaymentLook { order: id, reason: None });
    let reply = call.app.propose(Command::by_node(look)).await?;
    call.await_applied(&reply).await?;
    let is_read = |it: &Order| it.payment.extra.external.iter().all(|it| it.next_call().is_none());
    let (after, _) = when(call, id, is_read).await?;
    if is_interrupted(&after) {
        call.headers.remove(IF_MATCH);
    }
    Ok(())
}
