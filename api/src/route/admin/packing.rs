//! Staff routes that unmark an order as being packed, and reject a buyer's request to cancel such an
//! order. Batches and exports of parcels set the mark.

use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::packing::CancellationRejection;
use firstcome_domain::Action;
use firstcome_domain::command::{CancellationReject, OrderUnpack};

use super::order::act;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: orders", permission: OrdersAct, budget: Admin }

    /// Unmarks an order as being packed. The order's version does not change.
    unpack_order { body_optional: true } => unpack;

    /// Rejects a buyer's request to cancel an order. To grant the request, cancel the order.
    reject_cancellation { codes: &[WrongStatus] } => reject;
}

async fn unpack(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let EmptyBody {} = call.json()?;
    act(&call, Action::OrderUnpack(OrderUnpack { id })).await
}

async fn reject(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let CancellationRejection { reason } = call.json()?;
    let mut fields = Fields::default();
    let command = CancellationReject { id, reason: fields.tidy("/reason", &reason, false).into() };
    fields.finish_with(command.check(), "reason")?;
    act(&call, Action::CancellationReject(command)).await
}
