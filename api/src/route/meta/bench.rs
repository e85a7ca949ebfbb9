//! Measures the upper bound on HTTP throughput: does everything that a purchase does except propose
//! it. Served only if the options enable it, never in production.

use firstcome_api_types::op;
use firstcome_api_types::rfc3339;
use serde::Serialize;

use crate::pipeline::call::{Call, Customer};
use crate::problem::Problem;
use crate::response::success::ApiResponse;
use crate::route::shop::order::order_command;
use crate::route::table::routes;

routes! {
    with { tag: "bench", budget: Purchase }

    /// Parses an order request and responds without proposing a command to Raft.
    noop { is_direct: true, hidden: true } => noop;
}

/// The benchmark's dummy response, which is as large as that of a real order.
#[derive(Serialize)]
struct NoopBody {
    object: &'static str,
    id: String,
    status: &'static str,
    customer_id: String,
    lines: usize,
    placed_at: String,
    pay_by: String,
    padding: &'static str,
    revision: u64,
    ticket: u64,
}

async fn noop(call: Call) -> Result<ApiResponse, Problem> {
    let command = order_command(call.json()?, &call, Customer::caller(&call)?)?;
    let stamp = call.app.node.applied();
    let body = NoopBody {
        object: "noop",
        id: command.id.to_string(),
        status: "payment_pending",
        customer_id: call.caller()?.id.to_string(),
        lines: command.lines.len(),
        placed_at: rfc3339::format(stamp.now),
        pay_by: rfc3339::format(stamp.now),
        padding: PADDING,
        revision: stamp.revision.get(),
        ticket: stamp.revision.get(),
    };
    Ok(call.shown(&body, stamp.revision)?.located(format!("/v1/orders/{}", command.id)))
}

/// Filler that makes the benchmark response as long as a real order's. It stands in for one order line,
/// the total and the payment.
const PADDING: &str = "................................................................\
    ................................................................\
    ................................................................\
    ................................................................";
