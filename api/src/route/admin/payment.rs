//! Staff: payments that need review or whose outcome is unknown, and failed refunds.

use firstcome_api_types::op;
use firstcome_api_types::payment::{
    AuditReason, NewResolution, PaymentDetailsBody, ResolutionKind,
};
use firstcome_domain::command::{
    PaymentLook, PaymentResolve, PaymentReview, RefundRetry, Resolution,
};
use firstcome_domain::field;
use firstcome_domain::id::{OrderId, PaymentId};
use firstcome_domain::value::Sealed;
use firstcome_domain::{Action, Done, Outcome};
use firstcome_storage::query::Attention;

use super::audit::sealed_reason;
use firstcome_domain::order::Order;
use firstcome_services::payment::alarms::review_remedy;

use crate::openapi::spec::{Form, parameter};
use crate::pipeline::call::{Call, PageRequest, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::shop::order::read_order;
use crate::route::table::routes;

routes! {
    with { tag: "staff: payments", budget: Admin }

    /// Lists the payments that need attention, sorted by when their orders were placed.
    list_payments {
        permission: PaymentsRead,
        sortable: true,
        query: &[parameter(
            "attention",
            Form::Words(&["owed", "review"]),
            "`owed`, the default: money has to go back and is not confirmed back, also money that was paid by transfer. `review`: staff have to decide.",
        )],
    } => list;

    /// Returns any payment, with the provider's references.
    get_any_payment { permission: PaymentsRead } => get;

    /// Requests a lookup of the payment's status at its provider.
    look_up_payment { permission: PaymentsResolve } => look;

    /// Resolves a payment manually when its provider cannot report the result. A known result
    /// cannot be overridden.
    resolve_payment {
        permission: PaymentsResolve, codes: &[NothingToResolve, AddressRequired],
    } => resolve;

    /// Retries a failed refund. Creates a new refund for the amount that was not returned.
    retry_refund { permission: RefundsCreate, codes: &[NothingToResolve, TooManyRefunds] } => retry;

    /// Closes the review of a payment, so that its order can be shipped.
    review_payment { permission: OrdersAct, codes: &[NothingToResolve] } => review;
}

async fn list(call: Call) -> Result<ApiResponse, Problem> {
    let words = [("owed", Attention::Owed), ("review", Attention::Review)];
    let attention = call.query.word("attention", &words)?.unwrap_or(Attention::Owed);
    let PageRequest { list, direction, after, limit } =
        call.page_of(ListName::new("payments"), &["attention"])?;
    let read = call.read(|rows| rows.payments(attention, direction, after, limit)).await?;
    let shown = read.value.items.iter().map(|order| details(&call, order));
    let shown = shown.collect::<Result<Vec<_>, _>>()?;
    call.page(&list, &shown, read.value.next.as_ref(), read.revision)
}

async fn get(call: Call) -> Result<ApiResponse, Problem> {
    let id: PaymentId = call.id()?;
    let read = read_order(&call, id.order(), None).await?;
    call.shown(&details(&call, &read.value)?, read.revision)
}

fn resolution_of(body: &NewResolution, fields: &mut Fields) -> Resolution {
    let is_captured = body.outcome == ResolutionKind::Captured;
    let given = (body.provider_ref.is_some(), body.amount.is_some());
    let detail = if is_captured { "is required" } else { "is only for captured" };
    let code = if is_captured { "required" } else { "invalid" };
    fields.check(given.0 == is_captured, "/provider_ref", code, detail);
    fields.check(given.1 == is_captured, "/amount", code, detail);
    match body.outcome {
        ResolutionKind::Captured => {
            let reference = body.provider_ref.clone().unwrap_or_default();
            let amount = body.amount.unwrap_or_default();
            fields.add(field::check().amount(body.amount));
            Resolution::Captured { provider_ref: reference, amount }
        }
        ResolutionKind::NotCaptured => Resolution::NotCaptured,
        ResolutionKind::Refunded => Resolution::Refunded,
    }
}

/// Returns the order id for the payment in the path, and the body's reason, validated and encrypted
/// for the audit log.
fn with_reason(call: &Call) -> Result<(OrderId, Sealed), Problem> {
    let order = call.id::<PaymentId>()?.order();
    let AuditReason { reason } = call.json()?;
    Ok((order, sealed_reason(call, &order.to_string(), &reason, Fields::default())?))
}

async fn look(call: Call) -> Result<ApiResponse, Problem> {
    let (order, reason) = with_reason(&call)?;
    act(&call, Action::PaymentLook(PaymentLook { order, reason: Some(reason) })).await
}

async fn retry(call: Call) -> Result<ApiResponse, Problem> {
    let (order, reason) = with_reason(&call)?;
    act(&call, Action::RefundRetry(RefundRetry { order, reason })).await
}

async fn review(call: Call) -> Result<ApiResponse, Problem> {
    let (order, reason) = with_reason(&call)?;
    act(&call, Action::PaymentReview(PaymentReview { order, reason })).await
}

async fn resolve(call: Call) -> Result<ApiResponse, Problem> {
    let id: PaymentId = call.id()?;
    let body: NewResolution = call.json()?;
    let mut fields = Fields::default();
    let resolution = resolution_of(&body, &mut fields);
    let reason = sealed_reason(&call, &id.order().to_string(), &body.reason, fields)?;
    let resolve = PaymentResolve { order: id.order(), resolution, reason };
    act(&call, Action::PaymentResolve(resolve)).await
}

async fn act(call: &Call, action: Action) -> Result<ApiResponse, Problem> {
    let reply = call.propose(action).await?;
    let Outcome::Done(Done::Order(order)) = &reply.outcome else { return Err(unexpected(&reply)) };
    let answer = call.wrote(&details(call, order)?, &reply)?;
    Ok(answer.located(format!("/v1/admin/payments/{}", order.payment_id())))
}

/// Builds the staff view of an order's payment, with the suggested remedy if it is under review.
fn details(call: &Call, order: &Order) -> Result<PaymentDetailsBody, Problem> {
    let body = PaymentDetailsBody::of(&*call.opened(order)?);
    Ok(PaymentDetailsBody { review_remedy: review_remedy(order), ..body })
}
