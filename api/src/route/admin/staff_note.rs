//! Staff: the private note on an order.

use firstcome_api_types::op;
use firstcome_api_types::order::{OrderBody, StaffNote};
use firstcome_domain::command::StaffNoteSet;
use firstcome_domain::{Action, Done, Outcome};
use firstcome_input::blank;

use crate::pipeline::call::{Call, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::order::staff_note;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { tag: "staff: orders", permission: OrdersAct, budget: Admin }

    /// Replaces the staff's private note on an order. The buyer never sees it, and erasing the buyer
    /// removes it.
    set_staff_note => set;
}

async fn set(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let StaffNote { note } = call.json()?;
    let mut fields = Fields::default();
    let note = blank::filled(&note).map(|note| fields.tidy("/note", note, false).into());
    let command = StaffNoteSet { id, note };
    fields.finish_with(command.check(), "note")?;
    let reply = call.propose(Action::StaffNoteSet(command)).await?;
    let Outcome::Done(Done::Order(order)) = &reply.outcome else { return Err(unexpected(&reply)) };
    let order = call.opened(order)?;
    let body = OrderBody { staff_note: staff_note(&order), ..OrderBody::of(&order) };
    Ok(call.wrote(&body, &reply)?.tagged(order.row.version))
}
