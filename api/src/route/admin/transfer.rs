//! Staff: the bank transfers of an order.

use firstcome_api_types::empty::EmptyBody;
use firstcome_api_types::op;
use firstcome_api_types::transfer::{NewTransfer, TransferReversal};
use firstcome_domain::Action;
use firstcome_domain::command::{SupplyExtra, TransferAdd, TransferReverse, TransferWaive};
use firstcome_domain::order::unpaid::page_awaiting_transfer;

use super::order::{act, shown};
use crate::openapi::spec::KeyRule;
use crate::pipeline::call::{Call, PageRequest};
use crate::problem::{Code, Problem};
use crate::request::fields::Fields;
use crate::request::paging::ListName;
use crate::response::success::ApiResponse;
use crate::route::shop::order::fresh_id;
use crate::route::table::routes;

/// The default page size of the list of orders that await a bank transfer.
const AWAITED_DEFAULT: usize = 100;

routes! {
    with { tag: "staff: orders", permission: OrdersRead, budget: Admin }

    /// Lists the orders that await a bank transfer, those that expire soonest first. These are unpaid,
    /// binding orders whose buyer was shown the bank details or has paid in part. The default `limit` is
    /// 100.
    list_awaited_transfers => awaited;

    with { tag: "staff: orders", permission: OrdersAct, budget: Admin, key: KeyRule::Required }

    /// Records money that arrived by bank transfer, whatever the order's status. Transfers add up until
    /// they cover the order's total. A surplus, or money for an order that has ended, is owed back to
    /// the buyer. With `reinstate`, a new order replaces the ended one and is returned.
    record_transfer {
        codes: &[
            OrderNotPayable, TooManyTransfers, TooManyRefunds, AmountDiffers, AddressRequired, WrongStatus,
            AlreadyReinstated, AccessCodeInvalid, ProductDiscontinued, SalePaused, SaleClosed, ShopClosed,
            VariantRequired, AlreadyHolding, TooManyPendingOrders, LimitReached, SoldOut, UnitsNotDue, IdInUse,
        ],
    } => record;

    /// Reverses a bank transfer that was entered by mistake. With `amount` or `received_at`, a corrected
    /// transfer replaces it. If that leaves a paid order short, it awaits payment again, or gets the review
    /// `underpaid` if it has shipped. Money that was already paid back cannot be taken out.
    reverse_transfer {
        codes: &[NotReversible, RefundLimitExceeded, TooManyTransfers, TooManyRefunds],
    } => reverse;

    /// Accepts the transfers received so far as full payment of an unpaid order. The waived amount must
    /// be within `refund_limit`.
    waive_rest {
        body_optional: true,
        codes: &[OrderNotPayable, NothingReceived, AddressRequired, RefundLimitExceeded],
    } => waive;
}

async fn record(call: Call) -> Result<ApiResponse, Problem> {
    let order = call.order_id().await?;
    let NewTransfer { amount, received_at, reference, reinstate, from_other_sale } = call.json()?;
    let mut fields = Fields::default();
    let command = TransferAdd {
        order,
        amount,
        received_at: received_at.map(|text| fields.instant("/received_at", &text)),
        reference: fields.tidy_if_any("/reference", reference, false).map(Into::into),
        reinstate_as: if reinstate { Some(fresh_id()) } else { None },
        extra: SupplyExtra { from_other_sale },
    };
    fields.finish_with(command.check(), "amount received_at reference")?;
    let recorded = act(&call, Action::TransferAdd(command)).await;
    let recorded =
        recorded.map_err(|problem| super::order::advise_on_units(problem, from_other_sale));
    if reinstate { recorded.map_err(advise_on_reinstating) } else { recorded }
}

async fn reverse(call: Call) -> Result<ApiResponse, Problem> {
    let order = call.order_id().await?;
    let TransferReversal { number, amount, received_at } = call.json()?;
    let mut fields = Fields::default();
    let received_at = received_at.map(|text| fields.instant("/received_at", &text));
    fields.finish()?;
    act(&call, Action::TransferReverse(TransferReverse { order, number, amount, received_at }))
        .await
}

async fn waive(call: Call) -> Result<ApiResponse, Problem> {
    let order = call.order_id().await?;
    let EmptyBody {} = call.json()?;
    act(&call, Action::TransferWaive(TransferWaive { order })).await
}

async fn awaited(call: Call) -> Result<ApiResponse, Problem> {
    let PageRequest { list, after, limit, .. } =
        call.page_of(ListName::new("awaited transfers"), &[])?;
    let limit = if call.query.get("limit").is_some() { limit } else { AWAITED_DEFAULT };
    let read = call.read(|rows| page_awaiting_transfer(rows, after, limit)).await?;
    let (orders, next) = read.value;
    let data = orders.iter().map(|order| shown(&call, order)).collect::<Result<Vec<_>, _>>()?;
    call.page(&list, &data, next.as_ref(), read.revision)
}

/// Rewords an `address_required` or `amount_differs` error for a bank transfer that was meant to revive
/// an expired or otherwise ended order. The default message gives advice that applies only to orders
/// still awaiting payment.
fn advise_on_reinstating(problem: Problem) -> Problem {
    let cause = match problem.code() {
        Code::AddressRequired => {
            "This order ended without a delivery address, so its total is not final."
        }
        Code::AmountDiffers => "The money does not cover the order's total.",
        _ => return problem,
    };
    problem.detail(format!(
        "{cause} Reinstate the order first, and then record the transfer on the new order."
    ))
}
