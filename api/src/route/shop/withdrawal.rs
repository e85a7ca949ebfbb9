//! Withdrawal from the contract: the buyer's statement, and the decision of staff.

use firstcome_api_types::op;
use firstcome_api_types::order::NewWithdrawal;
use firstcome_api_types::withdrawal::{NAME_CHARS_MAX, WithdrawalBody, WithdrawalDecision};
use firstcome_domain::command::{OrderWithdraw, WithdrawalDecide};
use firstcome_domain::{Action, Done, Outcome};
use firstcome_secrets::seal::AccountField;

use super::order::{answer, lines_of_order};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, Customer, unexpected};
use crate::problem::Problem;
use crate::request::fields::Fields;
use crate::response::success::ApiResponse;
use crate::route::table::routes;

routes! {
    with { key: KeyRule::Required }

    /// Withdraws from the contract for an order, or for some of its units. The statement is recorded
    /// and acknowledged by mail, whatever its `effect`.
    withdraw_from_order { tag: "orders", codes: &[WithdrawalOff, NothingToWithdraw] } => withdraw;

    /// Accepts or rejects the withdrawals of an order that were left to staff.
    decide_withdrawal {
        tag: "staff: orders",
        permission: OrdersAct,
        budget: Admin,
        codes: &[WrongStatus, RefundLimitExceeded],
    } => decide;
}

async fn withdraw(call: Call) -> Result<ApiResponse, Problem> {
    let (id, NewWithdrawal { name, lines }) = (call.id()?, call.json()?);
    let mut fields = Fields::default();
    let name = fields.text("/name", &name, NAME_CHARS_MAX, false);
    let lines = lines.map(|lines| lines_of_order(&lines, &mut fields)).unwrap_or_default();
    fields.finish()?;
    let make = || {
        let owner = call.data_key_or_create(Customer::caller(&call)?)?;
        let name = owner.seal(AccountField::Signature, name.as_bytes())?;
        Ok(Action::OrderWithdraw(OrderWithdraw { id, name, lines: lines.clone() }))
    };
    let reply = call.propose_sealed(make).await?;
    let Outcome::Done(Done::Order(order)) = &reply.outcome else { return Err(unexpected(&reply)) };
    let statement = order.extra.withdrawals.last().ok_or_else(|| unexpected(&reply))?;
    Ok(call
        .wrote(&WithdrawalBody::of(order, statement), &reply)?
        .located(format!("/v1/orders/{id}")))
}

async fn decide(call: Call) -> Result<ApiResponse, Problem> {
    let (id, WithdrawalDecision { accept, reason, shipped }) =
        (call.order_id().await?, call.json()?);
    let mut fields = Fields::default();
    let command = WithdrawalDecide {
        id,
        accept,
        reason: fields.tidy_if_any("/reason", reason, false),
        shipped,
    };
    fields.finish_with(command.check(), "reason shipped")?;
    answer(&call, &call.propose(Action::WithdrawalDecide(command)).await?, "/v1/admin/orders")
}
