//! Staff: refunds, whole or in part.

use firstcome_api_types::op;
use firstcome_api_types::refund::NewRefund;
use firstcome_domain::command::OrderRefund;
use firstcome_domain::value::NOTE_CHARS_MAX;
use firstcome_domain::{Action, field};

use crate::openapi::spec::KeyRule;
use crate::pipeline::call::Call;
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::shop::order::{answer, lines_of_order};
use crate::route::table::routes;

routes! {
    with { tag: "staff: orders", permission: RefundsCreate, budget: Admin }

    /// Gives money back: an amount, some units, or all that is left. For an order that has ended,
    /// that retries a failed refund.
    refund_order {
        key: KeyRule::Required,
        body_optional: true,
        codes: &[
            WrongStatus, RefundExceedsPayment, RefundLimitExceeded, TooManyRefunds,
            PaymentUnderReview,
        ],
    } => refund;
}

async fn refund(call: Call) -> Result<ApiResponse, Problem> {
    let id = call.order_id().await?;
    let NewRefund { amount, lines, restock, reason } = call.json()?;
    let mut fields = Fields::default();
    fields.add(field::check().amount(amount));
    let lines = lines.map(|lines| lines_of_order(&lines, &mut fields)).unwrap_or_default();
    let reason = fields.optional_text("/reason", reason, NOTE_CHARS_MAX, false);
    fields.finish()?;
    let refund = OrderRefund { id, restock, amount, lines, reason };
    answer(&call, &call.propose(Action::OrderRefund(refund)).await?, "/v1/admin/orders")
}
